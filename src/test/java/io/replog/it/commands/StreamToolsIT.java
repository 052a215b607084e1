package io.replog.it.commands;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.cli.client.AppendCommand;
import io.replog.cli.client.ReadCommand;
import io.replog.cli.client.StatusCommand;
import io.replog.cli.stream.StreamCommand;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.Failover;
import io.replog.client.NamedStream;
import io.replog.client.ProblemException;
import io.replog.client.Producer;
import io.replog.client.ReplogClient;
import io.replog.client.StreamClosedException;
import io.replog.it.clients.JavaCaller;
import io.replog.it.clients.RelayTrial;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/**
 * {@code replog stream}, the producers and the worker, with a master, a standby and a secondary.
 */
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class StreamToolsIT {
  @RegisterExtension static final Processes PROCESSES = Processes.ofAllTests();

  @AutoClose
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static final String TYPE = "Content-Type";
  private static TestCluster cluster;
  private static TestNode master;

  private final List<ReplogClient> clients = new ArrayList<>();

  @BeforeAll
  static void start() {
    cluster = TestCluster.with(PROCESSES).masters(2).secondaries(1).make().start();
    master = cluster.awaitActive();
  }

  @AfterEach
  void closeClients() {
    clients.forEach(ReplogClient::close);
  }

  @Test
  void bytesPassThroughPipesUnchanged() throws IOException {
    byte[] data = new byte[3_000_000];
    new SplittableRandom(1).nextBytes(data);
    data[0] = -1; // the mark of UTF-16
    data[1] = -2;
    stream(0, "create bytes");
    run(0, data, false, "stream append bytes -");

    Path file = PROCESSES.newDirectory("copy");
    List<String> read =
        List.of("stream", "read", "bytes", "--url", "" + cluster.secondary(0).url());
    String line = "'" + String.join("' '", ReplogProcess.command(ReplogProcess.SMALL, read)) + "'";
    Processes.Finished piped = PROCESSES.shell(Map.of(), line + " | cat >'" + file + "'");
    assertThat(piped.err()).isEmpty();
    assertThat(Files.readAllBytes(file)).isEqualTo(data);
  }

  @Test
  void theCommandsPageAndFork() {
    stream(0, "create pages --type application/json");
    List<String> ends =
        IntStream.range(0, 5).mapToObj(i -> stream(0, "append pages " + i).strip()).toList();

    assertThat(stream(0, "read pages --last 2 --before " + ends.get(3))).isEqualTo("2\n3\n");
    assertThat(stream(0, "read pages --last 9 --before " + ends.get(1))).isEqualTo("0\n1\n");
    assertThat(stream(0, "read pages --limit 2 --offset " + ends.get(0))).isEqualTo("1\n2\n");
    assertThat(stream(0, "read pages --last 1 --output json"))
        .isEqualTo(
            "{\"start\":\"%s\",\"offset\":\"%s\",\"messages\":[4]}\n", ends.get(3), ends.get(4));
    stream(0, "create pages/text --type text/plain");
    stream(0, "append pages/text a");
    assertThat(stream(0, "read pages/text --output json")).containsPattern("\"base64\":\"Y...\"}");

    stream(0, "create pages/edit --fork-of pages --fork-offset " + ends.get(1));
    assertThat(stream(0, "read pages/edit")).isEqualTo("0\n1\n");
  }

  @Test
  void theClientKeepsLinesThatWereTypedBeforeItsPrompt() {
    List<String> client = List.of("client", "--url", "" + master.url());
    String line =
        "printf 'help\\nquit\\n' | python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' '"
            + String.join("' '", ReplogProcess.command(ReplogProcess.SMALL, client))
            + "'";
    var terminal = Map.of("TERM", "xterm", "HOME", "" + PROCESSES.newDirectory("home"));
    assertThat(PROCESSES.shell(terminal, line).out()).contains("appends TEXT as a message");
  }

  @Test
  void theCommandChangesALifetime() {
    stream(0, "create aging --ttl 1h");
    assertThat(stream(0, "lifetime aging")).isEqualTo("expires 3600 s after its last use\n");
    stream(0, "lifetime aging --expires-at 2999-01-01T01:00+01");
    assertThat(stream(0, "lifetime aging")).isEqualTo("expires at 2999-01-01T00:00:00Z\n");
    stream(0, "lifetime aging --keep");
    assertThat(stream(0, "lifetime aging")).isEqualTo("never expires\n");
    assertThat(stream(1, "lifetime absent --ttl 1h")).contains("there is no stream");
  }

  @Test
  void theListWatchesAPrefix() {
    stream(0, "create watched/a");
    List<String> arguments =
        List.of("stream", "list", "watched/", "--watch", "--url", "" + master.url());
    ReplogProcess watch = PROCESSES.add("watch", ReplogProcess.SMALL, arguments, Map.of());
    watch.start();
    Wait.until("the list is whole", TestNode.TO_START, () -> watch.output().contains("synced"));
    stream(0, "delete watched/a");
    Wait.until("the deletion shows", TestNode.TO_START, () -> watch.output().contains("deleted"));
    watch.stop();
    assertThat(watch.output())
        .containsPattern("stream   watched/a .* 0 appends, open, .*\nsynced\ndeleted  watched/a\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          read s --before -1                   | --before needs --last
          read s --last 1 --before=            | --before is ''
          read s --last 1 --limit 1            | either --limit or --last
          read s --limit 0                     | --limit must be 1 or more
          create s --fork-offset -1            | --fork-offset needs --fork-of
          create s --fork-of t --type a/b      | leave out --type
          lifetime s --keep --ttl 1h           | give only one of
          lifetime s --expires-at tomorrow     | it must be a time with its zone
          lifetime s --expires-at 3600         | which has passed
          list chat --watch                    | must end with a slash
          """)
  void aWrongUseOfPagesForksLifetimesOrTheWatchIsNamed(String line, String cause) {
    assertThat(stream(2, line)).contains(cause);
  }

  @Test
  void theCommandsTakeAStreamThroughItsLife() {
    stream(0, "create life/ž?#% --type application/json --ttl 1h");
    String name = " life/ž?#% ";
    assertThat(stream(1, "create" + name)).contains("409");
    String first = stream(0, "append" + name + "[1,2] --if-match -1").strip();
    assertThat(stream(1, "append" + name + "0 --if-match -1")).contains("412");
    assertThat(
            run(
                1,
                "{\"a\":1}\n\n\"b\"\n{\n3\n".getBytes(UTF_8),
                false,
                "stream append" + name + "-"))
        .contains("line 4 was not appended");
    stream(0, "append" + name + "null");
    assertThat(stream(0, "read" + name)).isEqualTo("[1,2]\n{\"a\":1}\n\"b\"\nnull\n");
    assertThat(stream(0, "read" + name + "--offset " + first)).startsWith("{\"a\":1}\n");
    assertThat(stream(0, "read" + name + "--last 1")).isEqualTo("null\n");
    stream(0, "close" + name);
    assertThat(stream(1, "append" + name + "4")).contains("closed");
    assertThat(stream(0, "follow" + name + "--reader r")).endsWith("null\n");
    assertThat(stream(0, "follow" + name + "--reader r")).isEmpty();
    stream(0, "reset" + name + "--reader r");
    assertThat(stream(0, "follow" + name + "--reader r")).startsWith("[1,2]");
    stream(0, "reset" + name + "--reader r --offset " + first);
    stream(0, "reset" + name + "--reader r --offset now");
    assertThat(stream(0, "list life/"))
        .containsPattern("life/ž\\?#% +application/json .* closed +r 0");
    assertThat(stream(0, "list life/ --output json")).contains("\"closed\":true", "\"lag\":0");
    stream(0, "delete" + name);
    assertThat(stream(1, "read" + name)).contains("404");
    assertThat(stream(2, "read a/../b")).isNotEmpty();
  }

  @Test
  void aTerminalGetsNamesAndContentAsText() {
    stream(0, "create \u001b[2J --type text/plain");
    String text = "é".repeat(40_000);
    run(0, ("\u001b" + text).getBytes(UTF_8), false, "stream append \u001b[2J -");

    assertThat(run(0, new byte[0], true, "stream read \u001b[2J")).isEqualTo("\\u001b" + text);
    assertThat(run(0, new byte[0], true, "stream list")).contains("\\u001b[2J");
    assertThat(master.api().records())
        .map(entry -> entry.text("message"))
        .noneMatch(entry -> entry.matches("(?s).*2J.* base64.*"));
  }

  @Test
  void appendBatchesALongInputAndReadFindsItsEnd() {
    long before = master.api().lastSequence();
    List<String> lines = IntStream.range(0, 3000).mapToObj(i -> "line " + i).toList();
    String printed =
        run(0, String.join("\n", lines).getBytes(UTF_8), false, "append - --output json");

    assertThat(printed.lines().map(line -> Json.parse(line).number("sequence") - before - 1))
        .isEqualTo(IntStream.range(0, 3000).mapToObj(i -> (long) i).toList());
    assertThat(run(0, new byte[0], false, "read --last 3000").lines()).isEqualTo(lines);
    assertThat(master.api().records().stream().skip(before).filter(entry -> entry.has("key")))
        .hasSizeLessThan(1000);
  }

  /** A tilde stands for a byte-order mark, and a bar for a line feed. */
  private static String spelled(String text) {
    return text.replace('~', '\ufeff').replace('|', '\n');
  }

  /** The last column is the stored charset, or a status. */
  @ParameterizedTest
  @CsvSource({
    "text/plain; charset=utf-8, text/plain; charset=ISO-8859-1, Müller, latin1, Müller, UTF-8",
    "text/csv, text/csv; charset=cp1252, 5 €, cp1252, 5 €, UTF-8",
    "text/plain, text/plain; charset=utf-16le, ab, UTF-16LE, ab, UTF-8",
    "text/plain, text/plain; charset=gbk, 模, GBK, 模, UTF-8",
    "text/plain; charset=utf-8, text/plain, ~ü, UTF-16LE, ü, UTF-8",
    "text/plain, text/plain; charset=ISO-8859-1, Müller, UTF-8, Müller, UTF-8",
    "text/plain, text/plain, Müller, latin1, Müller, latin1",
    "text/plain; charset=latin1, text/plain; charset=ISO-8859-1, Müller, latin1, Müller, latin1",
    "text/plain; charset=latin1, text/plain; charset=utf-8, Miller, UTF-8, Miller, latin1",
    "text/plain; charset=latin1, text/plain; charset=utf-8, Müller, UTF-8, ISO-8859-1, 409",
    "text/plain, text/plain; charset=what, Müller, latin1, unknown charset, 409",
    "a/b; charset=utf-8, a/b; charset=utf-16, ~ü, UTF-16LE, ~ü, UTF-16LE",
    "application/x-ndjson, application/x-ndjson, ~{}, UTF-8, {}, UTF-8",
    "application/x-ndjson, application/x-ndjson, ~1|~\"~\"|, UTF-8, 1|\"~\"|, UTF-8",
    "application/x-ndjson, application/x-ndjson, ~1|~\"ü\"|, UTF-16LE, 1|\"ü\"|, UTF-8",
    "text/jsonl, text/jsonl, ~1|, UTF-32BE, 1|, UTF-8",
    "application/ld+json, application/ld+json, ~{}, UTF-16BE, {}, UTF-8",
    "application/x-ndjson; charset=utf-16, application/x-ndjson, ~1|, UTF-16LE, ~1|, UTF-16LE",
    "text/csv, text/csv, ~a|~b, UTF-16LE, ~a|~b, UTF-16LE",
    "application/json, application/json, ~[1], UTF-8, [1], UTF-8",
    "application/json, application/json, ~\"ü\", UTF-16LE, [\"ü\"], UTF-8",
    "application/json, application/json; charset=latin1, \"ü\", latin1, [\"ü\"], UTF-8",
    "application/json, application/json; charset=latin1, \"ü\", UTF-8, [\"ü\"], UTF-8",
    "application/json, application/json, \"ü\", latin1, not UTF-8, 400",
  })
  void textReachesReadersInTheCharsetOfItsStream(
      String ofStream, String ofAppend, String text, Charset sent, String expected, String stored)
      throws Exception {
    String name = "charset/" + UUID.randomUUID();
    viaStandby("PUT", name, new byte[0], TYPE, ofStream);
    var answer = viaStandby("POST", name, spelled(text).getBytes(sent), TYPE, ofAppend);
    if (stored.matches("\\d+")) {
      assertThat(answer.body()).asString(UTF_8).contains("\"status\":" + stored, expected);
    } else {
      assertThat(viaStandby("GET", name, new byte[0]).body())
          .isEqualTo(spelled(expected).getBytes(Charset.forName(stored)));
    }
  }

  @Test
  void aNewStreamNamesTheCharsetOfItsData() throws Exception {
    var packed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(packed)) {
      gzip.write("\"ü\"".getBytes(UTF_16));
    }
    var created =
        viaStandby("PUT", "wide", packed.toByteArray(), TYPE, "application/json; charset=utf-16");
    assertThat(created.headers().allValues(TYPE)).containsExactly("application/json");
    assertThat(stream(0, "read wide")).isEqualTo("\"ü\"\n");

    stream(0, "create source --type text/plain;charset=latin1");
    var fork =
        viaStandby(
            "PUT",
            "fork",
            new byte[0],
            TYPE,
            "text/plain;charset=utf-8",
            "Stream-Forked-From",
            "/v1/stream/source");
    assertThat(fork.statusCode()).isEqualTo(409);
  }

  @Test
  void writesTakeTheConditionsOfHttp() throws Exception {
    assertThat(conditional("POST", "If-Match", "*")).isEqualTo(404);
    assertThat(conditional("PUT", "If-None-Match", "*")).isEqualTo(201);
    assertThat(conditional("PUT", "If-None-Match", "*")).isEqualTo(412);
    String first = entityTag();
    assertThat(conditional("POST", "If-Match", first)).isEqualTo(204);
    assertThat(conditional("POST", "If-Match", first)).isEqualTo(412);
    assertThat(conditional("POST", "If-Match", "W/" + entityTag())).isEqualTo(204);
    assertThat(conditional("POST", "If-Match", "*")).isEqualTo(204);
    assertThat(conditional("DELETE", "If-Match", first)).isEqualTo(412);
    assertThat(stream(0, "read conditional")).isEqualTo("aaaa");
    assertThat(conditional("DELETE", "If-Match", entityTag())).isEqualTo(204);
    assertThat(conditional("PUT", "If-None-Match", "*")).isEqualTo(201);
    assertThat(conditional("POST", "If-Match", first))
        .as("the tag of the deleted stream")
        .isEqualTo(412);
  }

  @Test
  void theCommandsKeepCharactersAndValuesWhole() {
    stream(0, "create latin --type text/plain;charset=latin1");
    stream(0, "append latin Müller");
    assertThat(stream(1, "append latin €")).contains("ISO-8859-1");
    assertThat(run(0, new byte[0], true, "stream read latin")).isEqualTo("Müller");

    stream(0, "create windows --type text/plain");
    run(0, "ü\n".getBytes(UTF_16), false, "stream append windows -");
    run(0, "\ufeffa\nb\n".getBytes(UTF_8), false, "stream append windows - --no-batch");
    assertThat(stream(0, "read windows --last 1")).isEqualTo("b\n");
    List<String> append = List.of("stream", "append", "windows", "--url", "" + master.url());
    String line =
        "'" + String.join("' '", ReplogProcess.command(ReplogProcess.SMALL, append)) + "'";
    assertThat(PROCESSES.shell(Map.of("LC_ALL", "C.UTF-8"), line + " $(printf 'M\\374ller')").err())
        .contains("an argument or a setting is not UTF-8");
    assertThat(stream(0, "read windows")).isEqualTo("ü\na\nb\n");
  }

  @Test
  void outcomesAndReadsAreTrueBehindAFaultyRelay() throws IOException {
    RelayTrial.run(master, "relayed", url -> new JavaCaller(client(url)));
  }

  @Test
  void aClosedStreamHasAnErrorOfItsOwn() throws Exception {
    NamedStream stream = client(cluster.otherMaster(master).url()).stream("ended");
    stream.create("a/b");
    assertThatThrownBy(() -> stream.append("c/d", new byte[1]))
        .isExactlyInstanceOf(ProblemException.class);
    stream.closeStream();

    assertThatThrownBy(() -> stream.append("a/b", new byte[1]))
        .isInstanceOfSatisfying(
            StreamClosedException.class, closed -> assertThat(closed.isOutcomeUnknown()).isFalse())
        .hasMessage("The stream ended is closed");
  }

  @Test
  void valuesThatExceedTheLimitsOfParsersStayWhole() {
    stream(0, "create odd --type application/json");
    String values =
        "%s\n%s\n{\"%s\":1}\n"
            .formatted("7".repeat(4400), "[".repeat(2000) + "]".repeat(2000), "n".repeat(60_000));
    run(0, values.getBytes(UTF_8), false, "stream append odd -");

    assertThat(stream(0, "read odd")).isEqualTo(values);
  }

  @Test
  void textThatWouldLoseItsMeaningIsRefused() throws Exception {
    ReplogClient client = client(master.url());
    String half = "👋".substring(0, 1);
    try (var producer = client.producer()) {
      assertThat(
              List.<ThrowingCallable>of(
                  () -> client.append(io.replog.client.Append.of(half)),
                  () -> client.append(io.replog.client.Append.of("a").withKey("k" + half)),
                  () -> client.stream(half + "a").delete(),
                  () -> producer.send("👋".substring(1)).get()))
          .allSatisfy(call -> assertThatThrownBy(call).hasMessageContaining("half a surrogate"));
      long sequence = producer.send("👋").get().lastSequence();
      assertThat(master.api().get("/messages/" + sequence).json().text("message")).isEqualTo("👋");
    }
  }

  /** This master has seen no claim, like one that has restarted since the workers died. */
  @Test
  void statusNamesABacklogWhosePoolTheMasterDoesNotKnow() {
    for (String name : List.of("backlog/eu/1", "backlog/us/2")) {
      stream(0, "create " + name);
      stream(0, "append " + name + " done");
      stream(0, "reset " + name + " --reader a-shipper --offset now");
    }
    assertThat(run(0, new byte[0], false, "status")).doesNotContain("a-shipper");

    stream(0, "append backlog/eu/1 new");
    stream(0, "append backlog/us/2 new");
    assertThat(run(0, new byte[0], false, "status"))
        .contains(
            "Work may wait: a-shipper has at least 2 streams behind",
            "see: replog pool show --reader=a-shipper backlog/\n");

    master.api().post("/v1/claims/a-shipper?wait=0&prefix=backlog/", "").expect(200);
    assertThat(run(0, new byte[0], false, "status")).doesNotContain("may wait: a-shipper");
  }

  @Test
  void ofTwoWorkersWithTheSamePageOneFails() throws Exception {
    stream(0, "create twice");
    stream(0, "append twice job");
    stream(0, "close twice");
    try (ReplogClient client = new ReplogClient(master.url())) {
      assertThatThrownBy(
              () ->
                  client.stream("twice")
                      .work("r", page -> stream(0, "follow twice --reader r").equals(page.text())))
          .isInstanceOfSatisfying(
              ProblemException.class, e -> assertThat(e.problem().status()).isEqualTo(412));
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void producersAndAWorkerThatDiesAtRandomLoseNothingOverAKilledMaster() throws Exception {
    TestNode standby = cluster.otherMaster(master);
    Failover failover = Failover.to(standby.url());
    List<String> items = IntStream.range(0, 3000).mapToObj(String::valueOf).toList();
    try (ReplogClient client = new ReplogClient(master.url())) {
      NamedStream jobs = client.stream("jobs", failover);
      jobs.create("application/json");
      var worker = new FutureTask<>(() -> workAndDie(jobs));
      Thread.startVirtualThread(worker);
      try (var messages = client.producer(Producer.Options.DEFAULT.withFailover(failover));
          var values = jobs.producer("application/json")) {
        for (int i = 0; i < items.size(); i++) {
          var _ = messages.send("job " + i);
          var sent = values.send(items.get(i).getBytes(UTF_8));
          if (i == 1550) {
            master.process().kill();
          } else if (i % 100 == 0) {
            sent.join();
          }
        }
      }
      jobs.closeStream();

      List<String> stored = new ArrayList<>();
      jobs.read(NamedStream.BEGINNING, page -> stored.addAll(page.jsonValues()));
      assertThat(stored).isEqualTo(items);
      assertThat(worker.get().stream().distinct()).isEqualTo(items);
      assertThat(standby.api().messages().stream().filter(one -> one.startsWith("job ")))
          .isEqualTo(items.stream().map(item -> "job " + item).toList());
    }
  }

  /** Returns the jobs that were done, some of them twice. */
  private static List<String> workAndDie(NamedStream jobs) throws Exception {
    SplittableRandom random = new SplittableRandom(1);
    List<String> done = new ArrayList<>();
    for (int deaths = 0; ; deaths++) {
      try {
        jobs.work(
            "worker",
            page -> {
              List<String> values = page.jsonValues();
              boolean dies = done.isEmpty() || random.nextInt(3) == 0;
              done.addAll(dies ? values.subList(0, 1 + random.nextInt(values.size())) : values);
              if (dies) {
                throw new CancellationException();
              }
              return true;
            });
        assertThat(deaths).isPositive();
        return done;
      } catch (CancellationException died) {
        // the next worker starts
      }
    }
  }

  private ReplogClient client(URI url) {
    clients.add(new ReplogClient(url));
    return clients.getLast();
  }

  private static int conditional(String method, String header, String value) throws Exception {
    return viaStandby(method, "conditional", new byte[] {'a'}, TYPE, "a/b", header, value)
        .statusCode();
  }

  private static String entityTag() throws Exception {
    return viaStandby("GET", "conditional", new byte[0]).headers().firstValue("ETag").orElseThrow();
  }

  private static HttpResponse<byte[]> viaStandby(
      String method, String name, byte[] body, String... headers) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(cluster.otherMaster(master).url() + "/v1/stream/" + name))
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    return HTTP.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        HttpResponse.BodyHandlers.ofByteArray());
  }

  private static String stream(int exitCode, String line) {
    return run(exitCode, new byte[0], false, "stream " + line);
  }

  /** Runs a command in this process, and returns what it printed. */
  private static String run(int exitCode, byte[] input, boolean isTerminal, String line) {
    var in = new ByteArrayInputStream(input);
    var bytes = new ByteArrayOutputStream();
    var text = new OutputStreamWriter(bytes, UTF_8);
    PrintWriter out = isTerminal ? new TerminalWriter(text) : new PrintWriter(text, true);
    int code =
        new CommandLine(CommandLine.Model.CommandSpec.create())
            .addSubcommand(new StreamCommand(in, bytes))
            .addSubcommand(new AppendCommand(in))
            .addSubcommand(new ReadCommand())
            .addSubcommand(new StatusCommand())
            .setOut(out)
            .setErr(out)
            .setExecutionExceptionHandler((failure, _, _) -> Failure.report(failure, out))
            .execute((line + " --url " + master.url()).split(" +", -1));
    out.flush();
    assertThat(code).as("%s: %s", line, bytes).isEqualTo(exitCode);
    return bytes.toString(UTF_8);
  }
}
