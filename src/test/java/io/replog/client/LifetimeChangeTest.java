package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LifetimeChangeTest {
  private static final String PROBLEM = "application/problem+json";
  private static final String CHANGE = "PUT /v1/lifetimes/s";
  private static final String LOOKUP = "HEAD /v1/stream/s";
  private static final Lifetime MINUTE = Lifetime.ofTtl(Duration.ofMillis(59_001));

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());
  private final NamedStream stream = client.stream("s");

  @Test
  void aLostResponseIsLookedUpAndNotRepeated() throws ClientException {
    node.answers(504, PROBLEM, "{}");
    has("Stream-TTL", "60");
    stream.setLifetime(MINUTE);

    node.answers(502, "text/html", "a proxy");
    has("Stream-Expires-At", "2030-01-01T00:00:00.123Z");
    stream.setLifetime(Lifetime.until(Instant.parse("2030-01-01T00:00:00.123999Z")));

    node.answers(500, PROBLEM, "{}");
    has("Replog-Max-Age", "60");
    stream.setLifetime(Lifetime.UNLIMITED);

    assertThat(requests())
        .containsExactly(CHANGE, LOOKUP, CHANGE, LOOKUP, "DELETE /v1/lifetimes/s", LOOKUP);
  }

  @Test
  void anotherLifetimeOrAFailedLookupLeavesTheOutcomeUnknown() {
    node.answers(504, PROBLEM, "{}");
    has("Stream-TTL", "61");
    assertThatThrownBy(() -> stream.setLifetime(MINUTE)).matches(LifetimeChangeTest::isUnknown);

    node.answers(504, PROBLEM, "{}").answers(404, PROBLEM, "").answers(404, PROBLEM, "{}");
    assertThatThrownBy(() -> stream.setLifetime(MINUTE))
        .matches(e -> isUnknown(e) && e.getSuppressed()[0] instanceof ProblemException);
    assertThat(requests()).filteredOn(CHANGE::equals).hasSize(2);
  }

  @Test
  void aRefusalIsRepeatedOnlyIfItIsTransientAndNeedsNoLookup() {
    node.answers(503, PROBLEM, "{}").answers(412, PROBLEM, "{}");
    assertThatThrownBy(() -> stream.setLifetimeAt("7", MINUTE))
        .matches(e -> !isUnknown(e) && ((ClientException) e).status() == 412);
    assertThat(requests()).containsExactly(CHANGE, CHANGE);
    assertThat(node.requests().getLast().header("If-match")).isEqualTo("7");
  }

  @Test
  void badArgumentsSendNothing() {
    assertThatThrownBy(() -> stream.setLifetimeAt("", MINUTE)).hasMessageContaining("is empty");
    assertThatThrownBy(() -> stream.fork("t", "", null)).hasMessageContaining("is empty");
    assertThatThrownBy(() -> Lifetime.ofTtl(Duration.ofNanos(-1))).hasMessageContaining("negative");
    assertThatThrownBy(() -> new Lifetime(Duration.ZERO, Instant.EPOCH))
        .hasMessageContaining("not both");
    assertThat(node.requests()).isEmpty();
  }

  private void has(String header, String value) {
    node.answers(200, "a/b", "", Map.of("Stream-Next-Offset", "9", header, value));
  }

  private List<String> requests() {
    return node.requests().stream().map(StubNode.Request::line).toList();
  }

  private static boolean isUnknown(Throwable failure) {
    return ((ClientException) failure).isOutcomeUnknown();
  }
}
