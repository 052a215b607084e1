package io.replog.replication.http;

import io.replog.config.Release;
import java.util.function.BiConsumer;

/** The headers with which both ends of a link say which program they run. */
final class LinkHeaders {
  /** The sender's version of replog. Versions before 0.12.0 send none. */
  static final String VERSION = "Replog-Version";

  /**
   * An older secondary names its version only to a master that sends these words. Without them it
   * would refuse the master as too old, and advise the wrong upgrade.
   */
  private static final String FEATURES =
      "archive-state, absence, epoch-clocks, free-space, health, kept-files, read-index,"
          + " subscription";

  private LinkHeaders() {}

  /** Writes this node's headers. */
  static void write(BiConsumer<String, String> headers) {
    headers.accept(VERSION, Release.version());
    headers.accept("Replog-Features", FEATURES);
  }
}
