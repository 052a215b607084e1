package io.replog.node.claim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.replog.core.stream.JobState;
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
  /** Beyond this many ended leases, the oldest one forgets its error, and what the log lacks. */
  private static final int MAX_ENDED = 20_000;

  private static final int ERROR_BYTES = 1024;

  /** While all errors together are longer than this, a new one gets a tenth of its bytes. */
  private static final int MAX_ERROR_CHARS = 2 << 20;

  private final NodeLoop loop;
  private final Consumer<Lease> onChange;
  private final Consumer<Lease> onExpiry;
  private final Map<String, Map<String, Lease>> byStream = new HashMap<>();

  /**
   * Reserved, running or storing. A pause takes no place here, so failing streams stop no others.
   */
  private final Set<Lease> held = new LinkedHashSet<>();

  /** Paused or free. They stay for their error and their isolation. */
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
   * @param onExpiry must end each lease that has run out
   */
  Leases(NodeLoop loop, Consumer<Lease> onChange, Consumer<Lease> onExpiry) {
    this.onExpiry = onExpiry;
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

  /** Returns the state of a job, with what the log has had no room for. */
  JobState job(String reader, StreamRow row) {
    Lease lease = find(reader, row.name());
    return lease == null ? row.job(reader) : lease.job;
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

  /**
   * Returns whether a worker of any reader has a stream, is about to get it, or has failed at it.
   * The log may have had no room for that failure.
   */
  boolean isLeased(String name) {
    return byStream.getOrDefault(name, Map.of()).values().stream()
        .anyMatch(lease -> held.contains(lease) || lease.job.isInWork());
  }

  /** Holds a stream without a deadline. No worker of the reader may have it. */
  Lease reserve(String reader, StreamRow row) {
    Lease lease = new Lease(reader, row, loop.nanoTime());
    Lease earlier = find(reader, row.name());
    if (earlier != null) {
      lease.job = earlier.job;
      lease.firstNanos = earlier.firstNanos;
      lease.isGone = earlier.isGone;
      setError(lease, earlier.error);
      retire(earlier);
    }
    lease.beginPageAt(lease.pageFrom);
    add(lease, State.RESERVED);
    return lease;
  }

  LeaseId start(Lease lease, long epoch, Claim.Extent page, Claim claim, long endAtClaim) {
    Offset next = page.next();
    lease.isGone = page.isGone();
    lease.width = lease.nextWidth();
    if (lease.width == Claim.Width.ONE && next != null) {
      lease.beginPageAt(next.n() - 1); // only the page shows what a cap on bytes has taken
    }
    lease.endAtClaim = endAtClaim;
    lease.maxAttempts = claim.maxAttempts();
    LeaseId id =
        new LeaseId(
            epoch,
            LeaseId.serial(epoch, started.incrementAndGet(), lease.stored),
            LeaseId.reading(lease.reader, lease.streamId),
            lease.from,
            next == null ? lease.from : next.n(),
            claim.lease().toMillis(),
            lease.job.attempts() + 1);
    run(lease, id);
    return id;
  }

  /** Returns whether the lease of an earlier master could go on here. */
  boolean mayAdopt(String reader, StreamRow row, LeaseId id) {
    Lease other = find(reader, row.name());
    return id.fits(reader, row)
        && id.isAfterLeaseOf(row.job(reader))
        && row.job(reader).hold() != JobState.Hold.PARKED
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
    if (id.attempt() == 1) {
      lease.beginPageAt(id.to() - 1);
    }
    lease.job = lease.job.withAttemptsFrom(id.attempt() - 1);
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

  /** Holds a stream until the table has the job's next state. */
  void beginStoring(Lease lease, JobState next, String error) {
    lease.pending = next;
    setError(lease, cut(error, errorChars < MAX_ERROR_CHARS ? ERROR_BYTES : ERROR_BYTES / 10));
    move(lease, State.STORING);
  }

  /** Limits the wait for an entry that may never come. */
  void awaitEntry(Lease lease, Duration limit) {
    if (lease.state == State.STORING) {
      lease.timer = loop.schedule(limit, () -> move(lease, State.FREE));
    }
  }

  /** Lets a worker go on, because the master has refused its entry. */
  void resume(Lease lease) {
    if (lease.state == State.STORING) {
      run(lease, requireNonNull(lease.id));
    }
  }

  /** Ends a lease whose entry the master has refused. Its result lasts while this master leads. */
  void endInMemory(Lease lease, JobState next, Duration pause) {
    if (lease.state == State.STORING) {
      lease.job = next;
      end(lease, pause);
    }
  }

  void endPause(String reader, String name) {
    Lease lease = find(reader, name);
    if (lease != null && lease.state == State.PAUSED) {
      move(lease, State.FREE);
    }
  }

  /** Forgets a lease that has ended, with its pause and the attempts that the log lacks. */
  void forgetEnded(Lease lease) {
    if (ended.contains(lease)) {
      forget(lease);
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
        next.job = lease.job.afterMove();
        // a reset ends the isolation
        if (next.from > lease.from && next.nextWidth() == Claim.Width.ONE) {
          add(next, State.FREE);
        }
      } else if (!row.job(lease.reader).equals(lease.stored)) {
        onJobChange(lease, row.job(lease.reader));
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
              onExpiry.accept(lease);
            });
  }

  /** A deferred job needs nothing but its row. */
  private void onJobChange(Lease lease, JobState next) {
    lease.stored = next;
    lease.job = next;
    boolean isOwn = lease.state == State.STORING && next.equals(lease.pending);
    if (isOwn && next.hold() == JobState.Hold.DEFERRED) {
      forget(lease);
    } else if (isOwn || lease.state == State.PAUSED || lease.state == State.RESERVED) {
      move(lease, State.FREE);
    } else {
      onChange.accept(lease);
    }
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
    if (state != State.STORING) {
      wakeWaiters(lease);
    }
    boolean isHeld = lease.isActive();
    (isHeld ? ended : held).remove(lease);
    (isHeld ? held : ended).add(lease);
    if (ended.size() > MAX_ENDED) {
      forget(ended.getFirst());
    }
    onChange.accept(lease);
  }

  private void wakeWaiters(Lease lease) {
    lease.waiters.forEach(loop::execute);
    lease.waiters.clear();
  }

  private void forget(Lease lease) {
    retire(lease);
    onChange.accept(lease);
  }

  private void retire(Lease lease) {
    lease.timer.cancel();
    lease.state = State.FORGOTTEN;
    wakeWaiters(lease);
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
