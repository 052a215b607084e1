package io.replog.node.retention;

import io.replog.archive.Archive;
import io.replog.config.NodeSettings;
import io.replog.core.stream.StreamName;
import io.replog.node.api.StorageApi.Reason;
import io.replog.node.local.StreamHold.Need;
import io.replog.replication.PeerMessage.DiskReport;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What holds retention, a trim or compaction back, and what an operator can do about it. */
public sealed interface Obstacle {
  /** A secondary lacks entries. */
  record Behind(String node) implements Obstacle {}

  /** A stream has live appends that have no other copy. */
  record LiveStream(Need need) implements Obstacle {}

  /** A stream's anchor has not moved yet. */
  record OldAnchor(Need need) implements Obstacle {}

  /**
   * The master moves the anchors that are in an erasure's way.
   *
   * @param streams how many are left, or 0 if it has not counted them
   */
  record MovingAnchors(long streams) implements Obstacle {}

  /** A trim has asked for a sequence inside a segment. */
  record InsideSegment(long sequence) implements Obstacle {}

  /** A trim needs more steps. */
  record Unfinished(@Nullable Obstacle heldBy) implements Obstacle {}

  record Absent(String node) implements Obstacle {}

  record NotFollowing(String node) implements Obstacle {}

  /** Only the archive's packs have the oldest appends of a stream. */
  record LiveInArchive(Need need) implements Obstacle {}

  /** Compaction leaves the newest segments alone, because their data often dies soon. */
  record Newest(long deadBytes, long sparedBytes) implements Obstacle {}

  /** The deduplication window keeps dead data on a disk that has room for it. */
  record Window(long deadBytes, long oldestKey, NodeSettings.Appends window) implements Obstacle {}

  record Unfenced(String node, @Nullable String problem) implements Obstacle {}

  record LacksFiles(String node, @Nullable String problem) implements Obstacle {}

  record Unerased(List<DiskReport> disks) implements Obstacle {}

  record UnerasedStandby(String node) implements Obstacle {}

  /** A disk has no room for a step. */
  record NoRoom(String node, long freeBytes, long missingBytes) implements Obstacle {}

  record DiskFull(String node) implements Obstacle {}

  record DiskFailed(String node) implements Obstacle {}

  record StepFailed(String why) implements Obstacle {}

  record RebuildFailed(Obstacle lostCatalog, String why) implements Obstacle {}

  /** Another part has worded its problem as {@link #text} does. */
  record Reported(String problem) implements Obstacle {}

  /** The obstacles that name no node, stream or number. */
  enum Plain implements Obstacle {
    UNCOMMITTED(Reason.UNCOMMITTED, "later entries are not committed"),
    UNSIGNED(Reason.UNCOMMITTED, "a certified append waits for signatures"),
    DEDUPLICATION(Reason.DEDUPLICATION, "later entries are in the deduplication window"),
    IMPORTED_STREAMS(
        Reason.STREAM,
        "the log has imported streams; once the import is complete, restart the masters without"
            + " replog.streams.enabled=false"),
    UNARCHIVED(Reason.ARCHIVE, "later entries are not archived yet"),
    UNCONFIRMED(Reason.ARCHIVE, "the master has not found it in the archive yet"),
    ARCHIVE_READ_ONLY(Reason.ARCHIVE, Archive.READ_ONLY),
    ARCHIVE_OF_ORIGINAL(Reason.ARCHIVE, Archive.OF_ORIGINAL),
    ARCHIVE_NEEDED(
        Reason.ARCHIVE,
        "live streams need the archive; set replog.archive.url again, or delete them"),
    ARCHIVE_NOT_SET(
        Reason.ARCHIVE, "this cluster has an archive; set replog.archive.url again, or to none"),
    UNDELETED(Reason.TRIMMING, "the master has not deleted its segment yet"),
    DISK_STALLED(
        Reason.TRIMMING,
        "an fsync of the master is overdue; the master trims once its disk answers"),
    NO_RETENTION(Reason.NO_RETENTION, "no retention is set"),
    RETAINED(Reason.RETENTION, "the retention still covers its segment"),
    LIVE_DATA(Reason.LIVE_DATA, "compaction finds too little dead data to free"),
    STREAMS_DISABLED("replog.streams.enabled is false; restart the masters without this setting"),
    FOUNDING("the first configuration is not committed yet"),
    REPLAY("the master still reads its log"),
    IMPORT("an import runs; the steps begin a minute after its last append"),
    STEP_UNCOMMITTED("the last step is not committed yet"),
    UNTRIMMED("the log is not trimmed to the boundary yet"),
    ARCHIVE_LACKS_FILES(
        "the archive does not have all kept files yet; repair the archive, or end it with"
            + " REPLOG_ARCHIVE_URL=none"),
    NO_MAJORITY(
        "the master has no majority; start the absent secondaries, or run 'replog recover' if their"
            + " disks are lost"),
    NO_APPENDS("the master accepts no appends yet"),
    ROLE_LOST("this master has lost its role");

    private final Reason kind;
    private final String line;

    Plain(Reason kind, String line) {
      this.kind = kind;
      this.line = line;
    }

    Plain(String line) {
      this(Reason.COMPACTION, line);
    }
  }

