package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

class StreamBodyTest {
  private static final JsonFactory JACKSON = new JsonFactory();
  private static final List<String> SCALARS =
      List.of(
          "0",
          "-12",
          "1.5e+3",
          "2E-1",
          "true",
          "false",
          "null",
          "\"\"",
          "\"],[\"",
          "\"ü😀\"",
          "\"\\\"\"",
          "\"\\\\\"",
          "\"\\u00e4\\n\"");

  private final SplittableRandom random = new SplittableRandom(1);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"a\":1}|{\"a\":1}",
        "' [ 1 , 2 ] '|1 , 2",
        "[[1,2],[3]]|[1,2],[3]",
        "[[]]|[]",
        "[ ]|''",
        "''|''"
      })
  void jsonLosesOneLevelOfBrackets(String body, String stored) {
    assertThat(json(body).data()).asString(UTF_8).isEqualTo(stored);
    assertThat(json(body).isEmpty()).isEqualTo(stored.isEmpty());
  }

  @Test
  void aPrefixEndsAfterAWholeMessage() {
    for (int run = 0; run < 1000; run++) {
      List<String> messages = IntStream.rangeClosed(0, run % 5).mapToObj(_ -> value(3)).toList();
      String comma = space() + "," + space();
      StreamBody body = json("[" + space() + String.join(comma, messages) + space() + "]");
      for (int count = 0; count <= messages.size(); count++) {
        assertThat(body.prefix(count, true).data())
            .asString(UTF_8)
            .isEqualTo(String.join(comma, messages.subList(0, count)));
      }
      assertThat(body.prefix(messages.size() + 1L, true)).isNull();
    }
  }

  @Test
  void acceptsTheSameTextsAsJackson() {
    String noise = "[]{},:\"\\ \t\n\f0-+.eEtu/x";
    int[] verdicts = new int[2];
    for (int run = 0; run < 20_000; run++) {
      StringBuilder text = new StringBuilder(value(3));
      int at = random.nextInt(text.length());
      String added = random.nextBoolean() ? "" : "" + noise.charAt(random.nextInt(noise.length()));
      byte[] bytes = text.replace(at, at + random.nextInt(2), added).toString().getBytes(UTF_8);
      if (bytes.length > 0) {
        boolean valid = isJsonForJackson(new String(bytes, UTF_8));
        assertThat(isAccepted(bytes)).as("%s", text).isEqualTo(valid);
        verdicts[valid ? 1 : 0]++;
      }
    }
    assertThat(Arrays.stream(verdicts)).allMatch(count -> count > 5000);
  }

  @Test
  void noDepthOverflowsTheStack() {
    assertThat(json("[{\"a\":".repeat(200_000) + "1" + "}]".repeat(200_000)).isEmpty()).isFalse();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> json("[".repeat(200_000)))
        .withMessage("the body is not valid JSON: expected a value after 200000 bytes");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> StreamBody.of(new byte[] {'"', (byte) 0xff, '"'}, true))
        .withMessageContaining("not UTF-8");
  }

  @Test
  void exactlyTheBodiesThatAreNotUtf8BecomeBase64() {
    int[] edges = {
      0, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xf5
    };
    for (int run = 0; run < 1 << 16; run++) {
      byte[] data = new byte[run < 1 << 12 ? 1 + run % 3 : 4];
      for (int i = 0; i < data.length; i++) {
        data[i] = (byte) edges[random.nextInt(edges.length)];
      }
      StreamBody body = StreamBody.of(data, false);
      assertThat(body.isBase64()).isNotEqualTo(isUtf8(data));
      assertThat(body.data()).isEqualTo(data).hasSize(body.length());
    }
  }

  @Test
  void aCharacterIsCheckedAtEveryPlaceInARunOfAscii() {
    byte[][] inserts = {
      {}, {(byte) 0x80}, {(byte) 0xc3}, "é".getBytes(UTF_8), "😀".getBytes(UTF_8)
    };
    for (int before = 0; before < 27; before++) {
      for (int after = 0; after < 19; after++) {
        for (byte[] insert : inserts) {
          byte[] data = "a".repeat(before + insert.length + after).getBytes(UTF_8);
          System.arraycopy(insert, 0, data, before, insert.length);
          assertThat(Utf8.isValid(data)).isEqualTo(isUtf8(data));
          assertThat(Utf8.isAscii(data)).isEqualTo(insert.length == 0);
        }
      }
    }
  }

  @Test
  void aLongBodyIsSplitBetweenCharacters() {
    List<byte[]> bodies = new ArrayList<>();
    for (int shift = 0; shift < 4; shift++) {
      bodies.add(("a".repeat(shift) + "😀".repeat(StreamBody.MAX_PART_BYTES / 2)).getBytes(UTF_8));
      byte[] binary = new byte[StreamBody.MAX_PART_BYTES / 4 * 3 + shift];
      random.nextBytes(binary);
      bodies.add(binary);
    }
    for (byte[] data : bodies) {
      StreamBody body = StreamBody.of(data, false);
      for (ByteBuffer part : body.parts()) {
        byte[] bytes = new byte[part.remaining()];
        part.duplicate().get(bytes);
        assertThat(bytes.length).isBetween(1, StreamBody.MAX_PART_BYTES);
        assertThat(isUtf8(bytes)).isTrue();
      }
      assertThat(body.length()).isEqualTo(data.length);
      assertThat(Arrays.mismatch(body.data(), data)).isEqualTo(-1);
    }
  }

  @Test
  void aReadJoinsJsonIntoOneArray() {
    List<byte[]> appends = List.of("1,2".getBytes(UTF_8), "[3]".getBytes(UTF_8));
    assertThat(StreamBody.join(appends, true)).asString(UTF_8).isEqualTo("[1,2,[3]]");
    assertThat(StreamBody.join(appends, false)).asString(UTF_8).isEqualTo("1,2[3]");
    assertThat(StreamBody.join(List.of(), true)).asString(UTF_8).isEqualTo("[]");
    assertThat(StreamBody.join(List.of(), false)).isEmpty();
  }

  private String value(int depth) {
    int kind = depth == 0 ? 0 : random.nextInt(3);
    if (kind == 0) {
      return SCALARS.get(random.nextInt(SCALARS.size()));
    }
    List<String> members = new ArrayList<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      members.add(space() + (kind == 1 ? "" : "\"k,\"" + space() + ":") + value(depth - 1));
    }
    return (kind == 1 ? "[%s]" : "{%s}").formatted(String.join(",", members) + space());
  }

  private String space() {
    return List.of("", "", " ", "\r\n\t").get(random.nextInt(4));
  }

  private static StreamBody json(String text) {
    return StreamBody.of(text.getBytes(UTF_8), true);
  }

  private static boolean isUtf8(byte[] bytes) {
    return Arrays.equals(new String(bytes, UTF_8).getBytes(UTF_8), bytes);
  }

  private static boolean isAccepted(byte[] bytes) {
    try {
      return StreamBody.of(bytes, true) != null;
    } catch (IllegalArgumentException refused) {
      return false;
    }
  }

  private static boolean isJsonForJackson(String text) {
    try (JsonParser parser = JACKSON.createParser(ObjectReadContext.empty(), text)) {
      if (parser.nextToken() == null) {
        return false;
      }
      parser.skipChildren().finishToken();
      return parser.nextToken() == null;
    } catch (JacksonException invalid) {
      return false;
    }
  }
}
