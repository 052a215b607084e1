package io.replog.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.HashChain;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.log.GroupCommit;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import io.replog.storage.log.SyncResult;
import io.replog.storage.recovery.LogVerifier;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
class SegmentedLogOnFilesTest extends SegmentedLogContract {
  @TempDir Path temporary;

  @Override
  public Disk disk() {
    return new FileDisk(temporary.resolve("data"));
  }

  /**
   * One thread appends, truncates and syncs. Two readers follow with cursors and one looks up
   * entries. No reader may ever see an inconsistent log.
   */
  @Test
  void readersSeeAConsistentLogDuringAppendsAndTruncations() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    AtomicLong rounds = new AtomicLong();
    FrameSource source = new FrameSource();
    SplittableRandom random = new SplittableRandom(11);
    var disk = new FileDisk(temporary.resolve("other"));
    var options = new LogOptions(8000, 1024, 2048, 2);
    try (var syncThread = Executors.newSingleThreadExecutor();
        var readers = Executors.newFixedThreadPool(3)) {
      DataDirectory directory = DataDirectory.open(disk, "s", UUID::randomUUID, options);
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      SegmentedLog log = directory.log();
      GroupCommit commit =
          directory.groupCommit(
              syncThread,
              result -> {
                assertThat(result).isInstanceOf(SyncResult.Durable.class);
                rounds.incrementAndGet();
              });
      log.append(source.random(random, 300));
      List<CountDownLatch> read = Stream.generate(() -> new CountDownLatch(1)).limit(3).toList();
      List<Future<?>> reading =
          List.of(
              readers.submit(() -> follow(log, done, read.get(0))),
              readers.submit(() -> follow(log, done, read.get(1))),
              readers.submit(() -> lookUp(log, done, read.get(2))));
      for (CountDownLatch first : read) {
        first.await();
      }
      for (int i = 0; i < 3000; i++) {
        log.append(source.random(random, 300));
        if (i % 10 == 0) {
          commit.request();
        }
        if (i % 50 == 49) {
          long sequence = source.anyEnd(Math.max(0, source.last() - 100), random);
          log.truncateAfter(sequence);
          source.cutAfter(sequence);
        }
      }
      done.set(true);
      for (Future<?> reader : reading) {
        reader.get();
      }
      syncThread.shutdown();
      assertThat(syncThread.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
      assertThat(rounds.get()).isPositive();
      directory.close();
    }
    assertThat(LogVerifier.verify(disk).damages()).isEmpty();
    assertThat(LogVerifier.verify(disk).lastHash()).isEqualTo(source.lastHash());
  }

  /**
   * Reads the log from its beginning and checks the hash chain. Starts again after each truncation.
   */
  private static void follow(SegmentedLog log, AtomicBoolean done, CountDownLatch first) {
    while (!done.get()) {
      LogCursor cursor = log.cursor(1);
      FrameChecker checker = new FrameChecker(0, HashChain.origin(FrameSource.CLUSTER));
      LogRead read = cursor.next(5000, Long.MAX_VALUE);
      while (!(read instanceof LogRead.Truncated) && !done.get()) {
        if (read instanceof LogRead.Frames some) {
          while (some.bytes().hasRemaining()) {
            try {
              checker.check(FrameCodec.decode(some.bytes()));
            } catch (DamagedFrameException e) {
              throw new AssertionError(e);
            }
            first.countDown();
          }
        }
        read = cursor.next(5000, Long.MAX_VALUE);
      }
    }
  }

  private static void lookUp(SegmentedLog log, AtomicBoolean done, CountDownLatch first) {
    SplittableRandom random = new SplittableRandom(12);
    while (!done.get()) {
      long sequence = random.nextLong(log.lastSequence() + 2);
      if (log.hashAt(sequence).isPresent() && log.frameAt(sequence).isPresent()) {
        first.countDown();
      }
    }
  }
}
