package io.replog.storage.log;

import io.replog.core.FrameHeader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first entry whose timestamp is not before a time, for {@link SegmentedLog#firstSince}.
 *
 * <p>Timestamps never decrease within an epoch, but may between two epochs. So this binary search
 * skips a range only if the range lies in one epoch and ends before the time. It reads no frame
 * twice, and at most log2(entries) frames for each epoch.
 */
record TimeSearch(LogReader reader, LogView view, long millis) {
  /** Returns the entry's sequence; the one after the log's end if all entries are older. */
  long first() throws IOException {
    if (view.last() < view.first()) {
      return view.first();
    }
    FrameHeader oldest = headerAt(view.first());
    FrameHeader found =
        oldest.timestamp() >= millis ? oldest : firstAfter(oldest, headerAt(view.last()));
    return found == null ? view.last() + 1 : found.firstSequence();
  }

  /** Searches after the frame {@code low}, which is too old, up to and including {@code high}. */
  private @Nullable FrameHeader firstAfter(FrameHeader low, FrameHeader high) throws IOException {
    boolean areAdjacent = high.firstSequence() <= low.lastSequence() + 1;
    if (high.timestamp() < millis && (areAdjacent || low.epoch() == high.epoch())) {
      return null;
    }
    if (areAdjacent) {
      return high;
    }
    FrameHeader middle = headerAt((low.lastSequence() + high.firstSequence()) >>> 1);
    FrameHeader found = firstAfter(low, middle);
    return found == null ? firstAfter(middle, high) : found;
  }

  private FrameHeader headerAt(long sequence) throws IOException {
    FrameHeader header = reader.findHeader(sequence).orElse(null);
    if (header == null) {
      // the log was truncated or trimmed, so the reader repeats the search with a new view
      throw new IOException("entry " + sequence + " has left the log during a search");
    }
    return header;
  }
}
