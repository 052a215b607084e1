package io.replog.node.read;

import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a node lets go of its clients, on every role and for every kind of read: once its
 * confirmations have failed for {@code replog.unhealthy}, or a master has removed it. A usual
 * takeover is shorter, and so ends nothing.
 *
 * <p>A waiting reader cannot tell a silent cluster from a node that is cut off. So the node
 * confirms once a second while readers wait, after it has refused a request, and from a failure
 * until the next success.
 *
 * <p>Any thread may call it. Callbacks run on the node's thread, and must neither block nor throw.
 */
public final class IsolationWatch {
  /**
   * Each reader may stay this long. Without any master, all nodes let go, and their clients would
   * otherwise reconnect without a pause.
   */
  public static final Duration LEAST_STAY = Duration.ofSeconds(5);

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Logger LOG = LoggerFactory.getLogger(IsolationWatch.class);

  private final Node node;
  private final NodeLoop loop;
  private final ReadIndex index;
  private final Duration unhealthy;

  // guarded by this
  private final Set<Reader> readers = new LinkedHashSet<>();
  private boolean isTicking;
  private boolean isCheckWanted;

  /** When the first confirmation began that has failed since the last success, or null. */
  private @Nullable Long failingSinceNanos;

  /** When the newest confirmation began that has succeeded. A standby's results may overtake. */
  private long confirmedAtNanos;

  private volatile boolean isCutOff;

  public IsolationWatch(Node node, NodeLoop loop, ReadIndex index, Duration unhealthy) {
    this.node = node;
    this.loop = loop;
    this.index = index;
    this.unhealthy = unhealthy;
    this.confirmedAtNanos = loop.nanoTime();
  }

  /** Returns whether clients are better off at another node. */
  public boolean letsGo() {
    return isCutOff || node.isRemoved();
  }

  /**
   * Registers a waiting reader until the result is closed.
   *
   * @param waited how long the reader has been here already
   * @param onLetGo runs after each {@link #LEAST_STAY} of the reader, while the node lets go
   */
  public synchronized Cancellable watch(Duration waited, Runnable onLetGo) {
    Reader reader = new Reader(loop.nanoTime() - waited.toNanos(), onLetGo);
    readers.add(reader);
    startTicking();
    return reader;
  }

  /** Confirms once within a second, because a request has failed. */
  public synchronized void checkSoon() {
    isCheckWanted = true;
    startTicking();
  }

  private void startTicking() {
    if (!isTicking) {
      isTicking = true;
      loop.execute(() -> loop.schedule(INTERVAL, this::tick));
    }
  }

  /** Does not wait for the last confirmation, which may hang until its own limit. */
  private void tick() {
    synchronized (this) {
      isTicking = isCheckWanted || !readers.isEmpty();
      isCheckWanted = false;
      if (!isTicking) {
        return;
      }
    }
    loop.schedule(INTERVAL, this::tick);
    long beganNanos = loop.nanoTime();
    ClusterView.Active asked = node.cluster().active();
    var _ = index.confirm(view -> onResult(beganNanos, asked, view.doubt()));
  }

  private void onResult(
      long beganNanos, ClusterView.@Nullable Active asked, @Nullable Doubt doubt) {
    if (doubt == null) {
      failingSinceNanos = null;
      confirmedAtNanos += Math.max(0, beganNanos - confirmedAtNanos);
      if (isCutOff) {
        isCutOff = false;
        LOG.info("keeping clients again node={}", node.id());
      }
    } else if (beganNanos - confirmedAtNanos > 0) {
      long since = failingSinceNanos == null ? beganNanos : failingSinceNanos;
      failingSinceNanos = since;
      ClusterView.Active active = node.cluster().active();
      boolean hasNewMaster = active != null && !active.equals(asked); // it gets its chance first
      if (!isCutOff && !hasNewMaster && loop.nanoTime() - since >= unhealthy.toNanos()) {
        isCutOff = true;
        LOG.info(
            "letting go of clients node={} reason={} why=this node is behind, or has no master",
            node.id(),
            doubt);
      }
      checkSoon();
    }
    if (letsGo()) {
      takeDueReaders().forEach(Runnable::run);
    }
  }

  private synchronized List<Runnable> takeDueReaders() {
    long now = loop.nanoTime();
    List<Runnable> due = new ArrayList<>();
    for (Reader reader : readers) {
      if (now - reader.sinceNanos >= LEAST_STAY.toNanos()) {
        reader.sinceNanos = now;
        due.add(reader.onLetGo);
      }
    }
    return due;
  }

  private final class Reader implements Cancellable {
    private final Runnable onLetGo;
    private long sinceNanos;

    Reader(long sinceNanos, Runnable onLetGo) {
      this.sinceNanos = sinceNanos;
      this.onLetGo = onLetGo;
    }

    @Override
    public void close() {
      synchronized (IsolationWatch.this) {
        readers.remove(this);
      }
    }
  }
}
