package io.replog.http.follow;

import static java.util.Objects.requireNonNull;

import io.replog.core.Hash;
import io.replog.http.response.ChunkSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest messages of the log as encoded events, with none missing. When the window is full, it
 * drops its oldest events, whoever still needs them. {@link SharedTail} guards it with its lock.
 */
final class EventWindow {
  @SuppressWarnings("ArrayRecordComponent") // never compared or changed
  record Event(long sequence, Hash hash, byte[] bytes) {}

  /**
   * What a stream has sent.
   *
   * @param sequence the last complete message, or else the entry before the stream's start
   * @param hash its hash; null if the client named a sequence and has no entry yet
   * @param part the beginning of the next event; null between two events
   */
  record Position(long sequence, @Nullable Hash hash, @Nullable Part part) {}

  /** The first bytes of the event of the entry with this hash. */
  record Part(Hash hash, int bytes) {}

  /**
   * @param bytes shared between streams; empty at the end of the window
   * @param events how many events it completes
   * @param hasMore whether the window continued after {@code end}
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared or changed
  record Chunk(byte[] bytes, Position end, int events, boolean hasMore) {}

  private record Read(Position from, int maxEvents, int maxBytes) {}

  private final long capacityBytes;
  private final List<Event> events = new ArrayList<>();
  private long sequenceBefore;
  private long lastSequence;
  private long bytes;

  // Most streams ask for the same chunk as the one before them.
  private @Nullable Read lastRead;
  private @Nullable Chunk lastChunk;

  /** Creates an empty window that begins after an entry. */
  EventWindow(long sequenceBefore, long capacityBytes) {
    this.sequenceBefore = sequenceBefore;
    this.lastSequence = sequenceBefore;
    this.capacityBytes = capacityBytes;
  }

  /** Adds the events of all messages up to a sequence. */
  void add(List<Event> next, long upTo) {
    lastSequence = upTo;
    for (Event event : next) {
      events.add(event);
      bytes += event.bytes().length;
    }
    lastRead = null;
    if (bytes > capacityBytes) {
      int dropped = 0;
      while (bytes > capacityBytes * 3 / 4) { // many at once, because the others have to move
        sequenceBefore = events.get(dropped).sequence();
        bytes -= events.get(dropped++).bytes().length;
      }
      events.subList(0, dropped).clear();
    }
  }

  long lastSequence() {
    return lastSequence;
  }

  /** Returns whether the window has the next message of a stream that has looked up to an entry. */
  boolean continues(long lookedUpTo) {
    return sequenceBefore <= lookedUpTo && lookedUpTo <= lastSequence;
  }

  /** Returns the sequence of the first event after a position; {@link Long#MAX_VALUE} for none. */
  long nextSequence(Position sent) {
    int next = indexAfter(sent);
    return next == events.size() ? Long.MAX_VALUE : events.get(next).sequence();
  }

  /**
   * Returns the next whole events, or a part of one that is longer than {@code maxBytes}. The
   * window must {@linkplain #continues continue} the stream.
   */
  Chunk read(Position from, long maxEvents, int maxBytes) {
    int available = events.size() - indexAfter(from);
    if (available == 0) {
      return new Chunk(ChunkSource.NOTHING_YET, from, 0, false);
    }
    Read read = new Read(from, (int) Math.min(maxEvents, available), maxBytes);
    if (!read.equals(lastRead)) {
      lastRead = read;
      lastChunk = assemble(from, read.maxEvents(), maxBytes);
    }
    return requireNonNull(lastChunk);
  }

  /** Most streams are near the end, so the search begins there. */
  private int indexAfter(Position sent) {
    int high = events.size();
    int low = (int) Math.max(0, high - Math.max(0, lastSequence - sent.sequence()));
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (events.get(middle).sequence() <= sent.sequence()) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private Chunk assemble(Position from, int maxEvents, int maxBytes) {
    int first = indexAfter(from);
    Event head = events.get(first);
    int offset = from.part() == null ? 0 : from.part().bytes();
    int length = head.bytes().length - offset;
    if (length > maxBytes) {
      return new Chunk(
          Arrays.copyOfRange(head.bytes(), offset, offset + maxBytes),
          new Position(from.sequence(), from.hash(), new Part(head.hash(), offset + maxBytes)),
          0,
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
        new Position(events.get(end - 1).sequence(), events.get(end - 1).hash(), null),
        end - first,
        end < events.size());
  }
}
