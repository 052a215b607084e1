package io.replog.node.stream;

import io.replog.core.FrameCodec;
import io.replog.core.Membership;
import io.replog.core.Refusal;
import io.replog.node.api.StreamApi.Disk;
import io.replog.node.kept.Backfill;
import io.replog.node.local.DiskSpace;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.FreeSpace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a reserve for the deletions of streams, on the master's disk and on those of a majority. A
 * stream holds the log, and full disks could not commit the deletion that frees it. Entries that
 * free the log need no admission; all others ask here first.
 *
 * <p>A <i>position</i> counts the bytes that this master has appended, and a quarter more for
 * indexes, headers and partly used blocks. A measurement gives the position at which a disk is
 * full, so it stays valid through a burst, and for a secondary that lags. The kept files that the
 * master lacks count as used. On the node's thread only.
 */
public final class StreamHeadroom {
  /** The master notes its position, and measures again, this often in each segment. */
  private static final int SAMPLES_PER_SEGMENT = 32;

  private static final int MAX_SAMPLES = 1024;

  /** Leaves room for arithmetic. */
  private static final long UNLIMITED_BYTES = Long.MAX_VALUE / 4;

  /** The disk of {@code node} is full at this position. */
  private record Limit(String node, long position) {}

  private final MasterContext context;
  private final LocalLog localLog;
  private final StreamOverlay overlay;
  private final Replicators replicators;
  private final Predicate<String> needsRoomOn;
  private final LongSupplier position;
  private final long segmentBytes;
  private final TreeMap<Long, Long> positionsBySequence = new TreeMap<>();
  private long writtenPosition;
  private long sampledPosition;
  private long owedBytes;

  /** See {@link DiskSpace#longFrameBytes()}; 0 without compaction. */
  private long longFrameBytes;

  /** Null if it needs a new measurement. */
  private @Nullable Limit limit;

  /**
   * @param needsRoomOn whether the steps of compaction need room on a secondary
   * @param assignedBytes returns the size of all frames that have got a sequence from this master
   */
  public StreamHeadroom(
      MasterContext context,
      StreamOverlay overlay,
      Replicators replicators,
      Predicate<String> needsRoomOn,
      LongSupplier assignedBytes) {
    this.context = context;
    this.localLog = context.localLog();
    this.overlay = overlay;
    this.replicators = replicators;
    this.needsRoomOn = needsRoomOn;
    this.position = () -> assignedBytes.getAsLong() * 5 / 4;
    this.segmentBytes = localLog.log().segmentBytes();
    positionsBySequence.put(localLog.lastSequence(), 0L);
  }

  /** Returns the refusal for an ordinary append of this size, or null if the disks have room. */
  public @Nullable Refusal refusal(long bytes) {
    return isKept() ? refusalOfStream(bytes, 0) : null;
  }

  /**
   * Like {@link #refusal}, also for a first stream. The last append may reach a little into the
   * reserve, so that small and large appends stop together.
   *
   * @param tableBytes what the write adds to the table
   */
  @Nullable Refusal refusalOfStream(long bytes, long tableBytes) {
    if (!isKept()) {
      limit = null;
    }
    long spare = spareBytes() - owedBytes;
    long ownCopy = context.state().usesKeptFiles() ? localLog.space().longFrameBytes(bytes) : 0;
    long growth = Math.max(0, ownCopy - longFrameBytes);
    long needed = bytes + growth + DiskSpace.reserveBytes(0, tableBytes) - segmentBytes / 4;
    if (spare < Math.max(0, needed)) {
      if (!isKept()) {
        localLog.space().onFirstStreamRefused();
      }
      return diskFull(growth);
    }
    longFrameBytes += growth;
    return null;
  }

  /** Like {@link #refusal}, for a write that may use the first segment of the reserve. */
  @Nullable Refusal refusalWithinShare(long bytes) {
    return spareBytes() + segmentBytes >= bytes ? null : diskFull(0);
  }

  /** Returns whether no ordinary append has room. */
  boolean isReached() {
    return isKept() && spareBytes() < owedBytes;
  }

  /** Returns whether the {@code state} of a large row could reach into the reserve. */
  boolean isTight() {
    return spareBytes() - owedBytes < Math.min(FrameCodec.MAX_PAYLOAD, 3 * overlay.memoryBytes());
  }

  /** Keeps room for entries that the master has put off, or releases it with a negative size. */
  void owe(long bytes) {
    owedBytes += bytes;
  }

  /** The log has all frames that have a sequence. */
  public void onWritten() {
    writtenPosition = position.getAsLong();
    if (writtenPosition - sampledPosition >= segmentBytes / SAMPLES_PER_SEGMENT) {
      sampledPosition = writtenPosition;
      positionsBySequence.put(localLog.lastSequence(), writtenPosition);
      if (positionsBySequence.size() > MAX_SAMPLES) {
        positionsBySequence.pollFirstEntry();
      }
      limit = null; // other nodes may write to the same file system
    }
  }

