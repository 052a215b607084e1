package io.replog.cluster;

import io.replog.Records;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cluster record in memory for tests. A test can make it unavailable. It passes the contract
 * test.
 */
public final class InMemoryRecords implements ClusterRecords {
  private @Nullable ClusterRecord record;
  private boolean up = true;
  private boolean refusesWrites;
  private int writes;
  private int version;
  private final List<ClusterRecord> history = new ArrayList<>();

  @Override
  public String name() {
    return "memory";
  }

  @Override
  public boolean allowsSeveralFounders() {
    return true;
  }

  @Override
  public void read(Consumer<Answer> onResult) {
    ClusterRecord now = record;
    if (!up) {
      onResult.accept(new Answer.Unavailable("unavailable in this test"));
    } else {
      onResult.accept(now == null ? new Answer.None() : new Answer.Is(now));
    }
  }

  @Override
  public void write(ClusterRecord next, Consumer<Answer> onResult) {
    ClusterRecord now = record;
    writes++;
    if (!up || refusesWrites) {
      onResult.accept(new Answer.Unavailable("unavailable in this test"));
      return;
    }
    boolean first = now == null && next.version() == null;
    boolean latest = now != null && now.version() != null && now.version().equals(next.version());
    if (!first && !latest) {
      onResult.accept(new Answer.Changed());
      return;
    }
    ClusterRecord written =
        new ClusterRecord(
            next.clusterId(),
            next.founder(),
            next.node(),
            next.epoch(),
            next.formed(),
            Integer.toString(++version),
            false,
            next.seats());
    record = written;
    history.add(written);
    onResult.accept(new Answer.Is(written));
  }

  /** Makes the record available or unavailable. */
  public void up(boolean now) {
    up = now;
  }

  /** Lets only reads succeed, like a Role without the right to write. */
  public void refuseWrites(boolean now) {
    refusesWrites = now;
  }

  /** Counts the calls of {@link #write}, also the failed ones. */
  public int writes() {
    return writes;
  }

  /** Simulates a new installation: the record is then left over from the earlier one. */
  public void simulateNewInstallation() {
    if (record != null) {
      record = Records.with(record, "leftOver", true);
    }
  }

  /** Deletes the record, as an operator may do. */
  public void clear() {
    record = null;
  }

  /** The current record, null if there is none. */
  public @Nullable ClusterRecord record() {
    return record;
  }

  /** All written records in order. */
  public List<ClusterRecord> history() {
    return List.copyOf(history);
  }
}
