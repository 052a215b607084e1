package io.replog.cli.cluster;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.access.KeyFiles;
import io.replog.cli.access.SecurityFiles;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.JsonText;
import io.replog.cli.terminal.Progress;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.Credentials;
import io.replog.client.ReplogClient;
import io.replog.config.AppendLogMode;
import io.replog.config.ClusterSettings;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.storage.disk.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the node processes of {@code replog cluster} until the user stops them or all have ended.
 * Does not restart nodes. If the supervisor is killed, the nodes detect this and stop.
 */
final class Supervisor {
  private static final Duration LOG_INTERVAL = Duration.ofMillis(100);
  private static final Duration READINESS_INTERVAL = Duration.ofMillis(200);

  private final List<NodePlan> plans;
  private final @Nullable KeyFiles keys;
  private final @Nullable SecurityFiles security;
  private final ClusterSettings settings;
  private final Path directory;
  private final boolean ephemeral;
  private final boolean verbose;
  private final PrintWriter out;
  private final @Nullable PrintWriter json;
  private final List<NodeProcess> nodes = new CopyOnWriteArrayList<>();

  /** The shell command that starts each node, by node id. */
  private final Map<String, String> commands = new LinkedHashMap<>();

  /** Ids of the nodes that are not ready yet. */
  private volatile List<String> starting = List.of();

  private volatile boolean stopping;
  private volatile boolean started;

  /**
   * @param ephemeral whether to delete the directory at the end
   * @param certified whether to create a signing key for each node, so that appends can ask for
   *     {@code w=certified}
   * @param security files of access control and TLS, null for a cluster without them
   * @param verbose whether to print log lines of all levels
   * @param out receives the text output
   * @param json receives one JSON object when all nodes are ready; null for none
   */
  Supervisor(
      ClusterSettings settings,
      Path directory,
      boolean ephemeral,
      boolean certified,
      @Nullable SecurityFiles security,
      boolean verbose,
      PrintWriter out,
      @Nullable PrintWriter json) {
    KeyFiles files = certified ? new KeyFiles(directory.resolve("keys")) : null;
    this.keys = files;
    this.security = security;
    this.plans =
        NodePlan.of(settings, directory).stream()
            .map(plan -> files == null ? plan : plan.withKeys(files))
            .toList();
    this.settings = settings;
    this.directory = directory;
    this.ephemeral = ephemeral;
    this.verbose = verbose;
    this.out = out;
    this.json = json;
  }

  /**
   * Starts the nodes and returns the exit code after all have ended. After Ctrl-C or SIGTERM, the
   * shutdown hook stops the nodes and ends this process, so this method does not return.
   *
   * @param mustBePrivate whether to refuse a directory that another user can change
   */
  int run(boolean mustBePrivate) throws IOException, InterruptedException {
    Runtime.getRuntime().addShutdownHook(new Thread(this::stopAndHalt, "stop"));
    checkHost();
    checkPorts();
    if (mustBePrivate) {
      SecurityFiles.checkPrivate(directory);
    }
    if (security != null) {
      security.createMissing(); // first, so that a new data directory is private
    }
    DurableFiles.createDirectories(directory);
    if (keys != null) {
      keys.generateOrCheck(plans.stream().map(NodePlan::id).toList());
    }
    start();
    started = true;
    starting = plans.stream().map(NodePlan::id).toList();
    Thread readiness = Thread.ofVirtual().name("readiness").start(this::awaitReadiness);
    long began = System.nanoTime();
    Progress progress = new Progress(out);
    boolean ready = false;
    while (nodes.stream().anyMatch(NodeProcess::isAlive)) {
      progress.clear();
      printOutput();
      if (!readiness.isAlive() && !ready && !stopping) {
        ready = true;
        printReady();
      } else if (!ready) {
        progress.show(
            () ->
                "%d s  starting %s"
                    .formatted(
                        Duration.ofNanos(System.nanoTime() - began).toSeconds(),
                        String.join(", ", starting)));
      }
      Thread.sleep(LOG_INTERVAL);
    }
    progress.clear();
    printOutput();
    readiness.interrupt();
    if (!stopping) {
      out.println("All nodes that this command started have ended.");
    }
    // The nodes ended by themselves, which is a failure.
    return ExitCodes.FAILED;
  }

  /** Checks that this machine has the address to which the nodes bind. */
  private void checkHost() {
    Optional<String> error = NodePlan.listenError(settings.host(), 0);
    if (error.isPresent()) {
      throw new CommandFailedException(
          "cannot listen on %s (%s); choose an address of this machine with --host, such as ::1"
              .formatted(settings.host(), error.get()));
    }
  }

