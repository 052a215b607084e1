package io.replog.node.local;

import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.RollbackFile;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Saves a log before its restart, if it may have the last copy of a lost kept file's entries. */
public final class LastCopy {
  private static final Logger LOG = LoggerFactory.getLogger(LastCopy.class);

  private LastCopy() {}

  /** Returns whether a restart must wait for a peer's status, which every heartbeat brings. */
  public static boolean awaitsStatus(LocalLog log, List<KeptStatus> peers) {
    return peers.isEmpty() && log.state().usesKeptFiles() && hasEntries(log);
  }

  /**
   * Returns the status of a peer that cannot count on getting a file, unless another peer has all
   * files of that entry or a later one. A peer that fetches from a complete node reports no
   * problem.
   */
  public static @Nullable KeptStatus reportOfLoss(List<KeptStatus> peers) {
    return peers.stream()
        .filter(peer -> peer.missingFiles() > 0 && peer.problem() != null)
        .filter(peer -> !hasCompletePeer(peers, peer.sequence()))
        .findFirst()
        .orElse(null);
  }

  /** Returns whether a peer has all files of an offer or keep, or of a later one. */
  private static boolean hasCompletePeer(List<KeptStatus> peers, long sequence) {
    return peers.stream().anyMatch(peer -> peer.catalog() != null && peer.sequence() >= sequence);
  }

  /**
   * Saves the whole log if the peers report a loss.
   *
   * @throws StorageException if the log must not restart now
   */
  static void saveIfNeeded(LocalLog log, List<KeptStatus> peers) {
    String directory = log.disk().describe("");
    if (awaitsStatus(log, peers)) {
      throw new StorageException(
          directory, "the old log stays until a peer has reported its kept files", null);
    }
    KeptStatus loss = reportOfLoss(peers);
    if (loss == null || !hasEntries(log)) {
      return;
    }
    try {
      String file = RollbackFile.writeLastCopy(log.log(), log.usableBytes());
      LOG.warn(
          "saved the old log, which may have the last copy of entries node={} file={} why={}",
          log.state().node(),
          file,
          loss.problem());
    } catch (StorageException e) {
      throw new StorageException(
          directory,
          "the old log stays, because it may have entries of a lost kept file and cannot be saved: "
              + e.getMessage()
              + ". Enlarge this disk, or bring the kept file back",
          e);
    }
  }

  /** Returns whether a disk has a saved log. From any thread. */
  public static boolean isOn(Disk disk) {
    try {
      return disk.list("").stream().anyMatch(RollbackFile::isLastCopy);
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    }
  }

  private static boolean hasEntries(LocalLog log) {
    return log.lastSequence() >= log.log().firstSequence();
  }
}
