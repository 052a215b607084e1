package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.replog.Records;
import io.replog.cluster.kubernetes.ApiServerStub;
import io.replog.config.NodeKind;
import io.replog.config.NodeSettings;
import io.replog.config.Property;
import io.replog.config.Settings;
import io.replog.node.MasterNode;
import io.replog.sim.harness.NewMasters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class KubernetesReporterTest {
  /** So long that no master counts as silent by its last contact. */
  private static final Duration LONG = Duration.ofMinutes(10);

  @AutoClose private final ApiServerStub api = new ApiServerStub();

  @Test
  void aNewMasterTakesItsSilentPredecessorOutOfTheServiceAtOnce() {
    assertThat(markedAfterTakeover(false)).containsOnly("master-0");
  }

  @Test
  void aPredecessorThatHasSteppedDownStaysInTheService() {
    assertThat(markedAfterTakeover(true)).isEmpty();
  }

  @Test
  void theActiveMasterCostsMoreToDeleteThanItsPredecessor() {
    var _ = markedAfterTakeover(true);
    assertThat(api.deletionCosts()).isEqualTo(Map.of("master-0", 0, "master-1", 1000));
  }

  @Test
  void aSilentSecondaryLeavesTheServiceForReads() {
    assertThat(markedWithoutTwoSecondaries("master-0", "sec-0", "sec-1", "sec-2"))
        .containsOnly("sec-0", "sec-1");
  }

  @Test
  void theServiceForReadsKeepsItsLastPods() {
    assertThat(markedWithoutTwoSecondaries("master-0", "sec-0", "sec-1")).isEmpty();
  }

  @Test
  void aSingleMasterPatchesNoPod() {
    assertThat(markedWithoutTwoSecondaries("not-its-id", "sec-0", "sec-2")).isEmpty();
    assertThat(api.requests()).noneMatch(request -> request.startsWith("PATCH"));
  }

  @Test
  void theActiveMasterNotesItsBackfillUntilItEnds() {
    putRecord();
    assertThat(notesAfterReportOf(NewMasters.inBackfill()))
        .containsOnly("backfill.replog.io/master-1");
    assertThat(notesAfterReportOf(NewMasters.afterTakeover(true))).isEmpty();
  }

  @Test
  void aStandbyAddsItsOwnBackfillToTheNotesOfOthers() {
    api.master("master-1", "127.0.0.1");
    putRecord("backfill.replog.io/clients-master-gone");
    assertThat(notesAfterReportOf(NewMasters.standbyInBackfill()))
        .containsOnly("backfill.replog.io/clients-master-gone", "backfill.replog.io/master-1");
  }

  @Test
  void theActiveMasterRemovesOnlyTheNotesOfVanishedPods() {
    api.master("master-1", "127.0.0.1");
    api.master("clients-master-here", "127.0.0.2");
    putRecord(
        "backfill.replog.io/clients-master-here",
        "backfill.replog.io/clients-master-gone",
        "backfill.replog.io/master-0");
    MasterNode node = NewMasters.afterTakeover(true);
    try (var reporter = new KubernetesReporter(node, settings(LONG), () -> "")) {
      reporter.start();
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> notes().size() < 3);
    }
    assertThat(notes())
        .containsOnly("backfill.replog.io/clients-master-here", "backfill.replog.io/master-0");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 409, 429})
  void theReporterRepeatsItsNoteQuicklyOnlyAfterAConflict(int status) {
    putRecord();
    api.refusePuts(status);
    try (var reporter = new KubernetesReporter(NewMasters.inBackfill(), settings(LONG), () -> "")) {
      reporter.start();
      // each look at the Services lists the Endpoints twice, and the second comes after 2 s
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> count("GET .*/endpoints") >= 4);
    }
    assertThat(count("PUT .*")).isPositive();
    assertThat(count("PUT .*") > 1).as("%s", api.requests()).isEqualTo(status == 409);
  }

  private long count(String pattern) {
    return api.requests().stream().filter(request -> request.matches(pattern)).count();
  }

  private void putRecord(String... notes) {
    api.put("record", new JsonObject());
    List.of(notes).forEach(note -> api.annotate("record", note, "running"));
  }

  private List<String> notesAfterReportOf(MasterNode node) {
    JsonObject before = api.configMap("record");
    try (var reporter = new KubernetesReporter(node, settings(LONG), () -> "")) {
      reporter.start();
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> !before.equals(api.configMap("record")));
    }
    return notes();
  }

  private List<String> notes() {
    JsonObject metadata = api.configMap("record").getAsJsonObject("metadata");
    return metadata.getAsJsonObject("annotations").keySet().stream()
        .filter(key -> key.contains("backfill"))
        .toList();
  }

  private List<String> markedWithoutTwoSecondaries(String ownPod, String... ready) {
    api.master(ownPod, "127.0.0.1");
    List.of(ready).forEach(api::readySecondary);
    var node = NewMasters.withSilent("secondary-0", "secondary-1");
    try (var reporter = new KubernetesReporter(node, settings(Duration.ofMillis(1)), () -> "")) {
      reporter.start();
      // The first round has two lists, and finds the own pod. The second judges, and ends with its
      // second or third list.
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> api.requests().stream().filter(one -> one.endsWith("/endpoints")).count() >= 5);
    }
    return api.notReady();
  }

  private List<String> markedAfterTakeover(boolean stepsDown) {
    api.master("master-0", "127.0.0.2");
    api.master("master-1", "127.0.0.1");
    var node = NewMasters.afterTakeover(stepsDown);
    try (var reporter = new KubernetesReporter(node, settings(LONG), () -> "")) {
      reporter.start();
      // the reporter labels the pods after it has updated the Service
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> api.roles().size() == 2);
    }
    return api.notReady();
  }

  private NodeSettings settings(Duration silence) {
    NodeSettings plain =
        Settings.of(NodeKind.MASTER, Map.of(Property.ADVERTISE, "http://127.0.0.1:8080")).node();
    var names =
        new NodeSettings.Kubernetes(
            api.url(), "test", "sec", "sec", "record", "http", LONG, LONG, false, null, false,
            "clients");
    return Records.with(
        Records.with(plain, "kubernetes", names),
        "detection",
        new NodeSettings.Detection(silence, silence, silence, LONG, true));
  }
}
