package io.replog.client;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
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

  private static final int NEW_STREAMS_PER_SWEEP = 1000;

  /** Half of what a node accepts, so that counting can go on after a clock that is far ahead. */
  private static final long MAX_CLOCK_EPOCH = 1L << 52;

  private final String prefix;
  private final Map<Integer, String> ids = new ConcurrentHashMap<>();
  private final Map<String, OfStream> streams = new ConcurrentHashMap<>();

  /** The client forgets all idle streams once it has more streams than this. */
  private volatile int maxStreams = NEW_STREAMS_PER_SWEEP;

  private long latestEpoch = -1;
  private Instant origin = Instant.EPOCH;

  /** The producers of one stream. It has its own lock, so calls on other streams never wait. */
  private final class OfStream {
    private final ArrayDeque<Numbered> free = new ArrayDeque<>(2);
    private int count;
    private boolean isForgotten;

    /** Returns null if the client has forgotten this object. */
    synchronized @Nullable Numbered take() throws InterruptedException {
      while (free.isEmpty() && count == MAX_IDS) {
        wait();
      }
      if (isForgotten) {
        return null;
      }
      return free.isEmpty()
          ? new Numbered(this, ids.computeIfAbsent(count++, _ -> prefix + randomHex()))
          : free.removeLast();
    }

    synchronized void release(Numbered producer) {
      free.addLast(producer);
      if (count == MAX_IDS) {
        notifyAll();
      }
    }

    synchronized boolean forgetIfIdle() {
      isForgotten = free.size() == count;
      return isForgotten;
    }
  }

  /** The numbers of one id in one stream. Only the call that has borrowed it uses it. */
  final class Numbered {
    private final OfStream stream;
    private String id;
    private long epoch;
    private long seq;
    private long storedMillis;

    private Numbered(OfStream stream, String id) {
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
      stream.release(this);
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
  Numbered lend(String stream) throws InterruptedException {
    Numbered producer = take(stream);
    // A stream that has forgotten the producer refuses a number above 0. After a lost response,
    // that refusal would leave the outcome unknown.
    long idleMillis = System.currentTimeMillis() - producer.storedMillis;
    if (producer.seq == 0 || (!prefix.isEmpty() && idleMillis > SURELY_REMEMBERED.toMillis())) {
      producer.beginEpoch();
    }
    return producer;
  }

  private Numbered take(String stream) throws InterruptedException {
    if (streams.size() > maxStreams) {
      forgetIdleStreams();
    }
    while (true) {
      OfStream all = streams.get(stream); // computeIfAbsent may lock also for a known key
      all = all == null ? streams.computeIfAbsent(stream, _ -> new OfStream()) : all;
      Numbered producer = all.take();
      if (producer != null) {
        return producer;
      }
      streams.remove(stream, all);
    }
  }

  private synchronized void forgetIdleStreams() {
    if (streams.size() > maxStreams) {
      streams.values().removeIf(OfStream::forgetIfIdle);
      maxStreams = streams.size() + NEW_STREAMS_PER_SWEEP;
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
