package io.replog.node.claim;

import static java.util.Objects.requireNonNull;

import io.replog.core.stream.StreamRow;
import io.replog.node.claim.Cutoff.Work;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The streams under a prefix that have work for a reader, each once, in the order of their turns.
 * The group with the fewest running jobs comes first. Equal groups take turns, and so do the
 * streams of a group. A group is the part of a name after the prefix, up to the next slash; names
 * without such a slash form one group.
 *
 * <p>The queue is only a hint: the table decides. When it is full, the largest group gives up its
 * last names. Such a group takes no names until it is empty, and a scan of the table then fills it
 * again.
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

  /** The set of a group, and its entry in a map. */
  private static final int GROUP_OVERHEAD_BYTES = 256;

  private record Place(int id, String name) {}

  private final String prefix;
  private final ClaimLimits limits;
  private final AtomicLong bytesOfAll;

  /** No group is empty. */
  private LinkedHashMap<String, LinkedHashSet<String>> groups = new LinkedHashMap<>();

  /** The groups of which the table has more streams with work than the queue. */
  private final Set<String> lacking = new HashSet<>();

  /** For each group that has any, the number of jobs that run or are about to. */
  private final Map<String, Integer> running = new HashMap<>();

  /** The group that was the largest when it last got a name. */
  private String largest = "";

  /** Whether any group may lack names. The queue then takes none until it is empty. */
  private boolean lacksNames = true;

  private boolean hasEmptyLackingGroup;
  private int size;
  private long bytes;
  private int takenSinceScan;
  private Place lastScanned = new Place(0, "");
  private boolean isScanning;

  WorkQueue(String prefix, ClaimLimits limits, AtomicLong bytesOfAll) {
    this.prefix = prefix;
    this.limits = limits;
    this.bytesOfAll = bytesOfAll;
  }

  int size() {
    return size;
  }

  /** Returns whether the table has no work for this queue, apart from leased streams. */
  boolean isDrained() {
    return size == 0 && !needsScan() && !isScanning;
  }

  /**
   * Beside other groups, an empty one waits until the queue has served enough to pay for a scan.
   */
  boolean needsScan() {
    return (size == 0 && lacksNames) || (hasEmptyLackingGroup && takenSinceScan >= size / 8);
  }

  /** Adds a stream at the back of its group, unless it has a place already. */
  void offer(String name) {
    String group = groupOf(name);
    Set<String> names = groups.get(group);
    if (lacksNames || lacking.contains(group) || (names != null && names.contains(name))) {
      return;
    }
    int own = names == null ? 0 : names.size();
    if (bytes(name) <= limits.room(bytes, bytesOfAll.get())
        || (own == 0 && groups.size() < limits.groups())) {
      add(name);
    } else if (own > 0 && groups.containsKey(largest) && groups.get(largest).size() > own + 1) {
      remove(groups.get(largest).getLast());
      noteLack(largest);
      add(name);
    } else {
      noteLack(group);
    }
  }

  /** Counts a job that begins (1) or ends (-1) in a stream. */
  void countRunning(String name, int change) {
    running.merge(groupOf(name), change, (jobs, _) -> jobs + change == 0 ? null : jobs + change);
  }

  /** Gives a stream of the queue the next turn. */
  void moveToFront(String name) {
    String group = groupOf(name);
    LinkedHashSet<String> names = groups.get(group);
    if (names != null && names.contains(name)) {
      names.addFirst(name);
      groups.putFirst(group, names);
    }
  }

  String takeFirst() {
    String group = leastBusyGroup();
    LinkedHashSet<String> names = requireNonNull(groups.get(group));
    groups.putLast(group, names);
    String name = names.getFirst();
    remove(name);
    takenSinceScan++;
    return name;
  }

  void remove(String name) {
    String group = groupOf(name);
    Set<String> names = groups.get(group);
    if (names == null || !names.remove(name)) {
      return;
    }
    size--;
    account(-bytes(name));
    if (names.isEmpty()) {
      groups.remove(group);
      account(-bytesOfGroup(group));
      hasEmptyLackingGroup |= lacking.contains(group);
    }
    if (size == 0) {
      groups = new LinkedHashMap<>(); // a map never shrinks
    }
  }

  /** Gives up all names, which the next scan finds again. */
  void clear() {
    groups = new LinkedHashMap<>();
    size = 0;
    account(-bytes);
    lacksNames = true;
  }

  /** Gives up the names if they take memory for which the queues compete. */
  void shrink() {
    if (bytes > limits.room(0, limits.queueBytes())) {
      clear();
    }
  }

  /**
   * Begins a scan for the groups that the queue does not have. It takes their names again, so it
   * misses no change after the snapshot.
   */
  Scan beginScan(Set<String> leased) {
    isScanning = true;
    lacksNames &= size > 0;
    lacking.retainAll(groups.keySet());
    hasEmptyLackingGroup = false;
    takenSinceScan = 0;
    return new Refill(
        leased, Set.copyOf(groups.keySet()), lastScanned, limits.room(bytes, bytesOfAll.get()));
  }

  /** Finds the first streams of each group in the order of scans, in equal shares of the room. */
  private final class Refill implements Scan {
    private final Set<String> leased;
    private final Set<String> queued;
    private final Comparator<Place> order;
    private final Map<String, TreeSet<Place>> found = new HashMap<>();

    /** For each group that does not fit. */
    private final Map<String, Place> firstLeftOut = new HashMap<>();

    /** The groups with the most streams come last. */
    private final TreeSet<String> bySize;

    /** Set if even the first streams of all groups do not fit. */
    private @Nullable Place firstOfAllLeftOut;

    private long left;

    Refill(Set<String> leased, Set<String> queued, Place after, long room) {
      this.leased = leased;
      this.queued = queued;
      this.order =
          Comparator.comparing((Place place) -> SCAN_ORDER.compare(place, after) <= 0)
              .thenComparing(SCAN_ORDER);
      this.bySize =
          new TreeSet<>(
              Comparator.comparingInt((String group) -> placesOf(group).size())
                  .thenComparing(group -> placesOf(group).getLast(), order));
      this.left = room;
    }

    @Override
    public void visit(StreamRow row, Work work) {
      Place place = new Place(row.id(), row.name());
      String group = groupOf(row.name());
      if (work != Work.DUE
          || leased.contains(row.name())
          || queued.contains(group)
          || !isBefore(place, firstLeftOut.get(group))
          || !isBefore(place, firstOfAllLeftOut)) {
        return;
      }
      if (found.containsKey(group)) {
        bySize.remove(group);
      } else {
        found.put(group, new TreeSet<>(order));
        left -= bytesOfGroup(group);
      }
      placesOf(group).add(place);
      bySize.add(group);
      left -= bytes(place.name());
      while (left < 0
          && (placesOf(bySize.getLast()).size() > 1
              || found.size() > Math.max(1, limits.groups()))) {
        leaveOutLast(bySize.removeLast());
      }
    }

    @Override
    public Runnable result() {
      Place last =
          found.entrySet().stream()
              .filter(
                  group -> firstOfAllLeftOut == null && firstLeftOut.containsKey(group.getKey()))
              .map(group -> group.getValue().getLast())
              .min(order)
              .or(() -> found.values().stream().map(TreeSet::getLast).max(order))
              .orElse(null);
      List<String> sorted =
          found.values().stream().flatMap(Set::stream).map(Place::name).sorted().toList();
      return () -> {
        isScanning = false;
        sorted.forEach(WorkQueue.this::add);
        lacksNames |= firstOfAllLeftOut != null;
        firstLeftOut.keySet().forEach(WorkQueue.this::noteLack);
        lastScanned = last == null ? lastScanned : last;
      };
    }

    private void leaveOutLast(String group) {
      Place place = placesOf(group).removeLast();
      left += bytes(place.name());
      if (placesOf(group).isEmpty()) {
        found.remove(group);
        firstLeftOut.remove(group);
        left += bytesOfGroup(group);
        firstOfAllLeftOut = isBefore(place, firstOfAllLeftOut) ? place : firstOfAllLeftOut;
      } else {
        firstLeftOut.put(group, place);
        bySize.add(group);
      }
    }

    private NavigableSet<Place> placesOf(String group) {
      return requireNonNull(found.get(group));
    }

    private boolean isBefore(Place place, @Nullable Place limit) {
      return limit == null || order.compare(place, limit) < 0;
    }
  }

  /** Looks at no more groups than have a running job, and one. */
  private String leastBusyGroup() {
    String least = "";
    int fewest = Integer.MAX_VALUE;
    for (var next = groups.keySet().iterator(); fewest > 0 && next.hasNext(); ) {
      String group = next.next();
      int jobs = running.getOrDefault(group, 0);
      if (jobs < fewest) {
        least = group;
        fewest = jobs;
      }
    }
    return least;
  }

  private void noteLack(String group) {
    if (groups.containsKey(group) && lacking.size() < limits.groups()) {
      lacking.add(group);
    } else if (!lacking.contains(group)) {
      lacksNames = true;
    }
  }

  private void add(String name) {
    String group = groupOf(name);
    Set<String> names = groups.computeIfAbsent(group, _ -> new LinkedHashSet<>());
    if (names.add(name)) {
      size++;
      account(bytes(name) + (names.size() == 1 ? bytesOfGroup(group) : 0));
      Set<String> most = groups.get(largest);
      largest = most == null || names.size() > most.size() ? group : largest;
    }
  }

  /** Returns the name up to the slash that ends its group, or an empty text. */
  private String groupOf(String name) {
    return name.substring(0, name.indexOf('/', prefix.length()) + 1);
  }

  private void account(long moreBytes) {
    bytes += moreBytes;
    bytesOfAll.addAndGet(moreBytes);
  }

  private static long bytes(String name) {
    return NAME_OVERHEAD_BYTES + 2L * name.length();
  }

  private static long bytesOfGroup(String group) {
    return group.isEmpty() ? 0 : GROUP_OVERHEAD_BYTES + 2L * group.length();
  }
}
