package io.replog.client;

/**
 * Receives the entries that {@link ReplogClient#tail} reads. All methods run on the thread that
 * called {@code tail}.
 */
public interface TailListener {
  /**
   * Receives the next entry.
   *
   * @return whether to continue
   */
  boolean onEntry(LogRecord entry);

  /**
   * The connection to the node was lost, or the node is behind or has no master. The client calls
   * this method once and then reconnects until it succeeds.
   */
  void onDisconnected(ClientException reason);

  /** The client still cannot reconnect, but for another reason. By default this logs. */
  default void onNewCause(ClientException cause) {
    System.getLogger(TailListener.class.getName())
        .log(System.Logger.Level.WARNING, "The outage has a new cause: {0}", cause.getMessage());
  }

  /**
   * The log was truncated: it no longer contains some of the entries that {@link #onEntry}
   * received. The client continues with the entries that replaced them.
   *
   * @param first the first removed sequence
   * @param last the last removed sequence
   */
  void onRolledBack(long first, long last);

  /**
   * The node now belongs to a different cluster. The client continues with the first entry of its
   * log.
   */
  void onOtherCluster();
}
