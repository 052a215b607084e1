package io.replog.node.stream;

import io.replog.config.NodeSettings;
import io.replog.core.AppendOutcome;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes room in a table that is over three quarters full: the master appends a {@code state}
 * without the idle producers, until the table is half full. It forgets {@link Producer#isMarked
 * marked} producers after ten minutes, and others only after {@code replog.streams.producer-age}. A
 * scan of the table suggests the streams, and the overlay decides. On the node's thread only.
 */
final class ProducerSweep {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerSweep.class);

  /** Twice the time after which a client that marks its ids gives a call up. */
  private static final Duration MARKED_AGE = Duration.ofMinutes(10);

  /** A {@code state} writes the whole row, so the row must shrink by one part in so many. */
  private static final long MAX_BYTES_PER_FREED_BYTE = 32;

  /** Memory of the rows that one turn reads. Their frame is at most thrice as large. */
  private static final long ROW_BYTES_PER_FRAME = 96 << 10;

  /** Streams with less to forget are left to the next scan, so that names take little memory. */
  private static final int MAX_NAMES = 50_000;

  /** A pause of a millisecond for so much of the table keeps the scans' share of the time small. */
  private static final long TABLE_BYTES_PER_MILLI = 2000;

  private static final long MAX_PAUSE_MILLIS = 60_000;

  /** One part of a round. It forgets the producers of one kind that a watch has found idle. */
  private record Pass(IdleProducers watch, Predicate<Producer> kind) {
    boolean forgets(String stream, Producer producer) {
      return kind.test(producer) && watch.isIdle(stream, producer.id());
    }
  }

  private record Candidate(long bytes, String name) {}

  private final MasterContext context;
  private final StreamApplier applier;
  private final StreamOverlay overlay;
  private final StreamHeadroom headroom;
  private final StreamClock clock;
  private final OwnAppends own;
  private final long limitBytes;
  private final IdleProducers marked;

  /** Null with {@code never}. */
  private final @Nullable IdleProducers unmarked;

  /** In the order of the harm: a forgotten producer with a later number has to restart. */
  private final List<Pass> passes;

  /** The passes that are left of this round; empty between rounds. */
  private final ArrayDeque<Pass> round = new ArrayDeque<>();

  /** The streams that are left of the last scan, the one with most to forget last. */
  private final TreeSet<Candidate> candidates =
      new TreeSet<>(Comparator.comparingLong(Candidate::bytes).thenComparing(Candidate::name));

  private boolean needsScan;

  /** Whether a scan or a frame is on its way, whose end continues the round. */
  private boolean isBusy;

  private long nextRoundMillis;
  private long forgotten;

  ProducerSweep(
      MasterContext context,
      StreamOverlay overlay,
      StreamHeadroom headroom,
      StreamClock clock,
      OwnAppends own) {
    this.context = context;
    this.applier = context.localLog().streams();
    this.overlay = overlay;
    this.headroom = headroom;
    this.clock = clock;
    this.own = own;
    this.limitBytes = context.config().streams().memoryBytes();
    this.marked = new IdleProducers(MARKED_AGE, limitBytes);
    Pass ofMarked = new Pass(marked, Producer::isMarked);
    Duration age = context.config().streams().producerAge();
    this.unmarked =
        age.equals(NodeSettings.Retention.NEVER) ? null : new IdleProducers(age, limitBytes);
    this.passes =
        unmarked == null
            ? List.of(ofMarked)
            : List.of(
                ofMarked,
                new Pass(unmarked, producer -> !producer.isMarked() && producer.seq() == 0),
                new Pass(unmarked, producer -> !producer.isMarked()));
  }

  /** Called for each request with a producer, whatever its answer will be. */
  void onNamed(String stream, Producer producer) {
    IdleProducers watch = producer.isMarked() ? marked : unmarked;
    if (watch != null) {
      watch.onNamed(stream, producer.id());
    }
  }

  /** Called at every heartbeat, once the clock runs. */
  void tick() {
    if (round.isEmpty() && isHalfEmpty(0)) {
      passes.forEach(pass -> pass.watch().stop());
    } else if (overlay.memoryBytes() > limitBytes * 3 / 4 && applier.producerBytes() > 0) {
      long now = clock.millis();
      passes.forEach(pass -> pass.watch().watch(now));
      if (round.isEmpty() && now >= nextRoundMillis) {
        passes.stream().filter(pass -> pass.watch().isDue(now)).forEach(round::add);
        needsScan = true;
      }
    }
    if (!isBusy) {
      run();
    }
  }

  /** The next tick does what the master cannot append now. */
  private void run() {
    isBusy = false;
    while (!round.isEmpty() && (isHalfEmpty(0) || (candidates.isEmpty() && !needsScan))) {
      endPass();
    }
    if (!round.isEmpty() && own.mayAppend() && !headroom.isTight()) {
      isBusy = true;
      if (candidates.isEmpty()) {
        scan(round.getFirst());
      } else {
        writeFrame(round.getFirst());
      }
    }
  }

  private boolean isHalfEmpty(long freedBytes) {
    return overlay.memoryBytes() - freedBytes <= limitBytes / 2;
  }

  private void endPass() {
    IdleProducers watch = round.removeFirst().watch();
    candidates.clear();
    needsScan = true;
    if (round.stream().noneMatch(pass -> pass.watch().equals(watch))) {
      watch.stop();
    }
    if (round.isEmpty()) {
      long bytes = applier.memoryBytes();
      nextRoundMillis = clock.millis() + Math.min(bytes / TABLE_BYTES_PER_MILLI, MAX_PAUSE_MILLIS);
      if (forgotten > 0) {
        LOG.info(
            "forgot idle producers count={} tableBytes={} limit={}", forgotten, bytes, limitBytes);
      }
      forgotten = 0;
    }
  }

  private void scan(Pass pass) {
    needsScan = false;
    applier.scan(row -> suggest(pass, row), this::runInNextTurn);
  }

  private void suggest(Pass pass, StreamRow row) {
    long bytes = forgettableBytes(pass, row);
    if (bytes > 0) {
      candidates.add(new Candidate(bytes, row.name()));
      if (candidates.size() > MAX_NAMES) {
        candidates.removeFirst();
        needsScan = true;
      }
    }
  }

  /** A closed stream has only the producer that closed it, whose repetition must still succeed. */
  private long forgettableBytes(Pass pass, StreamRow row) {
    if (row.closed() || row.isUnused()) {
      return 0;
    }
    long bytes = 0;
    for (Producer producer : row.producers()) {
      bytes += pass.forgets(row.name(), producer) ? producer.memoryBytes() : 0;
    }
    boolean isWorthIt = bytes > 0 && bytes * MAX_BYTES_PER_FREED_BYTE >= row.memoryBytes();
    return isWorthIt && !wouldLoseGrace(row) ? bytes : 0;
  }

  /** The grace of a TTL depends on the stream's anchor, which a {@code state} replaces. */
  private boolean wouldLoseGrace(StreamRow row) {
    Long ttlSeconds = row.settings().ttlSeconds();
    if (ttlSeconds == null) {
      return false;
    }
    long left = own.rulesAt(clock.millis()).millisUntilExpiry(row, 0);
    return left <= StreamClock.MAX_GRACE_MILLIS
        && clock.withGrace(left, ttlSeconds, row.anchor())
            > clock.withGrace(left, ttlSeconds, Long.MAX_VALUE);
  }

  private void writeFrame(Pass pass) {
    StreamFrame frame = own.newFrame();
    long readBytes = 0;
    long freedBytes = 0;
    long count = 0;
    while (!candidates.isEmpty() && readBytes < ROW_BYTES_PER_FRAME && !isHalfEmpty(freedBytes)) {
      StreamRow row = overlay.row(candidates.removeLast().name());
      long bytes = row == null ? 0 : row.memoryBytes();
      readBytes += bytes;
      if (row != null && forgettableBytes(pass, row) > 0) {
        StreamRow rest = frame.rewrite(row.without(producer -> pass.forgets(row.name(), producer)));
        freedBytes += bytes - rest.memoryBytes();
        count += row.producers().size() - rest.producers().size();
      }
    }
    if (frame.size() == 0) {
      runInNextTurn();
    } else {
      append(frame, count);
    }
  }

  private void append(StreamFrame frame, long producers) {
    own.append(
        frame,
        outcome -> {
          if (outcome instanceof AppendOutcome.Appended) {
            forgotten += producers;
            runInNextTurn();
          } else {
            needsScan = true;
            isBusy = false;
          }
        });
  }

  /** By then the table has a frame that is committed now. */
  private void runInNextTurn() {
    context.loop().schedule(Duration.ZERO, this::run);
  }
}
