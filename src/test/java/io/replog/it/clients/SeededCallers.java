package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.clients.RelayTrial.Outcome;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PackageDriver.Call;
import io.replog.it.harness.PackageDriver.Client;
import io.replog.it.harness.Wait;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Many concurrent callers of one client, whose steps a seed chooses, and workers for the jobs that
 * they add. Each call must get the result that it would get alone, and the streams must agree with
 * all results.
 */
final class SeededCallers {
  static final String SUCCESS = "success";
  static final String UNKNOWN = "OutcomeUnknownError";
  static final String MISSING = "NotFoundError";
  static final String CLOSED = "StreamClosedError";
  static final String MISMATCH = "OffsetMismatchError";
  static final String REFUSED = "ReplogError";

  /** The driver's name for a task of asyncio that it has cancelled. The outcome is unknown. */
  private static final String CANCELLED = "CancelledCall";

  private static final String JSON = "application/json";
  private static final String READER = "checker";
  private static final int CALLERS = 32;
  private static final Map<String, ?> CREATE = Map.of("create", true);

  /** A short lease, because the jobs of a lost claim wait for its end. */
  private static final Map<String, ?> WORK = Map.of("concurrency", 8, "leaseMs", 2000);

  private enum Step {
    APPEND,
    APPEND_TO_COMMON,
    APPEND_TO_DOOMED,
    WITH_KEY,
    WITH_DEADLINE,
    CANCEL,
    ADD_JOB,
    AT_END,
    AT_OLD_OFFSET,
    BAD_VALUE,
    OUTSIDE_PREFIX,
    DELETE_OWN
  }

  /**
   * The cluster, as the test sees it.
   *
   * @param hasFaults whether requests or responses get lost
   */
  record Setting(NodeApi master, boolean hasFaults) {}

  private final Client client;
  private final Client workers;
  private final boolean isJava;
  private final String prefix;
  private final String description;
  private final List<Caller> callers;
  private final StreamLedger common;
  private final Map<String, StreamLedger> jobs = new ConcurrentHashMap<>();
  private final List<Call> loops = new ArrayList<>();
  private final Set<String> results = ConcurrentHashMap.newKeySet();
  private volatile Setting setting;

  /** All callers append to this stream, while one of them closes and deletes it. */
  private volatile StreamLedger doomed;

  /**
   * @param client has a token that reaches the prefix, but not {@code foreign/}
   */
  SeededCallers(Client client, Client workers, Setting setting, String prefix, long seed) {
    this.client = client;
    this.workers = workers;
    this.setting = setting;
    this.prefix = prefix;
    isJava = client.driver().toString().equals("java");
    description = client.driver() + " with replog.it.seed=" + seed;
    var random = new SplittableRandom(seed);
    callers = IntStream.range(0, CALLERS).mapToObj(i -> new Caller(i, random.split())).toList();
    common = create("common");
    doomed = common;
  }

  /** Lets each caller create its stream and add jobs, and then starts the workers. */
  void begin() throws InterruptedException, ExecutionException {
    inEachCaller(
        caller -> {
          caller.createOwn();
          caller.take(Step.ADD_JOB);
          caller.take(Step.ADD_JOB);
        });
    for (int count = 0; count < 2; count++) {
      loops.add(workers.with(WORK, "work", READER, prefix + "jobs/"));
    }
  }

  /**
   * Lets each caller take some steps.
   *
   * @param halfway runs while the other callers go on, and returns the active master
   */
  void takeSteps(int steps, UnaryOperator<NodeApi> halfway)
      throws InterruptedException, ExecutionException {
    doomed = create("doomed-" + callers.getFirst().values);
    var taken = new AtomicInteger();
    List<String> deleted = new CopyOnWriteArrayList<>();
    inEachCaller(
        caller -> {
          for (int count = 0; count < steps; count++) {
            int number = taken.incrementAndGet();
            if (number == CALLERS * steps / 4) {
              close(doomed);
              deleted.addAll(delete(doomed));
            } else if (number == CALLERS * steps / 2) {
              changeMaster(halfway);
            }
            caller.take(caller.choose());
          }
        });
    doomed.compareWith(deleted);
  }

  /** Compares all results and jobs with the streams. Returns the kinds of results. */
  Set<String> finish() {
    common.compareWith(read(common));
    callers.forEach(caller -> caller.own.compareWith(read(caller.own)));

    // no abandoned append may add a job after the workers have ended
    jobs.values().forEach(this::close);
    String pool = "/v1/pools/" + READER + "?prefix=" + prefix + "jobs/";
    Wait.untilAsserted(
        description + " finishes each job",
        PackageDriver.PATIENCE,
        () -> assertThat(setting.master.get(pool).expect(200).json().number("appends")).isZero());
    assertThat(loops).as(description).noneMatch(loop -> loop.end().isDone());
    workers.call("drain").result();
    loops.forEach(Call::result);
    for (StreamLedger stream : jobs.values()) {
      List<String> stored = read(stream);
      stream.compareWith(stored);
      List<String> handled =
          loops.stream()
              .flatMap(loop -> loop.events().stream())
              .filter(job -> job.text("stream").equals(stream.name()))
              .flatMap(job -> job.strings("values").stream())
              .toList();
      // a page may run twice
      assertThat(Set.copyOf(handled)).as(stream.name()).isEqualTo(Set.copyOf(stored));
    }
    return results;
  }

