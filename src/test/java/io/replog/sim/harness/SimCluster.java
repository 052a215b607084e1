package io.replog.sim.harness;

import io.replog.Records;
import io.replog.config.AppendLogMode;
import io.replog.config.CompactionMode;
import io.replog.config.NodeSettings;
import io.replog.config.Settings;
import io.replog.node.api.Faults;
import io.replog.node.api.Node;
import io.replog.node.local.BootstrapMode;
import io.replog.node.local.NodeConfig;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.KeptChunk;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The nodes of a simulation and their network. */
public final class SimCluster {
  private static final Duration REGISTER_EVERY = Duration.ofMillis(700);

  private final SimClock clock;
  private final SimNetwork network;
  private final Map<String, SimNode> nodes = new LinkedHashMap<>();
  private final Shape shape;
  private final Set<String> expectedMembers = new LinkedHashSet<>();
  private final Set<String> dismissed = new HashSet<>();
  private final List<Node> askedToRemove = new ArrayList<>();
  private final Set<String> withoutFiles = new HashSet<>();
  private final Set<String> withSomeFiles = new TreeSet<>();
  private final Set<String> unreachable = new HashSet<>();
  private boolean registering;
  private long quietUntilNanos;

  /**
   * The nodes and settings of a cluster.
   *
   * @param declared whether the configuration declares the secondaries; otherwise they register
   *     themselves
   * @param deduplicationEntries deduplication window in entries
   * @param conditions the network's behaviour without faults
   * @param slowestSyncNanos longest time of an fsync that does not stall
   * @param retainedBytes retention by size, null without a limit
   * @param keys whether every node has a key and all public keys
   * @param deduplicationWindow shortest time that a key is remembered
   * @param retainedFor retention by age, null without a limit
   * @param deduplicationBytes deduplication window in bytes
   * @param absentAfter when the master leaves a secondary behind
   */
  public record Shape(
      int masters,
      int secondaries,
      boolean declared,
      long deduplicationEntries,
      NetworkConditions conditions,
      long slowestSyncNanos,
      @Nullable Long retainedBytes,
      boolean keys,
      Duration deduplicationWindow,
      @Nullable Duration retainedFor,
      long deduplicationBytes,
      Duration absentAfter) {
    /** Creates a shape whose nodes have no keys. */
    public Shape(
        int masters,
        int secondaries,
        boolean declared,
        long deduplicationEntries,
        NetworkConditions conditions,
        long slowestSyncNanos,
        @Nullable Long retainedBytes) {
      this(
          masters,
          secondaries,
          declared,
          deduplicationEntries,
          conditions,
          slowestSyncNanos,
          retainedBytes,
          false,
          Duration.ofHours(1),
          null,
          1L << 40,
          NodeSettings.Retention.NEVER);
    }

    /** Returns this shape with keys for all nodes. */
    public Shape withKeys() {
      return Records.with(this, "keys", true);
    }

    /** Returns this shape with a deduplication window and a retention by time. */
    public Shape withAges(Duration deduplicated, @Nullable Duration retained) {
      return Records.with(this, "deduplicationWindow", deduplicated, "retainedFor", retained);
    }

    public Shape withAbsentAfter(Duration limit) {
      return Records.with(this, "absentAfter", limit);
    }

    public boolean leavesBehind() {
      return !absentAfter.equals(NodeSettings.Retention.NEVER);
    }

    private List<String> ids() {
      return Stream.concat(
              IntStream.range(0, masters).mapToObj(i -> "master-" + i),
              IntStream.range(0, secondaries).mapToObj(i -> "secondary-" + i))
          .toList();
    }
  }

  /** Creates a master and two secondaries with a good network and no checks. */
  public static SimCluster ofThree(SimClock clock, long seed, PlantedPortBug portBug) {
    return of(
        new Shape(1, 2, true, 10_000, NetworkConditions.FINE, 1_000_000, null),
        clock,
        seed,
        portBug);
  }

  /** Creates a cluster without checks. */
  public static SimCluster of(Shape shape, SimClock clock, long seed, PlantedPortBug portBug) {
    return new SimCluster(
        shape, clock, Trace.off(), new SplittableRandom(seed), SimCluster::onCrash, portBug);
  }

