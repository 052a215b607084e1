package io.replog.history;

import io.replog.core.Cursor;
import io.replog.storage.log.LogView;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the cursor for a list of messages that is empty. The entry before the list may belong to a
 * stream, and compaction would forget its hash. So the cursor names the last earlier message, or
 * else the beginning of the log, whose hashes every node keeps.
 *
 * <p>Once retention has taken all earlier messages, the cursor instead follows the committed end of
 * the log, ahead of the next trim. {@link MessageHistory#missesNoMessageAfter} accepts such a
 * cursor in a hole.
 */
public final class CursorSearch implements Search {
  private final WholeLog whole;
  private final EntryReader reader;
  private final long visibleUpTo;
  private final long committed;
  private @Nullable LastMessages earlier;

  /**
   * @param reader has skipped all visible entries, and gets the cursor as its position
   * @param committed the committed sequence before the reader's last read
   */
  public CursorSearch(WholeLog whole, EntryReader reader, long visibleUpTo, long committed) {
    this.whole = whole;
    this.reader = reader;
    this.visibleUpTo = visibleUpTo;
    this.committed = Math.min(committed, visibleUpTo);
    long end = reader.firstSkipped();
    boolean hasCursor = reader.position(visibleUpTo) != null;
    if (end - 1 > visibleUpTo || (hasCursor && end <= whole.log().firstSequence())) {
      return;
    }
    LogView view = whole.log().view();
    boolean followsMessage = end > whole.log().rawRanges().onlyMessagesFrom();
    if (followsMessage && !hasCursor && view.last() == end - 1 && view.lastHash() != null) {
      reader.setPosition(Cursor.of(view.last(), view.lastHash()));
    } else if (!(followsMessage && hasCursor)) {
      earlier = new LastMessages(whole, 1, end, visibleUpTo, false);
    }
  }

  @Override
  public @Nullable Reach step(Reach reach) throws IOException {
    if (earlier == null) {
      // fails if a rollback has meanwhile replaced the entries that the client has read
      Reach next = reader.toNextMessage(visibleUpTo).step(reach);
      if (next == null && !reader.hasFoundMessage()) {
        moveAheadOfTrims();
      }
      return next;
    }
    Reach next = earlier.step(reach);
    if (next != null) {
      return next;
    }
    Cursor found = earlier.cursor();
    if (found != null && found.sequence() < reader.sequence()) {
      reader.setPosition(found);
    }
    earlier = null;
    return Reach.SHORT;
  }

  private void moveAheadOfTrims() {
    Cursor position = reader.position(visibleUpTo);
    if (position != null && whole.isTrimmed(position.sequence())) {
      Cursor newest = whole.newestCursor(committed);
      if (newest != null && newest.sequence() > position.sequence()) {
        reader.setPosition(newest);
      }
    }
  }
}
