package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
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
    assertThat(log.add("", delete)).containsExactly(new StreamTable.Applied("s", row, null, null));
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
