package io.replog.client;

import org.jspecify.annotations.Nullable;

/**
 * What a {@link LogReader} leaves out.
 *
 * @param show {@code entries} or {@code messages}; null: the default of the node
 */
record ReadFilter(boolean isSparse, @Nullable String show) {
  static final ReadFilter NONE = new ReadFilter(false, null);

  /** Returns the parameters, each with an ampersand in front. */
  String parameters() {
    return (isSparse ? "&sparse=true" : "") + (show == null ? "" : "&show=" + show);
  }
}
