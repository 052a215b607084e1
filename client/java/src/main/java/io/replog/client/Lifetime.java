package io.replog.client;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * When a stream expires. At most one component is set.
 *
 * @param ttl the stream is deleted when nobody has used it for this long. Rounded up to seconds
 * @param expiresAt the stream is deleted at this time. Rounded down to milliseconds
 */
public record Lifetime(@Nullable Duration ttl, @Nullable Instant expiresAt) {
  /** The stream stays until somebody deletes it. */
  public static final Lifetime UNLIMITED = new Lifetime(null, null);

  public Lifetime {
    if (ttl != null && expiresAt != null) {
      throw new IllegalArgumentException("a lifetime has a TTL or a time of expiry, not both");
    }
    if (ttl != null && ttl.isNegative()) {
      throw new IllegalArgumentException("the TTL " + ttl + " is negative");
    }
    ttl =
        ttl == null
            ? null
            : Times.check(ttl, "a TTL").plusNanos(999_999_999).truncatedTo(ChronoUnit.SECONDS);
    expiresAt = expiresAt == null ? null : expiresAt.truncatedTo(ChronoUnit.MILLIS);
  }

  public static Lifetime ofTtl(Duration ttl) {
    return new Lifetime(Objects.requireNonNull(ttl, "ttl"), null);
  }

  public static Lifetime until(Instant time) {
    return new Lifetime(null, Objects.requireNonNull(time, "time"));
  }

  /** Converts the values of a response. */
  static Lifetime of(@Nullable Long ttlSeconds, @Nullable String expiresAt) {
    return new Lifetime(
        ttlSeconds == null ? null : Duration.ofSeconds(ttlSeconds),
        expiresAt == null ? null : Instant.parse(expiresAt));
  }
}
