package io.replog.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cluster.ClusterRecords.Answer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests for every implementation of {@link ClusterRecords} that allows several founders. */
public abstract class ClusterRecordsContract {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final UUID STORE = new UUID(3, 4);

  protected abstract ClusterRecords records();

  /** Makes the store of the record unavailable or available again. */
  protected abstract void up(boolean now);

  private Answer read() {
    return await(records()::read);
  }

  private Answer write(ClusterRecord next) {
    return await(onResult -> records().write(next, onResult));
  }

  private static Answer await(Consumer<Consumer<Answer>> call) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    call.accept(answer::complete);
    return answer.join();
  }

  private static ClusterRecord first(String node) {
    return new ClusterRecord(CLUSTER, STORE, node, 1, false, null);
  }

  private static ClusterRecord record(Answer answer) {
    assertThat(answer).isInstanceOf(Answer.Is.class);
    return ((Answer.Is) answer).record();
  }

  @Test
  void thereIsNoRecordAtFirst() {
    assertThat(read()).isEqualTo(new Answer.None());
  }

  @Test
  void readsTheWrittenRecord() {
    ClusterRecord written = record(write(first("master-0")));
    assertThat(written.version()).isNotNull();
    assertThat(written)
        .isEqualTo(new ClusterRecord(CLUSTER, STORE, "master-0", 1, false, written.version()));
    assertThat(record(read())).isEqualTo(written);
  }

  @Test
  void onlyOneOfTwoNodesCreatesTheRecord() {
    ClusterRecord written = record(write(first("master-0")));
    assertThat(write(first("master-1"))).isEqualTo(new Answer.Changed());
    assertThat(record(read())).isEqualTo(written);
  }

  @Test
  void updatesTheCurrentVersion() {
    ClusterRecord formed =
        record(
            write(
                record(write(first("master-0"))).asFormed(List.of("secondary-0", "secondary-1"))));
    assertThat(formed.formed()).isTrue();
    assertThat(formed.seats()).containsExactly("secondary-0", "secondary-1");
    assertThat(record(read())).isEqualTo(formed);
    assertThat(record(write(formed.asFormed(List.of()))).seats()).isEmpty();
  }

  @Test
  void rejectsAnUpdateOfAnOldVersion() {
    ClusterRecord old = record(write(first("master-0")));
    ClusterRecord taken = record(write(old.foundedBy(new UUID(5, 6), "master-1", 2)));
    assertThat(write(old.asFormed(List.of()))).isEqualTo(new Answer.Changed());
    assertThat(record(read())).isEqualTo(taken);
    assertThat(taken.clusterId()).isEqualTo(CLUSTER);
    assertThat(taken.epoch()).isEqualTo(2);
  }

  @Test
  void keepsTheRecordWhileItIsUnavailable() {
    ClusterRecord written = record(write(first("master-0")));
    up(false);
    assertThat(read()).isInstanceOf(Answer.Unavailable.class);
    assertThat(write(written.asFormed(List.of()))).isInstanceOf(Answer.Unavailable.class);
    up(true);
    assertThat(record(read())).isEqualTo(written);
  }
}
