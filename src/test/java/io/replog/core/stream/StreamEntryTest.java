package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.FrameCodec;
import io.replog.core.stream.StreamRow.Reader;
import io.replog.core.stream.StreamSettings.Fork;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StreamEntryTest {
  private static final int[] CHARACTERS = "a1 ,=%+/\n\r\0\u001eü😀".codePoints().toArray();

  private final SplittableRandom random = new SplittableRandom(1);
  private final StreamLog log = new StreamLog();

  @Test
  void everyNodeDerivesTheRowThatTheMasterExpected() {
    writeRandomFrames().forEach((expected, found) -> assertThat(found).isEqualTo(expected));
  }

  /** Returns the table's row for each row that the master expected after a frame. */
  private Map<StreamRow, StreamRow> writeRandomFrames() {
    Map<StreamRow, StreamRow> found = new HashMap<>();
    for (int run = 0; run < 200; run++) {
      String name = text();
      List<StreamRow> rows = new ArrayList<>();
      log.write(f -> rows.add(f.create(StreamRow.of(name, random.nextInt(), settings(), null, 1))));
      for (int step = 0; step < 20; step++) {
        found.put(rows.getLast(), log.table.get(name));
        log.write(frame -> rows.add(change(frame, change(frame, rows.getLast()))));
      }
    }
    return found;
  }

  @Test
  void anEntryHasTheSameTextAfterDecodingAtAnotherSequence() {
    writeRandomFrames();
    for (var entry : log.entries) {
      long elsewhere = 1 + random.nextLong(1L << random.nextInt(60));
      StreamEntry decoded = StreamEntry.decode(elsewhere, entry.payload());
      int frameLength = StreamEntry.frameLength(entry.payload());
      assertThat(EntryCodec.encode(decoded, elsewhere, frameLength)).isEqualTo(entry.payload());
      assertThat(entry.message().getBytes(UTF_8)).isEqualTo(entry.payload());
    }
  }

  @Test
  void noDamagedEntryBreaksTheTable() {
    writeRandomFrames();
    int[] effects = new int[2];
    for (var entry : List.copyOf(log.entries)) {
      byte[] payload = entry.payload().clone();
      payload[random.nextInt(payload.length)] = (byte) " ,=%-09\nxÿ".charAt(random.nextInt(10));
      effects[log.add(StreamEntry.KEY, List.of(payload)).size()]++;
      assertThat(StreamEntry.frameLength(payload)).isPositive();
    }
    assertThat(effects).doesNotContain(0);
    assertThat(log.table.snapshot().rows()).hasSize(log.table.size());
  }

  @Test
  void theLargestRowAndTheLargestAppendFitAnEntry() {
    String name = " ".repeat(StreamName.MAX_BYTES);
    long most = Long.MAX_VALUE;
    Offset end = new Offset((1L << 53) - 1, 0);
    Producer producer = new Producer(" ".repeat(Producer.MAX_ID_BYTES), most, most);
    String seq = " ".repeat(RowChange.MAX_SEQ_BYTES);
    String type = " ".repeat(StreamSettings.MAX_CONTENT_TYPE_BYTES);
    StreamRow row =
        new StreamRow(
            name,
            0,
            new StreamSettings(
                type,
                most,
                most,
                true,
                new Fork(name, end, most),
                new Caps(most, most, StreamRequest.MAX_TTL_SECONDS)),
            new Tail(end, most / 2, IntStream.range(0, 53).mapToObj(_ -> 1L).toList(), 1),
            false,
            seq,
            IntStream.range(0, StreamRow.MAX_PRODUCERS).mapToObj(_ -> producer).toList(),
            IntStream.range(0, 100).mapToObj(_ -> new Reader(name, end)).toList(),
            most,
            most,
            true,
            1,
            new Front(
                new Floor(most, most),
                Collections.nCopies(13, new Front.Cohort(new Floor(most, most), most))));
    StreamFrame frame = new StreamFrame(most / 2);
    StreamBody body = StreamBody.of(new byte[StreamBody.MAX_PART_BYTES], false);
    frame.append(frame.state(row), body, new RowChange(true, producer, seq, most, null));
    assertThat(frame.payloads()).hasSize(2).allMatch(p -> p.length <= FrameCodec.MAX_PAYLOAD);
  }

  private StreamRow change(StreamFrame frame, StreamRow row) {
    RowChange change =
        new RowChange(
            random.nextInt(30) == 0,
            maybe(() -> new Producer(text(), number(), number())),
            maybe(this::text),
            number(),
            maybe(() -> new Reader(text(), maybe(this::offset))));
    byte[] data = text().getBytes(UTF_8);
    if (random.nextBoolean()) {
      random.nextBytes(data);
    }
    return switch (random.nextInt(8)) {
      case 0 -> frame.state(random.nextBoolean() ? row.withForks(number()) : row.asGone());
      case 1, 2 -> frame.update(row, change);
      default -> frame.append(row, StreamBody.of(data, false), change);
    };
  }

  private StreamSettings settings() {
    return new StreamSettings(
        text(),
        maybe(this::number),
        maybe(random::nextLong),
        random.nextBoolean(),
        maybe(() -> new Fork(text(), offset(), number())));
  }

  private Offset offset() {
    return new Offset(number(), random.nextInt());
  }

  private long number() {
    return random.nextLong(1L << random.nextInt(53));
  }

  private String text() {
    int[] chosen =
        random.ints(1L + random.nextInt(4), 0, CHARACTERS.length).map(i -> CHARACTERS[i]).toArray();
    return new String(chosen, 0, chosen.length);
  }

  private <T> T maybe(Supplier<T> value) {
    return random.nextBoolean() ? value.get() : null;
  }
}
