package io.replog.node.kept;

import io.replog.core.TransferWindow;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptRequest;
import org.jspecify.annotations.Nullable;

/**
 * Asks a peer for as many chunks of a file as fit a {@link TransferWindow}. The window keeps its
 * size from one file to the next. On the node's thread only.
 */
final class ChunkRequests {
  /**
   * The source answers each request at once, so this bounds its memory for a node that stops
   * reading.
   */
  private static final int MAX_CHUNKS = 16;

  private final NodeLoop loop;
  private final int chunkBytes;
  private final TransferWindow window;
  private @Nullable String askedNode;
  private long askedUpTo;

  ChunkRequests(NodeConfig config, NodeLoop loop) {
    this.loop = loop;
    this.chunkBytes = config.batchBytes();
    this.window =
        new TransferWindow(
            chunkBytes,
            Math.min((long) MAX_CHUNKS * chunkBytes, config.replication().inFlightBytes()));
  }

  /** Begins a file, or continues it at another source. */
  void begin(KeptPeer source, MissingFile wanted, long position) {
    if (!window.isEmpty() || !source.node().equals(askedNode)) {
      window.clear();
    }
    askedNode = source.node();
    askedUpTo = position;
    // only its first chunk tells the length of a catalog
    fill(source, wanted, wanted.file() == null ? position + 1 : wanted.file().bytes());
  }

  /** The file has arrived up to a position. */
  void onChunk(KeptPeer source, MissingFile wanted, long position, long fileBytes) {
    if (!window.awaits(position)) { // the chunk has another length than expected
      window.clear();
      askedUpTo = position;
    }
    window.acknowledged(position, loop.nanoTime());
    fill(source, wanted, fileBytes);
  }

  private void fill(KeptPeer source, MissingFile wanted, long fileBytes) {
    while (askedUpTo < fileBytes && window.hasRoom()) {
      source.link().accept(new KeptRequest(wanted.name(), askedUpTo, false));
      int bytes = (int) Math.min(chunkBytes, fileBytes - askedUpTo);
      askedUpTo += bytes;
      window.sent(askedUpTo, bytes, loop.nanoTime());
    }
  }
}
