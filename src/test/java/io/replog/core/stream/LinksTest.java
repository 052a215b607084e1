package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.replog.core.stream.UnreadableStreamException.Reason;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LinksTest {
  private final StreamLog log = new StreamLog();

  /** A stream as a plain list, with the offset before each append and after the last one. */
  private record Plain(String name, List<byte[]> appends, List<Offset> offsets) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void everyPageOfInterleavedStreamsAndForksEqualsAPlainList(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    List<Plain> streams = new ArrayList<>();
    Offset start = log.create("s", "text/plain").end();
    streams.add(new Plain("s", new ArrayList<>(), new ArrayList<>(List.of(start))));
    for (int step = 0; step < 600; step++) {
      Plain stream = streams.get(random.nextInt(streams.size()));
      if (random.nextInt(100) == 0) {
        streams.add(fork(stream, "fork" + step, random));
      } else if (random.nextInt(5) == 0) {
        log.add(null, List.of(new byte[0]));
      } else {
        byte[] data = new byte[1 + random.nextInt(1 << random.nextInt(8))];
        random.nextBytes(data);
        stream.appends().add(data);
        stream.offsets().add(log.append(stream.name(), data).end());
      }
    }
    for (Plain stream : streams) {
      StreamRow row = log.table.get(stream.name());
      assertThat(row.tail().bytes()).isEqualTo(size(stream.appends()));
      for (int from = 0; from < stream.appends().size(); from++) {
        int maxAppends = 1 + random.nextInt(40);
        int maxBytes = random.nextInt(600);
        Links.Page page = Links.page(row, stream.offsets().get(from), maxAppends, maxBytes, log);
        int to = from + page.appends().size();
        assertThat(page.appends())
            .hasSizeBetween(1, maxAppends)
            .containsExactlyElementsOf(stream.appends().subList(from, to));
        assertThat(page.next()).isEqualTo(stream.offsets().get(to));
        assertThat(to == from + 1 || size(page.appends()) <= maxBytes).isTrue();
      }
      assertThat(all(row).appends()).containsExactlyElementsOf(stream.appends());
    }
  }

  @Test
  void aSearchReadsALogarithmicNumberOfEntriesAndTheEndNone() throws Exception {
    List<Offset> offsets = new ArrayList<>(List.of(log.create("s", "text/plain").end()));
    for (int n = 1; n <= 1024; n++) {
      offsets.add(log.append("s", new byte[] {'x'}).end());
    }
    for (Offset offset : offsets) {
      log.lookups = 0;
      Links.page(log.table.get("s"), offset, 1, 1, log);
      assertThat(log.lookups).isLessThanOrEqualTo(offset.n() == 1024 ? 0 : 11);
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 32", "126, 64", "127, 128", "299, 300"})
  void aPageHasOnlyFewAppendsThatAreFarApart(long nearEntries, int appends) throws Exception {
    log.create("s", "text/plain");
    for (int n = 1; n <= 300; n++) {
      log.append("s", new byte[] {'x'});
    }
    log.nearEntries = nearEntries;

    Links.Page page = all(log.table.get("s"));
    assertThat(page.appends()).hasSize(appends);
    assertThat(page.next().n()).isEqualTo(appends);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, 200, 1500, Integer.MAX_VALUE})
  void aPageEndsSoonAfterItsDeadlineAndTheNextOneContinuesIt(int lookups) throws Exception {
    log.create("s", "text/plain");
    List<byte[]> written = new ArrayList<>();
    for (int n = 1; n <= 3000; n++) {
      written.add(("" + n).getBytes(UTF_8));
      log.append("s", written.getLast());
    }
    log.deadline = () -> log.lookups > lookups;
    StreamRow row = log.table.get("s");

    List<byte[]> read = new ArrayList<>();
    for (Offset from = Offset.BEGINNING; !from.equals(row.end()); ) {
      log.lookups = 0;
      Links.Page page = Links.page(row, from, Links.PAGE_APPENDS, Links.PAGE_BYTES, log);
      assertThat(log.lookups).isLessThan(Math.min(lookups, 3000) + 70);
      assertThat(page.appends().size())
          .isGreaterThanOrEqualTo(Math.min(lookups / 3, 3000 - read.size()));
      read.addAll(page.appends());
      assertThat(page.bytesUpToNext()).isEqualTo(size(read));
      assertThat(page.lastSequence()).isEqualTo(Links.sequenceOf(row, read.size(), log));
      from = page.next();
    }
    assertThat(read).containsExactlyElementsOf(written);
  }

  @Test
  void aLongAppendIsReadFromItsPartsEvenIfItExceedsThePage() throws Exception {
    byte[] data = new byte[2 << 20];
    new SplittableRandom(1).nextBytes(data);
    log.create("s", "application/octet-stream");
    log.append("s", data);
    StreamRow row = log.append("s", new byte[] {1});
    assertThat(log.entries).hasSize(5);
    assertThat(row.tail().first()).isEqualTo(2);
    assertThat(all(row).appends()).hasSize(1);
    assertThat(Arrays.mismatch(all(row).appends().getFirst(), data)).isEqualTo(-1);
  }

  @Test
  void anOffsetOfAnEarlierStreamOfTheNameIsRefusedAlthoughTheDataIsEqual() {
    List<Offset> old = new ArrayList<>(List.of(log.create("s", "text/plain").end()));
    for (int i = 0; i < 3; i++) {
      old.add(log.append("s", new byte[] {'x'}).end());
    }
    log.write(frame -> frame.delete("s"));
    log.create("s", "text/plain");
    log.append("s", new byte[] {'x'});
    StreamRow row = log.append("s", new byte[] {'x'});
    for (Offset offset : old) {
      assertFails(Reason.WRONG_OFFSET, () -> Links.page(row, offset, 10, 10, log));
      assertFails(Reason.WRONG_OFFSET, () -> Links.forkPoint(row, offset, 0, log));
    }
  }

  @Test
  void aSubOffsetCountsMessagesInJsonAndStaysWithinOneAppend() throws Exception {
    log.create("s", "application/json; charset=utf-8");
    log.append("s", "[\"a,b\",[1,2],3]".getBytes(UTF_8));
    StreamRow row = log.append("s", "4".getBytes(UTF_8));
    assertThat(Links.forkPoint(row, Offset.BEGINNING, 2, log).partial().data())
        .asString(UTF_8)
        .isEqualTo("\"a,b\",[1,2]");
    assertFails(Reason.WRONG_SUB_OFFSET, () -> Links.forkPoint(row, Offset.BEGINNING, 4, log));
    assertFails(Reason.WRONG_SUB_OFFSET, () -> Links.forkPoint(row, row.end(), 1, log));
  }

  @Test
  void aMissingOrWrongEntryIsNeverSkipped() {
    log.create("s", "text/plain");
    log.append("s", new byte[] {'a'});
    StreamRow row = log.append("s", new byte[] {'b'});
    log.firstSequence = 3;
    assertFails(Reason.TRIMMED, () -> all(row));
    log.firstSequence = 1;
    log.entries.set(1, log.entries.get(2));
    assertFails(Reason.BROKEN_LINK, () -> all(row));
  }

  private Plain fork(Plain source, String name, SplittableRandom random) throws Exception {
    int n = random.nextInt(source.offsets().size());
    boolean atEnd = n == source.appends().size();
    int sub = atEnd || random.nextBoolean() ? 0 : random.nextInt(source.appends().get(n).length);
    var point = Links.forkPoint(log.table.get(source.name()), source.offsets().get(n), sub, log);
    StreamRow row = StreamRow.of(name, 99, StreamSettings.of("text/plain"), point.tail(), 0);
    log.write(frame -> frame.create(row));
    Plain fork =
        new Plain(
            name,
            new ArrayList<>(source.appends().subList(0, n)),
            new ArrayList<>(source.offsets().subList(0, n + 1)));
    if (sub > 0) {
      fork.appends().add(Arrays.copyOf(source.appends().get(n), sub));
      fork.offsets().add(log.append(name, point.partial().data()).end());
    }
    return fork;
  }

  private Links.Page all(StreamRow row) throws UnreadableStreamException {
    return Links.page(row, Offset.BEGINNING, Links.PAGE_APPENDS, Links.PAGE_BYTES, log);
  }

  private static long size(List<byte[]> appends) {
    return appends.stream().mapToLong(data -> data.length).sum();
  }

  private static void assertFails(Reason reason, ThrowingCallable read) {
    assertThatExceptionOfType(UnreadableStreamException.class)
        .isThrownBy(read)
        .extracting(UnreadableStreamException::reason)
        .isEqualTo(reason);
  }
}
