package io.replog.archive;

import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Consecutive frames in memory, whose checksums are known to be right. Nobody changes the buffer.
 *
 * @param end where the log continues after these frames
 */
record FrameRun(LogStart start, LogStart end, ByteBuffer bytes) {
  /** Returns where the log continues after a frame. */
  static LogStart after(FrameHeader frame) {
    return new LogStart(
        frame.lastSequence() + 1, frame.lastHash(), frame.epoch(), frame.timestamp());
  }

  /**
   * Checks the sequence and hash of each entry. Unlike {@code FrameChecker}, this copies no entry.
   *
   * @return where the log continues after the frames
   */
  static LogStart checkChain(LogStart start, ByteBuffer frames) throws DamagedFrameException {
    HashChain chain = new HashChain();
    EntryCursor entry = new EntryCursor();
    entry.reset(frames);
    long next = start.sequence();
    Hash hash = start.hashBefore();
    for (; entry.next(); next++) {
      hash = chain.next(hash, entry);
      if (entry.sequence() != next || !hash.equals(hashOf(entry))) {
        throw new DamagedFrameException("the hash of entry " + next + " is wrong");
      }
    }
    return new LogStart(next, hash, entry.epoch(), entry.timestamp());
  }

  /** Checks the frames' checksums, and groups them. Only a run of one frame exceeds the limit. */
  static List<FrameRun> split(LogStart start, ByteBuffer frames, int maxBytes)
      throws DamagedFrameException {
    List<FrameRun> runs = new ArrayList<>();
    ByteBuffer in = frames.slice();
    while (in.hasRemaining()) {
      int from = in.position();
      FrameHeader last;
      do {
        last = FrameCodec.header(in);
      } while (in.hasRemaining() && in.position() - from + FrameCodec.frameSize(in) <= maxBytes);
      runs.add(
          new FrameRun(
              runs.isEmpty() ? start : runs.getLast().end,
              after(last),
              in.slice(from, in.position() - from)));
    }
    return runs;
  }

  /** Returns the frames that end at or before a sequence. */
  FrameRun upTo(long sequence) {
    return sequence >= end.before() ? this : takeWhile(frame -> frame.lastSequence() <= sequence);
  }

  /** Returns the frame that has a sequence, and those after it. */
  FrameRun from(long sequence) {
    FrameRun skipped = upTo(sequence - 1);
    return new FrameRun(skipped.end, end, bytes.slice(skipped.size(), size() - skipped.size()));
  }

  FrameRun takeWhile(Predicate<FrameHeader> condition) {
    ByteBuffer in = bytes.slice();
    LogStart next = start;
    int length = 0;
    try {
      while (in.hasRemaining()) {
        FrameHeader frame = FrameCodec.header(in);
        if (!condition.test(frame)) {
          break;
        }
        next = after(frame);
        length = in.position();
      }
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("checked frames have changed", e);
    }
    return new FrameRun(start, next, bytes.slice(0, length));
  }

  /** Returns the place before an entry of this run, or after its last one. */
  LogStart startAt(long sequence) {
    if (sequence == start.sequence()) {
      return start;
    }
    EntryCursor entry = new EntryCursor();
    entry.reset(bytes);
    try {
      while (entry.next()) {
        if (entry.sequence() == sequence - 1) {
          return new LogStart(sequence, hashOf(entry), entry.epoch(), entry.timestamp());
        }
      }
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("checked frames have changed", e);
    }
    throw new IllegalArgumentException("entry " + sequence + " is not in this run");
  }

  /** Decodes the frames that belong to streams or name a catalog. */
  List<Frame> streamFrames() {
    try {
      return FrameCodec.decodeWithEmptyKey(bytes.slice());
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("checked frames have changed", e);
    }
  }

  int size() {
    return bytes.remaining();
  }

  /** Returns a run that keeps no longer array in memory. */
  FrameRun compact() {
    return bytes.arrayOffset() == 0 && size() == bytes.array().length
        ? this
        : new FrameRun(start, end, ByteBuffer.allocate(size()).put(bytes.slice()).flip());
  }

  private static Hash hashOf(EntryCursor entry) {
    return Hash.read(ByteBuffer.wrap(entry.bytes(), entry.hashAt(), Hash.BYTES));
  }
}
