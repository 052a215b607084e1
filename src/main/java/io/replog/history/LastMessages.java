package io.replog.history;

import io.replog.core.Cursor;
import io.replog.core.EntryCursor;
import io.replog.core.Hash;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Finds where the last messages before a sequence begin. The log can only be read forward, so the
 * search counts the messages of ever wider ranges, from the newest to the oldest. If a range has
 * too many, it reads that range once more. Its memory does not depend on the number of messages.
 */
public final class LastMessages implements Search {
  private final WholeLog whole;
  private final SegmentedLog log;
  private final long visibleUpTo;
  private final boolean readsPacks;

  /** How many messages the newer ranges have lacked. */
  private long wanted;

  private long rangeFirst;
  private long rangeEnd;
  private long width;

  /** Reads the current range; null between two ranges. */
  private @Nullable EntryReader range;

  /** Where the log began, and its generation, when the current range was chosen. */
  private long logFirst;

  private long generation;

  /** The messages of the range that the current pass has met. */
  private long counted;

  /** How many of the range's messages are too many; 0 in the first pass. */
  private long surplus;

  private @Nullable Cursor oldest;
  private @Nullable Cursor beginning;

  /** Searches for the last messages that a client may see. */
  public LastMessages(WholeLog whole, long count, long visibleUpTo) {
    this(whole, count, visibleUpTo + 1, visibleUpTo, true);
  }

  /**
   * @param end the messages lie before this sequence
   * @param readsPacks false to stop before the entries that only the archive's packs have
   */
  LastMessages(WholeLog whole, long count, long end, long visibleUpTo, boolean readsPacks) {
    this.whole = whole;
    this.log = whole.log();
    this.wanted = count;
    this.rangeEnd = end;
    this.width = Math.min(count, end);
    this.visibleUpTo = visibleUpTo;
    this.readsPacks = readsPacks;
  }

  @Override
  public @Nullable Reach step(Reach reach) throws IOException {
    Reach needed = range == null && wanted > 0 ? beginRange(reach) : null;
    EntryReader reader = range;
    if (reader == null) {
      return needed;
    } else if (reader.readsOldData() && !reach.mayReadOld()) {
      return reader.reach();
    }
    try {
      reader.allowLongReads(reach.isLong());
      if (countBuffer(reader)) {
        reader.releaseBuffer(false);
        return reader.reach();
      }
      endPass();
    } catch (LogTruncatedException e) {
      if (log.firstSequence() == logFirst && log.generation() == generation) {
        throw e;
      }
      range = null; // a trim or a rollback has overtaken the search, which chooses the range again
    }
    return wanted == 0 ? null : Reach.SHORT;
  }

  /** Returns the first of the messages if this node knows it without a read. */
  public static OptionalLong knownStart(SegmentedLog log, long count, long visibleUpTo) {
    long start = visibleUpTo + 1 - count;
    return start >= Math.max(log.firstSequence(), log.rawRanges().onlyMessagesFrom())
        ? OptionalLong.of(start)
        : OptionalLong.empty();
  }

  /** Returns the first of the messages, or the sequence after the visible entries if none is. */
  public long start() {
    return oldest == null ? Math.max(visibleUpTo + 1, log.firstSequence()) : oldest.sequence();
  }

  /** Returns the first of the messages, or else the place before the searched entries, if known. */
  @Nullable Cursor cursor() {
    return oldest == null ? beginning : oldest;
  }

  /** A range lies in only one source, so the search needs no older source without reason. */
  private @Nullable Reach beginRange(Reach reach) {
    generation = log.generation();
    logFirst = log.firstSequence();
    long first = logFirst;
    if (rangeEnd <= first && first > 1) {
      Reach needed = whole.remoteReaders() == null ? Reach.LONG_OLD : Reach.LONG_ARCHIVE;
      if (reach != needed) {
        return needed;
      }
      first = whole.messages().keptFrom();
      if (rangeEnd <= first && readsPacks) {
        first = whole.messages().start().sequence();
      }
    }
    if (rangeEnd <= first) {
      beginning = readsPacks ? null : cursorBefore(first);
      return null;
    }
    rangeFirst = Math.max(first, rangeEnd - width);
    beginPass(0);
    return Reach.SHORT;
  }

  private void beginPass(long tooMany) {
    surplus = tooMany;
    counted = 0;
    range =
        new EntryReader(log, rangeFirst, EntryReader.BULK_READ_BYTES).through(whole).onlyMessages();
  }

  /** Returns whether the pass continues after the messages of one disk read. */
  private boolean countBuffer(EntryReader reader) throws IOException {
    do {
      EntryCursor message = reader.next(visibleUpTo);
      if (message == null) {
        return reader.nextReach() != null && reader.sequence() < rangeEnd;
      } else if (message.sequence() >= rangeEnd) {
        return false;
      } else if (counted++ == surplus) {
        oldest = new Cursor(message.sequence(), message.hashPrefix());
        if (surplus > 0) {
          return false;
        }
      }
    } while (!reader.isBufferConsumed());
    return reader.sequence() < rangeEnd;
  }

  private void endPass() {
    if (surplus == 0 && counted > wanted) {
      beginPass(counted - wanted);
      return;
    }
    wanted = surplus > 0 ? 0 : wanted - counted;
    rangeEnd = rangeFirst;
    width = Math.min(2 * width, rangeEnd);
    range = null;
  }

  private @Nullable Cursor cursorBefore(long first) {
    Hash hash = log.hashAt(first - 1).orElse(null);
    if (hash == null
        && first < logFirst
        && whole.messages().hashAt(first - 1, first) instanceof Result.Found<Hash>(Hash kept)) {
      hash = kept;
    }
    return hash == null ? null : Cursor.of(first - 1, hash);
  }
}
