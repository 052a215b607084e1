package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The streams under a prefix that have work for a reader, each once, in the order of their turns.
 * It is only a hint: the table decides. A queue that is full takes no names until it is empty, and
 * a scan of the table then fills it again.
 *
 * <p>On the node's thread only, except for a {@link Scan}.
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

  private final ClaimLimits limits;
  private final AtomicLong bytesOfAll;
  private LinkedHashSet<String> names = new LinkedHashSet<>();
  private long bytes;
  private Place lastScanned = new Place(0, "");
  private boolean lacksNames = true;
  private boolean isScanning;

  WorkQueue(ClaimLimits limits, AtomicLong bytesOfAll) {
    this.limits = limits;
    this.bytesOfAll = bytesOfAll;
  }

  int size() {
    return names.size();
  }

  /** Returns whether the table has no work for this queue, apart from leased streams. */
  boolean isDrained() {
    return names.isEmpty() && !lacksNames && !isScanning;
  }

  boolean needsScan() {
    return names.isEmpty() && lacksNames;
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

  /** Gives a stream of the queue the next turn. */
  void moveToFront(String name) {
    if (names.contains(name)) {
      names.addFirst(name);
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

  /** Gives up the names if they take memory for which the queues compete. */
  void shrink() {
    if (bytes > limits.room(0, limits.queueBytes())) {
      clear();
      lacksNames = true;
    }
  }

  /** Begins a scan. The queue takes names again, so it misses no change after the snapshot. */
  Scan beginScan(Set<String> leased) {
    isScanning = true;
    lacksNames = false;
    Place after = lastScanned;
    return new Refill(leased, after, limits.room(bytes, bytesOfAll.get()));
  }

  private final class Refill implements Scan {
    private final Set<String> leased;
    private final Place after;
    private final Comparator<Place> order;
    private final TreeSet<Place> found;
    private @Nullable Place firstLeftOut;
    private long left;

    Refill(Set<String> leased, Place after, long room) {
      this.leased = leased;
      this.after = after;
      this.order =
          Comparator.comparing((Place place) -> SCAN_ORDER.compare(place, after) <= 0)
              .thenComparing(SCAN_ORDER);
      this.found = new TreeSet<>(order);
      this.left = room;
    }

    @Override
    public void visit(StreamRow row) {
      Place place = new Place(row.id(), row.name());
      if ((firstLeftOut == null || order.compare(place, firstLeftOut) < 0)
          && !leased.contains(row.name())) {
        found.add(place);
        left -= bytes(place.name());
      }
      while (left < 0 && found.size() > 1) {
        firstLeftOut = found.removeLast();
        left += bytes(firstLeftOut.name());
      }
    }

    @Override
    public Runnable result() {
      boolean isPartial = firstLeftOut != null;
      Place last = found.isEmpty() ? after : found.getLast();
      List<String> sorted = found.stream().map(Place::name).sorted().toList();
      return () -> {
        isScanning = false;
        lacksNames |= isPartial;
        lastScanned = last;
        sorted.forEach(WorkQueue.this::add);
      };
    }
  }

  private void add(String name) {
    if (names.add(name)) {
      account(bytes(name));
    }
  }

  private void account(long moreBytes) {
    bytes += moreBytes;
    bytesOfAll.addAndGet(moreBytes);
  }

  private static long bytes(String name) {
    return NAME_OVERHEAD_BYTES + 2L * name.length();
  }
}
