package io.replog.http.read;

import static java.util.Objects.requireNonNull;

import io.replog.archive.Archive;
import io.replog.archive.EntriesLostException;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.node.api.Node;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptMessages;
import io.replog.storage.log.LogRead;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The entries before the local log: those of the archive's packs, and the messages of kept files. A
 * <i>hole</i> is a range of stream entries that has left both the log and the packs. {@link
 * ReadableLog} calls this class on threads that may block. Thread-safe.
 *
 * <p>Each method learns where the packs or the log begin before it takes the catalog, so the
 * catalog reaches that far.
 */
final class History {
  /** What a reader finds at a sequence. */
  sealed interface Found {}

  /** Frames of which one has the sequence. */
  record Frames(LogRead.Frames frames) implements Found {}

  /**
   * @param next the first entry after the hole
   */
  record Hole(long next) implements Found {}

  /** Messages may be gone here, so no reader may pass. */
  record Missing(Problem problem) implements Found {}

  private final Node node;

  History(Node node) {
    this.node = node;
  }

  /** Returns whether kept files decide about entries before the log. Does not block. */
  boolean isCompacted() {
    return node.kept().isExpected();
  }

  /**
   * @param hashBefore hash that the previous entry must have; null for any
   * @param isCommitted whether the previous entry is known to be committed
   * @param upTo the end of a frame at or after {@code sequence}
   */
  Found read(long sequence, @Nullable Hash hashBefore, boolean isCommitted, long upTo) {
    Hash unconfirmed = isCommitted ? null : hashBefore;
    Optional<KeptFile.Run> local = fromDisk(kept -> kept.runWith(sequence));
    if (local.isPresent()) {
      return after(unconfirmed, sequence, new Frames(local.get().frames()));
    }
    long wholeFrom;
    try {
      LogRead packed = readPacks(sequence, hashBefore, upTo);
      if (packed instanceof LogRead.Frames frames) {
        return new Frames(frames);
      }
      wholeFrom = ((LogRead.Trimmed) packed).firstSequence();
    } catch (EntriesLostException gap) {
      wholeFrom = afterCoveredGap(gap, sequence);
    }
    Found found = readKept(sequence, wholeFrom);
    return found instanceof Missing ? found : after(unconfirmed, sequence, found);
  }

  /** See {@link Archive#read}. Without an archive, every entry before the local log is trimmed. */
  LogRead readPacks(long sequence, @Nullable Hash hashBefore, long upTo) {
    Archive archive = node.archive();
    return archive == null
        ? new LogRead.Trimmed(node.log().firstSequence())
        : archive.read(sequence, hashBefore, upTo);
  }

  /** Returns the sequence if a reader can begin there, and throws the response otherwise. */
  long require(long sequence, boolean isSparse) {
    Found found = read(sequence, null, true, Long.MAX_VALUE);
    if (found instanceof Missing(Problem problem)) {
      throw new ProblemException(problem);
    } else if (found instanceof Hole(long next) && !isSparse) {
      throw new ProblemException(inHole(sequence, next));
    }
    return sequence;
  }

  /** Returns {@code last}, or throws the response for a list that would run into a hole. */
  long requireNoHole(long from, long last) {
    long end = Math.min(last + 1, node.log().firstSequence());
    if (fromDisk(kept -> Optional.of(kept.afterRun(from, end))).orElse(from) >= end) {
      return last;
    }
    long wholeFrom = Math.min(end, wholeFrom());
    long hole = from < wholeFrom ? kept(kept -> kept.afterRun(from, wholeFrom), from) : from;
    if (hole >= wholeFrom) {
      return last;
    }
    var _ = require(from, false);
    String detail =
        "compaction has removed entry %d, which belonged to a stream; read up to it with limit=%d, or pass over such entries with sparse=true (--sparse)"
            .formatted(hole, hole - from);
    throw new ProblemException(
        unlessArchived(new Problem(Problem.Kind.COMPACTED, detail).with("limit", hole - from)));
  }

