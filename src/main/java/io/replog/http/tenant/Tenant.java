package io.replog.http.tenant;

/**
 * The party to which the server charges a connection. The connections of a tenant share one {@link
 * TimeSlice} of their event loop and one part of the {@link ConnectionLimit} and of each {@link
 * Quota}, so a tenant gains nothing by opening more connections. A tenant grants no permission.
 */
public sealed interface Tenant {
  /**
   * Header in which a node names the {@link Client} of a forwarded request. Only nodes may send it.
   */
  String HEADER = "Replog-Tenant";

  /** Returns whether a token tells this tenant apart from other clients. */
  default boolean hasToken() {
    return this instanceof Client(String name) && !name.isEmpty();
  }

  /** The other nodes of the cluster. The server never delays their connections. */
  record Nodes() implements Tenant {}

  /**
   * A client that may use the API.
   *
   * @param name the name of the client's token; empty if clients need no token
   */
  record Client(String name) implements Tenant {}

  /** Connections that anybody can open. */
  enum Unauthenticated implements Tenant {
    /** The connection has not sent a request yet. */
    NEW,
    /** The connection has sent a request without a valid token. */
    ANONYMOUS
  }
}
