package io.replog.node;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveNote;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.evidence.Equivocation;
import io.replog.history.ReadExecutor;
import io.replog.history.WholeLog;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Faults;
import io.replog.node.api.Node;
import io.replog.node.api.StreamApi;
import io.replog.node.evidence.EquivocationDetector;
import io.replog.node.evidence.EquivocationProofs;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.health.Health;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.DiskGuard;
import io.replog.node.local.FaultGate;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.NodeThread;
import io.replog.replication.PeerMessage.GossipMessage;
import io.replog.storage.DataDirectory;
import io.replog.storage.ProofFiles;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.SegmentedLog;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The common part of {@link MasterNode} and {@link SecondaryNode}: the log, the node's thread,
 * injected faults, and the reaction to disk failures. The subclasses connect these with the rules
 * of their role.
 */
abstract sealed class LocalNode implements Node permits MasterNode, SecondaryNode {
  private static final Logger LOG = LoggerFactory.getLogger(LocalNode.class);
  private static final Duration MAX_TURN = Duration.ofSeconds(30);

  final NodeConfig config;
  private final NodeLoop thread;

  /** The node's thread, with {@link StorageException}s handled by {@link #onStorageFailure}. */
  final NodeLoop loop;

  final LocalLog localLog;
  final LocalHistory history;
  final Health health;
  final FaultGate faultGate;
  final EvidenceKeys keys;
  final EquivocationDetector detector;
  private final StreamApi streams = new NodeStreams(this);
  private volatile boolean repairsDamage;
  private String lastFailure = "";
  private long lastHeartbeatNanos;
  private final CopyOnWriteArrayList<Runnable> subscribers = new CopyOnWriteArrayList<>();
  private final Queue<Consumer<ClusterView>> viewRequests = new ConcurrentLinkedQueue<>();

  /**
   * @param directory open and recovered; this node closes it
   * @param syncThread executor of the fsyncs; runs one at a time
   * @param keys keys to sign and check statements with
   */
  LocalNode(
      NodeConfig config,
      DataDirectory directory,
      NodeLoop loop,
      Executor syncThread,
      RandomGenerator random,
      Faults initialFaults,
      EvidenceKeys keys) {
    this.config = config;
    this.thread = loop;
    this.loop = new DiskGuard(loop, this::onStorageFailure);
    CatalogEntries catalogEntries = new CatalogEntries(directory);
    this.localLog = new LocalLog(directory, this.loop, syncThread, catalogEntries);
    this.history = new LocalHistory(directory, this.loop, localLog, catalogEntries);
    this.health = new Health(config.id(), config.detection(), loop::nanoTime, localLog::fsyncs);
    this.faultGate = new FaultGate(initialFaults, random);
    this.keys = keys;
    this.detector =
        new EquivocationDetector(
            config.id(),
            keys.ring(),
            localLog,
            new EquivocationProofs(config.id(), keys.ring(), new ProofFiles(directory)),
            new EquivocationDetector.Listener() {
              @Override
              public void broadcast(GossipMessage message) {
                LocalNode.this.broadcast(message);
              }

              @Override
              public void onEquivocation(String liar) {
                LocalNode.this.onEquivocation(liar);
                clusterChanged();
              }
            });
  }

  /**
   * Logs a warning if the last heartbeat is so long ago that other nodes may consider this node
   * down. Called at every heartbeat on the node's thread.
   */
  final void checkForPause() {
    long now = loop.nanoTime();
    long pause = now - lastHeartbeatNanos;
    if (lastHeartbeatNanos != 0 && pause > config.detection().unhealthy().toNanos()) {
      LOG.warn(
          "this process did not run node={} waitedMs={} why=the machine is overloaded, or the"
              + " process or its disk was paused",
          config.id(),
          pause / 1_000_000);
    }
    lastHeartbeatNanos = now;
  }

  /** Sends a message to every connected node. On the node's thread. */
  abstract void broadcast(GossipMessage message);

  /** A node was just proven to have signed contradicting statements. On the node's thread. */
  abstract void onEquivocation(String liar);

  @Override
  public final @Nullable List<Equivocation> evidence() {
    return keys.ring() == null ? null : detector.proofs();
  }

  /**
   * Withdraws from all quorums at once. The node acknowledges nothing, promises nothing, does not
   * lead, and gives up unfinished operations. Does nothing if it has already withdrawn. On the
   * node's thread.
   */
  abstract void withdrawNow();

  /** Takes part in the cluster again, as after a start. On the node's thread. */
  abstract void rejoinNow();

  /**
   * Leaves the current role with its unfinished operations and starts again in the initial role.
   * Does nothing while the node is withdrawn; only {@link #rejoinNow} ends that. On the node's
   * thread.
   */
  abstract void restartRole();

