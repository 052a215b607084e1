package io.replog.node.claim;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Which streams are in work, by stream and reader. A lease is reserved while its page is read, and
 * then runs until its deadline, until the position changes, or until the stream is deleted. On the
 * node's thread only, except for the counters.
 */
final class Leases {
  /** Beyond this many free leases, the oldest one forgets its attempts. */
  private static final int MAX_FREE = 20_000;

  private final NodeLoop loop;
  private final Consumer<String> onFree;
  private final Map<String, Map<String, Lease>> byStream = new HashMap<>();
  private final Set<Lease> held = new HashSet<>();

  /** Leases that have ended without progress. They stay for their count of attempts. */
  private final LinkedHashSet<Lease> free = new LinkedHashSet<>();

  final AtomicLong started = new AtomicLong();
  final AtomicLong expired = new AtomicLong();

  /**
   * @param onFree gets the stream of a lease that has ended without a change of the table
   */
  Leases(NodeLoop loop, Consumer<String> onFree) {
    this.loop = loop;
    this.onFree = onFree;
  }

  int size() {
    return held.size();
  }

  boolean isHeld(Lease lease) {
    return held.contains(lease);
  }

  boolean isHeld(String reader, String name) {
    Map<String, Lease> ofStream = byStream.get(name);
    return ofStream != null && held.contains(ofStream.get(reader));
  }

  Set<String> heldBy(String reader) {
    return held.stream()
        .filter(lease -> lease.reader.equals(reader))
        .map(lease -> lease.name)
        .collect(Collectors.toSet());
  }

  /** Holds a stream without a deadline. The reader must not hold it yet. */
  Lease reserve(String reader, StreamRow row) {
    Lease lease = new Lease(reader, row);
    Lease earlier = byStream.computeIfAbsent(row.name(), _ -> new HashMap<>(2)).put(reader, lease);
    if (earlier != null) {
      free.remove(earlier);
      lease.attempt = earlier.attempt;
    }
    held.add(lease);
    return lease;
  }

  void start(Lease lease, Duration length) {
    started.incrementAndGet();
    lease.timer =
        loop.schedule(
            length,
            () -> {
              expired.incrementAndGet();
              lease.attempt++;
              release(lease);
            });
  }

  /** Ends a lease whose page has reached no worker. That counts as no attempt. */
  void giveBack(Lease lease, Duration pause) {
    if (isHeld(lease)) {
      lease.timer.cancel();
      if (pause.isZero()) {
        release(lease);
      } else {
        lease.timer = loop.schedule(pause, () -> release(lease));
      }
    }
  }

  /** Ends the leases that do not fit a stream's new row, which is null after a deletion. */
  void onChange(String name, @Nullable StreamRow row) {
    Map<String, Lease> ofStream = byStream.get(name);
    if (ofStream != null) {
      ofStream.values().stream().filter(lease -> !lease.fits(row)).toList().forEach(this::forget);
    }
  }

  void clear() {
    held.forEach(lease -> lease.timer.cancel());
    held.clear();
    free.clear();
    byStream.clear();
  }

  private void release(Lease lease) {
    held.remove(lease);
    free.add(lease);
    if (free.size() > MAX_FREE) {
      forget(free.getFirst());
    }
    onFree.accept(lease.name);
  }

  private void forget(Lease lease) {
    lease.timer.cancel();
    held.remove(lease);
    free.remove(lease);
    byStream.computeIfPresent(
        lease.name,
        (_, ofStream) -> {
          ofStream.remove(lease.reader);
          return ofStream.isEmpty() ? null : ofStream;
        });
  }

  /** One attempt at the page after a position. */
  static final class Lease {
    int attempt = 1;
    private final Offset position;
    private final String reader;
    private final String name;
    private final int id;
    private NodeLoop.Timer timer = () -> {};

    private Lease(String reader, StreamRow row) {
      this.reader = reader;
      this.name = row.name();
      this.id = row.id();
      this.position = row.position(reader);
    }

    private boolean fits(@Nullable StreamRow row) {
      return row != null
          && !row.gone()
          && row.id() == id
          && row.position(reader).n() == position.n();
    }
  }
}
