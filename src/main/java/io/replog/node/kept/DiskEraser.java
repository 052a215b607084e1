package io.replog.node.kept;

import io.replog.archive.Archive;
import io.replog.core.Era;
import io.replog.core.Hash;
import io.replog.core.NodeState;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.DiskReport;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.RollbackFile;
import io.replog.storage.log.RolledBackStreams;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's part in an erasure. Once the log is trimmed to the seal and the replaced kept files
 * are swept, it deletes all other copies and fsyncs. It does so again after each start, so a node
 * that has missed an erasure catches up. On the node's thread only.
 */
final class DiskEraser {
  private static final Logger LOG = LoggerFactory.getLogger(DiskEraser.class);
  private static final Duration RETRY = Duration.ofSeconds(2);

  private final LocalLog localLog;
  private final LocalHistory history;
  private final Disk disk;
  private final NodeLoop loop;
  private final KeptInventory inventory;
  private final KeptFetcher fetcher;
  private final Runnable onChange;
  private final BackgroundJob job;
  private long era;

  /** For this seal, a sweep has been asked for after the last writer of an older file had ended. */
  private long sweptFor;

  /** Nothing is left from before this seal, except what only an operator may delete. */
  private long purgedBefore;

  private long erasedBefore;
  private long retryNanos;
  private @Nullable String problem;

  DiskEraser(
      LocalLog localLog,
      LocalHistory history,
      NodeLoop loop,
      KeptInventory inventory,
      KeptFetcher fetcher,
      Runnable onChange) {
    this.localLog = localLog;
    this.history = history;
    this.disk = localLog.disk();
    this.loop = loop;
    this.inventory = inventory;
    this.fetcher = fetcher;
    this.onChange = onChange;
    this.job = new BackgroundJob(loop);
    this.retryNanos = loop.nanoTime();
  }

  long era() {
    return era;
  }

  long purgedBefore() {
    return purgedBefore;
  }

  DiskReport report() {
    return new DiskReport(localLog.state().node(), era, erasedBefore, false, problem);
  }

  /**
   * Does the next thing that is due.
   *
   * @param eraOfPeers a standby learns of a new era only from its peers, before it rolls back
   */
  void advance(long eraOfPeers) {
    NodeState state = localLog.state();
    long now =
        Math.max(eraOfPeers, Era.of(Math.max(state.promisedEpoch(), localLog.log().lastEpoch())));
    if (job.isRunning()) {
      return;
    }
    if (now != era) {
      era = now;
      sweptFor = 0;
      purgedBefore = 0;
      erasedBefore = 0;
      problem = null;
    }
    CatalogEntry entry = history.catalogEntries().saved();
    Erasure erasure = CatalogEntry.erasureIn(era, entry);
    if (inventory.isSwept()) {
      history.catalogEntries().seals().onCatalogServed(erasure);
    }
    long first = localLog.log().firstSequence();
    long seal = first >= erasure.compacted() ? erasure.compacted() : erasure.erased();
    boolean isDue = seal > (seal > erasure.erased() ? erasedBefore : purgedBefore);
    if (entry == null
        || !isDue
        || first < seal
        || loop.nanoTime() - retryNanos < 0
        || !inventory.isSwept()) {
      return;
    }
    if (sweptFor == seal) {
      purge(seal, entry.lost());
    } else if (hasNoWriter()) {
      sweptFor = seal;
      inventory.sweepAgain();
    }
  }

  /** A former master's last upload could otherwise arrive after the archive has been checked. */
  private boolean hasNoWriter() {
    Archive archive = history.archive();
    return fetcher.isIdle()
        && !history.kept().directory().hasOpenDrafts()
        && (archive == null || !archive.hasLateUploads());
  }

  private void purge(long seal, List<Hash> lost) {
    List<String> rolledBack;
    try {
      if (!localLog.deleteTableBefore(seal)) {
        return;
      }
      disk.delete(LogFiles.ROLLED_BACK_TEMPORARY);
      rolledBack = disk.list("").stream().filter(RollbackFile.NAME.asMatchPredicate()).toList();
    } catch (IOException e) {
      onFailure(e.toString());
      return;
    }
    job.run(
        () -> deleteAndSync(seal, lost, rolledBack),
        left -> {
          purgedBefore = seal;
          if (left.isEmpty()) {
            erasedBefore = seal;
            problem = null;
          } else {
            onFailure(
                String.join(", ", left)
                    + " may have acknowledged data beside stream entries; save what you need of it,"
                    + " and delete it");
          }
          onChange.run();
        },
        this::onFailure);
  }

  /** Off the node's thread. Returns the files that it leaves to the operator. */
  private List<String> deleteAndSync(long seal, List<Hash> lost, List<String> rolledBack) {
    List<String> left = new ArrayList<>();
    try {
      history.kept().directory().setAsideIntact(lost); // also one whose read has failed by chance
      left.addAll(history.kept().directory().setAsideFiles());
      history.kept().directory().purge(lost);
      LogFiles.deleteBefore(disk, seal);
      for (String name : rolledBack) {
        switch (RolledBackStreams.in(disk, name, era)) {
          case NO_STREAM -> {}
          case ONLY_STREAMS -> disk.delete(name);
          case MIXED -> left.add(disk.describe(name));
        }
      }
      disk.syncDirectory("");
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    }
    return left;
  }

  private void onFailure(String why) {
    if (!why.equals(problem)) {
      LOG.warn("cannot erase all of this disk node={} why={}", localLog.state().node(), why);
    }
    problem = why;
    retryNanos = loop.nanoTime() + RETRY.toNanos();
  }
}
