package io.replog.history;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.EntriesLostException;
import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.history.Result.Found;
import io.replog.history.Result.GivenUp;
import io.replog.history.Result.Hole;
import io.replog.history.Result.Unavailable;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.KeptMessages;
import io.replog.storage.kept.KeptMessages.Copies;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.RawRanges;
import io.replog.storage.log.SegmentedLog;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The entries before the segments, for a reader that follows the log in order. Such a reader needs
 * frames: the archive's packs have those of all entries, and kept files those of messages. So a
 * read tries the kept files on the nodes, the packs, and then the kept files in the archive. A
 * <i>hole</i> is a range of stream entries that has left both the segments and the packs.
 *
 * <p>Each method learns where the packs or the segments begin before it takes the catalog, so the
 * catalog reaches that far. All but {@link #mayBeginBefore} block, and throw {@link
 * KeptFileException} or {@link ArchiveException} if a source fails. Thread-safe.
 */
public final class MessageHistory {
  private final WholeLog whole;
  private final HistoryStart beginning;
  private final SegmentedLog log;
  private final KeptLog files;

  MessageHistory(WholeLog whole, SegmentedLog log, KeptLog files) {
    this.whole = whole;
    this.beginning = whole.start();
    this.log = log;
    this.files = files;
  }

  /** Returns frames of which one has the sequence. */
  public Result<LogRead.Frames> read(long sequence) {
    return read(sequence, null, true, Long.MAX_VALUE);
  }

  /**
   * Like {@link #read(long)}, for a reader that has read the previous entry.
   *
   * @param hashBefore hash that the previous entry must have; null for any
   * @param isCommitted whether the previous entry is known to be committed
   * @param upTo the end of a frame at or after {@code sequence}
   */
  public Result<LogRead.Frames> read(
      long sequence, @Nullable Hash hashBefore, boolean isCommitted, long upTo) {
    Hash unconfirmed = isCommitted ? null : hashBefore;
    Optional<KeptFile.Run> local = fromNodes(kept -> kept.runWith(sequence));
    if (local.isPresent()) {
      return after(unconfirmed, sequence, new Found<>(local.get().frames()));
    }
    Archive archive = beginning.archive();
    long wholeFrom;
    try {
      LogRead packed =
          archive == null
              ? new LogRead.Trimmed(log.firstSequence())
              : archive.read(sequence, hashBefore, upTo);
      if (packed instanceof LogRead.Frames frames) {
        return new Found<>(frames);
      }
      wholeFrom = ((LogRead.Trimmed) packed).firstSequence();
    } catch (EntriesLostException gap) {
      wholeFrom = afterCoveredGap(gap, sequence);
    }
    Result<LogRead.Frames> result = readKept(sequence, wholeFrom);
    return result instanceof Found || result instanceof Hole
        ? after(unconfirmed, sequence, result)
        : result;
  }

  /**
   * Like {@link #read(long, Hash, boolean, long)}, for a reader that skips the entries of streams.
   * What the kept files on the nodes lack is a hole for this reader, even if the packs have it. So
   * are the given-up entries after the last given-up message.
   */
  public Result<LogRead.Frames> readMessages(
      long sequence, @Nullable Hash hashBefore, boolean isCommitted, long upTo) {
    long end = log.firstSequence();
    RawRanges.Range raw = log.rawRanges().at(sequence);
    long next =
        raw != null
            ? Math.min(raw.last() + 1, end)
            : fromNodes(
                    kept ->
                        Optional.of(sequence < kept.from() ? sequence : kept.next(sequence, end)))
                .orElse(sequence);
    boolean isChecked =
        isCommitted || hashBefore == null || hashBefore.equals(rememberedHash(sequence - 1));
    Result<LogRead.Frames> result =
        next > sequence
            ? after(isChecked ? null : hashBefore, sequence, new Hole<>(sequence, next))
            : read(sequence, hashBefore, isCommitted, upTo);
    if (result instanceof GivenUp && isChecked) {
      ServedCatalog catalog = files.published();
      return catalog != null
              && catalog.lastGivenUpMessage().sequence() < sequence
              && sequence < catalog.messagesFrom().sequence()
          ? new Hole<>(sequence, Math.min(catalog.messagesFrom().sequence(), log.firstSequence()))
          : result;
    }
    boolean isUnchecked =
        result instanceof GivenUp || (result instanceof Hole<?> found && !found.mayPass());
    return isUnchecked
            && hashBefore != null
            && !isChecked
            && missesNoMessageAfter(Cursor.of(sequence - 1, hashBefore))
        ? readMessages(sequence, null, true, upTo)
        : result;
  }

  /** Finds the sequence if a reader of messages can begin there, or else what stops it. */
  public Result<Long> startOfMessages(long sequence) {
    RawRanges.Range raw = log.rawRanges().at(sequence);
    long unknown = raw == null ? sequence : raw.last() + 1;
    if (unknown >= log.firstSequence()) {
      return new Found<>(sequence);
    }
    Result<LogRead.Frames> result = readMessages(unknown, null, true, Long.MAX_VALUE);
    return result instanceof Hole ? new Found<>(sequence) : result.then(_ -> new Found<>(sequence));
  }

