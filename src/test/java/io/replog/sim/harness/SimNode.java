package io.replog.sim.harness;

import io.replog.Records;
import io.replog.config.CompactionMode;
import io.replog.core.NodeState;
import io.replog.node.MasterNode;
import io.replog.node.NodeProbe;
import io.replog.node.SecondaryNode;
import io.replog.node.api.Faults;
import io.replog.node.api.Node;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.local.BootstrapMode;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.sim.compaction.AuditInvariant;
import io.replog.sim.storage.OldDamage;
import io.replog.storage.DataDirectory;
import io.replog.storage.Fate;
import io.replog.storage.SimDisk;
import io.replog.storage.SimulatedCrash;
import io.replog.storage.disk.DirectoryLockLostException;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A machine with its disk, and a process that can stop and restart. Everything except the disk
 * belongs to one incarnation of the process.
 */
public final class SimNode {
  /** Receives the events of a node. */
  public interface Watcher {
    default void started(SimNode node) {}

    /** Called after each turn of the node. */
    default void afterTurn(SimNode node) {}

    /** Called during a turn or an fsync, before events of other nodes run. */
    default void inTheMiddle(SimNode node) {}

    default void goesDown(SimNode node) {}

    /** Called when a secondary's report has reached the node. */
    default void reported(SimNode node, String secondary, long incarnation) {}

    /** Called when the node went down because of a simulated crash in its disk. */
    void crashed(SimNode node);
  }

  private static final LogOptions SMALL = new LogOptions(2048, 256, 512, 2);

  /** So small that the node writes many segments during one fsync. */
  private static final LogOptions TINY = new LogOptions(400, 64, 128, 2);

  private static final long FASTEST_SYNC_NANOS = 100_000;
  private static final long STALL_NANOS = 400_000_000;
  private static final long LONGEST_STEP_NANOS = 3_000_000;
  private static final long LONGEST_STANDSTILL_NANOS = 1_500_000_000;

  private NodeConfig config;
  private final boolean master;
  private final SimClock clock;
  private final SimNetwork network;
  private final Trace trace;
  private final SplittableGenerator random;
  private final long slowestSyncNanos;
  private final Watcher watcher;
  private final PlantedPortBug portBug;
  private final ClusterEnvironment outside;
  private final EvidenceKeys keys;
  private final DiskWaits diskWaits;
  private @Nullable CompactionMode compaction;
  private boolean disablesStreams;
  private boolean holdsBackfill;
  private @Nullable SimDisk deniedFiles;
  private LogOptions logOptions = SMALL;
  private long skewMillis;
  private SimDisk disk;
  private boolean diskHarmed;
  private @Nullable SimDisk everHarmed;
  private @Nullable SimDisk oldCopy;
  private boolean joins;
  private long lostDisks;
  private long askedTrim;
  private boolean lies;
  private long lostNanos = Long.MIN_VALUE / 2;
  private long fixedSyncNanos;
  private boolean interleaved;
  private long incarnation;
  private long downs;
  private @Nullable SimLoop loop;
  private @Nullable DataDirectory directory;
  private @Nullable Node node;
  private @Nullable Mirror mirror;
  private @Nullable SimReads reads;
  private @Nullable SimRepairs repairs;

  SimNode(
      NodeConfig config,
      boolean master,
      SimClock clock,
      SimNetwork network,
      Trace trace,
      SplittableGenerator random,
      long slowestSyncNanos,
      Watcher watcher,
      PlantedPortBug portBug,
      ClusterEnvironment outside,
      EvidenceKeys keys) {
    this.keys = keys;
    this.outside = outside;
    this.config = config;
    this.master = master;
    this.clock = clock;
    this.network = network;
    this.trace = trace;
    this.random = random;
    this.slowestSyncNanos = slowestSyncNanos;
    this.watcher = watcher;
    this.portBug = portBug;
    this.diskWaits = new DiskWaits(clock);
    this.skewMillis = random.nextLong(4000) - 2000;
    this.disk = newDisk();
  }

  private SimDisk newDisk() {
    SimDisk fresh = new SimDisk(config.id());
    fresh.onForce(this::forcing);
    return fresh;
  }

  public String id() {
    return config.id();
  }

  public String url() {
    return config.url();
  }

  /** Returns the keys that the node signs and verifies with. */
  public EvidenceKeys keys() {
    return keys;
  }

  /** Sets the switch of compaction for the next start. */
  public void setCompacts(boolean isOn) {
    setCompaction(isOn ? CompactionMode.AT_ONCE : CompactionMode.OFF);
  }

