package io.replog.archive;

import io.replog.archive.ObjectIndex.Block;
import io.replog.core.DamagedFrameException;
import io.replog.core.FrameCodec;
import io.replog.core.LogStart;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A whole pack or tail as the store has it now, checked as a reader would check it.
 *
 * @param intact of each block, the frames before its first damaged one
 */
record StoredObject(ObjectName name, ByteBuffer bytes, List<FrameRun> intact, boolean isWhole) {
  /** Downloads an object, in one request if it has at most this size. Empty if it is gone. */
  static Optional<StoredObject> fetch(ObjectStore store, ObjectName name, int usualBytes) {
    int length = usualBytes + Envelope.MAX_BYTES;
    byte[] bytes = store.read(name.key(), 0, length);
    while (bytes != null && bytes.length == length && length < FrameCodec.MAX_BODY / 2) {
      length *= 2;
      bytes = store.read(name.key(), 0, length);
    }
    return Optional.ofNullable(bytes).map(found -> check(name, found));
  }

  private static StoredObject check(ObjectName name, byte[] bytes) {
    ByteBuffer all = ByteBuffer.wrap(bytes);
    List<Block> blocks;
    try {
      blocks = ObjectIndex.decode(name, bytes).blocks();
    } catch (ArchiveException.Damaged e) {
      return new StoredObject(name, all, List.of(), false);
    }
    List<FrameRun> runs = blocks.stream().map(block -> intactFrames(block, all)).toList();
    return new StoredObject(
        name,
        all,
        runs.stream().filter(run -> run.size() > 0).toList(),
        runs.stream().map(FrameRun::end).toList().equals(blocks.stream().map(Block::end).toList()));
  }

  private static FrameRun intactFrames(Block block, ByteBuffer all) {
    int from = Math.min(block.position(), all.limit());
    ByteBuffer in = all.slice(from, Math.min(block.length(), all.limit() - from));
    LogStart end = block.start();
    int length = 0;
    try {
      while (in.hasRemaining()) {
        var _ = FrameCodec.header(in);
        end = FrameRun.checkChain(end, in.slice(length, in.position() - length));
        length = in.position();
      }
    } catch (DamagedFrameException e) {
      // the run ends before the block does, which tells the caller
    }
    return new FrameRun(block.start(), end, in.slice(0, length));
  }
}
