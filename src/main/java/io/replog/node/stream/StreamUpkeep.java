package io.replog.node.stream;

import io.replog.core.AppendOutcome;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamRules;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends what no client asks for: it records the uses of streams and the clock, deletes the
 * streams that have expired, and corrects counts of forks. A scan of the table only suggests an
 * expiry: the overlay decides, once a quorum has confirmed that this master was not cut off at the
 * deadline.
 *
 * <p>On the node's thread only.
 */
final class StreamUpkeep {
  private static final long SCAN_INTERVAL_MILLIS = 15_000;

  /** A stream that expires later is left to a later scan. */
  private static final long HORIZON_MILLIS = 2 * SCAN_INTERVAL_MILLIS;

  /** Further streams are left to the next scan, which then begins once these are done. */
  private static final int MAX_WATCHED = 50_000;

  private static final int MAX_STEPS_PER_TURN = 256;

  /** Each may write a whole row. */
  private static final int MAX_RECOUNTS_PER_TICK = 16;

  /** The earliest moment at which a stream can expire, in {@link #uptimeMillis}. */
  private record Due(long millis, String name) {}

  private final MasterContext context;
  private final StreamApplier applier;
  private final MasterLog log;
  private final StreamOverlay overlay;
  private final StreamHeadroom headroom;
  private final StreamClock clock;
  private final UnrecordedUses uses;
  private final StreamAging aging;
  private final BiConsumer<StreamFrame, Consumer<AppendOutcome>> append;
  private final long beganNanos;
  private final TreeSet<Due> deadlines =
      new TreeSet<>(Comparator.comparingLong(Due::millis).thenComparing(Due::name));
  private final Map<String, Due> watched = new HashMap<>();

  private Cancellable replay = () -> {};
  private ClockRecord lastScan = new ClockRecord();
  private NodeLoop.@Nullable Timer timer;
  private long latestUseMillis;
  private long confirmedMillis = -1;
  private boolean isConfirming;
  private long nextScanMillis;
  private long lastExpiringCreation;
  private boolean isReady;
  private boolean isScanning;
  private boolean hasOverflowed;
  private boolean mayHaveExpiries = true;
  private boolean hasEnded;

  /** After a refusal, the master tries again at the next heartbeat. */
  private boolean hasTriedToRenewAll;

  /**
   * @param append gives a frame its sequences, and adds its rows to the overlay
   */
  StreamUpkeep(
      MasterContext context,
      MasterLog log,
      StreamOverlay overlay,
      StreamHeadroom headroom,
      BiConsumer<StreamFrame, Consumer<AppendOutcome>> append) {
    this.context = context;
    this.applier = context.localLog().streams();
    this.log = log;
    this.overlay = overlay;
    this.headroom = headroom;
    this.clock = new StreamClock(context);
    this.uses = new UnrecordedUses(headroom);
    this.append = append;
    this.aging = new StreamAging(context, log, overlay, headroom, clock, this::mayAppend, append);
    this.beganNanos = context.loop().nanoTime();
  }

  /** Starts the clock once the table has the whole log that this master has adopted. */
  void begin() {
    applier.advance();
    replay = applier.await(context.localLog().lastSequence(), this::readTable);
  }

  void end() {
    hasEnded = true;
    replay.close();
  }

  /** Returns whether the table is complete and the clock runs. No stream may change before. */
  boolean isReady() {
    return isReady;
  }

  /** Returns the rules for the next frame. Within the reserve it records no use. */
  StreamRules rules() {
    return rulesAt(headroom.isReached() ? 0 : clock.millis());
  }

  /** Called at every heartbeat. */
  void tick() {
    if (!isReady) {
      return;
    }
    tickClock();
    boolean isDue = uptimeMillis() >= nextScanMillis || (hasOverflowed && watched.isEmpty());
    if (isDue && !isScanning && mayHaveExpiries && !applier.isEmpty()) {
      nextScanMillis = uptimeMillis() + SCAN_INTERVAL_MILLIS;
      hasOverflowed = false;
      // a stream that is only in the overlay needs the next scan
      mayHaveExpiries = applier.appliedSequence() < lastExpiringCreation;
      scan();
    }
    hasTriedToRenewAll = false;
    run();
    correctCounts();
    aging.tick();
  }

  /** Stops the clock, and so each expiry, while clients cannot use streams. */
  void tickClock() {
    if (isReady) {
      clock.tick(log.refusalOfDeletion() == null && !log.isHoldingRequests());
    }
  }

