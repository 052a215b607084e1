package io.replog.it.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.Application;
import io.replog.cli.Commands;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.Limits;
import io.replog.client.ListedStream;
import io.replog.client.NamedStream;
import io.replog.client.Pool;
import io.replog.client.ReplogClient;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Workers and {@code replog pool}, with a master, a standby and a secondary. */
@Tag("slow")
@Timeout(600)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WorkersIT {
  private static final String JSON = "application/json";
  private static final int STREAMS = 1000;

  /** Records its page. On request it then kills its worker, which has not stored the position. */
  private static final String RECORD =
      """
      page=; while read -r event; do page="$page $event"; done
      while [ -e "$0/hold" ]; do sleep 0.1; done
      echo "$PPID $REPLOG_STREAM$page" >> "$0/done"
      if [ -e "$0/kill-$PPID" ]; then kill -9 $PPID; fi
      """;

  /** Files in its directory make the downstream service fail, and hold the work. */
  private static final String SHIP =
      """
      while read -r event; do
        case $REPLOG_STREAM:$event in
          ship/slow:1) echo begun >> "$0/slow"; sleep 10
            while [ -e "$0/away" ]; do sleep 0.1; done ;; # else the page's next event would fail
          ship/last:1) echo $PPID >> "$0/last"; while [ ! -e "$0/go" ]; do sleep 0.1; done ;;
          ship/bad:-1) printf 'looking\\nno \\033[2Jitem\\n' >&2; exit 3 ;;
          *) if [ -e "$0/away" ]; then echo the carrier is away >&2; exit 1; fi ;;
        esac
        echo "$PPID $REPLOG_STREAM $event" >> "$0/done"
      done
      """;

  /** Needs a moment after SIGTERM, and then claims a success. */
  private static final String END_SLOWLY =
      """
      trap 'sleep 1; echo >> "$0/ended"; exit 0' TERM
      echo $$ >> "$0/begun"
      while :; do sleep 0.1; done
      """;

  private static final String FAIL_ONCE = "[ $REPLOG_STREAM_ATTEMPT -gt 1 ]";
  private static final List<String> SECOND_ATTEMPT = List.of("1 a", "2 a", "stored true");

  @RegisterExtension static final Processes PROCESSES = Processes.ofAllTests();
  @AutoClose private static ReplogClient client;
  private static TestCluster cluster;
  private static TestNode master;
  private static TestNode standby;

  @TempDir private Path directory;

  private record Page(String worker, String stream, List<Integer> events) {}

  @BeforeAll
  static void start() {
    cluster =
        TestCluster.with(PROCESSES)
            .masters(2)
            .secondaries(1)
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .make()
            .start();
    master = cluster.awaitActive();
    standby = cluster.otherMaster(master);
    client =
        new ReplogClient(
            master.url(), Limits.DEFAULT, Credentials.NONE, Failover.to(standby.url()));
  }

  @Test
  @Order(1)
  void aFailedPageReturnsAndTheNameStaysText() throws Exception {
    String name = "odd/$(exit 1); 'ž' \"*\"";
    byte[] data = {0, -1, '\n', 7};
    client.stream(name).create("a/b");
    client.stream(name).append("a/b", data);
    String script =
        """
        [ "$REPLOG_STREAM_ATTEMPT" -gt 1 ] || exit 7
        cat > "$0/data"; printf %s "$REPLOG_STREAM" > "$0/name"
        """;
    ReplogProcess worker = worker("odd/", "1s", "" + standby.url(), script);

    eventually(() -> isDrained("odd/"));
    worker.stop();
    assertThat(worker.output()).contains("attempt 1 exited with 7");
    assertThat(directory.resolve("data")).hasBinaryContent(data);
    assertThat(Files.readString(directory.resolve("name"))).isEqualTo(name);
  }

  @Test
  @Order(1)
  void aProgramThatReadsOneLineHandlesEveryWaitingMessage() throws Exception {
    append("line/1", 1, 2, 3);
    client.stream("line/1").append(JSON, events(4, 51).toString().getBytes(UTF_8));
    String script = "read -r order; echo $order >> \"$0/done\"";
    ReplogProcess worker = worker("line/", "1h", "" + master.url(), script);

    eventually(() -> isDrained("line/"));
    worker.stop();
    assertThat(lines("done")).map(Integer::valueOf).isEqualTo(events(1, 51));
  }

  @Test
  @Order(1)
  void theRecipesHoldBackOnlyTheBadOrderAndDelete() throws Exception {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "src/build/outside-clients found no Node.js");
    NamedStream order = createWithCap("orders/7", 100);
    try (var programs = new PrintedPrograms(PROCESSES, directory.resolve("none"))) {
      for (String item : List.of("book", "", "lamp")) {
        order.append(JSON, ("{\"item\":\"" + item + "\"}").getBytes(UTF_8));
      }
      var pool = programs.worker("A pool of workers", "" + standby.url(), "");

      eventually(() -> pool("shipper", "orders/").behind().getFirst().failedAlone());
      assertThat(replog(0, "pool show orders/ --reader shipper")).contains("the order has no item");
      assertThat(pool.lines()).containsExactly("shipping orders/7 book");
      assertThat(replog(0, "pool skip orders/7 --reader shipper")).contains("{\"item\":\"\"}");
      eventually(() -> pool("shipper", "orders/").streams() == 0);
      assertThat(pool.drain()).containsExactly("shipping orders/7 book", "shipping orders/7 lamp");

      programs.recipe("Erase a person's data", "" + standby.url(), "").finish();
      master.api().get("/v1/stream/people/ann/profile").expect(404);
    }
    order.delete();
  }

  @Test
  @Order(1)
  void thePeriodicJobRunsOnceForEachHourAndThenWaits() throws Exception {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "src/build/outside-clients found no Node.js");
    Instant first = Instant.now().minus(Duration.ofMinutes(90)).truncatedTo(ChronoUnit.SECONDS);
    NamedStream times = client.stream("hourly/report");
    times.create(JSON);
    times.append(JSON, ("\"" + first + "\"").getBytes(UTF_8));
    try (var programs = new PrintedPrograms(PROCESSES, directory.resolve("none"))) {
      var reporter = programs.worker("A periodic job", "" + master.url(), "");

      eventually(() -> pool("reporter", "hourly/report").deferred() == 1);
      assertThat(reporter.drain())
          .map(line -> Instant.parse(line.replace("reporting ", "")))
          .containsExactly(first, first.plus(Duration.ofHours(1)));
    }
    times.delete();
  }

  @Test
  @Order(1)
  void anOperatorRetriesAndResetsWorkThatHangs() throws Exception {
    append("hang/1", 1, 2);
    append("hang/10", 1);
    ReplogProcess worker = worker("hang/", "1h --time-limit 100ms", "" + master.url(), "sleep 600");
    eventually(() -> pool("pool", "hang/").failing() == 2);
    assertThat(replog(0, "pool list")).containsPattern("pool +hang/ +2 +3 +0 +2 ");

    assertThat(replog(0, "pool retry hang/1 --reader pool")).contains("in 1 stream.");
    eventually(() -> worker.output().contains("hang/1: attempt 2 has reached the time limit"));
    worker.stop();
    assertThat(worker.output()).doesNotContain("hang/10: attempt 2");
    assertThat(replog(0, "pool show hang/ --reader pool --output json")).contains("time limit");

    assertThat(replog(1, "pool reset hang --reader pool --to end")).contains("add --prefix");
    assertThat(replog(2, "pool skip hang/ --reader pool")).contains("one stream");
    assertThat(replog(0, "pool skip hang/1 --reader pool --from=-1 --output json")).contains("[1]");
    assertThat(replog(1, "pool skip hang/1 --reader pool --from=-1")).contains("412");
    assertThat(replog(0, "pool reset hang/ --reader pool --to end"))
        .isEqualToIgnoringNewLines("Moved pool to the end of 2 streams.");
    assertThat(pool("pool", "hang/").appends()).isZero();
    assertThat(replog(0, "pool reset hang --prefix --reader pool --to beginning --output json"))
        .contains("\"changed\":2");
    assertThat(replog(0, "pool reset hang/ --reader pool --to beginning")).contains("0 streams");
    assertThat(pool("pool", "hang/").appends()).isEqualTo(3);

    assertThat(replog(0, "stream reset hang/1 --reader pool --offset now")).isEmpty();
    assertThat(replog(0, "stream reset hang/1 --reader pol --offset now"))
        .contains("no stream that has the reader 'pol'", "pool");
    replog(0, "pool reset hang/ --reader pool --to end");
  }

  @Test
  @Order(1)
  void theAdvisedResetWorksAfterTheCapHasMovedOn() throws Exception {
    NamedStream busy = createWithCap("busy", 2);
    append("busy", 1);
    busy.storePosition("r", busy.metadata().endOffset());
    append("busy", events(2, 20).toArray(Integer[]::new));
    String advice = replog(1, "stream follow busy --reader r").replaceAll("(?s).*run: replog ", "");
    String passed = busy.metadata().endOffset();
    append("busy", events(20, 40).toArray(Integer[]::new));

    assertThat(replog(1, "stream reset busy --reader r --offset " + passed)).contains("is gone");
    assertThat(replog(0, advice.strip())).contains("oldest append that remains");
    append("busy", events(40, 60).toArray(Integer[]::new));
    assertThat(busy.pageAt(busy.position("r")).jsonValues()).containsExactly("58", "59");

    busy.storePosition("r", busy.metadata().endOffset());
    assertThat(replog(0, advice.strip())).contains("Nothing is lost");
    assertThat(pool("r", "busy").appends()).isZero();
  }

  @Test
  @Order(1)
  void aStoppedWorkerWaitsForItsProgramAndReleasesThePage() throws Exception {
    append("stop/1", 1);
    ReplogProcess worker = worker("stop/", "1h --grace 100ms", "" + master.url(), END_SLOWLY);
    eventually(() -> lines("begun").size() == 1);
    assertThat(worker.stop()).isEqualTo(143);
    assertThat(lines("ended")).hasSize(1);

    // the page is free at once. Now all processes get the signal, as from Ctrl-C or systemd
    worker = worker("stop/", "1h", "" + master.url(), END_SLOWLY);
    eventually(() -> lines("begun").size() == 2);
    ProcessHandle.of(worker.pid()).orElseThrow().children().forEach(ProcessHandle::destroy);
    worker.stop();
    assertThat(lines("ended")).hasSize(2);
    assertThat(pool("pool", "stop/").behind())
        .singleElement()
        .matches(stream -> stream.state().equals("waiting") && stream.error() == null);
    client.stream("stop/1").delete();
  }

  @Test
  @Order(1)
  void concurrentProgramsKeepTheirOwnInputAndError() throws Exception {
    for (int i = 0; i < 4; i++) {
      append("four/" + i, i);
    }
    String script =
        """
        read -r event; echo >> "$0/begun"
        while [ $(wc -l < "$0/begun") -lt 4 ]; do sleep 0.1; done
        echo "output $event"; echo "error $event" >&2; exit $event
        """;
    ReplogProcess worker = worker("four/", "1h --concurrency 4", "" + standby.url(), script);

    eventually(
        () ->
            pool("pool", "four/").behind().stream().filter(one -> one.error() != null).count()
                == 3);
    worker.stop();
    assertThat(pool("pool", "four/").behind())
        .map(stream -> stream.name() + ": " + stream.error())
        .containsExactlyInAnyOrder(
            "four/1: error 1 (exit code 1)",
            "four/2: error 2 (exit code 2)",
            "four/3: error 3 (exit code 3)");
    for (int i = 0; i < 4; i++) {
      assertThat(worker.output()).contains("output " + i, "error " + i);
      client.stream("four/" + i).delete();
    }
  }

  @Test
  @Order(1)
  void aSignalToAllProcessesLetsEachProgramEndAndReleasesItsPage() throws Exception {
    append("both/1", 1);
    append("both/3", 1);
    // a second SIGTERM, from the worker, would run the trap again
    String script =
        """
        trap 'sleep ${REPLOG_STREAM#both/}; echo >> "$0/ended"; end=1' TERM
        echo >> "$0/begun"
        while [ -z "$end" ]; do sleep 0.1; done
        """;
    ReplogProcess worker = worker("both/", "1h --concurrency 3", "" + master.url(), script);
    eventually(() -> lines("begun").size() == 2);

    ProcessHandle.of(worker.pid()).orElseThrow().children().forEach(ProcessHandle::destroy);
    worker.stop();

    assertThat(lines("ended")).hasSize(2);
    assertThat(pool("pool", "both/").behind())
        .hasSize(2)
        .allMatch(stream -> stream.state().equals("waiting") && stream.error() == null);
    client.stream("both/1").delete();
    client.stream("both/3").delete();
  }

  @Test
  @Order(1)
  void theWorkersOfTheLastReleaseWorkWithThisNode() throws Exception {
    ReleasedJar release = ReleasedJar.previous(PROCESSES);
    assertThat(release.call(ReleasedWorker.class, standby.url())).isEqualTo(SECOND_ATTEMPT);

    append("old/1", 1);
    ReplogProcess worker = prepare("old/", "2s", "" + master.url(), FAIL_ONCE);
    worker.setJar(release.path());
    worker.start();
    eventually(() -> isDrained("old/"));
    worker.stop();
    assertThat(worker.output()).contains("attempt 1 exited with 1");
  }

  @Test
  @Order(1)
  void theseWorkersWaitForANodeOfTheLastReleaseAndWorkWithIt() throws Exception {
    ReleasedJar release = ReleasedJar.previous(PROCESSES);
    TestNode old = TestCluster.with(PROCESSES).secondaries(0).registering().make().master();
    ReplogProcess worker = worker("new/", "2s --concurrency 2", "" + old.url(), FAIL_ONCE);
    eventually(() -> worker.output().contains("waiting for the cluster"));
    old.process().setJar(release.path());
    old.start();
    old.awaitReady();

    assertThat(new ReleasedWorker(old.url()).call()).isEqualTo(SECOND_ATTEMPT);
    try (var ofOld = new ReplogClient(old.url())) {
      NamedStream stream = ofOld.stream("new/1");
      stream.create(JSON);
      String end = stream.append(JSON, "1".getBytes(UTF_8));
      eventually(() -> stream.position("pool").equals(end));
    }
    worker.stop();
    assertThat(worker.output())
        .containsOnlyOnce("waiting for the cluster")
        .contains("attempt 1 exited with 1")
        .doesNotContain("404");
    assertThat(replogAt(old, 0, "status")).contains("Streams: 2");
    assertThat(replogAt(old, 0, "stream reset new/1 --reader pool")).isEmpty();
    assertThat(replogAt(old, 0, "pool list")).contains("new/");
    old.process().kill();
  }

  @Test
  @Order(2)
  void threeWorkersHandleEachEventOnceAndAfterKillsRepeatOnlyPagesInProgress() throws Exception {
    String urls = master.url() + "," + standby.url();
    List<ReplogProcess> workers =
        Stream.generate(() -> worker("orders/", "10m --limit 100", urls, RECORD)).limit(3).toList();
    appendToEach("orders/", 0, 5);
    appendToEach("orders/", 5, 10);
    eventually(() -> isDrained("orders/"));

    List<Page> calm = pages();
    assertThat(calm.stream().map(Page::worker).distinct()).hasSize(3);
    assertThat(eventsByStream(calm)).hasSize(STREAMS).containsOnly(events(0, 10));

    Files.writeString(directory.resolve("done"), "");
    Path hold = Files.createFile(directory.resolve("hold"));
    appendToEach("orders/", 10, 20);
    Files.createFile(directory.resolve("kill-" + workers.getFirst().pid()));
    Files.delete(hold);
    eventually(() -> !workers.getFirst().isAlive() && pages().size() > STREAMS / 10);
    master.process().kill();
    eventually(() -> isDrained("orders/"));

    List<Page> faulty = pages();
    assertThat(faulty).hasSizeBetween(STREAMS + 1, STREAMS + workers.size());
    assertThat(faulty).map(Page::events).containsOnly(events(10, 20));
    assertThat(eventsByStream(faulty)).hasSize(STREAMS);
    assertThat(workers.subList(1, 3)).allMatch(ReplogProcess::isAlive);
    workers.forEach(ReplogProcess::close);
  }

  @Test
  @Order(3)
  void workThatIsSlowOrFailsStopsNothingElse() throws Exception {
    if (!master.process().isAlive()) {
      master.start();
      cluster.awaitWhole();
    }
    TestNode first = cluster.awaitActive();
    append("ship/slow", 1, 2);
    append("ship/bad", 1, -1, 2);
    Path away = Files.createFile(directory.resolve("away"));
    String urls = master.url() + "," + standby.url();
    List<ReplogProcess> workers =
        Stream.generate(() -> worker("ship/", "3s --backoff --limit 100", urls, SHIP))
            .limit(3)
            .toList();
    appendToEach("ship/", 0, 2);
    eventually(() -> pool("pool", "ship/").failing() > STREAMS / 20);
    Files.delete(away);
    eventually(() -> !client.stream("ship/slow").position("pool").equals(NamedStream.BEGINNING));
    assertThat(lines("slow")).as("the attempts at the job of three leases").hasSize(1);

    append("ship/last", 1);
    eventually(() -> !lines("last").isEmpty());
    ReplogProcess stopped =
        workers.stream().filter(one -> lines("last").contains("" + one.pid())).findAny().get();
    stopped.terminate();
    Files.createFile(directory.resolve("go"));
    assertThat(stopped.awaitExit(Duration.ofMinutes(1))).isEqualTo(143);
    assertThat(client.stream("ship/last").position("pool")).isNotEqualTo(NamedStream.BEGINNING);
    assertThat(lines("last")).hasSize(1);

    appendToEach("ship/", 2, 3);
    first.process().kill();
    TestNode second = cluster.otherMaster(first);
    eventually(() -> pool("pool", "ship/").streams() == 1 && pool("pool", "ship/").failing() == 1);
    eventually(() -> pool("pool", "ship/").appends() == 2);
    assertThat(replogAt(second, 0, "pool show ship/ --reader pool"))
        .containsPattern("ship/bad .*no \\\\u001b\\[2Jitem \\(exit code 3\\)");
    assertThat(replogAt(second, 0, "status"))
        .containsPattern("Work is stuck: pool has 1 stream behind.*ship/bad, attempt \\d+: no ");
    assertThat(replogAt(cluster.secondary(0), 0, "status")).contains("copies the log");
    assertThat(shipped().get("ship/bad")).containsExactly(1);
    eventually(() -> pool("pool", "ship/").behind().getFirst().failedAlone());

    assertThat(replogAt(second, 0, "pool skip ship/bad --reader pool")).contains("\n  -1\n");
    eventually(() -> pool("pool", "ship/").appends() == 0);
    Map<String, List<Integer>> shipped = shipped();
    assertThat(shipped.remove("ship/bad")).containsExactly(1, 2);
    assertThat(shipped.remove("ship/slow")).containsExactly(1, 2);
    assertThat(shipped.remove("ship/last")).containsExactly(1);
    assertThat(shipped.values()).hasSize(STREAMS).containsOnly(events(0, 3));
    assertThat(workers).filteredOn(ReplogProcess::isAlive).hasSize(2);
    assertThat(cluster.nodes()).noneMatch(node -> node.process().wholeOutput().contains("2Jitem"));
  }

  /** Returns the events of each stream, in the order in which they were first done. */
  private Map<String, List<Integer>> shipped() throws IOException {
    Map<String, List<Integer>> shipped = new HashMap<>();
    pages().stream()
        .collect(groupingBy(Page::stream))
        .forEach(
            (name, pages) ->
                shipped.put(
                    name,
                    pages.stream().map(page -> page.events().getFirst()).distinct().toList()));
    return shipped;
  }

  private static Pool pool(String reader, String prefix) throws ClientException {
    return client.pools().show(reader, prefix).value();
  }

  private static String replog(int exitCode, String line) {
    return replogAt(master, exitCode, line);
  }

  /** Runs a command in this process, and returns what a terminal gets. */
  private static String replogAt(TestNode node, int exitCode, String line) {
    var text = new StringWriter();
    var terminal = new TerminalWriter(text);
    String[] words = (line + " --url " + node.url()).split(" ", -1);
    CommandLine command = Commands.commandLine(new Application(), null, words);
    int code = command.setOut(terminal).setErr(terminal).execute(words);
    assertThat(code).as("%s: %s", line, text).isEqualTo(exitCode);
    return text.toString();
  }

  private List<String> lines(String file) {
    try {
      Path path = directory.resolve(file);
      return Files.exists(path) ? Files.readAllLines(path) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static NamedStream createWithCap(String name, long appends) {
    NamedStream stream = client.stream(name);
    Wait.untilAsserted(
        "compaction is on",
        Duration.ofMinutes(1),
        () ->
            assertThatCode(() -> stream.create(JSON, NamedStream.Caps.NONE.withAppends(appends)))
                .doesNotThrowAnyException());
    return stream;
  }

  /** Makes one append of each event, to a stream that it creates if necessary. */
  private static void append(String name, Integer... events) throws ClientException {
    if (client.findStream(name, listed -> listed.stream().name().equals(name)) == null) {
      client.stream(name).create(JSON);
    }
    for (Integer event : events) {
      client.stream(name).append(JSON, event.toString().getBytes(UTF_8));
    }
  }

  private ReplogProcess worker(String prefix, String lease, String urls, String script) {
    ReplogProcess worker = prepare(prefix, lease, urls, script);
    worker.start();
    return worker;
  }

  /** Further options may follow the lease. */
  private ReplogProcess prepare(String prefix, String lease, String urls, String script) {
    String line =
        "stream work %s --reader pool --lease %s --url %s -- sh -c".formatted(prefix, lease, urls);
    List<String> arguments = new ArrayList<>(List.of(line.split(" ", -1)));
    arguments.addAll(List.of(script, directory.toString()));
    return PROCESSES.add("worker", ReplogProcess.SMALL, arguments, Map.of("LC_ALL", "C.UTF-8"));
  }

  private static void appendToEach(String prefix, int from, int to) throws Exception {
    List<Callable<String>> appends = new ArrayList<>();
    for (int i = 0; i < STREAMS; i++) {
      NamedStream stream = client.stream(prefix + i);
      appends.add(
          () -> {
            if (from == 0) {
              stream.create(JSON);
            }
            return stream.append(JSON, events(from, to).toString().getBytes(UTF_8));
          });
    }
    try (var writers = Executors.newFixedThreadPool(16)) {
      for (var append : writers.invokeAll(appends)) {
        append.get();
      }
    }
  }

  private static List<Integer> events(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  private static boolean isDrained(String prefix) throws ClientException {
    List<ListedStream> streams = new ArrayList<>();
    client.streams(prefix, streams::add);
    return streams.stream()
        .allMatch(one -> one.readers().stream().anyMatch(reader -> reader.lag() == 0));
  }

  private List<Page> pages() throws IOException {
    String text = Files.readString(directory.resolve("done"));
    return text.substring(0, text.lastIndexOf('\n') + 1)
        .lines()
        .map(line -> line.split(" ", -1))
        .map(
            words ->
                new Page(
                    words[0], words[1], Stream.of(words).skip(2).map(Integer::valueOf).toList()))
        .toList();
  }

  private static List<List<Integer>> eventsByStream(List<Page> pages) {
    return pages.stream().collect(groupingBy(Page::stream)).values().stream()
        .map(ofOne -> ofOne.stream().flatMap(page -> page.events().stream()).toList())
        .toList();
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(4)).pollInterval(Duration.ofMillis(500)).until(condition);
  }
}
