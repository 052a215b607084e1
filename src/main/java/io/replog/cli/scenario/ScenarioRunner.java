package io.replog.cli.scenario;

import io.replog.cli.terminal.Progress;
import io.replog.client.Append;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.Credentials;
import io.replog.client.ReplogClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Executes the steps of a scenario on a cluster for {@link ScenarioRun}, and reports them to a
 * {@link ScenarioReporter}. Ends at the first step that fails. Removes all injected faults at the
 * end. Every wait has a timeout.
 */
public final class ScenarioRunner implements AutoCloseable {
  private final Scenario scenario;
  private final ScenarioCluster cluster;
  private final ScenarioReporter reporter;
  private final Runnable beforeHeadline;
  private final ScenarioNodes nodes;
  private final ScenarioAssertions assertions;
  private final Map<String, CompletableFuture<AppendResult>> pending = new LinkedHashMap<>();
  private final Map<String, BackgroundWriter> writers = new LinkedHashMap<>();

  /** Suffix of the idempotency keys, so that a scenario can run more than once on a cluster. */
  private final String run = UUID.randomUUID().toString().substring(0, 8);

  /** Last sequence before the scenario began. */
  private long base;

  /**
   * @param beforeHeadline runs before each part of the scenario
   * @param credentials credentials for the nodes of the cluster
   */
  public ScenarioRunner(
      Scenario scenario,
      ScenarioCluster cluster,
      ScenarioReporter reporter,
      Runnable beforeHeadline,
      Credentials credentials) {
    this.scenario = scenario;
    this.cluster = cluster;
    this.reporter = reporter;
    this.beforeHeadline = beforeHeadline;
    this.nodes = new ScenarioNodes(cluster, credentials);
    this.assertions = new ScenarioAssertions(cluster, nodes, reporter);
  }

  /**
   * Checks that the scenario can run on this cluster. Changes nothing.
   *
   * @throws BadScriptException if the cluster has too few nodes or does not allow the necessary
   *     faults
   */
  public void check() throws BadScriptException, ClientException {
    if (cluster.processes().isPresent()) {
      return;
    }
    String source = scenario.source();
    if (scenario.needsProcesses()) {
      String why =
          "the scenario starts or stops nodes, which is impossible with --url; run it without --url"
              + " on a temporary cluster";
      for (Step step : scenario.steps()) {
        if (step.needsProcesses()) {
          throw new BadScriptException(source, step.line(), why);
        }
      }
      throw new BadScriptException(source, why + " (see 'down')");
    }
    List<ScenarioCluster.Member> members = nodes.members();
    long masters = members.stream().filter(ScenarioCluster.Member::isMaster).count();
    long secondaries = members.size() - masters;
    Scenario.Cluster needed = scenario.cluster();
    if (masters < needed.masters() || secondaries < needed.delays().size()) {
      throw new BadScriptException(
          source,
          ("the scenario requires %d masters and %d secondaries; the cluster has %d (give each"
                  + " master with --url) and %d")
              .formatted(needed.masters(), needed.delays().size(), masters, secondaries));
    }
    for (ScenarioCluster.Member member :
        scenario.needsFaults() ? members : List.<ScenarioCluster.Member>of()) {
      if (!nodes.queryClient(member).faultsEnabled()) {
        throw new BadScriptException(
            source,
            "the scenario injects faults, but fault injection is disabled on %s"
                .formatted(member.id()));
      }
    }
  }

  /**
   * Runs the scenario. If the user interrupts it, the result contains no failed step.
   *
   * @throws IOException if a node process cannot be started or signaled
   */
  public ScenarioResult run() throws IOException, InterruptedException {
    reporter.headline(scenario.title(), scenario.about());
    long began = reporter.elapsedMs();
    int line = 0;
    String description = "the cluster is ready";
    boolean held = false;
    try {
      begin();
      if (scenario.steps().stream().limit(1).noneMatch(Step.Say.class::isInstance)) {
        beforeHeadline.run(); // the first part has no headline
      }
      for (Step step : scenario.steps()) {
        began = reporter.elapsedMs();
        line = step.line();
        description = StepText.of(step);
        run(step, began);
      }
      held = true;
    } catch (StepFailedException e) {
      if (!cluster.isClosed()) {
        reporter.reportFailed(line, description, e, began);
      }
    } catch (ClientException e) {
      if (!cluster.isClosed()) {
        reporter.reportFailed(
            line, description, new StepFailedException("a response", message(e)), began);
      }
    } finally {
      heal();
    }
    ScenarioResult verdict = new ScenarioResult(scenario, held, reporter.results());
    if (!cluster.isClosed()) {
      reporter.printVerdict(verdict);
    }
    return verdict;
  }

