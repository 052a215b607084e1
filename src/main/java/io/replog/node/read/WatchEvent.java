package io.replog.node.read;

import io.replog.core.stream.StreamSummary;

/** What a {@link PrefixWatch} tells its client. */
public sealed interface WatchEvent {
  /** The state of a stream that exists. */
  record Present(StreamSummary stream) implements WatchEvent {}

  /** No stream has this name any more. */
  record Deleted(String name) implements WatchEvent {}

  /** The watch has named every stream that existed when it began, and that still exists. */
  record Synced() implements WatchEvent {}

  /** Returns about how much memory this event takes, in a journal or in a response. */
  default int bytes() {
    int characters =
        switch (this) {
          case Present(StreamSummary stream) ->
              stream.name().length() + stream.settings().contentType().length();
          case Deleted(String name) -> name.length();
          case Synced() -> 0;
        };
    return 400 + 2 * characters;
  }
}
