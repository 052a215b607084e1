package io.replog.http.tenant;

import static io.replog.http.tenant.Tenant.Unauthenticated.ANONYMOUS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KnownNetworksTest {
  private static final long LIFETIME = KnownNetworks.LIFETIME.toNanos();

  private final KnownNetworks known = new KnownNetworks();

  private void flood() {
    for (int i = 0; i < 1000; i++) {
      known.onRequest("flood " + i, ANONYMOUS, 0);
    }
  }

  @Test
  void aFloodDisplacesNeitherAProbeNorOtherTenants() {
    known.onRequest("probe", ANONYMOUS, 0);
    flood();
    known.onRequest("node", new Tenant.Nodes(), 0);

    assertThat(known.contains("probe")).isTrue();
    assertThat(known.contains("node")).isTrue();
    assertThat(known.contains("flood " + KnownNetworks.MAX_PER_TENANT)).isFalse();
  }

  @Test
  void onlyAnAddressWithoutRequestsLosesItsPlace() {
    known.onRequest("probe", ANONYMOUS, 0);
    flood();
    known.onRequest("probe", ANONYMOUS, LIFETIME);
    known.onRequest("late", ANONYMOUS, LIFETIME + 1);

    assertThat(known.contains("probe")).isTrue();
    assertThat(known.contains("late")).isTrue();
    assertThat(known.contains("flood 0")).isFalse();
  }
}