  private boolean onStorageFailure(StorageException failure) {
    return switch (failure) {
      case DamagedLogException damage -> {
        if (repairsDamage) {
          withdrawNow();
        }
        yield repairsDamage;
      }
      default -> restartAfterFailure(failure);
    };
  }

  private boolean restartAfterFailure(StorageException failure) {
    String reason = String.valueOf(failure.getMessage());
    if (!reason.equals(lastFailure)) {
      lastFailure = reason;
      LOG.warn("leaving the role after a disk error node={} reason={}", config.id(), reason);
    }
    health.onDiskError();
    restartRole();
    return true;
  }

  @Override
  public final void onDamage(Consumer<DamagedLogException> listener) {
    localLog.log().sealedSegments().onDamage(listener);
    repairsDamage = true;
  }

  @Override
  public final void withdraw(Runnable out) {
    thread.execute(
        () -> {
          withdrawNow();
          out.run();
        });
  }

  @Override
  public final void rejoin(BooleanSupplier first) {
    thread.execute(
        () -> {
          if (first.getAsBoolean()) {
            rejoinNow();
          }
        });
  }

  /** Stops the node's thread after its current turn. */
  final void endThread() {
    if (thread instanceof NodeThread nodeThread) {
      nodeThread.close();
    }
  }

  /** Notifies the subscribers that the view of the cluster has changed. */
  final void clusterChanged() {
    subscribers.forEach(Runnable::run);
  }

  @Override
  public final String id() {
    return config.id();
  }

  @Override
  public final SegmentedLog log() {
    return localLog.log();
  }

  @Override
  public final WholeLog wholeLog() {
    return history.wholeLog();
  }

  @Override
  public final KeptLog kept() {
    return history.kept();
  }

  @Override
  public final Usage storage() {
    return localLog.space().usage(history.keptBytesOnDisk());
  }

  @Override
  public final @Nullable Archive archive() {
    return history.archive();
  }

  @Override
  public final ArchiveNote archiveNote() {
    return history.archiveNote();
  }

  @Override
  public final void requireArchive(@Nullable Archive archive) {
    history.archiveLifecycle().require(archive);
    if (archive != null) {
      archive.onChange(this::clusterChanged);
    }
  }

  @Override
  public final StreamApi streams() {
    return streams;
  }

  /** Answers {@link StreamApi#write}. */
  abstract Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers);

  /** Answers {@link StreamApi#writeAll}. */
  abstract Cancellable writeAll(
      List<StreamRequest> requests,
      Consumer<List<StreamOutcome>> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers);

  /** Answers {@link StreamApi#spare}. */
  void spare(Predicate<String> isLeased) {}

  /** Answers {@link StreamApi#isBeingDeleted}. */
  boolean isBeingDeleted(StreamRow row) {
    return false;
  }

  /** Answers {@link StreamApi#onOffsetRead}. */
  void onOffsetRead(StreamRow row, Offset offset) {}

  /** Answers {@link StreamApi#renew}. */
  void renew(String name) {}

  /** A reader of a stream has begun to wait for entries. On the node's thread. */
  void onReaderWaits() {}

  @Override
  public final Watermarks watermarks() {
    return localLog.watermarks();
  }

  /** Builds the current view of the cluster. On the node's thread only. */
  abstract ClusterView buildView();

  /** One view answers all waiting requests, so that many readers do not delay the appends. */
  @Override
  public final void cluster(Consumer<ClusterView> onResult) {
    viewRequests.add(onResult);
    loop.execute(
        () -> {
          var waiting = Stream.generate(viewRequests::poll).takeWhile(Objects::nonNull).toList();
          if (!waiting.isEmpty()) {
            ClusterView view = buildView();
            waiting.forEach(request -> request.accept(view));
          }
        });
  }

  @Override
  public final Cancellable onAdvance(Runnable changed) {
    return localLog.subscribe(changed);
  }

  @Override
  public final Cancellable onClusterChange(Runnable changed) {
    subscribers.add(changed);
    return () -> subscribers.remove(changed);
  }

  @Override
  public final Faults faults() {
    return faultGate.faults();
  }

  @Override
  public final void setFaults(Faults newFaults) {
    boolean shorterDelay = newFaults.delay().compareTo(faultGate.faults().delay()) < 0;
    faultGate.set(newFaults);
    localLog.disk().delayFsyncs(newFaults.fsyncDelay()); // the node's thread may wait for it

    loop.execute(
        () -> {
          localLog.setFull(newFaults.diskFull());
          if (shorterDelay) {
            faultGate.endDelays(loop);
          }
        });
  }

  @Override
  public final Faults initialFaults() {
    return faultGate.initial();
  }

  @Override
  public final boolean isAlive() {
    return log().failure() == null
        && (!(thread instanceof NodeThread nodeThread) || nodeThread.isAlive(MAX_TURN));
  }
}
