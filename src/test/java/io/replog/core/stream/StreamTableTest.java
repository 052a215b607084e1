package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Allocations;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StreamTableTest {
  private final StreamLog log = new StreamLog();

  @Test
  void agreesWithAMapWhileItGrowsAndShrinks() {
    SplittableRandom random = new SplittableRandom(1);
    Map<String, StreamRow> expected = new HashMap<>();
    for (int step = 0; step < 12_000; step++) {
      String name = "s/" + random.nextInt(500);
      assertThat(log.table.get(name)).isEqualTo(expected.get(name));
      if (random.nextInt(20) < (step / 3000 % 2 == 0 ? 1 : 19)) {
        log.write(frame -> frame.delete(name));
        expected.remove(name);
      } else {
        expected.put(name, log.create(name, "text/plain"));
      }
      if (step % 1000 == 999) {
        assertThat(log.table.size()).isEqualTo(expected.size());
        assertThat(log.table.snapshot().rows()).hasSameElementsAs(expected.values());
        assertThat(log.table.memoryBytes())
            .isEqualTo(expected.values().stream().mapToLong(StreamRow::memoryBytes).sum());
      }
    }
  }

  @Test
  void snapshotsKeepTheOrderOfStringsWhileChunksSplitAndJoin() {
    Random random = new Random(1);
    List<String> letters =
        List.of("a", "b", "/", "\u0001", "é", "\ud7ff", "\ue000", "\uffff", "😀");
    IntFunction<String> text =
        length ->
            random.ints(length, 0, letters.size()).mapToObj(letters::get).collect(joining(""));
    TreeMap<String, StreamRow> expected = new TreeMap<>();
    StreamTable.Snapshot snapshot = log.table.snapshot();
    List<StreamRow> inSnapshot = List.of();
    for (int step = 1; step <= 48_000; step++) {
      String name = "n".repeat(step % 7 == 0 ? 130 : 1) + text.apply(1 + random.nextInt(4));
      String next = expected.ceilingKey(name);
      assertThat(log.table.get(name)).isEqualTo(expected.get(name));
      if (next != null && random.nextInt(10) < (step / 12_000 % 2 == 0 ? 1 : 8)) {
        log.write(frame -> frame.delete(next));
        expected.remove(next);
      } else {
        expected.put(name, log.create(name, "text/plain"));
      }
      if (step % 500 == 0) {
        assertThat(snapshot.rows().toList()).isEqualTo(inSnapshot);
        snapshot = log.table.snapshot();
        inSnapshot = List.copyOf(expected.values());
        String prefix = "n" + text.apply(random.nextInt(3));
        assertThat(snapshot.streams(prefix, name).toList())
            .isEqualTo(
                expected.tailMap(name, false).values().stream()
                    .filter(row -> row.name().startsWith(prefix))
                    .toList());

        // a stored file may have its rows in any order
        List<byte[]> file = new ArrayList<>(snapshot.encodedRows());
        Collections.shuffle(file, random);
        StreamTable restored = new StreamTable(2, file);
        assertThat(restored.snapshot().rows().toList()).isEqualTo(inSnapshot);
        assertThat(inSnapshot).allMatch(row -> row.equals(restored.get(row.name())));
      }
    }
  }

  @Test
  void aPageAfterAChangeCostsAboutItsOwnLength() {
    long[] bytes = new long[2];
    for (int i = 0; i < 2; i++) {
      while (log.table.size() < (i == 0 ? 20_000 : 200_000)) {
        log.create("s/" + log.table.size(), "text/plain");
      }
      bytes[i] =
          Allocations.of(
              () -> {
                for (int page = 0; page < 100; page++) {
                  log.create("s/10" + page + "x", "text/plain");
                  var rows = log.table.snapshot().streams("s/", "s/15").limit(100).toList();
                  assertThat(rows.getFirst().name()).isEqualTo("s/150");
                }
              });
    }
    assertThat(bytes[1]).isLessThan(2 * bytes[0]);
  }

  @Test
  void aSnapshotKeepsItsRows() {
    StreamRow before = log.create("s", "text/plain");
    StreamTable.Snapshot snapshot = log.table.snapshot();
    log.append("s", new byte[] {'x'});
    assertThat(snapshot.rows()).containsExactly(before);
  }

  @Test
  void aMillionRowsWithNamesOf41BytesFit128MiB() {
    log.create("x".repeat(41), "application/json");
    assertThat(log.append("x".repeat(41), new byte[] {'1'}).memoryBytes()).isLessThanOrEqualTo(128);
  }

  @Test
  void remembersTheMostRecentlyActiveProducersAndAfterClosingOnlyTheLast() {
    log.create("s", "text/plain");
    for (int i = 0; i <= StreamRow.MAX_PRODUCERS; i++) {
      update(false, new Producer("p" + i, 0, 0));
      if (i == 5) {
        update(false, new Producer("p0", 0, 1));
      }
    }
    assertThat(log.table.get("s").producers()).hasSize(StreamRow.MAX_PRODUCERS);
    assertThat(log.table.get("s").producer("p0")).isEqualTo(new Producer("p0", 0, 1));
    assertThat(log.table.get("s").producer("p1")).isNull();
    update(true, new Producer("p7", 0, 1));
    update(false, null);
    assertThat(log.table.get("s").producers()).containsExactly(new Producer("p7", 0, 1));
    assertThat(log.table.producerBytes()).isEqualTo(5);
  }

  @Test
  void noMessageChangesTheTable() {
    StreamRow row = log.create("s", "text/plain");
    List<byte[]> delete = List.of("\u001estream delete s".getBytes(UTF_8));
    assertThat(log.add(null, delete)).isEmpty();
    assertThat(log.add("key", delete)).isEmpty();
    assertThat(log.add("", delete))
        .containsExactly(new StreamTable.Applied("s", row, null, null, null, Origin.UNKNOWN));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "rename s to=t",
        "delete %",
        "delete other",
        "update other closed",
        "update s producer=p,1",
        "state s id=1 type=a n=1 bytes=1 sum=0 first=1",
        "append other n=1 bytes=1 sum=0\nx",
        "append s n=2 bytes=1 sum=0 back=1\nx",
        "append s n=0 bytes=1 sum=0\nx",
        "append s n=1 bytes=1\nx",
        "append s n=1 bytes=1 sum=0 back=1\nx",
        "append s n=1 bytes=1 sum=0 parts=1\nx",
        "copy s n=1 bytes=1 sum=0\nx",
        "part s\nx"
      })
  void ignoresAnEntryThatIsMalformedOrUnknownOrDoesNotFit(String text) {
    StreamRow row = log.create("s", "text/plain");
    assertThat(log.add("", List.of(("\u001estream " + text).getBytes(UTF_8)))).isEmpty();
    assertThat(log.table.snapshot().rows()).containsExactly(row);
  }

  @Test
  void skipsUnknownFields() {
    log.create("s", "text/plain");
    byte[] append = "\u001estream append s next=%% n=1 new bytes=1 sum=0\nx".getBytes(UTF_8);
    assertThat(log.add("", List.of(append)).getFirst().appended().data()).containsExactly('x');
  }

  private void update(boolean closed, Producer producer) {
    RowChange change = new RowChange(closed, producer, null, 0, null);
    log.write(frame -> frame.update(log.table.get("s"), change));
  }
}
