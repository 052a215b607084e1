package io.replog.core.stream;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive appends of one stream in the {@link ReadCache}, in one array and in the form of a
 * response: in JSON, a comma precedes each append. Appends are counted as in an {@link Offset}.
 */
final class CachedRun {
  /** A run grows only up to this size, so that growing copies little. */
  static final int MAX_BYTES = 256 << 10;

  /** This object, the headers of its arrays, and its entries in the maps of the cache. */
  private static final int OVERHEAD_BYTES = 256;

  /** The end, the sum and the time of an append. */
  private static final int INDEX_BYTES = 2 * Integer.BYTES + Long.BYTES;

  /** A traceparent, and its entry in the map. */
  private static final int TRACE_BYTES = 160;

  /**
   * The position after {@code n} appends of a stream. The anchor stands for the stream: no other
   * one has it, and every entry that replaces the row changes it.
   */
  record Place(long anchor, int id, long n) implements Comparable<Place> {
    static Place of(StreamRow row, long n) {
      return new Place(row.anchor(), row.id(), n);
    }

    @Override
    public int compareTo(Place other) {
      return anchor != other.anchor
          ? Long.compare(anchor, other.anchor)
          : id != other.id ? Integer.compare(id, other.id) : Long.compare(n, other.n);
    }
  }

  final Place start;

  /** The length of the stream's appends before this run. */
  private final long bytesBefore;

  private final Offset startOffset;

  /** The run is void once the log begins after this sequence. */
  long validUpTo = Long.MAX_VALUE;

  boolean wasRead;

  private final int separator;
  private byte[] data = {};
  private int[] index = {};
  private long[] times = {};
  private int count;

  /** The traceparents by the index of their appends. Null until an append has one. */
  private @Nullable Map<Integer, String> traces;

  CachedRun(StreamRow row, Offset before, long bytesBefore) {
    this.startOffset = before;
    this.bytesBefore = bytesBefore;
    this.start = Place.of(row, before.n());
    this.separator = row.isJson() ? 1 : 0;
  }

  long end() {
    return start.n() + count;
  }

  long memoryBytes() {
    return OVERHEAD_BYTES + data.length + (long) INDEX_BYTES * times.length + traceBytes();
  }

  boolean hasRoomFor(int length) {
    return count == 0 || position(end()) + count * INDEX_BYTES + traceBytes() + length <= MAX_BYTES;
  }

  void add(byte[] append, int sum, Origin origin) {
    int from = position(end());
    int to = from + separator + append.length;
    if (to > data.length) {
      data = Arrays.copyOf(data, Math.max(to, Math.min(2 * data.length, MAX_BYTES)));
    }
    if (2 * count == index.length) {
      index = Arrays.copyOf(index, Math.max(2, 2 * index.length));
      times = Arrays.copyOf(times, index.length / 2);
    }
    Arrays.fill(data, from, from + separator, (byte) ',');
    System.arraycopy(append, 0, data, from + separator, append.length);
    index[2 * count] = to;
    index[2 * count + 1] = sum;
    if (origin.trace() != null) {
      traces = traces == null ? new HashMap<>() : traces;
      traces.put(count, origin.trace());
    }
    times[count++] = origin.timeMillis();
  }

  /** Frees the room for further appends. */
  void shrink() {
    data = Arrays.copyOf(data, position(end()));
    index = Arrays.copyOf(index, 2 * count);
    times = Arrays.copyOf(times, count);
  }

  /** Returns the time of append {@code n}, which this run has. */
  private long timeMillis(long n) {
    return times[within(n) - 1];
  }

  /** Returns the time and the trace of append {@code n}, which this run has. */
  Origin origin(long n) {
    return new Origin(timeMillis(n), traces == null ? null : traces.get(within(n) - 1));
  }

  private long traceBytes() {
    return traces == null ? 0 : (long) TRACE_BYTES * traces.size();
  }

  Offset offset(long n) {
    return n == start.n() ? startOffset : new Offset(n, index[2 * (int) (n - start.n()) - 1]);
  }

  /** Returns the length of this run's appends between two positions, without commas. */
  long length(long from, long to) {
    return position(to) - position(from) - separator * (long) (within(to) - within(from));
  }

  /** Returns the length of all appends of the stream before a position within this run. */
  long bytesUpTo(long n) {
    return bytesBefore + length(start.n(), n);
  }

  /** Copies this run's appends between two positions, and returns where they end in the body. */
  int copy(long from, long to, byte[] body, int at) {
    int length = position(to) - position(from);
    System.arraycopy(data, position(from), body, at, length);
    return at + length;
  }

  /** Adds an item for each append that {@link #copy} puts into a body with the same arguments. */
  void itemize(long from, long to, int at, List<Page.Item> items) {
    int shift = at + separator - position(from);
    for (long n = Math.max(from, start.n()); n < Math.min(to, end()); n++) {
      items.add(
          new Page.Item(
              offset(n + 1), timeMillis(n + 1), position(n) + shift, (int) length(n, n + 1)));
    }
  }

  private int position(long n) {
    int appends = within(n);
    return appends == 0 ? 0 : index[2 * appends - 2];
  }

  private int within(long n) {
    return Math.clamp(n - start.n(), 0, count);
  }
}
