package io.replog.node.kept;

import io.replog.core.Era;
import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptRequest;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptFileException;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes room on a secondary whose log has restarted. Its disk may be too small for both its old
 * kept files and the log that leads to the newest keep. So it reads the master's catalog into
 * memory, and deletes the files that this catalog has replaced.
 *
 * <p>The master reports only a committed catalog, and no majority needs a file that a later
 * committed catalog omits. On the node's thread only.
 */
final class ReplacedFiles {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedFiles.class);

  /** The master's catalog, which is later than the entry that this node has saved. */
  private record Transfer(
      KeptPeer master, Hash name, CatalogEntry saved, ByteArrayOutputStream bytes) {}

  private final LocalLog localLog;
  private final CatalogEntries entries;
  private final KeptInventory inventory;
  private final NodeLoop loop;
  private final Duration timeout;
  private final Collection<KeptPeer> peers;
  private @Nullable Transfer transfer;
  private long requestedNanos;

  /** The peers are a live view. */
  ReplacedFiles(
      LocalLog localLog,
      CatalogEntries entries,
      KeptInventory inventory,
      NodeLoop loop,
      Duration timeout,
      Collection<KeptPeer> peers) {
    this.localLog = localLog;
    this.entries = entries;
    this.inventory = inventory;
    this.loop = loop;
    this.timeout = timeout;
    this.peers = peers;
  }

  /** Asks for the master's catalog, if that is due. Called at every heartbeat. */
  void tick() {
    if (transfer != null && loop.nanoTime() - requestedNanos < timeout.toNanos()) {
      return;
    }
    transfer = null;
    CatalogEntry saved = entries.saved();
    if (saved == null
        || !inventory.mayHaveReplacedFiles()
        || Era.of(saved.epoch()) != Era.of(localLog.state().promisedEpoch())) {
      return;
    }
    for (KeptPeer peer : peers) {
      KeptStatus status = peer.status();
      Hash name = status.catalog();
      if (name != null
          && status.store().equals(localLog.state().promisedTo())
          && status.sequence() > saved.sequence()) {
        request(new Transfer(peer, name, saved, new ByteArrayOutputStream()));
      }
    }
  }

  void onChunk(String node, KeptChunk chunk) {
    Transfer now = transfer;
    if (now == null
        || !now.master().node().equals(node)
        || !chunk.name().equals(now.name())
        || chunk.position() != now.bytes().size()) {
      return;
    }
    transfer = null;
    if (!chunk.bytes().hasRemaining() || chunk.fileBytes() > Catalog.MAX_BYTES) {
      return; // the master has taken another step
    }
    byte[] part = new byte[chunk.bytes().remaining()];
    chunk.bytes().duplicate().get(part);
    now.bytes().writeBytes(part);
    if (now.bytes().size() < chunk.fileBytes()) {
      request(now);
      return;
    }
    try {
      inventory.deleteReplaced(now.saved(), Catalog.decode(now.name(), now.bytes().toByteArray()));
    } catch (KeptFileException e) {
      LOG.warn("cannot use the master's catalog master={} why={}", node, e.getMessage());
      now.master().link().accept(new KeptRequest(now.name(), 0, true));
    }
  }

  private void request(Transfer next) {
    transfer = next;
    requestedNanos = loop.nanoTime();
    next.master().link().accept(new KeptRequest(next.name(), next.bytes().size(), false));
  }
}
