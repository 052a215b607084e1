package io.replog.node.read;

import io.replog.core.stream.ImportMark;
import io.replog.core.stream.Prefixes;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the requests of the feed at the next change under their prefixes. A waiter also knows how
 * far the log has had no such change, so its next page reads none of those entries. Only the node's
 * thread touches the waiters, unless a method says otherwise.
 */
public final class FeedWaiters implements StreamApi.Listener {
  private final Node node;
  private final Executor nodeThread;
  private final Map<String, Set<Waiter>> byPrefix = new HashMap<>();

  public FeedWaiters(Node node, Executor nodeThread) {
    this.node = node;
    this.nodeThread = nodeThread;
    var _ = node.streams().onChange(this);
  }

  /**
   * Returns the waiter of one request, which takes no resources before its first table. Any thread
   * may call it.
   *
   * @param wake runs on the node's thread at the first change after each table; must not block
   */
  public Waiter newWaiter(Prefixes prefixes, Runnable wake) {
    return new Waiter(prefixes, wake);
  }

  /** Looks up each prefix of the name, so the number of other waiters does not matter. */
  @Override
  public void changed(StreamTable.Applied change) {
    if (byPrefix.isEmpty()) {
      return;
    }
    String name = change.name();
    StreamRow after = change.after();
    if (name.equals(ImportMark.NAME)) {
      reset(); // the kept appends of an import precede their rows, so they wake nobody
    } else if (change.appended() != null || after == null || after.gone()) {
      // while the table applies a frame, the applied sequence still lies before that frame
      long quietUpTo = node.streams().appliedSequence();
      int length = 0;
      do {
        Set<Waiter> waiting = byPrefix.get(name.substring(0, length));
        if (waiting != null) {
          List.copyOf(waiting).forEach(waiter -> waiter.wake(quietUpTo));
        }
        length = name.indexOf('/', length) + 1;
      } while (length > 0);
    }
  }

  /** The new table may begin after changes of which it has told nobody. */
  @Override
  public void reset() {
    List<Waiter> all = byPrefix.values().stream().flatMap(Set::stream).distinct().toList();
    all.forEach(waiter -> waiter.wake(waiter.quietAfter));
  }

  /** The waits of one request. */
  public final class Waiter implements Cancellable {
    private final Prefixes prefixes;
    private final Runnable onChange;
    private @Nullable Cancellable closeFollowing;
    private volatile boolean isWaiting;
    private boolean isClosed;
    private long quietAfter = -1;
    private long quietUpTo;

    private Waiter(Prefixes prefixes, Runnable onChange) {
      this.prefixes = prefixes;
      this.onChange = onChange;
    }

    /**
     * Returns the table for a page, and waits for the first change after it.
     *
     * @param confirmed a view without a doubt, during its callback
     */
    public FeedPage.Table tableOf(View confirmed) {
      long applied = confirmed.appliedSequence();
      var table =
          new FeedPage.Table(
              confirmed.snapshot(),
              applied,
              node.cluster().history(),
              quietAfter,
              isWaiting ? applied : quietUpTo);
      quietAfter = applied;
      if (!isClosed) {
        isWaiting = true;
        closeFollowing = closeFollowing == null ? node.streams().followClosely() : closeFollowing;
        for (String prefix : prefixes.list()) {
          byPrefix.computeIfAbsent(prefix, _ -> new LinkedHashSet<>()).add(this);
        }
      }
      return table;
    }

    /** Returns whether the prefixes may have changed since the last table, on any thread. */
    public boolean isWoken() {
      return !isWaiting;
    }

    /** Any thread may call it. */
    @Override
    public void close() {
      nodeThread.execute(
          () -> {
            isClosed = true;
            stop(quietAfter);
            if (closeFollowing != null) {
              closeFollowing.close();
            }
          });
    }

    private void wake(long noChangeUpTo) {
      stop(noChangeUpTo);
      onChange.run();
    }

    private void stop(long noChangeUpTo) {
      quietUpTo = noChangeUpTo;
      isWaiting = false;
      for (String prefix : prefixes.list()) {
        Set<Waiter> all = byPrefix.get(prefix);
        if (all != null && all.remove(this) && all.isEmpty()) {
          byPrefix.remove(prefix);
        }
      }
    }
  }
}
