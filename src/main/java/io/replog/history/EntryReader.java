package io.replog.history;

import io.replog.core.Cursor;
import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.core.Hash;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.RawRanges;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries of the log from disk, one after the other. Buffers the result of one disk read. A
 * response frees that buffer between two chunks if memory is short; the reader then reads the log
 * again and checks that it has not been truncated in between. One thread at a time may use a
 * reader.
 *
 * <p>A reader of {@link #onlyMessages} skips the entries of streams. Compaction forgets their
 * hashes, so its {@link #position} stays at the last message. If skipped entries are rolled back,
 * messages may take their place, so the reader returns to that position after every truncation. It
 * does not read the entries that {@link RawRanges} knows.
 */
public final class EntryReader {
  /** Bytes per disk read for a list of entries. */
  public static final int BULK_READ_BYTES = EntryLookup.SHORT_FRAME_BYTES;

  /** Bytes per disk read for a single entry. */
  public static final int SINGLE_READ_BYTES = 4 << 10;

  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final SegmentedLog log;
  private final int readBytes;
  private final EntryCursor entries = new EntryCursor();
  private LogCursor cursor;

  /** Sequence of the next entry. */
  private long sequence;

  /**
   * Hash of the entry before {@link #sequence}, if the buffer was released and that entry must be
   * found again; otherwise null.
   */
  private @Nullable Hash expectedHash;

  /** True if {@link #hashPrefix} is that of the entry before {@link #sequence}. */
  private boolean hasHashPrefix;

  private int hashPrefix;
  private long notBeforeMillis;
  private long bytesRead;
  private int maxFrameBytes = Integer.MAX_VALUE;
  private boolean needsLongRead;
  private @Nullable WholeLog whole;
  private boolean isInHistory;
  private boolean mayReadHistory;
  private boolean isSparse;

  /** The entry after the last frames from the history, which no rollback can have replaced. */
  private long afterHistory;

  private boolean isOnlyMessages;

  /** The entry after the last message, or else the first one that the client has asked for. */
  private long firstSkipped;

  /** Hash of the entry before {@link #firstSkipped}; null if the client named a sequence. */
  private @Nullable Hash hashBeforeSkipped;

  /** The {@link #position} of a reader of messages. */
  private @Nullable Cursor lastMessage;

  /**
   * Where the buffer has the hash of the last message; -1 once {@link #hashBeforeSkipped} and
   * {@link #lastMessage} have it. A list so allocates nothing for each message.
   */
  private int messageHashAt = -1;

  /** The log's generation before the last read that has succeeded; -1 before the first one. */
  private long generation = -1;

  private boolean hidesRawText;

  private boolean isPaused;

  /** True if {@link #toNextMessage} has found an entry that {@link #next} has yet to return. */
  private boolean hasFoundMessage;

  /**
   * @param from sequence of the first entry
   * @param readBytes bytes per disk read; a longer frame is read whole
   */
  public EntryReader(SegmentedLog log, long from, int readBytes) {
    this.log = log;
    this.readBytes = readBytes;
    cursor = log.cursor(from);
    sequence = from;
    firstSkipped = from;
  }

  /**
   * Returns a reader that continues after an entry.
   *
   * @param last sequence of the last entry that the client has read
   * @param hash hash of that entry; reads fail with {@link LogTruncatedException} if the log no
   *     longer contains it
   */
  public static EntryReader after(SegmentedLog log, long last, Hash hash, int readBytes) {
    EntryReader entries = new EntryReader(log, last + 1, readBytes);
    entries.cursor.expectPreviousHash(hash);
    entries.hashPrefix = Cursor.of(last, hash).hashPrefix();
    entries.hasHashPrefix = true;
    entries.hashBeforeSkipped = hash;
    entries.lastMessage = Cursor.of(last, hash);
    return entries;
  }

  /**
   * Returns the position after the current entry. Before the first {@link #next}, that is the
   * position before the first entry. A reader of messages that began at a sequence has none until
   * its first message, or until a {@link CursorSearch}.
   *
   * @param visibleUpTo last sequence that the client may see
   * @return null if no entry was read and the log has no visible entry before the first one
   */
  public @Nullable Cursor position(long visibleUpTo) {
    if (isOnlyMessages) {
      rememberMessage();
      return lastMessage;
    }
    long last = sequence - 1;
    if (hasHashPrefix) {
      return new Cursor(last, hashPrefix);
    }
    return last > visibleUpTo
        ? null
        : log.hashAt(last).map(hash -> Cursor.of(last, hash)).orElse(null);
  }

  /**
   * Makes this reader take the entries before the local log from the {@link MessageHistory}. Such a
   * read counts as a long read, and belongs on {@link #executor}.
   */
  public EntryReader through(WholeLog wholeLog) {
    whole = wholeLog;
    return this;
  }

  /** Sets whether the reader passes over the holes of a compacted log. */
  public EntryReader sparse(boolean passesHoles) {
    isSparse = passesHoles;
    return this;
  }

  /** Makes the reader skip the entries of streams and of compaction, and pass over holes. */
  public EntryReader onlyMessages() {
    isOnlyMessages = true;
    return sparse(true);
  }

  /** Sets whether the client gets the entries of streams and of compaction without their text. */
  public EntryReader hidingRawText(boolean hides) {
    hidesRawText = hides;
    return this;
  }

  public boolean hidesRawText() {
    return hidesRawText;
  }

  /** Returns the {@link WholeLog#remoteReaders} while the reader is in the history, else null. */
  public @Nullable Executor executor() {
    return isInHistory && whole != null ? whole.remoteReaders() : null;
  }

  /** Returns whether the next read belongs on the threads for {@linkplain Reach old data}. */
  public boolean readsOldData() {
    return isInHistory || log.isOld(sequence());
  }

  /** Skips the entries before the first one whose timestamp is at least {@code millis}. */
  public void skipUntil(long millis) {
    notBeforeMillis = millis;
  }

  /** Returns the sequence of the next entry. */
  public long sequence() {
    return hasFoundMessage ? sequence - 1 : sequence;
  }

  /** Returns how many bytes were read from the log so far. */
  public long bytesRead() {
    return bytesRead;
  }

  /** Allows or forbids reads of frames that are longer than {@link #BULK_READ_BYTES}. */
  public void allowLongReads(boolean allowed) {
    maxFrameBytes = allowed ? Integer.MAX_VALUE : BULK_READ_BYTES;
    mayReadHistory = allowed && isInHistory;
  }

  /** Returns whether the last call returned null because it may not read a long frame. */
  public boolean needsLongRead() {
    return needsLongRead;
  }

  /**
   * Returns whether the last call returned null because it has skipped the rest of its buffer. The
   * log may have further messages.
   */
  public boolean isPaused() {
    return isPaused;
  }

  /** Returns the size of the buffer, in bytes. */
  public int bufferedBytes() {
    return entries.bytes().length;
  }

  /** Returns whether the next entry needs another disk read. */
  public boolean isBufferConsumed() {
    return entries.isAtEnd();
  }

  /**
   * Frees the buffer. The next call reads the log again where necessary.
   *
   * @param needsCurrent true if the caller still needs the current entry
   */
  public void releaseBuffer(boolean needsCurrent) {
    if (expectedHash == null && (needsCurrent || !entries.isAtEnd())) {
      expectedHash = Hash.read(ByteBuffer.wrap(entries.bytes(), entries.hashAt(), Hash.BYTES));
    }
    fill(EMPTY);
  }

  /**
   * Returns the entry that the last {@link #next} returned.
   *
   * @param visibleUpTo at least the value that was passed to {@link #next}
   * @return null if {@link #needsLongRead}
   */
  public @Nullable EntryCursor current(long visibleUpTo) throws IOException {
    return restorePosition(visibleUpTo) ? entries : null;
  }

  /**
   * Moves to the next entry. Checks the log even if it has no further visible entry, so that the
   * caller notices a truncation at once.
   *
   * @param visibleUpTo last sequence that the client may see; the last entry of an append
   * @return the entry, valid until the next call; null if the log has no further visible entry yet
   *     or {@link #needsLongRead} or {@link #isPaused}
   * @throws LogTruncatedException if an entry that was read before has been truncated, or the next
   *     entry has been trimmed
   */
  public @Nullable EntryCursor next(long visibleUpTo) throws IOException {
    isPaused = false;
    if (!restorePosition(visibleUpTo)) {
      return null;
    }
    if (hasFoundMessage) {
      hasFoundMessage = false;
      return entries;
    }
    long before = sequence;
    do {
      while (advance()) {
        if (entries.sequence() >= sequence) {
          sequence = entries.sequence() + 1;
          hashPrefix = entries.hashPrefix();
          hasHashPrefix = true;
          if ((!isOnlyMessages || noteMessage()) && entries.timestamp() >= notBeforeMillis) {
            notBeforeMillis = 0;
            return entries;
          }
        }
      }
      isPaused = isOnlyMessages && sequence != before;
      if (isPaused && sequence > firstSkipped) {
        rememberMessage();
        log.rawRanges()
            .note(new RawRanges.Range(firstSkipped, sequence - 1, hashBeforeSkipped), generation);
      }
    } while (!isPaused && read(visibleUpTo));
    return null;
  }

  /** Returns a search that ends before the next message, or after the last visible entry. */
  public Search toNextMessage(long visibleUpTo) {
    return reach -> {
      if (readsOldData() && !reach.mayReadOld()) {
        return reach();
      }
      allowLongReads(reach.isLong());
      hasFoundMessage = hasFoundMessage || next(visibleUpTo) != null;
      releaseBuffer(hasFoundMessage);
      return nextReach();
    };
  }

  /**
   * Returns whether the next entry is known to be a message to show, so that it needs no search.
   */
  public boolean isBeforeMessage(long visibleUpTo) {
    return notBeforeMillis == 0
        && sequence == firstSkipped
        && sequence <= visibleUpTo
        && sequence >= Math.max(log.firstSequence(), log.rawRanges().onlyMessagesFrom());
  }

  /** Returns whether {@link #toNextMessage} has ended before a message. */
  public boolean hasFoundMessage() {
    return hasFoundMessage;
  }

  /** Returns what the next call has to read if the last one was cut short, and otherwise null. */
  @Nullable Reach nextReach() {
    return isPaused || needsLongRead ? reach() : null;
  }

  /** Returns what the next read probably needs. */
  Reach reach() {
    if (executor() != null) {
      return Reach.LONG_ARCHIVE;
    }
    Reach recent = isInHistory || needsLongRead ? Reach.LONG : Reach.SHORT;
    return readsOldData() ? recent.withOldData() : recent;
  }

  /** Returns the {@link SegmentedLog#generation} in which the entries so far have been checked. */
  public long generation() {
    return generation;
  }

  /** Returns the entry after the last message, or else the one at which the reader began. */
  public long firstSkipped() {
    return firstSkipped;
  }

  /** Sets the {@link #position} of a reader of messages. No message may lie between the two. */
  void setPosition(Cursor message) {
    rememberMessage();
    lastMessage = message;
  }

  /** Returns whether the current entry is a message, and if so, moves the position there. */
  private boolean noteMessage() {
    if (entries.isMessage()) {
      firstSkipped = sequence;
      messageHashAt = entries.hashAt();
    }
    return entries.isMessage();
  }

  private void rememberMessage() {
    if (messageHashAt >= 0) {
      Hash hash = Hash.read(ByteBuffer.wrap(entries.bytes(), messageHashAt, Hash.BYTES));
      hashBeforeSkipped = hash;
      lastMessage = Cursor.of(firstSkipped - 1, hash);
      messageHashAt = -1;
    }
  }

  private void fill(ByteBuffer frames) {
    rememberMessage();
    entries.reset(frames);
  }

  /** Goes back to the first skipped entry, because a message may have replaced it. */
  private void returnToLastMessage() {
    rememberMessage();
    generation = -1;
    afterHistory = 0;
    sequence = firstSkipped;
    cursor = log.cursor(sequence);
    if (hashBeforeSkipped != null) {
      cursor.expectPreviousHash(hashBeforeSkipped);
    }
  }

  /**
   * Moves back to the current entry after {@link #releaseBuffer}, and checks its hash. Returns
   * false if {@link #needsLongRead}.
   */
  private boolean restorePosition(long visibleUpTo) throws IOException {
    Hash expected = expectedHash;
    if (expected == null) {
      return true;
    }
    long last = sequence - 1;
    cursor = log.cursor(last);
    while (read(visibleUpTo)) {
      while (advance()) {
        if (entries.sequence() == last) {
          expectedHash = null;
          if (Hash.read(ByteBuffer.wrap(entries.bytes(), entries.hashAt(), Hash.BYTES))
              .equals(expected)) {
            return true;
          }
          throw LogTruncatedException.rolledBack(last);
        }
      }
    }
    if (needsLongRead) {
      return false;
    }
    throw LogTruncatedException.rolledBack(last);
  }

  private boolean read(long visibleUpTo) throws IOException {
    long now = log.generation();
    RawRanges.Range raw =
        isOnlyMessages && expectedHash == null ? log.rawRanges().at(cursor.nextSequence()) : null;
    // before a known range, the cursor only checks the previous entry
    LogRead result = cursor.next(readBytes, maxFrameBytes, raw == null ? visibleUpTo : 0);
    boolean isStale = log.generation() != now || (generation != now && sequence != firstSkipped);
    if (isOnlyMessages && expectedHash == null && isStale) {
      returnToLastMessage();
      return true;
    }
    isInHistory = result instanceof LogRead.Trimmed;
    if (whole != null
        && result instanceof LogRead.Trimmed(long first)
        && (executor() != null || whole.isCompacted() || raw != null)) {
      if (!mayReadHistory) {
        result = new LogRead.TooLong(0);
      } else if (cursor.nextSequence() > visibleUpTo) {
        result = new LogRead.AtEnd();
      } else {
        needsLongRead = false;
        readHistory(whole.messages(), Math.min(first - 1, visibleUpTo), now);
        return true;
      }
    }
    needsLongRead = result instanceof LogRead.TooLong;
    return switch (result) {
      case LogRead.Frames read -> {
        generation = now;
        bytesRead += read.bytes().remaining();
        fill(read.bytes());
        yield true;
      }
      case LogRead.AtEnd _ when isInHistory -> false;
      case LogRead.AtEnd _ -> {
        generation = now;
        yield raw != null && skipTo(Math.min(raw.last(), visibleUpTo) + 1);
      }
      case LogRead.TooLong _ -> false;
      case LogRead.Truncated _ -> throw LogTruncatedException.rolledBack(sequence);
      case LogRead.Trimmed(long first) ->
          throw new LogTruncatedException(
              whole == null
                  ? new Result.GivenUp<>(sequence, first)
                  : whole.missing(sequence, first));
    };
  }

  /** Passes over entries without a read. Returns false if the reader is there already. */
  private boolean skipTo(long next) {
    if (next <= sequence) {
      return false;
    }
    sequence = next;
    hasHashPrefix = false;
    cursor = log.cursor(next);
    return true;
  }

  /** Fills the buffer, or passes over a hole. */
  private void readHistory(MessageHistory history, long upTo, long now)
      throws LogTruncatedException {
    long wanted = cursor.nextSequence();
    // without a truncation, the trimmed entries are those that the reader has seen
    boolean isCommitted = wanted == afterHistory || (isOnlyMessages && now == generation);
    Result<LogRead.Frames> result =
        isOnlyMessages
            ? history.readMessages(wanted, cursor.previousHash(), isCommitted, upTo)
            : history.read(wanted, cursor.previousHash(), isCommitted, upTo);
    if (result instanceof Result.Found<LogRead.Frames>(LogRead.Frames read)) {
      bytesRead += read.bytes().remaining();
      generation = now;
      fill(read.bytes());
      afterHistory = read.lastSequence() + 1;
      cursor = log.cursor(afterHistory).expectPreviousHash(read.lastHash());
    } else if (result instanceof Result.Hole<?> hole
        && hole.mayPass()
        && isSparse
        && expectedHash == null) {
      generation = now;
      var _ = skipTo(Math.min(hole.next(), upTo + 1));
    } else {
      throw new LogTruncatedException(result);
    }
  }

  private boolean advance() throws IOException {
    try {
      return entries.next();
    } catch (DamagedFrameException e) {
      throw new IOException("a frame with a valid CRC cannot be parsed", e);
    }
  }
}
