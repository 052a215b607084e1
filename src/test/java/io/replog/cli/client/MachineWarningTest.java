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

  private static ClusterView view(String discovery) {
    var nodes =
        Stream.of("a", "b")
            .map(id -> new ClusterView.NodeView(id, null, null, null, true, null, 0L, 0L, 0L))
            .toList();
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
        nodes,
        List.of(),
        List.of(),
        ("{'discovery':" + discovery + "}").replace('\'', '"'));
  }
}
