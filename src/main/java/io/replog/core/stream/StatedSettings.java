package io.replog.core.stream;

import org.jspecify.annotations.Nullable;

/**
 * The settings that an append names. An append changes no setting, so the stream must have them.
 *
 * @param ttlSeconds null if the append names none
 * @param expiresAtMillis null if the append names none
 * @param trimmedWithLog false if the append names no retention
 */
public record StatedSettings(
    @Nullable Long ttlSeconds, @Nullable Long expiresAtMillis, boolean trimmedWithLog, Caps caps) {
  public static final StatedSettings NONE = new StatedSettings(null, null, false, Caps.NONE);

  /** Returns why a stream with these settings must refuse the append, or null. */
  @Nullable String conflictWith(StreamSettings has) {
    if ((ttlSeconds != null && !ttlSeconds.equals(has.ttlSeconds()))
        || (expiresAtMillis != null && !expiresAtMillis.equals(has.expiresAtMillis()))) {
      return "the stream has another Stream-TTL or Stream-Expires-At, and an append does not change"
          + " that; leave the header out, or change the expiry with PUT /v1/lifetimes/NAME";
    }
    if ((trimmedWithLog && !has.trimmedWithLog()) || !caps.isPartOf(has.caps())) {
      return "the stream has other caps or another Replog-Retention, which never change; leave the"
          + " header out";
    }
    return null;
  }
}
