package io.replog.node.stream;

import io.replog.core.stream.StreamRow;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * Deletes the streams that have expired. A scan of the table only suggests an expiry: the overlay
 * decides, once a quorum has confirmed that this master was not cut off at the deadline. On the
 * node's thread only.
 */
final class StreamExpiry {
  private static final long SCAN_INTERVAL_MILLIS = 15_000;

  /** A stream that expires later is left to a later scan. */
  private static final long HORIZON_MILLIS = 2 * SCAN_INTERVAL_MILLIS;

  /** Further streams are left to the next scan, which then begins once these are done. */
  private static final int MAX_WATCHED = 50_000;

  /** How soon the master looks again at a stream whose TTL a lease has held off. */
  private static final long LEASED_CHECK_MILLIS = 1000;

  private static final int MAX_STEPS_PER_TURN = 256;

  /** The earliest moment at which a stream can expire, in {@link #uptimeMillis}. */
  private record Due(long millis, String name) {}

  private final MasterContext context;
  private final StreamApplier applier;
  private final MasterLog log;
  private final StreamOverlay overlay;
  private final StreamClock clock;
  private final UseRecorder uses;
  private final OwnAppends own;
  private final long beganNanos;
  private final TreeSet<Due> deadlines =
      new TreeSet<>(Comparator.comparingLong(Due::millis).thenComparing(Due::name));
  private final Map<String, Due> watched = new HashMap<>();

  private NodeLoop.Timer timer = () -> {};
  private long confirmedMillis = -1;
  private boolean isConfirming;
  private long nextScanMillis;
  private long lastExpiringAnchor;

  /** The entry of the last change of a lifetime. */
  private long lastChange;

  private boolean isScanning;
  private boolean hasOverflowed;
  private boolean mayHaveExpiries = true;

  StreamExpiry(
      MasterContext context,
      MasterLog log,
      StreamOverlay overlay,
      StreamClock clock,
      UseRecorder uses,
      OwnAppends own) {
    this.context = context;
    this.applier = context.localLog().streams();
    this.log = log;
    this.overlay = overlay;
    this.clock = clock;
    this.uses = uses;
    this.own = own;
    this.beganNanos = context.loop().nanoTime();
  }

  /** Called at every heartbeat, once the clock runs. */
  void tick() {
    boolean isDue = uptimeMillis() >= nextScanMillis || (hasOverflowed && watched.isEmpty());
    if (isDue && !isScanning && mayHaveExpiries && !applier.isEmpty()) {
      nextScanMillis = uptimeMillis() + SCAN_INTERVAL_MILLIS;
      hasOverflowed = false;
      // a stream that is only in the overlay needs the next scan
      mayHaveExpiries = applier.appliedSequence() < lastExpiringAnchor;
      scan();
    }
    run();
  }

  /** Notes when a new stream expires, if that is soon. */
  void onCreated(StreamRow row) {
    if (hasExpiry(row)) {
      mayHaveExpiries = true;
      lastExpiringAnchor = row.anchor();
      watch(row);
    }
  }

  /** Notes when a stream expires, if that is soon. */
  void watch(StreamRow row) {
    if (add(row, millisUntilExpiry(row))) {
      schedule();
    }
  }

  /** Notes a change of the lifetime. An earlier timer may stay, because it only suggests. */
  void onChanged(StreamRow row) {
    lastChange = Math.max(lastChange, row.anchor());
    onCreated(row);
  }

  /** The same scan finds the streams that need a record of the clock. */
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
          mayHaveExpiries |= found.isNeeded() || applier.row(StreamRow.CLOCK) != null;
          uses.onScanned(found);
        });
  }

  /** The row is from a snapshot, so it must not replace what is known of a newer stream. */
  private void suggest(StreamRow row) {
    if (hasExpiry(row)) {
      mayHaveExpiries = true;
      if (!watched.containsKey(row.name())) {
        add(row, millisUntilExpiry(row));
      }
    }
  }

  private static boolean hasExpiry(StreamRow row) {
    return row.settings().ttlSeconds() != null || row.settings().expiresAtMillis() != null;
  }

  private boolean add(StreamRow row, long left) {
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

  private long millisUntilExpiry(StreamRow row) {
    long left =
        own.rulesAt(clock.millis()).millisUntilExpiry(row, context.loop().currentTimeMillis());
    Long ttl = row.settings().ttlSeconds();
    if (ttl == null || left == Long.MAX_VALUE) {
      return left;
    }
    long graced = clock.withGrace(left + uses.millisAfterRecorded(row), ttl, row.anchor());
    return ttl == 0 ? graced : Math.max(graced, delayAfterChange(row));
  }

  /** The delay begins when the table has the change. Until then, the timer checks again. */
  private long delayAfterChange(StreamRow row) {
    return applier.appliedSequence() < Math.min(lastChange, row.anchor())
        ? context.config().detection().heartbeat().toMillis()
        : context.changedTtls().delayMillis(row.name());
  }

  /** The next tick does what the master cannot append now. */
  private void run() {
    for (int step = 0;
        step < MAX_STEPS_PER_TURN && mayExpire() && millisUntilFirst() <= 0;
        step++) {
      if (deadlines.getFirst().millis() <= confirmedMillis) {
        expire(deadlines.removeFirst().name());
      } else {
        confirm();
      }
    }
    schedule();
  }

  private boolean mayExpire() {
    return !deadlines.isEmpty() && !isConfirming && clock.isRunning() && own.mayDelete();
  }

  private void expire(String name) {
    watched.remove(name);
    StreamRow row = overlay.row(name);
    if (row == null) {
      return;
    }
    long left = millisUntilExpiry(row);
    if (left > 0) {
      add(row, left);
    } else if (row.settings().ttlSeconds() != null && context.isLeased(name)) {
      uses.renew(name);
      add(row, LEASED_CHECK_MILLIS);
    } else {
      uses.forget(name);
      own.append(own.rulesAt(0).delete(row).frame(), _ -> {});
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

  private void schedule() {
    timer.cancel();
    if (mayExpire()) {
      timer =
          context.loop().schedule(Duration.ofMillis(Math.max(0, millisUntilFirst())), this::run);
    }
  }

  private long millisUntilFirst() {
    return deadlines.getFirst().millis() - uptimeMillis();
  }

  private long uptimeMillis() {
    return (context.loop().nanoTime() - beganNanos) / 1_000_000;
  }
}
