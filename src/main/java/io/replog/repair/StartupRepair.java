package io.replog.repair;

import io.replog.config.NodeKind;
import io.replog.core.Configuration;
import io.replog.core.NodeState;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.RepairSource;
import io.replog.storage.recovery.LogRepair;
import io.replog.storage.recovery.OldSegments;
import io.replog.storage.recovery.StateFile;
import java.io.IOException;
import java.net.URI;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the data directory of a starting node, and repairs the damage that this finds. Before the
 * node joins the cluster, it asks the other nodes for the damaged frames. If none of them has these
 * frames within {@code replog.repair.timeout}, the start fails.
 */
public final class StartupRepair {
  private static final Logger LOG = LoggerFactory.getLogger(StartupRepair.class);

  private final NodeKind kind;
  private final RepairSettings settings;
  private final RepairEnvironment environment;
  private final Disk disk;
  private final LogOptions options;

  public StartupRepair(
      NodeKind kind,
      RepairSettings settings,
      RepairEnvironment environment,
      Disk disk,
      LogOptions options) {
    this.kind = kind;
    this.settings = settings;
    this.environment = environment;
    this.disk = disk;
    this.options = options;
  }

  /**
   * Opens the directory. The caller must run a {@link LogScrubber}, which checks what the start
   * skips.
   *
   * @throws DamagedLogException if the repair has failed
   * @throws DamagedFileException if no repair is possible
   */
  public DataDirectory open(Function<LogOptions, DataDirectory> opener) {
    LogOptions chosen = maySkip() ? options.withScannedBytes(settings.scannedBytes()) : options;
    try {
      return opener.apply(chosen);
    } catch (DamagedLogException damage) {
      String failure = repair(damage);
      if (failure != null) {
        throw giveUp(damage, failure);
      }
    }
    try {
      DataDirectory repaired = opener.apply(chosen);
      repaired.log().sealedSegments().recordRepairAtStart();
      return repaired;
    } catch (DamagedLogException again) {
      throw giveUp(again, SegmentRepair.DAMAGED_AGAIN);
    }
  }

  private DamagedLogException giveUp(DamagedLogException damage, String why) {
    OldSegments.distrust(disk, damage);
    return damage.notRepaired(why, disk);
  }

  /** A node with the only copy would acknowledge appends, and then stop for good. */
  private boolean maySkip() {
    NodeState state;
    try {
      state = new StateFile(disk).read().orElse(null);
    } catch (IOException | StorageException e) {
      return false; // opening the directory reports this
    }
    return state != null
        && settings.skipped().bytesPerSecond() > 0
        && !leadsAlone(state)
        && !environment.replicas(state).isEmpty();
  }

  /** Such a master may still know URLs: its own former one, or that of an empty secondary. */
  private static boolean leadsAlone(NodeState state) {
    Configuration known = state.membership().committed();
    // a standby that has never led knows no configuration
    return (state.incumbentEpoch() > 0 || known.version() > 0)
        && known.seats().stream().allMatch(seat -> seat.store() == null);
  }

  /**
   * Repairs the log and logs the outcome.
   *
   * @return null if the log is intact again, else the reason of the failure
   */
  private @Nullable String repair(DamagedLogException damage) {
    NodeState state = LogRepair.state(disk);
    Set<URI> peers = environment.replicas(state);
    LOG.error(
        "damage found file={} offset={} sequence={} node={} asking={}",
        damage.file(),
        damage.offset(),
        damage.sequence(),
        state == null ? "-" : state.node(),
        peers);
    long deadline = environment.nanoTime() + settings.timeout().toNanos();
    String why = "no other node is known";
    while (!peers.isEmpty() && environment.nanoTime() < deadline) {
      for (URI peer : peers) {
        String failure = repairFrom(damage, peer);
        if (failure == null) {
          return null;
        }
        why = failure;
      }
      environment.sleep(SegmentRepair.RETRY_PAUSE);
    }
    LOG.error(
        "damage not repaired file={} offset={} why={}. If another node has moved, start this one"
            + " with {} and the new URL",
        damage.file(),
        damage.offset(),
        why,
        kind == NodeKind.MASTER ? "--secondaries" : "--master");
    return why;
  }

  /**
   * Repairs the log with the frames of one peer. Returns null on success, else the reason of the
   * failure.
   */
  private @Nullable String repairFrom(DamagedLogException damage, URI peer) {
    try {
      RepairSource frames = environment.framesOf(peer);
      // ask the peer first, since the repair reads the whole log to find the missing frames
      frames.frames(Math.max(1, damage.sequence()), damage.sequence());
      LogRepair.Repaired repaired =
          LogRepair.repair(disk, options, frames, environment::newStoreId);
      LOG.warn(
          "damage repaired files={} frames={} from={}", repaired.files(), repaired.frames(), peer);
      return null;
    } catch (DamagedFileException noPeerHelps) {
      throw noPeerHelps;
    } catch (IOException | StorageException e) {
      return peer + ": " + SegmentRepair.describe(e);
    }
  }
}
