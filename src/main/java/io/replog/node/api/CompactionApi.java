package io.replog.node.api;

import io.replog.core.Hash;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What operators see of compaction, and may ask of it. Any thread may call it. */
public interface CompactionApi {
  /** Returns the state at the last heartbeat; null if compaction has never been on. */
  default @Nullable Status compaction() {
    return null;
  }

  /** Lets steps and new seats go on without a kept file. Calls back on the node's thread. */
  default void giveUpFile(Hash name, Consumer<GiveUpResult> onResult) {
    onResult.accept(GiveUpResult.NOT_MASTER);
  }

  /**
   * Compaction as one node sees it.
   *
   * @param missing the files that this node still has to fetch or repair
   * @param lost the files that the operator has given up
   * @param progress null unless this node is the active master
   */
  record Status(long boundary, List<Hash> missing, List<Hash> lost, @Nullable Progress progress) {}

  /**
   * What only the active master knows. Samples give the bytes, for its own disk.
   *
   * @param steps the steps that this master has completed
   * @param heldBy what keeps a step from beginning or ending, in one line for operators; or null
   * @param missingAt the number of missing files of each secondary that lacks any
   */
  record Progress(
      State state,
      long liveBytes,
      long deadBytes,
      long steps,
      @Nullable String heldBy,
      Map<String, Long> missingAt) {}

  enum State {
    /** The switch is on, and not every seat has saved the new format yet. */
    STARTING,
    ON,
    /** The switch is off again. Only retention and trims take steps. */
    PAUSED
  }

  enum GiveUpResult {
    /** The keep that names the file as lost is committed. */
    DONE,
    /** The catalog in force has no such file. */
    UNKNOWN_FILE,
    /** The master or a secondary has an intact copy. */
    NOT_LOST,
    /** The master cannot append the keep now, or does not know its outcome. */
    TRY_AGAIN,
    NOT_MASTER
  }
}
