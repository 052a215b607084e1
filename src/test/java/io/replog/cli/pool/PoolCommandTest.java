package io.replog.cli.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Application;
import io.replog.cli.Commands;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.StubNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the commands make of responses that a real cluster gives only rarely. */
@Timeout(60)
class PoolCommandTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String FAILING =
      """
      {"reader":"r","prefix":"o/","streams":4,"appends":9,"failing":1,"oldestWaitMs":121000,
       "behind":[{"name":"o/7","from":"-1","lag":2,"state":"failing","attempt":4,
        "error":"no\\u001b[2J\\nitem","sinceMs":121000,"retryInMs":3000}]}\
      """;
  private static final String SKIPPED =
      "{\"name\":\"o/7\",\"from\":\"-1\",\"status\":200,\"next\":\"1\",\"messages\":[42]}";
  private static final String ERROR_AS_TEXT = "no\\u001b[2J" + '\\' + "u000aitem";

  @AutoClose private final StubNode node = new StubNode();

  @Test
  void aWorkersErrorStaysTextOnOneLine() {
    hasPools(FAILING).answersTo("/v1/pools/r", 200, JSON, FAILING);

    assertThat(replog(0, "pool show o/ --reader r"))
        .containsPattern("o/7 +failing +2 +2 min +4 +3 s +-1 +no")
        .contains(ERROR_AS_TEXT, "and 3 more streams");
    assertThat(status("MASTER"))
        .contains(
            "Work is stuck: r has 4 streams behind, oldest 2 min; o/7, attempt 4: " + ERROR_AS_TEXT,
            "see: replog pool show --reader=r o/");
  }

  @Test
  void statusNamesWorkWithoutAWorkerButNoLongJob() {
    String pool = "{\"reader\":\"r\",\"streams\":1,\"running\":%d,\"oldestWaitMs\":600000}";
    hasPools(pool.formatted(1));
    assertThat(status("MASTER")).doesNotContain("stuck");

    hasPools(pool.formatted(0)).answersTo("/v1/pools/r", 200, JSON, pool.formatted(0));
    assertThat(status("STANDBY")).contains("1 stream behind, oldest 10 min; no worker runs");
  }

  @Test
  void statusWorksWhereThePoolsAreOutOfReach() {
    for (int refusal : new int[] {403, 421}) {
      node.answersTo("/v1/pools", refusal, PROBLEM, "{}");
      assertThat(status("MASTER")).doesNotContain("pool");
    }
    node.answersTo("/v1/pools", 503, PROBLEM, "{\"title\":\"No master\"}");
    assertThat(status("SECONDARY")).doesNotContain("pool");
    assertThat(status("STANDBY")).contains("pools of workers is unknown: No master");
  }

  @Test
  void forgetNamesThePoolThatAMistypedPrefixHasMissed() {
    hasPools(FAILING).answersTo("/v1/pools/r", 204, JSON, "");
    assertThat(replog(0, "pool forget o --reader r"))
        .contains("positions stay", "r still has a pool with the prefix 'o/'");
  }

  @Test
  void aResetGoesOnAfterAStreamThatIsDeletedOrRefuses() {
    hasPools(FAILING)
        .answersTo("/v1/streams", 200, JSON, streams("o/1", "o/2", "o/3"))
        .answersTo("/v1/readers/r/o/1", 404, PROBLEM, "{}")
        .answersTo("/v1/readers/r/o/2", 409, PROBLEM, "{\"title\":\"Too many readers\"}")
        .answersTo("/v1/readers/r/o/3", 204, JSON, "");

    assertThat(replog(1, "pool reset o/ --reader r --to end"))
        .contains("o/2: Too many readers", "Moved r to the end of 1 stream.");
  }

  @Test
  void aRetryGoesOnAfterAStreamThatHasMovedOrRefuses() {
    String parked = FAILING.replace("\"state\":\"failing\"", "\"state\":\"parked\"");
    hasPools(FAILING)
        .answersTo("/v1/streams", 200, JSON, streams("o/7"))
        .answers(200, JSON, FAILING.replace("\"streams\"", "\"next\":\"o/7\",\"streams\""))
        .answers(412, PROBLEM, "{}")
        .answers(200, JSON, FAILING.replace("o/7", "o/8"))
        .answers(409, PROBLEM, "{\"title\":\"Refused\"}")
        .answers(200, JSON, parked.replace("o/7", "o/9"))
        .answers(204, JSON, "");

    assertThat(replog(1, "pool retry o/ --reader r --output json"))
        .contains("o/8: Refused", "\"changed\":1", "\"refused\":1");
    assertThat(node.requests().getLast().body()).contains("\"onlyFailed\":true");
  }

  @Test
  void aRetryOfAPrefixEndsDeferralsOnlyOnRequest() {
    String pool = "/v1/pools/r?prefix=o%2F&state=";
    String deferred = FAILING.replace("\"state\":\"failing\"", "\"state\":\"deferred\"");
    hasPools(FAILING)
        .answersTo("/v1/streams", 200, JSON, streams("o/7"))
        .answersTo(pool + "deferred", 200, JSON, deferred)
        .answersTo(pool + "failing", 200, JSON, deferred)
        .answersTo(pool + "parked", 200, JSON, "{\"reader\":\"r\"}")
        .answersTo("/v1/leases/r/o/7", 204, JSON, "");

    assertThat(replog(0, "pool retry o/ --reader r")).contains("no paused or parked job");
    assertThat(replog(0, "pool retry o/ --reader r --deferred")).contains("wait of r in 1 stream");
    assertThat(node.requests())
        .filteredOn(request -> request.line().startsWith("POST"))
        .map(StubNode.Request::body)
        .containsExactly("{\"action\":\"retry\",\"from\":\"-1\"}");
  }

  @Test
  void statusNamesParkedAndDroppedWorkButNoDeferredJob() {
    String pool = "{\"reader\":\"r\",\"prefix\":\"o\",\"deferred\":9,\"parked\":%d,\"dropped\":%d}";
    hasPools(pool.formatted(0, 0));
    assertThat(status("MASTER")).doesNotContain("Work");

    hasPools(pool.formatted(2, 3)).answersTo("/v1/pools/r", 200, JSON, pool.formatted(2, 3));
    assertThat(status("MASTER"))
        .contains(
            "Work is parked: r has given up in 2 streams",
            "replog pool show --reader=r --state=parked o",
            "replog pool retry --prefix --reader=r o",
            "has taken 3 appends that r had not finished")
        .doesNotContain("stuck");
  }

  @Test
  void aWorkerNeedsAtLeastOneAttempt() {
    assertThat(replog(2, "stream work o/ --reader r --max-attempts 0 cat")).contains("from 1 to");
  }

  @Test
  void aSkipWithALostResponseNamesTheCommandThatIsSafeToRepeat() {
    hasPools(FAILING).answersTo("/v1/readers/r/o/7", 200, "text/plain", "-1");
    node.answers(504, PROBLEM, "{}").answers(412, PROBLEM, "{}");

    assertThat(replog(1, "pool skip o/7 --reader r"))
        .contains("may be skipped", "replog pool skip --reader=r --from=-1 o/7");
  }

  @Test
  void everyCommandSaysIfTheClusterMayHaveItsWrite() {
    node.answers(524, "text/html", "a proxy");
    assertThat(replog(1, "stream delete o/7")).contains("524", "may have the write");
    node.answers(404, "text/html", "a proxy");
    assertThat(replog(1, "stream delete o/7")).contains("not respond like").doesNotContain("may");
    node.answers(500, PROBLEM, "{}");
    assertThat(replog(1, "append m")).contains("add --key", "may have the write");
    node.answers(500, PROBLEM, "{}");
    assertThat(replog(1, "remove-secondary s")).contains("may go on");
    node.answers(500, PROBLEM, "{}");
    assertThat(replog(1, "stream read o/7")).doesNotContain("may");
  }

  @Test
  void aSkipIsForcedOnlyOnRequestAndNamesTheWayBack() {
    assertThat(skip("")).contains("  42", "replog stream reset --reader=r --offset=-1 o/7");
    assertThat(node.requests().getLast().body()).contains("skip").doesNotContain("force");
    assertThat(skip(" --force")).contains("  42");
    assertThat(node.requests().getLast().body()).contains("\"force\":true");
  }

  @Test
  void aStreamWithAStarInItsNameCanBeRetriedAndSkipped() {
    hasPools(FAILING)
        .answersTo("/v1/pools/r", 200, JSON, FAILING.replace("o/7", "o/a*b"))
        .answersTo("/v1/streams", 200, JSON, streams("o/a*b"))
        .answersTo("/v1/readers/r/o/a*b", 200, "text/plain", "-1")
        .answers(204, JSON, "")
        .answers(200, JSON, SKIPPED);

    assertThat(replog(0, "pool retry o/a*b --reader r")).contains("in 1 stream.");
    assertThat(replog(0, "pool skip o/a*b --reader r")).contains("  42");
    assertThat(node.requests())
        .map(StubNode.Request::line)
        .filteredOn(line -> line.startsWith("GET /v1/pools/r"))
        .hasSize(1)
        .allMatch(line -> line.endsWith("a"), "the master refuses a prefix with *");
  }

  @Test
  void aResetPastAGapRepeatsNothingBeforeIt() {
    hasPools(FAILING).answers(200, "text/plain", "5");
    node.answers(410, PROBLEM, "{\"resumeOffset\":\"8\"}");
    node.answers(200, JSON, "[1]", Map.of("Stream-Next-Offset", "5"));
    node.answers(204, JSON, "");

    assertThat(replog(0, "stream reset o/7 --reader r --skip-lost")).contains("after the gap");
    assertThat(node.requests().getLast().body()).isEqualTo("8");
  }

  @Test
  void aFollowerSaysOnceThatItWaitsForTheCluster() {
    node.answers(503, PROBLEM, "{}", Map.of("Retry-After", "1"));
    node.answers(503, PROBLEM, "{}").answers(503, PROBLEM, "{}");
    node.answers(200, JSON, "[7]", Map.of("Stream-Next-Offset", "1", "Stream-Closed", "true"));

    assertThat(replog(0, "stream follow o/7"))
        .containsOnlyOnce("waiting for the cluster")
        .containsSubsequence("answers again", "7");
  }

  private String skip(String options) {
    hasPools(FAILING)
        .answersTo("/v1/readers/r/o/7", 200, "text/plain", "-1")
        .answers(200, JSON, SKIPPED);
    return replog(0, "pool skip o/7 --reader r" + options);
  }

  private StubNode hasPools(String pool) {
    return node.answersTo("/v1/pools", 200, JSON, "{\"pools\":[" + pool + "]}");
  }

  private static String streams(String... names) {
    return Stream.of(names)
        .map("{\"name\":\"%s\",\"appends\":1,\"offset\":\"1\"}"::formatted)
        .collect(Collectors.joining(",", "{\"streams\":[", "]}"));
  }

  private String status(String role) {
    String view = "{\"node\":\"n\",\"role\":\"%s\",\"streams\":{\"count\":4}}".formatted(role);
    node.answersTo("/cluster", 200, JSON, view);
    return replog(0, "status");
  }

  /** Returns what a terminal gets. */
  private String replog(int exitCode, String line) {
    var text = new StringWriter();
    PrintWriter terminal = new TerminalWriter(text);
    String[] words = (line + " --url " + node.url()).split(" ", -1);
    int code =
        Commands.commandLine(new Application(), null, words)
            .setOut(terminal)
            .setErr(terminal)
            .execute(words);
    assertThat(code).as("%s: %s", line, text).isEqualTo(exitCode);
    return text.toString();
  }
}
