package io.replog.client;

/** What {@link ReplogClient#watch} tells its listener. */
public sealed interface StreamChange {
  /**
   * A stream is new to the listener, or has another state than the listener knows.
   *
   * @param stream has no readers
   */
  record Updated(ListedStream stream, Lifetime lifetime, NamedStream.Caps caps)
      implements StreamChange {}

  /** A stream that the listener knows was deleted, or has expired. */
  record Deleted(String name) implements StreamChange {}

  /** The listener has got the first whole list. It gets this once. */
  record Synced() implements StreamChange {}
}
