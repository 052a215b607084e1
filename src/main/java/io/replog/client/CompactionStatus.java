package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The state of compaction. Only the active master knows the state, the bytes and what holds it.
 *
 * @param state {@code starting}, {@code on} or {@code paused}
 * @param boundary the first sequence after the kept files
 * @param heldBy why no step is possible; null if nothing holds compaction
 * @param missingFiles kept files that the node still has to fetch or repair
 * @param lostFiles kept files that an operator has given up
 * @param erasedBefore see {@link ErasureStatus}
 * @param erasureWaitsFor null unless an erasure runs
 */
public record CompactionStatus(
    @Nullable String state,
    long boundary,
    long liveBytes,
    long deadBytes,
    @Nullable String heldBy,
    long missingFiles,
    long lostFiles,
    long erasedBefore,
    @Nullable String erasureWaitsFor) {

  /** Returns the status in a view; null if compaction has never been on. */
  public static @Nullable CompactionStatus of(ClusterView view) {
    Json json;
    try {
      json = view.json().isEmpty() ? null : Json.read(view.json()).object("compaction");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return json == null
        ? null
        : new CompactionStatus(
            json.text("state"),
            number(json, "boundary"),
            number(json, "liveBytes"),
            number(json, "deadBytes"),
            json.text("heldBy"),
            number(json, "missingFiles"),
            number(json, "lostFiles"),
            number(json, "erasedBefore"),
            json.text("erasureWaitsFor"));
  }

  private static long number(Json object, String name) {
    return requireNonNullElse(object.number(name), 0L);
  }
}
