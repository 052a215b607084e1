package io.replog.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.ClusterView;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MachineWarningTest {
  @Test
  void warnsOnlyIfOneMachineHasAMajorityOfTheCopies() {
    assertThat(MachineWarning.of(view("{'machines':{'m':'x','a':'x','b':'y'}}")).orElseThrow())
        .contains("the machine x holds 2 of 3 copies (m, a)");
    assertThat(MachineWarning.of(view("{'machines':{'m':'x','a':'y','b':'z','standby':'z'}}")))
        .isEmpty();
    assertThat(MachineWarning.of(view("{}"))).isEmpty();
    assertThat(MachineWarning.of(view("null"))).isEmpty();
  }

  @Test
  void warnsIfAllMastersShareAMachine() {
    String shared = "{'machines':{'m':'x','n':'x','o':'y','a':'y','b':'z'}}";
    assertThat(MachineWarning.all(view(shared, "n")))
        .singleElement()
        .asString()
        .contains("all masters run on the machine x (m, n)");
    assertThat(MachineWarning.all(view(shared, "n", "o"))).isEmpty();
    assertThat(MachineWarning.all(view(shared, "n", "unplaced"))).isEmpty();
    assertThat(MachineWarning.all(view(shared))).isEmpty();
    assertThat(MachineWarning.all(view("{}", "n"))).isEmpty();
  }

  private static List<ClusterView.NodeView> nodes(String... ids) {
    return Stream.of(ids)
        .map(id -> new ClusterView.NodeView(id, null, null, null, true, null, 0L, 0L, 0L))
        .toList();
  }

  private static ClusterView view(String discovery, String... standbys) {
    return new ClusterView(
        null,
        "m",
        "MASTER",
        null,
        null,
        null,
        1L,
        1L,
        0L,
        0L,
        new ClusterView.Active("m", null),
        new ClusterView.Quorum(3L, 2L, 3L),
        nodes("a", "b"),
        nodes(standbys),
        List.of(),
        ("{'discovery':" + discovery + "}").replace('\'', '"'));
  }
}
