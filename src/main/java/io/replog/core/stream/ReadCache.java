package io.replog.core.stream;

import static java.util.Objects.requireNonNullElse;

import io.replog.core.stream.CachedRun.Place;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of the data of streams, in front of {@link Links}. Reads fill it, and appends
 * extend the streams that somebody reads. It evicts the least recently read {@link CachedRun}.
 *
 * <p>The cache decides nothing. The reader's row says where the stream begins and ends, a page has
 * the bounds that {@link Links} would give it, and every wrong offset is a miss. Thread-safe.
 */
public final class ReadCache {
  private static final int MAX_PAGE_BYTES = 2 * Links.PAGE_BYTES;

  /**
   * The page that a reader wants.
   *
   * @param from null to begin with the {@code last} appends
   * @param end where a page of history ends; null for a page that is read forwards
   * @param isItemized whether the page needs {@link Page#items}
   */
  public record Request(
      StreamRow row,
      @Nullable Offset from,
      long last,
      int maxAppends,
      long maxBytes,
      @Nullable Offset end,
      boolean isItemized) {
    public Request(StreamRow row, @Nullable Offset from, long last, int maxAppends, long maxBytes) {
      this(row, from, last, maxAppends, maxBytes, null, false);
    }

    /** Asks for the page of {@link Links#pageBefore}. */
    public static Request endingAt(StreamRow row, Offset end, int maxAppends, long maxBytes) {
      return new Request(row, null, maxAppends, maxAppends, maxBytes, end, false);
    }

    public Request itemized() {
      return new Request(row, from, last, maxAppends, maxBytes, end, true);
    }

    /** Returns the number of appends before the page, if the log has them all. */
    long before() {
      Offset at = checked();
      return at != null
          ? at.n()
          : Math.max(
              row.floor().n(), from == null ? requireNonNullElse(end, row.end()).n() - last : 0);
    }

    /** Returns an early one of the entries that the page needs, as far as the row names them. */
    public long neededSequence() {
      long before = before();
      if (end != null || before >= row.end().n()) {
        return Long.MAX_VALUE;
      }
      int oldestAfter = 0;
      for (long n = row.end().n(); (n & (n - 1)) > before; n &= n - 1) {
        oldestAfter++;
      }
      return before == 0 ? row.tail().first() : row.tail().frontier().get(oldestAfter);
    }

    /** Reads the page from the log, past the cache. */
    public <E extends Exception> Links.Page readFrom(Links.Lookup<E> log)
        throws UnreadableStreamException, E {
      return readFrom(log, null);
    }

    private <E extends Exception> Links.Page readFrom(
        Links.Lookup<E> log, @Nullable LongAppends longAppends)
        throws UnreadableStreamException, E {
      if (end != null) {
        return Links.pageBefore(row, end, maxAppends, maxBytes, log);
      }
      Offset at = checked();
      return at == null
          ? Links.lastPage(row, row.end().n() - before(), maxAppends, maxBytes, log)
          : Links.page(row, at, maxAppends, maxBytes, log, longAppends);
    }

    /** Returns the offset whose sum must match the stream, or null. */
    @Nullable Offset checked() {
      return Offset.BEGINNING.equals(from) ? null : from;
    }
  }

  /** Hits and misses count the pages that have data. */
  public record Stats(long bytes, long limitBytes, long hits, long misses) {}

  private final LongSupplier limitBytes;
  private final LongSupplier firstSequence;
  private final RecentMisses turnedAway;

  /** The runs of a stream never overlap. */
  private final TreeMap<Place, CachedRun> runs = new TreeMap<>();

  private final LinkedHashSet<CachedRun> byLastRead = new LinkedHashSet<>();
  private LongAppends longAppends = new LongAppends();
  private long bytes;
  private long hits;
  private long misses;
  private int resets;

  /**
   * @param limitBytes may change; the cache then shrinks with its next change, or at {@link #evict}
   * @param firstSequence returns the first sequence that the local log still serves, without
   *     waiting
   */
  public ReadCache(LongSupplier limitBytes, LongSupplier firstSequence) {
    this.limitBytes = limitBytes;
    this.firstSequence = firstSequence;
    this.turnedAway = new RecentMisses();
  }

