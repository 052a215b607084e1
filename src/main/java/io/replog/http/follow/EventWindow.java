package io.replog.http.follow;

import io.replog.core.Hash;
import io.replog.http.response.ChunkSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest entries of the log as encoded events, without a gap. When the window is full, it drops
 * its oldest events, whoever still needs them. {@link SharedTail} guards it with its lock.
 */
final class EventWindow {
  @SuppressWarnings("ArrayRecordComponent") // never compared or changed
  record Event(Hash hash, byte[] bytes) {}

  /**
   * What a stream has sent.
   *
   * @param sequence the last complete entry
   * @param hash its hash; null if the client named a sequence and has no entry yet
   * @param part the beginning of the next event; null between two events
   */
  record Position(long sequence, @Nullable Hash hash, @Nullable Part part) {}

  /** The first bytes of the event of the entry with this hash. */
  record Part(Hash hash, int bytes) {}

  /**
   * @param bytes shared between streams; empty at the end of the window
   * @param hasMore whether the window continued after {@code end}
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared or changed
  record Chunk(byte[] bytes, Position end, boolean hasMore) {}

  private record Read(Position from, int maxEvents, int maxBytes) {}

  private final long capacityBytes;
  private final List<Event> events = new ArrayList<>();
  private long sequenceBefore;
  private Hash hashBefore;
  private long bytes;

  // Most streams ask for the same chunk as the one before them.
  private @Nullable Read lastRead;
  private @Nullable Chunk lastChunk;

  /** Creates an empty window that begins after an entry. */
  EventWindow(long sequenceBefore, Hash hashBefore, long capacityBytes) {
    this.sequenceBefore = sequenceBefore;
    this.hashBefore = hashBefore;
    this.capacityBytes = capacityBytes;
  }

  void add(List<Event> next) {
    for (Event event : next) {
      events.add(event);
      bytes += event.bytes().length;
    }
    lastRead = null;
    if (bytes > capacityBytes) {
      int dropped = 0;
      while (bytes > capacityBytes * 3 / 4) { // many at once, because the others have to move
        hashBefore = events.get(dropped).hash();
        bytes -= events.get(dropped++).bytes().length;
      }
      events.subList(0, dropped).clear();
      sequenceBefore += dropped;
    }
  }

  long lastSequence() {
    return sequenceBefore + events.size();
  }

  /** Returns whether the window continues exactly what a stream has sent. */
  boolean continues(Position sent) {
    if (sent.sequence() < sequenceBefore || sent.sequence() > lastSequence()) {
      return false;
    }
    int next = (int) (sent.sequence() - sequenceBefore);
    Hash previous = next == 0 ? hashBefore : events.get(next - 1).hash();
    Part part = sent.part();
    return (sent.hash() == null || previous.equals(sent.hash()))
        && (part == null || (next < events.size() && events.get(next).hash().equals(part.hash())));
  }

  /**
   * Returns the next whole events, or a part of one that is longer than {@code maxBytes}.
   *
   * @return null unless the window {@link #continues} the position
   */
  @Nullable Chunk read(Position from, long maxEvents, int maxBytes) {
    if (!continues(from)) {
      return null;
    }
    long available = lastSequence() - from.sequence();
    if (available == 0) {
      return new Chunk(ChunkSource.NOTHING_YET, from, false);
    }
    Read read = new Read(from, (int) Math.min(maxEvents, available), maxBytes);
    if (!read.equals(lastRead)) {
      lastRead = read;
      lastChunk = assemble(from, read.maxEvents(), maxBytes);
    }
    return lastChunk;
  }

  private Chunk assemble(Position from, int maxEvents, int maxBytes) {
    int first = (int) (from.sequence() - sequenceBefore);
    Event head = events.get(first);
    int offset = from.part() == null ? 0 : from.part().bytes();
    int length = head.bytes().length - offset;
    if (length > maxBytes) {
      return new Chunk(
          Arrays.copyOfRange(head.bytes(), offset, offset + maxBytes),
          new Position(from.sequence(), from.hash(), new Part(head.hash(), offset + maxBytes)),
          true);
    }
    int end = first + 1;
    while (end < first + maxEvents && length + events.get(end).bytes().length <= maxBytes) {
      length += events.get(end++).bytes().length;
    }
    ByteBuffer out = ByteBuffer.allocate(length);
    out.put(head.bytes(), offset, head.bytes().length - offset);
    events.subList(first + 1, end).forEach(event -> out.put(event.bytes()));
    return new Chunk(
        out.array(),
        new Position(sequenceBefore + end, events.get(end - 1).hash(), null),
        end < events.size());
  }
}
