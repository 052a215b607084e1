package io.replog.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The result of a trim.
 *
 * @param heldBy why the log still begins before the requested sequence; null if it does not
 * @param json the unparsed response
 */
public record Trimmed(long firstSequence, @Nullable String heldBy, String json) {

  /** Returns where the archive begins now; null if the response names no archive. */
  public @Nullable Long archiveFirstSequence() {
    try {
      return json.isEmpty() ? null : Json.read(json).number("archiveFirstSequence");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns whether the trim needs further steps of compaction. The master goes on with them while
   * it leads; repeat the call to learn the result.
   */
  public boolean isUnfinished() {
    try {
      return !json.isEmpty() && Boolean.TRUE.equals(Json.read(json).bool("unfinished"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static @Nullable Trimmed of(Json answer, String json) {
    Long first = answer.number("firstSequence");
    return first == null ? null : new Trimmed(first, answer.text("heldBy"), json);
  }
}
