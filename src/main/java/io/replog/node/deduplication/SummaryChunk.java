package io.replog.node.deduplication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.replog.core.Deduplicator.ChainStart;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Hash;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The summaries of consecutive frames, packed into one array, so that the garbage collector has no
 * object to copy for each frame. A summary takes 25 bytes, or about 60 and its key. The format
 * never leaves the process.
 */
final class SummaryChunk {
  /** No summary is longer, because an identity has at most 192 bytes. */
  static final int MAX_SUMMARY_BYTES = 512;

  private static final int CLOCK_RECORD = 1;
  private static final int SEAL = 2;
  private static final int KEYS = 4;
  private static final int CHAINED = 8;

  /** Without this flag, a {@link ChainStart} has the hash of the chunk's previous append. */
  private static final int OWN_START = 16;

  private final ByteBuffer packed;
  private final long first;
  private long last;
  private @Nullable Hash lastContent;

  SummaryChunk(long first, int bytes) {
    this.packed = ByteBuffer.allocate(bytes);
    this.first = first;
    this.last = first - 1;
  }

  long first() {
    return first;
  }

  long last() {
    return last;
  }

  boolean mayAdd(FrameSummary frame) {
    return frame.first() == last + 1 && packed.remaining() >= MAX_SUMMARY_BYTES;
  }

  void add(FrameSummary frame) {
    int flagsAt = packed.position();
    int flags = frame.isClockRecord() ? CLOCK_RECORD : 0;
    packed.position(flagsAt + 1).putInt(Math.toIntExact(frame.last() - last));
    packed.putLong(frame.epoch()).putLong(frame.timestamp()).putInt(frame.bytes());
    if (frame.seal() != 0) {
      flags |= SEAL;
      packed.putLong(frame.seal());
    }
    FrameIdentities keys = frame.keys();
    if (keys != null) {
      flags |= KEYS | putHashes(keys.append());
      putIdentities(keys.identities());
    }
    packed.put(flagsAt, (byte) flags);
    last = frame.last();
  }

  /** Returns the summaries of the frames that end in a range of sequences. */
  List<FrameSummary> read(long from, long upTo) {
    List<FrameSummary> frames = new ArrayList<>();
    ByteBuffer in = packed.duplicate().flip();
    Hash content = null;
    long next = first;
    while (in.hasRemaining()) {
      int flags = in.get();
      long end = next + in.getInt() - 1;
      long epoch = in.getLong();
      long timestamp = in.getLong();
      int bytes = in.getInt();
      long seal = (flags & SEAL) == 0 ? 0 : in.getLong();
      FrameIdentities keys = null;
      if ((flags & KEYS) != 0) {
        Hash before = (flags & OWN_START) == 0 ? content : Hash.read(in);
        ChainStart start =
            (flags & CHAINED) == 0 ? null : new ChainStart(requireNonNull(before), timestamp);
        content = Hash.read(in);
        keys = new FrameIdentities(new Earlier(next, end, epoch, content, start), identities(in));
      }
      if (from <= end && end <= upTo) {
        boolean isClockRecord = (flags & CLOCK_RECORD) != 0;
        frames.add(new FrameSummary(next, end, epoch, timestamp, bytes, isClockRecord, seal, keys));
      }
      next = end + 1;
    }
    return frames;
  }

  /** Returns the flags that describe the hashes. */
  private int putHashes(Earlier append) {
    ChainStart start = append.start();
    int flags = start == null ? 0 : CHAINED;
    if (start != null && !start.hashBefore().equals(lastContent)) {
      flags |= OWN_START;
      start.hashBefore().write(packed);
    }
    lastContent = append.content();
    lastContent.write(packed);
    return flags;
  }

  private void putIdentities(List<String> identities) {
    packed.put((byte) identities.size());
    for (String identity : identities) {
      byte[] text = identity.getBytes(UTF_8);
      packed.put((byte) text.length).put(text);
    }
  }

  private static List<String> identities(ByteBuffer in) {
    String[] identities = new String[in.get()];
    for (int i = 0; i < identities.length; i++) {
      int length = Byte.toUnsignedInt(in.get());
      identities[i] = new String(in.array(), in.arrayOffset() + in.position(), length, UTF_8);
      in.position(in.position() + length);
    }
    return List.of(identities);
  }
}
