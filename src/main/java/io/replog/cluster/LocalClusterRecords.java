package io.replog.cluster;

import java.util.List;
import java.util.function.Consumer;

/**
 * The implementation for a cluster in which only one configured node may found. That node's own
 * state is the record, so this class stores nothing and reports every new record as formed.
 */
public final class LocalClusterRecords implements ClusterRecords {
  @Override
  public String name() {
    return "the founder's data directory";
  }

  @Override
  public boolean allowsSeveralFounders() {
    return false;
  }

  @Override
  public void read(Consumer<Answer> onResult) {
    onResult.accept(new Answer.None());
  }

  @Override
  public void write(ClusterRecord next, Consumer<Answer> onResult) {
    onResult.accept(new Answer.Is(next.asFormed(List.of())));
  }
}
