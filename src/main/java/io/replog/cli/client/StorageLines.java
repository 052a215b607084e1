package io.replog.cli.client;

import static io.replog.cli.client.ProblemLines.println;

import io.replog.client.ClusterView;
import io.replog.client.StorageStatus;
import io.replog.client.StreamsStatus;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/** Prints the lines of {@code replog status} that explain the disks. */
final class StorageLines {
  private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

  /**
   * Retention waits for these until somebody acts. The dashboard's storage.js has the same rules.
   */
  private static final List<String> LASTING_HOLDS = List.of("STREAM", "SECONDARY");

  private static final long MIN_FREE_BYTES = 256 << 20;

  private StorageLines() {}

  /**
   * Prints one line for each node that reports its disk, then who is left behind, and what holds
   * the oldest entry.
   *
   * @param views the nodes' own views
   * @param best the view of the active master, if it has answered
   */
  static void print(
      Collection<ClusterView> views,
      ClusterView best,
      ProblemLines listed,
      boolean wantsRemedy,
      PrintWriter out) {
    views.forEach(view -> printDisk(view, wantsRemedy, out));
    StorageStatus led = best.storage();
    if (led == null) {
      return;
    }
    for (StorageStatus.LeftBehind absent : led.leftBehind()) {
      println(
          out,
          "%s has been left behind: the other nodes free their disks without it. It will have to copy up to %s."
              .formatted(absent.node(), size(absent.bytesToCopy())));
    }
    StorageStatus.Oldest oldest = led.oldest();
    if (oldest != null && !Long.valueOf(0).equals(best.lastSequence())) {
      println(
          out,
          "The oldest entry, %d, %s because %s."
              .formatted(
                  oldest.sequence(),
                  oldest.stuck() ? "cannot be freed" : "stays",
                  oldest.heldBy()));
      boolean isUrgent =
          oldest.stuck()
              || LASTING_HOLDS.contains(oldest.reason())
              || views.stream().anyMatch(view -> isShortOfSpace(view) && !isFilledByOthers(view));
      boolean isForAbsentNode =
          listed.explains(oldest.heldBy())
              && List.of("SECONDARY", "COMPACTION", "UNCOMMITTED").contains(oldest.reason());
      if ((wantsRemedy || (isUrgent && !isForAbsentNode))
          && !listed.once(oldest.remedy()).isEmpty()) {
        println(out, "  Remedy: %s.".formatted(oldest.remedy()));
      }
    }
  }

  private static void printDisk(ClusterView view, boolean wantsRemedy, PrintWriter out) {
    StorageStatus disk = view.storage();
    if (disk == null) {
      return;
    }
    println(out, "Disk of %s: %s.".formatted(view.node(), sizes(disk)));
    long other = disk.otherBytes();
    if (other > 0 && (wantsRemedy || isShortOfSpace(view))) {
      println(
          out,
          "  Other files take %s of this disk%s."
              .formatted(size(other), isFilledByOthers(view) ? ", more than replog's data" : ""));
    }
  }

  private static boolean isFilledByOthers(ClusterView view) {
    StorageStatus disk = view.storage();
    return disk != null && disk.otherBytes() > disk.logBytes() + disk.keptBytes();
  }

  /** Space is also short if the node's data fills four fifths of the room that it can have. */
  private static boolean isShortOfSpace(ClusterView view) {
    StorageStatus disk = view.storage();
    StreamsStatus streams = view.streams();
    return "DISK_FULL".equals(view.modeReason())
        || (streams != null && !streams.lowDisks().isEmpty())
        || (disk != null
            && disk.freeBytes() != null
            && disk.freeBytes()
                < Math.max(MIN_FREE_BYTES, (disk.logBytes() + disk.keptBytes()) / 4));
  }

  private static String sizes(StorageStatus disk) {
    Long free = disk.freeBytes();
    return "log %s, %s%s"
        .formatted(
            size(disk.logBytes()),
            disk.keptBytes() == 0 ? "" : "kept files " + size(disk.keptBytes()) + ", ",
            free == null ? "free space unknown" : size(free) + " free");
  }

  static String size(long bytes) {
    if (bytes < 1024) {
      return bytes + " B";
    }
    int unit = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
    return String.format(
        Locale.ROOT, "%.1f %s", (double) bytes / (1L << (10 * unit)), UNITS.get(unit - 1));
  }
}