  /** Checks all ports before any node starts, and reports all unavailable ports together. */
  private void checkPorts() {
    List<String> taken = new ArrayList<>();
    for (NodePlan plan : plans) {
      NodePlan.listenError(settings.host(), plan.port())
          .ifPresent(
              why -> taken.add("port %d for %s (%s)".formatted(plan.port(), plan.id(), why)));
    }
    if (!taken.isEmpty()) {
      String running =
          plans.stream()
              .flatMap(
                  plan ->
                      dataOwner(plan).stream()
                          .map(p -> "; %s still runs as process %d".formatted(plan.id(), p.pid())))
              .collect(Collectors.joining());
      throw new CommandFailedException(
          "cannot listen on "
              + String.join(", ", taken)
              + running
              + "; stop what uses the ports, or choose other ports with --port");
    }
  }

  /** Returns the running process that has this node's data directory open, if there is one. */
  private Optional<ProcessHandle> dataOwner(NodePlan plan) {
    try {
      String pid = Files.readString(directory.resolve(plan.id()).resolve("lock")).strip();
      return ProcessHandle.of(Long.parseLong(pid))
          .filter(process -> process.info().command().orElse("").endsWith("java"));
    } catch (IOException | NumberFormatException e) {
      return Optional.empty(); // no node has used this directory
    }
  }

  private void start() throws IOException {
    Map<Property<?>, String> given = new LinkedHashMap<>(settings.ofEachNode());
    if (security != null) {
      given.putAll(security.settings());
    }
    Property<?> appendLog = Property.named("log.appends");
    if (verbose && System.getenv().getOrDefault(appendLog.variables().getFirst(), "").isBlank()) {
      given.put(appendLog, AppendLogMode.TEXT.toString());
    }
    ChildEnvironment environment = ChildEnvironment.of(System.getenv(), given);
    LaunchCommand program = LaunchCommand.ofThisProcess(environment.removedProperties());
    int widest = plans.stream().mapToInt(plan -> plan.id().length()).max().orElse(0);
    for (NodePlan plan : plans) {
      if (stopping) {
        return;
      }
      NodeProcess node = NodeProcess.start(plan, nodes.size(), program, environment, verbose);
      nodes.add(node);
      out.println(
          "%s  %s  process %d".formatted(padded(plan.id(), widest), plan.url(), node.pid()));
      commands.put(
          plan.id(),
          environment.shellPrefix()
              + program.shellCommand()
              + " "
              + LaunchCommand.shellQuote(plan.arguments()));
    }
    out.println();
    out.println(
        "Data and logs are in "
            + directory
            + (ephemeral ? ", which is deleted at the end" : "")
            + ". Ctrl-C stops the cluster.");
  }

  private static String padded(String text, int width) {
    return text + " ".repeat(width - text.length());
  }

  /** Prints new log lines and reports nodes that have ended. */
  private void printOutput() {
    if (stopping && !verbose) {
      return; // nodes that stop one after the other log that they cannot reach each other
    }
    for (NodeProcess node : nodes) {
      node.printNewLogLines(out);
      if (node.hasNewlyEnded() && !stopping) {
        out.println(
            "%s %s; its log is %s. To start it again, with its log in your terminal:%n  %s"
                .formatted(
                    node.plan().id(),
                    node.describeEnd(),
                    node.plan().log(),
                    commands.get(node.plan().id())));
      }
    }
  }

