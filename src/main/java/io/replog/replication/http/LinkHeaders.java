package io.replog.replication.http;

import io.replog.config.Release;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The headers with which both ends of a link say which program they run. */
final class LinkHeaders {
  /** The sender's version of replog. Version 0.11.0 sends none. */
  static final String VERSION = "Replog-Version";

  static final String FEATURES = "Replog-Features";

  /** Version 0.11.0 sends no message whose feature the peer has not named. */
  private static final List<String> ALL_FEATURES =
      List.of(
          "archive-state",
          "absence",
          "epoch-clocks",
          "free-space",
          "health",
          "kept-files",
          "read-index",
          "subscription");

  private LinkHeaders() {}

  /** Writes this node's headers. */
  static void write(BiConsumer<String, String> headers) {
    headers.accept(VERSION, Release.version());
    headers.accept(FEATURES, String.join(", ", ALL_FEATURES));
  }

  /** Returns whether a peer's lines of {@link #FEATURES} name every feature. */
  static boolean hasAllFeatures(List<String> lines) {
    return Stream.of(String.join(",", lines).split(",", -1))
        .map(String::strip)
        .toList()
        .containsAll(ALL_FEATURES);
  }
}
