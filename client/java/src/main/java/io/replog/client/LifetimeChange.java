package io.replog.client;

import io.replog.client.Retries.Kind;

/**
 * One call of {@link NamedStream#setLifetime}. A repeated request could undo somebody's later
 * change, so after a lost response the call only looks the lifetime up.
 *
 * @param at the offset at which the stream must end; empty for any
 */
record LifetimeChange(NamedStream stream, Lifetime wanted, String at) {
  void run(Retries retries) throws ClientException {
    try {
      retries.send(Kind.SINGLE_WRITE, this::sendTo);
    } catch (ClientException e) {
      if (!e.isOutcomeUnknown() || !hasWantedLifetime(e)) {
        throw e;
      }
    }
  }

  private String sendTo(Transport node) throws ClientException {
    Response head =
        NamedStream.request(
            node,
            wanted.equals(Lifetime.UNLIMITED) ? "DELETE" : "PUT",
            "/v1/lifetimes/" + stream.encodedName(),
            "Stream-TTL",
            NamedStream.seconds(wanted.ttl()),
            "Stream-Expires-At",
            wanted.expiresAt() == null
                ? ""
                : Times.format(Times.check(wanted.expiresAt(), "an expiry")),
            "If-Match",
            at);
    if (head.status() == 204) {
      return node.body(head);
    }
    throw node.errorFrom(head);
  }

  /** Returns false if no node tells, and adds that failure to the change's. */
  private boolean hasWantedLifetime(ClientException ofChange) {
    try {
      return stream.info().lifetime().equals(wanted);
    } catch (ClientException e) {
      ofChange.addSuppressed(e);
      return false;
    }
  }
}
