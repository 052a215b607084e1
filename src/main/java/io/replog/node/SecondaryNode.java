package io.replog.node;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.history.ReadExecutor;
import io.replog.node.api.ClusterView;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.Faults;
import io.replog.node.api.MasterApi;
import io.replog.node.api.NodeStats;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.evidence.GossipLinks;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.secondary.IncomingLink;
import io.replog.node.secondary.ManualEntries;
import io.replog.node.secondary.SecondaryRole;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.GossipMessage;
import io.replog.replication.PeerTransport;
import io.replog.storage.DataDirectory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that copies the log from the master. {@link SecondaryRole} holds the rules; this class
 * passes the messages of other nodes and the requests of the HTTP API to it.
 */
public final class SecondaryNode extends LocalNode implements MasterApi.Refusing {
  private static final Logger LOG = LoggerFactory.getLogger(SecondaryNode.class);

  private final ManualEntries manualEntryStore = new ManualEntries();
  private final SecondaryRole role;
  private final GossipLinks gossipLinks;
  private volatile ClusterView view;
  private volatile List<ClusterView.Link> links = List.of();
  private volatile boolean ready;
  private volatile boolean removed;
  private volatile boolean wantsRegistration = true;
  private boolean missingMasterLogged;

  /**
   * @param directory open and recovered; this node closes it
   * @param syncThread executor of the fsyncs; runs one at a time
   * @param transport connects to other secondaries, to exchange signed statements
   * @param keys keys to sign and check statements with
   */
  public SecondaryNode(
      NodeConfig config,
      DataDirectory directory,
      NodeLoop loop,
      Executor syncThread,
      PeerTransport transport,
      RandomGenerator random,
      Faults initialFaults,
      EvidenceKeys keys) {
    super(config, directory, loop, syncThread, random, initialFaults, keys);
    this.role =
        new SecondaryRole(
            config,
            this.loop,
            localLog,
            history,
            health,
            faultGate,
            manualEntryStore,
            random,
            keys,
            detector);
    this.gossipLinks =
        new GossipLinks(
            config,
            this.loop,
            transport,
            faultGate,
            (node, proof) -> detector.onGossip(node, proof, reply -> {}));
    this.view = role.view();
    this.loop.execute(localLog::requestFsync);
    this.loop.execute(this::tick);
  }

  /** Runs at every heartbeat: updates everything that changes with time. */
  private void tick() {
    // schedule the next tick first, since damage or a disk failure may end this one early
    loop.schedule(config.detection().heartbeat(), this::tick);
    checkForPause();
    localLog.checkDisk();
    localLog.saveMark();
    role.watchMaster();
    role.requestLeave();

    role.reportFreeSpace();
    localLog.tickStreams();
    health.examine(localLog.symptoms(), 0);
    role.reportHealth();
    history.tick();
    role.kept().tick();
    role.steps().tick();
    gossip();
    links = role.links();
    updateView();
  }

  @Override
  public List<ClusterView.Link> links() {
    return links;
  }

  /** Exchanges signed statements with other secondaries, if this node has keys to check them. */
  private void gossip() {
    if (keys.ring() != null && !role.isWithdrawn()) {
      gossipLinks.tick(localLog.state().membership().newest());
      detector.tick();
    }
  }

  @Override
  void broadcast(GossipMessage message) {
    if (!role.isWithdrawn()) {
      role.broadcast(message);
      gossipLinks.broadcast(message);
    }
  }

  @Override
  void onEquivocation(String liar) {
    role.onEquivocation(liar);
  }

  private void updateView() {
    ClusterView now = role.view();
    ready = role.isReady();
    removed = role.isRemoved();
    wantsRegistration = role.wantsRegistration();
    logMissingMaster(role.missesMaster() && !role.isWithdrawn());
    boolean changed = !now.equalsIgnoringContact(view);
    view = now;
    if (changed) {
      clusterChanged();
    }
  }

  /**
   * Logs that no master contacts this node, and how one can. Logs again only after a master was in
   * contact meanwhile.
   */
  private void logMissingMaster(boolean missing) {
    if (missing && !missingMasterLogged) {
      LOG.info(
          "waiting for a master node={} url={} cluster={}. A master connects to the URLs in its"
              + " --secondaries, and to secondaries that register at it with --master URL",
          id(),
          config.url(),
          localLog.state().clusterId() == null ? "none" : localLog.state().clusterId());
    }
    if (!missing && missingMasterLogged) {
      LOG.info("a master is in contact node={}", id());
    }
    missingMasterLogged = missing;
  }

