package io.replog.client;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The producers with which a client numbers its appends and commits, so that a stream recognizes a
 * repeated one. All streams share a few ids, because each id takes memory there. Thread-safe.
 *
 * <p>An id serves one call on a stream at a time. After a failure, and in a stream that the client
 * does not remember, it begins an epoch above all its earlier ones. So no number ever has two
 * bodies. Epochs follow the wall clock, because the copies of a process that start from one
 * snapshot share its ids, and must not use the same epochs.
 */
final class NumberedProducers {
  /** The master remembers an idle producer with a marked id for twice this time. */
  static final Duration SURELY_REMEMBERED = Duration.ofMinutes(5);

  /** The master may forget an idle producer whose id is this mark and 32 hexadecimal digits. */
  static final String MARK = "replog:";

  /** Further calls on a stream wait, so that ids do not push out the stream's 1000 keys. */
  private static final int MAX_IDS = 256;

  private static final int MAX_IDLE_STREAMS = 1000;

  /** Half of what a node accepts, so that counting can go on after a clock that is far ahead. */
  private static final long MAX_CLOCK_EPOCH = 1L << 52;

  private final String prefix;
  private final List<String> ids = new ArrayList<>();
  private final Map<String, OfStream> busy = new HashMap<>();
  private final LinkedHashMap<String, OfStream> idle = new LinkedHashMap<>();
  private long latestEpoch = -1;
  private Instant origin = Instant.EPOCH;

  private static final class OfStream {
    private final ArrayDeque<Numbered> free = new ArrayDeque<>(2);
    private int count;
  }

  /** The numbers of one id in one stream. Only the call that has borrowed it uses it. */
  final class Numbered {
    private final String stream;
    private String id;
    private long epoch;
    private long seq;
    private long storedMillis;

    private Numbered(String stream, String id) {
      this.stream = stream;
      this.id = id;
    }

    String id() {
      return id;
    }

    long epoch() {
      return epoch;
    }

    long seq() {
      return seq;
    }

    void beginEpoch() {
      epoch = nextEpoch();
      seq = 0;
    }

    /** Leaves the id to another copy of this process, in this stream only. */
    void takeNewId() {
      id = prefix + randomHex();
      seq = 0;
    }

    void giveBack(boolean isStored) {
      seq = isStored ? seq + 1 : 0;
      storedMillis = System.currentTimeMillis();
      release(this);
    }
  }

  /**
   * @param isMarked whether every call ends its repetitions within {@link #SURELY_REMEMBERED}
   */
  NumberedProducers(boolean isMarked) {
    this.prefix = isMarked ? MARK : "";
  }

  /** Returns 32 hexadecimal digits. */
  static String randomHex() {
    return UUID.randomUUID().toString().replace("-", "");
  }

  /** Lends a producer for one call, which must {@linkplain Numbered#giveBack give it back}. */
  synchronized Numbered lend(String stream) throws InterruptedException {
    Numbered producer = takeFree(stream);
    while (producer == null) {
      wait();
      producer = takeFree(stream);
    }
    // A stream that has forgotten the producer refuses a number above 0. After a lost response,
    // that refusal would leave the outcome unknown.
    long idleMillis = System.currentTimeMillis() - producer.storedMillis;
    if (producer.seq == 0 || (!prefix.isEmpty() && idleMillis > SURELY_REMEMBERED.toMillis())) {
      producer.beginEpoch();
    }
    return producer;
  }

  private @Nullable Numbered takeFree(String stream) {
    OfStream all = busy.get(stream);
    if (all == null) {
      all = idle.remove(stream);
      all = all == null ? new OfStream() : all;
      busy.put(stream, all);
    }
    if (!all.free.isEmpty() || all.count == MAX_IDS) {
      return all.free.pollLast();
    }
    if (all.count == ids.size()) {
      ids.add(prefix + randomHex());
    }
    return new Numbered(stream, ids.get(all.count++));
  }

  private synchronized void release(Numbered producer) {
    OfStream all = requireNonNull(busy.get(producer.stream));
    all.free.addLast(producer);
    if (all.count == MAX_IDS) {
      notifyAll();
    }
    if (all.free.size() == all.count) {
      busy.remove(producer.stream);
      idle.putLast(producer.stream, all);
      if (idle.size() > MAX_IDLE_STREAMS) {
        idle.pollFirstEntry();
      }
    }
  }

  private synchronized long nextEpoch() {
    Instant now = Instant.now();
    if (latestEpoch < 0) {
      origin = now;
    }
    long micros = ChronoUnit.MICROS.between(origin, now);
    latestEpoch = Math.max(latestEpoch + 1, Math.min(micros, MAX_CLOCK_EPOCH));
    return latestEpoch;
  }
}
