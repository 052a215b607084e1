package io.replog.server;

import com.sun.management.UnixOperatingSystemMXBean;
import io.replog.config.HttpLimits;
import io.replog.config.NodeSettings;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the limits of this process with what a node needs, at the start of the node. Warns if
 * they do not fit together.
 */
final class ProcessLimits {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessLimits.class);
  private static final int MIN_HEAP_MIB = 56;

  /** Memory that a node uses beside its heap: classes, compiled code, threads and buffers. */
  private static final int OTHER_MIB = 80;

  private ProcessLimits() {}

  /** Returns the limits of the HTTP server that fit to those of this process. */
  static HttpLimits check(HttpLimits wanted) {
    if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix)) {
      return wanted;
    }
    lackOfMemory(Runtime.getRuntime().maxMemory() >> 20, unix.getTotalMemorySize() >> 20)
        .ifPresent(LOG::warn);
    long openFiles = unix.getMaxFileDescriptorCount();
    HttpLimits fitting = wanted.within(openFiles);
    if (!fitting.equals(wanted)) {
      LOG.warn(
          "too few open files allowed: the limit is {} (ulimit -n), so this node accepts {}"
              + " connections instead of the {} of replog.limits.connections. Raise that ulimit,"
              + " and restart the node",
          openFiles,
          fitting.connections(),
          wanted.connections());
    }
    return fitting;
  }

  /** Warns if the disk of the existing data directory is too small. */
  static void checkDisk(NodeSettings settings) {
    long total = settings.data().toFile().getTotalSpace();
    lackOfDisk(
            total >> 20,
            settings.appends().deduplicationBytes() >> 20,
            settings.segmentBytes() >> 20)
        .ifPresent(LOG::warn);
  }

  /**
   * Returns what is wrong with the size of the disk, or nothing. No trim deletes the segments that
   * contain the deduplication window, and a node needs room for one more segment.
   *
   * @param totalMib size of the file system, 0 if unknown
   */
  static Optional<String> lackOfDisk(long totalMib, long windowMib, long segmentMib) {
    long neededMib = windowMib + 2 * segmentMib;
    return totalMib > 0 && totalMib < neededMib
        ? Optional.of(
            ("too little disk: the file system has %d MiB, but no trim frees the %d MiB of"
                    + " replog.deduplication-window.bytes and two segments; enlarge the disk, or"
                    + " lower this setting on all nodes")
                .formatted(totalMib, neededMib))
        : Optional.empty();
  }

  /**
   * Returns what is wrong with the memory, or nothing.
   *
   * @param heapMib maximum size of the heap
   * @param totalMib memory of the machine or of the container
   */
  static Optional<String> lackOfMemory(long heapMib, long totalMib) {
    if (heapMib < MIN_HEAP_MIB) {
      return Optional.of(
          "too little memory: the heap has %d MiB, and large appends can end a node with less than 64 (-Xmx). Raise REPLOG_HEAP, or the pod's memory limit"
              .formatted(heapMib));
    }
    return heapMib + OTHER_MIB > totalMib
        ? Optional.of(
            ("too little memory: this machine or container has %d MiB, and the node can use the"
                    + " heap of %d MiB (-Xmx) and %d MiB more; the system can then kill the node."
                    + " Raise the container's memory limit, or lower REPLOG_HEAP")
                .formatted(totalMib, heapMib, OTHER_MIB))
        : Optional.empty();
  }
}
