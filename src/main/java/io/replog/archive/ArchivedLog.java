package io.replog.archive;

import io.replog.archive.ObjectIndex.Block;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the log of one era from the store: the era's own objects and, before them, those of its
 * ancestors. Checks every block that it fetches. All methods block. Thread-safe.
 */
public final class ArchivedLog {
  private static final Logger LOG = LoggerFactory.getLogger(ArchivedLog.class);

  /** A reader fetches this many spans ahead; see {@link BlockCache#SPAN_BLOCKS}. */
  private static final int SPANS_AHEAD = 3;

  private static final int NEAR_BLOCKS = 8;
  private static final int MAX_NAMES = 4 * EraDirectory.PAGE;

  /** Drops what it has no room for: the reader then fetches the block itself. */
  private static final Executor READ_AHEAD =
      new ThreadPoolExecutor(
          SPANS_AHEAD,
          SPANS_AHEAD,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(16),
          Thread.ofPlatform().name("archive-ahead-", 0).daemon(true).factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  private final EraDirectory directory;
  private final Origin origin;
  private final List<Part> parts = new ArrayList<>();
  private final BoundedCache<ObjectName, ObjectIndex> indexes = new BoundedCache<>(1024, _ -> 1);
  private final BlockCache blocks;
  private final AtomicLong first = new AtomicLong();

  /** The sequences that one era contributes, and the names of its objects from recent listings. */
  record Part(EraDirectory directory, long first, long last, Set<ObjectName> listed) {}

  ArchivedLog(EraDirectory directory) {
    this(directory, directory.origin());
  }

  ArchivedLog(EraDirectory directory, Origin origin) {
    this.directory = directory;
    this.blocks = new BlockCache(directory.store());
    this.origin = origin;
    addParts(directory, origin, Long.MAX_VALUE);
    readFloor();
  }

  private void addParts(EraDirectory era, Origin its, long last) {
    if (its.ownFirst() <= last) {
      parts.addFirst(new Part(era, its.ownFirst(), last, ConcurrentHashMap.newKeySet()));
    }
    if (its.parent() != Origin.NO_PARENT) {
      EraDirectory parent =
          new EraDirectory(era.store(), era.cluster(), its.parent(), era.version());
      long end = Math.min(last, its.ownFirst() - 1);
      try {
        addParts(parent, parent.origin(), end);
      } catch (ArchiveException.Damaged e) {
        // the hash chain checks the parent's objects, and what they lack shows as a gap
        LOG.warn("reading era {} without its origin: {}", parent.era(), e.getMessage());
        parts.addFirst(new Part(parent, 1, end, ConcurrentHashMap.newKeySet()));
      }
    }
  }

  public UUID cluster() {
    return directory.cluster();
  }

  public long era() {
    return directory.era();
  }

  /** Returns the first sequence that may be read, as of the last {@link #readFloor}. */
  public long first() {
    return first.get();
  }

  /** Returns the highest archived sequence. Lists the whole era. */
  public long last() {
    return directory.objects(0).mapToLong(ObjectName::last).max().orElse(origin.ownFirst() - 1);
  }

  /** Returns the ranges from {@code from} to {@code last} that the listing lacks, in order. */
  public List<Gap> gaps(long from, long last) {
    return gaps(from, last, _ -> {});
  }

  List<Gap> gaps(long from, long last, Consumer<ObjectName> onListed) {
    List<Gap> gaps = new ArrayList<>();
    for (Part part : parts) {
      long low = Math.max(from, part.first);
      long high = Math.min(last, part.last);
      if (low <= high) {
        var names = part.directory.objects(low).filter(name -> name.first() <= high);
        gaps.addAll(part.directory.markAccepted(Gap.in(names.peek(onListed), low, high)));
      }
    }
    return gaps;
  }

  /** Returns the sequence after the last accepted gap that nobody has filled, or else the first. */
  long afterAcceptedGaps() {
    return parts.stream()
        .flatMap(part -> part.directory.accepted().stream())
        .filter(range -> range.last() >= first())
        .flatMap(range -> gaps(range.first(), range.last()).stream())
        .mapToLong(gap -> gap.last() + 1)
        .reduce(first(), Math::max);
  }

  /** Records that an operator has given up the entries of one of the {@link #gaps}. */
  public void accept(Gap gap) {
    partOf(gap.first()).directory.accept(gap);
  }

  EraDirectory directory() {
    return directory;
  }

  KeptObjects keptObjects() {
    return new KeptObjects(() -> directory);
  }

  Origin origin() {
    return origin;
  }

  List<Part> parts() {
    return parts;
  }

  /** Returns whether the era has begun anew in the store, which outdates this instance. */
  boolean hasNewOrigin() {
    try {
      return !directory.findOrigin().orElse(origin).equals(origin);
    } catch (ArchiveException.Damaged e) {
      LOG.warn("reading era {} with the origin that it had: {}", era(), e.getMessage());
      return false;
    }
  }

  void readFloor() {
    raiseFirst(Math.max(origin.first(), directory.floor()));
  }

  void raiseFirst(long sequence) {
    first.accumulateAndGet(sequence, Math::max);
  }

  boolean has(long sequence) {
    return find(sequence).isPresent();
  }

  /** Returns the first sequence at or after {@code from} that no object has. */
  long firstMissing(long from) {
    long next = from;
    for (Part part : parts) {
      if (part.first <= next && next <= part.last) {
        next =
            Math.min(part.last, EraDirectory.firstMissing(part.directory.objects(next), next) - 1)
                + 1;
      }
    }
    return next;
  }

  /** Returns the place before an archived entry, or after the last one. */
  public LogStart startAt(long sequence) {
    // after a trim or a gap, only the entry's own object tells
    boolean hasPrevious = sequence > first() && find(sequence - 1).isPresent();
    return read(hasPrevious || find(sequence).isEmpty() ? sequence - 1 : sequence)
        .startAt(sequence);
  }

  /** Returns the first sequence up to {@code last} of a time or later, or {@code last + 1}. */
  public long firstSince(long millis, long last) {
    return firstSince(millis, first(), last);
  }

  /** Like {@link #firstSince(long, long)}, but reads no entry before {@code from}. */
  public long firstSince(long millis, long from, long last) {
    return search(millis, from, last, 0).orElse(last + 1);
  }

  /**
   * Timestamps may fall between epochs. So this binary search skips only entries that lie in one
   * epoch and end before the time.
   *
   * @param epoch at most the epoch of the entry {@code low}
   */
  private Optional<Long> search(long millis, long low, long high, long epoch) {
    if (low > high) {
      return Optional.empty();
    }
    // a round number, so that later searches find its index in the cache
    long middle = low == high ? low : high & -Long.highestOneBit(low ^ high);
    Block block;
    try {
      block = blockOf(middle);
    } catch (EntriesLostException gap) {
      return search(millis, low, gap.first() - 1, epoch).or(() -> searchAfter(gap, millis, high));
    }
    Part part = partOf(middle);
    LogStart start = block.start();
    boolean isWhole = block.end().before() <= part.last;
    long end = Math.min(high, Math.min(block.end().before(), part.last));
    return (isOlder(epoch, start, millis)
            ? Optional.<Long>empty()
            : search(millis, low, start.before(), epoch))
        .or(
            () ->
                isOlder(start.epochBefore(), block.end(), millis)
                    ? Optional.empty()
                    : searchFrames(millis, Math.max(low, start.sequence()), end))
        .or(() -> search(millis, end + 1, high, (isWhole ? block.end() : start).epochBefore()));
  }

  /** Fails if the time may lie among the lost entries. */
  private Optional<Long> searchAfter(EntriesLostException gap, long millis, long high) {
    LogStart after = startAt(gap.last() + 1);
    if (after.timestampBefore() >= millis) {
      throw gap;
    }
    return search(millis, after.sequence(), high, after.epochBefore());
  }

  private static boolean isOlder(long firstEpoch, LogStart end, long millis) {
    return firstEpoch == end.epochBefore() && end.timestampBefore() < millis;
  }

  private Optional<Long> searchFrames(long millis, long low, long high) {
    for (long next = low; next <= high; ) {
      FrameRun run = read(next);
      FrameRun older =
          run.takeWhile(frame -> frame.lastSequence() < low || frame.timestamp() < millis);
      next = older.end().sequence();
      if (older.size() < run.size() && next <= high) {
        return Optional.of(Math.max(low, next));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the first sequence from {@code from} to {@code last} of a time or earlier, or {@code
   * last + 1}. Timestamps fall only between epochs, so this reads one block of each epoch.
   */
  long firstUpTo(long millis, long from, long last) {
    for (long next = from; next <= last; ) {
      FrameRun run = read(next);
      FrameRun later =
          run.takeWhile(frame -> frame.lastSequence() < from || frame.timestamp() > millis);
      if (later.size() < run.size()) {
        return Math.clamp(later.end().sequence(), from, last + 1);
      }
      next = skipBlocksOf(run.end().epochBefore(), run.end().sequence(), last);
    }
    return last + 1;
  }

  /** Returns the first sequence from {@code from} on whose block ends in a later epoch. */
  private long skipBlocksOf(long epoch, long from, long last) {
    long low = from;
    for (long high = last + 1; low < high; ) {
      long middle = (low + high) >>> 1;
      if (blockOf(middle).end().epochBefore() > epoch) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Returns where the newest blocks up to {@code last} begin that together have these bytes. */
  public long startKeeping(long bytes, long last) {
    long start = last + 1;
    for (long kept = 0; kept < bytes && start > first(); ) {
      Block block = blockOf(start - 1);
      kept += block.length();
      start = block.start().sequence();
    }
    return Math.max(start, first());
  }

  /**
   * Checks the hash chain from the frame that has {@code from} to the last frame that ends at or
   * before {@code last}, and returns the place after that frame.
   *
   * @param progress receives the last checked sequence
   */
  public LogStart verify(long from, long last, LongConsumer progress) {
    return scan(from, last, run -> progress.accept(run.end().before()));
  }

  /** Like {@link #verify}; passes on at least one run, which may be empty. */
  LogStart scan(long from, long last, Consumer<FrameRun> consumer) {
    FrameRun run =
        read(Math.min(from, last), from == 1 ? HashChain.origin(cluster()) : null, last).from(from);
    while (run.end().before() < last) {
      consumer.accept(run);
      run = read(run.end().sequence(), run.end().hashBefore(), last).from(run.end().sequence());
    }
    run = run.upTo(last);
    consumer.accept(run);
    return run.end();
  }

  /**
   * Returns frames of which one has a sequence. If the reader continues after a known entry, checks
   * that entry's hash and fetches further blocks up to {@code last} in the background.
   */
  FrameRun read(long sequence, @Nullable Hash hashBefore, long last) {
    FrameRun run = read(sequence);
    if (hashBefore != null) {
      Block block = blockOf(sequence);
      if (!run.startAt(sequence).hashBefore().equals(hashBefore)) {
        throw new ArchiveException.Damaged(
            block.key(), "entry " + sequence + " does not continue the hash chain");
      }
      if (sequence == block.start().sequence()) {
        readAhead(block.end().sequence(), last, SPANS_AHEAD);
      }
    }
    return run;
  }

  private FrameRun read(long sequence) {
    return withBlock(sequence, blocks::get).stream()
        .filter(run -> sequence < run.end().sequence())
        .findFirst()
        .orElseThrow()
        .upTo(partOf(sequence).last);
  }

  /**
   * Fetches the blocks after that of a sequence in the background, up to {@code last}. Returns the
   * last sequence of the nearer ones.
   */
  long readAhead(long sequence, long last) {
    long near = blockOf(sequence).end().before();
    readAhead(near + 1, last, SPANS_AHEAD);
    try {
      for (int i = 0; i < NEAR_BLOCKS && near < last; i++) {
        near = Math.min(blockOf(near + 1).end().before(), partOf(near + 1).last);
      }
    } catch (ArchiveException.Damaged e) {
      LOG.debug("not read ahead; the reader may not need it: {}", e.getMessage());
    }
    return near;
  }

  private void readAhead(long sequence, long last, int spans) {
    if (spans == 0 || sequence > last) {
      return;
    }
    READ_AHEAD.execute(
        () -> {
          try {
            long end = Math.min(last, partOf(sequence).last);
            List<Block> span = indexOf(sequence).span(sequence, end, BlockCache.SPAN_BLOCKS);
            if (!span.isEmpty()) {
              readAhead(Math.min(span.getLast().end().before(), end) + 1, last, spans - 1);
              blocks.load(span);
            }
          } catch (ArchiveException e) {
            LOG.debug("not read ahead; the reader tries again: {}", e.getMessage());
          }
        });
  }

  Block blockOf(long sequence) {
    return withBlock(sequence, block -> block);
  }

  /** Lists again if the object is gone, because a pack may have replaced it. */
  private <T> T withBlock(long sequence, Function<Block, T> reader) {
    try {
      return reader.apply(indexOf(sequence).blockOf(sequence));
    } catch (EntriesLostException listedJustNow) {
      throw listedJustNow;
    } catch (ArchiveException.Damaged e) {
      partOf(sequence).listed.clear();
      return reader.apply(indexOf(sequence).blockOf(sequence));
    }
  }

  private ObjectIndex indexOf(long sequence) {
    ObjectName name = find(sequence).orElseThrow(() -> missing(sequence));
    return indexes.get(
        name,
        () ->
            ObjectIndex.decode(
                name, BlockCache.fetch(directory.store(), name.key(), 0, Envelope.MAX_BYTES)));
  }

  /** Asks for packs twice, because one may replace a tail between two listings. */
  private Optional<ObjectName> find(long sequence) {
    Part part = partOf(sequence);
    return longest(part.listed, sequence)
        .or(() -> list(part, EraDirectory.PACK, sequence))
        .or(() -> list(part, EraDirectory.TAIL, sequence))
        .or(() -> list(part, EraDirectory.PACK, sequence));
  }

  private static Optional<ObjectName> list(Part part, String kind, long sequence) {
    List<ObjectName> page =
        part.directory.objects(kind, sequence).limit(EraDirectory.PAGE).toList();
    if (part.listed.size() > MAX_NAMES) {
      part.listed.clear();
    }
    part.listed.addAll(page);
    return longest(page, sequence);
  }

  private static Optional<ObjectName> longest(Collection<ObjectName> names, long sequence) {
    return names.stream()
        .filter(name -> name.has(sequence))
        .max(Comparator.comparingLong(ObjectName::last));
  }

  Part partOf(long sequence) {
    return parts.stream().filter(part -> sequence <= part.last).findFirst().orElseThrow();
  }

  private ArchiveException missing(long sequence) {
    // the hash before the first entry is lost with that entry
    Optional<Gap> lost = acceptedGapAt(Math.max(sequence, first()));
    if (lost.isPresent()) {
      return new EntriesLostException(lost.get().first(), lost.get().last());
    }
    String message =
        "the archive has no object with entry %d in %s"
            .formatted(sequence, partOf(sequence).directory.key(""));
    for (Part part : parts) {
      long low = Math.max(sequence + 1, part.first);
      long next =
          Math.min(
              firstListed(part, EraDirectory.TAIL, low), firstListed(part, EraDirectory.PACK, low));
      if (next <= part.last && next < Long.MAX_VALUE) {
        return new ArchiveException.InGap(message, next);
      }
    }
    return new ArchiveException.Damaged(message);
  }

  /** Asks the listing for the gap's ends, because some of its objects may have come back. */
  private Optional<Gap> acceptedGapAt(long sequence) {
    Part part = partOf(sequence);
    return part.directory.accepted().stream()
        .filter(range -> range.has(sequence))
        .max(Comparator.comparingLong(range -> range.last() - range.first()))
        .stream()
        .flatMap(
            range -> {
              var near =
                  Stream.of(EraDirectory.TAIL, EraDirectory.PACK)
                      .flatMap(
                          kind ->
                              part.directory
                                  .objects(kind, range.first())
                                  .takeWhile(name -> name.first() <= range.last()));
              return Gap.in(near, range.first(), Math.min(range.last(), part.last)).stream();
            })
        .filter(gap -> gap.has(sequence))
        .findFirst();
  }

  /** Returns the first sequence from {@code low} on that an object has, or the highest long. */
  private static long firstListed(Part part, String kind, long low) {
    return part.directory
        .objects(kind, low)
        .limit(low <= part.last ? EraDirectory.PAGE : 0)
        .mapToLong(name -> Math.max(low, name.first()))
        .min()
        .orElse(Long.MAX_VALUE);
  }
}