  /**
   * Returns a page if the cache has all of it. Never reads the log.
   *
   * @param maxCopyBytes the result is also null if the page is longer
   */
  public synchronized @Nullable Page find(Request request, int maxCopyBytes) {
    StreamRow row = request.row();
    Offset checked = request.checked();
    Offset end = request.end();
    long before = request.before();
    if (end != null && (before >= end.n() || end.n() > row.end().n())) {
      return null;
    } else if (before >= row.end().n()) {
      return checked == null || checked.equals(row.end()) ? Page.atEnd(row) : null;
    }
    long count = Math.min(request.maxAppends(), requireNonNullElse(end, row.end()).n() - before);
    List<CachedRun> found = adjacentRuns(row, before, before + count, request.maxBytes());
    while (end == null && count > 1 && length(found, before, before + count) > request.maxBytes()) {
      count /= 2;
    }
    long length = length(found, before, before + count);
    if (found.isEmpty()
        || found.getLast().end() < before + count
        || row.floor().hides(before + 1, found.getFirst().bytesUpTo(before + 1))
        || (checked != null && !checked.equals(found.getFirst().offset(before)))
        || (end != null && !end.equals(found.getLast().offset(end.n())))
        // the limit of a page of history counts the stored form, which may be base64
        || (end != null && length + length / 3 + 4 > request.maxBytes())
        || length > maxCopyBytes) {
      return null;
    }
    hits++;
    return copy(found, before, (int) count, row.isJson(), request.isItemized());
  }

  /** Returns a page from the cache, or else from the log. */
  public <E extends Exception> Page read(Request request, Links.Lookup<E> log)
      throws UnreadableStreamException, E {
    int resetsBefore;
    LongAppends known;
    synchronized (this) {
      Page cached = find(request, Integer.MAX_VALUE);
      if (cached != null) {
        return cached;
      }
      resetsBefore = resets;
      known = longAppends;
    }
    long logStart = firstSequence.getAsLong();
    Links.Page read = request.readFrom(log, known);
    boolean isJson = request.row().isJson();
    Page page =
        request.isItemized()
            ? Page.itemized(read, isJson, log.usesArchive())
            : Page.joined(read, isJson, log.usesArchive());
    synchronized (this) {
      if (resets == resetsBefore && !page.isEmpty()) {
        misses++;
        offer(request, read, page.body().length, logStart);
      }
    }
    return page;
  }

  /** Takes each change of the table, before any reader learns of it. */
  public synchronized void changed(StreamTable.Applied change) {
    evict(); // the table may have grown
    StreamRow before = change.before();
    StreamRow after = change.after();
    StreamBody body = change.appended();
    if (before == null) {
      return;
    }
    if (after == null || after.anchor() != before.anchor()) {
      List.copyOf(runs.subMap(Place.of(before, 0), Place.of(before, Long.MAX_VALUE)).values())
          .forEach(this::remove);
      return;
    }
    if (body != null && body.storedBytes() <= CachedRun.MAX_BYTES) {
      extend(before.tail(), after, body, change.origin());
    }
    if (after.forgets()) {
      dropBelowFloor(after);
    }
  }

  /** Forgets everything, because the node has discarded its log. */
  public synchronized void reset() {
    runs.clear();
    byLastRead.clear();
    longAppends = new LongAppends();
    bytes = 0;
    resets++;
  }

  public synchronized Stats stats() {
    return new Stats(bytes, limitBytes.getAsLong(), hits, misses);
  }

  private void dropBelowFloor(StreamRow row) {
    Floor floor = row.floor();
    runs.subMap(Place.of(row, 0), Place.of(row, row.end().n())).values().stream()
        .takeWhile(run -> floor.hides(run.end(), run.bytesUpTo(run.end())))
        .toList()
        .forEach(this::remove);
  }

  /** Returns the runs from a position on, until a gap or until they have enough for a page. */
  private List<CachedRun> adjacentRuns(StreamRow row, long from, long to, long maxBytes) {
    List<CachedRun> found = new ArrayList<>(2);
    long length = 0;
    for (long n = from; n < to && length <= maxBytes; ) {
      CachedRun run = runAtOrBefore(row, n);
      if (run == null || run.end() <= n) {
        break;
      }
      found.add(run);
      length += run.length(from, to);
      n = run.end();
    }
    return found;
  }

  private static long length(List<CachedRun> found, long from, long to) {
    long length = 0;
    for (CachedRun run : found) {
      length += run.length(from, to);
    }
    return length;
  }

  private Page copy(
      List<CachedRun> found, long from, int count, boolean isJson, boolean isItemized) {
    long to = from + count;
    found.removeIf(run -> run.start.n() >= to);
    byte[] body = new byte[(int) length(found, from, to) + (isJson ? count + 1 : 0)];
    List<Page.Item> items = isItemized ? new ArrayList<>(count) : List.of();
    int at = 0;
    for (CachedRun run : found) {
      if (isItemized) {
        run.itemize(from, to, at, items);
      }
      at = run.copy(from, to, body, at);
      touch(run);
    }
    if (isJson) {
      body[0] = '[';
      body[at] = ']';
    }
    CachedRun last = found.getLast();
    return new Page(
        body,
        count,
        found.getFirst().offset(from),
        last.offset(to),
        last.bytesUpTo(to),
        0,
        false,
        found.getFirst().origin(from + 1),
        items);
  }

