package io.replog.node.claim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.node.claim.Lease.State;
import io.replog.node.local.NodeLoop;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which streams are in work, by stream and reader. A lease is reserved while its page is read, and
 * then runs until its deadline, until its worker ends it, until the position changes, or until the
 * stream is deleted. On the node's thread only, except for the counters.
 */
final class Leases {
  /** Beyond this many ended leases, the oldest one forgets its attempts and its pause. */
  private static final int MAX_ENDED = 20_000;

  private static final int ERROR_BYTES = 1024;

  /** While all errors together are longer than this, a new one gets a tenth of its bytes. */
  private static final int MAX_ERROR_CHARS = 2 << 20;

  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);
  private static final String EXPIRED = "the lease has ended without a result from its worker";

  private final NodeLoop loop;
  private final Consumer<Lease> onChange;
  private final Map<String, Map<String, Lease>> byStream = new HashMap<>();

  /** Reserved or running. A pause takes no place here, so failing streams stop no others. */
  private final Set<Lease> held = new LinkedHashSet<>();

  /** Paused or free. They stay for their attempts, their error and their isolation. */
  private final LinkedHashSet<Lease> ended = new LinkedHashSet<>();

  /** The ids of earlier masters that this one has adopted, so that none begins a second time. */
  private final LinkedHashSet<LeaseId> adopted = new LinkedHashSet<>();

  private long errorChars;

  final AtomicLong started = new AtomicLong();
  final AtomicLong expired = new AtomicLong();

  /**
   * Creates the empty set.
   *
   * @param onChange gets each lease whose state has changed
   */
  Leases(NodeLoop loop, Consumer<Lease> onChange) {
    this.loop = loop;
    this.onChange = onChange;
  }

  /** Returns the number of reserved and running leases. */
  int size() {
    return held.size();
  }

  Stream<Lease> all() {
    return Stream.concat(ended.stream(), held.stream());
  }

  @Nullable Lease find(String reader, String name) {
    Map<String, Lease> ofStream = byStream.get(name);
    return ofStream == null ? null : ofStream.get(reader);
  }

  /** Returns the lease with this id, unless it has ended. */
  @Nullable Lease running(String reader, String name, String id) {
    Lease lease = find(reader, name);
    return lease != null && lease.state == State.RUNNING && lease.hasId(id) ? lease : null;
  }

  boolean isHeld(Lease lease) {
    return held.contains(lease);
  }

  /** Returns whether a lease or a pause keeps the reader's claims from a stream. */
  boolean isHeld(String reader, String name) {
    Lease lease = find(reader, name);
    return lease != null && lease.blocksClaims();
  }

  /** Holds a stream without a deadline. No worker of the reader may have it. */
  Lease reserve(String reader, StreamRow row) {
    Lease lease = new Lease(reader, row, loop.nanoTime());
    Lease earlier = find(reader, row.name());
    if (earlier != null) {
      lease.failures = earlier.failures;
      lease.failedAloneUntil = earlier.failedAloneUntil;
      lease.firstNanos = earlier.firstNanos;
      lease.isGone = earlier.isGone;
      lease.isolatedUntil = earlier.isolatedUntil;
      setError(lease, earlier.error);
      retire(earlier);
    }
    add(lease, State.RESERVED);
    return lease;
  }

  LeaseId start(Lease lease, long epoch, Claim.Extent page, Duration length) {
    Offset next = page.next();
    lease.isGone = page.isGone();
    lease.isSingle = lease.isIsolated();
    LeaseId id =
        new LeaseId(
            epoch,
            started.incrementAndGet(),
            LeaseId.reading(lease.reader, lease.streamId),
            lease.from,
            next == null ? lease.from : next.n(),
            length.toMillis(),
            lease.failures + 1);
    run(lease, id);
    return id;
  }

  /** Returns whether the lease of an earlier master could go on here. */
  boolean mayAdopt(String reader, StreamRow row, LeaseId id) {
    Lease other = find(reader, row.name());
    return id.fits(reader, row)
        && !adopted.contains(id)
        && (other == null || other.state == State.FREE || other.state == State.RESERVED);
  }

  /** Continues the lease of an earlier master. A claim that still reads this page takes another. */
  Lease adopt(String reader, StreamRow row, LeaseId id) {
    adopted.add(id);
    if (adopted.size() > MAX_ENDED) {
      adopted.removeFirst();
    }
    Lease lease = reserve(reader, row);
    lease.failures = Math.max(lease.failures, id.attempt() - 1);
    run(lease, id);
    return lease;
  }

  /** Starts the time of a lease again, unless it has ended. */
  void renew(String reader, String name, String id) {
    Lease lease = running(reader, name, id);
    if (lease != null) {
      run(lease, requireNonNull(lease.id));
    }
  }

  /** Ends a lease that counts as no attempt. */
  void giveBack(Lease lease, Duration pause) {
    if (isHeld(lease)) {
      end(lease, pause);
    }
  }

  void fail(Lease lease, String error, @Nullable Duration pause) {
    long doubled = FIRST_PAUSE.toMillis() << Math.min(lease.failures, 20);
    countFailure(lease, error);
    end(
        lease,
        pause == null ? Duration.ofMillis(Math.min(doubled, LONGEST_PAUSE.toMillis())) : pause);
  }

  void endPause(String reader, String name) {
    Lease lease = find(reader, name);
    if (lease != null && lease.state == State.PAUSED) {
      move(lease, State.FREE);
    }
  }

  /** Ends the leases that do not fit a stream's new row, which is null after a deletion. */
  void onChange(String name, @Nullable StreamRow row) {
    Map<String, Lease> ofStream = byStream.get(name);
    if (ofStream == null) {
      return;
    }
    for (Lease lease : List.copyOf(ofStream.values())) {
      if (row == null || row.gone() || row.id() != lease.streamId) {
        forget(lease);
      } else if (row.position(lease.reader).n() != lease.from) {
        forget(lease);
        Lease next = new Lease(lease.reader, row, loop.nanoTime());
        next.isolatedUntil = lease.isolatedUntil;
        if (next.from > lease.from && next.isIsolated()) { // a reset ends the isolation
          add(next, State.FREE);
        }
      }
    }
  }

  void clear() {
    all().toList().forEach(this::retire);
    adopted.clear();
  }

  private void run(Lease lease, LeaseId id) {
    lease.id = id;
    move(lease, State.RUNNING);
    lease.timer =
        loop.schedule(
            Duration.ofMillis(id.millis()),
            () -> {
              expired.incrementAndGet();
              countFailure(lease, EXPIRED);
              end(lease, Duration.ZERO);
            });
  }

  private void countFailure(Lease lease, String error) {
    long to = requireNonNull(lease.id).to();
    lease.failures++;
    lease.failedAloneUntil = lease.isSingle || to == lease.pageFrom + 1 ? to : 0;
    lease.isolatedUntil = Math.max(lease.isolatedUntil, to);
    setError(lease, cut(error, errorChars < MAX_ERROR_CHARS ? ERROR_BYTES : ERROR_BYTES / 10));
  }

  private void setError(Lease lease, String error) {
    errorChars += error.length() - lease.error.length();
    lease.error = error;
  }

  /** Cuts between two characters, and replaces half a surrogate pair. */
  private static String cut(String text, int maxBytes) {
    ByteBuffer utf8 = ByteBuffer.allocate(maxBytes);
    var _ =
        UTF_8
            .newEncoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .encode(CharBuffer.wrap(text), utf8, true);
    return UTF_8.decode(utf8.flip()).toString();
  }

  private void end(Lease lease, Duration pause) {
    if (pause.isZero()) {
      move(lease, State.FREE);
    } else {
      lease.pauseEndNanos = loop.nanoTime() + pause.toNanos();
      move(lease, State.PAUSED);
      lease.timer = loop.schedule(pause, () -> move(lease, State.FREE));
    }
  }

  private void add(Lease lease, State state) {
    byStream.computeIfAbsent(lease.name, _ -> new HashMap<>(2)).put(lease.reader, lease);
    move(lease, state);
  }

  private void move(Lease lease, State state) {
    lease.timer.cancel();
    lease.state = state;
    boolean isHeld = state == State.RESERVED || state == State.RUNNING;
    (isHeld ? ended : held).remove(lease);
    (isHeld ? held : ended).add(lease);
    if (ended.size() > MAX_ENDED) {
      forget(ended.getFirst());
    }
    onChange.accept(lease);
  }

  private void forget(Lease lease) {
    retire(lease);
    onChange.accept(lease);
  }

  private void retire(Lease lease) {
    lease.timer.cancel();
    lease.state = State.FORGOTTEN;
    setError(lease, "");
    held.remove(lease);
    ended.remove(lease);
    byStream.computeIfPresent(
        lease.name,
        (_, ofStream) -> {
          ofStream.remove(lease.reader);
          return ofStream.isEmpty() ? null : ofStream;
        });
  }
}
