package io.replog.it.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToIntBiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Masters (one by default) and their secondaries as separate processes. A new instance has started
 * no process.
 */
public final class TestCluster {
  private static final Duration TO_BE_EQUAL = Duration.ofSeconds(60);

  private final List<TestNode> masters;
  private final List<TestNode> secondaries;

  private TestCluster(List<TestNode> masters, List<TestNode> secondaries) {
    this.masters = masters;
    this.secondaries = secondaries;
  }

  public static Plan with(Processes processes) {
    return new Plan(processes);
  }

  /** The plan of a cluster. By default: two declared secondaries without delays or faults. */
  public static final class Plan {
    /** Beside other tests, a healthy node can be silent for longer than the defaults allow. */
    private static final Map<String, String> LONG_TIMEOUTS =
        Map.of("REPLOG_ELECTION_TIMEOUT", "3s", "REPLOG_SUSPECTED", "5s", "REPLOG_UNHEALTHY", "8s");

    private final Processes processes;
    private final Map<String, String> environment = new HashMap<>(LONG_TIMEOUTS);
    private List<Integer> delaysMs = List.of(0, 0);
    private List<String> jvm = ReplogProcess.SMALL;
    private @Nullable Path keys;
    private @Nullable String token;
    private boolean registering;
    private boolean discovering;
    private List<Integer> frozenPorts = List.of();
    private int masters = 1;
    private ToIntBiFunction<String, Integer> way = (master, port) -> port;

    private Plan(Processes processes) {
      this.processes = processes;
    }

    /** Sets the number of secondaries, and the delay of each. */
    public Plan delaysMs(Integer... delays) {
      delaysMs = List.of(delays);
      return this;
    }

    /** Sets the number of secondaries, without delays. */
    public Plan secondaries(int count) {
      delaysMs = Collections.nCopies(count, 0);
      return this;
    }

    /** Sets the number of masters. The first master founds the cluster. */
    public Plan masters(int count) {
      masters = count;
      return this;
    }

    /** Gives each master other ports for the secondaries than those on which they listen. */
    public Plan portsForMasters(ToIntBiFunction<String, Integer> portForMaster) {
      way = portForMaster;
      return this;
    }

    /** Lets the nodes detect failures as quickly as in production. */
    public Plan defaultTimeouts() {
      environment.keySet().removeAll(LONG_TIMEOUTS.keySet());
      return this;
    }

    /** Permits faults on all nodes. */
    public Plan faults() {
      return setting("REPLOG_FAULTS_ENABLED", "true");
    }

    /** The test sends this token with each request. */
    public Plan token(String sent) {
      token = sent;
      return this;
    }

    public Plan jvm(List<String> options) {
      jvm = options;
      return this;
    }

    public Plan setting(String variable, String value) {
      environment.put(variable, value);
      return this;
    }

    /** Gives every node its private key {@code ID.key} and all public keys of the directory. */
    public Plan keys(Path directory) {
      keys = directory;
      return setting("REPLOG_EVIDENCE_RING", directory.toString());
    }

    /** The secondaries register themselves; the master's configuration declares none. */
    public Plan registering() {
      registering = true;
      return this;
    }

    /** The masters find the secondaries through the Kubernetes API, and declare none. */
    public Plan discovering() {
      discovering = true;
      return this;
    }

    /** Sets the secondaries to those of a frozen cluster, whose data has their ports. */
    public Plan frozenSecondaries(List<Integer> ports) {
      frozenPorts = ports.stream().map(Ports::frozen).toList();
      return secondaries(ports.size());
    }

    public TestCluster make() {
      int firstMaster = Ports.free();
      List<Integer> ports =
          frozenPorts.isEmpty()
              ? delaysMs.stream().map(delay -> Ports.free()).toList()
              : frozenPorts;
      List<TestNode> nodes =
          IntStream.range(0, masters)
              .mapToObj(i -> master("master-" + i, i == 0 ? firstMaster : Ports.free(), ports))
              .toList();
      List<TestNode> secondaries =
          IntStream.range(0, ports.size())
              .mapToObj(i -> secondary(i, ports.get(i), firstMaster))
              .toList();
      return new TestCluster(nodes, secondaries);
    }

    private TestNode secondary(int number, int port, int firstMaster) {
      Map<String, String> own = new HashMap<>(environment);
      if (registering) {
        own.put("REPLOG_MASTER", TestNode.url(firstMaster).toString());
      }
      if (delaysMs.get(number) > 0) {
        own.put("REPLOG_DELAY", delaysMs.get(number).toString());
      }
      return node("secondary-" + number, port, List.of("secondary"), own);
    }

