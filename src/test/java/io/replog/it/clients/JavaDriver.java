package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.delayedExecutor;

import io.replog.client.Claim;
import io.replog.client.ClientException;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.Limits;
import io.replog.client.LostAnswerException;
import io.replog.client.NamedStream;
import io.replog.client.ProblemException;
import io.replog.client.Producer;
import io.replog.client.ReplogClient;
import io.replog.client.StreamClosedException;
import io.replog.client.UnreachableException;
import io.replog.client.Worker;
import io.replog.client.Write;
import io.replog.it.harness.Json;
import io.replog.it.harness.PackageDriver;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A program that lets a {@link PackageDriver} call the Java client. A deadline or a cancellation is
 * an interrupt.
 */
final class JavaDriver {
  private static final String JSON = "application/json";
  private static final Duration GRACE = Duration.ofSeconds(25);

  private final Map<String, ReplogClient> clients = new ConcurrentHashMap<>();
  private final Map<ReplogClient, Failover> failovers = new ConcurrentHashMap<>();
  private final Map<ReplogClient, List<Worker>> workers = new ConcurrentHashMap<>();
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
      return Json.object(Map.of("id", call.number("id"), "result", serve(call, call.list("args"))));
    } catch (Exception | Error e) { // without an answer, the test would only time out
      var error = Map.of("name", nameOf(e), "text", e.toString());
      return Json.object(Map.of("id", call.number("id"), "error", error));
    }
  }

  private Object serve(Json call, List<Json> args) throws ClientException, InterruptedException {
    Json options = call.at("options");
    for (String limit : List.of("deadlineMs", "cancelMs")) {
      if (options.has(limit)) {
        Executor later = delayedExecutor(options.number(limit), TimeUnit.MILLISECONDS);
        later.execute(Thread.currentThread()::interrupt);
      }
    }
    switch (call.text("call")) {
      case "connect" -> clients.put(call.text("client"), connect(options));
      case "producer" ->
          producers.put(
              call.number("id"), client(call).stream(args.getFirst().text()).producer(JSON));
      case "send" -> {
        for (String value : args.get(1).strings()) {
          var _ = producer(args).send(quoted(value));
        }
      }
      case "flush" -> producer(args).flush();
      case "append" -> {
        return append(client(call).stream(args.getFirst().text()), args.get(1), options);
      }
      case "commit" -> {
        return client(call).commit(args.getFirst().list().stream().map(JavaDriver::write).toList());
      }
      case "copy" ->
          copy(client(call).stream(args.getFirst().text()), args.get(1).node().getBooleanValue());
      case "work" -> work(call, args.getFirst().text(), args.get(1).text(), options);
      case "drain" ->
          workers.getOrDefault(client(call), List.of()).forEach(worker -> worker.drain(GRACE));
      case "close" -> client(call).close();
      default -> throw new IllegalArgumentException("no such call: " + call);
    }
    return true;
  }

  private static String append(NamedStream stream, Json value, Json options)
      throws ClientException {
    return stream.appendWith(
        new NamedStream.AppendOptions(
            textOrNull(options, "key"), options.has("create"), textOrNull(options, "at")),
        requireNonNullElse(textOrNull(options, "contentType"), JSON),
        value.node().isObject()
            ? Base64.getDecoder().decode(value.text("base64"))
            : quoted(value.text()));
  }

  private static Write write(Json write) {
    var options = new NamedStream.AppendOptions(null, write.has("create"), textOrNull(write, "at"));
    return Write.append(
        write.text("stream"), options, JSON, quoted(write.strings("append").getFirst()));
  }

  /** Reports each job as an event. */
  private void work(Json call, String reader, String prefix, Json options) throws ClientException {
    ReplogClient client = client(call);
    Claim.Options claims =
        new Claim.Options(
            Duration.ofMillis(options.number("leaseMs")), 1, requireNonNull(failovers.get(client)));
    Worker worker =
        client.worker(
            reader,
            prefix,
            Worker.Options.DEFAULT
                .withClaims(claims)
                .withConcurrency((int) options.number("concurrency")),
            claim -> {
              List<String> values = Json.parse(claim.page().text()).strings();
              var job = Map.of("stream", claim.stream(), "values", values);
              System.out.println(Json.object(Map.of("id", call.number("id"), "event", job)));
              return Claim.Result.DONE;
            });
    workers.computeIfAbsent(client, _ -> new CopyOnWriteArrayList<>()).add(worker);
    worker.run();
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

  private ReplogClient connect(Json options) {
    List<URI> urls = Stream.of(options.text("urls").split(",", -1)).map(URI::create).toList();
    Failover failover = new Failover(Duration.ofMillis(options.number("patienceMs")), urls);
    Limits limits =
        Limits.DEFAULT.withShareRequests(
            !options.has("shareRequests") || options.bool("shareRequests"));
    var credentials = new Credentials(textOrNull(options, "token"), null);
    var client = new ReplogClient(urls.getFirst(), limits, credentials, failover);
    failovers.put(client, failover);
    return client;
  }

  private static @Nullable String textOrNull(Json options, String name) {
    return options.has(name) ? options.text(name) : null;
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
      case StreamClosedException _ -> "StreamClosedError";
      case LostAnswerException _, UnreachableException _ -> "UnavailableError";
      case ProblemException e ->
          switch (e.problem().status()) {
            case 404 -> "NotFoundError";
            case 410 -> "GoneError";
            case 412 -> "OffsetMismatchError";
            case 421, 503 -> "UnavailableError";
            default -> "ReplogError";
          };
      default -> failure.getClass().getName();
    };
  }
}
