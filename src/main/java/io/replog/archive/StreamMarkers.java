package io.replog.archive;

import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.storage.log.SegmentedLog;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The objects {@code streams/AT-FROM}, which tell a partial restore how far back the streams reach.
 * Each says that from entry AT on, no anchor lies below FROM, and this stays true. A replay from
 * there gives the whole table, and nodes read older appends from the archive. An era has a marker
 * before it has a stream frame, so a log without markers has no streams.
 *
 * <p>An {@link Uploader} writes the markers, on the upload thread.
 */
public final class StreamMarkers {
  private static final String DIRECTORY = "streams/";

  private final EraDirectory directory;
  private final SegmentedLog log;
  private @Nullable Marker known;
  private boolean hasWritten;

  /** From entry {@code at} on, no anchor of a stream lies below {@code from}. */
  public record Marker(long at, long from) {
    private String name() {
      return DIRECTORY + ObjectName.number(at) + "-" + ObjectName.number(from);
    }
  }

  StreamMarkers(EraDirectory directory, SegmentedLog log) {
    this.directory = directory;
    this.log = log;
  }

  /**
   * Returns the oldest entry that the streams may need in a log that ends with {@code last}; empty
   * if the log has never had a stream.
   */
  public static OptionalLong oldestNeeded(ArchivedLog log, long last) {
    // the marker of an ancestor beyond the inherited entries belongs to another history
    return log.parts().stream()
        .flatMapToLong(
            part ->
                list(part.directory()).stream()
                    .mapToLong(one -> one.at <= Math.min(last, part.last()) ? one.from : 1))
        .max();
  }

  /** Returns the keys of the markers that a later one below a sequence has superseded. */
  static Stream<String> superseded(EraDirectory era, long before) {
    return list(era).stream()
        .filter(marker -> marker.at < before)
        .sorted(Comparator.comparingLong(Marker::from).reversed())
        .skip(1)
        .map(marker -> era.key(marker.name()));
  }

  /**
   * @param marker from the master's table; null while that has had no row, or lacks rows
   */
  void update(@Nullable Marker marker) {
    known = marker;
  }

  /** Writes a marker before the first object that needs one, and before each further pack. */
  void beforeUpload(String kind, FrameRun frames) throws DamagedFrameException {
    if (hasWritten ? kind.equals(EraDirectory.PACK) : known != null || hasStreamFrame(frames)) {
      write();
    }
  }

  /** Writes a marker if the log has had streams. */
  void refresh() {
    if (hasWritten || known != null) {
      write();
    }
  }

  private void write() {
    Marker marker = known;
    if (marker == null) {
      // no node trims an anchor, so the local log's start is a safe bound
      long first = log.firstSequence();
      marker = new Marker(log.lastSequence(), first);
    }
    directory.mark(directory.key(marker.name()));
    hasWritten = true;
  }

  private static boolean hasStreamFrame(FrameRun frames) throws DamagedFrameException {
    EntryCursor entry = new EntryCursor();
    entry.reset(frames.bytes());
    while (entry.next()) {
      if (entry.hasKey() && entry.keyLength() == 0) {
        return true;
      }
    }
    return false;
  }

  private static List<Marker> list(EraDirectory era) {
    return era.store().list(era.key(DIRECTORY), "", Integer.MAX_VALUE).stream()
        .filter(name -> name.matches(ObjectName.NUMBER + "-" + ObjectName.NUMBER))
        .map(name -> name.split("-", 2))
        .map(numbers -> new Marker(Long.parseLong(numbers[0]), Long.parseLong(numbers[1])))
        .toList();
  }
}
