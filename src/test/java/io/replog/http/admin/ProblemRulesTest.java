package io.replog.http.admin;

import static io.replog.core.Condition.Kind.DISK_FULL;
import static io.replog.core.Condition.Kind.DISK_SLOW;
import static io.replog.core.Condition.Kind.DISK_STALLED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Condition;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.http.admin.ClusterDocument.Compaction;
import io.replog.http.admin.ClusterDocument.LowDisk;
import io.replog.http.admin.ClusterDocument.Oldest;
import io.replog.http.admin.ClusterDocument.Storage;
import io.replog.http.admin.ClusterDocument.Streams;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.Faults;
import io.replog.node.api.Stalls;
import io.replog.node.api.Views;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProblemRulesTest {
  private final List<Condition> conditions = new ArrayList<>();
  private final List<LowDisk> lowDisks = new ArrayList<>();
  private final List<String> silent = new ArrayList<>();
  private NodeRole role = NodeRole.MASTER;
  private boolean isLed;
  private ReadOnlyReason reason;
  private Stalls stalls = Stalls.NONE;
  private final List<String> emptied = new ArrayList<>();
  private List<String> ids = List.of("s0", "s1");
  private List<ClusterView.Master> masters = List.of();
  private ClusterView.Discovery discovery;
  private List<String> oldPeers = List.of();
  private String keptObstacle;
  private Oldest oldest;
  private Long freeBytes;
  private Long evictionBytes;
  private Compaction compaction;
  private ClusterDocument.ArchiveState archive;
  private long tableBytes = 1;
  private long producerBytes;
  private Faults initial = Faults.NONE;
  private Faults faults = Faults.NONE;

  @Test
  void eachInjectedFaultIsAProblemButAConfiguredDelayIsNone() {
    faults =
        new Faults(
            Duration.ofMillis(70), 1, false, 0.001, Set.of("s1"), true, Duration.ofSeconds(2));
    assertThat(problems())
        .singleElement()
        .satisfies(
            one -> {
              assertThat(one.severity()).isEqualTo(ClusterProblem.Severity.CRITICAL);
              assertThat(one.summary())
                  .endsWith(
                      " has an injected fault: delay 70 ms, 100 % errors, 0.1 % of messages lost,"
                          + " cut off from s1, disk full, fsync delay 2000 ms");
              assertThat(one.remedy()).startsWith("end the fault");
            });
    role = NodeRole.SECONDARY;
    assertThat(summaries()).singleElement().asString().startsWith("WARNING");

    initial = Faults.delayed(Duration.ofSeconds(5));
    faults = initial;
    assertThat(summaries()).isEmpty();
  }

  @Test
  void aRemedyAdvisesAMajorityOnlyIfThatWouldNotWait() {
    stalls = new Stalls(null, Map.of("s1", 31_000L));
    assertThat(problems().getFirst().remedy()).endsWith("append with w=majority");
    stalls = new Stalls(null, Map.of("s0", 31_000L, "s1", 31_000L));
    assertThat(problems().getFirst().remedy()).doesNotContain("majority");

    String master = Views.of(role, reason, 9).node();
    stalls = new Stalls(new Stalls.Appends(1, 65_000, List.of(master)), Map.of());
    assertThat(problems().getFirst().remedy())
        .startsWith("check the disk")
        .doesNotContain("majority");
    faults = Faults.delayed(Duration.ofMinutes(10));
    assertThat(problems()).hasSize(2).allMatch(one -> one.remedy().equals(InjectedFaults.REMEDY));
    initial = faults;
    assertThat(problems().getFirst().remedy()).endsWith("without its delay (DELAY_MS or --delay)");
  }

  @Test
  void theMastersOwnPartitionExplainsASilentNode() {
    silent.add("s1");
    assertThat(problems().getLast().remedy()).contains("If it runs, end its injected faults");
    faults = new Faults(Duration.ZERO, 0, false, 0, Set.of("s1"), false, Duration.ZERO);
    assertThat(problems().getLast().remedy()).startsWith("end the injected fault of");
  }

  @Test
  void anOldPeerExplainsItsSilenceAndTheLackOfAMaster() {
    oldPeers = List.of("http://s1");
    silent.add("s1");
    assertThat(summaries()).containsExactly("WARNING s1: too old a version");

    role = NodeRole.STANDBY;
    assertThat(problems())
        .hasSize(2)
        .allMatch(one -> one.remedy().contains("to 0.13.0 first, or stop all nodes"));
  }

  @Test
  void aLagThatMovesIsNoProblem() {
    oldest = new Oldest(1, "SECONDARY", "s1 lacks it", "start it", false);
    assertThat(summaries()).isEmpty();
  }

  @Test
  void aStalledSecondaryIsOneProblemWithAndWithoutAWaitingAppend() {
    stalls = new Stalls(null, Map.of("s1", 31_000L));
    assertThat(summaries()).containsExactly("WARNING s1 stores nothing");
    stalls = new Stalls(new Stalls.Appends(1, 65_000, List.of("s1")), Map.of("s1", 65_000L));
    assertThat(summaries()).containsExactly("CRITICAL 1 append has waited 65 s for s1");
  }

  @Test
  void waitingAppendsJoinTheProblemThatCausesThem() {
    silent.add("s1");
    stalls = new Stalls(new Stalls.Appends(7, 180_000, List.of("s1")), Map.of("s1", 180_000L));
    oldest = new Oldest(1, "SECONDARY", "s1 lacks it", "start it", true);
    compaction = new Compaction("on", 1, 0L, 0L, "s1 is absent", 0, 0, null, null, null, null);
    assertThat(summaries())
        .containsExactly("CRITICAL s1 does not answer, and 7 appends have waited up to 3 min");
  }

  @Test
  void aSlowOrLowDiskDoesNotExplainAStall() {
    conditions.add(new Condition("s1", DISK_SLOW, 0, "300 ms"));
    lowDisks.add(new LowDisk("s1", 3 << 20, 2 << 20));
    stalls = new Stalls(null, Map.of("s1", 31_000L));
    assertThat(summaries())
        .containsExactly(
            "WARNING The disk of s1 is nearly full",
            "WARNING s1: disk slow",
            "WARNING s1 stores nothing");
  }

  @Test
  void aLostQuorumNamesTheNodesThatCauseIt() {
    silent.addAll(List.of("s0", "s1"));
    reason = ReadOnlyReason.NO_QUORUM;
    assertThat(summaries())
        .containsExactly("CRITICAL Appends have stopped: s0 and s1 do not answer");
    silent.clear();
    assertThat(summaries()).containsExactly("CRITICAL Appends have stopped: no quorum");
  }

  @Test
  void emptyDisksLeadToTheRecoveryOnlyIfTheOtherVotersAreNoQuorum() {
    ids = List.of("s0", "s1", "s2");
    emptied.add("s0");
    assertThat(summaries()).isEmpty();
    reason = ReadOnlyReason.NO_QUORUM;
    silent.add("s1");
    assertThat(summaries()).containsExactly("CRITICAL Appends have stopped: s1 does not answer");
    silent.clear();
    emptied.add("s1");
    assertThat(summaries())
        .containsExactly("CRITICAL Appends have stopped: s0 and s1 have lost their data");
    assertLeadsToTheRecovery("old disks");

    role = NodeRole.STANDBY;
    assertThat(summaries()).containsExactly("CRITICAL No master leads");
    assertThat(problems().getFirst().cause()).startsWith("s0, s1 came back with an empty");
    assertLeadsToTheRecovery("old disks");
  }

  @Test
  void withOneOfTwoVotersOnlyTheLastMasterCanLead() {
    emptied.add("s0");
    assertThat(summaries()).isEmpty();
    role = NodeRole.STANDBY;
    reason = ReadOnlyReason.NOT_ACTIVE;
    assertAdvisesToStartNodesFirst();
    silent.add("s1");
    assertAdvisesToStartNodesFirst();
  }

  private void assertAdvisesToStartNodesFirst() {
    assertThat(summaries()).containsExactly("CRITICAL No master leads");
    ClusterProblem problem = problems().getFirst();
    assertThat(problem.remedy())
        .startsWith("start the secondaries that are down and the master that led last")
        .contains("Only if their data is gone, run 'replog recover'")
        .doesNotContain("waiting does not help");
    emptied.clear();
    assertThat(problem.cause()).isEqualTo(problems().getFirst().cause());
    emptied.add("s0");
  }

  private void assertLeadsToTheRecovery(String harmlessStep) {
    ClusterProblem problem = problems().getFirst();
    assertThat(problem.remedy())
        .containsSubsequence("waiting does not help", harmlessStep, "replog recover");
    assertThat(problem.runbook()).endsWith("recovery.md#a-majority-of-the-disks-is-gone");
  }

  @Test
  void aMasterWithoutItsRightsQuotesTheRefusal() {
    discovery = kubernetes(ClusterView.Reachable.DOWN, "403 Forbidden: no get", null, Map.of());
    assertThat(summaries()).containsExactly("WARNING master-0 cannot read the Kubernetes API");
    assertThat(problems().getFirst().cause()).startsWith("403 Forbidden: no get");
    assertThat(problems().getFirst().remedy()).contains("RoleBinding");
    discovery = kubernetes(ClusterView.Reachable.DOWN, "no response from k:403", null, Map.of());
    assertThat(problems().getFirst().remedy()).startsWith("check the API server");
  }

  @Test
  void onKubernetesARemedyDescribesThePod() {
    discovery = kubernetes(ClusterView.Reachable.UP, null, null, Map.of());
    silent.add("s0");
    assertThat(problems().getFirst().remedy()).startsWith("run 'kubectl describe pod NAME'");
  }

  @Test
  void sharedMachinesAndAnOnlyCopyAreProblems() {
    masters = List.of(new ClusterView.Master("m1", "", NodeStatus.HEALTHY, 0L, 0L));
    discovery =
        kubernetes(
            ClusterView.Reachable.UP,
            null,
            null,
            Map.of("master-0", "x", "m1", "y", "s0", "y", "s1", "z"));
    assertThat(summaries()).isEmpty();
    discovery =
        kubernetes(
            ClusterView.Reachable.UP,
            null,
            "it is alone. Add some",
            Map.of("master-0", "x", "m1", "x", "s0", "x"));
    assertThat(summaries())
        .containsExactly(
            "WARNING The log ends with the pod of master-0",
            "WARNING One machine has a majority of the copies",
            "WARNING One machine has all masters");
    assertThat(problems().get(1).cause())
        .startsWith("the machine x holds 2 of 3 copies (master-0, s0)");
  }

  private static ClusterView.Discovery kubernetes(
      ClusterView.Reachable status, String detail, String warning, Map<String, String> machines) {
    return new ClusterView.Discovery("kubernetes", status, 0L, detail, warning, machines);
  }

  @Test
  void aLostCatalogIsOneProblemWhoseRemedyRebuildsIt() {
    keptObstacle = "no reachable node has it; run give-up-file";
    compaction =
        new Compaction(
            "on", 1, 0L, 0L, "master-0 lacks files: " + keptObstacle, 1, 0, null, null, null, null);
    assertThat(problems()).map(ClusterProblem::remedy).containsExactly("run give-up-file");
    String failed = ". The last rebuild has failed: m1 is silent";
    compaction =
        new Compaction("on", 1, 0L, 0L, keptObstacle + failed, 1, 0, null, null, null, null);
    assertThat(problems()).map(ClusterProblem::remedy).containsExactly("run give-up-file" + failed);
  }

  @Test
  void whatHoldsCompactionAndAnErasureHasItsRemedyOnce() {
    String heldBy = "s0 is old; upgrade it";
    compaction = new Compaction("on", 1, 0L, 0L, heldBy, 0, 0, null, heldBy, null, null);
    assertThat(problems())
        .map(ClusterProblem::remedy)
        .containsExactly("remove what holds compaction back", "upgrade it");
  }

  @ParameterizedTest
  @EnumSource
  void eachReasonForRefusingAppendsHasACriticalProblem(ReadOnlyReason refusal) {
    reason = refusal;
    assertThat(summaries().getFirst()).startsWith("CRITICAL Appends have stopped");
  }

  @Test
  void fullDisksAreOneProblemWhoseRemedyDeletesLast() {
    for (String node : List.of("master-0", "s0", "s1")) {
      lowDisks.add(new LowDisk(node, 2 << 20, 2 << 20));
      conditions.add(new Condition(node, DISK_FULL, 0, "keeps 2 " + Condition.AT_RESERVE));
    }
    reason = ReadOnlyReason.DISK_FULL;
    oldest = new Oldest(1, "STREAM", "a stream needs it", "delete it", true);
    assertThat(summaries()).containsExactly("CRITICAL Appends have stopped: 3 disks are full");
    assertThat(problems().getFirst().cause()).startsWith("master-0, s0, s1: 2.0 MiB free");
    assertThat(problems().getFirst().remedy())
        .containsSubsequence("enlarge", "other files", "trim");
  }

  @Test
  void whatHoldsTheLogIsAProblemOfItsOwnWhileTheNodesAreWell() {
    archive = new ClusterDocument.ArchiveState("s3://b", 1L, 9L, 0L, "it lacks entry 3", null);
    compaction =
        new Compaction("on", 1, 0L, 0L, "an import runs", 2, 0, null, "a step runs", null, null);
    oldest = new Oldest(1, "STREAM", "a stream needs it", "delete it", true);
    assertThat(summaries())
        .containsExactly(
            "CRITICAL The archive has a problem",
            "WARNING master-0 lacks kept files",
            "WARNING An erasure is unfinished",
            "WARNING Compaction waits",
            "WARNING Retention waits");
  }

  @Test
  void aRefusedStepExplainsTheErasureAndTheCompactionThatWaitForIt() {
    String why = "the audit has refused a step";
    compaction = new Compaction("on", 1, 0L, 0L, why, 0, 0, null, why, null, why);
    assertThat(summaries()).containsExactly("CRITICAL Compaction has a bug");
    assertThat(problems().getFirst().cause()).startsWith(why);
  }

  @Test
  void aBackfillIsAProblemOnlyWithoutASourceOrIfSomethingWaitsForIt() {
    assertThat(causesDuring(new ClusterDocument.Backfill(9, true, null))).isEmpty();
    assertThat(causesDuring(new ClusterDocument.Backfill(9, false, null)))
        .containsExactly("no secondary with all of them answers");
    assertThat(causesDuring(new ClusterDocument.Backfill(9, true, "an erasure")))
        .containsExactly("an erasure waits for them");
  }

  private List<String> causesDuring(ClusterDocument.Backfill backfill) {
    compaction = new Compaction("on", 1, 0L, 0L, null, 2, 0, null, null, backfill, null);
    return problems().stream().map(ClusterProblem::cause).toList();
  }

  @Test
  void aStandbyListsOtherNodesOnlyWhileNobodyLeads() {
    role = NodeRole.STANDBY;
    reason = ReadOnlyReason.NOT_ACTIVE;
    conditions.add(new Condition("s0", DISK_STALLED, 0, "6 s"));
    assertThat(summaries())
        .containsExactly("CRITICAL No master leads", "CRITICAL s0: disk stalled");
    isLed = true;
    assertThat(summaries()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void theRunbookOfEachKindExists(ClusterProblem.Kind kind) throws IOException {
    String[] runbook =
        kind.of(ClusterProblem.Severity.WARNING, List.of(), "", "", "").runbook().split("#", -1);
    assertThat(Files.readAllLines(Path.of(runbook[0]), UTF_8))
        .filteredOn(line -> line.startsWith("##"))
        .map(line -> line.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9 ]", "").strip())
        .contains(runbook[1].replace('-', ' '));
  }

  private List<String> summaries() {
    return problems().stream().map(one -> one.severity() + " " + one.summary()).toList();
  }

  @Test
  void aMasterOnAnEmptyDirWarnsBeforeItsBackfillGetsItEvicted() {
    freeBytes = 60L << 30;
    evictionBytes = 15L << 30;
    assertThat(summaries()).isEmpty();

    var backfill = new ClusterDocument.Backfill(55L << 30, true, null);
    compaction = new Compaction(null, 9, null, null, null, 5, 0, null, null, backfill, null);
    assertThat(problems())
        .singleElement()
        .extracting(ClusterProblem::cause)
        .isEqualTo(
            "its emptyDir has 61440 MiB free, with 56320 MiB still to fetch, and the kubelet may"
                + " evict pods below 15360 MiB");

    evictionBytes = null;
    assertThat(summaries()).isEmpty();
  }

  @Test
  void aTableFullOfProducersLeadsToTheirAge() {
    tableBytes = 95;
    assertThat(problems().getFirst().remedy())
        .contains("streams.memory")
        .doesNotContain("producer");
    producerBytes = 60;
    assertThat(problems().getFirst().remedy()).contains("replog.streams.producer-age");
  }

  private List<ClusterProblem> problems() {
    var secondaries = ids.stream().map(this::lagging).toArray(ClusterView.Secondary[]::new);
    ClusterView view =
        Views.of(role, reason, 9, secondaries).withConditions(conditions).with(discovery, masters);
    List<ClusterProblem> problems =
        ProblemRules.find(
            new ProblemRules.Facts(
                isLed ? Views.led(view) : view,
                masters,
                stalls,
                new Storage(0, 0, null, freeBytes, null, evictionBytes, oldest, List.of()),
                new Streams(1, tableBytes, producerBytes, 100, null, lowDisks),
                compaction,
                keptObstacle,
                archive,
                null,
                null,
                oldPeers,
                new InjectedFaults(true, faults, initial)));
    // no rule knows that waiting ends a state
    assertThat(problems).noneMatch(one -> one.remedy().matches("(?i).*\\bwait\\b.*"));
    return problems;
  }

  private ClusterView.Secondary lagging(String id) {
    NodeStatus status = silent.contains(id) ? NodeStatus.UNHEALTHY : NodeStatus.HEALTHY;
    return new ClusterView.Secondary(
        id,
        "http://" + id,
        status,
        true,
        ReplicationState.STREAMING,
        4,
        5,
        0L,
        new UUID(0, emptied.contains(id) ? 2 : 1));
  }
}
