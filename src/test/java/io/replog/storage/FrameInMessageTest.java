package io.replog.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.recovery.LogRepair;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A client can append a message whose bytes are a valid frame. If the entry of this message is
 * damaged, the repair finds that frame before the next frame of the log.
 */
class FrameInMessageTest {
  private static final LogOptions OPTIONS = new LogOptions(10_000, 0, 0, 2);
  private static final String SEGMENT = LogFiles.segment(1);

  private final FrameSource source = new FrameSource();
  private final SimDisk disk = new SimDisk("data");

  /**
   * @param sequence sequence that the frame in the message of entry 2 claims to have
   */
  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4, 5, 6, 7})
  void aFrameInAMessageDoesNotPreventARepair(long sequence) throws IOException {
    repair(frame(HashChain.origin(UUID.randomUUID()), sequence, 1), 4);
  }

  /** Every reader knows the hash of the last entry, so a client can continue the hash chain. */
  @ParameterizedTest
  @CsvSource({"1, 4", "1, 6", "3, 4", "3, 6"})
  void aFrameInAMessageThatContinuesTheHashChainDoesNotPreventARepair(int entries, int marked)
      throws IOException {
    repair(frame(new FrameSource().next("first").last().hash(), 2, entries), marked);
  }

  private static byte[] frame(Hash previous, long sequence, int entries) {
    return bytes(
        FrameCodec.encode(
            new HashChain(),
            previous,
            sequence,
            1,
            1_700_000_000_014L,
            null,
            Collections.nCopies(entries, new byte[] {'x'})));
  }

  /**
   * Repairs a log of 6 entries. Entries 2 to 4 are a damaged batch that contains the given message.
   *
   * @param marked the durable mark, which can lag behind acknowledged entries: 4 or 6
   */
  private void repair(byte[] claimed, int marked) throws IOException {
    int damagedAt;
    try (DataDirectory directory =
        DataDirectory.open(disk, "secondary-0", UUID::randomUUID, OPTIONS)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      directory.log().append(source.next("first"));
      Frame second = source.next(null, List.of(claimed, new byte[1], new byte[1]));
      directory.log().append(second);
      damagedAt = indexOf(disk.content(SEGMENT), claimed) - 1;
      directory.groupCommit(Runnable::run, result -> {}).request();
    }
    byte[] markAtFour = disk.content(LogFiles.MARK).clone();
    try (DataDirectory directory =
        DataDirectory.open(disk, "secondary-0", UUID::randomUUID, OPTIONS)) {
      for (int i = 5; i <= 6; i++) {
        directory.log().append(source.next("message " + i));
      }
      directory.groupCommit(Runnable::run, result -> {}).request();
    }
    if (marked == 4) {
      disk.put(LogFiles.MARK, markAtFour);
    }
    byte[] sound = disk.content(SEGMENT).clone();
    byte[] damaged = sound.clone();
    damaged[damagedAt] ^= 1;
    disk.put(SEGMENT, damaged);

    LogRepair.repair(disk, OPTIONS, this::frames);

    try (DataDirectory directory =
        DataDirectory.open(disk, "secondary-0", UUID::randomUUID, OPTIONS)) {
      assertThat(directory.log().lastHash()).isEqualTo(source.lastHash());
      assertThat(directory.log().lastSequence()).isEqualTo(6);
    }
  }

  private ByteBuffer frames(long from, long upTo) {
    return source.frames().stream()
        .filter(frame -> frame.first().sequence() == from && frame.last().sequence() <= upTo)
        .findFirst()
        .map(frame -> frame.bytes().duplicate())
        .orElse(ByteBuffer.allocate(0));
  }

  private static byte[] bytes(Frame frame) {
    byte[] bytes = new byte[frame.size()];
    frame.bytes().duplicate().get(bytes);
    return bytes;
  }

  private static int indexOf(byte[] content, byte[] part) {
    return new String(content, java.nio.charset.StandardCharsets.ISO_8859_1)
        .indexOf(new String(part, java.nio.charset.StandardCharsets.ISO_8859_1));
  }
}
