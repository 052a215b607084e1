package io.replog.repair;

import io.replog.config.NodeKind;
import io.replog.config.NodeSettings;
import io.replog.core.NodeState;
import io.replog.replication.http.PeerHttp;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogOptions;
import io.replog.storage.recovery.LogRepair;
import java.io.IOException;
import java.net.URI;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a log whose damage was found when the node started. Before the node joins the cluster, it
 * asks the other nodes for the damaged frames. If none of them has these frames within {@code
 * replog.repair.timeout}, the start fails.
 */
public final class StartupRepair {
  private static final Logger LOG = LoggerFactory.getLogger(StartupRepair.class);
  private static final long RETRY_PAUSE_MILLIS = 250;

  private final NodeSettings settings;
  private final PeerHttp peerHttp;
  private final Disk disk;
  private final LogOptions options;

  public StartupRepair(NodeSettings settings, PeerHttp peerHttp, Disk disk, LogOptions options) {
    this.settings = settings;
    this.peerHttp = peerHttp;
    this.disk = disk;
    this.options = options;
  }

  /**
   * Repairs the log and logs the outcome.
   *
   * @return whether the log is intact again
   */
  public boolean repair(DamagedLogException damage) {
    NodeState state = LogRepair.state(disk);
    Set<URI> peers = new OtherReplicas(settings).urls(state);
    LOG.error(
        "damage found file={} offset={} sequence={} node={} asking={}",
        damage.file(),
        damage.offset(),
        damage.sequence(),
        state == null ? "-" : state.node(),
        peers);
    long deadline = System.nanoTime() + settings.storage().repairTimeout().toNanos();
    String why = "no other node is known";
    while (!peers.isEmpty() && System.nanoTime() < deadline) {
      for (URI peer : peers) {
        String failure = repairFrom(damage, peer);
        if (failure == null) {
          return true;
        }
        why = failure;
      }
      pause();
    }
    LOG.error(
        "damage not repaired file={} offset={} why={}. If another node has moved, start this one"
            + " with {} and the new URL",
        damage.file(),
        damage.offset(),
        why,
        settings.kind() == NodeKind.MASTER ? "--secondaries" : "--master");
    return false;
  }

  /**
   * Repairs the log with the frames of one peer. Returns null on success, else the reason of the
   * failure.
   */
  private @Nullable String repairFrom(DamagedLogException damage, URI peer) {
    try {
      PeerRepairSource frames = new PeerRepairSource(peer, peerHttp);
      // ask the peer first, since the repair reads the whole log to find the missing frames
      frames.frames(Math.max(1, damage.sequence()), damage.sequence());
      LogRepair.Repaired repaired = LogRepair.repair(disk, options, frames);
      LOG.warn(
          "damage repaired files={} frames={} from={}", repaired.files(), repaired.frames(), peer);
      return null;
    } catch (IOException | StorageException e) {
      return peer + ": " + (e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage());
    }
  }

  private static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(RETRY_PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
