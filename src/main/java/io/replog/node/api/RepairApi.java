package io.replog.node.api;

import io.replog.storage.log.DamagedLogException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Takes a node out of the cluster while {@code LogScrubber} repairs its log. */
public interface RepairApi {
  /**
   * Sets the listener that repairs damage to the log, whichever thread finds it. The listener
   * repairs it between {@link #withdraw} and {@link #rejoin}. Without a listener, the node stops
   * when it finds damage.
   *
   * @param listener called on the thread that found the damage; must not block
   */
  void onDamage(Consumer<DamagedLogException> listener);

  /**
   * Withdraws the node from all quorums. To other nodes it looks stopped. Its log can still be
   * read.
   *
   * @param out called on the node's thread after the node has withdrawn; at once if it already had
   */
  void withdraw(Runnable out);

  /**
   * Lets the node take part in the cluster again, as after a start. Does nothing if the node has
   * not withdrawn.
   *
   * @param first called on the node's thread before the node rejoins; may change the log. If it
   *     returns false, the node stays withdrawn
   */
  void rejoin(BooleanSupplier first);
}
