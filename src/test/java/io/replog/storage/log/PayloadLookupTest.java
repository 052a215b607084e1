package io.replog.storage.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.FileDisk;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PayloadLookupTest {
  private static final int LAST = 900;
  private static final int REPLAYED = 6000;

  @TempDir Path root;
  private DataDirectory directory;
  private SegmentedLog log;

  @BeforeEach
  void fill() {
    LogOptions options = LogOptions.DEFAULT.withoutPreallocation().withSegmentBytes(64 << 10);
    directory = DataDirectory.open(new FileDisk(root), "a", UUID::randomUUID, options);
    log = directory.log();
    log.setOrigin(HashChain.origin(UUID.randomUUID()));
    for (long next = 1; next <= LAST; next = log.lastSequence() + 1) {
      List<byte[]> payloads =
          LongStream.range(next, next + (next % 7 == 0 ? 3 : 1))
              .mapToObj(PayloadLookupTest::payload)
              .toList();
      log.append(FrameCodec.encode(new HashChain(), log.lastHash(), next, 1, 1, null, payloads));
    }
  }

  @AfterEach
  void close() {
    directory.close();
  }

  @Test
  void findsEntriesInAnyOrderAndLeavesLongFramesToACursor() {
    PayloadLookup lookup = log.lookup();
    LongStream.concat(
            LongStream.iterate(LAST, n -> n > 0, n -> n - 1),
            new SplittableRandom(1).longs(2000, 1, LAST + 1))
        .forEach(n -> assertThat(lookup.at(n)).isEqualTo(n == 500 ? null : payload(n)));
    assertThat(lookup.at(0)).isNull();
    assertThat(lookup.at(log.lastSequence() + 1)).isNull();
  }

  @Test
  void returnsNothingFromOrBehindADamagedFrame() throws IOException {
    Path segment = root.resolve(LogFiles.segment(1));
    Files.writeString(
        segment, Files.readString(segment, ISO_8859_1).replace("<3>", "<4>"), ISO_8859_1);

    PayloadLookup lookup = log.lookup();
    assertThat(lookup.at(2)).isEqualTo(payload(2));
    assertThat(lookup.at(3)).isNull();
    assertThat(lookup.at(4)).isNull();
  }

  @ParameterizedTest
  @CsvSource({"1,40", "10,40", "30,60"})
  void aReplayOfNearEntriesReadsAhead(int distance, int maxReads) {
    Reads reads = replay(distance);

    assertThat(reads.count).isLessThanOrEqualTo(maxReads);
    assertThat(reads.bytes).isLessThan(2 * reads.logBytes);
  }

  @Test
  void aReplayOfFarEntriesReadsOnlyAroundEach() {
    Reads reads = replay(100);

    assertThat(reads.count).isLessThanOrEqualTo(REPLAYED / 100 + 2);
    assertThat(reads.bytes).isLessThan(reads.count * SparseIndex.INTERVAL);
  }

  /** Counts the reads of segments. */
  private static final class Reads {
    long count;
    long bytes;
    long logBytes;

    Disk of(Disk disk) {
      return proxy(
          Disk.class,
          (_, method, arguments) -> {
            Object result = method.invoke(disk, arguments);
            return result instanceof DiskFile file && isSegment((String) arguments[0])
                ? of(file)
                : result;
          });
    }

    private DiskFile of(DiskFile file) {
      return proxy(
          DiskFile.class,
          (self, method, arguments) -> {
            if (method.isDefault()) {
              return InvocationHandler.invokeDefault(self, method, arguments);
            }
            Object result = method.invoke(file, arguments);
            if (method.getName().equals("read")) {
              count++;
              bytes += (Integer) result;
            }
            return result;
          });
    }

    private static boolean isSegment(String path) {
      return path.replaceAll("[0-9]", "").equals(LogFiles.segment(1).replaceAll("[0-9]", ""));
    }

    private static <T> T proxy(Class<T> type, InvocationHandler calls) {
      return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
    }
  }

  /** Looks up each so many entries, backwards like {@code Links}, in three segments. */
  private static Reads replay(int distance) {
    Reads reads = new Reads();
    LogOptions options = LogOptions.DEFAULT.withoutPreallocation().withSegmentBytes(512 << 10);
    try (var data =
        DataDirectory.open(reads.of(new SimDisk("b")), "b", UUID::randomUUID, options)) {
      SegmentedLog all = data.log();
      all.setOrigin(HashChain.origin(UUID.randomUUID()));
      HashChain chain = new HashChain();
      Hash hash = all.lastHash();
      List<Frame> frames = new ArrayList<>();
      for (long next = 1; next <= REPLAYED; next++) {
        frames.add(FrameCodec.encode(chain, hash, next, 1, 1, null, List.of(append(next))));
        hash = frames.getLast().last().hash();
        reads.logBytes += frames.getLast().size();
      }
      all.append(frames);
      reads.count = 0;
      reads.bytes = 0;
      PayloadLookup lookup = all.lookup();
      for (long next = REPLAYED; next > 0; next -= distance) {
        assertThat(lookup.at(next)).isEqualTo(append(next));
      }
    }
    assertThat(reads.count).isPositive();
    return reads;
  }

  private static byte[] append(long sequence) {
    return (1000 + sequence + "x".repeat(160)).getBytes(ISO_8859_1);
  }

  private static byte[] payload(long sequence) {
    int length = sequence == 500 ? 20_000 : sequence % 50 == 0 ? 3000 : 100;
    return ("<" + sequence + ">" + "x".repeat(length)).getBytes(ISO_8859_1);
  }
}