  /** Like {@link #setCompacts}. A node for which a test sets neither has compaction off. */
  public void setCompaction(CompactionMode mode) {
    compaction = mode;
  }

  /** Sets whether this master fetches only the kept files that something waits for. */
  public void holdBackfill(boolean isHeld) {
    holdsBackfill = isHeld;
    if (up()) {
      NodeProbe.holdBackfill(node(), isHeld);
    }
  }

  public boolean holdsBackfill() {
    return holdsBackfill;
  }

  /** Records that the network has told this node that a peer lacks a file which the peer has. */
  void onFileDenied() {
    deniedFiles = disk;
  }

  public boolean wasDeniedFiles() {
    return deniedFiles == disk;
  }

  public void onTrimAsked(long before) {
    askedTrim = Math.max(askedTrim, before);
  }

  /** Returns the highest sequence before which a client has asked this node to trim. */
  public long askedTrim() {
    return askedTrim;
  }

  /** Sets {@code replog.streams.enabled=false} for the next start. */
  public void disableStreams() {
    disablesStreams = true;
  }

  /** Takes effect at the next start. No batch is longer than a segment. */
  public void setSegmentBytes(int bytes) {
    logOptions = SMALL.withSegmentBytes(bytes);
  }

  /** Lets the node skip old segments at its next starts, and check and repair them. */
  public void setRepairs(SimRepairs own) {
    repairs = own;
  }

  public boolean hasRepairs() {
    return repairs != null;
  }

  public SimRepairs repairs() {
    return Objects.requireNonNull(repairs);
  }

  public NodeConfig config() {
    return config;
  }

  /** Takes effect at the next start. */
  public void setMaxWaiting(int appends) {
    config = Records.with(config, "appends", Records.with(config.appends(), "maxWaiting", appends));
  }

  public boolean master() {
    return master;
  }

  public boolean up() {
    return node != null;
  }

  public boolean paused() {
    return loop != null && loop.paused();
  }

  public long incarnation() {
    return incarnation;
  }

  public long downs() {
    return downs;
  }

  public SimDisk disk() {
    return disk;
  }

  public DiskWaits diskWaits() {
    return diskWaits;
  }

  RandomGenerator random() {
    return random;
  }

  /** Returns the running node. Call only while {@link #up()}. */
  public Node node() {
    return required(node);
  }

  public NodeLoop loop() {
    return required(loop);
  }

  public SimReads reads() {
    return required(reads);
  }

  public DataDirectory directory() {
    return required(directory);
  }

  public NodeState state() {
    return directory().state();
  }

  /** Returns the last known content of the log. Call only while {@link #up()}. */
  public Mirror mirror() {
    return required(mirror);
  }

  public long committed() {
    return node().watermarks().committedSequence();
  }

  /** Returns the epoch that the node leads, 0 if it does not lead. */
  public long activeEpoch() {
    return up() ? NodeProbe.activeEpoch(node()) : 0;
  }

  private <T> T required(@Nullable T part) {
    if (part == null) {
      throw new IllegalStateException(id() + " is down");
    }
    return part;
  }

  /** Runs a read, during which the node's disk may crash the node. */
  public void read(Runnable reading) {
    SimLoop mine = loop;
    if (mine != null) {
      mine.guarded(() -> readUpToDamage(reading));
    }
  }

  /** Runs a read, which ends early at damage that {@link OldDamage} has injected. */
  public void readUpToDamage(Runnable reading) {
    try {
      reading.run();
    } catch (DamagedLogException damage) {
      if (repairs == null) {
        throw damage;
      }
      repairs.onFound(damage);
    }
  }

  // ---- start, stop and crashes

  public void start() {
    if (up()) {
      return;
    }
    incarnation++;
    SimLoop mine =
        new SimLoop(
            clock,
            id(),
            random.split(),
            () -> skewMillis,
            diskWaits,
            () -> watcher.inTheMiddle(this),
            this::afterTurn,
            this::died);
    loop = mine;
    try {
      open(mine);
    } catch (SimulatedCrash crash) {
      down(true, "in recovery: " + crash.getMessage());
      watcher.crashed(this);
    } catch (SimRepairs.GaveUp stop) {
      died(stop);
    } catch (DamagedLogException | DamagedFileException damaged) {
      damaged(damaged);
    } catch (StorageException failed) {
      if (!diskHarmed) {
        throw failed;
      }
      down(false, "could not start: " + failed.getMessage());
      watcher.crashed(this);
    }
  }

