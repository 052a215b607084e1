package io.replog.core.stream;

import io.replog.core.stream.StreamEntry.Append;
import io.replog.core.stream.UnreadableStreamException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream by following the links from its {@link Tail} back through the log. There is no
 * index: a search for one of {@code n} appends reads about log₂ {@code n} entries. Any thread may
 * call it, because a row and the committed entries before it never change.
 *
 * @param <E> what the log throws
 */
public final class Links<E extends Exception> {
  /** The usual limit of appends in a page. */
  public static final int PAGE_APPENDS = 4000;

  /** The usual limit of bytes in a page. */
  public static final int PAGE_BYTES = 1 << 20;

  /** A page may have this many appends however far apart they lie. */
  private static final int FAR_APPENDS = 32;

  private static final String GONE = "the log no longer has this part of the stream";
  static final String FORGOTTEN = "the stream has a cap or was cut, and no longer has this part";

  /** The committed log. */
  @FunctionalInterface
  public interface Lookup<E extends Exception> {
    /** Returns the payload of an entry, or null if it is trimmed or lost for good. */
    byte @Nullable [] payloadAt(long sequence) throws E;

    /** Streams that are trimmed with the log lack earlier entries, even if a file still has one. */
    default long givenUpBefore() {
      return 1;
    }

    /** Returns the last entry that is cheap to look up after this one, which has been read. */
    default long nearUpTo(long sequence) throws E {
      return Long.MAX_VALUE;
    }
  }

  /**
   * Consecutive appends.
   *
   * @param appends the data of each; {@link StreamBody#join} makes a response of them
   * @param next the offset after the last one, which is the row's end if no more follow
   * @param bytesUpToNext the length of all appends of the stream before that offset
   * @param ends the offset after each append
   * @param firstSequence the first entry of the first append; 0 if there is none
   */
  public record Page(
      List<byte[]> appends,
      Offset next,
      long bytesUpToNext,
      List<Offset> ends,
      long firstSequence) {}

  /**
   * What a fork takes from its source.
   *
   * @param tail the source's tail as it was at the fork's offset
   * @param partial the data within the sub-offset, which becomes the fork's first own append
   * @param bytesWithNext the length of the source with the append after the offset, or a lower
   *     bound
   */
  public record ForkPoint(Tail tail, StreamBody partial, long bytesWithNext) {}

  /** An append without its body, which may be large. */
  private record Header(long bytes, List<Long> links) {}

  private record Loaded(Append append, StreamBody body) {}

  private final StreamRow row;
  private final Floor floor;
  private final Lookup<E> log;
  private final Map<Long, Header> headers = new HashMap<>();

  /** The number of the append that was looked up last. */
  private long lastTried;

  private Links(StreamRow row, Lookup<E> log) {
    this.row = row;
    this.floor = row.floor();
    this.log = log;
  }

  /**
   * Reads the appends after an offset. The page is empty at the row's end, which needs no lookup.
   * Otherwise it has at least one append, even if that exceeds {@code maxBytes}.
   */
  public static <E extends Exception> Page page(
      StreamRow row, Offset from, int maxAppends, long maxBytes, Lookup<E> log)
      throws UnreadableStreamException, E {
    Links<E> links = new Links<>(row, log);
    try {
      return links.page(links.after(from), maxAppends, maxBytes);
    } catch (UnreadableStreamException e) {
      throw e.reason() == Reason.TRIMMED ? links.goneBefore(links.oldestFrom(from.n() + 1)) : e;
    }
  }

  /**
   * Like {@link #page}, for the first page of the last appends. It begins at the floor or later. A
   * stream that has caps or is trimmed with the log may begin later: with its oldest remaining
   * append.
   */
  public static <E extends Exception> Page lastPage(
      StreamRow row, long last, int maxAppends, long maxBytes, Lookup<E> log)
      throws UnreadableStreamException, E {
    Links<E> links = new Links<>(row, log);
    long n = Math.max(links.floor.n(), row.end().n() - last) + 1;
    Loaded first = links.oldestFrom(n);
    long found = first == null ? row.end().n() + 1 : first.append().end().n();
    if (found > n && !row.settings().trimmedWithLog() && row.settings().caps().isNone()) {
      throw links.goneBefore(first);
    }
    return links.page(first, maxAppends, maxBytes);
  }