  private void inEachCaller(Consumer<Caller> turn) throws InterruptedException, ExecutionException {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Callable<Object>> tasks =
          callers.stream().map(caller -> Executors.callable(() -> turn.accept(caller))).toList();
      for (Future<Object> end : threads.invokeAll(tasks)) {
        end.get();
      }
    }
  }

  private synchronized void changeMaster(UnaryOperator<NodeApi> change) {
    setting = new Setting(change.apply(setting.master), setting.hasFaults);
  }

  private StreamLedger create(String name) {
    setting.master.send("PUT", "/v1/stream/" + prefix + name, JSON, new byte[0]).expect(201);
    return new StreamLedger(prefix + name);
  }

  /** Waits while the master changes, as {@link #delete} does. */
  private synchronized void close(StreamLedger stream) {
    String path = "/v1/stream/" + stream.name();
    setting.master.send("POST", path, JSON, new byte[0], "Stream-Closed", "true").expect(204);
  }

  /** Deletes a closed stream, and returns its values. */
  private synchronized List<String> delete(StreamLedger stream) {
    List<String> values = read(stream);
    setting.master.delete("/v1/stream/" + stream.name()).expect(204);
    return values;
  }

  private List<String> read(StreamLedger stream) {
    return setting.master.get("/v1/stream/" + stream.name()).expect(200).json().strings();
  }

  /** Makes one call at a time. */
  private final class Caller {
    private final int number;
    private final SplittableRandom random;
    private final List<String> offsets = new ArrayList<>();
    private StreamLedger own;
    private int values;

    Caller(int number, SplittableRandom random) {
      this.number = number;
      this.random = random;
      own = new StreamLedger(prefix + "own/" + number);
    }

    Step choose() {
      return random.nextInt(4) == 0
          ? Step.APPEND
          : List.of(Step.values()).get(random.nextInt(Step.values().length));
    }

    void take(Step step) {
      switch (step) {
        case APPEND -> append(own, Map.of(), SUCCESS);
        case APPEND_TO_COMMON -> append(common, Map.of(), SUCCESS);
        case APPEND_TO_DOOMED -> append(doomed, Map.of(), SUCCESS, CLOSED, MISSING);
        case WITH_KEY -> append(own, Map.of("key", "key " + values), SUCCESS);
        case WITH_DEADLINE -> appendBriefly("deadlineMs");
        case CANCEL -> appendBriefly("cancelMs");
        case ADD_JOB -> {
          String name = prefix + "jobs/" + number + "-" + random.nextInt(2);
          appendUntilStored(jobs.computeIfAbsent(name, StreamLedger::new));
        }
        // an append with an unknown outcome may have moved the end
        case AT_END -> append(own, Map.of("at", offsets.getLast()), SUCCESS, MISMATCH);
        case AT_OLD_OFFSET -> {
          String old = offsets.getLast();
          appendUntilStored(own);
          appendInVain(own.name(), nextValue(), Map.of("at", old), MISMATCH);
        }
        case BAD_VALUE -> {
          String noJson = Base64.getEncoder().encodeToString(("\"" + nextValue()).getBytes(UTF_8));
          String type = random.nextBoolean() ? JSON : "text/plain";
          appendInVain(own.name(), Map.of("base64", noJson), Map.of("contentType", type), REFUSED);
        }
        case OUTSIDE_PREFIX -> appendInVain("foreign/" + number, nextValue(), Map.of(), REFUSED);
        case DELETE_OWN -> {
          close(own);
          appendInVain(own.name(), nextValue(), Map.of(), CLOSED);
          own.compareWith(delete(own));
          appendInVain(own.name(), nextValue(), Map.of(), MISSING);
          createOwn();
        }
      }
    }

    /** Takes a new name, because an abandoned request could reach a new stream of the old one. */
    void createOwn() {
      own = new StreamLedger(prefix + "own/" + number + "-" + values);
      offsets.clear();
      appendUntilStored(own);
    }

    private void appendUntilStored(StreamLedger stream) {
      int attempts = 1;
      while (!append(stream, CREATE, SUCCESS).equals(SUCCESS)) {
        assertThat(attempts++).as("attempts of %s", description).isLessThan(1000);
      }
    }

    private void appendBriefly(String limit) {
      Map<String, ?> options = Map.of(limit, 1 << random.nextInt(9));
      append(own, options, SUCCESS, UNKNOWN, CANCELLED, "UnavailableError", "TimeoutError");
    }

    /** Enters no call in a ledger, so a stream that has the value fails its comparison. */
    private void appendInVain(String stream, Object value, Map<String, ?> options, String error) {
      call(stream, value, options, List.of(error));
    }

    private String append(StreamLedger stream, Map<String, ?> options, String... expected) {
      String value = nextValue();
      Json end = call(stream.name(), value, options, List.of(expected));
      String result = resultOf(end);
      Outcome outcome =
          switch (result) {
            case SUCCESS -> Outcome.STORED;
            case UNKNOWN, CANCELLED -> Outcome.UNKNOWN;
            default -> Outcome.NOT_STORED;
          };
      stream.add(
          new StreamLedger.Entry(number, value, outcome, !isJava && !options.containsKey("key")));
      if (outcome == Outcome.STORED && stream.equals(own)) {
        offsets.add(end.text("result"));
      }
      return result;
    }

    private Json call(String stream, Object value, Map<String, ?> options, List<String> expected) {
      Json end = client.with(options, "append", stream, value).await();
      String result = resultOf(end);
      results.add(result);
      // a refusal leaves the doubt about a lost attempt
      boolean mayBeUnknown = setting.hasFaults && !expected.equals(List.of(SUCCESS));
      if (!(mayBeUnknown && result.equals(UNKNOWN))) {
        assertThat(result)
            .as("%s: the append of %s to %s with %s: %s", description, value, stream, options, end)
            .isIn(expected);
      }
      return end;
    }

    private String nextValue() {
      return number + "-" + values++;
    }

    private static String resultOf(Json end) {
      return end.has("error") ? end.text("error", "name") : SUCCESS;
    }
  }
}
