package io.replog.node.membership;

import io.replog.cluster.ClusterRecords;
import io.replog.cluster.Member;
import io.replog.config.Home;
import io.replog.core.Backoff;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.node.api.ClusterView;
import io.replog.node.evidence.EquivocationDetector;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.health.Health;
import io.replog.node.health.OtherMasters;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.ChangedTtls;
import io.replog.node.local.FaultGate;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.node.local.StoreSteps;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondarySessions;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** State and services that all phases of a master-capable node share. On the node's thread only. */
public final class MasterContext {
  private static final Logger LOG = LoggerFactory.getLogger(MasterContext.class);

  private static final int MAX_WARNINGS = 100;

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final LocalHistory history;
  private final Health health;
  private final FaultGate faults;
  private final RandomGenerator random;
  private final ClusterEnvironment environment;
  private final EvidenceKeys keys;
  private final EquivocationDetector equivocationDetector;
  private final DesiredMembers desired;
  private final Ownership ownership;
  private final MissingSecondaries missingSecondaries;
  private final SecondLogGuard secondLogGuard = new SecondLogGuard(this);
  private final OtherMasters otherMasters;
  private final KeptReplica kept;
  private final StoreSteps storeSteps;
  private final ChangedTtls changedTtls;
  private @Nullable SecondarySessions secondaries;
  private ClusterView.@Nullable Active active;
  private long withoutMasterSinceNanos;
  private final Set<String> warned = new HashSet<>();
  private long heartbeatRound;
  private volatile Predicate<String> isLeased = _ -> false;

  public MasterContext(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      LocalHistory history,
      Health health,
      FaultGate faults,
      RandomGenerator random,
      ClusterEnvironment environment,
      EvidenceKeys keys,
      EquivocationDetector equivocationDetector) {
    this.config = config;
    this.loop = loop;
    this.withoutMasterSinceNanos = loop.nanoTime();
    this.localLog = localLog;
    this.history = history;
    this.health = health;
    this.faults = faults;
    this.random = random;
    this.environment = environment;
    this.keys = keys;
    this.equivocationDetector = equivocationDetector;
    localLog.space().setOnEmptyDir(environment.isOnEmptyDir(), environment.diskLimitBytes());
    this.desired = new DesiredMembers(environment, loop, localLog::state);
    this.ownership = new Ownership(config.home(), localLog.disk(), localLog::state);
    this.missingSecondaries = new MissingSecondaries(this, loop.nanoTime());
    this.otherMasters = new OtherMasters(config.id(), config.detection(), loop::nanoTime);
    this.storeSteps = new StoreSteps(config, loop, localLog);
    this.changedTtls = new ChangedTtls(config.detection().unhealthy(), loop::nanoTime);
    var _ = localLog.streams().subscribe(changedTtls);
    this.kept =
        new KeptReplica(
            config,
            loop,
            localLog,
            history,
            NodeRole.MASTER,
            this::newestMembership,
            environment.diskLimitBytes(),
            status -> secondaries().all().forEach(session -> session.send(status)));
  }

  public KeptReplica kept() {
    return kept;
  }

  /** Outlives a standby's phase, which each attempt of a takeover replaces. */
  public StoreSteps storeSteps() {
    return storeSteps;
  }

  public ChangedTtls changedTtls() {
    return changedTtls;
  }

  /** Returns whether a worker has a stream. */
  public boolean isLeased(String name) {
    return isLeased.test(name);
  }

  /** Sets what {@link #isLeased} asks. Any thread may call it. */
  public void setLeased(Predicate<String> names) {
    isLeased = names;
  }

  public void secondaries(SecondarySessions known) {
    secondaries = known;
  }

  public NodeConfig config() {
    return config;
  }

  public NodeLoop loop() {
    return loop;
  }

  public LocalLog localLog() {
    return localLog;
  }

  public LocalHistory history() {
    return history;
  }

  public NodeState state() {
    return localLog.state();
  }

  public Health health() {
    return health;
  }

  /** Sends this node's report, if anybody needs it. */
  public void reportHealth(long copiedSequence) {
    health
        .report(copiedSequence)
        .ifPresent(report -> secondaries().all().forEach(session -> session.send(report)));
  }

  /** Returns an empty set of replicators, for one epoch. */
  public Replicators newReplicators() {
    return new Replicators(localLog, health, kept);
  }

  public FaultGate faults() {
    return faults;
  }

  /** Returns the keys for signed heads and attestations. */
  public EvidenceKeys keys() {
    return keys;
  }

  public EquivocationDetector equivocationDetector() {
    return equivocationDetector;
  }

  public RandomGenerator random() {
    return random;
  }

  public SecondarySessions secondaries() {
    if (secondaries == null) {
      throw new IllegalStateException("the node has not started");
    }
    return secondaries;
  }

  /**
   * Logs why this node cannot lead. Each reason is logged once, although every phase may find it
   * again.
   */
  public void warnOnce(String what) {
    logOnce(Level.WARN, what);
  }

