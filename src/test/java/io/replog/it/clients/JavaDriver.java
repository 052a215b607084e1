package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.replog.client.ClientException;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.Limits;
import io.replog.client.NamedStream;
import io.replog.client.ProblemException;
import io.replog.client.Producer;
import io.replog.client.ReplogClient;
import io.replog.it.harness.Json;
import io.replog.it.harness.PackageDriver;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * A program that lets a {@link PackageDriver} call the Java client, for a {@link ClientProgram}.
 */
final class JavaDriver {
  private static final String JSON = "application/json";

  private final Map<String, ReplogClient> clients = new ConcurrentHashMap<>();
  private final Map<Long, Producer<byte[], String>> producers = new ConcurrentHashMap<>();

  public static void main(String[] args) throws IOException {
    JavaDriver driver = new JavaDriver();
    var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      Json call = Json.parse(line);
      Thread.startVirtualThread(() -> System.out.println(driver.answer(call)));
    }
  }

  private String answer(Json call) {
    try {
      serve(call, call.list("args"));
      return Json.object(Map.of("id", call.number("id"), "result", true));
    } catch (Exception e) {
      var error = Map.of("name", nameOf(e), "text", e.toString());
      return Json.object(Map.of("id", call.number("id"), "error", error));
    }
  }

  private void serve(Json call, List<Json> args) throws ClientException, InterruptedException {
    switch (call.text("call")) {
      case "connect" -> clients.put(call.text("client"), connect(call.at("options")));
      case "producer" ->
          producers.put(
              call.number("id"), client(call).stream(args.getFirst().text()).producer(JSON));
      case "send" -> {
        for (String value : args.get(1).strings()) {
          var _ = producer(args).send(quoted(value));
        }
      }
      case "flush" -> producer(args).flush();
      case "append" ->
          client(call).stream(args.getFirst().text()).append(JSON, quoted(args.get(1).text()));
      case "copy" ->
          copy(client(call).stream(args.getFirst().text()), args.get(1).node().getBooleanValue());
      case "close" -> client(call).close();
      default -> throw new IllegalArgumentException("no such call: " + call);
    }
  }

  /** Reads the first value of a stream, and appends it again. */
  private static void copy(NamedStream stream, boolean withProducer)
      throws ClientException, InterruptedException {
    byte[] value = stream.pageAt(NamedStream.BEGINNING).jsonValues().getFirst().getBytes(UTF_8);
    if (withProducer) {
      try (var producer = stream.producer(JSON)) {
        var _ = producer.send(value);
      }
    } else {
      stream.append(JSON, value);
    }
  }

  private static ReplogClient connect(Json options) {
    List<URI> urls = Stream.of(options.text("urls").split(",", -1)).map(URI::create).toList();
    Failover failover = new Failover(Duration.ofMillis(options.number("patienceMs")), urls);
    return new ReplogClient(urls.getFirst(), Limits.DEFAULT, Credentials.NONE, failover);
  }

  private ReplogClient client(Json call) {
    return requireNonNull(clients.get(call.text("client")));
  }

  private Producer<byte[], String> producer(List<Json> args) {
    return requireNonNull(producers.get(args.getFirst().number()));
  }

  private static byte[] quoted(String text) {
    return ('"' + text + '"').getBytes(UTF_8);
  }

  /** Returns the name that the failure has in Python and TypeScript. */
  private static String nameOf(Throwable failure) {
    return switch (failure) {
      case IllegalStateException e when e.getCause() instanceof ClientException cause ->
          nameOf(cause);
      case ClientException e when e.isOutcomeUnknown() -> "OutcomeUnknownError";
      case ProblemException e ->
          switch (e.problem().status()) {
            case 404 -> "NotFoundError";
            case 410 -> "GoneError";
            case 421, 503 -> "UnavailableError";
            default -> "ReplogError";
          };
      default -> failure.getClass().getName();
    };
  }
}