  /**
   * Reads what a fork at an offset inherits. The row's end needs no lookup.
   *
   * @param subOffset bytes or JSON messages to take from the append after the offset
   */
  public static <E extends Exception> ForkPoint forkPoint(
      StreamRow source, Offset at, long subOffset, Lookup<E> log)
      throws UnreadableStreamException, E {
    return new Links<>(source, log).forkPoint(at, subOffset);
  }

  /** Returns whether a reader can still get one of the appends before an offset. */
  static <E extends Exception> boolean hasDataBefore(StreamRow row, Offset offset, Lookup<E> log)
      throws UnreadableStreamException, E {
    Loaded oldest = new Links<>(row, log).oldestFrom(1);
    return oldest != null && oldest.append().end().n() <= offset.n();
  }

  /** Returns the sequence of append {@code n}. */
  static <E extends Exception> long sequenceOf(StreamRow row, long n, Lookup<E> log)
      throws UnreadableStreamException, E {
    return new Links<>(row, log).find(n);
  }

  /** A page ends before an append that is gone. */
  private Page page(@Nullable Loaded first, int maxAppends, long maxBytes)
      throws UnreadableStreamException, E {
    if (first == null) {
      return new Page(List.of(), row.end(), row.tail().bytes(), List.of(), 0);
    }
    int count = maxAppends;
    while (true) {
      try {
        return wholePage(first, count, maxBytes);
      } catch (UnreadableStreamException e) {
        if (e.reason() != Reason.TRIMMED || count <= 1) {
          throw e;
        }
        count = Math.clamp(firstBehind(lastTried) - first.append().end().n(), 1, count - 1);
      }
    }
  }

  /** Returns the oldest append to which every way leads through append {@code n}. */
  private static long firstBehind(long n) {
    return (n & (n - 1)) + 1;
  }

  private Page wholePage(Loaded first, int maxAppends, long maxBytes)
      throws UnreadableStreamException, E {
    long before = first.append().end().n() - 1;
    long limit = maxBytes + first.append().bytes() - first.body().length();
    long count = nearAppends(before, Math.min(maxAppends, row.end().n() - before));
    while (count > 1 && bytesUpTo(before + count) > limit) {
      count /= 2;
    }
    List<byte[]> appends = new ArrayList<>();
    List<Offset> ends = new ArrayList<>();
    Append last = first.append();
    long sequence = count == 1 ? 0 : find(before + count);
    for (long n = before + count; n > before + 1; n--) {
      Loaded loaded = load(sequence, n);
      last = appends.isEmpty() ? loaded.append() : last;
      appends.add(loaded.body().data());
      ends.add(loaded.append().end());
      sequence = loaded.append().links().getFirst();
    }
    appends.add(first.body().data());
    ends.add(first.append().end());
    long firstSequence = find(before + 1) - first.append().parts();
    return new Page(appends.reversed(), last.end(), last.bytes(), ends.reversed(), firstSequence);
  }

  /** Returns how many appends after {@code before} are cheap to read. Searches from near to far. */
  private long nearAppends(long before, long max) throws UnreadableStreamException, E {
    long near = max <= FAR_APPENDS ? Long.MAX_VALUE : log.nearUpTo(find(before + 1));
    long count = near == Long.MAX_VALUE ? max : FAR_APPENDS;
    while (count < max && find(before + Math.min(2 * count, max)) <= near) {
      count *= 2;
    }
    return Math.min(count, max);
  }

  private ForkPoint forkPoint(Offset at, long subOffset) throws UnreadableStreamException, E {
    Loaded next = after(at);
    if (next == null && subOffset == 0) {
      return new ForkPoint(row.tail(), StreamBody.EMPTY, row.tail().bytes() + 1);
    }
    StreamBody partial = next == null ? null : next.body().prefix(subOffset, row.isJson());
    if (next == null || partial == null) {
      throw new UnreadableStreamException(
          Reason.WRONG_SUB_OFFSET,
          "the sub-offset " + subOffset + " is beyond the append that follows the offset " + at);
    }
    List<Long> frontier = new ArrayList<>();
    for (long n = at.n(); n > 0; n &= n - 1) {
      frontier.add(find(n));
    }
    long bytes = next.append().bytes() - next.body().length();
    return new ForkPoint(
        new Tail(at, bytes, frontier, at.n() == 0 ? 0 : row.tail().first()),
        partial,
        next.append().bytes());
  }

