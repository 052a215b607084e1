package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HomeTest {
  private static final Home COPY = new Home("set", "pods", "copy");

  @ParameterizedTest
  @CsvSource({
    "https://set-2.pods.original.svc:8080, https://set-2.pods.copy.svc:8080",
    "http://a-1-b-12.other.20270101.svc, http://set-12.pods.copy.svc",
    "http://set-0.pods.old.svc.cluster.local:1, http://set-0.pods.copy.svc.cluster.local:1"
  })
  void relocatesTheNameOfAPod(String stored, String own) {
    assertThat(COPY.relocate(stored)).isEqualTo(own);
    assertThat(Home.of(own)).isEqualTo(COPY);
    assertThat(COPY.hasSamePods(Home.of(stored))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://127.0.0.1:8081", "http://node-1.a.b.svcs.org", "http://a-1", ""})
  void leavesOtherUrlsAlone(String url) {
    assertThat(COPY.relocate(url)).isEqualTo(url);
    assertThat(Home.of(url)).isNull();
  }

  @Test
  void anotherServiceLeadsToTheSamePods() {
    assertThat(COPY.hasSamePods(new Home("set", "renamed", "copy"))).isTrue();
  }
}
