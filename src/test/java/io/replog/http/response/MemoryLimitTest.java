package io.replog.http.response;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.http.tenant.Tenant;
import org.junit.jupiter.api.Test;

class MemoryLimitTest {
  private static final Tenant WEB = new Tenant.Client("web");

  private Tenant owner = Tenant.Unauthenticated.ANONYMOUS;

  @Test
  void aTokenIsChargedForTheMemoryThatItsConnectionReservedWithoutAToken() {
    MemoryLimit limit = new MemoryLimit(1000);
    MemoryLimit.Share share = limit.newShare(() -> owner);
    assertThat(share.tryReserve(700)).isTrue();

    owner = WEB;
    assertThat(share.tryReserve(50)).isTrue();
    assertThat(share.tryReserve(1)).as("above three quarters").isFalse();

    share.close();
    assertThat(limit.usedBytes()).isZero();
  }
}
