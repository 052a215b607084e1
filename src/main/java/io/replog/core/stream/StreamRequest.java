package io.replog.core.stream;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A change of a stream that has passed every check that does not need the table, also those of
 * {@link StreamSettings#checkContentType}, {@link Producer#checkId} and {@link RowChange#checkSeq}.
 *
 * @param name a valid {@link StreamName}
 * @param timeout how long to wait for a majority, null for no limit
 * @param token name of the client's token, null if clients need no token
 */
public record StreamRequest(
    String name, Action action, @Nullable Duration timeout, @Nullable String token) {

  /** Maximum TTL: 100 years. */
  public static final long MAX_TTL_SECONDS = 100L * 365 * 24 * 3600;

  /** What a request does. */
  public sealed interface Action {
    /** Returns the data to append, which may be empty. */
    default StreamBody body() {
      return StreamBody.EMPTY;
    }
  }

  /**
   * Creates a stream, or confirms that it exists like this.
   *
   * @param contentType null for that of the fork's source, or else {@code application/octet-stream}
   * @param body without a content type it is plain bytes, which the master parses if the fork's
   *     source is JSON
   * @param ttlSeconds excludes {@code expiresAtMillis}
   * @param expiresAtMillis since 1970 UTC
   */
  public record Create(
      @Nullable String contentType,
      StreamBody body,
      boolean closed,
      @Nullable Long ttlSeconds,
      @Nullable Long expiresAtMillis,
      @Nullable ForkOf fork)
      implements Action {}

  /**
   * Appends to a stream, closes it, or both.
   *
   * @param contentType required with a body, and ignored without one
   * @param seq the {@code Stream-Seq}, or null
   */
  public record Append(
      @Nullable String contentType,
      StreamBody body,
      boolean close,
      @Nullable Producer producer,
      @Nullable String seq)
      implements Action {
    public Append {
      if (body.isEmpty() ? !close : contentType == null) {
        throw new IllegalArgumentException("an append closes, or has a body with a content type");
      }
    }
  }

  /** Deletes a stream. */
  public record Delete() implements Action {}

  /**
   * Where a fork leaves its source.
   *
   * @param offset null for the source's end
   * @param subOffset bytes, or JSON messages, of the append after {@code offset} that the fork has
   */
  public record ForkOf(String source, @Nullable Offset offset, long subOffset) {}

  /** Returns the size of the stored body in bytes. */
  public long size() {
    return action.body().storedBytes();
  }
}
