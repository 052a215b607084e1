package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RenumberingTest {
  private final Renumbering numbers = new Renumbering();

  @Test
  void linksCountOnlySurvivors() {
    SplittableRandom random = new SplittableRandom(1);
    TreeSet<Long> survivors = new TreeSet<>();
    long own = 0;
    while (survivors.size() < 500) {
      own += 1 + random.nextInt(1 << random.nextInt(19));
      survivors.add(own);
      numbers.add(own);
    }
    for (long survivor : survivors.headSet(own - 1)) {
      for (long to = survivor - 1; to <= survivor + 1; to++) {
        int between = survivors.subSet(to, own).size();
        assertThat(relink(own, "state s frontier=%1$d first=%1$d".formatted(own - to)))
            .isEqualTo(
                "state s frontier=%d first=%d",
                survivors.contains(to) ? between : 500, Math.max(1, between));
      }
    }
  }

  @Test
  void theNameTheBodyAndOtherFieldsStay() {
    numbers.add(10);
    numbers.addAllFrom(100);
    assertThat(relink(101, "append back=91 back=1,91,500 later=91 first=x\n back=91 é"))
        .isEqualTo("append back=91 back=1,2,3 later=91 first=x\n back=91 é");
  }

  private String relink(long sequence, String entry) {
    return new String(numbers.relink(sequence, ("\u001estream " + entry).getBytes(UTF_8)), UTF_8)
        .substring(8);
  }
}