  /**
   * Records the clock if a stream needs that. The record would age the uses that the log lacks.
   *
   * @param isLast whether the epoch is about to end
   */
  void recordClock(boolean isLast) {
    if (mayAppend() && log.refusalOfAll() == null && !headroom.isReached() && uses.isEmpty()) {
      boolean hasRow = overlay.row(StreamRow.CLOCK) != null;
      StreamRow row = StreamRow.clock(clock.millis(), uses.renewedMillis());
      boolean isUrgent = isLast || recordedRenewalMillis() > row.renewedMillis();
      StreamFrame frame = lastScan.frame(log.nextSequence(), row, hasRow, isUrgent);
      if (frame != null) {
        append.accept(frame, _ -> {});
      }
    }
  }

  boolean hasUnrecordedUses() {
    return !uses.isEmpty();
  }

  /**
   * Writes one entry instead of the uses for which the disks have no room. The next master cannot
   * know which streams were used, so it begins all TTLs anew. The row has no {@code used}, because
   * a master up to 0.6.0 would only find the streams older.
   */
  private void renewAllForSuccessor() {
    hasTriedToRenewAll = true;
    StreamFrame frame = new StreamFrame(log.nextSequence());
    frame.state(StreamRow.clock(0, successorsStartMillis()));
    append.accept(frame, _ -> {});
  }

  private boolean mustRenewAll() {
    long startMillis = successorsStartMillis();
    return !hasTriedToRenewAll
        && uses.areAgedBy(startMillis)
        && recordedRenewalMillis() < startMillis;
  }

  private long successorsStartMillis() {
    return Math.max(latestUseMillis, overlay.latestUseMillis());
  }

  private long recordedRenewalMillis() {
    StreamRow row = overlay.row(StreamRow.CLOCK);
    return row == null ? 0 : row.renewedMillis();
  }

  /** Restarts the TTL of a stream that a client has read, or has tried to write. */
  void renew(String name) {
    StreamRow row = hasEnded ? null : overlay.row(name);
    Long ttlSeconds = row == null ? null : row.settings().ttlSeconds();
    if (row != null
        && ttlSeconds != null
        && (!isReady || rulesAt(clock.millis()).renew(row) != null)) {
      uses.add(row, ttlSeconds * 1000, clock.millis());
      schedule();
    }
  }

  /** Called before a write, which may take the room that the unrecorded uses have just got. */
  void claimRoom() {
    if (uses.mayRecord()) {
      schedule();
    }
  }

  /** Forgets a stream whose deletion is committed, unless a new one has its name. */
  void onDeleted(String name) {
    StreamRow row = overlay.row(name);
    if (row == null || row.gone()) {
      uses.remove(name);
    }
  }

  /** Notes when a new stream expires, if that is soon. */
  void watch(String name) {
    StreamRow row = overlay.row(name);
    aging.onCreated(row);
    if (row != null && hasExpiry(row)) {
      mayHaveExpiries = true;
      lastExpiringCreation = row.anchor();
      if (add(row)) {
        schedule();
      }
    }
  }

  /** Finds the latest use, and the forks whose deletion an earlier master has not counted. */
  private void readTable() {
    Map<String, Long> surplus = new LinkedHashMap<>();

    applier.scan(
        row -> {
          latestUseMillis = Math.max(latestUseMillis, row.usedMillis());
          lastScan.visit(row);
          count(surplus, row.name(), row.forks());
          if (row.settings().fork() != null) {
            count(surplus, row.settings().fork().source(), -1);
          }
          if (row.isUnused()) {
            overlay.recount(row.name(), 0);
          }
        },
        () -> {
          surplus.values().removeIf(count -> count < 0); // an import may lack the source
          surplus.forEach(overlay::recount);
          clock.start(latestUseMillis);
          uses.dateAll(latestUseMillis, recordedRenewalMillis());
          isReady = true;
        });
  }

  private static void count(Map<String, Long> counts, String name, long more) {
    if (more != 0 && counts.merge(name, more, Long::sum) == 0) {
      counts.remove(name);
    }
  }

  private StreamRules rulesAt(long clockMillis) {
    return new StreamRules(
        overlay::row,
        log.nextSequence(),
        clockMillis,
        context.random()::nextInt,
        headroom.isTight());
  }

  private long uptimeMillis() {
    return (context.loop().nanoTime() - beganNanos) / 1_000_000;
  }

  private long millisUntilExpiry(StreamRow row) {
    long left = rulesAt(clock.millis()).millisUntilExpiry(row, context.loop().currentTimeMillis());
    Long ttl = row.settings().ttlSeconds();
    return ttl == null || row.gone()
        ? left
        : clock.withGrace(left + uses.millisAfterRecorded(row), ttl, row.anchor());
  }

