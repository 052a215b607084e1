package io.replog.client;

/** Learns that calls wait for the cluster, once for each outage. Any thread may call it. */
public interface OutageListener {
  /** Learns that a request has failed for a second, and is repeated. By default this logs. */
  default void onOutage(ClientException cause) {
    System.getLogger(OutageListener.class.getName())
        .log(System.Logger.Level.WARNING, "Waiting for the cluster: {0}", cause.getMessage());
  }

  /** Learns that the outage goes on for another reason. By default this logs. */
  default void onNewCause(ClientException cause) {
    System.getLogger(OutageListener.class.getName())
        .log(System.Logger.Level.WARNING, "The outage has a new cause: {0}", cause.getMessage());
  }

  /** Learns that a request has succeeded after an outage. By default this logs. */
  default void onOutageEnd() {
    System.getLogger(OutageListener.class.getName())
        .log(System.Logger.Level.INFO, "The cluster answers again");
  }
}
