package io.replog.core.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OffsetTest {
  @Test
  void textsSortLikePositionsAndParseToTheSameOffset() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 5000; i++) {
      Offset one = new Offset(random.nextLong(1L << random.nextInt(53)), random.nextInt());
      Offset later = new Offset(one.n() + 1 + random.nextInt(100), random.nextInt());
      assertThat(one.toString()).isLessThan(later.toString()).doesNotContain("_").hasSize(25);
      assertThat(Offset.parse(one.toString())).isEqualTo(one);
    }
    assertThat(new Offset(6, 0x27e6437b)).hasToString("0000000000000006-27e6437b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"-1", "0000000000000000-00000000", "0000000000000000_0000000000000000"})
  void theBeginningHasThreeForms(String text) {
    assertThat(Offset.parse(text)).isEqualTo(Offset.BEGINNING);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0",
        "-2",
        "now",
        "0000000000000006",
        "0000000000000006-27e6437",
        "0000000000000006-27e6437b\n",
        "+000000000000006-27e6437b",
        "000000000000000٦-27e6437b",
        "0000000000000000_0000000000000001"
      })
  void otherTextsAreRefusedWithAnExample(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Offset.parse(text))
        .withMessageContaining("Stream-Next-Offset");
  }
}
