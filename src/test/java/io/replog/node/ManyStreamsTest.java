package io.replog.node;

import static io.replog.core.stream.StreamRequests.append;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.node.api.CompactionApi.ErasureProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One master whose table is large. */
class ManyStreamsTest {
  private final LoneMaster master = new LoneMaster();

  @Test
  void writesInFlightCountTheProducersOfTheirStreamOnce() {
    startWith(100, 1000);
    List<StreamOutcome> outcomes = new ArrayList<>();
    for (int round = 0; round < 2; round++) {
      master.holdSyncs(true);
      for (int i = 0; i < 512; i++) {
        var request = new StreamRequest("s" + i % 100, append("a"), null, null);
        master.node.streams().write(request, outcomes::add, Runnable::run, () -> {}, Runnable::run);
        if (i % 128 == 127) {
          master.settle();
        }
      }
      master.holdSyncs(false);
      master.settle();
    }
    assertThat(outcomes).hasSize(1024).hasOnlyElementsOfType(StreamOutcome.Appended.class);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void anErasureCountsDownTheStreamsWhoseStateItRewrites() {
    master.compacts = true;
    startWith(12_000, 0);
    master.node.erase(false, _ -> {});
    Set<String> shown = new LinkedHashSet<>();
    for (int i = 0; i < 200 && progress().erasedBefore() == 0; i++) {
      master.holdSyncs(true); // lets only the waiting fsync run, like a slow disk
      master.pass(Duration.ofSeconds(1));
      shown.add(String.valueOf(progress().waitsFor()));
    }
    assertThat(progress().erasedBefore()).as("%s", shown).isPositive();
    assertThat(shown).noneMatch(line -> line.contains("try again"));
    assertThat(
            shown.stream()
                .filter(line -> line.matches("the master still rewrites the state of \\d+ streams"))
                .map(line -> -Long.parseLong(line.replaceAll("\\D", ""))))
        .as("%s", shown)
        .hasSizeGreaterThan(2)
        .isSorted();
  }

  private ErasureProgress progress() {
    return master.node.compaction().progress().erasure();
  }

  /** Imports the streams, which is quicker than their requests. */
  private void startWith(int streams, int producers) {
    master.start(false, null);
    String fields =
        IntStream.range(0, producers)
            .mapToObj(i -> " producer=p" + i + ",0,0")
            .collect(
                Collectors.joining(
                    "", " id=00000001 type=text/plain n=0 bytes=0 sum=00000001", ""));
    for (int first = 0; first < streams; first += 100) {
      List<byte[]> entries =
          IntStream.range(first, first + 100)
              .mapToObj(i -> ("\u001estream create s" + i + fields).getBytes(UTF_8))
              .toList();
      master.node.append(
          new AppendRequest(entries, new WriteConcern.Majority(), true, null, first + 1L, ""),
          _ -> {});
      master.settle();
    }
    master.start(true, null);
    assertThat(master.node.streams().row("s" + (streams - 1)).producers()).hasSize(producers);
  }
}
