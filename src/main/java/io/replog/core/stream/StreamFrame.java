package io.replog.core.stream;

import io.replog.core.FrameCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds the entries of one request, which commit together. The master appends {@link #payloads}
 * with the key {@link StreamEntry#KEY}. Each method returns the row that every node will have once
 * it has applied the new entry.
 */
public final class StreamFrame {
  private final long firstSequence;
  private final List<StreamEntry> entries = new ArrayList<>(1);
  private final Map<String, @Nullable StreamRow> rows = new LinkedHashMap<>(2);

  /** The ids of {@link Call}s, by the index of the entry that stores each. */
  private final Map<Integer, String> callIds = new LinkedHashMap<>();

  /** Begins a frame whose first entry will get the given sequence. */
  public StreamFrame(long firstSequence) {
    this.firstSequence = firstSequence;
  }

  public StreamRow create(StreamRow row) {
    return add(new StreamEntry.Create(row), row);
  }

  public StreamRow state(StreamRow row) {
    return add(new StreamEntry.State(row), row);
  }

  /**
   * Writes the state of a row that may be deleted. That of a deleted source loses its producers and
   * readers: forks need neither, and an erasure would leave them if this entry follows its seal.
   */
  public StreamRow rewrite(StreamRow row) {
    return state(row.gone() ? row.forReads() : row);
  }

  /** Appends a body, which must not be empty. */
  public StreamRow append(StreamRow row, StreamBody body, RowChange change) {
    return append(row, body, change, null);
  }

  StreamRow append(StreamRow row, StreamBody body, RowChange change, @Nullable String trace) {
    List<ByteBuffer> parts = body.parts();
    for (ByteBuffer part : parts.subList(0, parts.size() - 1)) {
      entries.add(new StreamEntry.Part(row.name(), part));
    }
    return add(
        new StreamEntry.Append(
            row.name(),
            new Offset(row.end().n() + 1, body.sumAfter(row.end().sum())),
            row.tail().bytes() + body.length(),
            row.tail().nextLinks(),
            change,
            body.isBase64(),
            parts.size() - 1,
            parts.getLast(),
            0,
            trace),
        row);
  }

  public StreamRow update(StreamRow row, RowChange change) {
    return add(new StreamEntry.Update(row.name(), change), row);
  }

  /**
   * Notes that a source has fewer forks, without an entry. Only the master has this row; the tables
   * keep the higher count until the next {@code state}.
   */
  void recount(StreamRow source) {
    rows.put(source.name(), source);
  }

  public void delete(String name) {
    entries.add(new StreamEntry.Delete(name));
    rows.put(name, null);
  }

  /** Stores the id of a call in the last entry. */
  void name(Call call) {
    callIds.put(size() - 1, call.id());
  }

  /** Visits the stream's name and the id of each call that the frame stores. */
  public void forEachCall(BiConsumer<String, String> visitor) {
    callIds.forEach((index, id) -> visitor.accept(entries.get(index).name(), id));
  }

  /** Adds a frame that begins where this one ends. */
  void addAll(StreamFrame next) {
    next.callIds.forEach((index, id) -> callIds.put(size() + index, id));
    entries.addAll(next.entries);
    rows.putAll(next.rows);
  }

  /** Gives every append the timestamp that the frame will have. */
  public void stamp(long millis) {
    entries.replaceAll(
        entry -> entry instanceof StreamEntry.Append append ? append.at(millis) : entry);
  }

  /** Returns the number of entries so far. */
  public int size() {
    return entries.size();
  }

  /** Returns the last row of each stream that this frame changes; null for a removed one. */
  public Map<String, @Nullable StreamRow> rows() {
    return Collections.unmodifiableMap(rows);
  }

  /**
   * Encodes the entries. The limits of names, content types, producers and {@code Stream-Seq} keep
   * every entry below {@link FrameCodec#MAX_PAYLOAD}, also the {@code state} of the largest row.
   */
  public List<byte[]> payloads() {
    List<byte[]> payloads = new ArrayList<>(entries.size());
    for (int i = 0; i < entries.size(); i++) {
      byte[] payload =
          EntryCodec.encode(entries.get(i), firstSequence + i, i == 0 ? size() : 1, callIds.get(i));
      if (payload.length > FrameCodec.MAX_PAYLOAD) {
        throw new IllegalStateException("no node could read an entry of " + payload.length + " B");
      }
      payloads.add(payload);
    }
    return payloads;
  }

  private StreamRow add(StreamEntry entry, StreamRow before) {
    StreamRow after = Objects.requireNonNull(entry.applyTo(before, firstSequence + size()));
    entries.add(entry);
    rows.put(after.name(), after);
    return after;
  }
}
