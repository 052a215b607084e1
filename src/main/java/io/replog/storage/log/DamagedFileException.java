package io.replog.storage.log;

import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;

/**
 * Thrown when a data directory is opened whose state file is malformed or missing, or does not
 * belong to its log. The node does not start, since it could vote twice in an epoch without its
 * state. Also thrown for an unreadable sector whose content no other node can prove.
 */
public final class DamagedFileException extends StorageException {
  private static final long serialVersionUID = 1;
  private static final String NEW_STORE =
      "The node needs a new store: move its data directory away, and treat the disk as lost"
          + " (docs/operate/recovery.md#a-disk-was-lost)";

  public DamagedFileException(String file, String message) {
    super(file, message, null);
  }

  public DamagedFileException(UnreadableException sector, String remedy) {
    super(sector.file(), sector.getMessage() + ". " + remedy, sector);
  }

  /** The state file has what the node has promised. */
  public static DamagedFileException inState(UnreadableException sector) {
    return new DamagedFileException(sector, "Only this file has the node's votes. " + NEW_STORE);
  }

  /** A store that dropped these bytes would keep its vote without entries that it acknowledged. */
  public static DamagedFileException aboveMark(UnreadableException sector) {
    return new DamagedFileException(
        sector,
        "The node may have acknowledged entries there, and no other node can tell which. "
            + NEW_STORE);
  }
}
