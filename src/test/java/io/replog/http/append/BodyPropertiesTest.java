package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.replog.http.request.BodyCollector;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.MemoryBudget;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Any split of a body into parts, compressed or not, gives the messages that the body was made of.
 */
class BodyPropertiesTest {
  private static final List<String> CHARACTERS =
      List.of("a", " ", ",", "]", "{", "é", "€", "\uD83D\uDE00", "\u2028");

  @ParameterizedTest
  @EnumSource(names = {"OBJECT", "OBJECT_OR_TEXT", "TEXT", "LINES", "BASE64_LINES", "ARRAY"})
  void theMessagesDependOnlyOnTheText(AppendFormat format) throws IOException {
    for (int seed = 1; seed <= 200; seed++) {
      Random random = new Random(seed);
      int count = format == AppendFormat.TEXT ? 1 : 1 + random.nextInt(seed % 10 == 0 ? 4000 : 10);
      List<String> messages =
          Stream.generate(() -> format == AppendFormat.ARRAY ? value(random) : text(random))
              .limit(count)
              .toList();
      byte[] body = body(format, messages, random).getBytes(UTF_8);

      assertThat(read(body, "", format, random)).as("seed %d", seed).isEqualTo(messages);
      int cut = random.nextInt(body.length + 1);
      var members = new ByteArrayOutputStream(); // as after cat a.gz b.gz
      members.write(OrdinaryBodiesTest.gzip(Arrays.copyOf(body, cut)));
      members.write(OrdinaryBodiesTest.gzip(Arrays.copyOfRange(body, cut, body.length)));
      assertThat(read(members.toByteArray(), "gzip", format, random))
          .as("seed %d, packed", seed)
          .isEqualTo(messages);
    }
  }

  private static String text(Random random) {
    return random
        .ints(1 + random.nextInt(30), 0, CHARACTERS.size())
        .mapToObj(CHARACTERS::get)
        .collect(Collectors.joining());
  }

  private static String value(Random random) {
    return switch (random.nextInt(6)) {
      case 0 -> random.nextLong() + ".50";
      case 1 -> "null";
      case 2 -> "[ " + value(random) + "," + value(random) + "]";
      case 3 -> "{\"" + text(random) + "\" :\n" + value(random) + "}";
      default -> "\"\\\"" + text(random) + "\"";
    };
  }

  private static String body(AppendFormat format, List<String> messages, Random random) {
    String mark = random.nextBoolean() ? "\ufeff" : "";
    String space = List.of("", "\n", "\r\n").get(random.nextInt(3));
    return switch (format) {
      case RAW, TEXT, CLOUD_EVENT -> messages.getFirst();
      case LINES -> mark + space + String.join(space + "\n", messages) + space;
      case BASE64_LINES ->
          body(
              AppendFormat.LINES,
              messages.stream()
                  .map(text -> Base64.getEncoder().encodeToString(text.getBytes(UTF_8)))
                  .toList(),
              random);
      case ARRAY -> mark + space + "[" + String.join(space + "," + space, messages) + space + "]";
      case OBJECT, OBJECT_OR_TEXT ->
          mark + space + "{\"messages\":[\"" + String.join("\"," + space + "\"", messages) + "\"]}";
    };
  }

  private static List<String> read(
      byte[] body, String encoding, AppendFormat format, Random random) {
    var collector =
        new BodyCollector(
            new MemoryBudget(1 << 20).newShare(),
            Runnable::run,
            random.nextBoolean() ? -1 : body.length,
            encoding);
    ByteBuf rest = Unpooled.wrappedBuffer(body);
    while (rest.isReadable()) {
      collector.add(
          rest.readSlice(Math.min(rest.readableBytes(), random.nextInt(2 << random.nextInt(12)))));
    }
    var read = new CompletableFuture<AppendBody>();
    collector.finish(
        bytes -> AppendBodyReader.read(bytes, format, QueryParameters.NONE),
        Runnable::run,
        read::complete,
        read::completeExceptionally);
    return read.join().payloads().stream().map(payload -> new String(payload, UTF_8)).toList();
  }
}
