package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class AppendDecoderTest {
  private static final List<String> USUAL =
      List.of(
          "a n=1 bytes=3 sum=0123abcd\nabc",
          "chat/%C3%A4 n=12 bytes=160 sum=f0172e8d back=1,20,300\nx y\nz",
          "a n=1 bytes=3 sum=0123abcd time=1896091200120\nabc",
          "a n=3 bytes=9 sum=30172e8d back=7 time=1896091200120 used=5\nabc",
          "a n=3 bytes=9 sum=30172e8d back=7 producer=web-1,0,5 closed base64 parts=2\nAAAA");
  private static final List<String> INSERTED =
      List.of(
          "",
          " ",
          "\n",
          "\r",
          "0",
          "-",
          "+",
          ",",
          "%",
          "ä",
          "F",
          " back=1",
          " n=2",
          " time=3",
          "9".repeat(17));

  /** A {@code copy} has the fields of an append, and only the general decoder reads it. */
  @Test
  void agreesWithTheGeneralDecoderOnUsualAndMalformedEntries() {
    USUAL.forEach(text -> assertThat(AppendDecoder.decode(999, entry("append", text))).isNotNull());
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 15_000; i++) {
      String text = USUAL.get(i % USUAL.size());
      for (int edits = random.nextInt(3); edits > 0; edits--) {
        int from = random.nextInt(text.length() + 1);
        int to = Math.min(text.length(), from + random.nextInt(i % 10 == 0 ? 99 : 3));
        text =
            text.substring(0, from)
                + INSERTED.get(random.nextInt(INSERTED.size()))
                + text.substring(to);
      }
      var copy = (StreamEntry.Copy) StreamEntry.decode(999, entry("copy", text));
      assertThat(StreamEntry.decode(999, entry("append", text)))
          .as("%s", text)
          .isEqualTo(copy == null ? null : copy.append());
    }
  }

  private static byte[] entry(String kind, String text) {
    return ("\u001estream " + kind + " " + text).getBytes(ISO_8859_1);
  }
}
