package io.replog.node.stream;

import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.core.stream.StreamEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rules for an append that imports stream frames from an export. Its key is empty, and its
 * payloads are the entries of whole frames. Each stays a frame of its own.
 */
public final class StreamImport {
  private StreamImport() {}

  /** Tells an admitted import from the stream frames that the master builds itself. */
  public static boolean isImport(AppendRequest request) {
    return request.expectedSequence() != null && StreamEntry.KEY.equals(request.key());
  }

  /** Returns why the master refuses the import, null if it does not. */
  public static @Nullable Refusal check(AppendRequest request, boolean areStreamsEnabled) {
    if (areStreamsEnabled) {
      return new Refusal.BadImport(
          "an import of streams needs replog.streams.enabled=false on the master; otherwise a"
              + " stream could change or expire meanwhile");
    }
    if (request.expectedSequence() == null) {
      return new Refusal.BadImport("an import of streams needs expectedSequence");
    }
    List<byte[]> last = frames(request).getLast();
    int length = StreamEntry.frameLength(last.getFirst());
    return last.size() == length
        ? null
        : new Refusal.BadImport(
            "the last stream frame has %d of its %d entries".formatted(last.size(), length));
  }

  /** Returns the payloads of each frame. The last frame may lack entries. */
  public static List<List<byte[]>> frames(AppendRequest request) {
    List<byte[]> payloads = request.payloads();
    List<List<byte[]>> frames = new ArrayList<>();
    int at = 0;
    while (at < payloads.size()) {
      int length = Math.min(StreamEntry.frameLength(payloads.get(at)), payloads.size() - at);
      frames.add(payloads.subList(at, at + length));
      at += length;
    }
    return frames;
  }
}