  private static void onCrash(SimNode node) {
    throw new AssertionError(node.id() + " crashed");
  }

  public SimCluster(
      Shape shape,
      SimClock clock,
      Trace trace,
      SplittableGenerator random,
      SimNode.Watcher watcher,
      PlantedPortBug portBug) {
    this(shape, clock, trace, random, watcher, portBug, _ -> ClusterEnvironment.NONE);
  }

  /**
   * @param outside gives the environment of a node. With a source of members, any master may found
   *     the cluster
   */
  public SimCluster(
      Shape shape,
      SimClock clock,
      Trace trace,
      SplittableGenerator random,
      SimNode.Watcher watcher,
      PlantedPortBug portBug,
      Function<String, ClusterEnvironment> outside) {
    this.shape = shape;
    this.clock = clock;
    this.network =
        new SimNetwork(
            clock,
            random.split(),
            shape.conditions(),
            new SimNetwork.Tap() {
              @Override
              public List<PeerMessage> intercept(String from, String to, PeerMessage message) {
                if (unreachable.contains(from) || unreachable.contains(to)) {
                  return List.of();
                }
                if (message instanceof KeptChunk chunk
                    && (withoutFiles.contains(to)
                        || (withSomeFiles.contains(to)
                            && chunk.name().toString().charAt(0) % 4 == 0))) {
                  node(to).onFileDenied();
                  return List.of(
                      new KeptChunk(chunk.name(), chunk.position(), 0, ByteBuffer.allocate(0)));
                }
                return portBug.intercept(SimCluster.this, from, to, message);
              }

              @Override
              public void arrived(SimNode from, long incarnation, SimNode to, PeerMessage message) {
                portBug.arrived(to, message);
                // a node that drops messages by request may drop this one
                if (message instanceof PeerMessage.StatusResponse
                    && to.node().faults().equals(Faults.NONE)) {
                  watcher.reported(to, from.id(), incarnation);
                }
              }
            });
    SimKeys keys = shape.keys() ? SimKeys.of(shape.ids()) : SimKeys.NONE;
    List<String> declared = new ArrayList<>();
    for (int i = 0; i < shape.secondaries(); i++) {
      declared.add(url("secondary-" + i));
    }
    List<NodeConfig> configs = new ArrayList<>();
    for (int i = 0; i < shape.masters(); i++) {
      configs.add(
          config(
              "master-" + i,
              shape.declared() ? declared : List.of(),
              i == 0 || outside.apply("master-" + i).source() != null
                  ? BootstrapMode.QUORUM
                  : BootstrapMode.JOIN,
              shape));
    }
    for (int i = 0; i < shape.secondaries(); i++) {
      configs.add(config("secondary-" + i, List.of(), BootstrapMode.JOIN, shape));
    }
    for (NodeConfig config : configs) {
      String id = config.id();
      boolean isMaster = id.startsWith("master");
      SimNode node =
          new SimNode(
              config,
              isMaster,
              clock,
              network,
              trace,
              random.split(),
              shape.slowestSyncNanos(),
              watcher,
              portBug,
              outside.apply(id),
              keys.of(id));
      nodes.put(id, node);
      if (!isMaster) {
        expectedMembers.add(id);
      }
      network.add(node);
    }
  }

  private static String url(String id) {
    return "http://" + id + ":8080";
  }

  static NodeConfig config(String id, List<String> declared, BootstrapMode bootstrap, Shape shape) {
    return new NodeConfig(
        id,
        url(id),
        700,
        declared,
        bootstrap,
        Settings.defaults(NodeSettings.Detection.class),
        new NodeSettings.Replication(
            4096, Duration.ofMillis(50), Duration.ofSeconds(2), Duration.ofSeconds(2)),
        Records.with(
            Settings.defaults(NodeSettings.Appends.class),
            "maxWaiting",
            40,
            "deduplicationEntries",
            Math.toIntExact(shape.deduplicationEntries()),
            "deduplicationBytes",
            shape.deduplicationBytes(),
            "deduplicationAge",
            shape.deduplicationWindow()),
        AppendLogMode.TEXT,
        new NodeSettings.Retention(shape.retainedBytes(), shape.retainedFor(), shape.absentAfter()),
        Settings.defaults(NodeSettings.Streams.class),
        CompactionMode.OFF,
        null);
  }

