package io.replog.http.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class QuotaTest {
  private final Quota quota = new Quota(64);

  private int takeAll(String name) {
    int taken = 0;
    while (quota.tryAcquire(new Tenant.Client(name), 1)) {
      taken++;
    }
    return taken;
  }

  @Test
  void eachTokenLeavesAQuarterOfTheRest() {
    assertThat(takeAll("a")).isEqualTo(48);
    assertThat(takeAll("b")).isEqualTo(12);
    quota.release(new Tenant.Client("a"), 48);
    assertThat(takeAll("b")).isEqualTo(36);
  }

  @Test
  void clientsOfAClusterWithoutTokensGetTheWholeLimit() {
    assertThat(takeAll("")).isEqualTo(64);
  }

  @Test
  void aTokenCanGrowToTheSizeThatALimitWasMadeFor() {
    Quota bytes = new Quota(Quota.limitFor(8 << 20));
    Tenant token = new Tenant.Client("a");
    assertThat(bytes.tryAcquire(token, 3 << 20) && bytes.tryAcquire(token, 5 << 20)).isTrue();
  }
}
