package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Allocations;
import io.replog.Records;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The producers of a row, whose list has another form in the table once it is long. */
class ProducersTest {
  private final StreamLog log = new StreamLog();

  @ParameterizedTest
  @CsvSource({"3, 1", "110, 36", "1200, 1", "1200, 36", "1200, 190", "100000, 36"})
  void agreeWithAPlainListAndKeepTheirFormInTheFile(int ids, int padding) {
    SplittableRandom random = new SplittableRandom(ids + padding);
    IntFunction<String> id = i -> "é".repeat(i % (1 + padding / 2)) + i;
    List<Producer> expected = new ArrayList<>();
    StreamRow earlier = log.create("s", "text/plain");
    List<Producer> expectedEarlier = List.of();
    for (int step = 1; step <= 6000; step++) {
      Producer active =
          new Producer(
              random.nextInt(4) == 0 && !expected.isEmpty()
                  ? expected.getLast().id()
                  : id.apply(random.nextInt(ids)),
              random.nextLong(1L << random.nextInt(54)),
              random.nextInt(300));
      Producer known =
          expected.stream().filter(old -> old.id().equals(active.id())).findAny().orElse(null);
      assertThat(log.table.get("s").producer(active.id())).isEqualTo(known);

      append(active);
      expected.remove(known);
      expected.add(active);
      if (expected.size() > StreamRow.MAX_PRODUCERS) {
        expected.removeFirst();
      }
      if (step % 200 == 0) {
        assertThat(List.copyOf(earlier.producers())).isEqualTo(expectedEarlier);
        earlier = log.table.get("s");
        expectedEarlier = List.copyOf(expected);
        assertHas(expectedEarlier, active);
      }
    }
  }

  private void assertHas(List<Producer> expected, Producer again) {
    StreamRow row = log.table.get("s");
    assertThat(row.producers()).isEqualTo(expected);
    byte[] plain = RowCodec.encode(Records.with(row, "producers", expected));
    List<byte[]> file = log.table.snapshot().encodedRows();
    assertThat(file).containsExactly(plain);

    StreamTable restored = new StreamTable(1, file);
    assertThat(restored.get("s")).isEqualTo(row);
    assertThat(restored.get("s").after(row.tail(), change(again))).isEqualTo(row);
    assertThat(List.of(log.table.memoryBytes(), restored.memoryBytes(), row.memoryBytes()))
        .containsOnly((plain.length + 23) / 8 * 8L + 8);
    assertThat(List.of(log.table.producerBytes(), restored.producerBytes()))
        .containsOnly(expected.stream().mapToLong(Producer::memoryBytes).sum());
  }

  @Test
  void anAppendCopiesFewOfAThousandProducers() {
    log.create("s", "text/plain");
    bytesOfAppend(_ -> "p".repeat(36));
    long besideOne = bytesOfAppend(_ -> "p".repeat(36));
    long plainBesideOne = bytesOfAppend(null);
    bytesOfAppend(i -> "%036d".formatted(i));
    assertThat(log.table.producerBytes()).isGreaterThan(39_000 - 1);

    // the master decides the append, and then the table applies it
    assertThat(bytesOfAppend(null)).isLessThan(plainBesideOne + 500);
    assertThat(bytesOfAppend(i -> "%036d".formatted(i * 7 % 1000))).isLessThan(besideOne + 10_000);
    assertThat(bytesOfAppend(i -> "k%035d".formatted(i))).isLessThan(besideOne + 10_000);
  }

  /** Returns the mean of 1000 appends, which have no producer if there are no ids. */
  private long bytesOfAppend(IntFunction<String> ids) {
    long bytes = 0;
    for (int i = 0; i < 1000; i++) {
      Producer producer = ids == null ? null : new Producer(ids.apply(i), 0, 0);
      bytes += Allocations.of(() -> append(producer));
    }
    return bytes / 1000;
  }

  private void append(Producer producer) {
    StreamBody body = StreamBody.of("x".getBytes(UTF_8), false);
    log.write(frame -> frame.append(log.table.get("s"), body, change(producer)));
  }

  private static RowChange change(Producer producer) {
    return new RowChange(false, producer, null, 0, null);
  }
}
