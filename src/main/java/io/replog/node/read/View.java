package io.replog.node.read;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.StreamApi;
import org.jspecify.annotations.Nullable;

/**
 * The table of streams as {@link ReadIndex} shows it to a read. It does not change during the
 * read's callback. After the callback, only {@link #doubt} may be called.
 */
public final class View {
  private final StreamApi streams;
  private final DecodedRows rows;
  private final @Nullable Doubt doubt;

  /** How often the node had discarded its table before it asked for the read index. */
  final int resets;

  View(StreamApi streams, DecodedRows rows, @Nullable Doubt doubt, int resets) {
    this.streams = streams;
    this.rows = rows;
    this.doubt = doubt;
    this.resets = resets;
  }

  /**
   * Returns null if the table has every change that was acknowledged before the read arrived.
   * Otherwise its data is still committed, but it proves neither an end nor an absence.
   */
  public @Nullable Doubt doubt() {
    return doubt;
  }

  /** Returns {@link StreamRow#forReads}, or null if the table has no such stream. */
  public @Nullable StreamRow row(String name) {
    return rows.get(name);
  }

  /** Like {@link #row}, with the producers and the positions of readers. */
  public @Nullable StreamRow fullRow(String name) {
    return streams.row(name);
  }

  /** Returns all rows. Scan them on another thread than the node's. */
  public StreamTable.Snapshot snapshot() {
    return streams.snapshot();
  }

  public long appliedSequence() {
    return streams.appliedSequence();
  }
}
