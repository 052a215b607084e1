package io.replog.core.stream;

import io.replog.core.stream.StreamEntry.Append;
import io.replog.core.stream.UnreadableStreamException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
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

  /** A deadline discards the work for at most this many appends. */
  private static final int MAX_RUN_APPENDS = 512;

  private static final int APPENDS_PER_LOOK_AT_CLOCK = 8;

  static final String GONE = "the log no longer has this part of the stream";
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

    default boolean usesArchive() {
      return false;
    }

    /** Returns what tells that a page has taken long enough; null if it may take any time. */
    default @Nullable BooleanSupplier deadline() {
      return null;
    }

    /** Called before a read that holds this many bytes. Throws if there is no room for them. */
    default void reserve(long bytes) {}

    /** Like {@link #reserve}, for an entry that the log can only read together with its parts. */
    default void reserveFor(long sequence) throws E {}
  }

  /**
   * Consecutive appends.
   *
   * @param appends the data of each; {@link StreamBody#join} makes a response of them
   * @param start the offset before the first one
   * @param next the offset after the last one, which is the row's end if no more follow
   * @param bytesUpToNext the length of all appends of the stream before that offset
   * @param ends the offset after each append
   * @param origins the time and the trace of each
   * @param firstSequence the first entry of the first append; 0 if there is none
   * @param lastSequence the last entry of the last append; 0 if there is none
   */
  public record Page(
      List<byte[]> appends,
      Offset start,
      Offset next,
      long bytesUpToNext,
      List<Offset> ends,
      List<Origin> origins,
      long firstSequence,
      long lastSequence) {
    private static Page empty(Offset at, long bytesUpToThere) {
      return new Page(List.of(), at, at, bytesUpToThere, List.of(), List.of(), 0, 0);
    }
  }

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
  record Header(long bytes, List<Long> links) {}

  private record Loaded(Append append, StreamBody body) {
    /** Returns the offset before this append. The append before it may be gone. */
    Offset start() {
      return new Offset(append.end().n() - 1, body.sumBefore(append.end().sum()));
    }
  }

  /** Consecutive appends, the newest first. */
  private record Run(List<byte[]> appends, List<Offset> ends, List<Origin> origins) {
    Run() {
      this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }

    void add(Loaded older) {
      appends.add(older.body().data());
      ends.add(older.append().end());
      origins.add(older.append().origin());
    }
  }

  private final StreamRow row;
  private final Floor floor;
  private final Lookup<E> log;
  private final Map<Long, Header> headers = new HashMap<>();

  /** Null unless this read shares headers with others. */
  private @Nullable LongAppends longAppends;

  /** The number of the append that was looked up last. */
  private long lastTried;

  private Links(StreamRow row, Lookup<E> log) {
    this(row, row.floor(), log);
  }

  private Links(StreamRow row, Floor floor, Lookup<E> log) {
    this.row = row;
    this.floor = floor;
    this.log = log;
  }

  /**
   * Reads the appends after an offset. The page is empty at the row's end, which needs no lookup.
   * Otherwise it has at least one append, even if that exceeds {@code maxBytes}.
   */
  public static <E extends Exception> Page page(
      StreamRow row, Offset from, int maxAppends, long maxBytes, Lookup<E> log)
      throws UnreadableStreamException, E {
    return page(row, from, maxAppends, maxBytes, log, null);
  }

  static <E extends Exception> Page page(
      StreamRow row,
      Offset from,
      int maxAppends,
      long maxBytes,
      Lookup<E> log,
      @Nullable LongAppends longAppends)
      throws UnreadableStreamException, E {
    Links<E> links = new Links<>(row, log);
    links.longAppends = longAppends;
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
    if (found > n && !links.mayLack(n)) {
      throw links.goneBefore(first);
    }
    return links.page(first, maxAppends, maxBytes);
  }

  /**
   * Reads the appends that end at an offset. A page that reaches a limit keeps the newest ones. It
   * is empty only if the stream begins at the offset, or if {@code maxAppends} is 0.
   */
  public static <E extends Exception> Page pageBefore(
      StreamRow row, Offset end, int maxAppends, long maxBytes, Lookup<E> log)
      throws UnreadableStreamException, E {
    Links<E> links = new Links<>(row, log);
    if (end.equals(Offset.BEGINNING)) {
      return Page.empty(end, 0);
    } else if (maxAppends > 0 && end.n() > 0 && end.n() <= row.end().n()) {
      try {
        Loaded newest = links.loadFirst(end.n());
        if (!newest.append().end().equals(end)) {
          throw ofOtherData(end);
        }
        return links.backFrom(newest, maxAppends, maxBytes);
      } catch (UnreadableStreamException e) {
        if (e.reason() != Reason.TRIMMED
            || !links.mayLack(end.n())
            || hasDataBefore(row, end, log)) {
          throw e;
        }
      }
    }
    Page after = page(row, end, 1, 0, log); // only the next append can confirm the offset
    long ownBytes = after.appends().isEmpty() ? 0 : after.appends().getFirst().length;
    return Page.empty(end, after.bytesUpToNext() - ownBytes);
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

  /**
   * Checks the sum of an offset, also below the floor. Returns false if the log has dropped the
   * entries for that check.
   */
  static <E extends Exception> boolean confirms(StreamRow row, Offset offset, Lookup<E> log)
      throws UnreadableStreamException, E {
    try {
      var _ = new Links<>(row, Floor.NONE, log).after(offset);
      return true;
    } catch (UnreadableStreamException e) {
      if (e.reason() != Reason.TRIMMED) {
        throw e;
      }
      return false;
    }
  }

  /** Returns the sequence of append {@code n}. */
  static <E extends Exception> long sequenceOf(StreamRow row, long n, Lookup<E> log)
      throws UnreadableStreamException, E {
    return new Links<>(row, log).find(n);
  }

  /** Returns whether it is no loss if append {@code n} is gone. */
  private boolean mayLack(long n) {
    return n <= floor.n() || row.settings().trimmedWithLog() || !row.settings().caps().isNone();
  }

  /** The page begins after an append that is gone. The read of the next page reports a loss. */
  private Page backFrom(Loaded newest, int maxAppends, long maxBytes)
      throws UnreadableStreamException, E {
    Offset end = newest.append().end();
    long lastSequence = find(end.n());
    Run run = new Run();
    Loaded oldest = newest;
    long sequence = lastSequence;
    long room = maxBytes;
    for (long n = end.n() - 1; ; n--) {
      run.add(oldest);
      room -= oldest.body().length();
      int count = run.ends().size();
      if (n == 0
          || count == maxAppends
          || (count % FAR_APPENDS == 0 && isSlow(sequence, lastSequence))) {
        break;
      }
      long earlier = oldest.append().links().getFirst();
      try {
        Append append = append(earlier, n);
        if ((long) append.parts() * StreamBody.MAX_PART_BYTES + append.text().remaining() > room) {
          break;
        }
        oldest = withParts(append, earlier, n);
        sequence = earlier;
      } catch (UnreadableStreamException e) {
        if (e.reason() != Reason.TRIMMED) {
          throw e;
        }
        break;
      }
    }
    return new Page(
        run.appends().reversed(),
        oldest.start(),
        end,
        newest.append().bytes(),
        run.ends().reversed(),
        run.origins().reversed(),
        sequence - oldest.append().parts(),
        lastSequence);
  }

  /** Returns whether a page between two entries has taken long enough, or is spread too far. */
  private boolean isSlow(long from, long to) throws E {
    BooleanSupplier deadline = log.deadline();
    return (deadline != null && deadline.getAsBoolean()) || log.nearUpTo(from) < to;
  }

  /** A page ends before an append that is gone. */
  private Page page(@Nullable Loaded first, int maxAppends, long maxBytes)
      throws UnreadableStreamException, E {
    if (first == null) {
      return Page.empty(row.end(), row.tail().bytes());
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
    long most = nearAppends(before, Math.min(maxAppends, row.end().n() - before));
    long count = halvedToFit(before, most, limit, maxBytes / Math.max(1, first.body().length()));
    List<byte[]> appends = new ArrayList<>(List.of(first.body().data()));
    List<Offset> ends = new ArrayList<>(List.of(first.append().end()));
    List<Origin> origins = new ArrayList<>(List.of(first.append().origin()));
    BooleanSupplier deadline = log.deadline();
    long reached = before + 1;
    // Links lead backwards, so a page that may end early grows in runs. Its first run always ends.
    long width = FAR_APPENDS;
    while (reached < before + count) {
      // few links lead to a round number
      long to =
          deadline == null
              ? before + count
              : Math.min((reached + width + width / 2) & -width, before + count);
      Run run = run(reached, to, reached == before + 1 ? null : deadline);
      if (run == null) {
        break;
      }
      appends.addAll(run.appends().reversed());
      ends.addAll(run.ends().reversed());
      origins.addAll(run.origins().reversed());
      reached = to;
      width = Math.min(2 * width, MAX_RUN_APPENDS);
    }
    long bytes = reached == before + 1 ? first.append().bytes() : bytesUpTo(reached);
    long firstSequence = find(before + 1) - first.append().parts();
    return new Page(
        appends, first.start(), ends.getLast(), bytes, ends, origins, firstSequence, find(reached));
  }

  /**
   * Halves a number of appends until they end within a limit of bytes, or one is left. The search
   * begins near the likely result, because each try reads further appends.
   */
  private long halvedToFit(long before, long count, long limit, long likely)
      throws UnreadableStreamException, E {
    int halvings = 0;
    while ((count >> halvings) / 2 > Math.max(1, likely)) {
      halvings++;
    }
    int guess = halvings;
    while (count >> halvings > 1 && bytesUpTo(before + (count >> halvings)) > limit) {
      halvings++;
    }
    while (halvings <= guess
        && halvings > 0
        && bytesUpTo(before + (count >> (halvings - 1))) <= limit) {
      halvings--;
    }
    return count >> halvings;
  }

  /**
   * Reads the appends after {@code before}, up to {@code last}. Returns null after the deadline.
   */
  private @Nullable Run run(long before, long last, @Nullable BooleanSupplier deadline)
      throws UnreadableStreamException, E {
    Run run = new Run();
    long sequence = 0;
    for (long n = last; n > before; n--) {
      if (deadline != null
          && (last - n) % APPENDS_PER_LOOK_AT_CLOCK == 0
          && deadline.getAsBoolean()) {
        return null;
      }
      Loaded loaded = load(n == last ? find(last) : sequence, n);
      if (n == last) {
        headers.put(n, new Header(loaded.append().bytes(), loaded.append().links()));
      }
      run.add(loaded);
      sequence = loaded.append().links().getFirst();
    }
    return run;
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
    Loaded next = n > row.end().n() ? null : loadFirst(n);
    boolean matches =
        next == null
            ? offset.equals(row.end())
            : next.body().sumAfter(offset.sum()) == next.append().end().sum();
    if (!matches && !offset.equals(Offset.BEGINNING)) {
      throw ofOtherData(offset);
    }
    return next;
  }

  private static UnreadableStreamException ofOtherData(Offset offset) {
    return new UnreadableStreamException(
        Reason.WRONG_OFFSET,
        "the offset " + offset + " belongs to other data: the stream was recreated or restored");
  }

  /**
   * Returns append {@code n}, or the oldest later one that the links still reach. If the way to an
   * append breaks at a later one, it does so for all between them.
   */
  private @Nullable Loaded oldestFrom(long n) throws UnreadableStreamException, E {
    for (long tried = Math.max(n, floor.n() + 1); tried <= row.end().n(); tried = lastTried + 1) {
      try {
        return loadFirst(tried);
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
    return gone(next == null ? row.end() : next.start());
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
    if (header != null) {
      return header;
    }
    header = longAppends == null ? null : longAppends.find(n, sequence);
    if (header == null || n <= floor.n() || floor.hides(n, header.bytes())) {
      Append append = append(sequence, n);
      header = new Header(append.bytes(), append.links());
      if (longAppends != null && append.text().remaining() >= LongAppends.MIN_BYTES) {
        longAppends.add(n, sequence, header);
      }
    }
    headers.put(n, header);
    return header;
  }

  /** Only the first append can exceed the limit of a page, so it needs room beforehand. */
  private Loaded loadFirst(long n) throws UnreadableStreamException, E {
    long sequence = find(n);
    if (n > floor.n()) {
      log.reserveFor(sequence);
    }
    Append append = append(sequence, n);
    log.reserve((long) append.parts() * StreamBody.MAX_PART_BYTES);
    return withParts(append, sequence, n);
  }

  private Loaded load(long sequence, long n) throws UnreadableStreamException, E {
    return withParts(append(sequence, n), sequence, n);
  }

  private Loaded withParts(Append append, long sequence, long n)
      throws UnreadableStreamException, E {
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
