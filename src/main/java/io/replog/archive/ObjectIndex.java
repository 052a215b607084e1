package io.replog.archive;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The header of a pack or tail (docs/internals/archive-format.md). It divides the object's frames
 * into blocks, each of which a reader can fetch and check alone.
 */
record ObjectIndex(List<Block> blocks) {
  /** Only a block of one frame is longer. */
  static final int BLOCK_BYTES = 1 << 20;

  private static final int START_BYTES = 3 * Long.BYTES + Hash.BYTES;
  private static final int ROW_BYTES = Integer.BYTES + START_BYTES;

  /** A range of an object's bytes, and the places in the log before and after its frames. */
  record Block(String key, int position, int length, LogStart start, LogStart end) {}

  static ByteBuffer encode(FrameRun frames, int version) throws DamagedFrameException {
    List<FrameRun> blocks = FrameRun.split(frames.start(), frames.bytes(), BLOCK_BYTES);
    return Envelope.wrap(
        version,
        START_BYTES + blocks.size() * ROW_BYTES,
        out -> {
          write(frames.start(), out);
          blocks.forEach(block -> write(block.end(), out.putInt(block.size())));
        });
  }

  static ObjectIndex decode(ObjectName name, byte[] bytes) {
    String key = name.key();
    ByteBuffer in = Envelope.open(key, bytes);
    if (in.remaining() <= START_BYTES || (in.remaining() - START_BYTES) % ROW_BYTES != 0) {
      throw new ArchiveException.Damaged(key, "its header is not an index");
    }
    List<Block> blocks = new ArrayList<>();
    int position = Envelope.OVERHEAD + in.remaining();
    LogStart next = read(in);
    while (in.hasRemaining()) {
      Block block = new Block(key, position, in.getInt(), next, read(in));
      if (block.length < 1
          || block.length > FrameCodec.MAX_BODY - position
          || block.end.sequence() <= next.sequence()) {
        throw new ArchiveException.Damaged(key, "its index has an impossible block");
      }
      blocks.add(block);
      position += block.length;
      next = block.end;
    }
    if (!name.equals(
        new ObjectName(
            name.directory(),
            blocks.getFirst().start.sequence(),
            next.before(),
            next.hashBefore()))) {
      throw new ArchiveException.Damaged(key, "its header belongs to another name");
    }
    return new ObjectIndex(blocks);
  }

  Block blockOf(long sequence) {
    return blocks.stream()
        .filter(block -> sequence < block.end.sequence())
        .findFirst()
        .orElseThrow();
  }

  /**
   * Divides the object evenly into spans of about {@code count} blocks, and returns the rest of the
   * span that has a sequence. Ends with the block of {@code last}, or before one of a long frame.
   */
  List<Block> span(long sequence, long last, int count) {
    int size = Math.ceilDiv(blocks.size(), Math.max(1, (blocks.size() + count / 2) / count));
    int from = blocks.indexOf(blockOf(sequence));
    return blocks.subList(from, Math.min(blocks.size(), (from / size + 1) * size)).stream()
        .takeWhile(block -> block.start.sequence() <= last && block.length <= 2 * BLOCK_BYTES)
        .toList();
  }

  private static void write(LogStart start, ByteBuffer out) {
    start.hashBefore().write(out.putLong(start.sequence()));
    out.putLong(start.epochBefore()).putLong(start.timestampBefore());
  }

  private static LogStart read(ByteBuffer in) {
    return new LogStart(in.getLong(), Hash.read(in), in.getLong(), in.getLong());
  }
}