  /**
   * Returns whether a reader of messages may continue after a cursor for which {@link #hashAt}
   * finds no hash. Such a cursor may be of a rolled-back entry, so the reader may continue only if
   * it then gets every message that this node still serves.
   */
  public boolean missesNoMessageAfter(Cursor cursor) {
    long next = cursor.sequence() + 1;
    Hash remembered = rememberedHash(cursor.sequence());
    if (remembered != null) {
      return cursor.isOf(remembered);
    }
    return log.truncationOf(cursor).isEmpty()
        && next <= firstSequence()
        && startOfMessages(next) instanceof Found
        && !differsFromLastGivenUp(cursor);
  }

  /**
   * Returns the hash of an entry before the segments if raw entries follow it and this node still
   * has it in memory; otherwise null. Does not block.
   */
  public @Nullable Hash rememberedHash(long sequence) {
    RawRanges.Range raw = sequence < log.firstSequence() ? log.rawRanges().at(sequence + 1) : null;
    return raw != null && raw.first() == sequence + 1 ? raw.hashBefore() : null;
  }

  /** Finds {@code last} if a reader gets there, and otherwise returns what stops it first. */
  public Result<Long> withoutHole(long from, long last) {
    long end = Math.min(last + 1, log.firstSequence());
    if (fromNodes(kept -> Optional.of(kept.afterRun(from, end))).orElse(from) >= end) {
      return new Found<>(last);
    }
    long wholeFrom = Math.min(end, beginning.wholeFrom());
    long hole = from < wholeFrom ? kept(kept -> kept.afterRun(from, wholeFrom), from) : from;
    return hole >= wholeFrom
        ? new Found<>(last)
        : read(from).then(_ -> beginning.unlessArchived(new Hole<Long>(hole, hole + 1)));
  }

  /**
   * Finds the hash of an entry.
   *
   * @param wanted the entry that the client has asked for, which any other result names
   */
  public Result<Hash> hashAt(long sequence, long wanted) {
    Archive archive = beginning.archive();
    Optional<Hash> hash = fromNodes(kept -> kept.hashAt(sequence));
    long wholeFrom;
    try {
      hash = hash.or(() -> archive == null ? Optional.empty() : archive.hashAt(sequence));
      if (hash.isPresent()) {
        return new Found<>(hash.get());
      }
      wholeFrom = beginning.wholeFrom();
    } catch (EntriesLostException gap) {
      wholeFrom = afterCoveredGap(gap, sequence);
    }
    hash = kept(kept -> kept.hashAt(sequence), Optional.<Hash>empty());
    if (hash.isEmpty() && sequence == 0 && keptFrom() == 1) {
      hash = Optional.ofNullable(whole.origin()); // no catalog has it
    }
    if (hash.isPresent()) {
      return new Found<>(hash.get());
    }
    return readKept(wanted, wholeFrom)
        .then(
            _ -> {
              throw new IllegalStateException("no hash before message " + wanted);
            });
  }

  /** Returns the first entry that this node serves. */
  public long firstSequence() {
    long wholeFrom = beginning.wholeFrom();
    beginning.requireCertain(1);
    return kept(kept -> kept.next(1, wholeFrom), wholeFrom);
  }

  /** Returns the sequence from which kept files and the segments have every message. */
  long keptFrom() {
    long first = log.firstSequence();
    return Math.min(first, kept(KeptMessages::from, first));
  }

  /** Returns the oldest local kept message, or else the beginning of the segments. */
  public long firstLocalSequence() {
    long first = log.firstSequence();
    return kept(kept -> kept.next(kept.catalog().localFrom(), first), first);
  }

  /**
   * Returns the start of a read of the last entries. A sparse read does not count those in holes.
   *
   * @param sequence the start in a log that has all its entries; may be negative
   */
  public long startOfLast(long sequence, boolean isSparse) {
    if (!isSparse && fromNodes(kept -> kept.runWith(sequence)).isPresent()) {
      return sequence;
    }
    long wholeFrom = beginning.wholeFrom();
    if (sequence >= wholeFrom) {
      return sequence;
    }
    beginning.requireCertain(1);
    return isSparse
        ? kept(kept -> kept.startOfLast(wholeFrom - Math.max(0, sequence), wholeFrom), wholeFrom)
        : Math.max(sequence, firstSequence());
  }

  /** Returns the place after the entries that are given up. */
  public LogStart start() {
    LogStart packed = beginning.wholeStart();
    beginning.requireCertain(1);
    return startOf(packed, files.catalog());
  }

  /** Finds a place before all entries of a time or later, unless one of them is given up. */
  public Result<LogStart> startSince(long millis) {
    LogStart packed = beginning.wholeStart();
    if (!isBefore(millis, packed)) {
      return new Found<>(packed);
    }
    beginning.requireCertain(1);
    return startSince(millis, packed, files.catalog());
  }

