package io.replog.core.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StreamNameTest {
  @ParameterizedTest
  @ValueSource(strings = {"a", "doc/.updates", "a/__ds", "__ds2", "...", "a b+c%\n?#", "ü/😀"})
  void aNameSurvivesItsPath(String name) {
    assertThat(StreamName.toPath(name)).matches("[\\w.~/%-]+");
    assertThat(StreamName.fromPath(StreamName.toPath(name))).isEqualTo(name);
  }

  @ParameterizedTest
  @CsvSource({
    "'',1 to 512 bytes",
    "__ds,reserves",
    "%5f_ds/a,reserves",
    "a/,segment",
    "/a,segment",
    "a//b,segment",
    "a/./b,segment",
    "a%2F%2e%2e,segment",
    "a%,hexadecimal",
    "a%4,hexadecimal",
    "a%zz,hexadecimal",
    "%ff,UTF-8",
    "%c0%af,UTF-8",
    "%ed%a0%80,UTF-8"
  })
  void aBadPathIsRefusedWithItsCause(String path, String cause) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> StreamName.fromPath(path))
        .withMessageContaining(cause);
  }

  @Test
  void theLimitCountsBytes() {
    assertThat(StreamName.check("ü".repeat(256))).hasSize(256);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> StreamName.check("ü".repeat(256) + "a"))
        .withMessageContaining("not 513");
  }
}