  private void afterTurn() {
    AuditInvariant.check(this);
    watcher.afterTurn(this);
  }

  private void open(SimLoop mine) {
    LogOptions options = interleaved ? TINY : logOptions;
    Function<LogOptions, DataDirectory> opener =
        chosen -> DataDirectory.open(disk, id(), this::uuid, chosen);
    DataDirectory opened = repairs == null ? opener.apply(options) : repairs.open(options, opener);
    directory = opened;
    if (opened.lostTail() != null && !diskHarmed) {
      throw new Violation(
          "3", id() + " lost acknowledged entries without a disk fault: " + opened.lostTail());
    }
    RandomGenerator dice = random.split();
    NodeConfig running =
        portBug.configured(joins ? SimCluster.joining(config) : config, incarnation);
    if (disablesStreams) {
      running = Records.with(running, "streams", Records.with(running.streams(), "enabled", false));
    }
    if (compaction != null) {
      running = Records.with(running, "compaction", compaction);
      mine.delayBackground();
    }
    node =
        master
            ? new MasterNode(
                running,
                opened,
                mine,
                task -> sync(mine, task),
                network.of(this),
                dice,
                Faults.NONE,
                outside,
                keys)
            : new SecondaryNode(
                running,
                opened,
                mine,
                task -> sync(mine, task),
                network.of(this),
                dice,
                Faults.NONE,
                keys);
    if (holdsBackfill) {
      NodeProbe.holdBackfill(node, true);
      mine.slowDownBackground();
    }
    if (repairs != null) {
      repairs.startScrubber(mine);
    }
    mirror = new Mirror(id(), repairs == null ? () -> 0 : repairs::damagedUpTo);
    reads = SimReads.of(node, mine, network.callsOf(this));
    diskHarmed &= !disk.isRoomy();
    trace.note(id() + " started: " + opened.state());
    watcher.started(this);
  }

  /** Handles damage that stops the node: the operator replaces the disk. */
  private void damaged(StorageException damaged) {
    if (!diskHarmed) {
      throw new Violation("7", id() + " found damage without a disk fault", damaged);
    }
    trace.note(id() + " found damage and is reformatted: " + damaged.getMessage());
    loseDisk();
    start();
  }

  private UUID uuid() {
    return new UUID(random.nextLong(), random.nextLong());
  }

  public void jumpClock(long millis) {
    trace.note(id() + " has a wall clock that jumps by " + Duration.ofMillis(millis));
    skewMillis += millis;
  }

  /** Returns the node's wall clock in ms since 1970 UTC. */
  public long wallMillis() {
    return clock.millis() + skewMillis;
  }

  /** Makes each later fsync of the node take this long. */
  public void slowSyncs(long nanos) {
    fixedSyncNanos = nanos;
  }

  private long syncNanos() {
    if (fixedSyncNanos > 0) {
      return fixedSyncNanos;
    }
    return random.nextInt(100) == 0
        ? random.nextLong(STALL_NANOS)
        : FASTEST_SYNC_NANOS + random.nextLong(slowestSyncNanos);
  }

  private void sync(SimLoop mine, Runnable task) {
    mine.onOtherThread(
        interleaved ? random.nextLong(FASTEST_SYNC_NANOS) : syncNanos(), "sync", task);
  }

  /** Makes later turns and fsyncs take time, so that events of other nodes run during them. */
  public void interleave() {
    interleaved = true;
  }

  /** Takes the time of one fsync call. A sync of the log has at least two of them. */
  private void forcing(String path, boolean underLock) {
    SimLoop mine = loop;
    if (mine != null && mine.busy() && !mine.syncing()) {
      diskWaits.onFsync(mine);
    }
    if (mine == null || !interleaved) {
      return;
    }
    if (mine.syncing()) {
      mine.takeTime(syncNanos() / 2, underLock);
    } else if (random.nextInt(3) == 0) {
      mine.takeTime(stepNanos(), underLock);
    }
  }

  /** Pauses the node after a message or a response, in one of {@code oneIn} cases. */
  public void pauseAfterSending(int oneIn) {
    SimLoop mine = loop;
    if (mine != null && interleaved && random.nextInt(oneIn) == 0) {
      mine.takeTime(stepNanos(), false);
    }
  }

  private long stepNanos() {
    return random.nextInt(50) == 0
        ? random.nextLong(LONGEST_STANDSTILL_NANOS)
        : random.nextLong(LONGEST_STEP_NANOS);
  }

