package io.replog.client;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Implements one call of {@link ReplogClient#tail}. It reads the log as server-sent events and
 * reconnects with the cursor of the last received entry. The node continues only if its log
 * contains exactly that entry, so the follower never skips an entry, even if the log was truncated
 * in the meantime.
 */
final class LogFollower {
  private static final Duration RECONNECT = Duration.ofSeconds(1);

  /**
   * How many cursors to keep at least. If more entries than that are rolled back, the follower
   * cannot find the last common entry and continues at the position that the node names.
   */
  private static final int MAX_CURSORS = 10_000;

  private final ReplogClient client;
  private final Retries.Call call;
  private final @Nullable Instant since;
  private final @Nullable String concern;
  private final ReadFilter filter;
  private final TailListener listener;
  private final OutageCauses causes = new OutageCauses();

  /** The cursors of the last entries that the listener received, without gaps. */
  private final List<String> cursors = new ArrayList<>();

  /** Where to continue: after this cursor, or at {@link #from} while it is null. */
  private @Nullable String cursor;

  private long from;
  private @Nullable String cluster;
  private boolean wasConnected;

  /** True after a node has said that it has no master. A mere connection does not end that. */
  private boolean lacksMaster;

  LogFollower(
      ReplogClient client,
      Retries retries,
      long from,
      @Nullable Instant since,
      @Nullable String concern,
      ReadFilter filter,
      TailListener listener) {
    this.client = client;
    this.call = retries.call(Retries.Kind.READ);
    this.from = from;
    this.since = since;
    this.concern = new Read(from, null, concern).concernAt(since);
    this.filter = filter;
    this.listener = listener;
  }

  /** Follows the log until the listener returns false or the thread is interrupted. */
  void run() throws ClientException {
    try {
      while (!Thread.currentThread().isInterrupted() && call.send(this::follow)) {
        client.pause(RECONNECT);
      }
    } catch (ClientException e) {
      if (!wasConnected || !Thread.currentThread().isInterrupted()) {
        throw e;
      }
    }
  }

  /** Follows the log on one node. Returns whether to open another stream. */
  private boolean follow(Transport node) throws ClientException {
    try {
      followCluster(node);
      return readStream(node);
    } catch (ClientException e) {
      if (wasConnected && call.isTransient(e)) {
        switch (causes.onFailure(e, System.nanoTime())) {
          case OUTAGE -> listener.onDisconnected(e);
          case CAUSE -> listener.onNewCause(e);
          case NONE -> {}
        }
      }
      throw e;
    }
  }

  /**
   * Checks which cluster the node belongs to. If the cluster was created again, its log is a
   * different one: the old cursors are useless, and the follower starts at the beginning of the new
   * log.
   *
   * @return whether the node now belongs to a different cluster
   */
  private boolean followCluster(Transport node) throws ClientException {
    ClusterView now = node.get("/cluster", ClusterView::of);
    boolean isOther =
        cluster != null && now.clusterId() != null && !now.clusterId().equals(cluster);
    if (isOther) {
      cursors.clear();
      cursor = null;
      from = now.firstSequence() == null ? 1 : now.firstSequence();
      listener.onOtherCluster();
    }
    cluster = now.clusterId() == null ? cluster : now.clusterId();
    return isOther;
  }

  /**
   * Reads until the stream ends or the log was truncated. Returns whether to open another stream.
   */
  private boolean readStream(Transport node) throws ClientException {
    String path = new Read(from, null, concern, cursor).pathAndQuery(since, filter);
    try (RecordStream stream = RecordStream.events(node, path)) {
      call.onProgress(Retries.Kind.ENDLESS_READ);
      wasConnected = true;
      if (!lacksMaster) {
        causes.end();
      }
      RecordStream.Event event = nextEvent(stream, node);
      while (event != null) {
        String common = stream.commonCursor(event);
        if (common != null) {
          rewind(node, common);
          return true;
        }
        if (event.name().equals(RecordStream.POSITION)) {
          cursor = event.data();
        } else {
          LogRecord entry = stream.record(event.data());
          if (!listener.onEntry(entry)) {
            return false;
          }
          remember(entry);
        }
        event = nextEvent(stream, node);
      }
    } catch (ProblemException e) {
      if (!e.problem().name().equals("log-truncated") || countInLog(node) == 0) {
        throw e;
      }
      // the node cannot name a common position, but its log contains at least one of the cursors
      rewind(node, cursors.getFirst());
    }
    return true;
  }

  /** Skips comments, but fails if the node has no master, so that the call tries the next node. */
  private RecordStream.@Nullable Event nextEvent(RecordStream stream, Transport node)
      throws ClientException {
    while (true) {
      RecordStream.Event event = stream.nextEvent();
      if (event == null) {
        return null;
      }
      if (event.isComment() && event.data().equals("no master")) {
        lacksMaster = true;
        throw ActiveNode.unavailable(node.url() + " is behind, or has no master");
      }
      if (lacksMaster && (!event.isComment() || event.data().isEmpty())) { // or a plain heartbeat
        lacksMaster = false;
        causes.end();
      }
      if (!event.isComment()) {
        return event;
      }
    }
  }

  private void remember(LogRecord entry) {
    from = entry.sequence() + 1;
    cursor = entry.cursor();
    if (cursor != null) {
      cursors.add(cursor);
    }
    if (cursors.size() == 2 * MAX_CURSORS) {
      cursors.subList(0, MAX_CURSORS).clear();
    }
  }

  /**
   * Goes back to the last received entry that is still in the log.
   *
   * @param common the cursor of a common entry according to the node; a later entry may be common
   *     too
   */
  private void rewind(Transport node, String common) throws ClientException {
    if (followCluster(node)) {
      return;
    }
    cursors.subList(countInLog(node), cursors.size()).clear();
    long last = from - 1;
    cursor = cursors.isEmpty() ? common : cursors.getLast();
    from = sequence(cursor) + 1;
    if (from <= last) {
      listener.onRolledBack(from, last);
    }
  }

  /**
   * Returns how many of the cursors are in the log, by binary search: a log that contains one of
   * them also contains all earlier ones, or has trimmed them. Returns 0 unless the node confirms
   * the hash of a cursor.
   */
  private int countInLog(Transport node) throws ClientException {
    int confirmed = 0;
    int low = 0;
    int high = cursors.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      String candidate = cursors.get(middle);
      String hashPrefix = candidate.substring(candidate.indexOf('-') + 1);
      try {
        if (ReplogClient.hashAt(node, sequence(candidate)).startsWith(hashPrefix)) {
          low = middle + 1;
          confirmed = low;
        } else {
          high = middle;
        }
      } catch (ProblemException e) {
        switch (e.problem().status()) {
          case 404 -> high = middle; // the log is shorter
          case 410 -> low = middle + 1; // the node has trimmed the entry
          default -> throw e;
        }
      }
    }
    return confirmed;
  }

  private static long sequence(String cursor) {
    return Long.parseLong(cursor.substring(0, cursor.indexOf('-')));
  }
}
