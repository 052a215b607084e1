package io.replog.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Deduplicator.Earlier;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A window of two entries; entries 1 and 2 have the keys "a" and "b", entry 3 has no key. */
class DeduplicatorTest {
  private static final Hash CONTENT = HashChain.ofContent(List.of());

  private final Deduplicator deduplicator = new Deduplicator(2, 100, 1000, (_, _, _) -> 0);

  @BeforeEach
  void append() {
    deduplicator.remember("a", new Earlier(1, 1, 1, CONTENT), 1);
    deduplicator.remember("b", new Earlier(2, 2, 1, CONTENT), 1);
    deduplicator.advance(3, 1, 1);
  }

  @Test
  void forgetsAKeyThatLeavesTheWindow() {
    assertThat(deduplicator.find("a")).isEmpty();
    assertThat(deduplicator.find("b")).isPresent();
  }

  @Test
  void forgetsAKeyOnceTheNewerFramesFillTheWindow() {
    Deduplicator byBytes = new Deduplicator(1000, 100, 1000, (_, _, _) -> 0);
    byBytes.addBytes(5000); // the append's own frame does not count
    byBytes.remember("a", new Earlier(1, 1, 1, CONTENT), 1);
    byBytes.addBytes(99);
    byBytes.advance(2, 1, 1);
    assertThat(byBytes.find("a")).isPresent();

    byBytes.addBytes(1);
    byBytes.advance(3, 1, 1);
    assertThat(byBytes.find("a")).isEmpty();
    assertThat(byBytes.oldest(4)).as("entry 3 is not committed").isEqualTo(1);
  }

  @Test
  void aLaggingCommitProtectsDisplacedEntriesInBlocks() {
    Deduplicator lagging = new Deduplicator(1, 100, 1000, (_, _, _) -> 0);
    for (long sequence = 1; sequence <= 25_000; sequence++) {
      lagging.remember("key" + sequence, new Earlier(sequence, sequence, 1, CONTENT), 1);
      lagging.written();
    }

    for (long committed = 1; committed <= 25_000; committed++) {
      lagging.committed(committed);
      long blockStart = committed - (committed - 1) % 10_001;
      assertThat(lagging.oldest(0)).isEqualTo(committed > 20_002 ? committed : blockStart);
    }
  }

  @Test
  void truncatedFramesDoNotFillTheWindow() {
    Deduplicator byBytes = new Deduplicator(1000, 100, 1000, (_, _, _) -> 0);
    byBytes.remember("a", new Earlier(1, 1, 1, CONTENT), 1);
    byBytes.addBytes(100);
    byBytes.advance(2, 1, 1);

    byBytes.truncateAfter(1, 100);
    byBytes.addBytes(99);
    byBytes.advance(2, 1, 1);

    assertThat(byBytes.find("a")).isPresent();
  }

  /** With two classes of keys, a {@code HashMap} searches colliding keys one by one. */
  @Test
  void allIdentitiesHaveOneComparableClass() {
    assertThat(
            List.<Object>of(
                Deduplicator.identityOf("short"),
                Deduplicator.identityOf("k".repeat(200)),
                Deduplicator.identityOf(CONTENT)))
        .hasOnlyElementsOfType(String.class);
  }

  @Test
  void longKeysAreKeptAsDigests() {
    String longKey = "k".repeat(200);
    String identity = Deduplicator.identityOf(longKey);

    assertThat(identity).hasSize(65);
    assertThat(Deduplicator.identityOf(identity))
        .as("a key that imitates a digest")
        .isNotEqualTo(identity);
    assertThat(Deduplicator.identityOf(HashChain.ofContent(longKey.getBytes(UTF_8))))
        .hasSize(65)
        .isNotEqualTo(identity);
    assertThat(identity).isEqualTo(Deduplicator.identityOf(longKey));
    assertThat(identity).isNotEqualTo(Deduplicator.identityOf("k".repeat(199)));
    assertThat(Deduplicator.identityOf("order-17")).isEqualTo("order-17");
  }

  @Test
  void aTruncationReturnsKeysToTheWindow() {
    deduplicator.truncateAfter(2, 0);

    assertThat(deduplicator.find("a")).isPresent();
    assertThat(deduplicator.find("b")).isPresent();
  }

  @Test
  void aTruncationRemovesTheKeysOfTruncatedEntries() {
    deduplicator.truncateAfter(1, 0);

    assertThat(deduplicator.find("a")).isPresent();
    assertThat(deduplicator.find("b")).isEmpty();
  }

  @Test
  void theLogMustKeepAKeyWhileATruncationCanReturnIt() {
    assertThat(deduplicator.oldest(4)).isEqualTo(1);

    deduplicator.committed(3);

    assertThat(deduplicator.oldest(4)).isEqualTo(2);
    deduplicator.truncateAfter(3, 0);
    assertThat(deduplicator.find("a")).isEmpty();
  }
}