  /** Returns when every node is ready or has ended. */
  private void awaitReadiness() {
    List<NodeProcess> waiting = new ArrayList<>(nodes);
    Credentials credentials = credentials();
    while (!stopping) {
      waiting.removeIf(node -> !node.isAlive() || isReady(node, credentials));
      if (waiting.isEmpty()) {
        return;
      }
      starting = waiting.stream().map(node -> node.plan().id()).toList();
      try {
        Thread.sleep(READINESS_INTERVAL);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private Credentials credentials() {
    return security == null
        ? ConnectionOptions.credentialsFromEnvironment()
        : security.credentials();
  }

  /** An http URL gets no token: another user of the machine may have taken the port. */
  private static ReplogClient client(NodeProcess node, Credentials credentials) {
    return new ReplogClient(node.plan().url(), credentialsFor(node.plan().url(), credentials));
  }

  static Credentials credentialsFor(URI url, Credentials credentials) {
    return url.getScheme().equals("http") ? new Credentials(null, null) : credentials;
  }

  private static boolean isReady(NodeProcess node, Credentials credentials) {
    try (ReplogClient client = client(node, credentials)) {
      return client.health().ready();
    } catch (ClientException e) {
      return false;
    }
  }

  /** Names the dashboards of the standbys, which still answer if the first master dies. */
  private static String otherDashboards(List<NodeProcess> alive, NodeProcess leader) {
    String urls =
        alive.stream()
            .filter(node -> !node.equals(leader))
            .map(NodeProcess::plan)
            .filter(plan -> plan.kind() == NodeKind.MASTER)
            .map(plan -> plan.url() + "/")
            .collect(Collectors.joining(", "));
    return urls.isEmpty() ? "" : "Dashboard of each standby: " + urls + "\n";
  }

  private void printReady() {
    List<NodeProcess> alive = nodes.stream().filter(NodeProcess::isAlive).toList();
    if (alive.isEmpty()) {
      return;
    }
    if (json != null) {
      Map<String, Object> result = new LinkedHashMap<>();
      result.put("data", directory.toString());
      result.put("nodes", nodes.stream().map(NodeProcess::json).toList());
      json.println(JsonText.of(result));
    }
    ClusterView view = viewOf(alive.getFirst());
    ClusterView.Active active = view == null ? null : view.active();
    NodeProcess leader =
        alive.stream()
            .filter(node -> active != null && node.plan().id().equals(active.node()))
            .findFirst()
            .orElse(alive.getFirst());
    String master = leader.plan().url().toString();
    String last = alive.getLast().plan().url().toString();
    boolean all = alive.size() == nodes.size();
    boolean hasMaster = alive.stream().anyMatch(n -> n.plan().kind() == NodeKind.MASTER);
    if (!hasMaster) {
      out.println("No master is running; the secondaries still answer reads.");
      return;
    }
    out.println(
        """

        The cluster is ready%s. Dashboard: %s/
        %s%s%sTry:
          curl %s-H 'Content-Type: application/json' -d '{"message":"hello"}' %s/messages
          curl %s%s/messages
        %s\
        """
            .formatted(
                all ? "" : ", except for the nodes that ended",
                master,
                otherDashboards(alive, leader),
                earlierEntries(view),
                security == null ? "" : clientNeeds(security, leader.plan()),
                curlOptions(),
                master,
                curlOptions(),
                last,
                settings.faultsEnabled() && settings.delays().stream().allMatch(Duration::isZero)
                    ? "To slow down the last node:\n  curl -X PUT "
                        + curlOptions()
                        + "-H 'Content-Type: application/json' -d '{\"delayMs\":2000}' "
                        + last
                        + "/faults\n"
                    : ""));
    if (keys != null) {
      out.println(
          """
          To get a receipt of an entry and verify it with the public keys in %2$s:
            curl %3$s-H 'Content-Type: application/json' -d '{"message":"hello","w":"certified"}' %1$s/messages
            curl %3$s%1$s/messages/1/receipt | ./replog verify-receipt - --sequence 1 --keys %2$s\
          """
              .formatted(
                  master,
                  LaunchCommand.shellQuote(List.of(keys.publicKeyDirectory().toString())),
                  curlOptions()));
    }
    out.flush();
  }

  /** Says that the cluster continues the log of an earlier start, if it does. */
  private String earlierEntries(@Nullable ClusterView view) {
    Long last = view == null ? null : view.lastSequence();
    return last == null || last == 0
        ? ""
        : ("The cluster continues the log in %s, which ends with entry %d. For an empty log, use"
                + " --ephemeral or another --data.%n")
            .formatted(directory, last);
  }

  /** Returns the status of the cluster as a node knows it, null if the node has just stopped. */
  private @Nullable ClusterView viewOf(NodeProcess node) {
    try (ReplogClient client = client(node, credentials())) {
      return client.cluster();
    } catch (ClientException e) {
      return null;
    }
  }

  /**
   * Describes the token, certificate and environment variables that clients of a secure cluster
   * need.
   */
  private static String clientNeeds(SecurityFiles files, NodePlan master) {
    return """
    The dashboard asks for the token in %2$s. The browser warns about the certificate, because the cluster has its own certificate authority: accept only the SHA-256 fingerprint in the node's log, %4$s.
    To use other replog commands with this cluster:
      export REPLOG_URL=%1$s REPLOG_TOKEN_FILE=%2$s REPLOG_TLS_CA_FILE=%3$s
    """
        .formatted(
            master.url(),
            LaunchCommand.shellQuote(List.of(files.tokenFile().toAbsolutePath().toString())),
            LaunchCommand.shellQuote(List.of(files.authorityFile().toAbsolutePath().toString())),
            master.log());
  }

  private String curlOptions() {
    return security == null
        ? ""
        : "--cacert %s -H @%s "
            .formatted(
                LaunchCommand.shellQuote(List.of(security.authorityFile().toString())),
                LaunchCommand.shellQuote(List.of(security.authorizationFile().toString())));
  }

  /** Shutdown hook: stops the nodes, deletes ephemeral data, and sets the exit code. */
  private void stopAndHalt() {
    boolean hadToStop = nodes.stream().anyMatch(NodeProcess::isAlive);
    stopping = true;
    boolean clean;
    try {
      clean = NodeProcess.stopAll(nodes);
    } catch (InterruptedException e) {
      clean = false;
    }
    String others = // nodes that the user has started again by hand
        plans.stream()
            .flatMap(
                plan -> dataOwner(plan).stream().map(p -> plan.id() + " (process " + p.pid() + ")"))
            .collect(Collectors.joining(", "));
    if (ephemeral) {
      TemporaryDirectory.delete(directory, out);
    }
    if (hadToStop) {
      out.println(
          !clean
              ? "Some nodes did not stop in time and were killed."
              : others.isEmpty()
                  ? "All nodes have stopped."
                  : "The nodes that this command started have stopped. Still running: " + others);
      out.flush();
      Runtime.getRuntime().halt(clean && started ? ExitCodes.DONE : ExitCodes.FAILED);
    }
  }
}
