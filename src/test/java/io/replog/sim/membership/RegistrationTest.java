package io.replog.sim.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.type;

import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi.RegistrationResult;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.storage.SimDisk;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The registrations that a master accepts from secondaries. */
class RegistrationTest {
  private static final Duration LONG = Duration.ofSeconds(10);

  private final SimClock clock = new SimClock(Trace.off());
  private final SimCluster cluster =
      SimCluster.of(
          new SimCluster.Shape(1, 2, false, 10_000, NetworkConditions.FINE, 1_000_000, null),
          clock,
          3,
          PlantedPortBug.NONE);

  @BeforeEach
  void start() {
    cluster.start();
    clock.run(LONG);
  }

  @Test
  void aMasterDoesNotRegisterItself() {
    SimNode master = cluster.node("master-0");

    assertThat(register("master-0", "http://secondary-7:8080"))
        .asInstanceOf(type(RegistrationResult.Conflict.class))
        .extracting(RegistrationResult.Conflict::why)
        .asString()
        .contains("master-0 at " + master.url() + " is this master");
    assertThat(register("secondary-7", master.url()))
        .isInstanceOf(RegistrationResult.Conflict.class);
    assertThat(master.node().cluster().nodes())
        .extracting(ClusterView.Secondary::node)
        .containsExactlyInAnyOrder("secondary-0", "secondary-1");
  }

  @Test
  void aRegisteredSecondaryKeepsItsIdAndAddress() {
    String url = cluster.node("secondary-0").url();

    assertThat(register("secondary-0", url)).isInstanceOf(RegistrationResult.Known.class);
    assertThat(register("secondary-7", url)).isInstanceOf(RegistrationResult.Conflict.class);
    assertThat(register("secondary-0", "http://secondary-7:8080"))
        .isInstanceOf(RegistrationResult.Conflict.class);
  }

  /** Clients would send their token to this address. */
  @Test
  void aSecondaryIsNotHealthyAtAnAddressAtWhichItHasNotResponded() {
    SimNode master = cluster.node("master-0");
    cluster.node("secondary-0").kill();
    clock.run(Duration.ofMillis(100));

    master.node().register("secondary-0", "http://impostor:8080", _ -> {});
    clock.run(Duration.ofMillis(400)); // the view is renewed, and the last response is still recent

    assertThat(master.node().cluster().nodes())
        .filteredOn(node -> node.url().equals("http://impostor:8080"))
        .allMatch(node -> node.lastContactMs() == null)
        .extracting(ClusterView.Secondary::status)
        .containsExactly(NodeStatus.SUSPECTED);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void theNumberOfRegistrationsIsLimited() {
    for (int i = 2; i < 100; i++) {
      assertThat(register("bogus-" + i, "http://bogus-" + i + ":8080"))
          .isInstanceOf(RegistrationResult.Added.class);
    }

    assertThat(register("one-more", "http://one-more:8080"))
        .asInstanceOf(type(RegistrationResult.Conflict.class))
        .extracting(RegistrationResult.Conflict::why)
        .asString()
        .contains("100 secondaries have registered");
    assertThat(register("bogus-50", "http://bogus-50:8081"))
        .isInstanceOf(RegistrationResult.Known.class);
    assertThat(register("bogus-other", "http://bogus-51:8080"))
        .as("replaces the unreachable secondary with the same address")
        .isInstanceOf(RegistrationResult.Added.class);
  }

  /** The operator has forgotten --join, so the master begins a new log beside the old one. */
  @Test
  void secondariesOfTheEarlierClusterAreShownAsSuchAfterTheMasterLostItsDisk() {
    SimNode master = cluster.node("master-0");
    master.kill();
    master.replaceDisk(new SimDisk("master-0"));
    master.start();
    clock.run(LONG);

    assertThat(master.node().cluster().nodes())
        .hasSize(2)
        .allSatisfy(
            node -> {
              assertThat(node.state()).isEqualTo(ReplicationState.OTHER_CLUSTER);
              assertThat(node.status()).isEqualTo(NodeStatus.UNHEALTHY);
            });
  }

  private RegistrationResult register(String id, String url) {
    AtomicReference<RegistrationResult> answer = new AtomicReference<>();
    cluster.node("master-0").node().register(id, url, answer::set);
    clock.run(LONG);
    return answer.get();
  }
}
