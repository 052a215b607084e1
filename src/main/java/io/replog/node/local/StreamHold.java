package io.replog.node.local;

import static java.util.Objects.requireNonNull;

import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import org.jspecify.annotations.Nullable;

/**
 * Knows the oldest entry that the streams need, so that no node trims it: every anchor, every first
 * append, and every entry that is not applied yet. It remembers the stream that needs that entry,
 * and scans the table only after that stream has let go. Until the scan ends, the older limit
 * holds.
 *
 * <p>On the node's thread only.
 */
public final class StreamHold {
  /**
   * How far the streams let the log be trimmed.
   *
   * @param keepFrom the first sequence to keep
   * @param stream the stream that needs this entry, or null if the entry is not applied yet
   */
  public record Limit(long keepFrom, @Nullable String stream) {
    /** Returns the reason for users. */
    public String why() {
      return stream == null
          ? "this node still reads its log to find the streams in it"
          : "the stream %s needs the entries from %d on; delete it to free them"
              .formatted(StreamName.toPath(stream), keepFrom);
    }
  }

  /** After the entry {@code at}, no stream needs an entry below {@code from}. */
  public record Marker(long at, long from) {}

  private static final Limit NONE = new Limit(Long.MAX_VALUE, null);

  private final StreamApplier applier;

  /** No row needs an older entry. */
  private Limit oldest = NONE;

  /** The result so far of the scan that runs, null if none does. */
  private @Nullable Limit scanned;

  private boolean hasHadRow;

  /** The last sequence with which a stream has let go of entries. */
  private long releasedAt;

  /** A limit that applies to this node once the entry {@code at} is on its disk. */
  private Marker pending = new Marker(0, 1);

  private long durableLimit = 1;

  StreamHold(StreamApplier applier) {
    this.applier = applier;
  }

  /** Returns the limit for all nodes. A table in replay lacks rows, so it keeps everything. */
  public Limit limit() {
    if (!applier.advance()) {
      return new Limit(1, null);
    }
    refresh();
    return oldest.stream() == null
        ? new Limit(applier.appliedSequence() + 1, null)
        : new Limit(Math.max(1, oldest.keepFrom()), oldest.stream());
  }

  /** Returns the marker for the archive; null during a replay, or if there never was a stream. */
  public @Nullable Marker marker() {
    return applier.advance() && hasHadRow
        ? new Marker(applier.appliedSequence(), limit().keepFrom())
        : null;
  }

  /**
   * Returns how far this node may trim its own log. A deletion frees entries only once it is on
   * this node's disk: after a crash, the log would otherwise have neither the stream nor its end.
   */
  long limitLocalTrim(long wanted, long durableSequence) {
    if (wanted > durableLimit) {
      long keepFrom = limit().keepFrom();
      Marker now = new Marker(releasedAt, keepFrom);
      if (now.at() <= durableSequence) {
        durableLimit = now.from();
        pending = now;
      } else if (pending.at() <= durableSequence) {
        durableLimit = Math.min(pending.from(), now.from());
        pending = now;
      }
    }
    return Math.min(wanted, durableLimit);
  }

  void onChange(StreamTable.Applied change, long sequence) {
    hasHadRow = true;
    StreamRow before = change.before();
    StreamRow after = change.after();
    if (before != null && (after == null || after.anchor() != before.anchor())) {
      releasedAt = sequence;
    }
    if (after != null) {
      oldest = older(oldest, after);
      scanned = scanned == null ? null : older(scanned, after);
      durableLimit = Math.min(durableLimit, after.oldestNeeded());
    }
  }

  private void refresh() {
    String stream = oldest.stream();
    if (stream == null || scanned != null) {
      return;
    }
    StreamRow row = applier.row(stream);
    if (row == null || row.oldestNeeded() != oldest.keepFrom()) {
      scanned = NONE;
      applier.scan(
          visited -> scanned = older(requireNonNull(scanned), visited),
          () -> {
            oldest = requireNonNull(scanned);
            scanned = null;
          });
    }
  }

  private static Limit older(Limit limit, StreamRow row) {
    return row.oldestNeeded() < limit.keepFrom()
        ? new Limit(row.oldestNeeded(), row.name())
        : limit;
  }
}
