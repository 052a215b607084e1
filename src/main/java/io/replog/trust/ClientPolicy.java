package io.replog.trust;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Whether a node asks its clients for tokens. A node states its policy in each request to another
 * node. Otherwise one node whose tokens were forgotten would serve the whole log to everybody.
 */
public enum ClientPolicy {
  /** The node has a file of tokens. */
  TOKENS,

  /** The node has no tokens, and works only with other nodes that have none. */
  ANONYMOUS,

  /** The node has no tokens, and its administrator lets it work with nodes that have tokens. */
  MIXED;

  /** The request header with the {@link #name} of the sender's policy. */
  public static final String HEADER = "Replog-Client-Policy";

  /**
   * Returns why this node must reject the request of another node, or nothing if the policies
   * agree.
   *
   * @param stated the value of {@link #HEADER}; null if the request lacks it
   */
  public Optional<String> conflictWith(@Nullable String stated) {
    boolean senderLacksTokens = this == TOKENS && ANONYMOUS.name().equals(stated);
    return senderLacksTokens || (this == ANONYMOUS && TOKENS.name().equals(stated))
        ? Optional.of(
            ("the %s node has no tokens, and would serve the log to everybody. Set"
                    + " replog.auth.tokens-file on all nodes (docs/operate/security.md)")
                .formatted(senderLacksTokens ? "requesting" : "responding"))
        : Optional.empty();
  }
}
