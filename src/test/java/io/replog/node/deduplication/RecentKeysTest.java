package io.replog.node.deduplication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendRequest;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.WriteConcern;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecentKeysTest implements NodeLoop {
  private static final Hash ORIGIN = HashChain.ofContent(new byte[0]);

  /** Three minutes, and the margin for a clock that slews. */
  private static final long MAX_MILLIS = 198_001;

  private final HashChain chain = new HashChain();
  private final List<Frame> log = new ArrayList<>();
  private long gapMillis;
  private RecentKeys keys = start(Duration.ofDays(1));
  private long epoch = 1;
  private long timestamp = 1_700_000_000_000L;

  @Test
  void aKeyStaysForThreeMinutesAndThenFreesItsMemory() {
    keys.limitTo(() -> 1 << 20);
    append("k", "a", "b");
    timestamp += MAX_MILLIS;
    append(null, "other");
    keys.tick();
    assertThat(find("k", "a", "b")).isEqualTo(1);

    timestamp++;
    append(null, "other");
    assertThat(find("k", "a", "b")).isZero();
    keys.tick();
    assertThat(keys.usedRatio()).isLessThan(0.001);
    assertThat(keys.evictedKeys()).isZero();
  }

  @Test
  void aShorterAgeOfTheWindowWins() {
    keys = start(Duration.ofSeconds(10));
    append("k", "a");
    timestamp += 11_002;
    append("next", "a");

    assertThat(find("k", "a")).isZero();
  }

  @Test
  void betweenEpochsOnlyTheMeasuredTimeCountsAlsoIfItIsLearnedLater() {
    append("k", "a");
    epoch++;
    timestamp += Duration.ofDays(1).toMillis();
    append(null, "other");
    timestamp += MAX_MILLIS - 10;
    append(null, "other");
    keys.tick();
    assertThat(find("k", "a")).isEqualTo(1);

    gapMillis = 11;
    assertThat(find("k", "a")).isZero();
  }

  @Test
  void onlyTheSameMessagesOfTheNewestUseAreARepetition() {
    String key = "ü".repeat(200);
    append(key, "a", "b");
    assertThat(List.of(find(key, "a"), find(key, "a", "c"), find("k", "a", "b"))).containsOnly(0L);

    append(key, "c");
    assertThat(find(key, "a", "b")).isZero();
    assertThat(find(key, "c")).isEqualTo(3);

    truncateTo(1);
    assertThat(find(key, "c")).isZero();
    assertThat(find(key, "a", "b")).isEqualTo(1);
  }

  @Test
  void aRequestThatExpectsAnotherSequenceRepeatsNothing() {
    append("k", "a");

    assertThat(keys.find("k", request("k", 1L, "a"))).isNotNull();
    assertThat(keys.find("k", request("k", 2L, "a"))).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWindowAddsTheKeysFromBeforeTheStartOnce(boolean byContent) {
    append("old", "a");
    append("reused", "b");
    append(null, "no key");
    keys = start(Duration.ofDays(1));
    keys.limitTo(() -> 1 << 20);
    append("reused", "c");
    assertThat(find("old", "a")).isZero();

    load(byContent);
    double used = keys.usedRatio();
    load(byContent);

    assertThat(find("old", "a")).isEqualTo(1);
    assertThat(find("reused", "c")).isEqualTo(4);
    assertThat(List.of(find("old", "b"), find("reused", "b"))).containsOnly(0L);
    assertThat(keys.usedRatio()).isEqualTo(used);
  }

  @Test
  void aKeyTakesAtMost76BytesAndTheOldestGoWhenTheLimitShrinks() {
    int count = 1 << 15;
    long[] limit = {count * 76L};
    keys.limitTo(() -> limit[0]);
    for (int i = 1; i <= count; i++) {
      append("k" + i, "a");
    }
    keys.tick();
    assertThat(find("k1", "a")).isEqualTo(1);
    assertThat(keys.usedRatio()).isBetween(0.9, 1.0);

    limit[0] /= 2;
    keys.tick();
    long evicted = keys.evictedKeys();
    assertThat(evicted).isBetween(count * 45L / 100, count * 55L / 100);
    assertThat(find("k" + evicted, "a")).isZero();
    assertThat(find("k" + (evicted + 1), "a")).isEqualTo(evicted + 1);
  }

  @Test
  void theLimitAlsoHoldsBetweenHeartbeats() {
    keys.limitTo(() -> 0);
    for (int i = 1; i <= 20_000; i++) {
      append("k" + i, "a");
    }

    assertThat(keys.evictedKeys()).isPositive();
    assertThat(find("k20000", "a")).isEqualTo(20_000);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void itAgreesWithASearchOfTheLog(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int found = 0;
    for (int step = 0; step < 8000; step++) {
      timestamp += random.nextInt(random.nextInt(2000) == 0 ? 300_000 : 150);
      if (random.nextInt(300) == 0) {
        // only frames without time between them go, so that nothing has expired by their time
        int kept = log.size();
        for (int i = random.nextInt(600); i > 0; i--) {
          append("k" + random.nextInt(3000), "truncated");
        }
        truncateTo(kept);
      }
      append(random.nextInt(5) == 0 ? null : "k" + random.nextInt(3000), "a");
      if (random.nextInt(20) == 0) {
        keys.tick();
      }
      String key = "k" + random.nextInt(3000);
      long expected = search(key);
      assertThat(find(key, "a")).isEqualTo(expected);
      assertThat(find(key, "truncated")).isZero();
      found += expected > 0 ? 1 : 0;
    }
    assertThat(found).isBetween(500, 7500);
  }

  private long search(String key) {
    for (int i = log.size() - 1; i >= 0; i--) {
      Entry entry = log.get(i).first();
      if (timestamp - entry.timestamp() > MAX_MILLIS) {
        break;
      }
      if (key.equals(entry.key())) {
        return entry.sequence();
      }
    }
    return 0;
  }

  private RecentKeys start(Duration windowAge) {
    return new RecentKeys(
        this, (earlier, _, _) -> earlier == 1 ? gapMillis : 0, windowAge, lastSequence());
  }

  private void load(boolean byContent) {
    RecentKeys.Loader loader = keys.new Loader();
    log.forEach(
        frame -> loader.take(FrameSummary.of(frame, FrameIdentities.of(frame, byContent), null)));
    loader.finish();
    keys.tick();
  }

  private void append(String key, String... messages) {
    Hash before = log.isEmpty() ? ORIGIN : log.getLast().last().hash();
    log.add(
        FrameCodec.encode(
            chain, before, lastSequence() + 1, epoch, timestamp, key, bytes(messages)));
    keys.onAppended(before, List.of(log.getLast()));
  }

  private void truncateTo(int frames) {
    log.subList(frames, log.size()).clear();
    keys.discardAfter(lastSequence());
  }

  private long lastSequence() {
    return log.isEmpty() ? 0 : log.getLast().last().sequence();
  }

  /** Returns the first sequence of the earlier append, or 0. */
  private long find(String key, String... messages) {
    Earlier earlier = keys.find(key, request(key, null, messages));
    if (earlier == null) {
      return 0;
    }
    assertThat(earlier.lastSequence()).isEqualTo(earlier.firstSequence() + messages.length - 1);
    return earlier.firstSequence();
  }

  private static AppendRequest request(String key, Long expected, String... messages) {
    return new AppendRequest(
        bytes(messages), new WriteConcern.Majority(), true, null, expected, key);
  }

  private static List<byte[]> bytes(String... messages) {
    return Stream.of(messages).map(message -> message.getBytes(UTF_8)).toList();
  }

  @Override
  public long nanoTime() {
    return 0;
  }

  @Override
  public long currentTimeMillis() {
    throw new AssertionError("no wall clock ages a key");
  }

  @Override
  public void execute(Runnable task) {
    throw new AssertionError();
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    throw new AssertionError();
  }

  @Override
  public void atEndOfTurn(Runnable task) {
    throw new AssertionError();
  }
}
