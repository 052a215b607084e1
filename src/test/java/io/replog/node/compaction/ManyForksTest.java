package io.replog.node.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.Allocations;
import io.replog.config.HeapShares;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Floor;
import io.replog.core.stream.ForkTable;
import io.replog.core.stream.Links;
import io.replog.core.stream.Liveness;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.Tail;
import io.replog.core.stream.UnreadableStreamException;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What {@link Liveness} and the audit decide for trees of forks, and how much they need for it. */
class ManyForksTest {
  /** A table that grows by one fork at a time. Its first stream is {@code 0}. */
  enum Shape {
    LONG_NAMES {
      @Override
      void grow(ForkTable log, int i) {
        String name = "n".repeat(500) + i;
        log.fork(name, "0");
        log.append(name, 1);
        log.cut(name, 3);
        log.fork(name + "f", name);
      }
    },
    FORK_AT_EACH_OFFSET {
      @Override
      void grow(ForkTable log, int i) {
        log.append("0", 1);
        log.fork("" + i, "0");
      }
    },
    /**
     * The floors rise in appends and fall in bytes, so no fork reads all that another one reads.
     */
    OPPOSITE_FLOORS {
      @Override
      void grow(ForkTable log, int i) {
        if (i == 1) {
          log.append("0", 200_000);
          log.append("0", 1);
        }
        log.append("0", 1);
        log.fork("" + i, "0");
        log.cut("" + i, new Floor(1 + i / 2, 200_000 - i));
      }
    },
    CHAIN_OF_CUT_STREAMS {
      @Override
      void grow(ForkTable log, int i) {
        log.fork("" + i, "" + (i - 1));
        log.append("" + i, 1);
        log.cut("" + (i - 1), i + 1);
        log.cut("" + i, i + 1);
      }
    },
    /** Each link of a chain of deleted streams has another fork, at the chain's first offset. */
    CHAIN_WITH_EARLY_FORKS {
      @Override
      void grow(ForkTable log, int i) {
        log.fork("" + i, "" + (i - 1));
        log.append("" + i, 1);
        log.fork("e" + i, "" + i, log.table.get("0").tail(), false);
        log.delete("" + (i - 1));
      }
    };

    abstract void grow(ForkTable log, int i);

    ForkTable build(ForkTable log, IntPredicate goesOn) {
      log.create("0", this == FORK_AT_EACH_OFFSET ? new Caps(1, 0, 0) : Caps.NONE);
      log.append("0", 1);
      log.append("0", 1);
      log.cut("0", 1);
      for (int i = 1; goesOn.test(i); i++) {
        grow(log, i);
      }
      return log;
    }
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void bothFindExactlyTheAppendsThatAStreamReads() throws UnreadableStreamException {
    for (int seed = 0; seed < 150; seed++) {
      Random random = new Random(seed);
      ForkTable log = new ForkTable(1 << 16);
      log.create("0", new Caps(seed % 2 * 6L, seed % 3 * 15L, 0));
      for (int step = 0; step < 200; step++) {
        change(log, random);
      }
      long messagesFrom = 1 + random.nextLong(log.last());
      BitSet read = new BitSet();
      for (StreamRow row : log.table.snapshot().streams("", "").toList()) {
        for (long n = 1; n <= row.end().n(); n++) {
          long at = log.sequenceOf(row, n);
          if (at >= (row.settings().trimmedWithLog() ? messagesFrom : 1)) {
            read.set((int) at);
          }
        }
      }
      Liveness liveness = new Liveness(log.table.snapshot(), log);
      assertThat(live(log, liveness, messagesFrom)).as("seed %d", seed).isEqualTo(read);
      audit(log, read, messagesFrom);
      read.stream().forEach(at -> assertRefused(log, read, at, messagesFrom));
    }
  }

