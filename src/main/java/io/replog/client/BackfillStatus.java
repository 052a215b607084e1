package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import org.jspecify.annotations.Nullable;

/**
 * The kept files that a master still fetches from the secondaries.
 *
 * @param hasSource whether a secondary that answers has all kept files
 * @param awaitedBy what cannot go on before the master has them, as a text for users; or null
 */
public record BackfillStatus(long bytes, boolean hasSource, @Nullable String awaitedBy) {
  /** Returns the status in a view; null unless that node runs a backfill. */
  public static @Nullable BackfillStatus of(ClusterView view) {
    Json compaction = view.member("compaction");
    Json backfill = compaction == null ? null : compaction.object("backfill");
    return backfill == null
        ? null
        : new BackfillStatus(
            requireNonNullElse(backfill.number("bytes"), 0L),
            Boolean.TRUE.equals(backfill.bool("hasSource")),
            backfill.text("awaitedBy"));
  }
}
