package io.replog.cli.scenario;

import io.replog.cli.cluster.ChildEnvironment;
import io.replog.cli.cluster.LaunchCommand;
import io.replog.cli.cluster.NodePlan;
import io.replog.cli.cluster.NodeProcess;
import io.replog.cli.cluster.TemporaryDirectory;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.config.ClusterSettings;
import io.replog.config.CompactionMode;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.config.Settings;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * The cluster that {@link ScenarioRun} starts for a scenario without {@code --url}, with one
 * process per node and a temporary data directory. {@link #close} stops the nodes and deletes the
 * data. If this process is killed, the nodes detect this and stop.
 */
final class TemporaryCluster implements ScenarioCluster, ScenarioCluster.Processes, AutoCloseable {
  /** Ports below the range that operating systems use for outgoing connections. */
  private static final int FIRST_PORT = 20_000;

  private static final int END_PORT = 30_000;
  private static final int ATTEMPTS = 100;

  private final List<NodePlan> plans;
  private final List<Member> members;
  private final Path directory;
  private final ChildEnvironment environment;
  private final LaunchCommand program;
  private final PrintWriter out;
  private final boolean verbose;
  private final Map<String, NodeProcess> nodes = new LinkedHashMap<>();
  private final Set<String> paused = new LinkedHashSet<>();
  private volatile boolean closed;
  private boolean ended;

  /**
   * Chooses ports and creates the data directory. Starts no node.
   *
   * @param port port of the first master; the other nodes use the following ports; 0 for free ports
   * @param verbose whether to print all log lines of the nodes
   */
  TemporaryCluster(int port, Scenario.Cluster plan, boolean verbose, PrintWriter out)
      throws IOException {
    int count = plan.nodes().size();
    int first = port == 0 ? freePorts(count) : port;
    if (!areFree(first, count)) {
      throw new CommandFailedException(
          "not all ports from %d to %d are free; without --port, free ports are used"
              .formatted(first, first + count - 1));
    }
    this.directory = Files.createTempDirectory("replog-scenario-");
    this.plans =
        NodePlan.of(
            new ClusterSettings(
                plan.masters(),
                plan.delays(),
                Settings.of(NodeKind.MASTER, Map.of()).scheme(),
                "127.0.0.1",
                first,
                directory,
                true,
                CompactionMode.WITH_STREAMS,
                false),
            directory);
    this.members =
        plans.stream()
            .map(node -> new Member(node.id(), node.url(), node.kind() == NodeKind.MASTER))
            .toList();
    // the step `logged` looks for lines of the level INFO
    this.environment =
        ChildEnvironment.of(
            System.getenv(), Map.of(Property.FAULTS, "true", Property.named("log.level"), "info"));
    this.program = LaunchCommand.ofThisProcess(environment.removedProperties());
    this.verbose = verbose;
    this.out = out;
  }

  private static int freePorts(int count) {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      int first = ThreadLocalRandom.current().nextInt(FIRST_PORT, END_PORT - count);
      if (areFree(first, count)) {
        return first;
      }
    }
    throw new CommandFailedException(
        "found no %d consecutive free ports from %d to %d; choose the first port with --port"
            .formatted(count, FIRST_PORT, END_PORT));
  }

  private static boolean areFree(int first, int count) {
    return IntStream.range(first, first + count)
        .allMatch(port -> NodePlan.listenError("127.0.0.1", port).isEmpty());
  }

  @Override
  public List<Member> members() {
    return members;
  }

  @Override
  public Optional<Processes> processes() {
    return Optional.of(this);
  }

  @Override
  public String directory() {
    return directory.toString();
  }

  @Override
  public synchronized long start(String id) throws IOException {
    if (closed) {
      throw new CommandFailedException("the cluster has been stopped");
    }
    NodeProcess before = nodes.get(id);
    if (before != null && before.isAlive()) {
      throw new CommandFailedException(id + " cannot be started, because it is already running");
    }
    NodePlan plan = plan(id);
    NodeProcess node = NodeProcess.start(plan, plans.indexOf(plan), program, environment, verbose);
    nodes.put(id, node);
    return node.pid();
  }

  private NodePlan plan(String id) {
    return plans.stream().filter(plan -> plan.id().equals(id)).findFirst().orElseThrow();
  }

  @Override
  public void stop(String id) throws InterruptedException {
    NodeProcess node = remove(id);
    node.stop();
    node.awaitEnd(NodeProcess.STOP_TIMEOUT.toMillis());
  }

  @Override
  public void kill(String id) throws InterruptedException {
    remove(id).awaitEnd(0);
  }

  /** Returns a running node and removes it from the nodes that must stay alive. */
  private synchronized NodeProcess remove(String id) {
    NodeProcess node = running(id);
    nodes.remove(id);
    paused.remove(id);
    return node;
  }

  private synchronized NodeProcess running(String id) {
    NodeProcess node = nodes.get(id);
    if (node == null || !node.isAlive()) {
      throw new CommandFailedException(id + " is not running");
    }
    return node;
  }

  @Override
  public synchronized void pause(String id) throws IOException, InterruptedException {
    signal("STOP", running(id));
    paused.add(id);
  }

  @Override
  public synchronized void resume(String id) throws IOException, InterruptedException {
    signal("CONT", running(id));
    paused.remove(id);
  }

  private static void signal(String signal, NodeProcess node)
      throws IOException, InterruptedException {
    int code =
        new ProcessBuilder("kill", "-" + signal, Long.toString(node.pid()))
            .inheritIO()
            .start()
            .waitFor();
    if (code != 0) {
      throw new IOException(
          "kill -" + signal + " " + node.pid() + " failed with exit code " + code);
    }
  }

  @Override
  public Optional<String> logged(String id, String text) throws IOException {
    try (BufferedReader log = Files.newBufferedReader(plan(id).log())) {
      return log.lines().filter(line -> line.contains(text)).reduce((one, next) -> next);
    } catch (java.io.UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public synchronized Optional<String> crashed() {
    return nodes.values().stream()
        .filter(node -> !node.isAlive())
        .map(node -> node.plan().id())
        .findFirst();
  }

  void showOutputIfVerbose() {
    if (verbose) {
      showOutput();
    }
  }

  /** Prints the new log lines of the nodes: all if verbose, else warnings and errors. */
  synchronized void showOutput() {
    nodes.values().forEach(node -> node.printNewLogLines(out));
  }

  /**
   * Stops the nodes, kills those that do not stop in time, and deletes the data. Later calls do
   * nothing, but wait until the first call has finished: otherwise this process could exit before
   * the data is deleted.
   */
  @Override
  public void close() {
    closed = true; // before waiting for the lock, so that the scenario ends
    end();
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  private synchronized void end() {
    if (ended) {
      return;
    }
    try {
      for (String id : paused) {
        NodeProcess node = nodes.get(id);
        if (node != null && node.isAlive()) {
          node.awaitEnd(0); // a paused process does not react to SIGTERM
        }
      }
      NodeProcess.stopAll(nodes.values());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return; // the nodes stop when this process ends
    }
    TemporaryDirectory.delete(directory, out);
    ended = true;
  }
}