  /** Returns one line for operators: "cause; remedy", or the cause alone. */
  default String text() {
    String unknown = "the master still looks for the streams in its log; try again";
    String unerased = " has not erased its disk yet";
    return switch (this) {
      case Plain plain -> plain.line;
      case Behind(String node) -> node + " does not have the later entries";
      case LiveStream(Need(long from, String stream)) ->
          stream == null
              ? unknown
              : "the stream %s needs the entries from %d on; delete it to free them, or let compaction begin"
                  .formatted(StreamName.toPath(stream), from);
      case OldAnchor(Need(long at, String stream)) ->
          stream == null
              ? unknown
              : "the stream %s has its newest state in entry %d; the master writes a newer one once enough entries follow, so try again"
                  .formatted(StreamName.toPath(stream), at);
      case MovingAnchors(long streams) ->
          "the master still rewrites the state of "
              + (streams == 0 ? "its streams" : streams + (streams == 1 ? " stream" : " streams"));
      case InsideSegment(long sequence) ->
          "only whole segments are deleted, and the next one has entries from " + sequence + " on";
      case Unfinished(Obstacle heldBy) ->
          "compaction continues the trim" + (heldBy == null ? "" : ", but " + heldBy.text());
      case Absent(String node) ->
          node
              + " is absent; start it, or on Kubernetes run 'kubectl describe pod NAME'. Only if it"
              + " cannot return, give it up with remove-secondary, or by deleting its claim and"
              + " pod";
      case NotFollowing(String node) -> node + " does not follow the master's log yet";
      case LiveInArchive(Need(long from, String stream)) ->
          stream == null
              ? unknown
              : "only the archive has the entries of the stream %s from %d on; delete or cut the stream to free them"
                  .formatted(StreamName.toPath(stream), from);
      case Newest(long dead, long spared) ->
          ("compaction leaves the newest segments alone, which have %s of dead data. It frees that"
               + " data once %s of newer entries follow its segment, or a disk runs low, so nothing"
               + " needs doing; to remove it now, run 'replog erase'")
              .formatted(size(dead), size(spared));
      case Window(long dead, long key, NodeSettings.Appends window) ->
          ("the deduplication window keeps message %d, and %s of dead data behind it. Compaction"
               + " frees that data once %s or %d entries follow the message, or an entry that is %d"
               + " s newer, so nothing needs doing; to free it sooner, lower"
               + " replog.deduplication-window.bytes")
              .formatted(
                  key,
                  size(dead),
                  size(window.deduplicationBytes()),
                  window.deduplicationEntries(),
                  window.deduplicationAge().toSeconds());
      case Unfenced(String node, String problem) ->
          explain(node + " has not saved the new format yet", problem);
      case LacksFiles(String node, String problem) ->
          explain(node + " does not have all kept files yet", problem);
      case Unerased(List<DiskReport> disks) ->
          disks.stream()
              .map(disk -> explain(disk.node() + unerased, disk.problem()))
              .collect(Collectors.joining(". "));
      case UnerasedStandby(String node) ->
          node
              + unerased
              + "; start this standby if it is down, or it counts as departed after ten minutes";
      case NoRoom(String node, long free, long missing) ->
          "the disk of %s has only %d bytes free; enlarge it by %d bytes"
              .formatted(node, free, missing);
      case DiskFull(String node) ->
          "the disk of " + node + " is full; make room for bytes and inodes, or enlarge it";
      case DiskFailed(String node) ->
          "the disk of " + node + " has failed; repair it, and restart the node";
      case StepFailed(String why) -> "the last step has failed: " + why;
      case RebuildFailed(Obstacle lost, String why) ->
          lost.text() + ". The last rebuild has failed: " + why;
      case Reported(String problem) -> problem;
    };
  }

  /** Returns the kind, which is also the label of a metric. */
  default Reason reason() {
    return switch (this) {
      case Plain plain -> plain.kind;
      case Behind _ -> Reason.SECONDARY;
      case LiveStream _, LiveInArchive _, OldAnchor _ -> Reason.STREAM;
      case Newest _ -> Reason.LIVE_DATA;
      case Window _ -> Reason.DEDUPLICATION;
      default -> Reason.COMPACTION;
    };
  }

  /** Returns a clause that can follow "because". */
  default String cause() {
    return text().split("; ", 2)[0];
  }

  /** Returns the remedy in the text, or else the usual one for this kind. */
  default String remedy() {
    String[] parts = text().split("; ", 2);
    if (parts.length == 2) {
      return parts[1];
    }
    String setRetention = "set replog.retention.bytes or replog.retention.age";
    return switch (reason()) {
      case NO_RETENTION -> "to drop old messages, " + setRetention;
      case RETENTION -> "to keep less, lower replog.retention.bytes or replog.retention.age";
      case LIVE_DATA -> "delete or cut streams; to drop old messages, " + setRetention;
      case TRIMMING -> "if this lasts, look for 'not trimmed' in the master's log output";
      case STREAM -> "delete the stream, or let compaction begin";
      case SECONDARY ->
          "start that secondary and let it catch up, set a short replog.retention.absent-after, or"
              + " run replog remove-secondary";
      case ARCHIVE -> "if this lasts, repair the archive's error or gap";
      case DEDUPLICATION -> "lower replog.deduplication-window.bytes, or enlarge the disks";
      case UNCOMMITTED -> "start the secondaries that are down";
      case COMPACTION ->
          "if this lasts, see what compaction waits for in docs/operate/disk-space.md";
    };
  }

  private static String size(long bytes) {
    return bytes < 1 << 20
        ? String.format(Locale.ROOT, "%.1f KiB", bytes / 1024.0)
        : String.format(Locale.ROOT, "%.1f MiB", bytes / (1024.0 * 1024));
  }

  private static String explain(String what, @Nullable String problem) {
    return problem == null ? what : what + ": " + problem;
  }
}
