package io.replog.node.api;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What has made no progress for {@link #LIMIT}, as the active master knows it. Immutable.
 *
 * @param appends null unless an append has waited that long
 * @param secondariesMs for each secondary that lacks entries, and has stored none for that long:
 *     the milliseconds since its last progress
 */
public record Stalls(@Nullable Appends appends, Map<String, Long> secondariesMs) {
  public static final Duration LIMIT = Duration.ofSeconds(30);
  public static final Stalls NONE = new Stalls(null, Map.of());

  /**
   * The appends that have waited for longer than {@link #LIMIT}.
   *
   * @param awaited the nodes that lack the copy which the oldest of these appends wants; empty if
   *     it waits for signatures
   */
  public record Appends(int count, long longestMs, List<String> awaited) {}
}
