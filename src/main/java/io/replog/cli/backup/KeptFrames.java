package io.replog.cli.backup;

import io.replog.core.Entry;
import io.replog.core.stream.Renumbering;
import io.replog.core.stream.StreamEntry;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads an export, and gives its kept appends frames again. An append shares its frame with its
 * parts, as in any log; the other entries of its former frame may be dead.
 */
final class KeptFrames {
  private final ExportedLines lines;
  private final Renumbering numbers;
  private final Deque<Entry> ready = new ArrayDeque<>();

  /**
   * @param numbers learns which entries a compacted log has
   */
  KeptFrames(ExportedLines lines, Renumbering numbers) {
    this.lines = lines;
    this.numbers = numbers;
  }

  /** Returns the next entry, null at the end. */
  @Nullable Entry next() throws IOException {
    List<Entry> frame = new ArrayList<>(1);
    while (ready.isEmpty()) {
      Entry entry = read();
      if (entry == null) {
        return null;
      }
      if (!lines.isBeforeLog() || !StreamEntry.KEY.equals(entry.key())) {
        addFrame(frame);
        ready.add(entry);
      } else {
        frame.add(entry);
        if (!(StreamEntry.decode(entry.sequence(), entry.payload()) instanceof StreamEntry.Part)) {
          addFrame(frame);
        }
      }
    }
    return ready.remove();
  }

  static Entry changed(Entry entry, @Nullable String key, byte[] payload) {
    return new Entry(
        entry.sequence(), entry.epoch(), entry.timestamp(), key, payload, entry.hash());
  }

  private @Nullable Entry read() throws IOException {
    Entry entry = lines.next();
    if (entry == null) {
      entry = lines.lastEntry();
    }
    if (entry != null && lines.isBeforeLog()) {
      numbers.add(entry.sequence());
    } else if (entry != null) {
      numbers.addAllFrom(entry.sequence());
    }
    return entry;
  }

  private void addFrame(List<Entry> frame) {
    for (int i = 0; i < frame.size(); i++) {
      byte[] payload =
          Renumbering.withFrameLength(frame.get(i).payload(), i == 0 ? frame.size() : 1);
      ready.add(changed(frame.get(i), i == 0 ? StreamEntry.KEY : null, payload));
    }
  }
}