  /** Returns whether an entry before a start may have this time or a later one. Clocks can jump. */
  public boolean mayBeginBefore(long millis, LogStart start) {
    ServedCatalog catalog = files.published();
    return isBefore(millis, start)
        || (catalog != null
            && catalog.files().stream()
                .anyMatch(file -> file.first() < start.sequence() && file.maxMillis() >= millis));
  }

  /** Finds the first sequence of a time or later. */
  public Result<Long> firstSince(long millis, boolean isSparse) {
    Archive archive = beginning.archive();
    Result<Long> inWhole =
        new Found<>(archive == null ? log.firstSince(millis) : archive.firstSince(millis));
    LogStart packed = whole.isCompacted() ? beginning.wholeStart() : LogStart.ORIGIN;
    if (!mayBeginBefore(millis, packed)) {
      return inWhole;
    }
    beginning.requireCertain(1);
    return kept(kept -> firstSince(millis, isSparse, packed, inWhole, kept), inWhole);
  }

  /** Returns where a client continues. It must not skip the entries of kept files. */
  public long notPastKeptEntries(long sequence, long next) {
    long first = files.firstSequence();
    return sequence < first ? Math.min(first, next) : next;
  }

  /** No file has the timestamps of a hole, so one before the first match may have matches too. */
  private Result<Long> firstSince(
      long millis, boolean isSparse, LogStart packed, Result<Long> inWhole, KeptMessages kept) {
    return startSince(millis, packed, kept.catalog())
        .then(
            start -> {
              long found = kept.firstSince(millis, start.sequence(), packed.sequence());
              if (found == packed.sequence() && !isBefore(millis, packed)) {
                return inWhole;
              }
              return isSparse || found == start.sequence()
                  ? new Found<>(found)
                  : read(found - 1).then(_ -> new Found<>(found));
            });
  }

  private Result<LogStart> startSince(
      long millis, LogStart packed, @Nullable ServedCatalog catalog) {
    LogStart start = startOf(packed, catalog);
    return isBefore(millis, start)
        ? whole.missing(start.before(), start.sequence())
        : new Found<>(start);
  }

  private static LogStart startOf(LogStart packed, @Nullable ServedCatalog catalog) {
    return catalog != null && catalog.messagesFrom().sequence() < packed.sequence()
        ? catalog.messagesFrom()
        : packed;
  }

  private static boolean isBefore(long millis, LogStart start) {
    return start.sequence() > 1 && millis <= start.timestampBefore();
  }

  private boolean differsFromLastGivenUp(Cursor cursor) {
    if (cursor.sequence() == 0) {
      Hash origin = whole.origin(); // no catalog has it
      return origin != null && !cursor.isOf(origin);
    }
    ServedCatalog catalog = files.published();
    Cursor last = catalog == null ? cursor : catalog.lastGivenUpMessage();
    return last.sequence() == cursor.sequence() && last.hashPrefix() != 0 && !last.equals(cursor);
  }

  private Result<LogRead.Frames> readKept(long sequence, long wholeFrom) {
    beginning.requireCertain(sequence);
    return files
        .messages(Copies.ALL, kept -> Optional.of(readKept(sequence, wholeFrom, kept)))
        .orElseGet(() -> whole.missing(sequence, wholeFrom));
  }

  private Result<LogRead.Frames> readKept(long sequence, long wholeFrom, KeptMessages kept) {
    Optional<KeptFile.Run> run = kept.runWith(sequence);
    if (run.isPresent()) {
      return new Found<>(run.get().frames());
    }
    long next = kept.next(sequence, wholeFrom);
    return beginning.unlessArchived(
        sequence < kept.from()
            ? new GivenUp<>(sequence, notPastKeptEntries(sequence, next))
            : new Hole<>(sequence, next));
  }

  /** A step can overtake a reader whose last entry has been rolled back. */
  private Result<LogRead.Frames> after(
      @Nullable Hash hashBefore, long sequence, Result<LogRead.Frames> result) {
    if (hashBefore == null) {
      return result;
    }
    Result<Hash> known = hashAt(sequence - 1, sequence);
    if (known instanceof Hole<Hash> hole) {
      return new Hole<>(sequence, hole.next(), false);
    }
    return known.then(
        hash ->
            hash.equals(hashBefore)
                ? result
                : new Unavailable<>(new RolledBackException(sequence)));
  }

  /** An accepted gap of the packs must not lead a reader past the messages of kept files. */
  private long afterCoveredGap(EntriesLostException gap, long sequence) {
    long end = Math.min(gap.last() + 1, log.firstSequence());
    if (sequence >= end || kept(KeptMessages::from, end) >= end) {
      throw gap;
    }
    return end;
  }

  /** Spares a request to the archive. After a failure, the caller's read of all files decides. */
  private <T> Optional<T> fromNodes(Function<KeptMessages, Optional<T>> read) {
    try {
      return beginning.archive() == null ? Optional.empty() : files.messages(Copies.NODES, read);
    } catch (KeptFileException notHere) {
      return Optional.empty();
    }
  }

  private <T> T kept(Function<KeptMessages, T> read, T withoutCatalog) {
    return files.messages(Copies.ALL, kept -> Optional.of(read.apply(kept))).orElse(withoutCatalog);
  }
}
