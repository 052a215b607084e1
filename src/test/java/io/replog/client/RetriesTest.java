package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.replog.client.ReplogClientTest.RecordingListener;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.ThrowingConsumer;

@Timeout(120)
class RetriesTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String HTML = "text/html";
  private static final String VIEW = "{\"node\":\"m\",\"role\":\"MASTER\"}";

  private static final List<ThrowingConsumer<ReplogClient>> SINGLE_WRITES =
      List.of(
          client -> client.append(Append.of("a")),
          client -> client.importStreamEntries(Append.of("a")),
          client -> client.removeSecondary("s"),
          client -> client.stream("s").delete());

  private static final List<ThrowingConsumer<ReplogClient>> OTHER_CALLS =
      List.of(
          ReplogClient::cluster,
          client -> client.stream("s").append("a/b", new byte[1]),
          client -> client.stream("s").appendAt("-1", "a/b", new byte[1]),
          client -> client.append(Append.of("a").withKey("k")),
          client -> client.trim(1),
          client -> client.hashAt(1),
          client -> client.startOfLast(1, null),
          client -> client.read(new Read(0, null, null), _ -> {}),
          client -> client.copyTo(new Read(0, null, null), new PrintWriter(Writer.nullWriter())),
          client -> client.tail(0, null, new RecordingListener(1)),
          client -> client.streams("", _ -> {}),
          client -> client.stream("s").read("-1", _ -> {}),
          client -> {
            try (var producer = client.producer()) {
              var _ = producer.send("a");
            }
          });

  @AutoClose private final StubNode first = new StubNode();
  @AutoClose private final StubNode second = new StubNode();
  @AutoClose private final ReplogClient plain = new ReplogClient(first.url());
  @AutoClose private final ReplogClient both = ofBoth();

  private ReplogClient ofBoth() {
    return new ReplogClient(
        first.url(), Limits.DEFAULT, Credentials.NONE, Failover.to(second.url()));
  }

  private static String entry(int sequence) {
    return "{\"sequence\":%1$d,\"message\":\"m\",\"cursor\":\"%1$d-0a\"}\n".formatted(sequence);
  }

  @Test
  void aCreationFailsIfTheNodeHasIgnoredItsCaps() {
    first.answers(201, "text/plain", "", Map.of("Stream-Next-Offset", "0"));
    assertThatThrownBy(() -> plain.stream("s").create("a/b", NamedStream.Caps.NONE.withAppends(1)))
        .isInstanceOf(ProblemException.class)
        .hasMessage("The stream exists without its caps");
  }

  @Test
  void everyCallRepeatsARefusalOnTheNextNode() {
    var calls = new ArrayList<>(SINGLE_WRITES);
    calls.addAll(OTHER_CALLS);
    for (var call : calls) {
      first.answers(429, HTML, "slow down").answers(421, PROBLEM, "{}");
      second.answers(503, PROBLEM, "{}").answers(400, PROBLEM, "{\"title\":\"Fourth\"}");
      try (ReplogClient client = ofBoth()) {
        assertThatThrownBy(() -> call.accept(client)).hasMessage("Fourth");
      }
    }
  }

  @Test
  void aWriteThatCouldDoubleIsNeverRepeated() {
    for (var write : SINGLE_WRITES) {
      first.answers(504, PROBLEM, "{}").answers(503, HTML, "proxy", Map.of("Retry-After", "0"));
      for (int i = 0; i < 3; i++) { // the third connection closes without an answer
        try (ReplogClient client = ofBoth()) {
          assertThatThrownBy(() -> write.accept(client)).isInstanceOf(ClientException.class);
        }
      }
    }
    assertThat(first.requests()).hasSize(3 * SINGLE_WRITES.size());
    assertThat(second.requests()).isEmpty();
  }

  @Test
  void aRefusalAfterALostAnswerLeavesTheOutcomeUnknown() {
    first.answers(504, PROBLEM, "{}").answers(507, PROBLEM, "{}");
    assertThatThrownBy(() -> plain.append(Append.of("a").withKey("k")))
        .isInstanceOf(LostAnswerException.class);
  }

  @Tag("slow")
  @Test
  void everyWriteReportsAnUnknownOutcome() {
    var writes = new ArrayList<>(SINGLE_WRITES);
    writes.add(client -> client.append(Append.of("a").withKey("k")));
    writes.add(client -> client.stream("s").append("a/b", new byte[1]));
    writes.add(client -> client.trim(1));
    writes.add(client -> client.erase(false));
    writes.add(client -> client.pools().skip("r", "s", "-1"));
    writes.add(client -> client.stream("s").create("a/b"));
    writes.add(client -> client.stream("s").closeStream());
    writes.add(client -> client.stream("s").cut("1"));
    writes.add(client -> client.stream("s").move("r", "1", "2"));
    for (var write : writes) {
      first.answers(500, PROBLEM, "{}").answers(200, HTML, "log in").answers(403, PROBLEM, "{}");
      for (boolean isUnknown : List.of(true, true, false)) {
        assertThatThrownBy(() -> write.accept(plain))
            .isInstanceOfSatisfying(
                ClientException.class, e -> assertThat(e.isOutcomeUnknown()).isEqualTo(isUnknown));
      }
    }
  }

  @Test
  void aProxyThatIsAwayGetsTheBlame() {
    second.close();
    var away = InetSocketAddress.createUnresolved("127.0.0.1", second.url().getPort());
    ProxySelector before = ProxySelector.getDefault();
    ProxySelector.setDefault(ProxySelector.of(away));
    try (ReplogClient client = new ReplogClient(first.url())) {
      assertThatThrownBy(client::cluster).hasMessageEndingWith("proxy 127.0.0.1:" + away.getPort());
    } finally {
      ProxySelector.setDefault(before);
    }
  }

  @Test
  void aRateLimitOutlastsTheAttemptsAndRetryAfterIsObserved() throws ClientException {
    first.answers(503, PROBLEM, "{}", Map.of("Retry-After", "0"));
    for (String after : List.of("soon", "Sun, 06 Nov 1994 08:49:37 GMT", "3")) {
      first.answers(429, HTML, "slow down", Map.of("Retry-After", after));
    }
    first.answers(201, JSON, "{\"sequence\":7}");
    long began = System.nanoTime();

    assertThat(plain.append(Append.of("a")).lastSequence()).isEqualTo(7);
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(3));
  }

  @Test
  void aLongRetryAfterEndsTheCallOrLeavesItToTheOtherNode() throws ClientException {
    first.answers(429, HTML, "no", Map.of("Retry-After", "Fri, 31 Dec 9999 23:59:59 GMT"));
    assertThatThrownBy(plain::cluster).hasMessage("A proxy limits the rate of requests");

    first.answers(429, HTML, "no", Map.of("Retry-After", "9".repeat(30)));
    second.answers(503, PROBLEM, "{}").answers(200, JSON, VIEW);
    assertThat(both.cluster().node()).isEqualTo("m");
    assertThat(first.requests()).hasSize(2);
  }

  @Test
  void afterAnInterruptAtASilentNodeEveryCallBeginsAtTheNextOne() throws Exception {
    var calls = new ArrayList<>(SINGLE_WRITES);
    calls.addAll(OTHER_CALLS.subList(0, OTHER_CALLS.size() - 1)); // a producer has its own thread
    for (var call : calls) {
      try (ReplogClient client = ofBoth()) {
        interruptAtSilence(client, call, 1);
        second.answers(400, PROBLEM, "{\"title\":\"Second\"}");
        int before = first.requests().size();

        assertThatThrownBy(() -> client.stream("other").metadata()).hasMessage("Second");
        assertThat(first.requests()).hasSize(before);
        assertThat(client.currentUrl()).isEqualTo(second.url());
      }
    }
  }

  @Test
  void theStreamsOfAClientWithoutAFailoverShareWhatTheyLearn() throws Exception {
    Failover failover = Failover.to(second.url());
    interruptAtSilence(plain, client -> client.stream("a", failover).metadata(), 1);
    first.answers(200, JSON, VIEW);
    plain.cluster();
    second.answers(400, PROBLEM, "{\"title\":\"Second\"}");

    assertThatThrownBy(() -> plain.stream("b", failover).metadata()).hasMessage("Second");
    assertThat(first.requests()).hasSize(2);
  }

  @Test
  void anInterruptedPollMovesNothing() throws Exception {
    first.answers(200, JSON, "[]", Map.of("Stream-Next-Offset", "1"));
    interruptAtSilence(both, client -> client.stream("s").follow("1", _ -> true), 2);
    assertThat(first.requests().getLast().line()).contains("live=");
    Claim.Handler handler = _ -> Claim.Result.DONE;
    interruptAtSilence(both, client -> client.work("r", "", Claim.Options.DEFAULT, handler), 1);

    assertThat(both.currentUrl()).isEqualTo(first.url());
  }

  @Test
  void aCallWithoutPatienceLeavesTheNextNodeToTheNextCall() {
    NamedStream stream = plain.stream("s", new Failover(Duration.ZERO, List.of(second.url())));
    first.answers(421, PROBLEM, "{\"title\":\"First\"}");
    second.answers(404, PROBLEM, "{\"title\":\"Second\"}");
    second.answers(404, PROBLEM, "{\"title\":\"Second\"}");
    for (String expected : List.of("First", "Second", "Second")) {
      assertThatThrownBy(stream::metadata).hasMessage(expected);
    }
  }

  /** Interrupts a call when the first node has got this many requests of it. */
  private void interruptAtSilence(
      ReplogClient client, ThrowingConsumer<ReplogClient> call, int requests) throws Exception {
    var never = new CompletableFuture<Void>();
    int expected = first.requests().size() + requests;
    first.answersOnce(never, 200, JSON, "");
    var failure = new FutureTask<>(() -> catchThrowable(() -> call.accept(client)));
    Thread thread = Thread.ofPlatform().daemon().start(failure);
    await()
        .pollInterval(Duration.ofMillis(5))
        .forever()
        .until(() -> first.requests().size() == expected && !first.hasPreparedAnswers());
    thread.interrupt();
    assertThat(failure.get()).isInstanceOf(LostAnswerException.class);
    never.complete(null);
  }

  @Test
  void closeEndsAPause() {
    first.answers(429, HTML, "no", Map.of("Retry-After", "110"));
    var call = new FutureTask<>(plain.stream("s")::metadata);
    Thread thread = Thread.ofPlatform().start(call);
    await().forever().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    plain.close();
    assertThatThrownBy(call::get).hasCauseInstanceOf(ProblemException.class);
  }

  @Test
  void aProxysSizeLimitAndLostEntriesAreFinal() {
    first.answers(413, HTML, "large").answers(503, PROBLEM, "{\"title\":\"Gap\",\"afterGap\":2}");
    assertThatThrownBy(() -> both.append(Append.of("a")))
        .hasMessageContaining("too large for a proxy");
    assertThatThrownBy(() -> both.hashAt(1)).hasMessage("Gap");
    assertThat(second.requests()).isEmpty();
  }

  @Test
  void aTailAndAReadContinueOnTheNextNode() throws ClientException {
    first.answers(200, JSON, VIEW).answers(200, "text/event-stream", "data: " + entry(1) + "\n");
    second.answers(200, JSON, VIEW).answers(200, "text/event-stream", "data: " + entry(2) + "\n");
    RecordingListener heard = new RecordingListener(2);
    both.tail(0, null, heard);
    assertThat(heard.events).containsExactly("1-0a", "disconnected", "2-0a");
    assertThat(second.requests().getLast().line())
        .isEqualTo("GET /messages?after=1-0a&show=messages");

    first.answers(200, "application/x-ndjson", entry(1));
    second.close();
    List<Long> read = new ArrayList<>();
    both.read(new Read(0, null, null), entry -> read.add(entry.sequence()));
    assertThat(read).containsExactly(1L);
  }

  /** Otherwise an idle stream would use up the patience. */
  @Test
  void aLongPollThatAProxyCutsIsRepeatedAsAPlainRead() throws ClientException {
    first.answers(200, JSON, "[]", Map.of("Stream-Next-Offset", "1"));
    first
        .answers(504, HTML, "timeout")
        .answers(200, JSON, "[1]", Map.of("Stream-Next-Offset", "2"));
    assertThat(plain.stream("s").follow("1", _ -> false)).isEqualTo("2");
    assertThat(first.requests())
        .map(one -> one.line().contains("live="))
        .containsExactly(false, true, false);
  }

  @Test
  void aClientWithoutAFailoverRepeatsAReadAfterABrokenHandshake() {
    var broken = new LostAnswerException(first.url(), "closed", new SSLHandshakeException("cut"));
    assertThat(new Retries(plain, null).call(Retries.Kind.READ).isTransient(broken)).isTrue();
  }
}
