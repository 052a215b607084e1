package io.replog.node;

import io.replog.Records;
import io.replog.archive.Archive;
import io.replog.archive.ObjectStore;
import io.replog.config.AppendLogMode;
import io.replog.config.CompactionMode;
import io.replog.config.NodeSettings;
import io.replog.config.Settings;
import io.replog.node.api.Faults;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.local.BootstrapMode;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.log.LogOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A real master without secondaries, whose turns, time and fsyncs the test controls. */
final class LoneMaster implements NodeLoop {
  static final int SEGMENT_BYTES = 4096;

  private record Timed(long nanos, long number, Runnable task) {}

  final SimDisk disk = new SimDisk("master-0");
  MasterNode node;
  int segmentBytes = SEGMENT_BYTES;
  Long retainedBytes;
  Duration retainedAge;
  Duration producerAge = NodeSettings.Retention.NEVER;
  boolean compacts;
  long wallOffsetMillis = 1_700_000_000_000L;

  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final ArrayDeque<Runnable> endOfTurn = new ArrayDeque<>();
  private final PriorityQueue<Timed> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timed::nanos).thenComparingLong(Timed::number));
  private final List<Runnable> heldSyncs = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private Path archiveDirectory;
  private boolean holdsSyncs;
  private long nanos;
  private long timersMade;

  /** Kills the node if it runs, starts it, and runs it for a second. */
  void start(boolean streamsEnabled, Long streamMemory) {
    open(streamsEnabled, streamMemory);
    pass(Duration.ofSeconds(1));
  }

  /** Restarts the node, and returns the sequence that it had applied before its first turn. */
  long appliedAtOpening() {
    open(true, null);
    long applied = node.streams().appliedSequence();
    pass(Duration.ofSeconds(1));
    return applied;
  }

  private void open(boolean streamsEnabled, Long streamMemory) {
    disk.killProcess();
    List.of(tasks, endOfTurn, timers, heldSyncs).forEach(pending -> pending.clear());
    NodeConfig config =
        new NodeConfig(
            "master-0",
            "http://master-0",
            1 << 16,
            List.of(),
            BootstrapMode.FORCED,
            Settings.defaults(NodeSettings.Detection.class),
            Settings.defaults(NodeSettings.Replication.class),
            Records.with(Settings.defaults(NodeSettings.Appends.class), "deduplicationEntries", 1),
            AppendLogMode.OFF,
            new NodeSettings.Retention(retainedBytes, retainedAge, NodeSettings.Retention.NEVER),
            new NodeSettings.Streams(
                streamsEnabled, streamMemory, producerAge, Duration.ofSeconds(1)),
            compacts ? CompactionMode.AT_ONCE : CompactionMode.OFF,
            null);
    LogOptions options = new LogOptions(segmentBytes, 256, 512, 2);
    node =
        new MasterNode(
            config,
            DataDirectory.open(disk, "master-0", () -> new UUID(1, random.nextLong()), options),
            this,
            sync -> (holdsSyncs ? heldSyncs : tasks).add(sync),
            (_, _, _) -> {
              throw new AssertionError("this master has no secondary");
            },
            random,
            Faults.NONE,
            ClusterEnvironment.NONE,
            EvidenceKeys.NONE);
    if (archiveDirectory != null) {
      ObjectStore store = ObjectStore.of(archiveDirectory.toUri());
      var uploads =
          new Archive.Options("test", store, Duration.ofSeconds(1), 1 << 16, this::execute);
      node.requireArchive(new Archive(uploads, node.log(), node.localLog::state));
    }
  }

  /** Restarts the node with an archive, whose uploads run in the node's turns. */
  void archiveTo(Path directory) {
    archiveDirectory = directory;
    start(true, null);
  }

  /** While no fsync runs, nothing commits. */
  void holdSyncs(boolean hold) {
    holdsSyncs = hold;
    tasks.addAll(heldSyncs);
    heldSyncs.clear();
  }

  /** Runs turns until no task is due. */
  void settle() {
    pass(Duration.ZERO);
  }

  void pass(Duration time) {
    long end = nanos + time.toNanos();
    while (!tasks.isEmpty() || (!timers.isEmpty() && timers.peek().nanos() <= end)) {
      if (tasks.isEmpty()) {
        nanos = timers.peek().nanos();
        tasks.add(timers.poll().task());
      }
      for (int left = tasks.size(); left > 0; left--) {
        tasks.remove().run();
      }
      while (!endOfTurn.isEmpty()) {
        endOfTurn.remove().run();
      }
    }
    nanos = end;
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public long currentTimeMillis() {
    return wallOffsetMillis + nanos / 1_000_000;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    Timed timed = new Timed(nanos + delay.toNanos(), timersMade++, task);
    timers.add(timed);
    return () -> timers.remove(timed);
  }

  @Override
  public void atEndOfTurn(Runnable task) {
    endOfTurn.add(task);
  }
}
