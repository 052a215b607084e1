package io.replog.core.stream;

import io.replog.core.Entry;
import io.replog.core.Frame;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a stream frame. An entry states its result: the master decides, and applying an
 * entry decides nothing. Its values hold sequences; only its text holds distances. {@code
 * docs/internals/stream-protocol.md} describes the text.
 *
 * <p>Code that could lose or hide data of a new kind lists all kinds in a {@code switch} without a
 * default, so that the compiler finds it. {@code CONTRIBUTING.md} has the other steps for a new
 * kind.
 */
public sealed interface StreamEntry {
  /** The idempotency key of a stream frame. No client can give a message this key. */
  String KEY = "";

  /** Returns the name of the stream. */
  String name();

  /** Adds a row. */
  record Create(StreamRow row) implements StreamEntry {
    @Override
    public String name() {
      return row.name();
    }
  }

  /** Replaces a row, or adds it. */
  record State(StreamRow row) implements StreamEntry {
    @Override
    public String name() {
      return row.name();
    }
  }

  /**
   * Adds data to a stream.
   *
   * @param end the offset after this append
   * @param bytes total length of the stream's appends, with this one
   * @param links sequences of earlier appends, the nearest first
   * @param parts number of {@link Part} entries directly before this one
   * @param text the stored body, or its last piece
   * @param timeMillis the timestamp of the frame in which a master first wrote this append; 0 if
   *     version 0.13.0 or an earlier one did
   * @param trace the {@link Traceparent} of the write, or null
   */
  record Append(
      String name,
      Offset end,
      long bytes,
      List<Long> links,
      RowChange change,
      boolean base64,
      int parts,
      ByteBuffer text,
      long timeMillis,
      @Nullable String trace)
      implements StreamEntry {
    Origin origin() {
      return new Origin(timeMillis, trace);
    }

    Append at(long millis) {
      return new Append(name, end, bytes, links, change, base64, parts, text, millis, trace);
    }
  }

  /** Repeats an append without changing the table. Links may lead to it. Nothing writes it yet. */
  record Copy(Append append) implements StreamEntry {
    @Override
    public String name() {
      return append.name();
    }
  }

  /** Carries a piece of the body of the next append. */
  record Part(String name, ByteBuffer text) implements StreamEntry {}

  /** Changes a row without data. */
  record Update(String name, RowChange change) implements StreamEntry {}

  /** Removes a row. */
  record Delete(String name) implements StreamEntry {}

  /** Returns whether the entries of this frame are stream entries, whatever their text. */
  static boolean isStreamFrame(Frame frame) {
    return KEY.equals(frame.first().key());
  }

  /** Returns whether a frame only writes the {@link StreamRow#clock} row. It decodes nothing. */
  static boolean isClockRecord(Frame frame) {
    return isStreamFrame(frame)
        && frame.entries().size() == 1
        && EntryCodec.isClockRecord(frame.first().payload());
  }

  /**
   * Decodes the payload of an entry of a stream frame.
   *
   * @return null if the payload is malformed or of an unknown kind
   */
  static @Nullable StreamEntry decode(long sequence, byte[] payload) {
    return EntryCodec.decode(sequence, payload);
  }

  /**
   * Returns the number of entries of a stream frame, from the payload of its first entry. An export
   * shows no frames, so an import needs this. A malformed entry counts as a frame of its own.
   */
  static int frameLength(byte[] firstPayload) {
    return EntryCodec.frameLength(firstPayload);
  }

  /** Visits the stream's name and the id of each {@link Call} that a stream frame stores. */
  static void forEachCall(Frame frame, BiConsumer<String, String> visitor) {
    for (Entry logged : frame.entries()) {
      String id = EntryCodec.callId(logged.payload());
      StreamEntry entry = id == null ? null : decode(logged.sequence(), logged.payload());
      if (entry != null) {
        visitor.accept(entry.name(), id);
      }
    }
  }

  /** Returns whether an entry has a cap or a floor, which only format 2 may have. */
  static boolean needsFence(byte[] payload) {
    return switch (decode(0, payload)) {
      case Create create -> create.row().forgets();
      case State state -> state.row().forgets();
      case Update update -> update.change().cut() != null;
      case Append append -> append.change().cut() != null;
      case Copy _, Part _, Delete _ -> false;
      case null -> false;
    };
  }

  /**
   * Returns the stream's row after this entry, or null if it then has none. An entry that does not
   * fit the row leaves it as it is.
   */
  default @Nullable StreamRow applyTo(@Nullable StreamRow before, long sequence) {
    return switch (this) {
      case Create create -> create.row().anchoredAt(sequence);
      case State state -> state.row().anchoredAt(sequence);
      case Append append ->
          before == null || append.end().n() != before.end().n() + 1
              ? before
              : before.after(before.tail().after(append, sequence), append.change());
      case Update update -> before == null ? null : before.after(before.tail(), update.change());
      case Delete _ -> null;
      case Copy _, Part _ -> before;
    };
  }
}
