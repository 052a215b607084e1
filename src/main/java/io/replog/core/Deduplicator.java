package io.replog.core;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the earlier append that a retried append repeats. An append is identified by its
 * idempotency key or, if so configured, by the SHA-256 of its content.
 *
 * <p>The master rebuilds this index from the log, so deduplication survives a change of master. The
 * index covers a window that ends at the newest entry and is limited by a number of entries, by
 * their bytes and by an age. {@link ElapsedTime} measures the age back from the newest entry, and
 * not from the present time.
 *
 * <p>Not thread-safe.
 */
public final class Deduplicator {
  /**
   * An earlier append: everything needed to compare a retry with it and to answer the retry,
   * without reading the log.
   *
   * @param content {@link HashChain#ofContent} of the messages; with a {@code start}, the hash of
   *     the last entry
   */
  public record Earlier(
      long firstSequence, long lastSequence, long epoch, Hash content, @Nullable ChainStart start) {
    public Earlier(long firstSequence, long lastSequence, long epoch, Hash content) {
      this(firstSequence, lastSequence, epoch, content, null);
    }

    /** Returns whether this append, which was found by a key, had the same messages. */
    public boolean hasMessages(String key, List<byte[]> payloads) {
      return content.equals(contentOf(firstSequence, epoch, start, key, payloads));
    }

    /** Returns the {@link #content} of an append with this key and these messages. */
    public static Hash contentOf(
        long firstSequence,
        long epoch,
        @Nullable ChainStart start,
        String key,
        List<byte[]> payloads) {
      if (start == null) {
        return HashChain.ofContent(payloads);
      }
      HashChain chain = new HashChain();
      Hash hash = start.hashBefore();
      long sequence = firstSequence;
      for (byte[] payload : payloads) {
        byte[] entryKey = sequence == firstSequence ? key.getBytes(StandardCharsets.UTF_8) : null;
        hash = chain.next(hash, sequence++, epoch, start.timestamp(), entryKey, payload);
      }
      return hash;
    }
  }

  /**
   * Where an append has continued the {@link HashChain}. From there, only the same key and messages
   * lead to the hash of its last entry. So a standby need not hash the messages a second time.
   */
  public record ChainStart(Hash hashBefore, long timestamp) {}

  private record Remembered(String identity, Earlier append, long millis, long logBytes) {
    long sequence() {
      return append.firstSequence();
    }
  }

  /**
   * An identity that an uncommitted entry has pushed out of the window. It returns to the window if
   * the log is truncated before that entry.
   *
   * @param displacedBy sequence of the entry that pushed it out
   */
  private record Displaced(Remembered remembered, long displacedBy) {}

  /** Maximum length of a key, in characters, that the index keeps itself. */
  private static final int MAX_PLAIN_KEY = 64;

  /** Most displaced identities of written entries that the index keeps one by one. */
  private static final int MAX_DISPLACED = 10_000;

  private final long windowEntries;
  private final long windowBytes;
  private final long windowMillis;

  /**
   * Clients choose the keys and so their hash codes. The map searches colliding keys in logarithmic
   * time only if all keys have the same comparable class (JEP 180).
   */
  private final Map<String, Earlier> appends = new HashMap<>();

  private final ArrayDeque<Remembered> order = new ArrayDeque<>();
  private final ArrayDeque<Displaced> displaced = new ArrayDeque<>();

  /**
   * Summarizes each block that {@link #written} has dropped: the block's oldest identity, and the
   * sequence that displaced the block's newest identity.
   */
  private final ArrayDeque<Displaced> displacedBlocks = new ArrayDeque<>();

  private long committed;
  private final ElapsedTime elapsed;
  private long newestSequence;
  private long newestMillis;
  private long logBytes;

  /**
   * @param windowEntries size of the window in entries, at least 1
   * @param windowBytes an append leaves the window once the newer frames have this many bytes; at
   *     least 1
   * @param windowMillis size of the window in milliseconds, at least 1
   */
  public Deduplicator(
      long windowEntries, long windowBytes, long windowMillis, ElapsedTime.Gaps gaps) {
    if (windowEntries < 1 || windowBytes < 1 || windowMillis < 1) {
      throw new IllegalArgumentException(
          "the window must be at least one entry, one byte and one millisecond");
    }
    this.windowEntries = windowEntries;
    this.windowBytes = windowBytes;
    this.windowMillis = windowMillis;
    this.elapsed = new ElapsedTime(gaps);
  }