  @Override
  void withdrawNow() {
    role.withdraw();
    updateView();
  }

  @Override
  void restartRole() {
    if (!role.isWithdrawn()) {
      role.withdraw();
      rejoinNow();
    }
  }

  @Override
  void rejoinNow() {
    role.rejoin();
    updateView();
  }

  /** Returns whether this node has to register with a master. May be called from any thread. */
  public boolean wantsRegistration() {
    return wantsRegistration;
  }

  @Override
  public NodeRole role() {
    return NodeRole.SECONDARY;
  }

  @Override
  public ClusterView cluster() {
    Watermarks marks = watermarks();
    return view.withWatermarks(
        Math.max(marks.lastSequence(), manualEntryStore.lastSequence()), marks.committedSequence());
  }

  @Override
  ClusterView buildView() {
    return role.view();
  }

  @Override
  public CompactionApi.@Nullable Status compaction() {
    return role.kept().reports().shown();
  }

  @Override
  public NodeStats stats() {
    return localLog.stats(0, Map.of(), 0, detector.badSignatures());
  }

  @Override
  public Cancellable append(
      AppendRequest request, Consumer<AppendOutcome> onResult, Executor via, Runnable onTaken) {
    onTaken.run();
    onResult.accept(new AppendOutcome.Refused(new Refusal.NotMaster(notMaster().active())));
    return () -> {};
  }

  @Override
  Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    onTaken.run();
    onResult.accept(StreamOutcome.refused(new Refusal.NotMaster(notMaster().active())));
    return () -> {};
  }

  @Override
  Cancellable writeAll(
      List<StreamRequest> requests,
      Consumer<List<StreamOutcome>> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    onTaken.run();
    var refused = StreamOutcome.refused(new Refusal.NotMaster(notMaster().active()));
    onResult.accept(Collections.nCopies(requests.size(), refused));
    return () -> {};
  }

  /** Always null, since a secondary accepts no appends. */
  @Override
  public Refusal.@Nullable Overloaded overloaded() {
    return null;
  }

  @Override
  public void appendManually(long sequence, byte[] payload, Consumer<ManualAppendResult> onResult) {
    loop.execute(
        () ->
            onResult.accept(
                localLog.state().clusterId() == null
                    ? manualEntryStore.put(
                        sequence, payload, (step, at, text) -> role.steps().on(step, at, 1, text))
                    : new ManualAppendResult.NotAllowed()));
  }

  @Override
  public List<String> manualEntries() {
    return manualEntryStore.messages();
  }

  @Override
  public PeerLinkHandler acceptLink(PeerLink link) {
    IncomingLink peer = new IncomingLink(link);
    return new PeerLinkHandler() {
      @Override
      public void received(PeerMessage message) {
        loop.execute(() -> role.received(peer, message));
      }

      @Override
      public void receiving(boolean isKeptChunk) {
        loop.execute(() -> role.receiving(peer));
      }

      @Override
      public void closed(String why) {
        loop.execute(() -> role.closed(peer));
      }
    };
  }

  @Override
  public void readIndexOverLink(Consumer<OptionalLong> onResult) {
    loop.execute(() -> role.askForReadIndex(onResult));
  }

  @Override
  public boolean isReady() {
    return ready;
  }

  @Override
  public boolean isRemoved() {
    return removed;
  }

  /** Does nothing, since a secondary does not lead. */
  @Override
  public void handOver(Duration grace) {}

  /**
   * Asks the active master whether this node may stop, and keeps serving until the master allows
   * it, no master answers any more, or {@code atMost} has passed. In Kubernetes, {@code NodeServer}
   * calls this method before {@link #stop}. Do not call it on the node's thread.
   */
  public void leave(Duration atMost) {
    CountDownLatch mayStop = new CountDownLatch(1);
    askToLeave(mayStop::countDown);
    try {
      if (!mayStop.await(atMost.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("leave timed out node={} waitedMs={}", id(), atMost.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Asks the active master whether this node may stop.
   *
   * @param mayStop called once, on the node's thread, when this node may stop
   */
  public void askToLeave(Runnable mayStop) {
    loop.execute(
        () -> {
          role.gracefulLeave().begin(mayStop);
          role.requestLeave();
        });
  }

  @Override
  public void stop(Duration grace) {
    endThread();
    gossipLinks.close();
    localLog.close(grace);
  }

  @Override
  public NotMaster notMaster() {
    ClusterView.Active active = view.active();
    return new NotMaster(active == null ? null : active.url());
  }
}