    private TestNode master(String id, int port, List<Integer> ports) {
      Map<String, String> own = new HashMap<>(environment);
      boolean declares = !registering && !discovering;
      if (declares && ports.isEmpty()) { // an empty variable counts as not set
        return node(id, port, List.of("master", "--secondaries", ""), own);
      }
      if (declares) {
        own.put(
            "REPLOG_SECONDARIES",
            ports.stream()
                .map(p -> TestNode.url(way.applyAsInt(id, p)).toString())
                .collect(Collectors.joining(",")));
      }
      return node(id, port, List.of("master"), own);
    }

    /** Uses variables, as a pod does: a node without options starts a tenth sooner. */
    private TestNode node(String id, int port, List<String> arguments, Map<String, String> own) {
      Path data = processes.newDirectory(id);
      own.put("REPLOG_ID", id);
      own.put("REPLOG_PORT", Integer.toString(port));
      own.put("REPLOG_DATA", data.toString());
      if (keys != null) {
        own.put("REPLOG_EVIDENCE_KEY_FILE", keys.resolve(id + ".key").toString());
      }
      ReplogProcess process = processes.add(id, jvm, arguments, own);
      return new TestNode(id, port, data, process, new NodeApi(TestNode.url(port), token));
    }
  }

  /** Returns the master that founded the cluster. */
  public TestNode master() {
    return masters.getFirst();
  }

  public List<TestNode> masters() {
    return masters;
  }

  /** Returns the other one of two masters. */
  public TestNode otherMaster(TestNode than) {
    return masters.stream().filter(master -> !master.equals(than)).findFirst().orElseThrow();
  }

  /** Returns the active master with the highest epoch. Fails if no master is active. */
  public TestNode active() {
    TestNode active = null;
    long epoch = 0;
    for (TestNode master : masters) {
      Optional<Json> state = master.api().clusterOrNone();
      if (state.isPresent()
          && state.get().text("role").equals("MASTER")
          && state.get().number("epoch") > epoch) {
        active = master;
        epoch = state.get().number("epoch");
      }
    }
    if (active == null) {
      throw new AssertionError("no master is active");
    }
    return active;
  }

  /** Waits until a master is active and accepts appends. Returns it. */
  public TestNode awaitActive() {
    AtomicReference<TestNode> found = new AtomicReference<>();
    Wait.untilAsserted(
        "a master takes appends",
        TestNode.TO_START,
        () -> {
          found.set(active());
          assertThat(found.get().api().cluster().text("mode")).isEqualTo("READ_WRITE");
        });
    return found.get();
  }

  public TestNode secondary(int number) {
    return secondaries.get(number);
  }

  public List<TestNode> secondaries() {
    return secondaries;
  }

  /** Returns all nodes, the masters first. */
  public List<TestNode> nodes() {
    List<TestNode> nodes = new ArrayList<>();
    nodes.addAll(masters);
    nodes.addAll(secondaries);
    return nodes;
  }

  public NodeApi api() {
    return master().api();
  }

  /** Starts all nodes, and waits until every secondary votes and is up to date. */
  public TestCluster start() {
    nodes().forEach(TestNode::start);
    awaitWhole();
    return this;
  }

  /**
   * Waits until all nodes are ready, a master accepts appends, and every secondary votes and is up
   * to date.
   */
  public void awaitWhole() {
    nodes().forEach(TestNode::awaitReady);
    Wait.untilAsserted(
        "all secondaries are healthy, voting and level",
        TestNode.TO_START,
        () -> leader().api().assertUpToDate(secondaries.size()));
  }

  private TestNode leader() {
    return masters.size() == 1 ? master() : active();
  }

  /** Waits until all logs have the same last entry. Fails unless all entries are equal. */
  public void assertEqualLogs() {
    Wait.untilAsserted(
        "all nodes have the master's last entry, committed",
        TO_BE_EQUAL,
        () -> {
          long last = leader().api().lastSequence();
          for (TestNode node : nodes()) {
            Json list = node.api().poll("/messages?limit=1").expect(200).json();
            assertThat(list.number("last")).as("last of %s", node.id()).isEqualTo(last);
            assertThat(list.number("committed")).as("committed of %s", node.id()).isEqualTo(last);
          }
        });
    NodeApi leader = leader().api();
    long last = leader.lastSequence();
    if (last > 0) {
      List<String> hashes =
          nodes().stream()
              .map(node -> node.api().get("/hash/" + last).expect(200).json())
              .map(answer -> answer.text("hash"))
              .toList();
      assertThat(hashes).as("hash of entry %d on every node", last).containsOnly(hashes.getFirst());
    }
    Json verified = leader.get("/cluster/verify").expect(200).json();
    assertThat(verified.bool("equal")).as("%s", verified).isTrue();
    assertThat(verified.number("sequence")).as("%s", verified).isEqualTo(last);
    assertThat(verified.list("nodes")).hasSizeGreaterThanOrEqualTo(secondaries.size());
    assertThat(verified.list("nodes"))
        .allSatisfy(node -> assertThat(node.bool("equal")).as("%s", node).isTrue());
  }
}