  /**
   * Data from before the local log stays until the next trim. The cache takes none of a stream that
   * is trimmed with the log, because the archive may give that up at any time.
   */
  private void offer(Request request, Links.Page page, int length, long logStart) {
    StreamRow row = request.row();
    boolean isKept = page.firstSequence() >= logStart || !row.settings().trimmedWithLog();
    long limit = limitBytes.getAsLong();
    // with half of the cache free, a page evicts nothing
    if (isKept
        && length <= Math.min(MAX_PAGE_BYTES, limit / 4)
        && (bytes <= limit / 2
            || turnedAway.repeats(Place.of(row, request.before()), length, limit))) {
      store(row, page, Math.max(page.firstSequence(), logStart));
    }
    if (page.next().equals(row.end())) {
      follow(row);
    }
    evict();
  }

  /** Adds the appends of a page that the cache lacks. */
  private void store(StreamRow row, Links.Page page, long validUpTo) {
    List<byte[]> appends = page.appends();
    long before = page.start().n();
    long bytesBefore = page.bytesUpToNext() - appends.stream().mapToLong(data -> data.length).sum();
    for (long n = before; n < page.next().n(); ) {
      int i = (int) (n - before);
      CachedRun run = runAtOrBefore(row, n);
      if (run == null || run.end() <= n) {
        run = begin(row, i == 0 ? page.start() : page.ends().get(i - 1), bytesBefore);
        var later = runs.subMap(Place.of(row, n + 1), Place.of(row, page.next().n()));
        long gapEnd = later.isEmpty() ? page.next().n() : later.firstKey().n();
        bytes -= run.memoryBytes();
        for (int j = i; run.end() < gapEnd && run.hasRoomFor(appends.get(j).length); j++) {
          run.add(appends.get(j), page.ends().get(j).sum(), page.origins().get(j));
        }
        run.shrink();
        run.validUpTo = validUpTo;
        bytes += run.memoryBytes();
      }
      touch(run);
      n = run.end();
      bytesBefore = run.bytesUpTo(n);
    }
  }

  /** Makes the cache take the next appends of a stream, because a reader has reached its end. */
  private void follow(StreamRow row) {
    if (row.closed()) {
      return;
    }
    CachedRun newest = runAtOrBefore(row, Long.MAX_VALUE);
    if (newest == null || newest.end() < row.end().n()) {
      newest = begin(row, row.end(), row.tail().bytes());
    }
    touch(newest);
  }

  /** The cache stops following a stream once a whole run has found no reader. */
  private void extend(Tail before, StreamRow row, StreamBody body, Origin origin) {
    Offset from = before.end();
    CachedRun run = runAtOrBefore(row, Long.MAX_VALUE);
    if (run == null || run.end() > from.n()) {
      return;
    }
    if (run.end() < from.n() || !run.hasRoomFor(body.storedBytes())) {
      if (!run.wasRead) {
        return;
      }
      run = begin(row, from, before.bytes());
    }
    byte[] data;
    try {
      data = body.data();
    } catch (IllegalArgumentException malformed) {
      return; // an import can bring wrong base64, which the read of the log then reports
    }
    long sequence = row.tail().frontier().getFirst() - (body.parts().size() - 1);
    bytes -= run.memoryBytes();
    run.add(data, row.end().sum(), origin);
    run.validUpTo = Math.min(run.validUpTo, sequence);
    bytes += run.memoryBytes();
    evict();
  }

  /** Returns the stream's last run that begins at or before a position, and drops trimmed ones. */
  private @Nullable CachedRun runAtOrBefore(StreamRow row, long n) {
    while (true) {
      Map.Entry<Place, CachedRun> floor = runs.floorEntry(Place.of(row, n));
      if (floor == null || floor.getKey().compareTo(Place.of(row, 0)) < 0) {
        return null;
      } else if (floor.getValue().validUpTo >= firstSequence.getAsLong()) {
        return floor.getValue();
      }
      remove(floor.getValue());
    }
  }

  /** Returns the empty run at a position, which it adds if necessary. */
  private CachedRun begin(StreamRow row, Offset at, long bytesBefore) {
    CachedRun run = runs.get(Place.of(row, at.n()));
    if (run == null) {
      run = new CachedRun(row, at, bytesBefore);
      runs.put(run.start, run);
      byLastRead.add(run);
      bytes += run.memoryBytes();
    }
    return run;
  }

  private void touch(CachedRun run) {
    run.wasRead = true;
    byLastRead.addLast(run);
  }

  /** Shrinks the cache to its limit. */
  public synchronized void evict() {
    while (bytes > 0 && bytes > limitBytes.getAsLong()) {
      remove(byLastRead.getFirst());
    }
  }

  private void remove(CachedRun run) {
    runs.remove(run.start);
    byLastRead.remove(run);
    bytes -= run.memoryBytes();
  }
}
