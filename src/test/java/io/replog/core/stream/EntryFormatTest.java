package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Entry;
import io.replog.core.stream.StreamRow.Reader;
import io.replog.core.stream.StreamSettings.Fork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Pins the stored format with a sample that has every kind and field. Never change the sample:
 * users have such entries in their logs.
 */
class EntryFormatTest {
  private static final Path SAMPLE = Path.of("src/test/resources/stream-format-1.txt");

  private final StreamLog log = new StreamLog();

  @ParameterizedTest
  @ValueSource(ints = {0, 1000})
  void readsTheSampleAtAnySequence(int messagesBefore) throws Exception {
    for (int i = 0; i < messagesBefore; i++) {
      log.add(null, List.of(new byte[0]));
    }
    addSample();
    assertThat(log.table.size()).isEqualTo(3);
    assertThat(read("chat/42")).asString(UTF_8).isEqualTo("[{\"text\":\"Hi\"},2,3,4,5]");
    assertThat(read("chat/42 ü")).asString(UTF_8).isEqualTo("[{\"text\":\"Hi\"},2]");
    assertThat(read("blob")).containsExactly(0xff, 0, 1, 2, 'a');
    StreamRow chat = log.table.get("chat/42");
    assertThat(chat.settings().ttlSeconds()).isEqualTo(3600);
    assertThat(chat.closed() && chat.gone()).isTrue();
    assertThat(chat.seq()).isEqualTo("a,1");
    assertThat(chat.usedMillis()).isEqualTo(900);
    assertThat(chat.forks()).isOne();
    assertThat(chat.producers()).containsExactly(new Producer("web-1", 1, 0));
    assertThat(chat.readers()).containsExactly(new Reader("mailer", Offset.BEGINNING));
    assertThat(chat.oldestNeeded()).isEqualTo(messagesBefore + 2);
    StreamSettings fork = log.table.get("chat/42 ü").settings();
    assertThat(fork.expiresAtMillis()).isEqualTo(1_800_000_000_000L);
    assertThat(fork.trimmedWithLog()).isTrue();
    assertThat(fork.fork().source()).isEqualTo("chat/42");
    assertThat(fork.fork().subOffset()).isOne();
  }

  @Test
  void writesTheSample() throws Exception {
    var settings = new StreamSettings("application/json", 3600L, null, false, null);
    log.write(
        frame -> {
          StreamRow row = frame.create(StreamRow.of("chat/42", 0x5eed1234, settings, null, 500));
          frame.append(row, StreamBody.of(bytes("{\"text\":\"Hi\"}"), true), RowChange.NONE);
        });
    Offset second = chat().end();
    var change = new RowChange(false, new Producer("web-1", 0, 5), "a,1", 900, null);
    log.write(frame -> frame.append(chat(), StreamBody.of(bytes("[2,3]"), true), change));
    log.append("chat/42", bytes("4"));
    log.append("chat/42", bytes("5"));
    Links.ForkPoint point = Links.forkPoint(chat(), second, 1, log);
    var origin = new Fork("chat/42", second, 1);
    var fork = new StreamSettings("application/json", null, 1_800_000_000_000L, true, origin);
    log.write(
        frame -> {
          StreamRow row = frame.create(StreamRow.of("chat/42 ü", 7, fork, point.tail(), 0));
          frame.append(row, point.partial(), RowChange.NONE);
          frame.state(chat().withForks(1));
        });
    for (Reader reader : List.of(new Reader("mailer", Offset.BEGINNING), new Reader("old", null))) {
      log.write(frame -> frame.update(chat(), new RowChange(false, null, null, 0, reader)));
    }
    var close = new RowChange(true, new Producer("web-1", 1, 0), null, 0, null);
    log.write(frame -> frame.update(chat(), close));
    log.write(frame -> frame.state(chat().asGone()));
    log.create("short", "text/plain; charset=utf-8");
    log.write(frame -> frame.delete("short"));
    StreamRow blob = log.create("blob", "application/octet-stream");
    var parts = Stream.of("/wAB", "Ag==").map(text -> UTF_8.encode(text)).toList();
    log.write(frame -> frame.append(blob, new StreamBody(parts, true), RowChange.NONE));
    log.append("blob", bytes("a"));

    List<String> written = log.entries.stream().map(Entry::message).toList();
    assertThat(sample()).startsWith(written.toArray(String[]::new));
  }

  /** A node would misread the file {@code streams} if rows changed within one version of it. */
  @Test
  void packsRowsAsTheFirstVersionOfTheTableFileDoes() throws IOException {
    addSample();
    assertThat(
            Stream.of("chat/42", "chat/42 ü")
                .map(log.table::get)
                .map(RowCodec::encode)
                .map(HexFormat.of()::formatHex))
        .containsExactly(
            "07636861742f34324b0c5eed1234106170706c69636174696f6e2f6a736f6e901c049447314912050203"
                + "612c3101057765622d31010001066d61696c65720000000000840701",
            "0a636861742f343220c3bc340600000007106170706c69636174696f6e2f6a736f6e80a0f1c2b13407"
                + "636861742f3432010678bbe10102c72dffcf0e070200000000");
  }

  private void addSample() throws IOException {
    List<byte[]> payloads = sample().stream().map(EntryFormatTest::bytes).toList();
    int at = 0;
    while (at < payloads.size()) {
      int end = at + StreamEntry.frameLength(payloads.get(at));
      log.add("", payloads.subList(at, end));
      at = end;
    }
  }

  /** Each entry of the file ends with a line break, and shows U+001E as ␞. */
  private static List<String> sample() throws IOException {
    return Stream.of(Files.readString(SAMPLE).split("␞", -1))
        .skip(1)
        .map(text -> "\u001e" + text.stripTrailing())
        .toList();
  }

  private byte[] read(String name) throws UnreadableStreamException {
    StreamRow row = log.table.get(name);
    return StreamBody.join(Links.page(row, Offset.BEGINNING, 10, 100, log).appends(), row.isJson());
  }

  private StreamRow chat() {
    return log.table.get("chat/42");
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
