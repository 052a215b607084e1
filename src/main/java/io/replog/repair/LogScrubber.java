package io.replog.repair;

import io.replog.config.NodeSettings;
import io.replog.core.NodeState;
import io.replog.node.api.Node;
import io.replog.replication.http.PeerHttp;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.SealedSegments;
import io.replog.storage.recovery.LogRepair;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks and repairs the log of a running node on a thread of its own. It reads the closed segments
 * and the kept files again and again at a limited rate, and repairs damage that it or another
 * reader finds.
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
  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);
  private static final Duration REPORT_RETRY_PAUSE = Duration.ofSeconds(5);
  private static final double NANOS = 1e9;

  private final Node node;
  private final Disk disk;
  private final PeerHttp peerHttp;
  private final NodeSettings settings;
  private final BiConsumer<DamagedLogException, String> giveUp;
  private final SealedSegments sealedSegments;
  private final BlockingQueue<DamagedLogException> reports = new ArrayBlockingQueue<>(MAX_REPORTS);
  private final Thread thread;
  private volatile boolean closed;

  /**
   * @param giveUp stops the node and logs the reason; called at most once
   */
  public LogScrubber(
      Node node,
      Disk disk,
      PeerHttp peerHttp,
      NodeSettings settings,
      BiConsumer<DamagedLogException, String> giveUp) {
    this.node = node;
    this.disk = disk;
    this.peerHttp = peerHttp;
    this.settings = settings;
    this.giveUp = giveUp;
    this.sealedSegments = node.log().sealedSegments();
    // this thread must not be interrupted, since that would close the files that it reads
    this.thread = Thread.ofPlatform().name("log-care").daemon(true).unstarted(this::run);
  }

  public void start() {
    // a report that does not fit into the queue is repeated by the next reader or the next round
    node.onDamage(reports::offer);
    thread.start();
  }

  /** Ends the thread after its current step. */
  @Override
  public void close() {
    closed = true;
  }

  private void run() {
    try {
      // the start has just read the whole log, so the first round can wait
      boolean startNow = false;
      while (!closed) {
        DamagedLogException report =
            nextReport(startNow ? Duration.ZERO : settings.storage().scrubPause());
        startNow = false;
        if (report != null) {
          startNow = onReport(report);
        } else if (settings.storage().scrubBytesPerSecond() > 0) {
          scrubAll();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private @Nullable DamagedLogException nextReport(Duration time) throws InterruptedException {
    return reports.poll(time.toNanos(), TimeUnit.NANOSECONDS);
  }

  // ---- checking

  private void scrubAll() throws InterruptedException {
    for (long first : sealedSegments.firstSequences()) {
      boolean read = false;
      while (!read && !closed) {
        try {
          read = sealedSegments.check(first, this::pace);
        } catch (DamagedLogException damage) {
          read = repair(damage);
        } catch (IOException e) {
          LOG.warn(
              "cannot check a segment, the next round retries: {} node={}", describe(e), node.id());
          read = true;
        }
        takeReport();
      }
    }
    KeptScrubber kept = new KeptScrubber(node.kept(), this::pace);
    while (!closed && kept.checkNext()) {
      takeReport();
    }
    sealedSegments.recordRound(System.currentTimeMillis());
  }

  private void takeReport() throws InterruptedException {
    DamagedLogException report = reports.poll();
    if (report != null) {
      onReport(report);
    }
  }

  /**
   * Sleeps to keep the rate limit after {@code bytes} were read. Returns false if the check has to
   * end, since a report of damage is waiting or this scrubber is closed.
   */
  private boolean pace(int bytes) {
    try {
      TimeUnit.NANOSECONDS.sleep((long) (bytes * NANOS / settings.storage().scrubBytesPerSecond()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
    return !closed && reports.isEmpty();
  }

  // ---- repairing

  /**
   * Handles a report of damage from another reader.
   *
   * @return whether damage was repaired, so that the other segments should be checked now
   */
  private boolean onReport(DamagedLogException report) throws InterruptedException {
    if (sealedSegments.isActiveOrUnsynced(report.sequence())) {
      withdraw();
      giveUp(report, "the segment that is being written cannot be repaired while the node runs");
      return false;
    }
    try {
      sealedSegments.check(report.sequence(), bytes -> !closed);
      sealedSegments.reopen(report.sequence());
    } catch (DamagedLogException damage) {
      return repair(damage);
    } catch (IOException e) {
      LOG.warn("cannot check a report of damage yet: {} node={}", describe(e), node.id());
      Thread.sleep(REPORT_RETRY_PAUSE);
      reports.offer(report);
      return false;
    }
    // the damage was repaired, truncated or trimmed meanwhile, or was a single failed read
    node.rejoin(() -> true);
    return false;
  }

  private boolean repair(DamagedLogException damage) throws InterruptedException {
    NodeState state = LogRepair.state(disk);
    Set<URI> urls = new OtherReplicas(settings).urls(state);
    LOG.error(
        "damage found file={} offset={} sequence={} node={} asking={}",
        damage.file(),
        damage.offset(),
        damage.sequence(),
        node.id(),
        urls);
    if (!withdraw()) {
      giveUp(damage, "the node did not withdraw from its quorums in time");
      return false;
    }
    String why = "no other node is known";
    long deadline = System.nanoTime() + settings.storage().repairTimeout().toNanos();
    boolean gone = isGone(damage);
    while (!gone && !closed && !urls.isEmpty() && System.nanoTime() < deadline) {
      for (URI url : urls) {
        String failure = repairFrom(damage, url);
        if (failure == null) {
          return true;
        }
        why = failure;
      }
      Thread.sleep(RETRY_PAUSE);
      gone = isGone(damage);
    }
    if (gone) {
      LOG.info("damage removed with its segment file={} node={}", damage.file(), node.id());
      node.rejoin(() -> true);
      return true;
    }
    giveUp(damage, why);
    return false;
  }

  /** Returns whether the damaged entry has been truncated or trimmed. */
  private boolean isGone(DamagedLogException damage) {
    long sequence = damage.sequence();
    return sequence < node.log().firstSequence() || sequence > node.log().lastSequence();
  }

  /**
   * Repairs the damage with the frames of one other node. Returns null on success, else the reason
   * of the failure.
   */
  private @Nullable String repairFrom(DamagedLogException damage, URI url)
      throws InterruptedException {
    SealedSegments.Rebuilt rebuilt;
    try {
      PeerRepairSource frames = new PeerRepairSource(url, peerHttp);
      rebuilt = sealedSegments.rebuild(damage.sequence(), frames);
    } catch (IOException | StorageException e) {
      return url + ": " + describe(e);
    }
    String failure = changeAndRejoin(() -> sealedSegments.install(rebuilt));
    if (failure == null) {
      LOG.warn(
          "damage repaired file={} frames={} from={} node={}",
          damage.file(),
          rebuilt.frames(),
          url,
          node.id());
    }
    return failure;
  }

  private static String describe(Exception e) {
    return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
  }

  private void giveUp(DamagedLogException damage, String why) {
    if (!closed) {
      closed = true;
      giveUp.accept(damage, why);
    }
  }

  // ---- the node

  private boolean withdraw() throws InterruptedException {
    CompletableFuture<Boolean> out = new CompletableFuture<>();
    node.withdraw(() -> out.complete(true));
    return Boolean.TRUE.equals(getOrElse(out, () -> false));
  }

  /** A change to the log, which runs on the node's thread. */
  private interface Change {
    boolean make() throws IOException;
  }

  /**
   * Changes the log and lets the node take part in the cluster again. Returns null on success, else
   * the reason of the failure.
   */
  private @Nullable String changeAndRejoin(Change change) throws InterruptedException {
    CompletableFuture<String> result = new CompletableFuture<>();
    node.rejoin(
        () -> {
          try {
            change.make();
            result.complete("");
            return true;
          } catch (IOException e) {
            result.complete(describe(e));
            return false;
          }
        });
    String failure = getOrElse(result, () -> "the node's thread does not answer");
    return failure.isEmpty() ? null : failure;
  }

  private static <T> T getOrElse(CompletableFuture<T> future, Supplier<T> otherwise)
      throws InterruptedException {
    try {
      return future.get(NODE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return otherwise.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }
}
