package io.replog.node.membership;

import io.replog.cluster.ClusterRecord;
import io.replog.cluster.ClusterRecords.Answer;
import io.replog.core.Seat;
import io.replog.replication.PeerMessage.Mastership;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the cluster record for an {@code ActiveMaster} (protocol, <i>Bootstrap</i>). In
 * Kubernetes, this record names the store that founds the cluster. A founder marks the record as
 * formed before it proposes its first configuration, and so before its first append. Every other
 * master creates a missing record. Each master notes the seats there, for {@link
 * MissingSecondaries} and the chart.
 *
 * <p>On the node's thread only.
 */
public final class ClusterRecordUpdater {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterRecordUpdater.class);

  /** Once the cluster is formed, no append waits for the record, so a failed call waits longer. */
  private static final Duration RETRY_WHEN_FORMED = Duration.ofSeconds(10);

  private final MasterContext context;
  private final Mastership mastership;
  private final BooleanSupplier leads;
  private final Runnable lost;
  private boolean updateNeeded;
  private boolean isOfOtherCluster;

  /** The seats in the record; null until the record is known to be formed. */
  private @Nullable List<String> recordedSeats;

  private boolean callPending;
  private boolean hasFailed;
  private long readAtNanos;
  private String lastWarning = "";

  /**
   * @param leads returns whether the master still leads in this epoch; late answers are ignored
   *     otherwise
   * @param lost called if another store founds or has founded the cluster
   */
  public ClusterRecordUpdater(
      MasterContext context, Mastership mastership, BooleanSupplier leads, Runnable lost) {
    this.context = context;
    this.mastership = mastership;
    this.leads = leads;
    this.lost = lost;
  }

  /** Returns whether the founding of the cluster is complete. If not, starts to complete it. */
  public boolean isConfirmed() {
    if (context.state().incumbentEpoch() > 0) {
      return true;
    }
    if (!updateNeeded) {
      updateNeeded = true;
      readRecord();
    }
    return false;
  }

  /** Called at every heartbeat. Checks the record again if necessary. */
  public void tick() {
    if ((context.desired().wantsNoSecondaries() && isConfirmed())
        || context.state().incumbentEpoch() > 0) {
      updateNeeded = true;
    }
    Duration pause =
        hasFailed && context.state().incumbentEpoch() > 0
            ? RETRY_WHEN_FORMED
            : context.config().detection().suspected();
    boolean due = context.loop().nanoTime() - readAtNanos >= pause.toNanos();
    if (updateNeeded && due) {
      readRecord();
    }
  }

  private void readRecord() {
    if (!callPending && context.records().allowsSeveralFounders() && !isSettled()) {
      callPending = true;
      readAtNanos = context.loop().nanoTime();
      context.records().read(onThisThread(this::onRead));
    }
  }

  private boolean isSettled() {
    return isOfOtherCluster || seats().equals(recordedSeats);
  }

  private List<String> seats() {
    return context.state().membership().inForce().stream()
        .flatMap(configuration -> configuration.seats().stream())
        .map(Seat::node)
        .distinct()
        .sorted()
        .toList();
  }

  private Consumer<Answer> onThisThread(Consumer<Answer> then) {
    return answer ->
        context
            .loop()
            .execute(
                () -> {
                  callPending = false;
                  hasFailed = answer instanceof Answer.Unavailable;
                  if (leads.getAsBoolean()) {
                    then.accept(answer);
                  }
                });
  }

  private void onRead(Answer answer) {
    switch (answer) {
      case Answer.None() -> write(mine());
      case Answer.Is(ClusterRecord record) -> onRead(record);
      case Answer.Changed() -> {}
      case Answer.Unavailable(String why) -> warnOnce("the cluster record cannot be read: " + why);
    }
  }

  private void onRead(ClusterRecord record) {
    boolean founder = record.founder().equals(mastership.store());
    boolean led = context.state().incumbentEpoch() > 0;
    if (!record.clusterId().equals(mastership.clusterId())) {
      LOG.error(
          "the cluster record names another cluster record={} itsCluster={} ours={}",
          context.records().name(),
          record.clusterId(),
          mastership.clusterId());
      isOfOtherCluster = true;
    } else if (record.formed()
        && !record.leftOver()
        && (founder || led)
        && seats().equals(record.seats())) {
      settled(record);
    } else if (founder || led) {
      write(record.asFormed(seats()));
    } else {
      lost.run();
    }
  }

  private ClusterRecord mine() {
    return new ClusterRecord(
            mastership.clusterId(),
            mastership.store(),
            context.config().id(),
            mastership.epoch(),
            true,
            null)
        .asFormed(seats());
  }

  private void write(ClusterRecord next) {
    callPending = true;
    context.records().write(next, onThisThread(this::onWritten));
  }

  private void onWritten(Answer answer) {
    switch (answer) {
      case Answer.Is(ClusterRecord record) -> settled(record);
      case Answer.None(), Answer.Changed() -> {}
      case Answer.Unavailable(String why) ->
          warnOnce("the cluster record cannot be written: " + why);
    }
  }

  private void settled(ClusterRecord record) {
    recordedSeats = record.seats();
    if (context.state().incumbentEpoch() == 0) {
      context.localLog().saveState(state -> state.withIncumbentEpoch(mastership.epoch()));
      LOG.info(
          "cluster formed record={} cluster={} founder={}",
          context.records().name(),
          record.clusterId(),
          record.node());
    }
  }

  private void warnOnce(String what) {
    if (!what.equals(lastWarning)) {
      lastWarning = what;
      LOG.warn("{} record={}", what, context.records().name());
    }
  }
}
