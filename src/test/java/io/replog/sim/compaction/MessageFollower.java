package io.replog.sim.compaction;

import io.replog.core.Cursor;
import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.history.CursorSearch;
import io.replog.history.EntryReader;
import io.replog.history.LogTruncatedException;
import io.replog.history.MessageHistory;
import io.replog.history.Reach;
import io.replog.history.Result;
import io.replog.history.Search;
import io.replog.history.WholeLog;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client that reads one page of committed messages at a time, each from any node, by cursor. */
final class MessageFollower {
  private static final int READ_BYTES = 300;

  private long from;
  private @Nullable Cursor cursor;

  MessageFollower(long from) {
    this.from = from;
  }

  /** Returns the sequence at which the next page begins. */
  long next() {
    return cursor == null ? from : cursor.sequence() + 1;
  }

  void restartAt(long sequence) {
    from = sequence;
    cursor = null;
  }

  /**
   * Takes the steps of {@code GET /messages}.
   *
   * @return null in place of the status 410
   * @throws RuntimeException in place of the status 503
   */
  @Nullable List<Entry> readPage(SimNode node, WholeLog whole, int limit) {
    long committed = node.committed();
    EntryReader reader = open(node.node().log(), whole.messages());
    if (reader == null) {
      return null;
    }
    reader.through(whole).onlyMessages();
    try {
      List<Entry> page = take(reader, committed, limit);
      if (page.isEmpty()) {
        finish(new CursorSearch(whole, reader, committed, committed));
      }
      from = reader.sequence();
      cursor = reader.position(committed);
      return page;
    } catch (LogTruncatedException stop) {
      if (stop.isRollback()) {
        throw new Violation("M1", node.id() + " rolls back the committed " + cursor, stop);
      }
      var _ = isFound(stop.result());
      return null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private @Nullable EntryReader open(SegmentedLog log, MessageHistory history) {
    if (!isFound(history.startOfMessages(next()))) {
      return null;
    } else if (cursor == null) {
      return new EntryReader(log, from, READ_BYTES);
    }
    long at = cursor.sequence();
    Hash hash = log.hashAt(at).orElse(history.rememberedHash(at));
    if (hash == null) {
      Result<Hash> kept = history.hashAt(at, at + 1);
      if (!isFound(kept)) {
        return history.missesNoMessageAfter(cursor)
            ? new EntryReader(log, at + 1, READ_BYTES)
            : null;
      }
      hash = ((Result.Found<Hash>) kept).value();
    }
    if (!cursor.isOf(hash)) {
      throw new Violation("M1", "the cursor " + cursor + " is not of the committed log");
    }
    return EntryReader.after(log, at, hash, READ_BYTES);
  }

  private static boolean isFound(Result<?> result) {
    if (result instanceof Result.Unavailable<?>(RuntimeException cause)) {
      throw cause;
    }
    return result instanceof Result.Found;
  }

  static List<Entry> take(EntryReader reader, long upTo, int limit) throws IOException {
    List<Entry> messages = new ArrayList<>();
    while (messages.size() < limit) {
      finish(reader.toNextMessage(upTo));
      if (!reader.hasFoundMessage()) {
        break;
      }
      reader.allowLongReads(true);
      messages.add(reader.next(upTo).entry());
    }
    return messages;
  }

  static void finish(Search search) throws IOException {
    for (Reach reach = Reach.SHORT; reach != null; ) {
      reach = search.step(reach);
    }
  }
}
