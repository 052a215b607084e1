package io.replog.node.read;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSummary;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.ChangeJournal.Change;
import io.replog.node.read.ChangeJournal.Subscription;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the streams under a prefix for one client, and then tells it of their changes. The client
 * pulls the events from any thread.
 *
 * <p>Each page of the list comes from a new snapshot, so a slow client keeps no old table in
 * memory. Between two pages, the watch sends the changes of the streams that it has listed. It
 * skips the changes of later names, because their page will be newer.
 */
public final class PrefixWatch implements Cancellable {
  private final ReadIndex index;
  private final View confirmed;
  private final ChangeJournal journal;
  private final String prefix;
  private final int batchBytes;
  private final Runnable wake;

  /** Null until the first snapshot. */
  private @Nullable Subscription changes;

  /** The last name that the list has had so far; null once the list is complete. */
  private volatile @Nullable String listedUpTo = "";

  /**
   * The changes up to this position go before the next page. Later ones must not starve the list.
   */
  private long duePosition;

  private boolean awaitsPage;
  private StreamTable.@Nullable Snapshot table;
  private boolean isOver;

  /**
   * Takes no resources until the first {@link #next}.
   *
   * @param confirmed a view without a doubt, from after the client's request
   * @param batchBytes about the most {@link WatchEvent#bytes} in one result of {@link #next}
   * @param wake called on any thread when {@link #next} may have something new; must not block
   */
  public PrefixWatch(
      ReadIndex index,
      View confirmed,
      ChangeJournal journal,
      String prefix,
      int batchBytes,
      Runnable wake) {
    this.index = index;
    this.confirmed = confirmed;
    this.journal = journal;
    this.prefix = prefix;
    this.batchBytes = batchBytes;
    this.wake = wake;
  }

  /** Returns whether {@link #next} may scan the table. */
  public boolean isListing() {
    return listedUpTo != null;
  }

  /**
   * Returns the next events. After an empty list, the caller waits to be woken.
   *
   * @return null if the watch has ended: it has missed a change, or the node has reset its table
   */
  public synchronized @Nullable List<WatchEvent> next() {
    String listed = listedUpTo;
    if (isOver) {
      return null;
    } else if (listed == null) {
      return takeChanges(Long.MAX_VALUE, null);
    } else if (table != null) {
      return takePage(table, listed);
    } else if (awaitsPage) {
      return List.of(); // the snapshot might lack a change that the watch skipped now
    }
    List<WatchEvent> due = takeChanges(duePosition, listed);
    if (due != null && due.isEmpty()) {
      awaitsPage = true;
      index.revisit(confirmed, this::onView);
    }
    return due;
  }

  @Override
  public synchronized void close() {
    isOver = true;
    table = null;
    if (changes != null) {
      changes.close();
    }
  }

  /** On the node's thread, so that no change falls between the subscription and the snapshot. */
  private void onView(View view) {
    synchronized (this) {
      isOver |= view.doubt() != null;
      if (!isOver) {
        changes = changes == null ? journal.subscribe(prefix, wake) : changes;
        table = view.snapshot();
      }
    }
    wake.run();
  }

  private List<WatchEvent> takePage(StreamTable.Snapshot snapshot, String after) {
    table = null;
    awaitsPage = false;
    duePosition = journal.lastPosition();
    List<WatchEvent> page = new ArrayList<>();
    Iterator<StreamRow> rows = snapshot.streams(prefix, after).iterator();
    for (int bytes = 0; bytes < batchBytes && rows.hasNext(); bytes += page.getLast().bytes()) {
      StreamRow row = rows.next();
      page.add(new WatchEvent.Present(StreamSummary.of(row)));
      listedUpTo = row.name();
    }
    if (!rows.hasNext()) {
      page.add(new WatchEvent.Synced());
      listedUpTo = null;
    }
    return page;
  }

  /**
   * @param lastName null for the changes of all names
   */
  private @Nullable List<WatchEvent> takeChanges(long upTo, @Nullable String lastName) {
    List<WatchEvent> events = new ArrayList<>();
    while (changes != null && events.isEmpty()) {
      List<Change> taken = changes.take(upTo, batchBytes);
      if (taken == null) {
        return null;
      } else if (taken.isEmpty()) {
        break;
      }
      for (Change change : taken) {
        String name = change.name();
        if (name.startsWith(prefix) && (lastName == null || name.compareTo(lastName) <= 0)) {
          events.add(change.event());
        }
      }
    }
    return events;
  }
}
