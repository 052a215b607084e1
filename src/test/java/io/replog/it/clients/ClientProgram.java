package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PackageDriver.Call;
import io.replog.it.harness.PackageDriver.Client;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Phaser;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One client and one stream, with the steps that the client takes, and those that happen to the
 * stream. A producer's values are the numbers from 0, as texts. For one thread.
 */
final class ClientProgram implements AutoCloseable {
  private static final String JSON = "application/json";

  private final PackageDriver driver;
  private final TestNode node;
  private final TestNode elsewhere;
  private final Phaser restarts;
  private final SteeredRelay first;
  private final SteeredRelay second;
  private final String name = "programs/" + UUID.randomUUID();
  private final String path = "/v1/stream/" + name;
  private Client client;
  private long producer;
  private int sent;
  private @Nullable Thread user;

  /**
   * @param elsewhere the node of another cluster
   * @param restarts makes a backup of the node in each even phase, and restores it in the next one
   */
  ClientProgram(PackageDriver driver, TestNode node, TestNode elsewhere, Phaser restarts)
      throws IOException {
    this.driver = driver;
    this.node = node;
    this.elsewhere = elsewhere;
    this.restarts = restarts;
    first = new SteeredRelay(node);
    second = new SteeredRelay(node);
    client = driver.connect(Map.of("urls", "" + first.url(), "patienceMs", 120_000));
  }

  /** Takes a step. Returns the error of the client's call, or null. */
  @Nullable Json take(String step) throws IOException {
    return switch (step.replaceFirst("\\d+$", "N").replaceFirst("^post .*", "post JSON")) {
      case "post JSON" -> {
        node.api()
            .send("POST", path, JSON, step.substring("post ".length()).getBytes(UTF_8))
            .expect(204);
        yield null;
      }
      case "copy with append" -> call("copy", name, false);
      case "copy with producer" -> call("copy", name, true);
      case "producer", "producer with create" -> {
        Call call =
            client.with(
                step.endsWith("create") ? Map.of("create", true) : Map.of(), "producer", name);
        producer = call.id();
        yield errorOf(call);
      }
      case "queue N" -> queue(step);
      case "send N" -> {
        Json error = queue(step);
        yield error == null ? call("flush", producer) : error;
      }
      case "append" -> call("append", name, "own");
      case "append all of an object" -> call("appendAll", name, Map.of("item", "book"));
      case "append all of a text" -> call("appendAll", name, "book");
      case "work with yield" -> call("workWithYield", "reader", name);
      case "close producer" -> call("closeProducer", producer);
      case "close stream" -> call("closeStream", name);
      case "close client" -> call("close");
      default -> {
        happen(step);
        yield null;
      }
    };
  }

  /** Returns the values of the stream, or null if it is absent. */
  @Nullable List<String> values() {
    return valuesAt(node);
  }

  String body() {
    return node.api().get(path).expect(200).body();
  }

  @Nullable List<String> valuesElsewhere() {
    return valuesAt(elsewhere);
  }

  int reads() {
    return first.reads() + second.reads();
  }

  @Override
  public void close() throws IOException {
    stopUsing();
    first.close();
    second.close();
  }

  private void happen(String step) throws IOException {
    NodeApi api = node.api();
    switch (step) {
      case "create" -> create(api);
      case "create elsewhere" -> create(elsewhere.api());
      case "create with cap" -> create(api, "Replog-Max-Appends", "2");
      case "create with ttl" -> {
        create(api, "Stream-TTL", "5");
        keepUsing();
      }
      case "expire" -> {
        stopUsing();
        Wait.until(
            "the stream expires",
            PackageDriver.PATIENCE,
            () -> api.get("/v1/streams?prefix=" + name).json().list("streams").isEmpty());
      }
      case "delete" -> api.delete(path).expect(204);
      case "foreign" -> api.post(path, "\"foreign\"").expect(204);
      case "cut" -> {
        String end = api.get(path).header("Stream-Next-Offset").orElseThrow();
        api.send("PUT", "/v1/starts/" + name, "text/plain", end.getBytes(UTF_8)).expect(204);
      }
      case "backup", "restore" -> {
        assertThat(restarts.getPhase() % 2).isEqualTo(step.equals("backup") ? 0 : 1);
        restarts.arriveAndAwaitAdvance();
      }
      case "forget" -> first.forgetProducers();
      case "lose response" -> first.loseNextResponse();
      case "slow" -> first.delayRequests(Duration.ofMillis(500));
      case "recreate after next read" ->
          first.afterNextRead(
              () -> {
                api.delete(path).expect(204);
                create(api);
              });
      case "two urls" ->
          client =
              driver.connect(Map.of("urls", first.url() + "," + second.url(), "patienceMs", 3000));
      case "stop first url" -> first.stop();
      case "first url leads elsewhere" -> first.leadTo(elsewhere);
      case "second url leads elsewhere" -> second.leadTo(elsewhere);
      case "end program" -> assertThat(driver.endProgram()).isZero();
      default -> throw new IllegalArgumentException("no such step: " + step);
    }
  }

  private @Nullable Json queue(String step) {
    int from = sent;
    sent += Integer.parseInt(step.replaceFirst("\\D+", ""));
    return call("send", producer, IntStream.range(from, sent).mapToObj(String::valueOf).toList());
  }

  private @Nullable Json call(String method, Object... args) {
    return errorOf(client.call(method, args));
  }

  private static @Nullable Json errorOf(Call call) {
    Json end = call.await();
    return end.has("error") ? end.at("error") : null;
  }

  private void create(NodeApi api, String... headers) {
    api.send("PUT", path, JSON, new byte[0], headers).expect(201);
  }

  /** Reads the stream now and then, so that only the step "expire" lets its TTL end. */
  private void keepUsing() {
    stopUsing();
    user =
        Thread.startVirtualThread(
            () -> {
              try {
                while (true) {
                  var _ = node.api().getLater(path); // fails while the node restarts
                  Thread.sleep(300);
                }
              } catch (InterruptedException _) {
                // the stream may expire now
              }
            });
  }

  private void stopUsing() {
    if (user != null) {
      user.interrupt();
    }
  }

  private @Nullable List<String> valuesAt(TestNode at) {
    Answer answer = at.api().get(path);
    return answer.status() == 404 ? null : answer.expect(200).json().strings();
  }
}
