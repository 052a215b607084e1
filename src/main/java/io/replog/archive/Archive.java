package io.replog.archive;

import static java.util.Objects.requireNonNull;

import io.replog.core.Era;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The archive as a node uses it. The active master uploads through an {@link Archiver}. Every node
 * reads the entries before its local log; these reads block, belong on {@link #readers}, and fail
 * with an {@link ArchiveException}. Thread-safe.
 */
public final class Archive {
  /** How long a read or trim waits for the store. Common proxies give up after 60 s. */
  public static final Duration DEADLINE = Duration.ofSeconds(30);

  /** How long a node uses a floor without asking the store again. */
  public static final Duration FLOOR_MAX_AGE = Duration.ofSeconds(10);

  /** Tells an operator why a node with a read-only archive frees no disk space. */
  public static final String READ_ONLY =
      "replog.archive.read-only is true, so the master uploads, trims and compacts nothing; unless"
          + " this cluster is a drill, remove that setting";

  /** Like {@link #READ_ONLY}, for a cluster that was copied from another namespace. */
  public static final String OF_ORIGINAL =
      "the archive belongs to the cluster that this one was copied from, so the master uploads,"
          + " trims and compacts nothing; to go on here for good, stop the original, and recover"
          + " this copy";

  private static final Logger LOG = LoggerFactory.getLogger(Archive.class);
  private static final int PACK_BYTES = 8 << 20;

  private final Options options;
  private final SegmentedLog local;
  private final Supplier<NodeState> state;
  private final Executor readers;
  private final ObjectStore readStore;
  private final AtomicLong failures = new AtomicLong();
  private final BoundedCache<Opening, ArchivedLog> logs = new BoundedCache<>(1, _ -> 1);
  private final AtomicInteger endingArchivers = new AtomicInteger();
  private final AtomicLong newOrigins = new AtomicLong();
  private volatile long floorExpiresNanos = System.nanoTime();
  private volatile LongSupplier expectedFloor = () -> 0;
  private volatile LongSupplier lowestFloor = () -> 0;
  private volatile Status status;
  private volatile Runnable listener = () -> {};

  /**
   * What a cached log depends on.
   *
   * @param localFirst where the log of a read-only node begins, otherwise 0
   */
  private record Opening(EraDirectory directory, long newOrigins, long localFirst) {}

  /**
   * Where and how a master uploads.
   *
   * @param interval how long a committed entry waits for others to share its object
   * @param uploadThread runs one task at a time, in order, and is never interrupted
   */
  public record Options(
      String url, ObjectStore store, Duration interval, int packBytes, Executor uploadThread) {
    public static Options of(URI url, Duration interval) {
      return new Options(
          url.toString(),
          ObjectStore.of(url),
          interval,
          PACK_BYTES,
          Executors.newSingleThreadExecutor(
              Thread.ofPlatform().name("archive-upload").daemon(true).factory()));
    }

    /** Returns the options of a node that reads the archive, and changes no object. */
    public Options readOnly() {
      return new Options(url, store.readOnly(), interval, packBytes, uploadThread);
    }
  }

  /**
   * The state of the uploads. Only the active master knows more than the URL.
   *
   * @param lagMs how long this master has had the oldest committed entry that the archive lacks
   * @param lastError null after a success, unless the archive has a gap
   * @param gaps those that nobody has filled or accepted
   */
  public record Status(
      String url,
      @Nullable Long firstSequence,
      @Nullable Long archivedSequence,
      @Nullable Long lagMs,
      @Nullable String lastError,
      List<Gap> gaps) {
    /** Returns the status on a node; null if its cluster has no archive. */
    public static @Nullable Status of(@Nullable Archive archive, ArchiveNote note) {
      if (archive != null) {
        return archive.status();
      }
      if (!note.hasArchive()) {
        return null;
      }
      String stream = note.neededBy();
      String error =
          stream == null
              ? "this node lacks the URL of its cluster's archive, and as the master trims nothing;"
                  + " set replog.archive.url again, or to none"
              : ("the archive cannot end, because a node is absent or lacks appends of the stream"
                      + " %s; set replog.archive.url again, or delete the stream")
                  .formatted(stream);
      return new Status("", null, null, null, error, List.of());
    }

    static Status notLeading(String url) {
      return new Status(url, null, null, null, null, List.of());
    }
  }

  public Archive(Options options, SegmentedLog local, Supplier<NodeState> state) {
    this(options, local, state, DEADLINE);
  }

  Archive(Options options, SegmentedLog local, Supplier<NodeState> state, Duration deadline) {
    this(options, local, state, Deadline.forEachTask(deadline, threads(4, "archive-reader-")));
  }

  /** Creates an archive with other {@link #readers}, such as the simulator's. */
  public Archive(Options options, SegmentedLog local, Supplier<NodeState> state, Executor readers) {
    this.readers = readers;
    this.readStore = new Deadline.Store(options.store, threads(8, "archive-request-"));
    this.options = options;
    this.local = local;
    this.state = state;
    this.status =
        isReadOnly()
            ? new Status(options.url, null, null, null, READ_ONLY, List.of())
            : Status.notLeading(options.url);
  }

  /**
   * Lets the active master of a cluster begin a new archive in a store, once, without the kept
   * files that only the former archive had.
   */
  public static void allowNewArchive(ObjectStore store, UUID cluster) {
    Consent.GIVE_UP_FILES.give(store, cluster);
    Consent.BEGIN.give(store, cluster);
  }

  /** Returns whether this node must not {@link #lead} the uploads. */
  public boolean isReadOnly() {
    return options.store instanceof ReadOnlyStore;
  }

  /** See {@link ObjectStore#keepsVersions}. */
  public boolean keepsVersions() {
    return options.store.keepsVersions();
  }

  /** Returns the archiver for the master of an epoch. */
  public Archiver lead(long epoch, ArchiveNote note, KeptDirectory kept) {
    EraDirectory directory =
        new EraDirectory(
            options.store,
            requireNonNull(state.get().clusterId()),
            Era.of(epoch),
            () -> state.get().usesKeptFiles() ? Envelope.WITH_KEPT_FILES : Envelope.PLAIN);
    return new Archiver(this, options, directory, local, note, kept);
  }

  /**
   * Shows why the active master does not {@link #lead} the uploads.
   *
   * @param original the namespace and the name of the original's StatefulSet
   */
  public void leaveTo(String original) {
    LOG.warn("{} original={}", OF_ORIGINAL, original);
    String why = "%s (the original is the StatefulSet %s)".formatted(OF_ORIGINAL, original);
    publish(new Status(options.url, null, null, null, why, List.of()));
  }

  /** Returns a reader of the archive's kept files, with a cache of its own. */
  public KeptLog.Remote keptFiles() {
    return new KeptObjects(this::directoryForReads);
  }

  /** Downloads a kept file, and returns whether the store has it without damage. */
  public boolean hasIntact(Catalog.File file) {
    return new KeptObjects(this::directoryForReads).damageOf(file).isEmpty();
  }

  /** Waits for the uploads that have been started, before the process ends. */
  public void awaitUploads(Duration limit) {
    if (!CompletableFuture.supplyAsync(() -> true, options.uploadThread)
        .completeOnTimeout(false, limit.toMillis(), TimeUnit.MILLISECONDS)
        .join()) {
      LOG.warn("stopping before the last upload to the archive has ended");
    }
  }

  /** Returns whether this node may still upload for a mastership that it has lost. */
  public boolean hasLateUploads() {
    return endingArchivers.get() > 0;
  }

  public Status status() {
    return status;
  }

  /** Returns the number of failed rounds of uploads. */
  public long failures() {
    return failures.get();
  }

  /** Sets what runs on the node's thread after a change of {@link #status}. */
  public void onChange(Runnable changed) {
    listener = changed;
  }

  /**
   * Returns the threads for reads, so that a slow store delays no read of the local log. Each task
   * has the {@link #DEADLINE}.
   */
  public Executor readers() {
    return readers;
  }

  /**
   * Ties the floor to the erasures that this node knows.
   *
   * @param expected while the floor is below this sequence, every read asks the store for it
   * @param lowest readers get no earlier entry, whatever floor the store has
   */
  public void boundFloor(LongSupplier expected, LongSupplier lowest) {
    expectedFloor = expected;
    lowestFloor = lowest;
  }

  /** Returns the first sequence that the packs may serve. */
  public long floor() {
    return log().first();
  }

  /** Returns whether a pack or a tail has an entry. */
  public boolean has(long sequence) {
    return log().has(sequence);
  }

  /** Returns the first sequence that the archive or the local log has. */
  public long firstSequence() {
    return Math.min(log().first(), local.firstSequence());
  }

  /** Like {@link #firstSequence}, but after all accepted gaps. Always asks the store. */
  public long wholeFrom() {
    return Math.min(log().afterAcceptedGaps(), local.firstSequence());
  }

  /** Returns the place before {@link #firstSequence}, or after the accepted gap that hides it. */
  public LogStart start() {
    return aboveFloor(this::start);
  }

  private LogStart start(ArchivedLog log) {
    LogStart start = local.start();
    for (long first = log.first(); first < start.sequence(); ) {
      try {
        return first == 1 ? LogStart.ORIGIN : log.startAt(first);
      } catch (EntriesLostException gap) {
        first = Math.max(first, gap.last()) + 1;
      }
    }
    return start;
  }

  /** Returns the hash of an entry before the local log; empty if the next entry is trimmed. */
  public Optional<Hash> hashAt(long sequence) {
    return aboveFloor(
        log ->
            sequence + 1 < log.first()
                ? Optional.empty()
                : Optional.of(log.startAt(sequence + 1).hashBefore()));
  }

  /** Like {@link SegmentedLog#firstSince}, for both parts of the log. */
  public long firstSince(long millis) {
    long inLocal = local.firstSince(millis);
    long last = local.firstSequence() - 1;
    long found = aboveFloor(log -> log.firstSince(millis, last));
    return found <= last ? found : inLocal;
  }

  /**
   * Reads frames before the local log. Readers share the result's array and must not change it.
   *
   * @param hashBefore hash that the previous entry must have; null for any
   * @param upTo the end of a frame at or after {@code sequence}
   * @return frames of which one has the sequence, or {@link LogRead.Trimmed}
   */
  public LogRead read(long sequence, @Nullable Hash hashBefore, long upTo) {
    return aboveFloor(
        log ->
            sequence < log.first()
                ? new LogRead.Trimmed(firstSequence())
                : frames(log.read(sequence, hashBefore, upTo).upTo(upTo)));
  }

  private static LogRead frames(FrameRun run) {
    return new LogRead.Frames(
        run.bytes().slice(), run.start().sequence(), run.end().before(), run.end().hashBefore());
  }

  /** Consecutive frames of the packs, whose array nobody may change. */
  public record Packed(LogStart start, ByteBuffer frames) {}

  /**
   * Returns the last frames before a sequence, in order: about so many bytes, and none if the
   * archive has no earlier entry.
   *
   * @throws EntriesLostException if an accepted gap ends right before the sequence, unless the call
   *     passes gaps
   */
  public List<Packed> framesBefore(long sequence, int bytes, boolean passesGaps) {
    ArchivedLog log = new ArchivedLog(directoryForReads()); // with the store's own floor
    List<Packed> found = new ArrayList<>();
    long first = log.first();
    long left = bytes;
    for (long last = sequence - 1; last >= first; ) {
      try {
        FrameRun run = log.read(last, null, last).upTo(last).from(first);
        left -= run.size();
        if (left < 0 && !found.isEmpty()) {
          break;
        }
        found.add(new Packed(run.start(), run.bytes().slice()));
        last = run.start().before();
      } catch (EntriesLostException gap) {
        if (!passesGaps && found.isEmpty()) {
          throw gap;
        } else if (!passesGaps) {
          break;
        }
        last = gap.first() - 1;
      }
    }
    return found.reversed();
  }

  /**
   * Fetches the blocks after that of an entry in the background. Returns their last sequence, or
   * the highest long if the local log has all later entries.
   */
  public long readAhead(long sequence) {
    long last = local.firstSequence() - 1;
    long near =
        sequence < last
            ? aboveFloor(log -> sequence < log.first() ? sequence : log.readAhead(sequence, last))
            : last;
    return near < last ? near : Long.MAX_VALUE;
  }

  void publish(Status next) {
    if (!next.equals(status)) {
      status = next;
      listener.run();
    }
  }

  void countEnding(int change) {
    endingArchivers.addAndGet(change);
  }

  void countFailure() {
    failures.incrementAndGet();
  }

  void onFloorRaised() {
    floorExpiresNanos = System.nanoTime();
  }

  /**
   * Repeats a read that has missed an object, if the floor has risen meanwhile. A prune can delete
   * packs before this node has seen their floor, and must not look like a gap.
   */
  private <T> T aboveFloor(Function<ArchivedLog, T> read) {
    ArchivedLog log = log();
    while (true) {
      long first = log.first();
      try {
        return read.apply(log);
      } catch (EntriesLostException acceptedGap) {
        throw acceptedGap;
      } catch (ArchiveException.Damaged e) {
        log.readFloor();
        if (log.first() == first) {
          throw e;
        }
      }
    }
  }

  private ArchivedLog log() {
    EraDirectory directory = directoryForReads();
    ArchivedLog log = open(directory);
    long now = System.nanoTime();
    if (now - floorExpiresNanos >= 0) {
      if (log.hasNewOrigin()) {
        newOrigins.incrementAndGet();
        log = open(directory);
      }
      log.readFloor();
      floorExpiresNanos = now + FLOOR_MAX_AGE.toNanos();
    } else if (log.first() < expectedFloor.getAsLong()) {
      log.readFloor();
    }
    log.raiseFirst(lowestFloor.getAsLong());
    return log;
  }

  private ArchivedLog open(EraDirectory directory) {
    return logs.get(
        new Opening(directory, newOrigins.get(), isReadOnly() ? local.firstSequence() : 0),
        () ->
            new ArchivedLog(
                directory,
                isReadOnly() ? OriginSearch.ofReader(directory, local) : directory.origin()));
  }

  private EraDirectory directoryForReads() {
    long epoch = Math.max(state.get().logEpoch(), local.lastEpoch());
    return new EraDirectory(readStore, requireNonNull(state.get().clusterId()), Era.of(epoch));
  }

  /** Idle threads end, so an archive that nobody uses any more leaves none behind. */
  private static ThreadPoolExecutor threads(int count, String name) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            count,
            count,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name(name, 0).daemon(true).factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