  /** An import can lack a source, whose name a fork of its own fork then takes. */
  @Test
  void aCycleOfSourcesHidesNoReaderFromTheAudit() {
    for (List<String> names : List.of(List.of("a", "b", "c"), List.of("c", "b", "a"))) {
      ForkTable log = new ForkTable(1 << 16);
      log.create(names.getFirst(), Caps.NONE);
      log.append(names.getFirst(), 1);
      BitSet read = new BitSet();
      for (int i = 1; i <= 3; i++) {
        if (i == 3) {
          log.lose(names.getFirst());
        }
        log.fork(names.get(i % 3), names.get(i - 1));
        log.append(names.get(i % 3), 1);
        read.set((int) log.last());
      }
      log.fork("reader", names.getFirst());
      names.forEach(log::delete);

      assertThat(live(log, new Liveness(log.table.snapshot(), log), 1)).isEqualTo(read);
      read.stream().forEach(at -> assertRefused(log, read, at, 1));
    }
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void theAuditFindsOneLiveAppendAmongVeryManyDeadOnes() {
    ForkTable log = Shape.CHAIN_OF_CUT_STREAMS.build(new ForkTable(8 << 20), i -> i <= 25_000);
    log.create("whole", Caps.NONE);
    log.append("whole", 1);
    BitSet live = round(log);

    assertThat(live.cardinality()).isEqualTo(2);
    live.stream().forEach(at -> assertRefused(log, live, at, 1));
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @EnumSource
  void tenTimesTheForksTakeAtMostFifteenTimesTheSteps(Shape shape) {
    ForkTable few = shape.build(new ForkTable(1 << 20), i -> i <= 500);
    ForkTable many = shape.build(new ForkTable(8 << 20), i -> i <= 5000);
    long ofFew = Allocations.of(() -> round(few));

    assertThat(Allocations.of(() -> round(many))).isLessThanOrEqualTo(15 * ofFew);
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void aTableAtItsLimitLeavesRoomForARound(Shape shape) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-XX:+UseSerialGC",
                "-XX:NewRatio=5",
                "-cp",
                System.getProperty("java.class.path"),
                FullTable.class.getName(),
                shape.name())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);

    assertThat(process.waitFor()).as(output).isZero();
  }

  /** Runs a round beside a full table, and beside the quarter of the heap that is a node's own. */
  static final class FullTable {
    public static void main(String[] arguments) {
      HeapShares heap = HeapShares.OF_PROCESS;
      byte[] own = new byte[(int) (heap.heapBytes() / 4)];
      ForkTable log = new ForkTable(40 << 20);
      try {
        round(Shape.valueOf(arguments[0]).build(log, _ -> log.table.memoryBytes() < heap.table()));
      } finally {
        Reference.reachabilityFence(own);
      }
    }
  }

  /** Drops all dead appends, and returns the live ones. */
  private static BitSet round(ForkTable log) {
    Liveness liveness = new Liveness(log.table.snapshot(), log);
    BitSet live = live(log, liveness, 1);
    try {
      audit(log, live, 1);
    } finally {
      Reference.reachabilityFence(liveness);
    }
    return live;
  }

  private static BitSet live(ForkTable log, Liveness liveness, long messagesFrom) {
    BitSet live = new BitSet();
    for (int at = 1; at <= log.last(); at++) {
      live.set(at, liveness.liveAppend(log.appendAt(at), at, messagesFrom) != null);
    }
    return live;
  }

  private static void audit(ForkTable log, BitSet kept, long messagesFrom) {
    DroppedAppends dropped =
        new DroppedAppends(
            log.table.snapshot(),
            messagesFrom,
            at -> kept.get((int) at) ? log.payloadAt(at) : null);
    for (int at = 1; at <= log.last(); at++) {
      StreamEntry.Append append = kept.get(at) ? null : log.appendAt(at);
      if (append != null) {
        dropped.add(at, append);
      }
    }
    dropped.requireNoReader();
  }

  private static void assertRefused(ForkTable log, BitSet live, int dropped, long messagesFrom) {
    BitSet kept = (BitSet) live.clone();
    kept.clear(dropped);
    assertThatThrownBy(() -> audit(log, kept, messagesFrom))
        .isInstanceOf(StepAudit.RefusedException.class)
        .hasMessageContaining("entry " + dropped + ",");
  }

  private static void change(ForkTable log, Random random) throws UnreadableStreamException {
    List<StreamRow> rows = log.table.snapshot().streams("", "").toList();
    StreamRow row = rows.get(random.nextInt(rows.size()));
    String name = "" + random.nextInt(40); // so that new streams take the names of deleted ones
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> {
        if (log.table.get(name) == null) {
          log.fork(name, row.name(), anyTail(log, row, random), random.nextInt(8) == 0);
        }
      }
      case 3, 4 -> {
        if (rows.size() > 1) {
          log.delete(row.name());
        }
      }
      case 5 -> log.cut(row.name(), random.nextLong(row.end().n() + 1));
      case 6 -> log.cut(row.name(), new Floor(0, random.nextLong(row.tail().bytes() + 1)));
      default -> log.append(row.name(), 1 + random.nextInt(9));
    }
  }

  private static Tail anyTail(ForkTable log, StreamRow row, Random random)
      throws UnreadableStreamException {
    long at = row.end().n() == 0 ? 0 : log.sequenceOf(row, 1 + random.nextLong(row.end().n()));
    if (at == 0) {
      return row.tail();
    }
    StreamRow uncut = StreamRow.of("", 0, StreamSettings.of("text/plain"), row.tail(), 0);
    return Links.forkPoint(uncut, log.appendAt(at).end(), 0, log).tail();
  }
}
