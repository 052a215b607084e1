package io.replog.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.LogRecord;
import io.replog.core.stream.StreamEntry;

/**
 * Tells the entries of named streams from messages, for {@code read} and {@code tail}. Only the
 * first entry of a stream's frame has the empty key, so one object must see the entries in order.
 */
final class EntryLabels {
  private static final String PREFIX = "\u001estream ";

  private long frameFirst;
  private long frameEnd;

  /** Returns the message, or the entry of a stream after a label. */
  String textOf(LogRecord entry) {
    String text = entry.message();
    if (StreamEntry.KEY.equals(entry.key())) {
      if (text.isEmpty()) {
        return "[stream] (its text needs the role operate)";
      }
      frameFirst = entry.sequence();
      frameEnd = frameFirst + StreamEntry.frameLength(text.getBytes(UTF_8));
    }
    boolean isOfStream = frameFirst <= entry.sequence() && entry.sequence() < frameEnd;
    return isOfStream && text.startsWith(PREFIX)
        ? "[stream] " + text.substring(PREFIX.length())
        : text;
  }
}
