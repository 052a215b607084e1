package io.replog.history;

import io.replog.core.Cursor;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the cursor for a list of messages that is empty. The entry before the list may belong to a
 * stream, and compaction would make its cursor useless. So the cursor names the last earlier
 * message, or else the beginning of the log, whose hashes every node keeps.
 */
public final class CursorSearch implements Search {
  private final EntryReader reader;
  private final long visibleUpTo;
  private @Nullable LastMessages earlier;

  /**
   * @param reader has skipped all visible entries, and gets the cursor as its position
   */
  public CursorSearch(WholeLog whole, EntryReader reader, long visibleUpTo) {
    this.reader = reader;
    this.visibleUpTo = visibleUpTo;
    long end = reader.firstSkipped();
    boolean hasOldCursor =
        reader.position(visibleUpTo) != null && end <= whole.log().firstSequence();
    if (!hasOldCursor && end - 1 <= visibleUpTo) {
      earlier = new LastMessages(whole, 1, end, visibleUpTo, false);
    }
  }

  @Override
  public @Nullable Reach step(Reach reach) throws IOException {
    if (earlier == null) {
      // fails if a rollback has meanwhile replaced the entries that the client has read
      return reader.toNextMessage(visibleUpTo).step(reach);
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
}
