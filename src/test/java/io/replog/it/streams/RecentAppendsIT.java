package io.replog.it.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.replog.core.stream.StreamRow;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A stream forgets a producer between its first append and the repetition of that append. */
@Timeout(300)
class RecentAppendsIT {
  private static final String STREAM = "/v1/stream/s";
  private static final List<String> PRODUCER =
      List.of("Producer-Id", "Producer-Epoch", "Producer-Seq");

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private final Set<String> seenIds = new HashSet<>();
  private final List<String> responses = new CopyOnWriteArrayList<>();
  private TestCluster cluster;
  private volatile TestNode active;

  /** The producer repeats at the same master, and the keyed append at the next one. */
  @Test
  void aReleasedClientStoresEachValueOnceAndGoesOn() throws Exception {
    ReleasedJar released = ReleasedJar.previous(processes);
    cluster = TestCluster.with(processes).masters(2).defaultTimeouts().make().start();
    active = cluster.awaitActive();
    active.api().put(STREAM, "").expect(201);
    var proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext("/", this::loseFirstResponses);
    proxy.start();
    try {
      released.call(ReleasedRepeater.class, TestNode.url(proxy.getAddress().getPort()));
    } finally {
      proxy.stop(0);
    }

    assertThat(valuesAt(active)).containsExactly("first", "next", "keyed");
    assertThat(responses)
        .containsSubsequence("0: 204", "1: 200", "0: 204")
        .doesNotContain("1: 409");
  }

  @Test
  void releasedNodesRestoreTheProducer() {
    ReleasedJar released = ReleasedJar.previous(processes);
    cluster = TestCluster.with(processes).masters(2).defaultTimeouts().make();
    active = cluster.master();
    cluster.nodes().stream().skip(1).forEach(node -> node.process().setJar(released.path()));
    cluster.start();
    active.api().put(STREAM, "").expect(201);
    produce("p", 0, "first").expect(200);
    forgetProducers();
    produce("p", 0, "first").expect(204);
    takeOver();

    produce("p", 0, "first").expect(204);
    produce("p", 1, "next").expect(200);
    assertThat(valuesAt(active)).containsExactly("first", "next");
    assertThat(valuesAt(cluster.secondary(0))).containsExactly("first", "next");
  }

  /** The proxy has one thread, so a repetition waits until the flood and the takeover are over. */
  private void loseFirstResponses(HttpExchange exchange) throws IOException {
    try (exchange) {
      var request = exchange.getRequestHeaders();
      List<String> headers = new ArrayList<>();
      PRODUCER.stream()
          .filter(request::containsKey)
          .forEach(name -> headers.addAll(List.of(name, request.getFirst(name))));
      Answer answer =
          active
              .api()
              .send(
                  exchange.getRequestMethod(),
                  "" + exchange.getRequestURI(),
                  "application/json",
                  exchange.getRequestBody().readAllBytes(),
                  headers.toArray(String[]::new));
      responses.add(request.getFirst("Producer-Seq") + ": " + answer.status());
      String id = request.getFirst("Producer-Id");
      if (id != null && seenIds.add(id)) {
        forgetProducers();
        if (seenIds.size() == 2) {
          takeOver();
        }
        return;
      }
      exchange.getResponseHeaders().putAll(answer.response().headers().map());
      byte[] body = answer.body().getBytes(UTF_8);
      exchange.sendResponseHeaders(answer.status(), body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private void forgetProducers() {
    String prefix = seenIds.size() + "-";
    try (var threads = Executors.newFixedThreadPool(16)) {
      IntStream.range(0, StreamRow.MAX_PRODUCERS)
          .mapToObj(
              key ->
                  CompletableFuture.runAsync(
                      () -> produce(prefix + key, 0, "other").expect(200), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private void takeOver() {
    active.process().kill();
    active = cluster.awaitActive();
    Wait.untilAsserted(
        "the master serves streams",
        TestNode.TO_START,
        () -> active.api().put(STREAM, "").expect(200));
  }

  private Answer produce(String id, int number, String value) {
    String[] headers = {"Producer-Id", id, "Producer-Epoch", "0", "Producer-Seq", "" + number};
    return active.api().post(STREAM, "\"" + value + "\"", headers);
  }

  private static List<String> valuesAt(TestNode node) {
    return node.api().get(STREAM).expect(200).json().list().stream()
        .map(Json::text)
        .filter(value -> !value.equals("other"))
        .toList();
  }
}