  /** Returns the configuration of a master that joins a cluster and never begins a log. */
  static NodeConfig joining(NodeConfig config) {
    return Records.with(config, "bootstrap", BootstrapMode.JOIN);
  }

  /** Returns the nodes that get no kept files, as if those were far larger. Callers change it. */
  public Set<String> withoutFiles() {
    return withoutFiles;
  }

  /** Like {@link #withoutFiles}, for a quarter of the files. So most catalogs arrive. */
  public Set<String> withSomeFiles() {
    return withSomeFiles;
  }

  /** Returns the nodes that get no message through, whatever else heals. Callers change it. */
  public Set<String> unreachable() {
    return unreachable;
  }

  public Shape shape() {
    return shape;
  }

  public SimNetwork network() {
    return network;
  }

  public List<SimNode> nodes() {
    return List.copyOf(nodes.values());
  }

  public SimNode node(String id) {
    SimNode node = nodes.get(id);
    if (node == null) {
      throw new IllegalArgumentException("no node " + id);
    }
    return node;
  }

  /** Cuts the connection between two nodes, in both directions. */
  public void cut(SimNode one, SimNode other) {
    network.cut(one.id(), other.id());
    network.cut(other.id(), one.id());
  }

  /** Cuts these nodes off from all others, in both directions. */
  public void partition(Collection<SimNode> side) {
    for (SimNode one : side) {
      nodes().stream().filter(other -> !side.contains(other)).forEach(other -> cut(one, other));
    }
  }

  public List<SimNode> masters() {
    return nodes.values().stream().filter(SimNode::master).toList();
  }

  public List<SimNode> secondaries() {
    return nodes.values().stream().filter(node -> !node.master()).toList();
  }

  public void start() {
    nodes.values().forEach(SimNode::start);
    if (!shape.declared()) {
      registering = true;
      register();
    }
  }

  /** Lets secondaries register at every master, again and again. */
  private void register() {
    for (SimNode secondary : secondaries()) {
      boolean registers =
          expectedMembers.contains(secondary.id())
              && (!shape.declared() || dismissed.contains(secondary.id()));
      for (SimNode master : masters()) {
        if (registers && secondary.up() && !secondary.paused() && master.up()) {
          master.node().register(secondary.id(), secondary.url(), answer -> {});
        }
      }
    }
    clock.in(REGISTER_EVERY.toNanos(), "cluster", "register", null, this::register);
  }

  /** Returns the secondaries that should be members. */
  public List<SimNode> expectedMembers() {
    return secondaries().stream().filter(node -> expectedMembers.contains(node.id())).toList();
  }

  /** Lets a secondary register until it is a member. */
  public void addMember(SimNode secondary) {
    expectedMembers.add(secondary.id());
    if (!registering) {
      registering = true;
      register();
    }
  }

  /** Excludes a secondary that has not started yet. Call before the start. */
  public void withhold(SimNode secondary) {
    expectedMembers.remove(secondary.id());
  }

  /** Requests the removal of a secondary from the active master. */
  public void removeMember(SimNode secondary) {
    expectedMembers.remove(secondary.id());
    dismissed.add(secondary.id());
    for (SimNode master : masters()) {
      if (master.up()) {
        Node process = master.node();
        askedToRemove.add(process);
        process.deregister(secondary.id(), answer -> askedToRemove.remove(process));
      }
    }
  }

  /** Returns whether a running master has yet to see a removal, because it was paused. */
  public boolean hasUnseenRemoval() {
    return masters().stream()
        .anyMatch(master -> master.up() && askedToRemove.contains(master.node()));
  }

  long nowNanos() {
    return clock.nowNanos();
  }

  /** Pauses the random faults for this time. */
  public void quiet(long nanos) {
    quietUntilNanos = clock.nowNanos() + nanos;
  }

  public boolean isQuiet() {
    return clock.nowNanos() < quietUntilNanos;
  }
}
