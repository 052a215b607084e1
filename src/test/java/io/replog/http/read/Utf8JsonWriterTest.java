package io.replog.http.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Cursor;
import io.replog.core.Entry;
import io.replog.core.EntryCursor;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.http.problem.Json;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonGenerator;

/** Tests that the writer produces the same bytes as Jackson. */
class Utf8JsonWriterTest {
  private static final Hash ORIGIN =
      HashChain.origin(UUID.fromString("c0000000-0000-4000-8000-000000000001"));

  private static String random(SplittableRandom random, int longest) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(longest); i > 0; i--) {
      switch (random.nextInt(12)) {
        case 0 -> text.append((char) random.nextInt(' '));
        case 1 -> text.append(random.nextBoolean() ? '"' : '\\');
        case 2 -> text.appendCodePoint(0x80 + random.nextInt(0xd000));
        case 3 -> text.appendCodePoint(0x10000 + random.nextInt(0x1000));
        case 4 -> text.append((char) 0x7f);
        case 5 ->
            text.append(
                "\u0085\u2028\u2029\u0084\u2027\u202a\u20a8\u00c5".charAt(random.nextInt(8)));
        default -> text.append((char) (' ' + random.nextInt(95)));
      }
    }
    return text.toString();
  }

  /** Omits surrogate pairs, which Jackson writes as two escapes if it gets a String. */
  private static String key(SplittableRandom random) {
    StringBuilder key = new StringBuilder("k");
    random(random, 20).codePoints().filter(Character::isBmpCodePoint).forEach(key::appendCodePoint);
    return key.toString();
  }

  private static String text(byte[] utf8, int begin, int length) {
    return new String(new Utf8JsonWriter(1).text(utf8, begin, length).take(), UTF_8);
  }

  @Test
  void textIsEscapedLikeJacksonDoes() {
    for (long seed = 0; seed < 5000; seed++) {
      byte[] utf8 = random(new SplittableRandom(seed), 100).getBytes(UTF_8);
      byte[] expected = Json.bytes(json -> json.writeUTF8String(utf8, 0, utf8.length));
      assertThat(text(utf8, 0, utf8.length))
          .as("seed %d", seed)
          .isEqualTo(new String(expected, UTF_8));
    }
  }

  @Test
  void everyCharacterIsEscapedAtEveryPosition() {
    for (int place = 0; place < 24; place++) {
      for (int b = 0; b < 128; b++) {
        byte[] utf8 = "abcdefghijklmnopqrstuvwx".getBytes(UTF_8);
        utf8[place] = (byte) b;
        byte[] expected = Json.bytes(json -> json.writeUTF8String(utf8, 0, utf8.length));
        assertThat(text(utf8, 0, utf8.length)).isEqualTo(new String(expected, UTF_8));
      }
    }
  }

  @Test
  void anEntryIsWrittenLikeJacksonDoes() throws Exception {
    for (long seed = 0; seed < 1000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      Frame frame =
          FrameCodec.encode(
              new HashChain(),
              ORIGIN,
              1 + (random.nextLong() >>> (2 + random.nextInt(60))),
              1 + (random.nextLong() >>> (2 + random.nextInt(60))),
              random.nextLong() >>> 16,
              random.nextBoolean() ? null : key(random),
              List.of(random(random, 300).getBytes(UTF_8), random(random, 9).getBytes(UTF_8)));
      byte[] bytes = new byte[frame.size()];
      frame.bytes().duplicate().get(bytes);
      EntryCursor walk = new EntryCursor();
      walk.reset(ByteBuffer.wrap(bytes));
      Utf8JsonWriter found = new Utf8JsonWriter(1);
      for (Entry entry : frame.entries()) {
        assertThat(walk.next()).isTrue();
        new EntryJsonWriter(new EntryListFormat.Lines()).write(found, walk, Integer.MAX_VALUE);
        assertThat(new String(found.take(), UTF_8))
            .as("seed %d", seed)
            .isEqualTo(
                new String(
                        Json.bytes(
                            json -> {
                              json.writeStartObject();
                              members(json, entry);
                              json.writeEndObject();
                            }),
                        UTF_8)
                    + "\n");
      }
    }
  }

  private static void members(JsonGenerator json, Entry entry) {
    json.writeNumberProperty("sequence", entry.sequence());
    json.writeNumberProperty("epoch", entry.epoch());
    json.writeNumberProperty("timestamp", entry.timestamp());
    if (entry.key() != null) {
      json.writeStringProperty("key", entry.key());
    }
    json.writeName("message");
    json.writeUTF8String(entry.payload(), 0, entry.payload().length);
    json.writeStringProperty("hash", entry.hash().toString());
    json.writeStringProperty("cursor", Cursor.of(entry.sequence(), entry.hash()).toString());
  }

  @Test
  void textInPartsIsCompleteAndEachPartIsShort() {
    for (int seed = 0; seed < 2000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      byte[] utf8 = random(random, 300).getBytes(UTF_8);
      int upTo = 1 + random.nextInt(40);
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      for (int at = 0; at < utf8.length; ) {
        Utf8JsonWriter out = new Utf8JsonWriter(1);
        int part = out.textPart(utf8, at, utf8.length - at, upTo);
        byte[] bytes = out.take();
        assertThat(part).as("seed %d", seed).isPositive();
        assertThat(bytes.length).as("seed %d", seed).isLessThan(upTo + 6);
        all.writeBytes(bytes);
        at += part;
      }
      assertThat('"' + all.toString(UTF_8) + '"')
          .as("seed %d", seed)
          .isEqualTo(text(utf8, 0, utf8.length));
    }
  }

  @Test
  void numbersHaveAllTheirDigits() {
    for (long number : new long[] {0, 9, 10, 99, 100, 1234567890123L, Long.MAX_VALUE}) {
      assertThat(new String(new Utf8JsonWriter(1).number(number).take(), UTF_8))
          .isEqualTo(Long.toString(number));
    }
  }
}