  private void scan() {
    ClockRecord found = new ClockRecord();
    isScanning = true;
    applier.scan(
        row -> {
          found.visit(row);
          suggest(row);
        },
        () -> {
          isScanning = false;
          lastScan = found;
          if (found.isNeeded() || applier.row(StreamRow.CLOCK) != null) {
            mayHaveExpiries = true;
            recordClock(false);
          }
        });
  }

  /** The row is from a snapshot, so it must not replace what is known of a newer stream. */
  private void suggest(StreamRow row) {
    if (hasExpiry(row)) {
      mayHaveExpiries = true;
      if (!watched.containsKey(row.name())) {
        add(row);
      }
    }
  }

  private static boolean hasExpiry(StreamRow row) {
    return row.settings().ttlSeconds() != null || row.settings().expiresAtMillis() != null;
  }

  private boolean add(StreamRow row) {
    long left = millisUntilExpiry(row);
    if (left > HORIZON_MILLIS) {
      return false;
    }
    if (watched.size() >= MAX_WATCHED) {
      hasOverflowed = true;
      return false;
    }
    Due due = new Due(uptimeMillis() + Math.max(0, left), row.name());
    Due replaced = watched.put(row.name(), due);
    if (replaced != null) {
      deadlines.remove(replaced);
    }
    deadlines.add(due);
    return true;
  }

  /** The next tick does what the master cannot append now. */
  private void run() {
    for (int step = 0; step < MAX_STEPS_PER_TURN && mayAppend(); step++) {
      if (mayRecordUse()) {
        recordUse(uses.removeFirst());
      } else if (mustRenewAll()) {
        renewAllForSuccessor();
      } else if (!mayExpire() || millisUntilFirst() > 0) {
        break;
      } else if (deadlines.getFirst().millis() <= confirmedMillis) {
        expire(deadlines.removeFirst().name());
      } else {
        confirm();
      }
    }
    schedule();
  }

  /** Leaves half of the places for waiting appends to the clients. */
  private boolean mayAppend() {
    return isReady
        && !hasEnded
        && log.refusalOfDeletion() == null
        && !overlay.isCrowded()
        && log.waiting() <= context.config().appends().maxWaiting() / 2;
  }

  private boolean mayRecordUse() {
    return uses.mayRecord() && log.refusalOfAll() == null;
  }

  private boolean mayExpire() {
    return !deadlines.isEmpty() && !isConfirming && clock.isRunning();
  }

  private void recordUse(Map.Entry<String, Long> use) {
    StreamRow row = overlay.row(use.getKey());
    StreamFrame frame = row == null ? null : rulesAt(use.getValue()).renew(row);
    if (frame != null) {
      append.accept(
          frame,
          outcome -> {
            if (outcome instanceof AppendOutcome.Refused) {
              renew(use.getKey());
            }
          });
    }
  }

  /** The master notices an outage late, and a deletion from that time would commit after it. */
  private void confirm() {
    long askedMillis = uptimeMillis();
    isConfirming = true;
    log.requestReadIndex(
        permit -> {
          if (permit instanceof ReadPermit.Granted) {
            isConfirming = false;
            confirmedMillis = askedMillis;
            schedule();
          } else {
            context
                .loop()
                .schedule(context.config().detection().heartbeat(), () -> isConfirming = false);
          }
        });
  }

  private void expire(String name) {
    watched.remove(name);
    StreamRow row = overlay.row(name);
    if (row == null) {
      return;
    }
    if (millisUntilExpiry(row) > 0) {
      add(row);
    } else {
      uses.remove(name);
      append.accept(rules().delete(row).frame(), _ -> {});
    }
  }

  /** A master of 0.3.0 trusts the table's count, and would keep a deleted source for ever. */
  private void correctCounts() {
    for (String name : overlay.miscounted(headroom::isTight, MAX_RECOUNTS_PER_TICK)) {
      StreamRow row = overlay.row(name);
      if (row != null && mayAppend() && (row.forks() == 0 || !headroom.isTight())) {
        append.accept(rules().correct(row), _ -> {});
      }
    }
  }

  private void schedule() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    if (mayAppend() && (hasUsesToWrite() || mayExpire())) {
      long millis = hasUsesToWrite() ? 0 : Math.max(0, millisUntilFirst());
      timer = context.loop().schedule(Duration.ofMillis(millis), this::run);
    }
  }

  private boolean hasUsesToWrite() {
    return mayRecordUse() || mustRenewAll();
  }

  private long millisUntilFirst() {
    return deadlines.getFirst().millis() - uptimeMillis();
  }
}
