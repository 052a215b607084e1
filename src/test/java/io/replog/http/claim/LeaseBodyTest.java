package io.replog.http.claim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.node.claim.LeaseAction;
import org.junit.jupiter.api.Test;

class LeaseBodyTest {
  @Test
  void aDeferralBetweenTwoMillisecondsEndsAtTheLaterOne() {
    assertThat(deferUntil("1970-01-01T00:00:01.000001Z"))
        .isEqualTo(new LeaseAction.Defer("a", 1001, false, false));
    assertThat(deferUntil("1970-01-01T00:00:01Z"))
        .isEqualTo(new LeaseAction.Defer("a", 1000, false, false));
  }

  private static LeaseAction deferUntil(String time) {
    String body = "{\"action\":\"defer\",\"lease\":\"a\",\"until\":\"" + time + "\"}";
    return LeaseBody.parse(
        body.getBytes(UTF_8),
        (_, _) -> {
          throw new AssertionError("the body has no skip");
        });
  }
}
