package io.replog.node.master;

import io.replog.core.EpochClock;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.local.EpochClocks;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.ClockReport;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.storage.log.SegmentedLog;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Notes how long an {@link ActiveMaster} has led since the log's last entry, so that this time
 * counts for retention and deduplication after the epoch has ended. A deposed master may still
 * believe that it leads, so a reading needs a quorum. On the node's thread only.
 */
final class IdleTime {
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(5);

  /** A change of master loses at most one interval before it, and one after it. */
  private static final int INTERVALS_PER_AGE = 60;

  private final MasterContext context;
  private final Mastership mastership;
  private final Replicators replicators;
  private final Appends appends;
  private final LinearizableReads reads;
  private final EpochClocks clocks;
  private final long intervalNanos;
  private final long beganNanos;

  /** Where earlier masters have left the clock of the epoch in which the log ends. */
  private final long inheritedMillis;

  /** The secondaries that have got all readings on their current link. */
  private final Set<String> told = new HashSet<>();

  private long seenSequence;
  private long seenNanos;

  IdleTime(
      MasterContext context,
      Mastership mastership,
      Replicators replicators,
      Appends appends,
      LinearizableReads reads) {
    this.context = context;
    this.mastership = mastership;
    this.replicators = replicators;
    this.appends = appends;
    this.reads = reads;
    this.clocks = context.localLog().epochClocks();
    Duration keys = context.config().appends().deduplicationAge();
    Duration retained = context.config().retention().age();
    long shorter = Math.min(keys.toMillis(), (retained == null ? keys : retained).toMillis());
    this.intervalNanos =
        Math.max(MIN_INTERVAL.toNanos(), Duration.ofMillis(shorter / INTERVALS_PER_AGE).toNanos());
    SegmentedLog log = context.localLog().log();
    this.inheritedMillis =
        log.lastTimestamp()
            + clocks.millisAfter(log.lastEpoch(), log.lastTimestamp(), mastership.epoch());
    this.beganNanos = context.loop().nanoTime();
    this.seenNanos = beganNanos;
    this.seenSequence = appends.nextSequence();
  }

  /** Called at every heartbeat. */
  void tick() {
    if (appends.nextSequence() != seenSequence) {
      seenSequence = appends.nextSequence();
      seenNanos = context.loop().nanoTime();
    } else if (context.loop().nanoTime() - seenNanos >= intervalNanos
        && context.localLog().lastSequence() > 0) {
      note(() -> {});
    }
    tellSecondaries();
  }

  /** Takes a reading now, and runs a task if a quorum confirms it. */
  void note(Runnable onConfirmed) {
    appends.flush();
    seenNanos = context.loop().nanoTime();
    long epoch = context.localLog().log().lastEpoch();
    long millis =
        epoch == mastership.epoch()
            ? appends.timestamp()
            : inheritedMillis + Duration.ofNanos(seenNanos - beganNanos).toMillis();
    List<EpochClock> reading =
        epoch == 0 ? List.of() : List.of(new EpochClock(epoch, millis, mastership.epoch()));
    reads.requestReadIndex(
        permit -> {
          if (permit instanceof ReadPermit.Granted) {
            clocks.learn(new ClockReport(mastership.clusterId(), reading));
            told.clear();
            tellSecondaries();
            onConfirmed.run();
          }
        });
  }

  private void tellSecondaries() {
    for (SecondaryReplicator replicator : replicators) {
      if (!replicator.isStreaming()) {
        told.remove(replicator.node());
      } else if (told.add(replicator.node())) {
        clocks.report().ifPresent(replicator.session()::send);
      }
    }
  }
}