  /** Like {@link #warnOnce}, once for each level. */
  public void logOnce(Level level, String what) {
    if (warned.size() == MAX_WARNINGS) {
      warned.clear();
    }
    if (warned.add(level + what)) {
      LOG.atLevel(level)
          .log(
              "{} node={} why={}",
              level == Level.WARN ? "cannot lead" : "waiting for secondaries",
              config.id(),
              what);
    }
  }

  public ClusterRecords records() {
    return environment.records();
  }

  /** Returns the members that the cluster should have, according to an external source. */
  public DesiredMembers desired() {
    return desired;
  }

  public Ownership ownership() {
    return ownership;
  }

  public SecondLogGuard secondLogGuard() {
    return secondLogGuard;
  }

  public MissingSecondaries missingSecondaries() {
    return missingSecondaries;
  }

  /**
   * Returns whether the members are known from a declared list or an external source. A write
   * concern above their number can then never be met.
   */
  public boolean hasDeclaredMembers() {
    return config.hasDeclaredSecondaries() || desired.isConfigured();
  }

  /**
   * Returns how many copies the cluster should have: the master's and one for each desired or
   * declared secondary, without removed ones. Returns 1 if secondaries register themselves or the
   * desired ones are not known yet.
   */
  public int knownCopies() {
    if (desired.isKnown()) {
      return desired.members().size() + 1;
    }
    return config.hasDeclaredSecondaries() ? secondaries().all().size() + 1 : 1;
  }

  /**
   * Returns whether the declared secondaries that fulfill a condition are enough to found a new
   * cluster. Any two such sets share a secondary. So a master that lost its disk and starts again
   * finds a secondary that already belongs to the cluster. More than half of the secondaries are
   * enough. If their number is even, the first one has two votes (weighted voting: Gifford, SOSP
   * 1979), so that one unreachable secondary of two does not prevent a new cluster.
   */
  public boolean hasBootstrapQuorum(Predicate<PeerSession> condition) {
    List<String> declared = config.declared();
    boolean even = declared.size() % 2 == 0;
    int all = 0;
    int votes = 0;
    for (String url : declared) {
      int weight = even && url.equals(declared.getFirst()) ? 2 : 1;
      all += weight;
      votes += secondaries().byUrl(url).filter(condition).isPresent() ? weight : 0;
    }
    return declared.isEmpty() || 2 * votes > all;
  }

  /**
   * Returns the maximum number of copies that a write concern may ask for, null if it is unknown or
   * unlimited.
   */
  public @Nullable Integer declaredCopies() {
    if (!hasDeclaredMembers()) {
      return null;
    }
    if (desired.isConfigured() && !desired.isKnown()) {
      Configuration newest = state().membership().newest();
      return newest.version() == 0 ? null : newest.copies();
    }
    return knownCopies();
  }

  /**
   * Returns the permanent address of a member, as the fallback for connections.
   *
   * @param otherwise the address to use if no permanent one is known, such as that of a seat
   */
  public String stableUrl(String node, String otherwise) {
    return desired.member(node).map(Member::url).orElse(Home.relocateTo(config.home(), otherwise));
  }

  /**
   * Returns the newest configurations that this node knows or a secondary has reported, as
   * committed if any of them knows that. All secondaries count, not only those that voted for this
   * node: after a forced configuration, a voter may know only the old configuration.
   */
  public Membership newestMembership() {
    Membership newest = state().membership();
    for (PeerSession session : secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      // A node of another cluster may answer at a reused address.
      if (status != null && Objects.equals(status.clusterId(), state().clusterId())) {
        Membership other = status.membership();
        int order = other.newest().compareTo(newest.newest());
        if (order > 0 || (order == 0 && other.proposed() == null)) {
          newest = other;
        }
      }
    }
    return newest;
  }

  /** Returns the round of the newest heartbeat that this node has sent as a master or candidate. */
  public long heartbeatRound() {
    return heartbeatRound;
  }

  /**
   * Begins the next heartbeat round. No round is repeated while the process runs, so the
   * acknowledgement of a round also covers all messages that were sent on the link before it.
   */
  public long nextHeartbeatRound() {
    return ++heartbeatRound;
  }

  public Backoff backoff() {
    return new Backoff(
        config.replication().retryBase(), config.replication().retryCeiling(), random);
  }

  /** Returns the active master, null if this node and its secondaries know none. */
  public ClusterView.@Nullable Active active() {
    return active;
  }

  /** Returns how long this node has known no other active master, or its time since the start. */
  public Duration timeWithoutMaster() {
    return Duration.ofNanos(active == null ? loop.nanoTime() - withoutMasterSinceNanos : 0);
  }

  public void active(ClusterView.@Nullable Active now) {
    if (now == null && active != null) {
      withoutMasterSinceNanos = loop.nanoTime();
    }
    active = now;
    if (now != null) {
      otherMasters.leads(now.node(), now.url());
    }
  }

  public OtherMasters otherMasters() {
    return otherMasters;
  }
}
