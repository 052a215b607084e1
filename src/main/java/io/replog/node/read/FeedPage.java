package io.replog.node.read;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.stream.Commit;
import io.replog.core.stream.Prefixes;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.core.stream.VisibleAppends;
import io.replog.core.stream.VisibleAppends.Visible;
import io.replog.history.EntryLookup;
import io.replog.history.StreamScan;
import java.util.Iterator;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses one page of the feed: the appends that their streams still show, and the deletions, in
 * the order of the log. One confirmed table judges the whole page. {@code docs/internals/feed.md}
 * explains the rules. It runs on a reader thread, and throws like {@link EntryLookup#payloadAt}.
 */
public final class FeedPage {
  /** No commit has more entries: a creation and an append for each write, and the parts. */
  private static final int MAX_COMMIT_ENTRIES = 4 * Commit.MAX_WRITES;

  /** With more streams under its prefixes, a new consumer begins with entry 1. */
  private static final int MAX_ROWS_FOR_START = 20_000;

  /** Where a page begins. */
  public sealed interface Start permits FeedCursor, Oldest, Now, Since {}

  /** With the oldest append. */
  public record Oldest() implements Start {}

  /** At the end of the table. */
  public record Now() implements Start {}

  /** With the first append of this time or a later one. */
  public record Since(long millis) implements Start {}

  /**
   * A confirmed table.
   *
   * @param applied the last entry that the rows reflect
   * @param history see {@link FeedCursor#history}
   * @param quietAfter the prefixes have had no change after this sequence, up to {@code quietUpTo};
   *     -1 unless the request has waited
   */
  public record Table(
      StreamTable.Snapshot rows, long applied, int history, long quietAfter, long quietUpTo) {
    /** Returns whether a cursor is that of the request's own page before its wait. */
    public boolean hasWaitedAt(Start start) {
      return start instanceof FeedCursor cursor && cursor.position() == quietAfter;
    }
  }

  /** Takes the changes of a page. They count only if the result is {@link Complete}. */
  public interface Changes {
    void appended(Visible append);

    void deleted(String name);

    /** Returns whether the page should end at the next end of a commit. */
    boolean isFull();
  }

  /** How a page has ended. */
  public sealed interface Result {}

  /** The changes lead to this cursor. */
  public record Complete(FeedCursor cursor, boolean isUpToDate) implements Result {}

  /**
   * The log may have lost deletions that the consumer needs.
   *
   * @param resume is valid for a consumer that has compared its streams with a later list
   */
  public record DeletionsGone(FeedCursor resume) implements Result {}

  /** An operator has accepted the loss of the next entries, which end at this cursor. */
  public record EntriesLost(FeedCursor behind) implements Result {}

  /** The cursor comes from a log that this one does not continue. */
  public record OtherLog() implements Result {}

  /** This node cannot tell now what the page has. */
  public record Unsure(String why) implements Result {}

  private final Prefixes prefixes;
  private final Table table;
  private final EntryLookup entries;
  private final StreamScan scan;
  private final VisibleAppends visible;
  private final Changes changes;

  private long position;
  private long horizon;
  private long sinceMillis;

  /** Whether the page has ended within the last read. */
  private boolean isCut;

  private @Nullable Unsure unsure;

  // the page's last change
  private long lastSequence;
  private long lastGroup;
  private boolean isLastInFrame;

  /** The time of the last change, if later frames or files may continue its commit; else 0. */
  private long openMillis;

  private FeedPage(Prefixes prefixes, Table table, EntryLookup entries, Changes changes) {
    this.prefixes = prefixes;
    this.table = table;
    this.entries = entries;
    this.scan = entries.scan();
    this.visible = new VisibleAppends(table.rows(), entries);
    this.changes = changes;
  }

  /**
   * Reads a page.
   *
   * @param isLate tells that the page should end at the next end of a commit, even if it is empty
   */
  public static Result read(
      Prefixes prefixes,
      Start start,
      Table table,
      EntryLookup entries,
      Changes changes,
      BooleanSupplier isLate) {
    return new FeedPage(prefixes, table, entries, changes).read(start, isLate);
  }

  private Result read(Start start, BooleanSupplier isLate) {
    if (start instanceof FeedCursor cursor && !table.hasWaitedAt(cursor) && !fits(cursor)) {
      return new OtherLog();
    }
    Hash hash = scan.hashAt(table.applied());
    if (hash == null && table.applied() > 0) {
      return new Unsure("this node has trimmed its log during the read");
    }
    Cursor judged = hash == null ? new Cursor(0, 0) : Cursor.of(table.applied(), hash);
    begin(start);
    long deletionsAfter = Math.max(position, horizon);
    FeedCursor resume = cursor(position, table.applied(), judged);
    long lostUpTo = hasTrimmedAfter(deletionsAfter) ? 0 : scan(isLate);
    // the scan falls back to kept files in silence, so only a check after it is safe
    if (hasTrimmedAfter(deletionsAfter)) {
      return new DeletionsGone(resume);
    } else if (unsure != null) {
      return unsure;
    } else if (lostUpTo > 0 && lastSequence == 0) {
      return new EntriesLost(cursor(lostUpTo, horizon, judged));
    }
    return new Complete(cursor(position, horizon, judged), position == table.applied());
  }

  /** The hash covers all earlier entries and the cluster's id, so it decides if the log has it. */
  private boolean fits(FeedCursor cursor) {
    long sequence = cursor.judged().sequence();
    if (sequence == 0 || sequence > table.applied()) {
      return sequence == 0;
    }
    Hash hash = scan.hashAt(sequence);
    return hash == null ? cursor.history() == table.history() : cursor.judged().isOf(hash);
  }

  private void begin(Start start) {
    horizon = table.applied();
    switch (start) {
      case FeedCursor cursor -> {
        position = table.hasWaitedAt(cursor) ? table.quietUpTo() : cursor.position();
        horizon = cursor.horizon();
        sinceMillis = cursor.sinceMillis();
      }
      case Oldest() -> position = beforeOldestAppend();
      case Now() -> position = table.applied();
      case Since(long millis) -> {
        horizon = Math.min(horizon, entries.times().firstInSegments(millis) - 1);
        position = Math.min(horizon, beforeOldestAppend());
        sinceMillis = millis;
      }
    }
  }

  /** Spares a new consumer the log from before its streams, which only the archive may have. */
  private long beforeOldestAppend() {
    long before = table.applied();
    Iterator<StreamRow> rows =
        prefixes.list().stream()
            .flatMap(prefix -> table.rows().streams(prefix, "").limit(MAX_ROWS_FOR_START))
            .iterator();
    for (int count = 1; rows.hasNext(); count++) {
      StreamRow row = rows.next();
      if (count == MAX_ROWS_FOR_START) {
        return 0;
      } else if (row.end().n() > 0) {
        before = Math.clamp(row.tail().first() - 1, 0, before);
      }
    }
    return before;
  }

  private boolean hasTrimmedAfter(long sequence) {
    return scan.segmentsFrom() > sequence + 1;
  }

  /** Moves the position to the page's end. Returns the end of a loss that follows it, or 0. */
  private long scan(BooleanSupplier isLate) {
    boolean mayEnd = false;
    while (position < table.applied() && !mayEnd) {
      if (sinceMillis > 0 && position < horizon) {
        long first = entries.times().firstSince(sinceMillis, position + 1);
        position = Math.min(horizon, first - 1);
      }
      if (position == table.applied()) {
        break;
      }
      StreamScan.Run run = scan.read(prefixes, position + 1, table.applied(), this::visit);
      if (isCut || run.isLost()) {
        return run.isLost() ? run.last() : 0;
      }
      position = run.last();
      mayEnd = (changes.isFull() || isLate.getAsBoolean()) && !mayContinueAt(position + 1);
    }
    return 0;
  }

  private boolean visit(long sequence, byte[] payload, long group, long millis, boolean isFrame) {
    StreamEntry entry = StreamEntry.decode(sequence, payload);
    long time = entry instanceof StreamEntry.Append append ? append.timeMillis() : 0;
    if (changes.isFull() && mayEndBefore(sequence, entry, group, time)) {
      position = sequence - 1;
      isCut = true;
    } else if (show(entry, sequence, time == 0 ? millis : time)) {
      lastSequence = sequence;
      lastGroup = group;
      isLastInFrame = isFrame;
      // an import gives each kept append a frame of its own, and with it a new timestamp
      openMillis = isFrame && time == millis ? 0 : time;
    }
    return !isCut;
  }

  /** All appends of a commit have one time. Without one, a frame or a kept file stays whole. */
  private boolean mayEndBefore(long sequence, @Nullable StreamEntry entry, long group, long time) {
    if (group == lastGroup && (isLastInFrame || openMillis == 0)) {
      return false;
    }
    return !mayContinueAt(sequence) || (entry instanceof StreamEntry.Append && time != openMillis);
  }

  private boolean mayContinueAt(long sequence) {
    return openMillis != 0 && sequence < lastSequence + MAX_COMMIT_ENTRIES;
  }

  /** Returns whether the entry is a change. */
  private boolean show(@Nullable StreamEntry entry, long sequence, long millis) {
    return switch (entry) {
      case StreamEntry.Append append ->
          millis >= sinceMillis && showAppend(append, sequence, millis);
      case StreamEntry.Delete(String name) -> showDeletion(name, sequence);
      case StreamEntry.State(StreamRow row) -> row.gone() && showDeletion(row.name(), sequence);
      case StreamEntry.Create _, StreamEntry.Update _, StreamEntry.Part _, StreamEntry.Copy _ ->
          false;
      case null -> false; // the table ignores this entry too
    };
  }

  private boolean showAppend(StreamEntry.Append append, long sequence, long millis) {
    try {
      Visible found = visible.find(append, sequence);
      if (found != null) {
        changes.appended(found);
        // an append of unknown age must not bring the whole later history with it
        sinceMillis = millis == Long.MAX_VALUE ? sinceMillis : 0;
      }
      return found != null;
    } catch (UnreadableStreamException e) {
      unsure =
          new Unsure(
              "this node cannot read entry %d as an append of %s: %s; if that lasts, cut or delete the stream"
                  .formatted(sequence, StreamName.toPath(append.name()), e.getMessage()));
      isCut = true;
      return false;
    }
  }

  private boolean showDeletion(String name, long sequence) {
    if (sequence > horizon) {
      changes.deleted(name);
    }
    return sequence > horizon;
  }

  private FeedCursor cursor(long at, long skipsDeletionsUpTo, Cursor judged) {
    return new FeedCursor(at, skipsDeletionsUpTo, sinceMillis, judged, table.history());
  }
}
