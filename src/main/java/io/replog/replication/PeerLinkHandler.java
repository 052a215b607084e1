package io.replog.replication;

/** Receives the events of one end of a link. The calls come one at a time, on any thread. */
public interface PeerLinkHandler {
  /**
   * Bytes of a message between two calls of {@link #receiving}. A link that carries less in an
   * election timeout counts as silent.
   */
  int PROGRESS_BYTES = 16 << 10;

  /** Begins the reason of a link that has ended because of a certificate. */
  String CERTIFICATES = "the two nodes do not accept each other's certificates: ";

  /** Begins the reason for the end of a link that got no connection. */
  String CANNOT_CONNECT = "cannot connect: ";

  /**
   * Called when another {@link #PROGRESS_BYTES} of a long message have arrived. The peer's
   * heartbeats wait behind that message, so this call is the only sign that the peer is alive.
   *
   * @param isKeptChunk whether the message is a {@link PeerMessage.KeptChunk}
   */
  default void receiving(boolean isKeptChunk) {}

  /** Called for every message from the peer. */
  void received(PeerMessage message);

  /**
   * Called once when the link is closed. No other call follows.
   *
   * @param why the reason in one line
   */
  void closed(String why);
}
