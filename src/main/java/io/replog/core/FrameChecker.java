package io.replog.core;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Checks that each frame continues the log: the sequence is the next one, the hash chain matches,
 * the epoch does not decrease, and the timestamp does not decrease within an epoch. Used for frames
 * from other nodes, by {@code verify}, and when a node reads a log from its start.
 */
public final class FrameChecker {
  private final HashChain chain = new HashChain();
  private long sequence;
  private Hash hash;
  private long epoch;
  private long timestamp;

  /**
   * Starts after the entry with this sequence and hash. The first frame may have any epoch and
   * timestamp.
   */
  public FrameChecker(long sequence, Hash hash) {
    this.sequence = sequence;
    this.hash = hash;
  }

  /**
   * Returns whether an entry with this epoch and timestamp may follow another one. A new master
   * starts from its own wall clock, so its first timestamp may be below the last one of a master
   * whose clock was wrong.
   */
  public static boolean inOrder(
      long epochBefore, long timestampBefore, long epoch, long timestamp) {
    return epoch > epochBefore || (epoch == epochBefore && timestamp >= timestampBefore);
  }

  /** Sequence of the last entry that passed the check. */
  public long sequence() {
    return sequence;
  }

  /** Hash of the last entry that passed the check. */
  public Hash hash() {
    return hash;
  }

  /**
   * Decodes and checks all frames of a buffer, whose position stays unchanged.
   *
   * @throws DamagedFrameException if a frame is damaged or does not continue the log
   */
  public List<Frame> all(ByteBuffer frames) throws DamagedFrameException {
    List<Frame> checked = FrameCodec.decodeAll(frames);
    for (Frame frame : checked) {
      check(frame);
    }
    return checked;
  }

  /**
   * Checks a decoded frame.
   *
   * @throws DamagedFrameException if the frame does not continue the log; the checker is then
   *     unchanged
   */
  public void check(Frame frame) throws DamagedFrameException {
    long expected = sequence + 1;
    Hash running = hash;
    Entry first = frame.first();
    if (!inOrder(epoch, timestamp, first.epoch(), first.timestamp())) {
      throw new DamagedFrameException(
          "entry %d has epoch %d and timestamp %d, the one before it epoch %d and timestamp %d"
              .formatted(first.sequence(), first.epoch(), first.timestamp(), epoch, timestamp));
    }
    for (Entry entry : frame.entries()) {
      if (entry.sequence() != expected) {
        throw new DamagedFrameException("sequence " + entry.sequence() + " instead of " + expected);
      }
      running = chain.next(running, entry);
      if (!running.equals(entry.hash())) {
        throw new DamagedFrameException("the hash of entry " + entry.sequence() + " is wrong");
      }
      expected++;
    }
    sequence = expected - 1;
    hash = running;
    epoch = first.epoch();
    timestamp = first.timestamp();
  }
}
