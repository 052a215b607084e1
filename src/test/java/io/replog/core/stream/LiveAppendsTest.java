package io.replog.core.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Allocations;
import io.replog.Records;
import io.replog.core.Entry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@link Liveness} says of forks, and how much work that is. */
class LiveAppendsTest {
  private StreamLog log = new StreamLog();

  @Test
  void anAppendIsLiveExactlyIfAStreamReadsIt() throws UnreadableStreamException {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      log = new StreamLog();
      for (int step = 0; step < 300; step++) {
        change(random);
      }
      Set<Long> read = new TreeSet<>();
      for (StreamRow row : log.table.snapshot().streams("", "").toList()) {
        for (long n = row.floor().n() + 1; n <= row.end().n(); n++) {
          read.add(Links.sequenceOf(row, n, log));
        }
      }
      List<Entry> entries = new ArrayList<>(log.entries);
      Collections.shuffle(entries, random);
      Links.Lookup<RuntimeException> compacted = at -> read.contains(at) ? log.payloadAt(at) : null;
      assertThat(live(entries, compacted)).as("seed %d", seed).isEqualTo(read);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "cut"})
  void tenTimesTheChainTakesAtMostTwelveTimesTheSteps(String oldVersions) {
    long[] bytes = new long[2];
    long[] lookups = new long[2];
    for (int i = 0; i < 2; i++) {
      int versions = i == 0 ? 500 : 5000;
      log = new StreamLog();
      log.create("v0", "text/plain");
      for (int v = 0; v < versions; v++) {
        log.append("v" + v, new byte[1]);
        StreamRow row = log.append("v" + v, new byte[1]);
        if (oldVersions.equals("cut")) {
          cut(row, row.end().n() - 1);
        }
        fork("v" + (v + 1), "v" + v);
        if (oldVersions.equals("deleted")) {
          delete("v" + v);
        }
      }
      int live = oldVersions.equals("cut") ? versions : 2 * versions;
      bytes[i] = Allocations.of(() -> assertThat(live(log.entries, log)).hasSize(live));
      lookups[i] = log.lookups;
    }
    assertThat(bytes[1]).isLessThanOrEqualTo(12 * bytes[0]);
    assertThat(lookups[1]).isLessThanOrEqualTo(12 * lookups[0]);
  }

  /** An import can lack a source, whose name a fork of its own fork then takes. */
  @Test
  void aCycleOfSourcesHidesNoReader() {
    log.create("a", "text/plain");
    log.append("a", new byte[1]);
    fork("b", "a");
    log.append("b", new byte[1]);
    long ofB = log.entries.size();
    log.write(frame -> frame.delete("a"));
    fork("a", "b");
    log.append("a", new byte[1]);
    long ofA = log.entries.size();
    fork("reader", "a");
    delete("b");
    delete("a");

    assertThat(live(log.entries, log)).containsExactly(ofB, ofA);
    assertThat(live(log.entries.reversed(), log)).containsExactly(ofB, ofA);
  }

  private Set<Long> live(List<Entry> entries, Links.Lookup<RuntimeException> lookup) {
    Liveness liveness = new Liveness(log.table.snapshot(), lookup);
    Set<Long> live = new TreeSet<>();
    for (Entry entry : entries) {
      long at = entry.sequence();
      if (liveness.liveAppend(StreamEntry.decode(at, entry.payload()), at, 1) != null) {
        live.add(at);
      }
    }
    assertThat(liveness.undecided()).isNull();
    return live;
  }

  private void change(Random random) {
    String name = "s" + log.entries.size();
    List<StreamRow> rows = log.table.snapshot().streams("", "").toList();
    if (rows.isEmpty()) {
      log.create(name, "text/plain");
      return;
    }
    StreamRow row = rows.get(random.nextInt(rows.size()));
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> fork(name, row.name());
      case 3, 4 -> delete(row.name());
      case 5 -> cut(row, random.nextLong(row.end().n() + 1));
      default -> log.append(row.name(), new byte[1]);
    }
  }

  private void fork(String name, String of) {
    StreamRow source = log.table.get(of);
    StreamSettings settings =
        Records.with(source.settings(), "fork", new StreamSettings.Fork(of, source.end(), 0));
    log.write(
        frame -> {
          frame.state(source.withForks(source.forks() + 1));
          frame.create(StreamRow.of(name, 1, settings, source.tail(), 0).withFloorOf(source));
        });
  }

  private void cut(StreamRow row, long n) {
    log.write(frame -> frame.update(row, RowChange.cutAt(new Floor(n, n), 0)));
  }

  private void delete(String name) {
    StreamRules rules =
        new StreamRules(
            log.table::get, log.entries.size() + 1L, 0, () -> 1, false, new NoRepetitions());
    log.add(StreamEntry.KEY, rules.delete(log.table.get(name)).frame().payloads());
  }
}
