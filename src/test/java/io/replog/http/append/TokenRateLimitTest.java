package io.replog.http.append;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TokenRateLimitTest {
  private static final String BULK = "bulk";
  private static final String WEB = "web";
  private static final long MILLISECOND = 1_000_000;

  private final TokenRateLimit limit = new TokenRateLimit(1000);

  /** Offers 100 bytes in each millisecond of 10 s, and counts the admitted appends. */
  private long admitted(long fromSecond) {
    return LongStream.range(fromSecond * 1000, (fromSecond + 10) * 1000)
        .filter(millis -> limit.tryAcquire(BULK, 100, millis * MILLISECOND))
        .count();
  }

  @Test
  void aTokenGetsItsRateAndABurstWhileAnotherTokenAppends() {
    assertThat(limit.tryAcquire(WEB, 1, 0)).isTrue();
    assertThat(admitted(0)).isEqualTo(105);
    assertThat(limit.tryAcquire(WEB, 1_000_000, 10_000 * MILLISECOND)).isTrue();
  }

  @Test
  void aTokenThatAppendsAloneHasNoLimitAndOwesNothingLater() {
    assertThat(admitted(0)).isEqualTo(10_000);

    assertThat(limit.tryAcquire(WEB, 1, 10_000 * MILLISECOND)).isTrue();
    assertThat(admitted(10)).isBetween(99L, 100L);
    assertThat(admitted(611)).isEqualTo(10_000);
  }
}
