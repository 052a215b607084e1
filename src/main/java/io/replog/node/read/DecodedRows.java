package io.replog.node.read;

import io.replog.core.stream.StreamRow;
import io.replog.node.api.Node;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a row once for all its readers, until the node applies another entry. On the node's
 * thread only.
 */
final class DecodedRows {
  /** With more rows, it begins anew. */
  private static final int MAX_ROWS = 2048;

  private final Node node;
  private Map<String, StreamRow> rows = new HashMap<>();
  private long sequence;

  DecodedRows(Node node) {
    this.node = node;
  }

  /** Returns {@link StreamRow#forReads}, or null if the table has no such stream. */
  @Nullable StreamRow get(String name) {
    long applied = node.streams().appliedSequence();
    if (applied != sequence || rows.size() >= MAX_ROWS) {
      sequence = applied;
      clear();
    }
    return rows.computeIfAbsent(name, this::decode);
  }

  void clear() {
    rows = new HashMap<>();
  }

  private @Nullable StreamRow decode(String name) {
    StreamRow full = node.streams().row(name);
    return full == null ? null : full.forReads();
  }
}
