package io.replog.node.local;

import io.replog.core.ElapsedTime;
import io.replog.core.EpochClock;
import io.replog.replication.PeerMessage.ClockReport;
import io.replog.storage.DataDirectory;
import io.replog.storage.EpochClockFile;
import io.replog.storage.disk.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link EpochClock}s that this node knows. The active master tells them to the secondaries,
 * and they tell a candidate with their vote. A lost reading makes entries seem younger, so no
 * failure of the file stops the node. On the node's thread only, except for {@link #millisAfter}.
 */
public final class EpochClocks implements ElapsedTime.Gaps {
  private static final Logger LOG = LoggerFactory.getLogger(EpochClocks.class);

  private final DataDirectory directory;
  private final NodeLoop loop;
  private final EpochClockFile file;
  private final ConcurrentSkipListMap<Long, EpochClock> byEpoch = new ConcurrentSkipListMap<>();
  private final AtomicBoolean isSavePending = new AtomicBoolean();

  /** Guarded by this object, which the writing thread holds. */
  private boolean isClosed;

  EpochClocks(DataDirectory directory, NodeLoop loop) {
    this.directory = directory;
    this.loop = loop;
    this.file = new EpochClockFile(directory.disk());
    UUID cluster = directory.state().clusterId();
    try {
      if (cluster != null) {
        file.read(cluster).forEach(clock -> byEpoch.put(clock.epoch(), clock));
      }
    } catch (IOException | StorageException e) {
      LOG.warn("cannot read the idle times of earlier epochs reason={}", e.getMessage());
    }
  }

  @Override
  public long millisAfter(long epoch, long timestamp, long laterEpoch) {
    EpochClock clock = byEpoch.get(epoch);
    return clock == null ? 0 : clock.millisAfter(timestamp, laterEpoch);
  }

  /** Returns all readings for another node; empty if there are none. */
  public Optional<ClockReport> report() {
    UUID cluster = directory.state().clusterId();
    return cluster == null || byEpoch.isEmpty()
        ? Optional.empty()
        : Optional.of(new ClockReport(cluster, List.copyOf(byEpoch.values())));
  }

  /** Takes the readings that are news, and saves them in the background. */
  public void learn(ClockReport report) {
    if (!report.clusterId().equals(directory.state().clusterId())) {
      return;
    }
    boolean hasChanged = false;
    for (EpochClock clock : report.clocks()) {
      EpochClock known = byEpoch.get(clock.epoch());
      if (known == null || clock.isAfter(known)) {
        byEpoch.put(clock.epoch(), clock);
        hasChanged = true;
      }
      if (byEpoch.size() > EpochClock.MAX) {
        byEpoch.pollFirstEntry();
      }
    }
    if (hasChanged && !isSavePending.getAndSet(true)) {
      loop.executeInBackground(() -> save(report.clusterId()));
    }
  }

  /** Waits for a write that runs. */
  synchronized void close() {
    isClosed = true;
  }

  private synchronized void save(UUID cluster) {
    isSavePending.set(false);
    try {
      if (!isClosed) {
        file.write(cluster, List.copyOf(byEpoch.values()));
      }
    } catch (IOException | StorageException e) {
      LOG.warn("cannot save the idle time of this epoch reason={}", e.getMessage());
    }
  }
}
