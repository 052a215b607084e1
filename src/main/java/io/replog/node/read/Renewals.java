package io.replog.node.read;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import io.replog.node.local.DeferredCancellation;
import io.replog.node.local.NodeLoop;
import io.replog.node.read.MasterCalls.Index;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Restarts the TTL of streams that are used. Only the active master can do that, so a node keeps
 * each name until a master has taken it and has then reached its quorum. That includes a node which
 * considers itself that master.
 *
 * <p>Any thread may call the public methods.
 */
public final class Renewals {
  /** A node passes on at most this many uses in one TTL. The master's margin covers the others. */
  private static final int PASSES_PER_TTL = 20;

  /** A stream with live reads is renewed this often in one TTL, and at the end of the last one. */
  private static final int LIVE_RENEWALS_PER_TTL = 4;

  /** Keeps the timer of a very long TTL within the range of the clock. */
  private static final long MAX_TTL_SECONDS = Duration.ofDays(1).toSeconds();

  /** Limits {@link #passedAtNanos}, and the names in {@link #queue} that the table lacks. */
  private static final int MAX_NAMES = 20_000;

  private static final Duration BATCH_PAUSE = Duration.ofMillis(10);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  private final Node node;
  private final NodeLoop loop;
  private final MasterContact master;

  /** The oldest name makes room, which only costs a further renewal. */
  private final LinkedHashMap<String, Long> passedAtNanos = new LinkedHashMap<>();

  /** Has room for every row of the table, so that an outage loses no use. */
  private final LinkedHashSet<String> queue = new LinkedHashSet<>();

  private final Map<Key, LiveReads> live = new HashMap<>();
  private boolean isSending;

  /** When the first report began that has failed since the last success, or null. */
  private volatile @Nullable Long stuckSinceNanos;

  public Renewals(Node node, NodeLoop loop, MasterContact master) {
    this.node = node;
    this.loop = loop;
    this.master = master;
    var _ =
        node.streams()
            .onChange(
                new StreamApi.Listener() {
                  @Override
                  public void changed(StreamTable.Applied change) {
                    if (change.after() != null && !live.isEmpty()) {
                      follow(change.after());
                    }
                  }

                  @Override
                  public void reset() {}
                });
  }

  /** Counts one use of a stream. {@link ReadIndex#read} does that itself. */
  public void renew(String name) {
    loop.execute(
        () -> {
          StreamRow row = node.streams().row(name);
          if (row == null) {
            countUnknown(name);
          } else {
            count(row);
          }
        });
  }

  /**
   * Returns whether this node has failed to report uses for half of the stream's TTL. It must then
   * refuse reads, so that their clients move on in time: a master beyond its reach may be counting.
   */
  public boolean hasLapsed(StreamRow row) {
    Long since = stuckSinceNanos;
    return since != null && ttlNanos(row) > 0 && loop.nanoTime() - since >= ttlNanos(row) / 2;
  }

  /**
   * Renews a stream until the result is closed, by the TTL that it has at each moment.
   *
   * @param onLapse runs on the node's thread, now and then while {@link #hasLapsed}
   */
  public Cancellable keepAlive(StreamRow row, Runnable onLapse) {
    Key key = new Key(row.name(), row.id());
    DeferredCancellation handle = new DeferredCancellation();
    loop.execute(
        () -> {
          LiveReads reads = live.computeIfAbsent(key, _ -> new LiveReads(newest(row)));
          reads.onLapse.put(handle, onLapse);
          if (reads.onLapse.size() == 1) {
            repeat(reads);
          }
          handle.attach(() -> loop.execute(() -> leave(key, reads, handle)));
        });
    return handle;
  }

  void count(StreamRow row) {
    long ttlNanos = ttlNanos(row);
    if (ttlNanos == 0) {
      return;
    }
    long now = loop.nanoTime();
    Long last = passedAtNanos.get(row.name());
    if (last == null || now - last >= ttlNanos / PASSES_PER_TTL) {
      passedAtNanos.putLast(row.name(), now);
      if (passedAtNanos.size() > MAX_NAMES) {
        passedAtNanos.pollFirstEntry();
      }
      pass(row.name());
    }
  }

  /** Counts the use of a name that this node's table lacks, perhaps because it is behind. */
  void countUnknown(String name) {
    if (queue.size() < MAX_NAMES) {
      pass(name);
    }
  }

  /** The lifetime may have changed since the reader has looked the stream up. */
  private StreamRow newest(StreamRow known) {
    StreamRow row = node.streams().row(known.name());
    return row == null || row.id() != known.id() ? known : row.forReads();
  }

  /** Restarts the timer of the stream's live reads if its TTL has changed. */
  private void follow(StreamRow row) {
    LiveReads reads = live.get(new Key(row.name(), row.id()));
    if (reads != null && ttlNanos(row) != ttlNanos(reads.row)) {
      reads.row = row.forReads();
      reads.timer.cancel();
      reads.timer = loop.schedule(Duration.ZERO, () -> repeat(reads));
    }
  }

  private void repeat(LiveReads reads) {
    if (ttlNanos(reads.row) == 0) {
      return;
    }
    count(reads.row);
    Duration period = Duration.ofNanos(ttlNanos(reads.row) / LIVE_RENEWALS_PER_TTL);
    reads.timer =
        loop.schedule(
            period,
            () -> {
              repeat(reads);
              if (hasLapsed(reads.row)) {
                List.copyOf(reads.onLapse.values()).forEach(Runnable::run);
              }
            });
  }

  private void leave(Key key, LiveReads reads, Cancellable handle) {
    reads.onLapse.remove(handle);
    if (reads.onLapse.isEmpty()) {
      live.remove(key);
      reads.timer.cancel();
      count(reads.row);
    }
  }

  private void pass(String name) {
    queue.add(name);
    if (isSending) {
      node.streams().renew(name); // on the master, a slow quorum must not delay the renewal
    } else {
      send();
    }
  }

  private void send() {
    List<String> names = new ArrayList<>();
    while (!queue.isEmpty() && names.size() < Request.MAX_NAMES) {
      names.add(queue.removeFirst());
    }
    isSending = !names.isEmpty();
    if (isSending) {
      long sentNanos = loop.nanoTime();
      master.renewAndAsk(names, reply -> onReply(names, sentNanos, reply));
    }
  }

  /** A node finds its divergence in the reply of a master that has taken the names. */
  private void onReply(List<String> names, long sentNanos, Reply reply) {
    if (reply instanceof Index || reply instanceof Doubt.Diverged) {
      stuckSinceNanos = null;
      loop.schedule(queue.size() < Request.MAX_NAMES ? BATCH_PAUSE : Duration.ZERO, this::send);
    } else {
      if (stuckSinceNanos == null) {
        stuckSinceNanos = sentNanos;
      }
      queue.addAll(names);
      loop.schedule(RETRY_PAUSE, this::send);
    }
  }

  /** Returns 0 if no use can prolong the stream's life. */
  private static long ttlNanos(StreamRow row) {
    Long ttl = row.settings().ttlSeconds();
    return ttl == null || row.gone() ? 0 : TimeUnit.SECONDS.toNanos(Math.min(ttl, MAX_TTL_SECONDS));
  }

  /** A stream that is created again may have another TTL. */
  private record Key(String name, int id) {}

  /** The live reads of one stream, which share a timer. */
  private static final class LiveReads {
    StreamRow row;
    final Map<Cancellable, Runnable> onLapse = new LinkedHashMap<>();
    NodeLoop.Timer timer = () -> {};

    LiveReads(StreamRow row) {
      this.row = row;
    }
  }
}
