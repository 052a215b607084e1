package io.replog.repair;

import io.replog.node.api.Node;
import io.replog.storage.DataDirectory;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.SealedSegments;
import io.replog.storage.recovery.OldSegments;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks and repairs the log of a running node on a thread of its own. It reads the closed segments
 * and the kept files in rounds at a limited rate, and repairs damage that it or another reader
 * finds. The first round begins soon after the start. Each round begins at a random segment, and
 * mixes the kept files in, so that a node which restarts more often than it completes a round still
 * checks all files in time.
 *
 * <p>While damage is being repaired, the node has withdrawn from all quorums, as if it had stopped;
 * the undamaged part of its log can still be read. Damage that cannot be repaired while the node
 * runs stops the node: damage in the segment that is being written, or damage for which no other
 * node has the frames within {@code replog.repair.timeout}. The next start tries again ({@link
 * StartupRepair}), before the node joins the cluster.
 */
public final class LogScrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogScrubber.class);
  private static final int MAX_REPORTS = 64;
  private static final Duration REPORT_RETRY_PAUSE = Duration.ofSeconds(5);
  private static final Duration READY_POLL = Duration.ofMillis(250);

  /** A node that cannot become ready must still find its damage. */
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);

  private static final double NANOS = 1e9;

  private final Node node;
  private final DataDirectory directory;
  private final RepairEnvironment environment;
  private final RepairSettings settings;
  private final BiConsumer<DamagedLogException, String> stopNode;
  private final SealedSegments sealedSegments;
  private final BlockingQueue<DamagedLogException> reports = new ArrayBlockingQueue<>(MAX_REPORTS);
  private final Semaphore wakeUps = new Semaphore(0);

  private final RandomGenerator random;

  /** The first sequences of the segments that the present round has yet to check. */
  private final Deque<Long> segments = new ArrayDeque<>();

  /** Null between rounds. */
  private @Nullable KeptScrubber kept;

  /** The last sequence that the start has skipped; 0 after the first round. */
  private long uncheckedUpTo;

  private @Nullable SegmentRepair repair;
  private boolean awaitsReadiness = true;
  private long dueNanos;
  private volatile boolean closed;

  /**
   * Takes the node's reports of damage from now on.
   *
   * @param stopNode stops the node and logs the reason; called at most once
   */
  public LogScrubber(
      Node node,
      DataDirectory directory,
      RepairEnvironment environment,
      RepairSettings settings,
      BiConsumer<DamagedLogException, String> stopNode) {
    this.node = node;
    this.directory = directory;
    this.environment = environment;
    this.settings = settings;
    this.stopNode = stopNode;
    this.sealedSegments = node.log().sealedSegments();
    this.random = environment.random();
    this.uncheckedUpTo = directory.skippedUpTo();
    pauseFor(READY_TIMEOUT);
    node.onDamage(this::report);
  }

  public void start() {
    // this thread must not be interrupted, since that would close the files that it reads
    Thread.ofPlatform().name("log-care").daemon(true).start(this::run);
  }

  /** Ends the thread after its current step. */
  @Override
  public void close() {
    closed = true;
  }

  private void run() {
    try {
      while (!closed) {
        var _ = wakeUps.tryAcquire(step().toNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Checks one file, or advances a repair. The simulator calls this method instead of {@link
   * #start}.
   *
   * @return the time until the next step is due; an earlier call does no harm
   */
  public Duration step() {
    if (repair != null && !repair.isRepaired()) {
      return repair.step();
    }
    DamagedLogException report = reports.poll();
    long waitNanos = dueNanos - environment.nanoTime();
    if (report != null) {
      onReport(report);
    } else if (awaitsReadiness) {
      if (waitNanos > 0 && !node.isReady()) {
        return READY_POLL;
      }
      awaitsReadiness = false;
      pauseFor(settings.skipped().pause());
    } else if (waitNanos > 0) {
      return Duration.ofNanos(waitNanos);
    } else if (settings.rounds().bytesPerSecond() > 0) {
      continueRound();
    } else {
      pauseFor(settings.rounds().pause());
    }
    return Duration.ZERO;
  }

  private void pauseFor(Duration time) {
    dueNanos = environment.nanoTime() + time.toNanos();
  }

  // ---- checking

  private void continueRound() {
    if (kept == null) {
      List<Long> all = new ArrayList<>(sealedSegments.firstSequences());
      Collections.rotate(all, random.nextInt(Math.max(1, all.size())));
      segments.addAll(all);
      kept = new KeptScrubber(node.kept(), random, this::keepPace);
    } else if (segments.isEmpty() && kept.remaining() == 0) {
      endRound();
    } else if (random.nextInt(segments.size() + kept.remaining()) < kept.remaining()) {
      kept.checkNext();
    } else {
      checkNextSegment();
    }
  }

  /** A damaged segment stays in the queue until it is repaired. */
  private void checkNextSegment() {
    try {
      if (sealedSegments.check(segments.getFirst(), this::keepPace)) {
        segments.removeFirst();
      }
    } catch (DamagedLogException damage) {
      beginRepair(damage);
    } catch (IOException e) {
      LOG.warn(
          "cannot check a segment, the next round retries: {} node={}",
          SegmentRepair.describe(e),
          node.id());
      long first = segments.removeFirst();
      if (first <= uncheckedUpTo) {
        segments.addLast(first);
        pauseFor(REPORT_RETRY_PAUSE);
      }
    }
  }

  private void endRound() {
    if (uncheckedUpTo > 0) {
      LOG.info(
          "checked the segments that the start skipped node={} to={}", node.id(), uncheckedUpTo);
      uncheckedUpTo = 0;
    }
    sealedSegments.recordRound(System.currentTimeMillis());
    kept = null;
    pauseFor(settings.rounds().pause());
  }

  /**
   * Sleeps to keep the rate limit after {@code bytes} were read. Returns false if the check has to
   * end, since a report of damage is waiting or this scrubber is closed.
   */
  private boolean keepPace(int bytes) {
    RepairSettings.Pace pace = uncheckedUpTo > 0 ? settings.skipped() : settings.rounds();
    environment.sleep(Duration.ofNanos((long) (bytes * NANOS / pace.bytesPerSecond())));
    return !closed && reports.isEmpty();
  }

  // ---- repairing

  /** The next reader or the next round repeats a report that does not fit into the queue. */
  private void report(DamagedLogException damage) {
    if (reports.offer(damage)) {
      wakeUps.release();
    }
  }

  private void onReport(DamagedLogException report) {
    if (sealedSegments.isActiveOrUnsynced(report.sequence())) {
      beginRepair(report);
      return;
    }
    try {
      sealedSegments.check(report.sequence(), bytes -> !closed);
      sealedSegments.reopen(report.sequence());
      // the damage was repaired, truncated or trimmed meanwhile, or was a single failed read
      node.rejoin(() -> true);
    } catch (DamagedLogException damage) {
      beginRepair(damage);
    } catch (IOException e) {
      LOG.warn(
          "cannot check a report of damage yet: {} node={}", SegmentRepair.describe(e), node.id());
      environment.sleep(REPORT_RETRY_PAUSE);
      report(report);
    }
  }

  private void beginRepair(DamagedLogException damage) {
    Set<URI> replicas = environment.replicas(directory.state());
    repair =
        new SegmentRepair(
            node, environment, damage, replicas, settings.timeout(), why -> giveUp(damage, why));
    // other segments may be damaged too
    awaitsReadiness = false;
    pauseFor(Duration.ZERO);
  }

  private void giveUp(DamagedLogException damage, String why) {
    if (!closed) {
      closed = true;
      OldSegments.distrust(directory.disk(), damage);
      stopNode.accept(damage, why);
    }
  }
}
