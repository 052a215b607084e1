package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads of a stream whose log has lost entries in its middle. */
class LinksGapTest {
  @Test
  void aReaderGetsEveryReachableAppendAndAnOffsetAfterEachGap() throws Exception {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      StreamLog log = new StreamLog();
      List<Offset> offsets = new ArrayList<>(List.of(log.create("s", "a/b").end()));
      int count = 1 + random.nextInt(200);
      for (int n = 1; n <= count; n++) {
        offsets.add(log.append("s", new byte[] {(byte) n, (byte) seed}).end());
      }
      Set<Long> lost = random.longs(4, 1, count + 1).boxed().collect(Collectors.toSet());
      Links.Lookup<RuntimeException> gaps = at -> lost.contains(at - 1) ? null : log.payloadAt(at);
      StreamRow row = log.table.get("s");

      List<Long> read = new ArrayList<>();
      for (Offset from = Offset.BEGINNING; !from.equals(row.end()); ) {
        try {
          Links.Page page = Links.page(row, from, 1000, 1000, gaps);
          page.appends().forEach(data -> read.add(Byte.toUnsignedLong(data[0])));
          from = page.next();
        } catch (UnreadableStreamException gap) {
          assertThat(gap.resumeOffset().n()).isGreaterThan(from.n());
          from = gap.resumeOffset();
        }
        assertThat(offsets).contains(from);
      }

      assertThat(read)
          .as("seed %d", seed)
          .isEqualTo(
              LongStream.rangeClosed(1, count)
                  .filter(n -> lost.stream().noneMatch(k -> k - Long.lowestOneBit(k) < n && n <= k))
                  .boxed()
                  .toList());
    }
  }

  @Test
  void onlyAStreamThatAgesWithTheLogSkipsAGapAtItsBeginning() throws Exception {
    StreamLog log = new StreamLog();
    log.create("s", "text/plain");
    List<StreamRow> rows =
        Stream.of("a", "b", "c", "d", "e").map(x -> log.append("s", x.getBytes(UTF_8))).toList();
    Links.Lookup<RuntimeException> withoutD = at -> at == 5 ? null : log.payloadAt(at);
    var aging = new StreamSettings("text/plain", null, null, true, null);
    StreamRow aged = StreamRow.of("s", 1, aging, rows.getLast().tail(), 0);

    assertThat(Links.lastPage(aged, 9, 9, 99, withoutD).appends())
        .containsExactly(new byte[] {'e'});
    var gap =
        catchThrowableOfType(
            UnreadableStreamException.class,
            () -> Links.lastPage(rows.getLast(), 9, 9, 99, withoutD));
    assertThat(gap.resumeOffset()).isEqualTo(rows.get(3).end());
  }
}
