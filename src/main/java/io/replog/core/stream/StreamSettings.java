package io.replog.core.stream;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What the creator of a stream chose. Only the TTL and the time of expiry can change.
 *
 * @param contentType the value of {@code Content-Type}, with its parameters
 * @param ttlSeconds how long the stream may be idle, or null
 * @param expiresAtMillis the stream's end in milliseconds since 1970 UTC, or null
 * @param trimmedWithLog true if the stream does not hold retention back
 * @param fork where the stream left its source, or null if it is no fork
 */
public record StreamSettings(
    String contentType,
    @Nullable Long ttlSeconds,
    @Nullable Long expiresAtMillis,
    boolean trimmedWithLog,
    @Nullable Fork fork,
    Caps caps) {

  /** Maximum length of a content type in bytes of UTF-8. */
  public static final int MAX_CONTENT_TYPE_BYTES = 256;

  /**
   * The origin of a fork.
   *
   * @param subOffset bytes or JSON messages that the fork took from the append after the offset
   */
  public record Fork(String source, Offset offset, long subOffset) {}

  /** Creates settings without caps. */
  public StreamSettings(
      String contentType,
      @Nullable Long ttlSeconds,
      @Nullable Long expiresAtMillis,
      boolean trimmedWithLog,
      @Nullable Fork fork) {
    this(contentType, ttlSeconds, expiresAtMillis, trimmedWithLog, fork, Caps.NONE);
  }

  /** Returns the settings of a stream that is no fork and never expires. */
  public static StreamSettings of(String contentType) {
    return new StreamSettings(contentType, null, null, false, null);
  }

  /** Returns these settings with another TTL and another time of expiry. */
  StreamSettings withLifetime(@Nullable Long newTtlSeconds, @Nullable Long newExpiresAtMillis) {
    return new StreamSettings(
        contentType, newTtlSeconds, newExpiresAtMillis, trimmedWithLog, fork, caps);
  }

  /**
   * Returns the content type, if a stream may have it.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static String checkContentType(String contentType) {
    return Utf8.checkLength("Content-Type", contentType, MAX_CONTENT_TYPE_BYTES);
  }

  /** Returns the part by which content types are compared: no parameters, and in lower case. */
  public static String mediaType(String contentType) {
    int end = contentType.indexOf(';');
    return (end < 0 ? contentType : contentType.substring(0, end)).strip().toLowerCase(Locale.ROOT);
  }

  /** Returns whether a stream of this content type consists of JSON messages. */
  public static boolean isJson(String contentType) {
    return mediaType(contentType).equals("application/json");
  }
}
