package io.replog.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.replog.cluster.Member;
import io.replog.cluster.Workload;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatefulSetTest {
  private static List<Member> members(String spec) {
    return workload("{}", spec).members();
  }

  private static Workload workload(String annotations, String spec) {
    String object =
        "{metadata: {name: sec, annotations: %s}, spec: %s}".formatted(annotations, spec);
    return new StatefulSet(JsonParser.parseString(object).getAsJsonObject())
        .workload("http", "ns", "svc");
  }

  @Test
  void keepsDisksUnlessThePolicyDeletesThemOrThereAreNoClaims() {
    String spec = "{volumeClaimTemplates: [{}], persistentVolumeClaimRetentionPolicy: {%s}}";
    assertThat(workload("{}", spec.formatted("whenDeleted: Delete")).keepsDisks()).isTrue();
    assertThat(workload("{}", spec.formatted("whenScaled: Retain")).keepsDisks()).isTrue();
    assertThat(workload("{}", spec.formatted("whenScaled: Delete")).keepsDisks()).isFalse();
    assertThat(workload("{}", "{}").keepsDisks()).isFalse();
  }

  @Test
  void isPausedByTheAnnotationOfTheChart() {
    assertThat(workload("{'replog.io/paused-replicas': '3'}", "{}").isPaused()).isTrue();
    assertThat(workload("{other: '3'}", "{}").isPaused()).isFalse();
  }

  @Test
  void countsTheReplicasForANodeFromTheFirstOrdinal() {
    Workload workload = workload("{}", "{replicas: 0, ordinals: {start: 5}}");
    assertThat(workload.replicasFor(List.of("secondary-7", "secondary-5", "other"))).isEqualTo(3);
  }

  @Test
  void hasAMemberForEachReplica() {
    assertThat(members("{\"replicas\": 2}"))
        .containsExactly(
            new Member("secondary-0", "http://sec-0.svc.ns.svc:8081"),
            new Member("secondary-1", "http://sec-1.svc.ns.svc:8081"));
    assertThat(members("{\"replicas\": 0}")).isEmpty();
  }

  @Test
  void hasOneReplicaByDefault() {
    assertThat(members("{}")).extracting(Member::id).containsExactly("secondary-0");
  }

  @Test
  void startsAtTheConfiguredOrdinal() {
    assertThat(members("{\"replicas\": 2, \"ordinals\": {\"start\": 5}}"))
        .extracting(Member::id)
        .containsExactly("secondary-5", "secondary-6");
  }

  @Test
  void usesThePortNamedHttp() {
    String spec =
        """
        {"replicas": 1, "template": {"spec": {"containers": [{}, {"ports": [
          {"containerPort": 1}, {"name": "http", "containerPort": 9000}]}]}}}
        """;
    assertThat(members(spec))
        .extracting(Member::url)
        .containsExactly("http://sec-0.svc.ns.svc:9000");
  }
}