  /** Called at every heartbeat. */
  public void tick() {
    limit = null;
    List<Disk> disks = new ArrayList<>();
    DiskSpace space = localLog.space();
    for (SecondaryReplicator replicator : replicators) {
      FreeSpace report = replicator.session().freeSpace();
      if (report != null && isKept()) {
        disks.add(space.describe(replicator.node(), report.usableBytes(), report.segmentBytes()));
      }
    }
    space.report(disks);
    space.setOwed(owedBytes + backfillBytes());
  }

  /** Called when the master loses its role. */
  public void end() {
    localLog.space().report(List.of());
    localLog.space().setOwed(0);
  }

  /**
   * Returns the room for the kept files that this master lacks. The backfill stops exactly at the
   * reserve, so the margin covers the last append and the entries that need no admission.
   */
  private long backfillBytes() {
    long missing = context.kept().inventory().missingBytes();
    return missing == 0 ? 0 : missing + segmentBytes / 2;
  }

  /** With kept files, even a trim has to write before it frees anything. */
  private boolean isKept() {
    return overlay.memoryBytes() > 0 || context.state().usesKeptFiles();
  }

  /** Returns the room before the reserve, which is negative within it. */
  private long spareBytes() {
    return freeBytes() - reserveBytes();
  }

  private long freeBytes() {
    return limit().position() - position.getAsLong();
  }

  private long reserveBytes() {
    return DiskSpace.reserveBytes(segmentBytes, overlay.memoryBytes()) + longFrameBytes;
  }

  private Refusal diskFull(long growthOfReserve) {
    long missing = limit().node().equals(context.config().id()) ? backfillBytes() : 0;
    return new Refusal.DiskFull(
        "the disk of %s has %d bytes free%s, and keeps %d for deletions of streams; %s%s"
            .formatted(
                limit().node(),
                Math.max(0, freeBytes()),
                missing == 0 ? "" : " beside " + missing + " for kept files that it still fetches",
                reserveBytes() + owedBytes + growthOfReserve,
                missing == 0
                    ? "enlarge it, or remove any other files from it. Only if neither helps, delete"
                        + " the oldest streams and trim the log"
                    : Backfill.REMEDY_WITHOUT_ROOM,
                context.config().mayCompact()
                    ? "; replog status shows what holds compaction"
                    : "; without replog.compaction.enabled=false, compaction frees the space of all"
                        + " deleted streams"));
  }

  private Limit limit() {
    if (limit == null) {
      longFrameBytes = context.state().usesKeptFiles() ? localLog.space().longFrameBytes() : 0;
      Long free = localLog.space().measure();
      long bytes = free == null ? UNLIMITED_BYTES : Math.min(free, UNLIMITED_BYTES);
      bytes -= backfillBytes();
      limit = ofMajority(new Limit(context.config().id(), writtenPosition + bytes));
    }
    return limit;
  }

  /** The roomiest secondaries that make a majority count, so one full disk stops no append. */
  private Limit ofMajority(Limit own) {
    Map<UUID, Limit> limits = new HashMap<>();
    for (SecondaryReplicator replicator : replicators) {
      if (replicator.isStreaming() && replicator.store() != null) {
        limits.put(replicator.store(), new Limit(replicator.node(), fullAt(replicator)));
      }
    }
    Membership membership = context.state().membership();
    if (context.state().usesKeptFiles()) {
      // a step needs room on every seat that it waits for
      return limits.entrySet().stream()
          .filter(seat -> membership.votes(seat.getKey()))
          .map(Map.Entry::getValue)
          .filter(seat -> needsRoomOn.test(seat.node()))
          .reduce(own, (one, other) -> other.position() < one.position() ? other : one);
    }
    Limit best = null;
    for (Limit tried : limits.values()) {
      if ((best == null || tried.position() > best.position())
          && membership.writeQuorum(
              store -> limits.get(store) instanceof Limit(_, long at) && at >= tried.position())) {
        best = tried;
      }
    }
    boolean isAlone = membership.writeQuorum(_ -> false);
    return best == null || isAlone || own.position() <= best.position() ? own : best;
  }

  /** A secondary without a report counts as roomy. */
  private long fullAt(SecondaryReplicator replicator) {
    FreeSpace report = replicator.session().freeSpace();
    if (report == null) {
      return UNLIMITED_BYTES;
    }
    Map.Entry<Long, Long> sample = positionsBySequence.floorEntry(report.lastSequence());
    long reportedAt =
        sample == null
            ? writtenPosition - localLog.space().segmentBytesAfter(report.lastSequence())
            : sample.getValue();
    long largerReserve =
        DiskSpace.reserveBytes(Math.max(0, report.segmentBytes() - segmentBytes), 0);
    return reportedAt + Math.min(report.usableBytes(), UNLIMITED_BYTES) - largerReserve;
  }
}