  /**
   * @param wanted the entry that the client has asked for, which a problem names
   */
  Hash hashAt(long sequence, long wanted) {
    Archive archive = node.archive();
    Optional<Hash> hash = fromDisk(kept -> kept.hashAt(sequence));
    long wholeFrom;
    try {
      hash = hash.or(() -> archive == null ? Optional.empty() : archive.hashAt(sequence));
      if (hash.isPresent()) {
        return hash.get();
      }
      wholeFrom = wholeFrom();
    } catch (EntriesLostException gap) {
      wholeFrom = afterCoveredGap(gap, sequence);
    }
    hash = kept(kept -> kept.hashAt(sequence), Optional.<Hash>empty());
    if (hash.isPresent()) {
      return hash.get();
    }
    throw new ProblemException(
        switch (readKept(wanted, wholeFrom)) {
          case Missing(Problem problem) -> problem;
          case Hole(long next) -> inHole(wanted, next);
          case Frames _ -> throw new IllegalStateException("no hash before message " + wanted);
        });
  }

  /** Returns the first entry that this node serves. */
  long firstSequence() {
    long wholeFrom = wholeFrom();
    return kept(kept -> kept.next(1, wholeFrom), wholeFrom);
  }

  /** Returns the oldest local kept message, or else the beginning of the log. */
  long firstLocalSequence() {
    long first = node.log().firstSequence();
    return kept(kept -> kept.next(kept.catalog().localFrom(), first), first);
  }

  /**
   * Returns the start of a read of the last entries. A sparse read does not count those in holes.
   *
   * @param sequence the start in a log that has all its entries; may be negative
   */
  long startOfLast(long sequence, boolean isSparse) {
    if (!isSparse && fromDisk(kept -> kept.runWith(sequence)).isPresent()) {
      return sequence;
    }
    long wholeFrom = wholeFrom();
    if (sequence >= wholeFrom) {
      return sequence;
    }
    return isSparse
        ? kept(kept -> kept.startOfLast(wholeFrom - Math.max(0, sequence), wholeFrom), wholeFrom)
        : Math.max(sequence, firstSequence());
  }

  /** Returns the place after the trimmed entries, unless the query's time needs one of them. */
  LogStart startSince(ReadQuery query) {
    LogStart whole = wholeStart();
    return query.beginsBefore(whole) ? requireSince(query, whole, node.kept().catalog()) : whole;
  }

  /** Returns whether an entry before a start may have the query's time. Clocks can fall back. */
  boolean mayBeginBefore(ReadQuery query, LogStart start) {
    long since = requireNonNull(query.since());
    Catalog catalog = node.kept().published();
    return query.beginsBefore(start)
        || (catalog != null
            && catalog.files().stream()
                .anyMatch(file -> file.first() < start.sequence() && file.maxMillis() >= since));
  }

  /** Finds the first sequence of the query's time. */
  long firstSince(ReadQuery query) {
    long since = requireNonNull(query.since());
    Archive archive = node.archive();
    long found = archive == null ? node.log().firstSince(since) : archive.firstSince(since);
    LogStart whole = isCompacted() ? wholeStart() : LogStart.ORIGIN;
    return mayBeginBefore(query, whole)
        ? kept(kept -> firstSince(query, whole, found, kept), found)
        : found;
  }

  /** Returns the response for an entry before the first one that this node serves. */
  Problem missing(long sequence, long first) {
    return unlessArchived(Problem.trimmed(sequence, first));
  }

  /** Returns the response for an entry in the hole that ends before {@code next}. */
  Problem inHole(long sequence, long next) {
    long first = notPastKeptEntries(sequence, next);
    String detail =
        "compaction has removed entry %d, which belonged to a stream; continue with entry %d, or pass over such entries with from=%d and sparse=true (--sparse)"
            .formatted(sequence, next, sequence);
    return unlessArchived(new Problem(Problem.Kind.TRIMMED, detail).with("firstSequence", first));
  }

