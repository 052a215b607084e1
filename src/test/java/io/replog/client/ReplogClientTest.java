package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ReplogClientTest {
  private static final String JSON = "application/json";
  private static final String NDJSON = "application/x-ndjson";
  private static final String SSE = "text/event-stream";
  private static final String TRUNCATED =
      "event: log-truncated\nid: 0-00000000\ndata: {\"commonCursor\":\"0-00000000\"}\n\n";
  private static final String PROBLEM = "application/problem+json";

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  private static Append append(String message, String key) {
    return new Append(List.of(message), null, null, null, key);
  }

  private static String record(long sequence) {
    return "{\"sequence\":%d,\"epoch\":1,\"timestamp\":5,\"message\":\"m%d\",\"hash\":\"ab\"}"
        .formatted(sequence, sequence);
  }

  @Test
  void anAppendSendsOnlyTheValuesThatAreSet() throws ClientException {
    node.answers(
        201,
        JSON,
        """
        {"sequence":7,"epoch":3,"w":2,"j":true,"satisfied":true,"committed":true,
         "copies":[{"node":"master-0","stored":true,"durable":true,"ms":0.4},{"node":"s"}],
         "something":"new"}\
        """);
    Appended appended =
        client.append(
            new Append(List.of("a \"b\" ž\u0000"), "2", false, Duration.ofMillis(500), "k1"));
    assertThat(appended.firstSequence()).isEqualTo(7);
    assertThat(appended.satisfied()).isTrue();
    assertThat(appended.replayed()).isFalse();
    assertThat(appended.copies())
        .containsExactly(
            new Appended.Copy("master-0", true, true, 0.4),
            new Appended.Copy("s", false, false, null));
    StubNode.Request request = node.requests().getFirst();
    assertThat(request.line()).isEqualTo("POST /messages");
    assertThat(request.header("Idempotency-key")).isEqualTo("k1");
    assertThat(request.header("Content-type")).isEqualTo(JSON);
    assertThat(request.body())
        .isEqualTo("{\"message\":\"a \\\"b\\\" ž\\u0000\",\"w\":2,\"j\":false,\"timeoutMs\":500}");
  }

  /** The JDK's HTTP client sends only ASCII characters in headers. */
  @Test
  void otherKeysAreSentInTheBody() throws ClientException {
    node.answers(201, JSON, "{\"sequence\":4}");
    client.append(Append.of("a").withKey("für № 7"));
    assertThat(node.requests().getFirst().header("Idempotency-key")).isEmpty();
    assertThat(node.requests().getFirst().body())
        .isEqualTo("{\"message\":\"a\",\"key\":\"für № 7\",\"timeoutMs\":2000}");
  }

  /** A program that listens at the address of a node that has stopped could read the token. */
  @Test
  void aTokenForTlsIsNotSentInPlainText() throws ClientException {
    node.answers(201, JSON, "{\"sequence\":4}");
    node.answers(201, JSON, "{\"sequence\":5}");
    Credentials token = new Credentials("secret", null);
    try (ReplogClient secure = new ReplogClient(URI.create("https://localhost:1"), token);
        ReplogClient other = secure.at(node.url());
        ReplogClient plain = new ReplogClient(URI.create("http://localhost:1"), token);
        ReplogClient samePlain = plain.at(node.url())) {
      other.append(Append.of("a"));
      samePlain.append(Append.of("a"));
    }
    assertThat(node.requests().get(0).header("Authorization")).isEmpty();
    assertThat(node.requests().get(1).header("Authorization")).isEqualTo("Bearer secret");
  }

  @Test
  void anUnprovenUrlGetsNoTokenWithoutAnOwnAuthority() throws Exception {
    node.answers(201, JSON, "{\"sequence\":4}");
    Credentials token = new Credentials("secret", null);
    try (ReplogClient plain = new ReplogClient(URI.create("http://localhost:1"), token);
        ReplogClient other = plain.atUnproven(node.url())) {
      other.append(Append.of("a"));
    }
    assertThat(node.requests().getFirst().header("Authorization")).isEmpty();

    URI https = URI.create("https://localhost:1");
    Credentials ownAuthority = new Credentials("secret", SSLContext.getDefault());
    assertThat(token.forUnproven(https).token()).isNull();
    assertThat(ownAuthority.forUnproven(node.url()).token()).isNull();
    assertThat(ownAuthority.forUnproven(https).token()).isEqualTo("secret");
  }

  /** Any program may listen at the URL of a node. */
  @Test
  void aLongOrMalformedResponseIsAnError() {
    node.answers(200, JSON, "{\"clusterId\":\"" + "x".repeat(5 << 20) + "\"}");
    assertThatThrownBy(client::cluster)
        .isInstanceOf(BadAnswerException.class)
        .hasMessageContaining("longer than 4 MiB");
    for (String record :
        List.of(
            "{\"sequence\":1e999,\"message\":\"m\"}",
            "{\"sequence\":1,\"message\":\"m\",\"cursor\":\"x\"}")) {
      node.answers(200, NDJSON, record + "\n");
      assertThatThrownBy(() -> client.read(new Read(1, null, null), entry -> {}))
          .as(record)
          .isInstanceOf(BadAnswerException.class);
    }
  }

  @Test
  void withMethodsKeepTheExpectedSequence() throws ClientException {
    node.answers(201, JSON, "{\"sequence\":4}");
    Append expecting = new Append(List.of("a"), null, null, null, null, 4L);
    client.append(expecting.withW("2").withTimeout(Duration.ofMillis(7)).withKey("k"));
    assertThat(node.requests().getFirst().body())
        .isEqualTo("{\"message\":\"a\",\"w\":2,\"expectedSequence\":4,\"timeoutMs\":7}");
    assertThat(node.requests().getFirst().header("Idempotency-key")).isEqualTo("k");
  }

  @Test
  void severalMessagesAreSentAsOneBatch() throws ClientException {
    node.answers(202, JSON, "{\"firstSequence\":4,\"lastSequence\":5}");
    Appended appended = client.append(new Append(List.of("a", "b"), "majority", null, null, null));
    assertThat(appended.firstSequence()).isEqualTo(4);
    assertThat(appended.lastSequence()).isEqualTo(5);
    assertThat(appended.satisfied()).isFalse();
    assertThat(node.requests().getFirst().body())
        .isEqualTo("{\"messages\":[\"a\",\"b\"],\"w\":\"majority\"}");
  }

  @Test
  void anAppendWithoutAKeyIsSentOnce() {
    assertThatThrownBy(() -> client.append(append("a", null)))
        .isInstanceOf(LostAnswerException.class);
    assertThat(node.requests()).hasSize(1);
  }

  @Test
  void anAppendWithAKeyIsRepeatedUntilItsOutcomeIsKnown() throws ClientException {
    node.breaksOffAfter(201, JSON, "{\"sequ");
    node.answers(504, PROBLEM, "{\"type\":\"urn:replog:problem:unknown-outcome\"}");
    node.answers(201, JSON, "{\"sequence\":1}", Map.of("Idempotent-Replayed", "true"));
    assertThat(client.append(append("a", "k")).replayed()).isTrue();
    assertThat(node.requests()).hasSize(3);
    assertThat(node.requests()).allMatch(request -> request.header("Idempotency-key").equals("k"));
  }

  @Test
  void aProblemExceptionContainsTheResponse() {
    node.answers(
        421,
        PROBLEM,
        """
        {"type":"urn:replog:problem:not-master","title":"Not the master","status":421,
         "detail":"this is a secondary","active":"http://m:8080","node":"secondary-0"}\
        """);
    ProblemException e =
        catchThrowableOfType(ProblemException.class, () -> client.append(append("a", "k")));
    assertThat(e.problem())
        .isEqualTo(
            new Problem(
                421,
                "not-master",
                "Not the master",
                "this is a secondary",
                Map.of("active", "http://m:8080", "node", "secondary-0")));
    assertThat(node.requests()).hasSize(1);
  }

  @Test
  void aReadContinuesAfterABrokenConnection() throws ClientException {
    node.breaksOffAfter(200, NDJSON, record(2) + "\n" + record(3) + "\n" + record(4).substring(9));
    node.answers(200, NDJSON, record(4) + "\n" + record(5) + "\n");
    List<Long> seen = new ArrayList<>();
    client.read(new Read(2, 4L, "majority"), record -> seen.add(record.sequence()));
    assertThat(seen).containsExactly(2L, 3L, 4L, 5L);
    assertThat(node.requests().stream().map(StubNode.Request::line))
        .containsExactly(
            "GET /messages?from=2&limit=4&concern=majority&show=messages",
            "GET /messages?from=4&limit=2&concern=majority&show=messages");
  }

  @Test
  void aReadFailsAfterTheLastAttempt() {
    assertThatThrownBy(() -> client.read(new Read(1, null, null), record -> {}))
        .isInstanceOf(LostAnswerException.class);
    assertThat(node.requests().size()).isLessThan(20);
  }

  @Test
  void aReadFailsIfTheServerIsSilent() {
    Limits once = new Limits(Duration.ofSeconds(3), Duration.ofMillis(100), Duration.ZERO, 1);
    for (int i = 0; i < 2; i++) {
      node.answersOnce(new CompletableFuture<>(), 200, NDJSON, "");
    }
    try (ReplogClient impatient = new ReplogClient(node.url(), once, Credentials.NONE)) {
      Read read = new Read(1, null, null);
      assertThatThrownBy(() -> impatient.read(read, record -> {}))
          .isInstanceOf(LostAnswerException.class);
      assertThatThrownBy(() -> impatient.copyTo(read, new PrintWriter(new StringWriter())))
          .isInstanceOf(LostAnswerException.class);
    }
  }

  @Test
  void copyToDoesNotChangeTheResponse() throws ClientException {
    String document = "{\"messages\":[\"ž\"],\"from\":1,\"next\":2}";
    node.answers(200, JSON, document);
    StringWriter out = new StringWriter();
    client.copyTo(new Read(1, null, null), new PrintWriter(out));
    assertThat(out).hasToString(document);
  }

  @Test
  void aReadContinuesAfterTheLastCompleteEntry() throws ClientException {
    node.breaksOffAfter(200, NDJSON, entry(1, "0a") + "\n" + entry(2, "0b").substring(9));
    node.answers(200, NDJSON, entry(2, "0b") + "\n");
    List<Long> seen = new ArrayList<>();
    client.read(new Read(0, null, null), record -> seen.add(record.sequence()));
    assertThat(seen).containsExactly(1L, 2L);
    assertThat(node.requests().getLast().line())
        .isEqualTo("GET /messages?after=1-0a000000&show=messages");
  }

  /** Records the calls of a tail, in order. */
  static final class RecordingListener implements TailListener {
    final List<String> events = new ArrayList<>();
    private final long last;

    RecordingListener(long last) {
      this.last = last;
    }

    @Override
    public boolean onEntry(LogRecord entry) {
      events.add(entry.cursor());
      return entry.sequence() < last;
    }

    @Override
    public void onDisconnected(ClientException reason) {
      events.add("disconnected");
    }

    @Override
    public void onRolledBack(long first, long to) {
      events.add("rolled back " + first + " to " + to);
    }

    @Override
    public void onOtherCluster() {
      events.add("other cluster");
    }
  }

  private static String entry(long sequence, String hash) {
    return "{\"sequence\":%d,\"message\":\"m\",\"cursor\":\"%d-%s000000\"}"
        .formatted(sequence, sequence, hash);
  }

  private static String event(long sequence, String hash) {
    return "id: x\ndata: " + entry(sequence, hash) + "\n\n";
  }

  private void isInCluster(String id) {
    node.answers(
        200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\",\"clusterId\":\"%s\"}".formatted(id));
  }

  private void hasHash(String hash) {
    node.answers(200, JSON, "{\"hash\":\"" + hash + "000000\"}");
  }

  @Test
  void aTailReconnectsAndContinuesAfterItsLastEntry() throws ClientException {
    isInCluster("one");
    node.answers(200, SSE, ": hello\n\n" + event(1, "0a") + event(2, "0b"));
    isInCluster("one");
    node.answers(503, PROBLEM, "{\"type\":\"urn:replog:problem:not-active\"}");
    isInCluster("one");
    node.answers(200, SSE, event(3, "0c"));
    RecordingListener calls = new RecordingListener(3);
    client.tail(1, "majority", calls);
    assertThat(calls.events)
        .containsExactly("1-0a000000", "2-0b000000", "disconnected", "3-0c000000");
    assertThat(node.requests().stream().map(StubNode.Request::line))
        .containsExactly(
            "GET /cluster",
            "GET /messages?from=1&concern=majority&show=messages",
            "GET /cluster",
            "GET /messages?after=2-0b000000&concern=majority&show=messages",
            "GET /cluster",
            "GET /messages?after=2-0b000000&concern=majority&show=messages");
  }

  /**
   * The node never had the entries, so it names the beginning of the log as the common position.
   */
  @Test
  void aTailFindsTheLastEntryThatWasNotRolledBack() throws ClientException {
    isInCluster("one");
    node.answers(
        200, SSE, event(1, "0a") + event(2, "0b") + event(3, "0c") + event(4, "0d") + TRUNCATED);
    isInCluster("one");
    hasHash("1c");
    hasHash("0b");
    isInCluster("one");
    node.answers(200, SSE, event(3, "1c") + event(4, "1d") + event(5, "1e"));
    RecordingListener calls = new RecordingListener(5);
    client.tail(0, null, calls);
    assertThat(calls.events.subList(4, calls.events.size()))
        .containsExactly("rolled back 3 to 4", "3-1c000000", "4-1d000000", "5-1e000000");
    assertThat(node.requests().getLast().line())
        .isEqualTo("GET /messages?after=2-0b000000&show=messages");
  }

  @Test
  void aTailRestartsIfTheNodeJoinedAnotherCluster() throws ClientException {
    isInCluster("one");
    node.answers(200, SSE, event(1, "0a") + event(2, "0b"));
    isInCluster("two");
    node.answers(200, SSE, event(1, "1a") + event(2, "1b") + event(3, "1c"));
    RecordingListener calls = new RecordingListener(3);
    client.tail(0, null, calls);
    assertThat(calls.events.subList(2, calls.events.size()))
        .containsExactly("other cluster", "1-1a000000", "2-1b000000", "3-1c000000");
    assertThat(node.requests().getLast().line()).isEqualTo("GET /messages?from=1&show=messages");
  }

  /** A node that never had the entries and whose log was trimmed cannot name a common position. */
  @Test
  void aTailFindsTheCommonPositionItselfWhenTheNodeNamesNone() throws ClientException {
    isInCluster("one");
    node.answers(200, SSE, event(1, "0a") + event(2, "0b"));
    isInCluster("one");
    node.answers(409, PROBLEM, "{\"type\":\"urn:replog:problem:log-truncated\"}");
    hasHash("1b");
    hasHash("0a");
    isInCluster("one");
    hasHash("1b");
    hasHash("0a");
    isInCluster("one");
    node.answers(200, SSE, event(2, "1b") + event(3, "1c"));
    RecordingListener calls = new RecordingListener(3);
    client.tail(0, null, calls);
    assertThat(calls.events.subList(2, calls.events.size()))
        .containsExactly("rolled back 2 to 2", "2-1b000000", "3-1c000000");
  }

  @Test
  void aTailContinuesAfterTheErrorPageOfAProxy() throws ClientException {
    isInCluster("one");
    node.answers(200, SSE, event(1, "0a"));
    isInCluster("one");
    node.answers(502, "text/html", "<html>Bad Gateway</html>");
    isInCluster("one");
    node.answers(200, SSE, event(2, "0b"));
    RecordingListener heard = new RecordingListener(2);
    client.tail(1, null, heard);
    assertThat(heard.events).containsExactly("1-0a000000", "disconnected", "2-0b000000");
  }

  /** The node may have appended the message. */
  @Test
  void anAppendThatTimesOutInAProxyHasALostAnswer() {
    node.answers(504, "text/html", "<html>Gateway Time-out</html>");
    assertThatThrownBy(() -> client.append(Append.of("m")))
        .isInstanceOf(LostAnswerException.class)
        .hasMessageContaining("a proxy answered instead (HTTP 504)");
  }

  @Test
  void aTailFailsIfItsFirstRequestFails() {
    isInCluster("one");
    node.answers(404, PROBLEM, "{}");
    assertThatThrownBy(() -> client.tail(1, null, new RecordingListener(9)))
        .isInstanceOf(ProblemException.class);
  }

  @Test
  void missingMembersAreNull() throws ClientException {
    node.answers(
        200,
        JSON,
        """
        {"node":"secondary-0","role":"SECONDARY","mode":"READ_ONLY","modeReason":null,
         "lastSequence":4,"nodes":[{"node":"x","lag":null}]}\
        """);
    ClusterView view = client.cluster();
    assertThat(view.quorum()).isNull();
    assertThat(view.active()).isNull();
    assertThat(view.modeReason()).isNull();
    assertThat(view.lastSequence()).isEqualTo(4);
    assertThat(view.nodes().getFirst().lag()).isNull();
  }

  @Test
  void healthReturnsBothUpAndDown() throws ClientException {
    node.answers(503, JSON, "{\"status\":\"DOWN\"}").answers(200, JSON, "{\"status\":\"UP\"}");
    assertThat(client.health().ready()).isFalse();
    assertThat(client.health().ready()).isTrue();
    assertThat(node.requests().getFirst().line()).isEqualTo("GET /health/readiness");
  }

  @Test
  void secondariesAreListed() throws ClientException {
    node.answers(
        200,
        JSON,
        "{\"secondaries\":[{\"id\":\"s\",\"url\":\"http://s:1\",\"voting\":true,\"status\":\"HEALTHY\"}]}");
    assertThat(client.secondaries())
        .containsExactly(new Secondary("s", "http://s:1", true, "HEALTHY"));
  }

  @Test
  void aServerOfAnotherKindIsReported() {
    node.answers(200, "text/html", "<html></html>").answers(200, JSON, "[1]");
    assertThatThrownBy(() -> client.cluster()).isInstanceOf(BadAnswerException.class);
    assertThatThrownBy(() -> client.cluster()).isInstanceOf(BadAnswerException.class);
  }

  @Test
  void connectionErrorsAreReported() {
    node.close();
    assertThatThrownBy(() -> client.cluster())
        .isInstanceOf(UnreachableException.class)
        .hasMessageContaining(node.url().toString());
    try (ReplogClient nowhere = new ReplogClient(URI.create("http://no-such-host.invalid:1"))) {
      assertThatThrownBy(nowhere::cluster)
          .isInstanceOf(UnreachableException.class)
          .hasMessageContaining("no such host");
    }
  }

  @Test
  void linesHaveAMaximumLengthAndAreUtf8() throws Exception {
    LineReader lines =
        new LineReader(
            new ByteArrayInputStream("a\r\n\nžž\n\u00ff".getBytes(StandardCharsets.UTF_8)), 4);
    assertThat(lines.next()).isEqualTo("a");
    assertThat(lines.next()).isEmpty();
    assertThat(lines.next()).isEqualTo("žž");
    assertThat(lines.next()).isEqualTo("ÿ");
    assertThat(lines.next()).isNull();
    LineReader bad =
        new LineReader(new ByteArrayInputStream(new byte[] {(byte) 0xff, '\n', 'b'}), 4);
    assertThatThrownBy(bad::next).isInstanceOf(CharacterCodingException.class);
    assertThat(bad.next()).isEqualTo("b");
    LineReader tooLong =
        new LineReader(new ByteArrayInputStream("abcde\n".getBytes(StandardCharsets.UTF_8)), 4);
    assertThatThrownBy(tooLong::next).isInstanceOf(LineReader.TooLongException.class);
  }
}
