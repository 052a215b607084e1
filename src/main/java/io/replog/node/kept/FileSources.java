package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.core.Membership;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Tells a node which of its peers can give it the kept files. On the node's thread only. */
final class FileSources {
  private final NodeConfig config;
  private final NodeLoop loop;
  private final CatalogEntries entries;
  private final Collection<KeptPeer> peers;

  /** The peers are a live view. */
  FileSources(
      NodeConfig config, NodeLoop loop, CatalogEntries entries, Collection<KeptPeer> peers) {
    this.config = config;
    this.loop = loop;
    this.entries = entries;
    this.peers = peers;
  }

  /**
   * Returns the peers in the order in which to ask them for a file: first those that have just been
   * heard and have all files. The file's name orders equal ones, which spreads the load.
   *
   * @param attempt each further attempt begins at another of the equal peers
   */
  List<KeptPeer> inOrderFor(Hash name, int attempt) {
    List<KeptPeer> sources = new ArrayList<>(peers);
    Collections.rotate(sources, (name.hashCode() ^ config.id().hashCode()) + attempt);
    long silentNanos = 2 * config.detection().heartbeat().toNanos();
    long now = loop.nanoTime();
    sources.sort(
        Comparator.comparing((KeptPeer peer) -> now - peer.heardNanos() > silentNanos)
            .thenComparing(peer -> !isComplete(peer.status())));
    return sources;
  }

  /**
   * Returns whether a peer has all files of the catalog that this node obeys, or of a later one.
   */
  boolean isComplete(KeptStatus peer) {
    CatalogEntry entry = entries.saved();
    Hash inForce = entry == null ? null : entry.catalog();
    return entry != null
        && inForce != null
        && (peer.has(inForce) || (peer.catalog() != null && peer.sequence() >= entry.sequence()));
  }

  boolean hasCompletePeer() {
    return peers.stream().anyMatch(peer -> isComplete(peer.status()));
  }

  /**
   * Returns whether a master lacks files, but fetches them from a node that has all. It then
   * reports no problem, and passes on the chunks that a secondary asks for.
   */
  boolean hasFetchingPeer() {
    CatalogEntry entry = entries.saved();
    return entry != null
        && peers.stream()
            .map(KeptPeer::status)
            .anyMatch(
                peer ->
                    peer.sequence() >= entry.sequence()
                        && peer.missingFiles() > 0
                        && peer.problem() == null);
  }

  /** Returns whether the peers cover the catalog, and none of them still needs files. */
  boolean areEnough(Membership membership) {
    return peers.stream().allMatch(peer -> isComplete(peer.status()))
        && Coverage.holds(
            membership.inForce(),
            store -> peers.stream().anyMatch(peer -> peer.status().store().equals(store)));
  }

  /** Returns whether a peer obeys a later offer or keep than the one at a sequence. */
  boolean hasPeerAfter(long sequence) {
    return peers.stream().anyMatch(peer -> peer.status().sequence() > sequence);
  }
}
