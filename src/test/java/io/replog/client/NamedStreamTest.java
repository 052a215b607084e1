package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.NamedStream.AppendOptions;
import java.lang.reflect.Method;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class NamedStreamTest {
  private static final String TYPE = "a/b";
  private static final String PROBLEM = "application/problem+json";
  private static final Map<String, String> END = Map.of("Stream-Next-Offset", "9");
  private static final byte[] DATA = {1};

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());
  private final NamedStream stream = client.stream("s");

  @Test
  void anAppendWithAKeyIsRepeated() throws ClientException {
    node.answers(504, PROBLEM, "{}").answers(200, TYPE, "", END).answers(204, TYPE, "", END);
    AppendOptions options = AppendOptions.NONE.withKey("ž (1)~").withCreate(true).withAt("-1");

    assertThat(stream.appendWith(options, TYPE, DATA)).isEqualTo("9");
    assertThat(stream.appendWith(options, TYPE, DATA)).isEqualTo("-1");

    assertThat(node.requests()).map(one -> one.header("Producer-id")).containsOnly("%C5%BE%20(1)~");
    for (String bad : List.of("", "ž".repeat(34), "\ud83d")) {
      assertThatThrownBy(() -> options.withKey(bad)).hasMessageContaining("key has");
    }
  }

  @Test
  void aCallWithFewerUrlsDoesNotLeadTheClientToAnotherCluster() throws ClientException {
    try (StubNode own = new StubNode()) {
      own.answers(200, TYPE, "", Map.of("Stream-Next-Offset", "9", "Replog-Cluster", "own"));
      node.answers(503, PROBLEM, "{}");
      client.stream("s", Failover.to(own.url())).append(TYPE, DATA);
      node.answers(
          421,
          PROBLEM,
          "{\"type\":\"urn:replog:problem:other-cluster\"}",
          Map.of("Replog-Cluster", "other"));
      node.answers(204, TYPE, "", END);

      assertThatThrownBy(() -> stream.append(TYPE, DATA))
          .matches(e -> ((ClientException) e).status() == 421);
      assertThat(node.requests().getLast().header("Replog-cluster")).isEqualTo("own");
    }
  }

  @Test
  void aFailedCreationHasStoredNoData() {
    node.answers(404, PROBLEM, "{}").answers(500, PROBLEM, "{}");
    assertThatThrownBy(() -> stream.appendWith(AppendOptions.NONE.withCreate(true), TYPE, DATA))
        .matches(e -> !((ClientException) e).isOutcomeUnknown());
  }

  @Test
  void aRepeatedConditionalAppendReturnsTheOffsetAfterItAndNotTheStreamsEnd() throws Exception {
    node.answers(504, PROBLEM, "{}").answers(204, TYPE, "", END);
    node.answers(
        200,
        "application/json",
        "{\"contentType\":\"a/b\",\"appends\":[{\"offset\":\"5\",\"base64\":\"AQ==\"}]}",
        Map.of("Replog-Start-Offset", "4", "Stream-Next-Offset", "5"));
    assertThat(stream.appendAt("4", TYPE, DATA)).isEqualTo("5");

    node.answers(504, PROBLEM, "{}").answers(204, TYPE, "", END).answers(403, PROBLEM, "{}");
    assertThat(stream.appendAt("5", TYPE, DATA)).isEqualTo("5");
  }

  @Test
  void aTimeThatNoNodeTakesIsRefusedBeforeARequest() {
    Duration forever = ChronoUnit.FOREVER.getDuration();
    assertThatThrownBy(() -> stream.create(TYPE, forever, false)).hasMessageContaining("100 years");
    assertThatThrownBy(() -> Lifetime.ofTtl(forever)).hasMessageContaining("100 years");
    assertThatThrownBy(() -> Wait.delay(forever)).hasMessageContaining("100 years");
    assertThatThrownBy(() -> Wait.until(Instant.MAX)).hasMessageContaining("100 years");
    assertThatThrownBy(() -> Wait.until(Instant.now().plus(Duration.ofDays(101 * 365))))
        .hasMessageContaining("100 years");
    assertThatThrownBy(() -> NamedStream.Settings.NONE.withCaps(NamedStream.Caps.NONE.withBytes(0)))
        .hasMessageContaining("above 0");
    assertThatThrownBy(() -> stream.setLifetime(Lifetime.until(Instant.MAX)))
        .hasMessageContaining("year 10000");
    assertThat(node.requests()).isEmpty();
  }

  @Test
  void anAppendFollowsItsCreationToAnotherNode() throws ClientException {
    try (StubNode other = new StubNode()) {
      node.answers(404, PROBLEM, "{}").answers(504, PROBLEM, "{}");
      other.answers(201, TYPE, "", END).answers(200, TYPE, "", END);
      NamedStream both = client.stream("s", Failover.to(other.url()));
      assertThat(both.appendWith(AppendOptions.NONE.withCreate(true), TYPE, DATA)).isEqualTo("9");
    }
  }

  @Test
  void aNewHandleOrProducerWaitsForANodeThatHasServedItsClient() throws Exception {
    node.answers(200, TYPE, "", END);
    stream.append(TYPE, DATA);
    node.close();
    var append = new FutureTask<>(() -> client.stream("s").append(TYPE, DATA));
    try (ReplogClient stranger = new ReplogClient(node.url());
        var producer = client.producer()) {
      var message = producer.send("m");
      assertThatThrownBy(() -> stranger.stream("s").append(TYPE, DATA))
          .isInstanceOf(UnreachableException.class);
      Thread.sleep(300);
      Thread.startVirtualThread(append);
      Thread.sleep(300);
      try (StubNode restarted =
          new StubNode(
              node.url().getPort(),
              prepared ->
                  prepared
                      .answersTo("/messages", 201, TYPE, "{\"sequence\":1}")
                      .answers(200, TYPE, "", END))) {
        assertThat(append.get()).isEqualTo("9");
        assertThat(message.get().lastSequence()).isOne();
        assertThat(restarted.requests()).hasSize(2);
      }
    }
  }

  @Test
  void closeStreamEndsTheStream() throws ClientException {
    node.answers(204, TYPE, "", END);
    assertThat(stream.closeStream()).isEqualTo("9");
    assertThat(node.requests()).map(one -> one.header("Stream-closed")).containsExactly("true");
  }

  /** Spring calls a bean's method of either name when the application stops. */
  @Test
  void springFindsNoMethodThatEndsTheStream() {
    assertThat(NamedStream.class.getMethods())
        .extracting(Method::getName)
        .doesNotContain("close", "shutdown");
  }

  @Test
  void aUrlMayEndWithASlash() throws ClientException {
    for (String prefix : List.of("/", "/log/")) {
      URI url = URI.create(node.url() + prefix);
      node.answers(201, TYPE, "", END);
      try (ReplogClient slashed = new ReplogClient(url)) {
        slashed.stream("s").create(TYPE);
        assertThat(slashed.url()).isEqualTo(url);
      }
      assertThat(node.requests().getLast().line()).isEqualTo("PUT " + prefix + "v1/stream/s");
    }
  }

  @Test
  void aStackTraceHasTheNodesDetail() {
    node.answers(409, PROBLEM, "{\"title\":\"Conflict\",\"detail\":\"another type\"}");
    assertThatThrownBy(() -> stream.append(TYPE, DATA))
        .hasMessage("Conflict")
        .hasStackTraceContaining("Conflict: another type");
  }

  @Test
  void aClosedClientSaysThatItHasSentNothing() {
    client.close();
    for (var failure :
        List.of(
            assertThatThrownBy(() -> stream.append(TYPE, DATA)),
            assertThatThrownBy(() -> client.append(Append.of("m").withKey("k"))))) {
      failure
          .hasMessage("the client is closed, so nothing was sent")
          .matches(e -> e instanceof LostAnswerException lost && !lost.isOutcomeUnknown());
    }
    assertThat(node.requests()).isEmpty();
  }
}
