package io.replog.http.route;

import io.replog.trust.Role;
import org.jspecify.annotations.Nullable;

/** A permission that a request can need. */
public enum Permission {
  /** Open to everybody. */
  OPEN("nothing"),
  /** Any token, or a node's certificate. A setting opens these routes to everybody. */
  METRICS("metrics"),
  /** A token with the role read, append or operate, or a node's certificate. */
  READ("read"),
  /** A token with the role append or operate. */
  APPEND("append"),
  /** A token with the role operate. */
  OPERATE("operate"),
  /**
   * The text of raw entries, which may be of a deleted stream. A node's certificate, or a token
   * with the role operate. Unlike {@link #JOIN}, everybody has it in a cluster without tokens.
   */
  RAW("operate or node"),
  /** A node's certificate, or a token with the role operate. */
  JOIN("node or operate"),
  /** A node's certificate. */
  NODE("node");

  private final String text;

  Permission(String text) {
    this.text = text;
  }

  public String text() {
    return text;
  }

  /** Returns whether a client has this permission. The role is null without a token. */
  public boolean isGivenTo(@Nullable Role role) {
    return switch (this) {
      case OPEN -> true;
      case METRICS -> role != null;
      case READ -> role != null && role.covers(Role.READ);
      case APPEND -> role != null && role.covers(Role.APPEND);
      case OPERATE, RAW, JOIN -> role != null && role.covers(Role.OPERATE);
      case NODE -> false;
    };
  }

  public boolean isGivenToNodes() {
    return switch (this) {
      case OPEN, METRICS, READ, RAW, JOIN, NODE -> true;
      case APPEND, OPERATE -> false;
    };
  }
}
