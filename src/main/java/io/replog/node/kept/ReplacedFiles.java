package io.replog.node.kept;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Era;
import io.replog.core.Hash;
import io.replog.core.HashChain;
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
import java.nio.ByteBuffer;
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
 * committed catalog omits. Its status names the catalog only once it has all files. Until then the
 * secondary requests the file {@link #NAME}, which has the sequence of the master's entry (u64) and
 * the catalog's name. On the node's thread only.
 */
final class ReplacedFiles {
  static final Hash NAME = HashChain.ofContent("the name of the catalog".getBytes(UTF_8));

  private static final int NAME_BYTES = Long.BYTES + Hash.BYTES;
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedFiles.class);

  /** A catalog of the entry that this node has saved, or of the master's later one. */
  private record Transfer(
      KeptPeer master,
      Hash name,
      CatalogEntry saved,
      boolean isLater,
      ByteArrayOutputStream bytes) {}

  /** A master's answer to a request for {@link #NAME}. */
  private record Answer(String node, long sequence, Hash catalog) {}

  private final LocalLog localLog;
  private final CatalogEntries entries;
  private final KeptInventory inventory;
  private final ChunkTimeout timeout;
  private final Collection<KeptPeer> peers;
  private @Nullable Transfer transfer;
  private @Nullable Answer answer;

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
    this.timeout = new ChunkTimeout(loop, timeout);
    this.peers = peers;
  }

  /**
   * Asks the master for a catalog, if that is due. Called at every heartbeat.
   *
   * @param needsRoom whether the disk is too full for a missing file, which may be a catalog
   */
  void tick(boolean needsRoom) {
    if (transfer != null && !timeout.isOver()) {
      return;
    }
    transfer = null;
    Answer last = answer;
    answer = null;
    CatalogEntry saved = entries.saved();
    if (saved == null || Era.of(saved.epoch()) != Era.of(localLog.state().promisedEpoch())) {
      return;
    }
    Hash unread =
        saved.catalogs().stream()
            .filter(name -> needsRoom && inventory.catalog(name) == null)
            .findFirst()
            .orElse(null);
    for (KeptPeer peer : peers) {
      KeptStatus status = peer.status();
      boolean isLater = status.sequence() > saved.sequence() && inventory.mayHaveReplacedFiles();
      if (!status.store().equals(localLog.state().promisedTo())) {
        continue;
      }
      Hash name = isLater ? catalogOf(peer, last, saved) : unread;
      if (name != null) {
        request(new Transfer(peer, name, saved, isLater, new ByteArrayOutputStream()));
      } else if (isLater) {
        peer.link().accept(new KeptRequest(NAME, 0, false));
      }
    }
  }

  private static @Nullable Hash catalogOf(
      KeptPeer master, @Nullable Answer last, CatalogEntry saved) {
    Hash complete = master.status().catalog();
    return complete == null
            && last != null
            && last.node().equals(master.node())
            && last.sequence() > saved.sequence()
        ? last.catalog()
        : complete;
  }

  /**
   * Answers a request for {@link #NAME} on a master.
   *
   * @param hasCompletePeer whether a secondary has all files. Otherwise the replaced files may have
   *     the last copies of entries
   */
  KeptChunk name(boolean hasCompletePeer) {
    CatalogEntry entry = entries.saved();
    Hash name = entry == null ? null : entry.catalog();
    if (entry == null || name == null || inventory.catalog(name) == null || !hasCompletePeer) {
      return new KeptChunk(NAME, 0, 0, ByteBuffer.allocate(0));
    }
    ByteBuffer out = ByteBuffer.allocate(NAME_BYTES).putLong(entry.sequence());
    name.write(out);
    return new KeptChunk(NAME, 0, NAME_BYTES, out.flip());
  }

  void onPartReceived(String node) {
    if (transfer != null && transfer.master().node().equals(node)) {
      timeout.onPartReceived();
    }
  }

  void onChunk(String node, KeptChunk chunk) {
    if (chunk.name().equals(NAME) && chunk.bytes().remaining() == NAME_BYTES) {
      ByteBuffer in = chunk.bytes().duplicate();
      answer = new Answer(node, in.getLong(), Hash.read(in));
    }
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
      Catalog catalog = Catalog.decode(now.name(), now.bytes().toByteArray());
      if (now.isLater()) {
        inventory.deleteReplaced(now.saved(), catalog);
      } else {
        inventory.learn(now.name(), catalog);
      }
    } catch (KeptFileException e) {
      LOG.warn("cannot use the master's catalog master={} why={}", node, e.getMessage());
      now.master().link().accept(new KeptRequest(now.name(), 0, true));
    }
  }

  private void request(Transfer next) {
    transfer = next;
    timeout.restart();
    next.master().link().accept(new KeptRequest(next.name(), next.bytes().size(), false));
  }
}
