package io.replog.history;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A search of the log, which may have to pass any number of stream entries. Each step reads about
 * one buffer, and keeps none, so the caller can let other readers take turns.
 */
@FunctionalInterface
public interface Search {
  /**
   * Takes one step. Blocks.
   *
   * @param reach what this thread may read; {@link Reach#SHORT} in the first step
   * @return what the next step has to read; null when the search has ended
   */
  @Nullable Reach step(Reach reach) throws IOException;
}