  /** No file has the timestamps of a hole, so one before the first match may have matches too. */
  private long firstSince(ReadQuery query, LogStart whole, long inWhole, KeptMessages kept) {
    long from = requireSince(query, whole, kept.catalog()).sequence();
    long found = kept.firstSince(requireNonNull(query.since()), from, whole.sequence());
    if (found == whole.sequence() && !query.beginsBefore(whole)) {
      return inWhole;
    }
    return query.isSparse() || found == from ? found : require(found - 1, false) + 1;
  }

  private LogStart requireSince(ReadQuery query, LogStart whole, @Nullable Catalog catalog) {
    LogStart start =
        catalog != null && catalog.messagesFrom().sequence() < whole.sequence()
            ? catalog.messagesFrom()
            : whole;
    if (query.beginsBefore(start)) {
      String detail =
          "entries up to %s have been trimmed; the log begins with entry %d"
              .formatted(Instant.ofEpochMilli(start.timestampBefore()), start.sequence());
      Problem trimmed = new Problem(Problem.Kind.TRIMMED, detail);
      throw new ProblemException(unlessArchived(trimmed.with("firstSequence", start.sequence())));
    }
    return start;
  }

  private Found readKept(long sequence, long wholeFrom) {
    return node.kept()
        .messages(true, kept -> Optional.of(readKept(sequence, wholeFrom, kept)))
        .orElseGet(() -> new Missing(missing(sequence, wholeFrom)));
  }

  private Found readKept(long sequence, long wholeFrom, KeptMessages kept) {
    Optional<KeptFile.Run> run = kept.runWith(sequence);
    if (run.isPresent()) {
      return new Frames(run.get().frames());
    }
    long next = kept.next(sequence, wholeFrom);
    return sequence < kept.from() || lacksArchive()
        ? new Missing(missing(sequence, notPastKeptEntries(sequence, next)))
        : new Hole(next);
  }

  /** A step can overtake a reader whose last entry has been rolled back. */
  private Found after(@Nullable Hash hashBefore, long sequence, Found found) {
    try {
      return hashBefore == null || hashBefore.equals(hashAt(sequence - 1, sequence))
          ? found
          : new Missing(LogTruncatedException.rolledBack(sequence).problem());
    } catch (ProblemException unknown) {
      return new Missing(unknown.problem());
    }
  }

  /** An export of release 0.3.0 begins where the 410 for entry 1 sends it. */
  private long notPastKeptEntries(long sequence, long next) {
    long first = node.kept().firstSequence();
    return sequence < first ? Math.min(first, next) : next;
  }

  /** An accepted gap of the packs must not lead a reader past the messages of kept files. */
  private long afterCoveredGap(EntriesLostException gap, long sequence) {
    long end = Math.min(gap.last() + 1, node.log().firstSequence());
    if (sequence >= end || kept(KeptMessages::from, end) >= end) {
      throw gap;
    }
    return end;
  }

  /** Spares a request to the archive. After a failure, the caller's read of all files decides. */
  private <T> Optional<T> fromDisk(Function<KeptMessages, Optional<T>> read) {
    try {
      return node.archive() == null ? Optional.empty() : node.kept().messages(false, read);
    } catch (KeptFileException notHere) {
      return Optional.empty();
    }
  }

  private <T> T kept(Function<KeptMessages, T> read, T withoutCatalog) {
    return node.kept().messages(true, kept -> Optional.of(read.apply(kept))).orElse(withoutCatalog);
  }

  /** Returns the sequence from which the packs and the log have every entry. */
  private long wholeFrom() {
    Archive archive = node.archive();
    return archive == null ? node.log().firstSequence() : archive.firstSequence();
  }

  private LogStart wholeStart() {
    Archive archive = node.archive();
    return archive == null ? node.log().start() : archive.start();
  }

  private boolean lacksArchive() {
    return node.archive() == null && node.archiveNote().hasArchive();
  }

  /** A node that lacks the archive of its cluster cannot know what has been trimmed. */
  private Problem unlessArchived(Problem trimmed) {
    return lacksArchive()
        ? new Problem(
            Problem.Kind.ARCHIVE_UNAVAILABLE,
            "this node's log begins with entry %d, and it lacks replog.archive.url to read earlier entries from the cluster's archive"
                .formatted(node.log().firstSequence()))
        : trimmed;
  }
}
