package io.replog.node.master;

import io.replog.core.NodeStatus;
import io.replog.node.health.Health;
import io.replog.node.health.OtherMasters.Rival;
import io.replog.replication.PeerMessage.HealthReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a {@link Standby} tries to take over, from the facts of one moment. A node that is
 * better off goes first, or else the voters could elect a sick one again and again. No safety rule
 * relies on this class.
 *
 * @param voters the secondaries that have ever reported their status
 * @param rivals the other masters that this node has heard of
 * @param reports the current reports of other masters; a healthy one usually sends none
 * @param timeWithoutMaster null while this node knows an active master
 * @param timeAsStandby the time since this node's start, role or last attempt
 */
record Candidacy(
    Own own,
    List<Voter> voters,
    List<Rival> rivals,
    List<HealthReport> reports,
    @Nullable Duration timeWithoutMaster,
    Duration timeAsStandby,
    Duration electionTimeout) {
  /** The longest wait for a rival, however slow it is. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Allows for one split vote. */
  private static final int MAX_ATTEMPTS_OF_RIVAL = 2;

  /**
   * The standby itself.
   *
   * @param report its latest report; null before its first heartbeat
   * @param isFull whether its disk refuses entries, which the report shows only later
   * @param hadDiskError whether a disk error has lately ended its role or its attempt
   * @param isFetching whether it waits for a part of the log
   */
  record Own(
      UUID store,
      @Nullable HealthReport report,
      boolean isFull,
      boolean hadDiskError,
      boolean isFsyncOverdue,
      boolean isLogEmpty,
      boolean isFetching) {}

  /**
   * A secondary's last status.
   *
   * @param isConnected whether that status has come over the current link
   */
  record Voter(
      boolean isConnected,
      boolean hearsMaster,
      long promisedEpoch,
      @Nullable UUID promisedTo,
      long logEpoch,
      long lastSequence) {}

  /** Why a standby begins no attempt now. */
  enum Wait {
    /** As the incumbent, it would get the votes of seats that its successor still reconciles. */
    STANDS_BACK,
    /** An attempt would get no vote, and would discard the part of the log that is on its way. */
    FETCHING,
    /**
     * It could not lead sooner than the candidate, and its copy would slow the candidate's down.
     */
    RIVAL_IS_AHEAD,
    /** A rival with a slow disk would lose every race against a node that is merely full. */
    RIVAL_IS_ABLER,
    /** The promise would block the node's thread. */
    FSYNC_OVERDUE
  }

  /**
   * The time until the next attempt.
   *
   * @param spread the most that chance adds, so that two standbys do not prevent each other's
   *     takeovers again and again
   */
  record Pause(Duration least, Duration spread) {}

  /** Returns nothing if the standby may try now. */
  Optional<Wait> reasonToWait() {
    boolean isLed = connectedVoters().allMatch(Voter::hearsMaster);
    if (isLed && knowsMaster() && standsBack()) {
      return Optional.of(Wait.STANDS_BACK);
    }
    if (isLed && own.isFetching()) {
      return Optional.of(Wait.FETCHING);
    }
    if (isRivalAhead()) {
      return Optional.of(Wait.RIVAL_IS_AHEAD);
    }
    if (isRivalAbler()) {
      return Optional.of(Wait.RIVAL_IS_ABLER);
    }
    return own.isFsyncOverdue() ? Optional.of(Wait.FSYNC_OVERDUE) : Optional.empty();
  }

  /** Returns a short pause without a master, and a long one if another node should go first. */
  Pause pause() {
    Duration least = knowsMaster() ? electionTimeout : electionTimeout.dividedBy(16);
    if (own.isFull() || standsBack()) {
      Duration forSaves =
          aliveRivals()
              .flatMap(rival -> reportOf(rival).stream())
              .map(Health::allowanceOf)
              .max(Duration::compareTo)
              .orElse(Duration.ZERO);
      least = least.plus(electionTimeout.multipliedBy(4)).plus(forSaves);
    }
    return new Pause(least, knowsMaster() ? electionTimeout : electionTimeout.dividedBy(4));
  }

  /**
   * Like {@link #pause}, at the moment when the master is lost. An only standby needs no spread.
   */
  Pause pauseAfterLoss() {
    return rivals.stream().anyMatch(Rival::isHealthy)
        ? pause()
        : new Pause(pause().least(), Duration.ZERO);
  }

  /** Returns whether this standby is sick or empty, and a candidate already copies the log. */
  boolean isRivalAhead() {
    long lastLed = connectedVoters().mapToLong(Voter::logEpoch).max().orElse(0);
    return isPatient()
        && (own.isLogEmpty() || standsBack())
        && connectedVoters().anyMatch(voter -> awaitsRival(voter, lastLed));
  }

  private boolean awaitsRival(Voter voter, long lastLed) {
    long attempts = voter.promisedEpoch() - lastLed;
    UUID candidate = voter.promisedTo();
    return voter.lastSequence() > 0
        && attempts > 0
        && attempts <= MAX_ATTEMPTS_OF_RIVAL
        && candidate != null
        && !candidate.equals(own.store())
        && mayFinish(candidate);
  }

  /** A node that has just started has heard nobody yet. */
  private boolean mayFinish(UUID candidate) {
    List<Rival> known = rivals.stream().filter(one -> candidate.equals(one.store())).toList();
    boolean mayBeAlive =
        timeAsStandby.compareTo(electionTimeout) < 0
            || known.stream().anyMatch(one -> one.status() == NodeStatus.HEALTHY);
    return mayBeAlive
        && known.stream().findFirst().flatMap(this::reportOf).map(Health::canWork).orElse(true);
  }

  private boolean isRivalAbler() {
    return isPatient()
        && (own.hadDiskError() || !canWork())
        && reports.stream().anyMatch(one -> couldTakeOver(one) && Health.canWork(one));
  }

  /** Returns whether other masters should try first. A node that can work yields only once. */
  private boolean standsBack() {
    HealthReport mine = own.report();
    if (own.hadDiskError() || mine == null) {
      return own.hadDiskError();
    }
    if (!canWork()) {
      return aliveRivals().findAny().isPresent();
    }
    long attempts =
        voters.stream().mapToLong(Voter::promisedEpoch).max().orElse(0)
            - voters.stream().mapToLong(Voter::logEpoch).max().orElse(0);
    return attempts <= 1 && aliveRivals().anyMatch(rival -> isBetterOff(rival, mine));
  }

  private boolean isBetterOff(Rival rival, HealthReport mine) {
    HealthReport other = reportOf(rival).orElse(null);
    if (other != null && !other.conditions().isEmpty()) {
      return false;
    }
    if (!mine.conditions().isEmpty()) {
      return true;
    }
    if (other == null || !couldTakeOver(other)) {
      return false;
    }
    long lead = other.copiedSequence() - mine.copiedSequence();
    return lead > Health.FAR_BEHIND
        || (mine.isLow() && !other.isLow() && lead >= -Health.FAR_BEHIND);
  }

  private boolean canWork() {
    HealthReport mine = own.report();
    return mine == null || Health.canWork(mine);
  }

  private static boolean couldTakeOver(HealthReport report) {
    return report.copiedSequence() != Health.NO_CANDIDATE;
  }

  private boolean knowsMaster() {
    return timeWithoutMaster == null;
  }

  private boolean isPatient() {
    return timeWithoutMaster == null || timeWithoutMaster.compareTo(PATIENCE) < 0;
  }

  private Stream<Voter> connectedVoters() {
    return voters.stream().filter(Voter::isConnected);
  }

  private Stream<Rival> aliveRivals() {
    return rivals.stream().filter(Rival::isAlive);
  }

  private Optional<HealthReport> reportOf(Rival rival) {
    return reports.stream().filter(one -> one.node().equals(rival.node())).findFirst();
  }
}
