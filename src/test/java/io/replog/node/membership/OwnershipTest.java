package io.replog.node.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.config.Home;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.storage.SimDisk;
import io.replog.storage.log.DamagedFileException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class OwnershipTest {
  private static final Home ORIGINAL = new Home("set", "service", "original");
  private static final Home COPY = new Home("set", "service", "copy");

  @Test
  void anUnreadableNoteIsRebuiltFromTheSeatsOrStopsTheNode() {
    SimDisk disk = new SimDisk("data");
    NodeState alone = NodeState.formatted("master-0", new UUID(1, 1));
    Seat seat = new Seat("set-0", new UUID(1, 2), "http://set-0.service.original.svc:8080");
    NodeState seated =
        alone.withMembership(new Membership(new Configuration(1, 1, List.of(seat)), null));
    assertThat(new Ownership(COPY, disk, () -> seated).save()).isTrue();
    disk.spoilSector("home", 0);

    assertThatThrownBy(() -> new Ownership(COPY, disk, () -> alone))
        .isInstanceOf(DamagedFileException.class)
        .hasMessageContainingAll("data/home cannot be read", "Delete this file");

    assertThat(new Ownership(COPY, disk, () -> seated).save()).isTrue();
    assertThat(new Ownership(COPY, disk, () -> alone).original()).isEqualTo(ORIGINAL);
  }
}
