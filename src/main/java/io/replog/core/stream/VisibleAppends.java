package io.replog.core.stream;

import io.replog.core.stream.StreamEntry.Append;
import io.replog.core.stream.UnreadableStreamException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a read of its own stream shows an append, for the feed. Unlike {@link Liveness},
 * it ignores what only forks read, and fails when in doubt. The table must be confirmed, and have
 * applied every append that it is asked about. One thread at a time.
 */
public final class VisibleAppends {
  private static final int MAX_CACHED = 10_000;

  /**
   * An append with its whole body.
   *
   * @param streamId the {@link StreamRow#id}
   * @param start the offset before the append
   * @param data as {@link StreamBody#data} has it
   */
  public record Visible(
      Append append,
      int streamId,
      String contentType,
      boolean isJson,
      Offset start,
      ByteBuffer data) {}

  /** The stream that has a name now. */
  private static final class Owner {
    final StreamRow row;
    final Floor floor;
    final boolean isJson;

    /** Entries of this name from here on are the stream's. Earlier ones may be a predecessor's. */
    long ownsFrom;

    Owner(StreamRow row) {
      this.row = row.forReads();
      this.floor = row.floor();
      this.isJson = row.isJson();
      this.ownsFrom = Heirs.inherited(row) == 0 ? row.tail().first() : row.anchor();
    }
  }

  private final StreamTable.Snapshot table;
  private final Links.Lookup<RuntimeException> log;
  private final Map<String, Owner> owners = new HashMap<>();

  public VisibleAppends(StreamTable.Snapshot table, Links.Lookup<RuntimeException> log) {
    this.table = table;
    this.log = log;
  }

  /**
   * Returns the append at a sequence with its body, or null if its stream does not show it.
   *
   * @throws UnreadableStreamException if the log lacks an entry that the answer needs
   */
  public @Nullable Visible find(Append append, long sequence) throws UnreadableStreamException {
    Owner owner = ownerOf(append.name());
    long n = append.end().n();
    if (owner == null
        || n <= Heirs.inherited(owner.row)
        || n > owner.row.end().n()
        || owner.floor.hides(n, append.bytes())
        || (owner.row.settings().trimmedWithLog()
            && sequence - append.parts() < log.givenUpBefore())
        || !owns(owner, n, sequence)) {
      return null;
    }
    StreamBody body = bodyOf(append, sequence);
    return new Visible(
        append,
        owner.row.id(),
        owner.row.settings().contentType(),
        owner.isJson,
        new Offset(n - 1, body.sumBefore(append.end().sum())),
        append.parts() == 0 && !append.base64() ? append.text() : ByteBuffer.wrap(body.data()));
  }

  private @Nullable Owner ownerOf(String name) {
    if (owners.size() == MAX_CACHED) {
      owners.clear();
    }
    return owners.computeIfAbsent(name, this::lookUp);
  }

  private @Nullable Owner lookUp(String name) {
    StreamRow row = table.get(name);
    return row == null || row.gone() ? null : new Owner(row);
  }

  /** A fork's {@code first} is its source's, so only the links tell which appends are its own. */
  private boolean owns(Owner owner, long n, long sequence) throws UnreadableStreamException {
    if (sequence < owner.ownsFrom && Heirs.inherited(owner.row) > 0) {
      try {
        owner.ownsFrom = Math.min(owner.ownsFrom, Links.sequenceOf(owner.row, n, log));
      } catch (UnreadableStreamException e) {
        // a floor in bytes can hide the fork's append n, although a predecessor's passes it
        if (e.reason() != Reason.TRIMMED || owner.floor.bytes() == 0) {
          throw e;
        }
      }
    }
    return sequence >= owner.ownsFrom;
  }

  private StreamBody bodyOf(Append append, long sequence) throws UnreadableStreamException {
    List<ByteBuffer> parts = new ArrayList<>(1);
    for (long at = sequence - append.parts(); at < sequence; at++) {
      byte[] payload = log.payloadAt(at);
      if (payload == null || !(StreamEntry.decode(at, payload) instanceof StreamEntry.Part part)) {
        throw new UnreadableStreamException(
            Reason.BROKEN_LINK, "the log lacks entry " + at + ", which is a part of the append");
      }
      parts.add(part.text());
    }
    parts.add(append.text());
    return new StreamBody(parts, append.base64());
  }
}
