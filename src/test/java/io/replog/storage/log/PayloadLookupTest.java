package io.replog.storage.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.FrameCodec;
import io.replog.core.HashChain;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PayloadLookupTest {
  private static final int LAST = 900;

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

  private static byte[] payload(long sequence) {
    int length = sequence == 500 ? 20_000 : sequence % 50 == 0 ? 3000 : 100;
    return ("<" + sequence + ">" + "x".repeat(length)).getBytes(ISO_8859_1);
  }
}