  /** Removes all injected faults, unless the cluster is temporary and already stopping. */
  private void heal() {
    if (cluster.processes().isPresent() && cluster.isClosed()) {
      return;
    }
    boolean interrupted = Thread.interrupted();
    List<String> unhealed = nodes.healAll();
    if (!unhealed.isEmpty()) {
      reporter.printTimed(
          "may still have faults, because they did not respond: " + String.join(", ", unhealed));
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static String message(ClientException e) {
    return Objects.requireNonNullElse(e.getMessage(), e.toString());
  }

  private void begin()
      throws IOException, InterruptedException, StepFailedException, ClientException {
    List<ScenarioCluster.Member> members = nodes.members();
    ScenarioCluster.Member steady =
        members.stream()
            .filter(member -> member.id().equals(scenario.steadyNode()))
            .findFirst()
            .orElse(members.getFirst());
    if (cluster.processes().isPresent()) {
      startCluster(cluster.processes().get());
    } else {
      injectDelays();
    }
    reporter.paragraphs(
        "Dashboard: " + steady.url() + "/ (while this scenario runs)"); // the node answers now
    ClusterView view = nodes.queryClient(nodes.get("master")).cluster();
    base = Objects.requireNonNullElse(view.lastSequence(), 0L);
    assertions.setBase(base);
    if (base > 0) {
      reporter.printTimed(
          "the log already has %d entries; sequences and lists are relative to them"
              .formatted(base));
    }
  }

  /**
   * Starts the temporary cluster. Starts the standbys last, so that master-0 becomes the active
   * master.
   */
  private void startCluster(ScenarioCluster.Processes processes)
      throws IOException, InterruptedException, StepFailedException {
    reporter.printTimed("Data in " + processes.directory() + ", deleted at the end");
    Scenario.Cluster plan = scenario.cluster();
    List<String> first = new ArrayList<>(plan.nodes());
    first.removeIf(id -> plan.down().contains(id) || id.startsWith("master-"));
    first.add("master-0");
    for (String id : first) {
      start(processes, id);
    }
    for (String id : plan.down()) {
      reporter.printTimed(id + "  is configured but not started");
    }
    int secondaries = first.size() - 1;
    boolean majority = 2 * first.size() > 1 + plan.delays().size();
    if (majority) {
      assertions.checkStatus(
          new Step.Status(
              0,
              "master-0",
              Map.of("mode", "READ_WRITE", "voting", Integer.toString(secondaries)),
              ScenarioTimeouts.START,
              "The master accepts appends, because a majority of the nodes is available."));
    }
    for (String id : plan.nodes()) {
      if (id.startsWith("master-") && !first.contains(id) && !plan.down().contains(id)) {
        start(processes, id);
        assertions.checkStatus(
            new Step.Status(
                0, id, Map.of("role", "STANDBY"), ScenarioTimeouts.START, "It is a standby."));
      }
    }
  }

  private void start(ScenarioCluster.Processes processes, String id) throws IOException {
    int place = scenario.cluster().nodes().indexOf(id) - scenario.cluster().masters();
    Duration delay = place < 0 ? Duration.ZERO : scenario.cluster().delays().get(place);
    nodes.forgetFaults(id);
    reporter.printTimed(
        "%s  started, process %d%s"
            .formatted(
                id,
                processes.start(id),
                delay.isZero()
                    ? ""
                    : ", takes " + ScenarioReporter.seconds(delay) + " to store a message"));
  }

  /** Injects the delays of the scenario into the secondaries of an existing cluster. */
  private void injectDelays() throws ClientException, StepFailedException {
    List<Duration> delays = scenario.cluster().delays();
    for (int i = 0; i < delays.size(); i++) {
      if (delays.get(i).isPositive()) {
        ScenarioCluster.Member member = nodes.get("sub" + (i + 1));
        nodes.injectFault(member, new Step.Delay(delays.get(i)));
        reporter.printTimed(
            member.id()
                + "  takes "
                + ScenarioReporter.seconds(delays.get(i))
                + " to store a message");
      }
    }
  }

  private void run(Step step, long began)
      throws IOException, InterruptedException, StepFailedException, ClientException {
    switch (step) {
      case Step.Say say -> {
        beforeHeadline.run();
        reporter.headline(say.headline(), say.text());
      }
      case Step.ControlProcess process -> process(process, began);
      case Step.InjectFault fault -> {
        for (String name : fault.nodes()) {
          ScenarioCluster.Member member = nodes.get(name);
          nodes.injectFault(member, fault.fault());
          reporter.reportDone(step, member.id() + "  " + StepText.of(fault.fault()), began);
        }
      }
      case Step.Heal heal -> heal(heal, began);
      case Step.Wait wait -> {
        reporter.reportDone(step, "waiting for " + ScenarioReporter.seconds(wait.length()), began);
        Thread.sleep(wait.length());
      }
      case Step.Post post -> post(post, began);
      case Step.Waits waits -> waits(waits, began);
      case Step.Answered answered ->
          answered(answered, find(answered.name()), answered.expected(), began);
      case Step.ReadMessages lists -> assertions.checkMessages(lists);
      case Step.Status status -> assertions.checkStatus(status);
      case Step.Equal equal -> assertions.checkEqualLogs(equal);
      case Step.Logged logged -> assertions.checkLogged(logged);
      case Step.Write write -> write(write, began);
      case Step.Written written -> assertions.checkWritten(written, writer(written.name()));
    }
  }

  private void process(Step.ControlProcess step, long began)
      throws IOException, InterruptedException, StepFailedException, ClientException {
    ScenarioCluster.Processes processes = cluster.processes().orElseThrow();
    for (String name : step.nodes()) {
      String id = nodes.get(name).id();
      switch (step.action()) {
        case START -> {
          start(processes, id);
          assertions.awaitAnswer(id);
          reporter.addDone(step, id + "  started", began);
        }
        case STOP -> processes.stop(id);
        case KILL -> processes.kill(id);
        case PAUSE -> processes.pause(id);
        case RESUME -> processes.resume(id);
      }
      if (step.action() != Step.ProcessAction.START) {
        reporter.reportDone(step, id + "  is " + step.action().done, began);
      }
    }
  }

  private void heal(Step.Heal step, long began) throws ClientException, StepFailedException {
    if (step.nodes().isEmpty()) {
      List<String> unhealed = nodes.healAll();
      if (!unhealed.isEmpty()) {
        throw new StepFailedException("all nodes healed", "no response from " + unhealed);
      }
      reporter.reportDone(step, "the faults of all nodes are off", began);
      return;
    }
    for (String name : step.nodes()) {
      ScenarioCluster.Member member = nodes.get(name);
      nodes.heal(member);
      reporter.reportDone(step, member.id() + "  its faults are off", began);
    }
  }

  private void post(Step.Post step, long began)
      throws StepFailedException, ClientException, InterruptedException {
    ScenarioCluster.Member to = nodes.get(step.to());
    ReplogClient client = nodes.appendClient(to);
    String key = step.append().key();
    Append append = key == null ? step.append() : step.append().withKey(key + "-" + run);
    reporter.printTimed("POST /messages to %s %s".formatted(to.id(), StepText.body(append)));
    CompletableFuture<AppendResult> sent =
        CompletableFuture.supplyAsync(
            () -> AppendResult.of(client, append), Thread::startVirtualThread);
    String name = step.as();
    if (name != null) {
      pending.put(name, sent);
      return;
    }
    answered(step, sent, step.expected(), began);
  }

  private CompletableFuture<AppendResult> find(String name) {
    return Objects.requireNonNull(pending.get(name), name);
  }

  private BackgroundWriter writer(String name) {
    return Objects.requireNonNull(writers.get(name), name);
  }

  private void waits(Step.Waits step, long began) throws StepFailedException {
    CompletableFuture<AppendResult> sent = find(step.name());
    if (sent.isDone()) {
      throw new StepFailedException(
          step.name() + " still waiting", "response: " + sent.resultNow().describe(base));
    }
    reporter.reportPassed(step, "no response yet", step.name() + " is still waiting", began);
  }

  private void answered(
      Step step, CompletableFuture<AppendResult> sent, ExpectedResponse expected, long began)
      throws StepFailedException, ClientException, InterruptedException {
    AppendResult outcome = await(sent, expected.within());
    if (outcome == null) {
      throw new StepFailedException(
          "a response within " + ScenarioReporter.seconds(expected.within()), "no response yet");
    }
    List<String> on = new ArrayList<>();
    for (String name : expected.on()) {
      on.add(nodes.get(name).id());
    }
    String unmet = outcome.firstMismatch(expected, on, base);
    if (unmet != null) {
      throw new StepFailedException(unmet, outcome.describe(base));
    }
    reporter.reportPassed(step, StepText.of(expected), outcome.describe(base), began);
  }

  /** Returns the result of an append, null if there is none after the timeout. */
  private @Nullable AppendResult await(CompletableFuture<AppendResult> sent, Duration timeout)
      throws InterruptedException {
    long until = System.nanoTime() + timeout.toNanos();
    Progress progress = reporter.newProgress();
    while (!sent.isDone() && System.nanoTime() - until < 0) {
      progress.show(() -> reporter.waitText("the answer"));
      Thread.sleep(ScenarioTimeouts.POLL_INTERVAL);
    }
    progress.clear();
    return sent.isDone() ? sent.resultNow() : null;
  }

  private void write(Step.Write step, long began) throws ClientException, StepFailedException {
    List<ScenarioCluster.Member> masters = new ArrayList<>(nodes.masters());
    ScenarioCluster.Member active = nodes.get("master");
    masters.remove(active);
    masters.addFirst(active);
    writers.put(step.name(), new BackgroundWriter(nodes, masters, step));
    reporter.reportDone(
        step,
        "a client appends %s-1, %s-2, ... with w=%s and retries each until it succeeds"
            .formatted(step.name(), step.name(), step.w()),
        began);
  }

  @Override
  public void close() {
    writers.values().forEach(BackgroundWriter::stop);
    nodes.close();
  }
}
