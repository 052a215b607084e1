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
   * Only the data of the streams that a signed token lists.
   *
   * @param read exact names, and prefixes that end with a slash
   * @param keyId identifies the secret that has signed the token
   */
  record Signed(List<String> read, Instant expiry, String keyId) implements Scope {}

  /** Returns the scope of a line of the tokens file; its prefix is null for no limit. */
  static Scope of(@Nullable String prefix) {
    return prefix == null ? new All() : new Prefix(prefix);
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
