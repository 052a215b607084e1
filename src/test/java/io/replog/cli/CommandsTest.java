package io.replog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cli.access.KeyFiles;
import io.replog.cli.client.AppendCommand;
import io.replog.cli.cluster.ChildEnvironment;
import io.replog.cli.terminal.Failure;
import io.replog.client.StubNode;
import io.replog.config.AccessProperty;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.it.harness.Ports;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.log.LogOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Timeout(60)
public class CommandsTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";

  @Command(name = "replog")
  public static final class Top {}

  @AutoClose private final StubNode node = new StubNode();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final List<Map.Entry<NodeKind, Map<Property<?>, String>>> started = new ArrayList<>();

  private int replog(String... arguments) {
    CommandLine line =
        Commands.commandLine(
            new Top(),
            (kind, options) -> {
              options.values().removeIf(Objects::isNull);
              started.add(Map.entry(kind, options));
              return 0;
            });
    return run(line, arguments);
  }

  private int run(CommandLine line, String... arguments) {
    return line.setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(arguments);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status",
        "status --url http://127.0.0.1:1",
        "scenario quorum --url a:1",
        "recover x --url a:1"
      })
  void noCommandSendsATokenInClearTextIfAnAuthorityIsSet(String line, @TempDir Path directory)
      throws IOException {
    Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
    System.setProperty("replog.token", "a-token-of-production");
    System.setProperty("replog.cluster.secret-file", secret.toString());
    try {
      assertThat(replog(line.split(" ", -1))).isEqualTo(2);
    } finally {
      System.clearProperty("replog.token");
      System.clearProperty("replog.cluster.secret-file");
    }
    assertThat(err.toString()).contains("is not encrypted; use --url https://");
  }

  @Test
  void theOptionForATokenFileOverridesTheTokenOfTheEnvironment(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("token"), "the-token-of-this-cluster");
    node.answers(200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\",\"mode\":\"READ_WRITE\"}");
    System.setProperty("replog.token", "a-token-of-production");
    try {
      var _ = asking("status", "--token-file", file.toString());
    } finally {
      System.clearProperty("replog.token");
    }
    assertThat(node.requests().getFirst().header("Authorization"))
        .isEqualTo("Bearer the-token-of-this-cluster");
  }

  private int asking(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--url", node.url().toString()));
    return replog(all.toArray(String[]::new));
  }

  @Test
  void appendPrintsSequenceAndReplicas() {
    node.answers(
        201,
        JSON,
        """
        {"sequence":7,"epoch":1,"j":true,"satisfied":true,"copies":[
         {"node":"master-0","stored":true,"durable":true,"ms":0.44},
         {"node":"secondary-0","stored":true,"durable":false,"ms":null}]}\
        """);
    assertThat(asking("append", "@hello", "-w", "MAJORITY", "--timeout", "500", "--key", "k"))
        .isZero();
    assertThat(out).hasToString("7 (epoch 1) on master-0 0.4 ms" + System.lineSeparator());
    assertThat(err.toString()).isEmpty();
    assertThat(node.requests().getFirst().body())
        .isEqualTo("{\"message\":\"@hello\",\"w\":\"majority\",\"timeoutMs\":500}");
  }

  @Test
  void unmetWriteConcernExitsWithThree() {
    node.answers(202, JSON, "{\"sequence\":8,\"epoch\":1,\"satisfied\":false}");
    assertThat(asking("append", "x", "-w", "3", "--timeout", "10", "--output", "json"))
        .isEqualTo(3);
    assertThat(out.toString().strip()).startsWith("{\"sequence\":8").endsWith("}");
    assertThat(err.toString())
        .contains("the write concern was not met in time")
        .contains("/messages/8");
  }

  @Test
  void anAppendWithAnUnknownResultPrintsHowToRepeatIt() {
    for (int i = 0; i < 4; i++) {
      node.answers(504, PROBLEM, "{\"title\":\"Unknown outcome\"}");
    }
    assertThat(asking("append", "x")).isEqualTo(1);
    String key = node.requests().getFirst().header("Idempotency-key");
    assertThat(key).isNotEmpty();
    assertThat(err.toString()).contains("add --key " + key, "Unknown outcome");
  }

  @Test
  void appendToSecondaryFailsAndPrintsMasterUrl() {
    node.answers(
        421,
        PROBLEM,
        """
        {"type":"urn:replog:problem:not-master","title":"Not the master","status":421,
         "detail":"secondary-0 copies","active":"http://m:8080"}\
        """);
    assertThat(asking("append", "x")).isEqualTo(1);
    assertThat(err.toString().lines())
        .containsExactly(
            "replog: Not the master: secondary-0 copies (421 not-master)",
            "  the active master is at --url http://m:8080");
  }

  @Test
  void problemDetailsArePrintedOnSecondLine() {
    node.answers(
        503,
        PROBLEM,
        """
        {"type":"urn:replog:problem:no-quorum","title":"No quorum","needed":1,"available":0}\
        """);
    assertThat(asking("append", "x")).isEqualTo(1);
    assertThat(err.toString().lines())
        .containsExactly("replog: No quorum (503 no-quorum)", "  needed 1, available 0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"append x", "read", "tail", "status", "verify"})
  void unreachableNodeIsReportedInOneLine(String command) {
    node.close();
    assertThat(asking(command.split(" "))).isEqualTo(1);
    assertThat(err.toString().lines())
        .singleElement()
        .asString()
        .contains(node.url().toString(), "./replog cluster", "--url");
  }

  @ParameterizedTest
  @CsvSource({
    "append x -w 0, -w",
    "append x -w some, -w",
    "append x -w 1001, -w",
    "append x --timeout -1, --timeout",
    "append x --timeout soon, --timeout",
    "append, TEXT",
    "append x y, y",
    "read --from 0, --from",
    "read --limit 0, --limit",
    "read --concern some, --concern",
    "read --output xml, --output",
    "tail --from 0, --from",
    "at-risk, NODE",
    "status --url a:1 --ca-file ca.pem, use --url https://a:1",
    "verify x --url http://a:1, --url",
    "status --sing, --sing",
    "export --output json, --output",
    "statsu, did you mean status",
    "client x, x",
    "bench --clients 0, --clients",
    "bench --batch 100000, --batch",
    "bench --rate 0, --rate",
    "bench -w 0, -w",
    "demo --port 65535, --port",
    "demo x, x",
    "scenario, NAME",
    "scenario nowhere, no such file",
    "scenario failover --port 65533, --port",
    "scenario failover --url ftp://a, --url is",
    "client --timeout -1, --timeout",
    "append x --url ftp://a, --url is",
    "cluster --secondaries x, --secondaries is 'x'",
    "cluster --ephemeral --data x, --ephemeral",
    "echo-server 65536, PORT",
    "echo-client localhost, PORT",
  })
  void invalidUsageExitsWithTwoAndNamesTheOption(String command, String named) {
    assertThat(replog(command.split(" "))).isEqualTo(2);
    assertThat(err.toString()).startsWith("replog: ").contains(named);
    assertThat(out.toString()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "--token t, http://node.invalid:1, true",
    "--token t, https://node.invalid:1, false",
    "--token t, http://[::1]:1, false",
    "--limit 1, http://node.invalid:1, false"
  })
  void aCommandWarnsIfItsTokenCanCrossTheNetworkInClearText(
      String option, String fallback, boolean warns) {
    node.answers(200, JSON, "{\"status\":\"UP\"}");
    node.answers(200, "application/x-ndjson", ""); // or the command would try the fallback
    assertThat(replog("read %s --url %s,%s".formatted(option, node.url(), fallback).split(" ")))
        .isZero();

    assertThat(err.toString().contains("can read the token")).as("%s", err).isEqualTo(warns);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "append",
        "read",
        "tail",
        "status",
        "at-risk",
        "client",
        "verify",
        "cluster",
        "demo",
        "scenario",
        "bench",
        "master",
        "secondary",
        "echo-server",
        "echo-client"
      })
  void everyCommandHasHelp(String command) {
    assertThat(replog(command, "--help")).isZero();
    assertThat(out.toString()).contains("Usage: replog " + command);
  }

  @Test
  void standardInputIsAppendedUntilFirstFailure() {
    for (int i = 1; i <= 2; i++) {
      node.answers(201, JSON, "{\"sequence\":%d}".formatted(i));
    }
    node.answers(413, PROBLEM, "{\"title\":\"Too large\"}");
    CommandLine line = new CommandLine(new Top());
    line.addSubcommand(
        new AppendCommand(new ByteArrayInputStream("žluť\n\nthird\nfourth\n".getBytes(UTF_8))));
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> Failure.report(failure, command.getErr()));
    assertThat(run(line, "append", "-", "--key", "k", "--url", node.url().toString())).isEqualTo(1);
    assertThat(node.requests().stream().map(StubNode.Request::body))
        .containsExactly(
            "{\"message\":\"žluť\",\"timeoutMs\":2000}",
            "{\"message\":\"\",\"timeoutMs\":2000}",
            "{\"message\":\"third\",\"timeoutMs\":2000}");
    assertThat(node.requests().stream().map(request -> request.header("Idempotency-key")))
        .as("the same keys in every run, none of which reveals the next")
        .containsExactly(
            "1db6dda6-643b-33d0-acc3-f7fdbf2c62e9",
            "e13a4551-fda4-3341-bd40-6139f00fe4a7",
            "8829a65d-2338-3b5c-ba0d-c96cee251187");
    assertThat(err.toString()).contains("stopped at line 3").contains("Too large");
  }

  @Test
  void completionScriptContainsCommandsAndOptions() {
    assertThat(replog("generate-completion")).isZero();
    assertThat(out.toString()).contains("complete -F", "echo-client", "--timeout");
  }

  @Test
  void readPrintsOneMessagePerLine() {
    node.answers(
        200,
        "application/x-ndjson",
        "{\"sequence\":1,\"message\":\"a\"}\n{\"sequence\":2,\"message\":\"b b\"}\n");
    assertThat(asking("read", "--concern", "local", "--limit", "5")).isZero();
    assertThat(out).hasToString("a\nb b\n");
    assertThat(node.requests().getFirst().line())
        .isEqualTo("GET /messages?limit=5&concern=local&show=messages");
  }

  @Test
  void theNodeCountsTheLastMessagesOfAJsonList() {
    node.answers(200, JSON, "{\"messages\":[\"a\",\"b\"]}");
    assertThat(asking("read", "--last", "3", "--limit", "2", "--output", "json")).isZero();
    assertThat(node.requests().getFirst().line())
        .isEqualTo("GET /messages?last=3&limit=2&show=messages");
    assertThat(out.toString().lines()).containsExactly("{\"messages\":[\"a\",\"b\"]}");
  }

  @Test
  void showReachesTheNode() {
    String refused = "{\"status\":400,\"detail\":\"refused\"}";
    node.answers(400, PROBLEM, refused);
    assertThat(asking("read", "--show", "entries", "--output", "json")).isEqualTo(1);
    assertThat(node.requests().getLast().line()).isEqualTo("GET /messages?show=entries");

    node.answers(200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\"}").answers(400, PROBLEM, refused);
    assertThat(asking("tail", "--show", "messages")).isEqualTo(1);
    assertThat(node.requests().getLast().line())
        .isEqualTo("GET /messages?concern=majority&show=messages");
  }

  @Test
  void verifyFailsIfANodeDoesNotRespond() {
    String equal = "{\"sequence\":4,\"equal\":true,\"nodes\":[{\"node\":\"s\",\"equal\":true}]}";
    String unknown = "{\"sequence\":4,\"equal\":false,\"nodes\":[{\"node\":\"s\",\"equal\":null}]}";
    node.answers(200, JSON, equal).answers(200, JSON, unknown);
    assertThat(asking("verify")).isZero();
    assertThat(asking("verify")).isEqualTo(1);
    assertThat(out.toString()).contains("yes").contains("no answer");
  }

  @Test
  void verifyChecksDataDirectory(@TempDir Path temporary) throws Exception {
    Path directory = temporary.toRealPath();
    FileDisk disk = new FileDisk(directory);
    DataDirectory open =
        DataDirectory.open(disk, "n", java.util.UUID::randomUUID, LogOptions.DEFAULT);
    assertThat(replog("verify", directory.toString())).isEqualTo(1);
    assertThat(err.toString()).startsWith("replog: ").contains(directory.toString());
    open.close();
    assertThat(replog("verify", directory.toString())).isZero();
    assertThat(out.toString()).contains("last sequence 0").contains("The log is intact");

    assertThat(replog("verify", directory.toString(), "--output", "json")).isZero();
    assertThat(out.toString())
        .contains("{\"whole\":true,\"lastSequence\":0,\"hash\":null,\"entries\":0,")
        .contains("\"damages\":[],");

    Files.writeString(directory.resolve("state"), "nonsense");
    assertThat(replog("verify", directory.toString(), "--output", "json")).isEqualTo(1);
    assertThat(out.toString()).contains("{\"whole\":false,", "\"damages\":[\"");
    assertThat(replog("verify", directory.toString())).isEqualTo(1);
    assertThat(err.toString()).contains(directory.resolve("state") + ": byte 0: ");
    assertThat(replog("verify", directory.resolve("nowhere").toString())).isEqualTo(1);
    assertThat(err.toString()).contains("is not a directory");
  }

  @Test
  void undecodableArgumentIsRejected() {
    assertThat(Commands.encodingError(List.of("append", "\ufffd\ufffdlu"), "ANSI_X3.4-1968"))
        .hasValueSatisfying(line -> assertThat(line).contains("LC_ALL=C.UTF-8"));
    assertThat(Commands.encodingError(List.of("append", "plain"), "ANSI_X3.4-1968")).isEmpty();
    assertThat(Commands.encodingError(List.of("append", "caf\ufffd"), "UTF-8"))
        .hasValueSatisfying(line -> assertThat(line).contains("not UTF-8", "U+FFFD"));
    assertThat(Commands.encodingError(List.of("append", "café"), "UTF-8")).isEmpty();
  }

  @Test
  void nodeCommandsPassOptionsUnchanged() {
    assertThat(
            replog(
                "master",
                "--port",
                "9",
                "--data",
                "d",
                "--id",
                "m",
                "--secondaries",
                "a:1",
                "--advertise",
                "http://m:9",
                "--join",
                "--evidence-ring",
                "r",
                "--evidence-key",
                "k",
                "--supervised-by",
                "12"))
        .isZero();
    assertThat(replog("secondary", "--master", "http://m:9", "--delay", "5", "--host", "h"))
        .isZero();
    assertThat(started)
        .containsExactly(
            Map.entry(
                NodeKind.MASTER,
                Map.of(
                    Property.PORT, "9",
                    Property.DATA, "d",
                    Property.ID, "m",
                    Property.ADVERTISE, "http://m:9",
                    Property.SECONDARIES, "a:1",
                    Property.JOIN, "true",
                    AccessProperty.EVIDENCE_RING, "r",
                    AccessProperty.EVIDENCE_KEY, "k",
                    Property.SUPERVISED_BY, "12")),
            Map.entry(
                NodeKind.SECONDARY,
                Map.of(Property.HOST, "h", Property.MASTER, "http://m:9", Property.DELAY, "5")));
  }

  @Test
  void clusterReportsUsedPortBeforeStart(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("data");
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int first = taken.getLocalPort() - 1;
      assertThat(replog("cluster", "--port", Integer.toString(first), "--data", data.toString()))
          .isEqualTo(1);
      assertThat(err.toString().lines())
          .singleElement()
          .asString()
          .contains("port " + taken.getLocalPort() + " for secondary-0");
    }
    assertThat(Files.exists(data)).isFalse();
  }

  @Test
  void certifiedClusterRejectsTooFewOrChangedNodes(@TempDir Path directory) throws Exception {
    String data = directory.toString();
    assertThat(replog("cluster", "--certified", "--secondaries", "2", "--data", data)).isEqualTo(2);
    assertThat(err.toString())
        .contains(
            "--certified needs at least 4 nodes to tolerate a Byzantine node; use --secondaries 3");
    new KeyFiles(directory.resolve("keys")).generateOrCheck(List.of("a", "b"));
    assertThat(replog("cluster", "--certified", "--data", data, "--port", "" + Ports.free(4)))
        .isEqualTo(1);
    assertThat(err.toString())
        .contains(
            "keys contains the keys of [a, b], but the nodes are"
                + " [master-0, secondary-0, secondary-1, secondary-2]; the nodes of a cluster");
  }

  @Test
  void childNodesDoNotInheritNodeSettings() {
    ChildEnvironment environment =
        ChildEnvironment.of(
            Map.of("PORT", "1", "REPLOG_HEARTBEAT", "1 s", "REPLOG_HEAP", "64m", "HOME", "h"),
            Map.of(io.replog.config.Property.FAULTS, "true"));
    assertThat(environment.removedVariables())
        .contains("PORT", "REPLOG_ID", "SECONDARIES", "DELAY_MS", "NUM_SECONDARIES")
        .doesNotContain("REPLOG_HEARTBEAT");
    assertThat(environment.shellPrefix())
        .isEqualTo("REPLOG_FAULTS_ENABLED=true REPLOG_HEAP=64m REPLOG_HEARTBEAT='1 s' ");
  }

  @Test
  void onlyAByteOrderMarkBeforeALineIsDroppedFromTheInput() {
    node.answersTo("/messages", 201, JSON, "{\"sequence\":1}");
    CommandLine line = new CommandLine(new Top());
    line.addSubcommand(
        new AppendCommand(new ByteArrayInputStream("\ufeffa\r\n\ufeffb\r\ufeffc".getBytes(UTF_8))));
    assertThat(run(line, "append", "-", "--url", node.url().toString())).isZero();
    assertThat(node.requests().stream().map(StubNode.Request::body))
        .containsExactly(
            "{\"message\":\"a\",\"timeoutMs\":2000}",
            "{\"message\":\"b\\r\ufeffc\",\"timeoutMs\":2000}");
  }

  @Test
  void optionsIgnoreLetterCaseAndTheFormOfANumber() {
    node.answers(201, JSON, "{\"sequence\":1}");
    assertThat(
            asking(
                "append",
                "1.0",
                "-w",
                "+2.0",
                "-j",
                "TRUE",
                "--timeout",
                "1e3",
                "--output",
                "JSON"))
        .isZero();
    assertThat(node.requests().getFirst().body())
        .isEqualTo("{\"message\":\"1.0\",\"w\":2,\"j\":true,\"timeoutMs\":1000}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"- item", "--- cut ---", "-x"})
  void aMessageThatBeginsWithADashGetsAHint(String message) {
    assertThat(asking("append", message)).isEqualTo(2);
    assertThat(err.toString()).contains("Put -- before a message");
  }

  @Test
  void readSinceAnAgeContinuesByCursor() {
    node.breaksOffAfter(
        200,
        "application/x-ndjson",
        "{\"sequence\":7,\"epoch\":1,\"message\":\"a\",\"cursor\":\"7-00000000\"}\n");
    node.answers(200, "application/x-ndjson", "");
    long before = System.currentTimeMillis();
    assertThat(asking("read", "--since", "10m")).isZero();
    long since = Long.parseLong(node.requests().getFirst().line().replaceAll("\\D", ""));
    assertThat(since + 600_000).isBetween(before, System.currentTimeMillis() + 1);
    // the connection can break before the client has seen the entry
    assertThat(node.requests().getLast().line())
        .endsWith(
            out.toString().isEmpty()
                ? "?since=" + since + "&show=messages"
                : "?after=7-00000000&concern=majority&show=messages");
  }

  @Test
  void tailSendsItsTime() {
    node.answers(200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\"}");
    node.answers(410, PROBLEM, "{\"title\":\"Trimmed\"}");
    assertThat(asking("tail", "--since", "1970-01-01T01:00:02+01:00", "--concern", "LOCAL"))
        .isEqualTo(1);
    assertThat(node.requests().getLast().line())
        .isEqualTo("GET /messages?since=2000&concern=local&show=messages");
  }

  @Test
  void anAmbiguousStartIsAUsageError() {
    assertThat(asking("read", "--since", "2026-11-22T10:00:00")).isEqualTo(2);
    for (String number : List.of("10", "20261122", "1795341600", "1795341600000000")) {
      assertThat(asking("read", "--since", number)).as(number).isEqualTo(2);
    }
    assertThat(asking("tail", "--since", "10m", "--from", "1")).isEqualTo(2);
    assertThat(err.toString()).contains("a time with its zone", "either --from or --since");
  }

  @Test
  void theHintForADashNamesTheCommandOfAStream() {
    assertThat(replog("stream", "append", "a", "- item")).isEqualTo(2);
    assertThat(err.toString()).contains("replog stream append NAME -- '- item'");
  }

  @Test
  void aReaderBehindRetentionIsMarkedAndLearnsTheWayOut() {
    node.answers(
        200,
        JSON,
        """
        {"streams":[{"name":"a b","appends":11,"bytes":60,"skipped":9,"remainingBytes":12,
         "readers":[{"name":"w","lag":10,"behindRetention":true}]}]}
        """);
    assertThat(asking("stream", "list")).isZero();
    assertThat(out.toString()).containsPattern(" 2 +12 +open +w 10 \\(behind retention\\)");

    node.answers(200, "text/plain", "1").answers(410, PROBLEM, "{\"resumeOffset\":\"9-0a\"}");
    assertThat(asking("stream", "follow", "a b", "--reader", "w")).isEqualTo(1);
    assertThat(err.toString()).contains("replog stream reset --reader=w --skip-lost 'a b'");
  }

  @Test
  void aFeedSinceATimeGoesOnWhereCompactionHasRemovedDeletions() {
    String gone = "{\"type\":\"urn:replog:problem:gone\",\"status\":410,\"resumeCursor\":\"R\"}";
    node.answers(410, "application/problem+json", gone);
    node.answers(200, JSON, "{\"changes\":[],\"cursor\":\"B\",\"upToDate\":true}");

    assertThat(asking("stream", "feed", "o/", "--since", "1d")).isZero();

    assertThat(node.requests().getLast().line()).isEqualTo("GET /v1/feed?prefix=o%2F&after=R");
  }

  @Test
  void aFeedPrintsEachChangeAndThenTheCursor() {
    String changes =
        """
        {"kind":"append","stream":"o/1","id":"1","start":"a","offset":"b",\
        "time":"2027-01-10T03:30:46.000Z","messages":[1.50, {}]}
        {"kind":"append","stream":"o/2","id":"2","start":"c","offset":"d",\
        "contentType":"text/plain","base64":"aGk="}
        {"kind":"deleted","stream":"o/3"}\
        """;
    String page = changes.replace('\n', ',').replace(", ", ",\n");
    node.answers(200, JSON, "{\"changes\":[" + page + "],\"cursor\":\"B\",\"upToDate\":true}");

    assertThat(asking("stream", "feed", "o/", "p/", "--after", "A", "--since", "1d")).isZero();

    assertThat(out.toString())
        .isEqualTo(changes + "\n{\"kind\":\"cursor\",\"cursor\":\"B\",\"upToDate\":true}\n");
    assertThat(node.requests().getLast().line())
        .isEqualTo("GET /v1/feed?prefix=o%2F&prefix=p%2F&after=A");
    assertThat(asking("stream", "feed", "o")).isEqualTo(2);
    assertThat(err.toString()).contains("must end with a slash");
  }
}
