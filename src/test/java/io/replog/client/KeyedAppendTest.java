package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An append gets the sequence 7 in epoch 1, and then meets each answer that can follow. */
@Timeout(120)
class KeyedAppendTest {
  private static final String JSON = "application/json";
  private static final String LINES = "application/x-ndjson";
  private static final String PROBLEM = "application/problem+json";
  private static final Append APPEND = Append.of("m").withKey("k");

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  @BeforeEach
  void aLaterMasterLeads() {
    leads(node, 2, 9);
  }

  @Test
  void oneGuardedRepetitionStaysOpenAndOutlastsEachTimeoutOfAProxy() throws ClientException {
    for (int i = 0; i < 6; i++) {
      named(true).answers(504, "text/html", "timeout");
    }
    named(true).answers(201, JSON, entry(7, 1, "k"), Map.of("Idempotent-Replayed", "true"));

    assertThat(client.append(APPEND)).matches(result -> result.satisfied() && !result.replayed());
    assertThat(posts())
        .hasSize(14)
        .startsWith(
            "{\"message\":\"m\",\"timeoutMs\":2000}", "{\"message\":\"m\",\"expectedSequence\":7}");
    assertUnguarded(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"2", "all"})
  void aForgottenAppendStillWaitsForItsCopies(String w) throws ClientException {
    forgotten(false);
    for (boolean isDurable : List.of(false, true)) {
      node.answers(200, LINES, entry(7, 1, "k")).answers(200, JSON, copies(isDurable));
    }
    Appended result = client.append(APPEND.withW(w));

    assertThat(result.json()).contains("\"sequence\":7,\"epoch\":1", "\"satisfied\":true");
    assertThat(node.hasPreparedAnswers()).isFalse();
    assertUnguarded(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 410})
  void aForgottenCertifiedAppendWaitsForAReceipt(int status) throws ClientException {
    node.answersTo("/messages/7", 200, JSON, copies(true));
    forgotten(true).answers(200, LINES, entry(7, 1, "k"));
    node.answers(503, PROBLEM, "{\"type\":\"urn:replog:problem:not-certified\"}");
    node.answers(200, LINES, entry(7, 1, "k")).answers(status, PROBLEM, "{}");

    assertThat(client.append(APPEND.withW("certified")).satisfied()).isEqualTo(status == 200);
    assertThat(node.hasPreparedAnswers()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {201, 202, 422})
  void anotherEntryWithTheSameTextOrKeyIsNotTheAppend(int status) throws ClientException {
    named(false).answers(status, status == 422 ? PROBLEM : JSON, entry(9, 1, "k"));
    node.answers(200, LINES, entry(7, 1, "k")).answers(200, JSON, copies(true));
    assertThat(client.append(APPEND).firstSequence()).isEqualTo(7);
  }

  @Test
  void aRolledBackAppendBeginsAnewWithTheCallersCondition() throws ClientException {
    node.answers(504, PROBLEM, "{\"sequence\":7,\"epoch\":1}").answers(412, PROBLEM, "{}");
    node.answers(200, LINES, entry(7, 2, "other")).answers(201, JSON, entry(10, 2, "k"));
    assertThat(client.append(APPEND).firstSequence()).isEqualTo(10);
    assertUnguarded(2);

    node.requests().clear();
    leads(node, 2, 5);
    forgotten(false).answers(200, LINES, "").answers(412, PROBLEM, "{}");
    assertThat(failureOf(new Append(List.of("m"), null, null, null, "k", 7L))).isNotNull();
    assertThat(posts()).hasSize(3);
    assertUnguarded(0);
  }

  @Test
  void anEntryThatIsNotCommittedYetIsNotGone() throws ClientException {
    forgotten(false).answers(200, LINES, "");
    node.answers(200, LINES, entry(7, 1, "k")).answers(200, JSON, copies(true));
    assertThat(client.append(APPEND).firstSequence()).isEqualTo(7);
    assertUnguarded(1);
  }

  @Test
  void aCommittedEntryThatIsGoneIsAHole() {
    forgotten(true).answers(200, LINES, entry(7, 2, "other"));
    assertThat(failureOf(APPEND)).matches(HoleCheck::isHole);
    assertUnguarded(1);
  }

  @Test
  void aCommittedEntryThatIsTrimmedIsStored() throws ClientException {
    forgotten(true).answers(410, PROBLEM, "{}").answers(410, PROBLEM, "{}");
    node.answersTo("/messages/9", 200, JSON, copies(true));
    assertThat(client.append(APPEND)).matches(one -> one.satisfied() && one.lastSequence() == 7);
  }

  /** The entry with the same key may be a repetition whose answer was lost. */
  @ParameterizedTest
  @ValueSource(ints = {200, 403, 410})
  void aClientThatCannotFindOutSaysSo(int status) {
    forgotten(false).answers(status, status == 200 ? LINES : PROBLEM, entry(7, 2, "k"));
    assertThat(failureOf(APPEND))
        .hasMessageContainingAll("outcome is unknown", "sequence 7 in epoch 1")
        .matches(e -> e.isOutcomeUnknown() && e.isKeyUnreliable());
    assertUnguarded(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thePatienceOfAKeyCountsFromItsFirstAttempt(boolean isStream) throws Exception {
    var due = new CompletableFuture<Void>();
    node.answersOnce(due, 504, PROBLEM, "{}");
    Failover failover = new Failover(Duration.ofMillis(200), List.of());
    var messages = client.producer(Producer.Options.DEFAULT.withFailover(failover));
    var bytes = client.stream("s", failover, new OutageListener() {}).producer("a/b");
    var _ = isStream ? bytes.send(new byte[1]) : messages.send("m");
    await().forever().until(() -> !posts().isEmpty());
    Thread.sleep(failover.patience());
    due.complete(null);

    (isStream ? messages : bytes).close();
    assertThat(
            catchThrowableOfType(
                ClientException.class, () -> (isStream ? bytes : messages).close()))
        .matches(ClientException::isOutcomeUnknown);
    assertThat(posts()).hasSize(1);
  }

  @Tag("slow")
  @Test
  void aRequestBehindALoadBalancerLeavesOnlyForALaterEpoch() throws Exception {
    var never = new CompletableFuture<Void>();
    leads(node, 1, 9);
    named(true).answersOnce(never, 504, PROBLEM, "{}").answers(201, JSON, entry(7, 1, "k"));
    var call = new FutureTask<>(() -> client.append(APPEND).satisfied() && !Thread.interrupted());
    Thread.startVirtualThread(call);
    await().forever().until(() -> node.requests().size() > 2);
    Thread.sleep(500);
    assertThat(posts()).hasSize(2);
    leads(node, 2, 9);

    assertThat(call.get()).isTrue();
    assertUnguarded(1);
    never.complete(null);
  }

  @Test
  void aKeyAgesByEitherClock() {
    Duration hour = Duration.ofHours(1);
    Moment now = Moment.now();
    assertThat(now.isOlderThan(hour)).isFalse();
    assertThat(new Moment(now.nanos(), 0).isOlderThan(hour)).isTrue();
    assertThat(new Moment(now.nanos() - hour.toNanos(), now.wallMillis()).isOlderThan(hour))
        .isTrue();
  }

  @Tag("slow")
  @Test
  void theFirstAppendOfAClientLeavesAFrozenMasterBehindALoadBalancer() throws ClientException {
    var never = new CompletableFuture<Void>();
    node.answersOnce(never, 504, PROBLEM, "{}").answers(201, JSON, entry(7, 2, "k"));
    Failover failover = new Failover(Duration.ofSeconds(60), List.of());
    try (var fresh = new ReplogClient(node.url(), Limits.DEFAULT, Credentials.NONE, failover)) {
      assertThat(fresh.append(APPEND).epoch()).isEqualTo(2);
    }
    never.complete(null);
  }

  @Tag("slow")
  @Test
  void atASilentClusterAProducerGivesUpButAnAppendKeepsItsTimeout() throws Exception {
    Limits limits = new Limits(Duration.ofMinutes(1), Duration.ofMinutes(1), Duration.ZERO, 1);
    try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        var hasty =
            new ReplogClient(
                URI.create("http://127.0.0.1:" + silent.getLocalPort()),
                limits,
                Credentials.NONE,
                new Failover(Duration.ofSeconds(1), List.of()))) {
      var append = new FutureTask<>(() -> hasty.append(APPEND.withTimeout(Duration.ofHours(1))));
      Thread.startVirtualThread(append);
      var producer = hasty.producer();
      var _ = producer.send("m");

      assertThat(catchThrowableOfType(ClientException.class, producer::close))
          .matches(e -> e.isOutcomeUnknown() && e.isKeyUnreliable());
      assertThat(append).isNotDone();
    }
  }

  private static void leads(StubNode master, int epoch, int last) {
    master.answersTo(
        "/cluster",
        200,
        JSON,
        """
        {"node":"m","role":"MASTER","mode":"READ_WRITE","active":{"node":"m"},"epoch":%d,
         "lastSequence":%d,"configuration":{"seats":[{"node":"s"}]}}
        """
            .formatted(epoch, last));
  }

  private StubNode named(boolean isCommitted) {
    return node.answers(
        202, JSON, "{\"sequence\":7,\"epoch\":1,\"committed\":" + isCommitted + "}");
  }

  private StubNode forgotten(boolean isCommitted) {
    return named(isCommitted).answers(412, PROBLEM, "{}");
  }

  private static String entry(int sequence, int epoch, String key) {
    return "{\"sequence\":%d,\"epoch\":%d,\"key\":\"%s\",\"message\":\"m\"}"
        .formatted(sequence, epoch, key);
  }

  private static String copies(boolean isDurable) {
    return """
    {"copies":[{"node":"m","durable":true},{"node":"s","stored":true,"durable":%b}]}
    """
        .formatted(isDurable);
  }

  private ClientException failureOf(Append append) {
    return catchThrowableOfType(ClientException.class, () -> client.append(append));
  }

  private List<String> posts() {
    return node.requests().stream()
        .filter(one -> one.line().startsWith("POST"))
        .map(StubNode.Request::body)
        .toList();
  }

  private void assertUnguarded(int count) {
    assertThat(posts()).filteredOn(body -> !body.contains("\"expectedSequence\":7")).hasSize(count);
  }
}
