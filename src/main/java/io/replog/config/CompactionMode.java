package io.replog.config;

/** When the active master begins to compact, by {@code replog.compaction.enabled}. */
public enum CompactionMode {
  /** The setting is absent. A log of plain messages keeps its format and its sequences. */
  WITH_STREAMS,

  /** The setting is {@code true}. */
  AT_ONCE,

  /** The setting is {@code false}. Compaction does not begin, or pauses. */
  OFF
}
