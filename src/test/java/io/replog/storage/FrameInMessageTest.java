package io.replog.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.recovery.LogRepair;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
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

  /** No hash proves a frame above the mark, so the repair must not take one out of a message. */
  @Test
  void aFrameInAMessageAboveTheMarkIsNeverInstalled() throws IOException {
    Frame first = source.next("first");
    Frame second = source.next(null, List.of(frame(first.last().hash(), 2, 1)));
    byte[] markAtOne = append(first);
    append(second);
    disk.put(LogFiles.MARK, markAtOne);
    disk.damage(SEGMENT, SegmentHeader.BYTES + first.size() - 1, 1);
    disk.damage(SEGMENT, SegmentHeader.BYTES + first.size() + second.size() - 1, 1);
    byte[] damaged = disk.content(SEGMENT).clone();

    assertThatThrownBy(() -> LogRepair.repair(disk, OPTIONS, this::frames, UUID::randomUUID))
        .hasMessageContaining("entry 2 cannot be repaired");
    assertThat(disk.content(SEGMENT)).isEqualTo(damaged);
  }

  /** Appends a frame durably, and returns the mark. */
  private byte[] append(Frame frame) {
    try (DataDirectory directory =
        DataDirectory.open(disk, "secondary-0", UUID::randomUUID, OPTIONS)) {
      if (directory.state().clusterId() == null) {
        directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      }
      directory.log().append(frame);
      directory.groupCommit(Runnable::run, result -> {}).request();
    }
    return disk.content(LogFiles.MARK).clone();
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
    append(source.next("first"));
    byte[] markAtFour = append(source.next(null, List.of(claimed, new byte[1], new byte[1])));
    append(source.next("message 5"));
    append(source.next("message 6"));
    int damagedAt = indexOf(disk.content(SEGMENT), claimed) - 1;
    if (marked == 4) {
      disk.put(LogFiles.MARK, markAtFour);
    }
    byte[] sound = disk.content(SEGMENT).clone();
    byte[] damaged = sound.clone();
    damaged[damagedAt] ^= 1;
    disk.put(SEGMENT, damaged);

    LogRepair.repair(disk, OPTIONS, this::frames, UUID::randomUUID);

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
