package io.replog.node.local;

import io.replog.core.Condition;
import io.replog.node.api.StorageApi;
import io.replog.node.api.StreamApi.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.SystemError;
import io.replog.storage.log.LogView;
import io.replog.storage.log.SealedSegment;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the disk of a {@link LocalLog}, and knows the reserve that each disk keeps for the
 * deletions of streams. On the node's thread only, except for {@link #disks} and {@link #usage}.
 */
public final class DiskSpace {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);

  private static final int HEARTBEATS_AFTER_REFUSAL = 40;

  /**
   * By default, the kubelet evicts pods below 10 % free, or 15 % if the disk also has the images.
   */
  private static final int EVICTION_PERCENT = 15;

  private final LocalLog localLog;
  private boolean isOnEmptyDir;
  private volatile long podLimitBytes = Long.MAX_VALUE;
  private volatile long shownEvictionBytes;
  private volatile @Nullable Disk own;
  private volatile List<Disk> secondaries = List.of();
  private volatile @Nullable Long measuredBytes;
  private volatile long occupiedBytes;
  private volatile StorageApi.@Nullable Oldest oldest;
  private volatile List<StorageApi.LeftBehind> leftBehind = List.of();
  private boolean hasFailed;
  private long owedBytes;

  /** Like {@link #own}, also while no stream needs a reserve. */
  private @Nullable Disk measured;

  private int heartbeatsOfWantedReserve;

  DiskSpace(LocalLog localLog) {
    this.localLog = localLog;
  }

  /** Returns the reserve: room to describe and delete each stream. */
  public static long reserveBytes(long segmentBytes, long tableBytes) {
    return 2 * segmentBytes + 4 * tableBytes;
  }

  /**
   * Returns what the reserve needs in addition with compaction: a step copies a frame as a whole,
   * also one that exceeds a segment. Such a frame is alone in its segment.
   */
  public long longFrameBytes() {
    LogView view = localLog.log().view();
    return longFrameBytes(
        view.sealed().stream().mapToLong(SealedSegment::end).reduce(view.end(), Math::max));
  }

  /** Like {@link #longFrameBytes()}, for a frame or a kept file of this length. */
  public long longFrameBytes(long bytes) {
    return bytes > localLog.log().segmentBytes() ? bytes + bytes / 8 : 0;
  }

  /** Returns the free bytes, or null if the file system does not tell them. */
  public @Nullable Long measure() {
    try {
      long free = localLog.usableBytes();
      hasFailed = false;
      return free;
    } catch (StorageException e) {
      if (!hasFailed) {
        LOG.warn("cannot measure the free space reason={}", e.getMessage());
      }
      hasFailed = true;
      return null;
    }
  }

  /**
   * Tells the node that the kubelet may evict it for its disk.
   *
   * @param limitBytes the pod's limit for ephemeral storage; {@code Long.MAX_VALUE} for none
   */
  public void setOnEmptyDir(boolean isOnEmptyDir, long limitBytes) {
    this.isOnEmptyDir = isOnEmptyDir;
    podLimitBytes = isOnEmptyDir ? limitBytes : Long.MAX_VALUE;
  }

  /**
   * Returns the free space below which the kubelet may evict this node; 0 unless it is on an
   * emptyDir. The node refuses no write for it, because some clusters never evict.
   */
  public long evictionBytes() {
    return isOnEmptyDir ? localLog.disk().totalBytes() / 100 * EVICTION_PERCENT : 0;
  }

  /** Adds the limits to a measurement. A larger log grows faster, so its warning comes earlier. */
  public Disk describe(String node, long freeBytes, long segmentBytes) {
    long reserve = reserveBytes(segmentBytes, localLog.streams().memoryBytes());
    long longFrame = localLog.state().usesKeptFiles() ? longFrameBytes() : 0;
    return new Disk(
        node, freeBytes, reserve + longFrame, 2 * reserve + longFrame + segmentBytesAfter(0) / 10);
  }

  /** Returns the size of the newest segment, and of all others with entries after a sequence. */
  public long segmentBytesAfter(long sequence) {
    LogView view = localLog.log().view();
    return view.end()
        + view.sealed().stream()
            .filter(segment -> segment.last() > sequence)
            .mapToLong(SealedSegment::end)
            .sum();
  }

  /** Sets what the secondaries have reported to this node as the active master. */
  public void report(List<Disk> ofSecondaries) {
    secondaries = ofSecondaries;
  }

  /** Sets the room that the active master keeps beyond the reserve. */
  public void setOwed(long bytes) {
    owedBytes = bytes;
  }

  /** The master has refused a first stream, so for a while the reserve counts without streams. */
  public void onFirstStreamRefused() {
    heartbeatsOfWantedReserve = HEARTBEATS_AFTER_REFUSAL;
  }

  /** Returns null unless this disk was at its reserve at the last heartbeat. */
  @Nullable String describeReachedReserve() {
    Disk disk = heartbeatsOfWantedReserve > 0 ? measured : own;
    return disk == null || disk.freeBytes() >= disk.reserveBytes() + owedBytes
        ? null
        : "the disk has %d bytes free, and keeps %d %s"
            .formatted(disk.freeBytes(), disk.reserveBytes() + owedBytes, Condition.AT_RESERVE);
  }

  /** Java cannot count inodes, and the system has one error for a lack of bytes and of inodes. */
  @Nullable String explain(@Nullable String lackOfRoom) {
    return lackOfRoom != null
            && measured != null
            && measured.freeBytes() >= measured.reserveBytes()
            && lackOfRoom.contains(SystemError.ENOSPC.text())
        ? "the disk has %d MiB free, but probably no free inodes: %s"
            .formatted(measured.freeBytes() >> 20, lackOfRoom)
        : lackOfRoom;
  }

  /** Returns whether this disk was low at the last heartbeat. */
  boolean isLow() {
    return measured != null && measured.isLow();
  }

  /** Returns the disks as of the last heartbeat. */
  public List<Disk> disks() {
    return Stream.concat(Stream.ofNullable(own), secondaries.stream()).toList();
  }

  /** Sets what only the active master knows; null and empty on any other node. */
  public void show(StorageApi.@Nullable Oldest explanation, List<StorageApi.LeftBehind> absent) {
    oldest = explanation;
    leftBehind = absent;
  }

  /**
   * Answers {@link StorageApi#storage}. A pod's limit counts as a disk of that size, which is shown
   * if it is nearer to a warning than the file system. Its last 15 % are for what the kubelet
   * counts besides: the node's small files, {@code /tmp} and the log output.
   */
  public StorageApi.Usage usage(long keptBytes) {
    long logBytes = segmentBytesAfter(0);
    Long free = measuredBytes;
    long eviction = shownEvictionBytes;
    long otherBytes = Math.max(0, occupiedBytes - logBytes - keptBytes);
    if (podLimitBytes != Long.MAX_VALUE) {
      long freeInPod = Math.max(0, podLimitBytes - logBytes - keptBytes);
      long evictionInPod = podLimitBytes / 100 * EVICTION_PERCENT;
      if (free == null || untilWarning(freeInPod, evictionInPod) < untilWarning(free, eviction)) {
        return new StorageApi.Usage(
            logBytes, keptBytes, 0, freeInPod, evictionInPod, oldest, leftBehind);
      }
    }
    return new StorageApi.Usage(
        logBytes, keptBytes, otherBytes, free, eviction, oldest, leftBehind);
  }

  /** The problem in {@code status} and the alert {@code ReplogDiskFillsUp} begin below 0. */
  private static long untilWarning(long freeBytes, long evictionBytes) {
    return freeBytes - evictionBytes / 3 * 4;
  }

  /** Returns whether a file that the node can do without stays well clear of the reserve. */
  boolean hasRoomForCaches() {
    Disk disk = own;
    return disk == null || disk.freeBytes() >= 2 * disk.reserveBytes();
  }

  /** Called at every heartbeat. */
  void tick() {
    Long free = measure();
    measuredBytes = free;
    shownEvictionBytes = evictionBytes();
    occupiedBytes = localLog.disk().occupiedBytes();
    measured =
        free == null
            ? null
            : describe(localLog.state().node(), free, localLog.log().segmentBytes());
    own = localLog.streams().isEmpty() && !localLog.state().usesKeptFiles() ? null : measured;
    heartbeatsOfWantedReserve = Math.max(0, heartbeatsOfWantedReserve - 1);
  }
}
