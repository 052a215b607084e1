package io.replog.core.stream;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a node knows about one stream, apart from its data. Immutable. Only entries
 * change a row: {@link StreamFrame} on the master, and {@link StreamTable} on every node.
 *
 * @param id a random number that tells this stream from earlier ones of its name
 * @param seq the last {@code Stream-Seq}, or null
 * @param producers the remembered producers, the most recently active one last. The list decodes
 *     them on each read, so a scan should look at {@link #producerBytes} first
 * @param readers the stored positions of readers, by name
 * @param usedMillis the last recorded use on the stream clock, from which a TTL counts
 * @param forks number of rows that name this stream as their source; a table may count too many
 *     after deletions on a tight disk
 * @param gone true if the stream is deleted, and its row stays only for its forks
 * @param anchor sequence of the newest {@code create} or {@code state}; a replay from there
 *     rebuilds the row
 */
public record StreamRow(
    String name,
    int id,
    StreamSettings settings,
    Tail tail,
    boolean closed,
    @Nullable String seq,
    List<Producer> producers,
    List<Reader> readers,
    long usedMillis,
    long forks,
    boolean gone,
    long anchor,
    Front front) {

  /** Number of producers that a stream remembers. It forgets the least recently active one. */
  public static final int MAX_PRODUCERS = 1000;

  /** The name of the {@link #clock} row. No stream can have it. */
  public static final String CLOCK = "__ds/clock";

  /**
   * The stored position of a reader.
   *
   * @param offset null only in a {@link RowChange}, where it removes the reader
   */
  public record Reader(String name, @Nullable Offset offset, JobState job) {
    public Reader(String name, @Nullable Offset offset) {
      this(name, offset, JobState.NONE);
    }
  }

  public StreamRow {
    producers = Producers.copyOf(producers);
  }

  /**
   * Returns the row of a new stream, for {@link StreamFrame#create}.
   *
   * @param id a fresh random number, which is also the first sum unless a source provides one
   * @param inherited the tail of a {@link Links.ForkPoint}, or null if the stream is no fork
   */
  public static StreamRow of(
      String name, int id, StreamSettings settings, @Nullable Tail inherited, long usedMillis) {
    Tail tail =
        inherited == null || inherited.end().equals(Offset.BEGINNING) ? Tail.empty(id) : inherited;
    return new StreamRow(
        name,
        id,
        settings,
        tail,
        false,
        null,
        List.of(),
        List.of(),
        usedMillis,
        0,
        false,
        0,
        Front.WHOLE);
  }

  /**
   * Returns the row that only records the stream clock. It has the form of a deleted stream.
   *
   * @param renewedMillis see {@link #renewedMillis}; the row keeps it as its id, in seconds
   */
  public static StreamRow clock(long millis, long renewedMillis) {
    int seconds = Math.clamp(Math.ceilDiv(renewedMillis, 1000), 0, Integer.MAX_VALUE);
    return of(CLOCK, seconds, StreamSettings.of("text/plain"), null, millis).asGone();
  }

  /**
   * Of the {@link #clock} row: the time from which the next master counts a TTL at the earliest.
   */
  public long renewedMillis() {
    return id * 1000L;
  }

  /** Returns the offset after the last append. */
  public Offset end() {
    return tail.end();
  }

  /** Returns what cuts and caps have taken. Caps on appends and bytes need no entry for that. */
  public Floor floor() {
    Caps caps = settings.caps();
    return caps.isNone()
        ? front.cut()
        : front
            .cut()
            .max(
                new Floor(
                    caps.appends() == 0 ? 0 : end().n() - caps.appends(),
                    caps.bytes() == 0 ? 0 : tail.bytes() - caps.bytes()));
  }

  /** Returns whether the stream has a cap, or has been cut. */
  public boolean forgets() {
    return !settings.caps().isNone() || !front.cut().isNone();
  }

  /** Returns the cut that the cap on age asks for at a time on the stream clock, or null. */
  public @Nullable Floor cutDueAt(long clockMillis) {
    return gone ? null : front.upTo(clockMillis - settings.caps().seconds() * 1000 - 1);
  }

  public boolean isJson() {
    return StreamSettings.isJson(settings.contentType());
  }

  /** Returns whether the stream is deleted, and no fork needs its row any more. */
  public boolean isUnused() {
    return gone && forks == 0 && !name.equals(CLOCK);
  }

  /** Returns the oldest entry that this stream needs: its anchor, or its first append. */
  public long oldestNeeded() {
    return end().n() == 0 ? anchor : Math.min(anchor, tail.first());
  }

  /** Returns the last accepted request of a producer, or null if the stream remembers none. */
  public @Nullable Producer producer(String producerId) {
    return Producers.copyOf(producers).find(producerId);
  }

  /** Returns the stored position of a reader, or the beginning if it has none. */
  public Offset position(String reader) {
    for (Reader stored : readers) {
      if (stored.name().equals(reader) && stored.offset() != null) {
        return stored.offset();
      }
    }
    return Offset.BEGINNING;
  }

  /** Returns the attempts and the wait at a reader's position. */
  public JobState job(String reader) {
    for (Reader stored : readers) {
      if (stored.name().equals(reader)) {
        return stored.job();
      }
    }
    return JobState.NONE;
  }

  /** Returns whether the position of any reader has attempts or a wait. */
  public boolean isInWork() {
    for (Reader stored : readers) {
      if (stored.job().isInWork()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the memory that this row takes in a {@link StreamTable}. It encodes the row. */
  public long memoryBytes() {
    return StreamTable.memoryBytes(RowCodec.pack(this));
  }

  /** Returns how much of {@link #memoryBytes} the producers take. */
  public long producerBytes() {
    return Producers.copyOf(producers).bytes();
  }

  /** Returns this row with another count of forks, for {@link StreamFrame#state}. */
  public StreamRow withForks(long count) {
    return with(count, gone, anchor, front);
  }

  /** Returns this row without some producers, for {@link StreamFrame#state}. */
  public StreamRow without(Predicate<Producer> isForgotten) {
    List<Producer> kept = producers.stream().filter(isForgotten.negate()).toList();
    return new StreamRow(
        name,
        id,
        settings,
        tail,
        closed,
        seq,
        kept,
        readers,
        usedMillis,
        forks,
        gone,
        anchor,
        front);
  }

  /** Returns this row as that of a deleted source of forks, for {@link StreamFrame#state}. */
  public StreamRow asGone() {
    return with(forks, true, anchor, front);
  }

  /**
   * Returns this row without what only writes need. The producers and readers can take 250 KB, and
   * a live read keeps its row.
   */
  public StreamRow forReads() {
    return new StreamRow(
        name,
        id,
        settings,
        tail,
        closed,
        null,
        List.of(),
        List.of(),
        usedMillis,
        forks,
        gone,
        anchor,
        front);
  }

  /** Returns this row with other settings. The time of its last use never goes back. */
  StreamRow withSettings(StreamSettings newSettings, long newUsedMillis) {
    return new StreamRow(
        name,
        id,
        newSettings,
        tail,
        closed,
        seq,
        producers,
        readers,
        Math.max(usedMillis, newUsedMillis),
        forks,
        gone,
        anchor,
        front);
  }

  /** Returns this new fork without what its source has forgotten. */
  StreamRow withFloorOf(StreamRow source) {
    return with(forks, gone, anchor, source.front.cutAt(source.floor()).within(tail));
  }

  StreamRow anchoredAt(long sequence) {
    return with(forks, gone, sequence, front);
  }

  StreamRow after(Tail newTail, RowChange change) {
    return new StreamRow(
        name,
        id,
        settings,
        newTail,
        closed || change.closed(),
        change.seq() == null ? seq : change.seq(),
        producersAfter(change),
        readersAfter(change.reader()),
        Math.max(usedMillis, change.usedMillis()),
        forks,
        gone,
        anchor,
        frontAfter(newTail, change));
  }

  private StreamRow with(long newForks, boolean newGone, long newAnchor, Front newFront) {
    return new StreamRow(
        name,
        id,
        settings,
        tail,
        closed,
        seq,
        producers,
        readers,
        usedMillis,
        newForks,
        newGone,
        newAnchor,
        newFront);
  }

  private Front frontAfter(Tail newTail, RowChange change) {
    long maxSeconds = settings.caps().seconds();
    Front dated =
        maxSeconds > 0 && newTail.end().n() > end().n()
            ? front.afterAppend(newTail, Math.max(usedMillis, change.usedMillis()), maxSeconds)
            : front;
    return change.cut() == null ? dated : dated.cutAt(change.cut().within(newTail));
  }

  /** A closed stream keeps only the producer that closed it. */
  private List<Producer> producersAfter(RowChange change) {
    Producers kept = change.closed() && !closed ? Producers.NONE : Producers.copyOf(producers);
    Producer active = change.producer();
    return active == null ? kept : kept.with(active, MAX_PRODUCERS);
  }

  private List<Reader> readersAfter(@Nullable Reader moved) {
    if (moved == null) {
      return readers;
    }
    List<Reader> next = new ArrayList<>(readers);
    next.removeIf(reader -> reader.name().equals(moved.name()));
    if (moved.offset() != null) {
      next.add(moved);
      next.sort(Comparator.comparing(Reader::name));
    }
    return next;
  }
}
