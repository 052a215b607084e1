package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The streams under a prefix that have work for a reader, each once, in the order of their turns.
 * It is only a hint: the table decides. A queue that is full takes no names until it is empty, and
 * a scan of the table then fills it again.
 *
 * <p>On the node's thread only, except for {@link #size} and the task of a scan.
 */
final class WorkQueue {
  /**
   * Each scan continues after the previous one, and wraps around. Scans follow the random ids: in
   * the order of names, a steady supply of ascending names would starve all other streams.
   */
  private static final Comparator<Place> SCAN_ORDER =
      Comparator.comparingInt(Place::id).thenComparing(Place::name);

  /** A string with its array and its entry in a set. */
  private static final int NAME_OVERHEAD_BYTES = 96;

  private record Place(int id, String name) {}

  private final String reader;
  private final String prefix;
  private final ClaimLimits limits;
  private final AtomicLong bytesOfAll;
  private LinkedHashSet<String> names = new LinkedHashSet<>();
  private volatile int size;
  private long bytes;
  private Place lastScanned = new Place(0, "");
  private boolean lacksNames = true;
  private boolean isScanning;

  WorkQueue(String reader, String prefix, ClaimLimits limits, AtomicLong bytesOfAll) {
    this.reader = reader;
    this.prefix = prefix;
    this.limits = limits;
    this.bytesOfAll = bytesOfAll;
  }

  int size() {
    return size;
  }

  /** Returns whether the table has no work for this queue, apart from leased streams. */
  boolean isDrained() {
    return names.isEmpty() && !lacksNames && !isScanning;
  }

  boolean needsScan() {
    return names.isEmpty() && lacksNames;
  }

  boolean hasWork(StreamRow row) {
    return row.name().startsWith(prefix) && !row.gone() && row.end().n() > row.position(reader).n();
  }

  /** Adds a stream at the back, unless it has a place already. */
  void offer(String name) {
    if (!lacksNames && !names.contains(name)) {
      lacksNames = bytes(name) > limits.room(bytes, bytesOfAll.get());
      if (!lacksNames) {
        add(name);
      }
    }
  }

  String takeFirst() {
    String name = names.getFirst();
    remove(name);
    return name;
  }

  void remove(String name) {
    if (names.remove(name)) {
      account(-bytes(name));
      if (names.isEmpty()) {
        clear();
      }
    }
  }

  void clear() {
    names = new LinkedHashSet<>(); // a set never shrinks
    account(-bytes);
  }

  /**
   * Begins a scan. The queue takes names again, so it misses no change after the snapshot.
   *
   * @return the task for another thread. Its result ends the scan, on the node's thread
   */
  Supplier<Runnable> beginScan(StreamTable.Snapshot table, Set<String> leased) {
    isScanning = true;
    lacksNames = false;
    Place after = lastScanned;
    long room = limits.room(bytes, bytesOfAll.get());
    return () ->
        scan(
            table.rows().filter(row -> hasWork(row) && !leased.contains(row.name())).iterator(),
            after,
            room);
  }

  private Runnable scan(Iterator<StreamRow> rows, Place after, long room) {
    Comparator<Place> order =
        Comparator.comparing((Place place) -> SCAN_ORDER.compare(place, after) <= 0)
            .thenComparing(SCAN_ORDER);
    TreeSet<Place> found = new TreeSet<>(order);
    Place firstLeftOut = null;
    long left = room;
    while (rows.hasNext()) {
      StreamRow row = rows.next();
      Place place = new Place(row.id(), row.name());
      if (firstLeftOut == null || order.compare(place, firstLeftOut) < 0) {
        found.add(place);
        left -= bytes(place.name());
      }
      while (left < 0 && found.size() > 1) {
        firstLeftOut = found.removeLast();
        left += bytes(firstLeftOut.name());
      }
    }
    boolean isPartial = firstLeftOut != null;
    Place last = found.isEmpty() ? after : found.getLast();
    List<String> sorted = found.stream().map(Place::name).sorted().toList();
    return () -> {
      isScanning = false;
      lacksNames |= isPartial;
      lastScanned = last;
      sorted.forEach(this::add);
    };
  }

  private void add(String name) {
    if (names.add(name)) {
      account(bytes(name));
    }
  }

  private void account(long moreBytes) {
    bytes += moreBytes;
    bytesOfAll.addAndGet(moreBytes);
    size = names.size();
  }

  private static long bytes(String name) {
    return NAME_OVERHEAD_BYTES + 2L * name.length();
  }
}
