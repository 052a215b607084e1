package io.replog.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Deduplicator.Earlier;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TokenKeysTest {
  private static final Earlier APPEND = new Earlier(1, 1, 1, HashChain.ofContent(new byte[0]));

  private final TokenKeys keys = new TokenKeys(10, Duration.ofNanos(100));

  @Test
  void aTokenWithManyKeysEvictsOnlyItsOwnOldestKeys() {
    keys.remember("web", "payment", APPEND, 0);
    for (int i = 1; i <= 100; i++) {
      keys.remember("bulk", "key-" + i, APPEND, 0);
    }

    assertThat(keys.find("web", "payment", 0)).isEqualTo(APPEND);
    assertThat(keys.find("bulk", "key-92", 0)).isEqualTo(APPEND);
    assertThat(keys.find("bulk", "key-91", 0)).isNull();
    assertThat(keys.find("bulk", "payment", 0)).isNull();
  }

  @Test
  void aKeyExpiresAndCanBeUsedAgain() {
    keys.remember("web", "payment", APPEND, 0);
    assertThat(keys.find("web", "payment", 100)).isNotNull();
    assertThat(keys.find("web", "payment", 101)).isNull();

    for (int i = 0; i < 20; i++) {
      keys.remember("web", "payment", APPEND, 101);
    }
    assertThat(keys.find("web", "payment", 101)).isNotNull();
  }
}
