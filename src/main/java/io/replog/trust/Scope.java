package io.replog.trust;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of the log that a {@link Caller} reaches. */
public sealed interface Scope {
  /** The messages, the cluster and every stream, as far as the caller's role allows. */
  record All() implements Scope {}

  /** Only the streams whose names begin with a prefix, and the positions of their readers. */
  record Prefix(String prefix) implements Scope {}

  /**
   * Only what the claims of a signed token name.
   *
   * @param read exact names, and prefixes that end with a slash
   * @param list the prefixes that the token may list and watch; each ends with a slash
   * @param keyId identifies the secret that has signed the token
   */
  record Signed(List<String> read, List<String> list, Instant expiry, String keyId)
      implements Scope {}

  /** Returns the scope of a line of the tokens file; its prefix is null for no limit. */
  static Scope of(@Nullable String prefix) {
    return prefix == null ? new All() : new Prefix(prefix);
  }

  /**
   * Returns the prefix of those names under a wanted prefix that a list may show; null for none.
   */
  default @Nullable String listable(String wanted) {
    return switch (this) {
      case All() -> wanted;
      case Prefix(String own) ->
          wanted.startsWith(own) ? wanted : own.startsWith(wanted) ? own : null;
      case Signed signed -> signed.list().stream().anyMatch(wanted::startsWith) ? wanted : null;
    };
  }

  default boolean reaches(String stream) {
    return switch (this) {
      case All() -> true;
      case Prefix(String prefix) -> stream.startsWith(prefix);
      case Signed signed ->
          signed.read().stream()
              .anyMatch(item -> item.endsWith("/") ? stream.startsWith(item) : stream.equals(item));
    };
  }
}
