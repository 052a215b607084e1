package io.replog.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Calls the client package of another language, through a driver in {@code
 * src/test/outside-clients}. Calls and options have their names in TypeScript.
 */
public final class PackageDriver implements AutoCloseable {
  public static final Duration PATIENCE = Duration.ofMinutes(2);

  private final String name;
  private final Process process;
  private final Path errors;
  private final AtomicInteger ids = new AtomicInteger();
  private final Map<Long, Call> calls = new ConcurrentHashMap<>();
  private final Call warnings = newCall();

  /**
   * A call that has begun. Its events are pages, jobs, errors of streams, or requests for tokens.
   */
  public record Call(long id, List<Json> events, CompletableFuture<Json> end) {
    public Json result() {
      Json answer = await();
      assertThat(answer.has("error")).as("%s", answer).isFalse();
      return answer.at("result");
    }

    public Json error(String name) {
      Json error = await().at("error");
      assertThat(error.text("name")).as("%s", error).isEqualTo(name);
      return error;
    }

    public void awaitEvents(int count) {
      Wait.until(count + " events", PATIENCE, () -> events.size() >= count || end.isDone());
      assertThat(events.size())
          .as("events before %s", end.getNow(null))
          .isGreaterThanOrEqualTo(count);
    }

    /** Returns the texts in all pages so far. */
    public List<String> values() {
      return events.stream()
          .filter(event -> event.has("values"))
          .flatMap(page -> page.strings("values").stream())
          .toList();
    }

    /** Returns an object with the member {@code result} or {@code error}. */
    public Json await() {
      return end.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    }
  }

  /** A client in the driver's process. */
  public record Client(PackageDriver driver, String id, Call connection) {
    public Call call(String method, Object... args) {
      return with(Map.of(), method, args);
    }

    public void awaitTokens(int count) {
      Wait.until(count + " tokens", PATIENCE, () -> connection.events.size() >= count);
    }

    public Call with(Map<String, ?> options, String method, Object... args) {
      return driver.send(id, method, List.of(args), options);
    }
  }

  public PackageDriver(String name, Path errors, Map<String, String> environment, String... command)
      throws IOException {
    this.name = name;
    this.errors = errors;
    process =
        ReplogProcess.builder(List.of(command), environment)
            .directory(PrintedPrograms.LIBRARIES.toFile())
            .redirectError(errors.toFile())
            .start();
    Thread.ofPlatform().daemon().start(this::receive);
  }

  public Client connect(Map<String, ?> options) {
    String id = "client-" + ids.getAndIncrement();
    Call connection = send(id, "connect", List.of(), options);
    connection.result();
    return new Client(this, id, connection);
  }

  public void awaitWarning(String... parts) {
    Wait.untilAsserted(
        "a warning",
        PATIENCE,
        () ->
            assertThat(warnings.events).anySatisfy(one -> assertThat(one.text()).contains(parts)));
  }

  /** Lets the driver's program come to its end, without closing anything. Returns its exit code. */
  public int endProgram() throws IOException {
    process.getOutputStream().close();
    return process.onExit().orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join().exitValue();
  }

  @Override
  public String toString() {
    return name;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  private Call newCall() {
    Call call =
        new Call(ids.getAndIncrement(), new CopyOnWriteArrayList<>(), new CompletableFuture<>());
    calls.put(call.id, call);
    return call;
  }

  private synchronized Call send(
      String client, String method, List<?> args, Map<String, ?> options) {
    Call call = newCall();
    String line =
        Json.object(
            Map.of(
                "id", call.id, "client", client, "call", method, "args", args, "options", options));
    try {
      process.outputWriter(UTF_8).append(line).append('\n').flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return call;
  }

  private void receive() {
    Throwable failure;
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Json answer = Json.parse(line);
        Call call = requireNonNull(calls.get(answer.number("id")));
        if (answer.has("event")) {
          call.events.add(answer.at("event"));
        } else {
          call.end.complete(answer);
        }
      }
      failure = new AssertionError(name + " has ended: " + Files.readString(errors));
    } catch (IOException | AssertionError e) {
      failure = e;
    }
    for (Call call : calls.values()) {
      call.end.completeExceptionally(failure);
    }
  }
}