  /** Returns true if the node is in a turn or an fsync. */
  public boolean busy() {
    return loop != null && loop.busy();
  }

  /** Kills the process. Its disk keeps all written data. */
  public void kill() {
    if (up()) {
      down(false, "killed");
    }
  }

  /** Stops the process in order, unless it is paused, or in a turn or an fsync. */
  public void stop() {
    SimLoop mine = loop;
    Node running = node;
    if (mine == null || running == null || mine.paused() || mine.busy()) {
      return;
    }
    trace.note(id() + " stops in order");
    mine.untilTheEnd();
    mine.guarded(() -> running.handOver(Duration.ofSeconds(1)));
    mine.guarded(() -> running.stop(Duration.ZERO));
    if (up()) {
      down(false, "stopped");
    }
  }

  /** Applies injected faults. A node that is down starts without them. */
  public void switchFaults(Faults faults) {
    if (up()) {
      node().setFaults(faults);
    }
  }

  /** Cuts the machine's power: the disk may lose data without an fsync. */
  public void powerFailure() {
    if (up()) {
      down(true, "power failure");
    }
  }

  private void down(boolean machine, String why) {
    trace.note(id() + " is down: " + why);
    downs++;
    if (loop != null) {
      loop.end();
    }
    if (node != null) {
      watcher.goesDown(this);
    }
    loop = null;
    node = null;
    directory = null;
    mirror = null;
    reads = null;
    if (machine) {
      disk.crash(Fate.MIXED, random);
    } else {
      disk.killProcess();
    }
    network.nodeDown(this, !machine || random.nextBoolean());
  }

  private void died(Throwable escaped) {
    switch (escaped) {
      case SimulatedCrash crash -> down(true, String.valueOf(crash.getMessage()));
      case SimRepairs.GaveUp stop -> down(random.nextBoolean(), stop.getMessage());
      case StorageException storage when diskHarmed ->
          down(false, "gave up: " + storage.getMessage());
      case DirectoryLockLostException lost when diskHarmed ->
          down(false, "stopped itself: " + lost.getMessage());
      case RuntimeException broke when lies ->
          down(false, "failed because of its own lies: " + broke);
      default -> throw new Violation("invariant", id() + " broke: " + escaped, escaped);
    }
    watcher.crashed(this);
  }

  public void pause() {
    if (loop != null) {
      loop.pause();
    }
  }

  public void resume() {
    if (loop != null) {
      loop.resume();
    }
  }

  /**
   * Replaces the disk with an empty one. Call only while the node is down. If no members are
   * declared and the founding is not recorded, only the operator can tell a master that its log is
   * lost and not new.
   */
  public void loseDisk() {
    disk = newDisk();
    lostNanos = clock.nowNanos();
    lostDisks++;
    joins |=
        config.declared().isEmpty() && outside.records().equals(ClusterEnvironment.NONE.records());
    diskHarmed = false;
  }

  public long lostDisks() {
    return lostDisks;
  }

  /** Gives the node {@code --new-cluster}, from its next start on. */
  public void forcesNewCluster() {
    config = Records.with(config, "bootstrap", BootstrapMode.FORCED);
  }

  /** Makes the node join a cluster and never begin a log, from its next start on. */
  public void joins() {
    joins = true;
  }

  /** Replaces the disk. Call only while the node is down. */
  public void replaceDisk(SimDisk other) {
    disk = other;
    everHarmed = other;
    oldCopy = other;
    disk.onForce(this::forcing);
    lostNanos = clock.nowNanos();
    diskHarmed = true;
  }

  /** Returns whether the disk has come from {@link #replaceDisk}. */
  public boolean hasOldCopy() {
    return oldCopy == disk;
  }

  /** Returns when the disk was last lost or replaced. */
  public long lostNanos() {
    return lostNanos;
  }

  /** Returns true if this disk has ever had a fault. A start does not read the kept files. */
  public boolean wasHarmed() {
    return everHarmed == disk;
  }

  public boolean harmed() {
    return diskHarmed;
  }

  /** Records that the disk has faults. Their effects do not count as violations. */
  public void harmDisk() {
    everHarmed = disk;
    diskHarmed = true;
  }

  /** Records that the node lies. Its failures do not count as violations. */
  public void lies() {
    lies = true;
  }

  public @Nullable PeerLinkHandler accept(PeerLink link) {
    return node().acceptLink(link);
  }
}