  /**
   * Returns the identity of an append with an idempotency key. For a long key this is a digest, so
   * that a window full of long keys does not fill the heap.
   */
  public static String identityOf(String key) {
    return key.length() <= MAX_PLAIN_KEY
        ? key
        : "k" + HashChain.ofContent(key.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the identity of a content. Like a key's digest, it is longer than every plain key. */
  public static String identityOf(Hash content) {
    return "c" + content;
  }

  public static boolean isOfContent(String identity) {
    return identity.length() > MAX_PLAIN_KEY && identity.startsWith("c");
  }

  /** Returns the append with this identity if its first entry is in the window. */
  public Optional<Earlier> find(String identity) {
    return Optional.ofNullable(appends.get(identity));
  }

  /** Counts the bytes of the newest frame. Call before {@link #remember} and {@link #advance}. */
  public void addBytes(long frameBytes) {
    logBytes += frameBytes;
  }

  /** Records an append that has an identity. Sequences must increase. */
  public void remember(String identity, Earlier append, long timestamp) {
    appends.put(identity, append);
    long millis = elapsed.upTo(append.epoch(), timestamp);
    order.addLast(new Remembered(identity, append, millis, logBytes));
    advance(append.firstSequence(), append.epoch(), timestamp);
  }

  /**
   * Returns whether the window reaches back to an entry that precedes all recorded ones.
   *
   * @param millisBefore the time from that entry to the first recorded one
   * @param bytesBefore the bytes of the frames between these two entries
   */
  public boolean reachesBackTo(long sequence, long millisBefore, long bytesBefore) {
    return !outside(sequence, -millisBefore, -bytesBefore);
  }

  /**
   * Records an append that the window {@link #reachesBackTo}. Sequences must decrease, and the log
   * must have all recorded entries.
   */
  public void rememberOlder(String identity, Earlier append, long millisBefore, long bytesBefore) {
    appends.putIfAbsent(identity, append);
    order.addFirst(new Remembered(identity, append, -millisBefore, -bytesBefore));
  }

  /**
   * Records the newest entry, with or without an identity, and removes the identities that leave
   * the window.
   */
  public void advance(long sequence, long epoch, long timestamp) {
    newestMillis = elapsed.upTo(epoch, timestamp);
    advanceTo(sequence);
  }

  /** Like {@link #advance}, but the time up to this entry counts only with the next other entry. */
  public void advanceWithoutAging(long sequence, long epoch, long timestamp) {
    elapsed.upTo(epoch, timestamp);
    advanceTo(sequence);
  }

  private void advanceTo(long sequence) {
    newestSequence = sequence;
    while (!order.isEmpty() && outside(order.getFirst())) {
      Remembered oldest = order.removeFirst();
      appends.remove(oldest.identity(), oldest.append());
      if (sequence > committed) {
        displaced.addLast(new Displaced(oldest, sequence));
      }
    }
  }

  /**
   * Records the committed sequence. Entries up to it are never truncated, so identities that they
   * pushed out of the window do not return.
   */
  public void committed(long sequence) {
    committed = Math.max(committed, sequence);
    while (!displaced.isEmpty() && displaced.getFirst().displacedBy() <= committed) {
      displaced.removeFirst();
    }
    while (!displacedBlocks.isEmpty() && displacedBlocks.getFirst().displacedBy() <= committed) {
      displacedBlocks.removeFirst();
    }
  }

  /**
   * Records that the log has all entries so far, so that {@link #truncateAfter} will not remove
   * them. This bounds the memory while the commit lags; {@link #oldest} may then be too low until
   * these entries are committed.
   */
  public void written() {
    if (displaced.size() > MAX_DISPLACED) {
      displacedBlocks.addLast(
          new Displaced(displaced.getFirst().remembered(), displaced.getLast().displacedBy()));
      displaced.clear();
    }
  }

  /**
   * Removes the identities of truncated entries, those above {@code sequence}. Identities that the
   * truncated entries had pushed out return to the window.
   *
   * @param truncatedBytes bytes of the truncated frames
   */
  public void truncateAfter(long sequence, long truncatedBytes) {
    logBytes -= truncatedBytes;
    while (!order.isEmpty() && order.getLast().sequence() > sequence) {
      Remembered newest = order.removeLast();
      appends.remove(newest.identity(), newest.append());
    }
    while (!displaced.isEmpty() && displaced.getLast().displacedBy() > sequence) {
      Remembered restored = displaced.removeLast().remembered();
      if (restored.sequence() <= sequence) {
        order.addFirst(restored);
        appends.putIfAbsent(restored.identity(), restored.append());
      }
    }
    newestSequence = Math.min(newestSequence, sequence);
  }

  /**
   * The lowest sequence that the window of a log can contain. The rebuild starts to read there.
   *
   * @param lastSequence last sequence of the log
   */
  public long windowStart(long lastSequence) {
    return Math.max(1, lastSequence - windowEntries + 1);
  }

  /**
   * The lowest sequence in the window, for every log end that a truncation can still produce (from
   * the committed sequence to the newest entry). Returns {@code otherwise} if the window is empty.
   */
  public long oldest(long otherwise) {
    Displaced first = displacedBlocks.isEmpty() ? displaced.peek() : displacedBlocks.peek();
    if (first != null) {
      return first.remembered().sequence();
    }
    return order.isEmpty() ? otherwise : order.getFirst().sequence();
  }

  /** Number of identities in the window. */
  public int size() {
    return order.size();
  }

  private boolean outside(Remembered append) {
    return outside(append.sequence(), append.millis(), append.logBytes());
  }

  private boolean outside(long sequence, long millis, long bytes) {
    return newestSequence - sequence >= windowEntries
        || logBytes - bytes >= windowBytes
        || newestMillis - millis > windowMillis;
  }
}
