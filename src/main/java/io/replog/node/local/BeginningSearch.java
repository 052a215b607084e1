package io.replog.node.local;

import io.replog.core.stream.Floor;
import io.replog.core.stream.Links;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.EntryLookup;
import io.replog.history.Reach;
import io.replog.history.Result;
import io.replog.history.WholeLog;
import io.replog.storage.kept.KeptLog;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the oldest live append of all streams, for the end of an archive. A row knows only its very
 * first append, which a cap or a cut may have dropped. So the search follows the links of such a
 * row through this node's own disk. Searches get a tenth of the time. On the node's thread only.
 */
final class BeginningSearch {
  private static final Logger LOG = LoggerFactory.getLogger(BeginningSearch.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final LocalLog localLog;
  private final KeptLog kept;
  private final NodeLoop loop;
  private boolean isRunning;
  private long nextNanos;

  BeginningSearch(LocalLog localLog, KeptLog kept, NodeLoop loop) {
    this.localLog = localLog;
    this.kept = kept;
    this.loop = loop;
    this.nextNanos = loop.nanoTime();
  }

  /**
   * Begins a search, if one is due. The table must have all committed entries.
   *
   * @param enough the search reads no entry of a stream that began here or later
   */
  void run(long enough, Consumer<StreamHold.Need> onFound) {
    long began = loop.nanoTime();
    if (isRunning || began - nextNanos < 0) {
      return;
    }
    isRunning = true;
    StreamApplier applier = localLog.streams();
    StreamHold hold = applier.hold();
    long inheritances = hold.inheritances();
    long next = applier.appliedSequence() + 1;
    StreamTable.Snapshot table = applier.snapshot();
    loop.executeInBackground(
        () -> {
          StreamHold.Need oldest = oldestIn(table, enough, next);
          loop.execute(
              () -> {
                isRunning = false;
                nextNanos = began + Math.max(PAUSE.toNanos(), 10 * (loop.nanoTime() - began));
                if (hold.equals(applier.hold()) && hold.inheritances() == inheritances) {
                  hold.onSearched(oldest.keepFrom());
                  onFound.accept(oldest);
                }
              });
        });
  }

  private StreamHold.Need oldestIn(StreamTable.Snapshot table, long enough, long next) {
    StreamHold.Need oldest = new StreamHold.Need(next, null);
    EntryLookup entries = WholeLog.of(localLog.log(), kept, null).lookup(Reach.LONG_OLD);
    for (var rows = table.rows().iterator(); rows.hasNext(); ) {
      StreamRow row = rows.next();
      long first = StreamHold.beginningOf(row);
      if (first < Math.min(enough, oldest.keepFrom()) && row.forgets()) {
        first = firstLive(row, entries);
      }
      if (first < oldest.keepFrom()) {
        oldest = new StreamHold.Need(first, row.name());
      }
    }
    return oldest;
  }

  /** Returns the very first append unless this disk has all live ones. */
  private long firstLive(StreamRow row, EntryLookup entries) {
    try {
      Links.Page page = Links.lastPage(row, row.end().n(), 1, 1, at -> payloadAt(at, entries));
      Floor floor = row.floor();
      if (!page.appends().isEmpty()
          && (page.next().n() - 1 <= floor.n()
              || (floor.bytes() > 0
                  && page.bytesUpToNext() - page.appends().getFirst().length <= floor.bytes()))) {
        return page.firstSequence();
      }
    } catch (UnreadableStreamException e) {
      LOG.debug("this disk lacks appends of a stream why={}", e.toString());
    }
    return row.tail().first();
  }

  /** The caller checks against the floor that no live append is among those that it misses. */
  private static byte @Nullable [] payloadAt(long sequence, EntryLookup entries) {
    return entries.find(sequence) instanceof Result.Found<byte[]> found ? found.value() : null;
  }
}
