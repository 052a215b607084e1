package io.replog.client;

/**
 * What a {@link LogReader} leaves out.
 *
 * @param show {@code entries} or {@code messages}
 */
record ReadFilter(boolean isSparse, String show) {
  static final ReadFilter MESSAGES = new ReadFilter(false, "messages");

  /** Returns the parameters, each with an ampersand in front. */
  String parameters() {
    return (isSparse ? "&sparse=true" : "") + "&show=" + show;
  }
}