  /** Checks the sum of an offset, and returns the append after it, or null at the end. */
  private @Nullable Loaded after(Offset offset) throws UnreadableStreamException, E {
    if (offset.n() > row.end().n()) {
      throw new UnreadableStreamException(
          Reason.WRONG_OFFSET, "the offset " + offset + " is beyond the stream's end " + row.end());
    }
    long n = offset.n() + 1;
    Loaded next = n > row.end().n() ? null : load(find(n), n);
    boolean matches =
        next == null
            ? offset.equals(row.end())
            : next.body().sumAfter(offset.sum()) == next.append().end().sum();
    if (!matches && !offset.equals(Offset.BEGINNING)) {
      throw new UnreadableStreamException(
          Reason.WRONG_OFFSET,
          "the offset " + offset + " belongs to other data: the stream was recreated or restored");
    }
    return next;
  }

  /**
   * Returns append {@code n}, or the oldest later one that the links still reach. If the way to an
   * append breaks at a later one, it does so for all between them.
   */
  private @Nullable Loaded oldestFrom(long n) throws UnreadableStreamException, E {
    for (long tried = Math.max(n, floor.n() + 1); tried <= row.end().n(); tried = lastTried + 1) {
      try {
        return load(find(tried), tried);
      } catch (UnreadableStreamException e) {
        if (e.reason() != Reason.TRIMMED) {
          throw e;
        }
      }
    }
    return null;
  }

  /** Reports a loss that ends before an append, or at the row's end if there is none. */
  private UnreadableStreamException goneBefore(@Nullable Loaded next) {
    Offset end = next == null ? row.end() : next.append().end();
    return gone(next == null ? end : new Offset(end.n() - 1, next.body().sumBefore(end.sum())));
  }

  private UnreadableStreamException gone(@Nullable Offset resume) {
    return new UnreadableStreamException(Reason.TRIMMED, floor.isNone() ? GONE : FORGOTTEN, resume);
  }

  private long bytesUpTo(long n) throws UnreadableStreamException, E {
    return n == row.end().n() ? row.tail().bytes() : header(find(n), n).bytes();
  }

  /**
   * Returns the sequence of an append. Starts at the smallest number of the frontier that is not
   * below it, and always follows the longest link that does not pass it.
   */
  private long find(long wanted) throws UnreadableStreamException, E {
    long n = row.end().n();
    int index = 0;
    while ((n & (n - 1)) >= wanted) {
      n &= n - 1;
      index++;
    }
    long sequence = row.tail().frontier().get(index);
    while (n > wanted) {
      int link = Long.numberOfTrailingZeros(Long.highestOneBit(n - wanted));
      sequence = header(sequence, n).links().get(link);
      n -= 1L << link;
    }
    return sequence;
  }

  private Header header(long sequence, long n) throws UnreadableStreamException, E {
    Header header = headers.get(n);
    if (header == null) {
      Append append = append(sequence, n);
      header = new Header(append.bytes(), append.links());
      headers.put(n, header);
    }
    return header;
  }

  private Loaded load(long sequence, long n) throws UnreadableStreamException, E {
    Append append = append(sequence, n);
    List<ByteBuffer> parts = new ArrayList<>(1);
    for (long at = sequence - append.parts(); at < sequence; at++) {
      if (!(entry(at) instanceof StreamEntry.Part part)) {
        throw brokenLink(at, "a part of append " + n);
      }
      parts.add(part.text());
    }
    parts.add(append.text());
    return new Loaded(append, new StreamBody(parts, append.base64()));
  }

  private Append append(long sequence, long n) throws UnreadableStreamException, E {
    lastTried = n;
    if (n <= floor.n()) {
      throw gone(null);
    }
    StreamEntry entry = entry(sequence);
    StreamEntry original = entry instanceof StreamEntry.Copy copy ? copy.append() : entry;
    if (original instanceof Append append && append.end().n() == n) {
      if (floor.hides(n, append.bytes())) {
        throw gone(null);
      }
      return append;
    }
    throw brokenLink(sequence, "append " + n);
  }

  private @Nullable StreamEntry entry(long sequence) throws UnreadableStreamException, E {
    byte[] payload =
        sequence < (row.settings().trimmedWithLog() ? log.givenUpBefore() : 1)
            ? null
            : log.payloadAt(sequence);
    if (payload == null) {
      throw gone(null);
    }
    return StreamEntry.decode(sequence, payload);
  }

  private UnreadableStreamException brokenLink(long sequence, String expected) {
    return new UnreadableStreamException(
        Reason.BROKEN_LINK,
        "entry " + sequence + " is not " + expected + " of " + StreamName.toPath(row.name()));
  }
}
