package io.replog.replication;

/**
 * One end of an ordered, full-duplex stream of messages between a master or standby and a
 * secondary. After a failure, the link is closed and the node opens a new one.
 */
public interface PeerLink {
  /** Returns the version of replog that the peer has named. */
  String peerVersion();

  /**
   * Sends a message after all earlier ones. Never blocks. Does nothing if the link is closed; the
   * handler learns that from {@link PeerLinkHandler#closed}.
   */
  void send(PeerMessage message);

  /**
   * Number of sent bytes that are still in this process. The sender pauses when this reaches its
   * limit.
   */
  long queuedBytes();

  /** Closes both directions of the link. */
  void close();
}
