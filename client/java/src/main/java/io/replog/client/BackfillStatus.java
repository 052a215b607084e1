package io.replog.client;

import org.jspecify.annotations.Nullable;

/**
 * The kept files that a master still fetches from the secondaries.
 *
 * @param hasSource whether a secondary that answers has all kept files
 * @param awaitedBy what cannot go on before the master has them, as a text for users; or null
 */
public record BackfillStatus(long bytes, boolean hasSource, @Nullable String awaitedBy) {
  static BackfillStatus of(Json json) {
    return new BackfillStatus(
        json.number("bytes", 0), json.isTrue("hasSource"), json.text("awaitedBy"));
  }
}
