package io.replog.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The values {@code paused} and {@code recover.from}, and zero secondaries. */
@Tag("slow")
class ChartPauseTest {
  private static final Map<String, ?> STANDBYS = Map.of("master.replicaCount", 2);
  private static final Map<String, ?> THREE_THAT_DELETE =
      with(
          with(STANDBYS, "persistence.retention.whenScaled", "Delete"),
          "secondaries.replicaCount",
          3);
  private static final Map<String, ?> PAUSED = with(STANDBYS, "paused", true);
  private static final String SEATS = "secondary-0,secondary-1";

  @Test
  void aPauseStopsEverythingAndKeepsTheClaims() {
    List<Manifest> objects =
        Chart.objects(
            Map.of(
                "paused", true,
                "secondaries.autoscaling.enabled", true,
                "persistence.retention.whenScaled", "Delete",
                "metrics.prometheusRule.enabled", true,
                "compaction.enabled", true,
                "erase.schedule", "@daily",
                "erase.giveUpHistory", true,
                "archive.url", "s3://bucket/log",
                "archive.verify.schedule", "@daily"));

    Manifest set = Chart.one(objects, "StatefulSet", "replog-secondary");
    assertThat(set.at("spec.replicas")).isEqualTo(0);
    assertThat(set.text("spec.persistentVolumeClaimRetentionPolicy.whenScaled"))
        .isEqualTo("Retain");
    assertThat(Chart.one(objects, "Deployment", "replog-master").at("spec.replicas")).isEqualTo(0);
    assertThat(objects)
        .map(Manifest::kind)
        .contains("PersistentVolumeClaim")
        .doesNotContain("HorizontalPodAutoscaler", "PrometheusRule");
    assertThat(objects)
        .filteredOn(object -> object.kind().equals("CronJob"))
        .map(job -> job.at("spec.suspend"))
        .containsExactly(true, true);
    assertThat(Chart.notes(PAUSED)).contains("--set paused=false").doesNotContain("port-forward");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReleaseResumesWithTheSecondariesThatRan(boolean autoscales) throws IOException {
    Map<String, ?> values = with(STANDBYS, "secondaries.autoscaling.enabled", autoscales);
    try (ClusterStub cluster = new ClusterStub(values)) {
      cluster.scale(5, "Update");
      Manifest change = cluster.upgrade(with(values, "paused", true));
      assertThat(change.at("spec.replicas")).isEqualTo(0);
      assertThat(change.part("metadata.annotations").fields())
          .containsEntry("replog.io/paused-replicas", "5");
    }
    Map<String, ?> ranFive =
        with(with(values, "secondaries.replicaCount", 5), "secondaries.autoscaling.minReplicas", 5);
    try (ClusterStub cluster = new ClusterStub(with(ranFive, "paused", true))) {
      assertThat(cluster.upgrade(values).at("spec.replicas")).isEqualTo(5);
    }
  }

  @Test
  void aPauseCoversEverySeatAndARecoveryEveryClaim() throws IOException {
    try (ClusterStub cluster = new ClusterStub(STANDBYS)) {
      cluster.scale(0, "Update");
      cluster.runMaster(STANDBYS, "secondary-0,secondary-3");
      cluster.addClaim("data-replog-secondary-5");

      assertThat(cluster.upgrade(PAUSED).part("metadata.annotations").fields())
          .containsEntry("replog.io/paused-replicas", "4");
      assertThat(cluster.upgrade(with(STANDBYS, "recover.from", 0)).at("spec.replicas"))
          .isEqualTo(6);
    }
  }

  @Test
  void aStopDoesNotEndAMasterThatMayBeAlone() throws IOException {
    try (ClusterStub cluster = new ClusterStub(STANDBYS)) {
      cluster.runMaster(STANDBYS, null);
      assertThatThrownBy(() -> cluster.upgrade(PAUSED))
          .hasMessageContaining("paused: no secondary has a vote");
      Map<String, ?> recovers = with(STANDBYS, "recover.from", 0);
      assertThatCode(() -> cluster.upgrade(recovers)).doesNotThrowAnyException();

      cluster.scale(0, "Update");
      assertThatThrownBy(() -> cluster.upgrade(recovers))
          .hasMessageContaining("recover.from: no secondary has a vote");

      cluster.runMaster(STANDBYS, SEATS);
      assertThatCode(() -> cluster.upgrade(PAUSED)).doesNotThrowAnyException();
    }
  }

  @Test
  void aPauseDoesNotEndTheOnlyCopy() throws IOException {
    try (ClusterStub cluster = new ClusterStub(STANDBYS)) {
      cluster.runMaster(STANDBYS, "");
      assertThatThrownBy(() -> cluster.upgrade(PAUSED))
          .hasMessageContaining("the log would end with the pod replog-master-1");

      cluster.runMaster(Map.of(), "");
      assertThatCode(() -> cluster.upgrade(Map.of("paused", true))).doesNotThrowAnyException();
    }
  }

  @ParameterizedTest
  @CsvSource({"paused, true", "recover.from, 0"})
  void withoutAClusterTheValuesShowThatAStopEndsTheOnlyCopy(String stop, String value) {
    Map<String, ?> alone = Map.of(stop, value, "secondaries.replicaCount", 0);
    for (var ephemeral :
        List.of(
            with(alone, "master.persistence.enabled", false),
            with(alone, "master.replicaCount", 2),
            with(with(alone, "master.replicaCount", 2), "master.ephemeralVolume.enabled", true))) {
      assertThatThrownBy(() -> Chart.text(ephemeral))
          .hasMessageContainingAll(stop + ": the values name no secondary", "the log would end");
      for (var harmless :
          List.of(
              with(ephemeral, "secondaries.replicaCount", 1),
              with(ephemeral, "secondaries.autoscaling.enabled", true))) {
        assertThatCode(() -> Chart.text(harmless)).doesNotThrowAnyException();
      }
    }
    assertThatCode(() -> Chart.text(alone)).as("with a PVC").doesNotThrowAnyException();
  }

  @Test
  void secondariesThatKeepTheirVotesAtZeroAllowAPause() throws IOException {
    Map<String, ?> zero = with(STANDBYS, "secondaries.replicaCount", 0);
    try (ClusterStub cluster = new ClusterStub(zero)) {
      cluster.runMaster(zero, SEATS);
      assertThatCode(() -> cluster.upgrade(with(zero, "paused", true))).doesNotThrowAnyException();
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "2, 0", "2, 1", "3, 1", "4, 2"})
  void aBackfillKeepsMoreThanHalfOfTheClaims(int now, int wanted) throws IOException {
    Map<String, ?> deletes = with(STANDBYS, "persistence.retention.whenScaled", "Delete");
    Map<String, ?> fewer = with(deletes, "secondaries.replicaCount", wanted);
    try (ClusterStub cluster = new ClusterStub(with(deletes, "secondaries.replicaCount", now))) {
      assertThat(cluster.upgrade(fewer).at("spec.replicas")).isEqualTo(wanted);

      cluster.runMaster(deletes, SEATS);
      cluster.runBackfill("backfill.replog.io/replog-master-1");
      assertThatThrownBy(() -> cluster.upgrade(fewer))
          .hasMessageContaining("would delete %d of the %d PVCs", now - wanted, now);
      for (var harmless :
          List.of(
              with(fewer, "secondaries.replicaCount", now / 2 + 1),
              with(fewer, "persistence.retention.whenScaled", "Retain"),
              with(fewer, "paused", true))) {
        assertThatCode(() -> cluster.upgrade(harmless)).doesNotThrowAnyException();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"2, replog-master-1", "1, master-0"})
  void theBackfillOfAnyMasterKeepsTheClaimsUntilItsPodIsGone(int masters, String id)
      throws IOException {
    Map<String, ?> values = with(THREE_THAT_DELETE, "master.replicaCount", masters);
    Map<String, ?> one = with(values, "secondaries.replicaCount", 1);
    try (ClusterStub cluster = new ClusterStub(values)) {
      Manifest pod = cluster.runMaster(values, "");
      cluster.runBackfill("backfill.replog.io/replog-master-vanished");
      assertThat(cluster.upgrade(one).at("spec.replicas")).isEqualTo(1);

      cluster.runBackfill("backfill.replog.io/" + id);
      assertThatThrownBy(() -> cluster.upgrade(one))
          .hasMessageContaining("the master replog-master-1 still fetches kept files");

      pod.fields().put("status", Map.of("phase", "Failed")); // evicted
      assertThat(cluster.upgrade(one).at("spec.replicas")).isEqualTo(1);
    }
  }

  @Test
  void aMasterThatIsAbsentUnreadyOrTerminatingKeepsTheClaims() throws IOException {
    Map<String, ?> one = with(THREE_THAT_DELETE, "secondaries.replicaCount", 1);
    try (ClusterStub cluster = new ClusterStub(THREE_THAT_DELETE)) {
      cluster.scaleMasters(2, "Update");
      assertThatThrownBy(() -> cluster.upgrade(one)).hasMessageContaining("no master has a pod");

      cluster.runMaster(THREE_THAT_DELETE, "").fields().put("status", Map.of("phase", "Pending"));
      assertThatThrownBy(() -> cluster.upgrade(one))
          .hasMessageContaining("the master replog-master-1 is not ready");

      Manifest pod = cluster.runMaster(THREE_THAT_DELETE, "");
      pod.part("metadata").fields().put("deletionTimestamp", "2026-01-01T00:00:00Z");
      assertThatThrownBy(() -> cluster.upgrade(one))
          .hasMessageContaining("the master replog-master-1 is terminating");
      assertThat(cluster.upgrade(with(one, "secondaries.replicaCount", 2)).at("spec.replicas"))
          .isEqualTo(2);
    }
  }

  @Test
  void anEphemeralVolumeEndsWithItsPod() throws IOException {
    Map<String, ?> values = with(STANDBYS, "master.ephemeralVolume.enabled", true);
    assertThat(ChartTest.env(Chart.one(Chart.objects(values), "Deployment", "replog-master")))
        .containsEntry("REPLOG_KUBERNETES_EPHEMERAL_DISK", "true");
    assertThat(Chart.notes(with(values, "secondaries.replicaCount", 0)))
        .contains("each with an ephemeral volume", "ENDS WITH THE ACTIVE MASTER'S POD");
    try (ClusterStub cluster = new ClusterStub(values)) {
      cluster.runMaster(values, "");
      for (var stop : List.of(with(values, "paused", true), with(values, "recover.from", 0))) {
        assertThatThrownBy(() -> cluster.upgrade(stop))
            .hasMessageContaining("the log would end with the pod replog-master-1");
      }
    }
  }

  @Test
  void theNotesWarnWhereZeroSecondariesEndTheLog() {
    assertThat(Chart.notes(with(STANDBYS, "secondaries.replicaCount", 0)))
        .contains("ENDS WITH THE ACTIVE MASTER'S POD");
    assertThat(Chart.notes(with(STANDBYS, "persistence.retention.whenScaled", "Delete")))
        .contains("that copy ends with its pod");
    assertThat(Chart.notes(STANDBYS) + Chart.notes(Map.of("secondaries.replicaCount", 0)))
        .doesNotContain("WARNING");
  }

  @Test
  void aMasterLearnsWhetherItsDiskEndsWithItsPod() {
    String variable = "REPLOG_KUBERNETES_EPHEMERAL_DISK\n              value: \"%s\"";
    assertThat(Chart.text(Map.of())).contains(variable.formatted(false));
    assertThat(Chart.text(STANDBYS)).contains(variable.formatted(true));
    assertThat(Chart.text(Map.of("master.persistence.enabled", false)))
        .contains(variable.formatted(true));
  }

  @ParameterizedTest
  @ValueSource(strings = {"2", "secondary-2", "replog-secondary-2"})
  void aRecoveryRunsTheChosenSecondaryAndNoMaster(String from) {
    List<Manifest> objects = Chart.objects(Map.of("recover.from", from));

    Manifest set = Chart.one(objects, "StatefulSet", "replog-secondary");
    assertThat(Chart.one(objects, "Deployment", "replog-master").at("spec.replicas")).isEqualTo(0);
    assertThat(set.at("spec.replicas")).isEqualTo(3);
    String url = "=http://replog-secondary-%d.replog-headless.$(POD_NAMESPACE).svc:8080";
    assertThat(set.text("spec.template.spec.containers"))
        .contains(("--url" + url + " --url" + url + " --as-secondary" + url).formatted(0, 1, 2))
        .doesNotContain("readinessProbe", "livenessProbe");
    assertThatThrownBy(() -> Chart.text(Map.of("recover.from", from, "paused", true)))
        .hasMessageContaining("set paused=false");
  }

  private static Map<String, ?> with(Map<String, ?> values, String name, Object value) {
    Map<String, Object> more = new HashMap<>(values);
    more.put(name, value);
    return more;
  }
}
