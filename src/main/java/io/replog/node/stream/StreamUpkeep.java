package io.replog.node.stream;

import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamRules;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the stream clock of the active master, renews streams and deletes those that have expired.
 * The clock starts at the latest use in the table and follows monotonic time, so neither a wrong
 * wall clock nor an outage ends a TTL early. A scan of the table only suggests an expiry: the
 * overlay decides.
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

  private record Due(long clockMillis, String name) {}

  private final MasterContext context;
  private final StreamApplier applier;
  private final MasterLog log;
  private final StreamOverlay overlay;
  private final Consumer<StreamFrame> append;
  private final TreeSet<Due> deadlines =
      new TreeSet<>(Comparator.comparingLong(Due::clockMillis).thenComparing(Due::name));
  private final Map<String, Due> watched = new HashMap<>();

  /** Streams that were read while the master could not record it. At most one for each row. */
  private final LinkedHashSet<String> renewals = new LinkedHashSet<>();

  private Cancellable replay = () -> {};
  private NodeLoop.@Nullable Timer timer;
  private long clockStartMillis;
  private long clockStartNanos;
  private long nextScanMillis;
  private long lastExpiringCreation;
  private boolean isReady;
  private boolean isScanning;
  private boolean hasOverflowed;
  private boolean mayHaveExpiries = true;
  private boolean hasEnded;

  /**
   * @param append gives a frame its sequences, and adds its rows to the overlay
   */
  StreamUpkeep(
      MasterContext context, MasterLog log, StreamOverlay overlay, Consumer<StreamFrame> append) {
    this.context = context;
    this.applier = context.localLog().streams();
    this.log = log;
    this.overlay = overlay;
    this.append = append;
  }

  /** Starts the clock once the table has the whole log that this master has adopted. */
  void begin() {
    applier.advance();
    replay = applier.await(context.localLog().lastSequence(), this::findLatestUse);
  }

  void end() {
    hasEnded = true;
    replay.close();
  }

  /** Returns whether the table is complete and the clock runs. No stream may change before. */
  boolean isReady() {
    return isReady;
  }

  /** Returns the rules for the next frame. */
  StreamRules rules() {
    return new StreamRules(
        overlay::row, log.nextSequence(), clockMillis(), context.random()::nextInt);
  }

  /** Called at every heartbeat. */
  void tick() {
    if (!isReady) {
      return;
    }
    boolean isDue = clockMillis() >= nextScanMillis || (hasOverflowed && watched.isEmpty());
    if (isDue && !isScanning && mayHaveExpiries && !applier.isEmpty()) {
      nextScanMillis = clockMillis() + SCAN_INTERVAL_MILLIS;
      hasOverflowed = false;
      // a stream that is only in the overlay needs the next scan
      mayHaveExpiries = applier.appliedSequence() < lastExpiringCreation;
      isScanning = true;
      applier.scan(this::suggest, () -> isScanning = false);
    }
    run();
  }

  /** Restarts the TTL of a stream that a client has read. */
  void renew(String name) {
    StreamRow row = overlay.row(name);
    if (row != null && (!isReady || rules().renew(row) != null)) {
      renewals.add(name);
      run();
    }
  }

  /** Notes when a new stream expires, if that is soon. */
  void watch(String name) {
    StreamRow row = overlay.row(name);
    if (row != null && hasExpiry(row)) {
      mayHaveExpiries = true;
      lastExpiringCreation = row.anchor();
      if (add(row)) {
        schedule();
      }
    }
  }

  private void findLatestUse() {
    applier.scan(
        row -> clockStartMillis = Math.max(clockStartMillis, row.usedMillis()),
        () -> {
          clockStartNanos = context.loop().nanoTime();
          isReady = true;
        });
  }

  private long clockMillis() {
    return clockStartMillis + (context.loop().nanoTime() - clockStartNanos) / 1_000_000;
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
    StreamRules rules = rules();
    long left = rules.millisUntilExpiry(row, context.loop().currentTimeMillis());
    if (left > HORIZON_MILLIS) {
      return false;
    }
    if (watched.size() >= MAX_WATCHED) {
      hasOverflowed = true;
      return false;
    }
    Due due = new Due(rules.clockMillis() + left, row.name());
    Due replaced = watched.put(row.name(), due);
    if (replaced != null) {
      deadlines.remove(replaced);
    }
    deadlines.add(due);
    return true;
  }

  /** Records the reads first, since they prevent expiries. The next tick does what is left. */
  private void run() {
    for (int step = 0; step < MAX_STEPS_PER_TURN; step++) {
      if (renewals.isEmpty() && (deadlines.isEmpty() || millisUntilFirst() > 0)) {
        break;
      }
      if (!mayAppend()) {
        return;
      }
      if (renewals.isEmpty()) {
        expire(deadlines.removeFirst().name());
      } else {
        recordUse(renewals.removeFirst());
      }
    }
    schedule();
  }

  /** Leaves half of the places for waiting appends to the clients. */
  private boolean mayAppend() {
    return isReady
        && !hasEnded
        && log.refusalOfAll() == null
        && log.waiting() <= context.config().appends().maxWaiting() / 2;
  }

  private void recordUse(String name) {
    StreamRow row = overlay.row(name);
    StreamFrame frame = row == null ? null : rules().renew(row);
    if (frame != null) {
      append.accept(frame);
    }
  }

  private void expire(String name) {
    watched.remove(name);
    StreamRow row = overlay.row(name);
    if (row == null) {
      return;
    }
    StreamRules rules = rules();
    if (rules.millisUntilExpiry(row, context.loop().currentTimeMillis()) > 0) {
      add(row);
    } else {
      append.accept(rules.delete(row).frame());
    }
  }

  private void schedule() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    if (!deadlines.isEmpty() || !renewals.isEmpty()) {
      long millis = renewals.isEmpty() ? Math.max(0, millisUntilFirst()) : 0;
      timer = context.loop().schedule(Duration.ofMillis(millis), this::run);
    }
  }

  private long millisUntilFirst() {
    return deadlines.getFirst().clockMillis() - clockMillis();
  }
}
