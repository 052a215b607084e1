package io.replog.storage.log;

import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;

/**
 * Thrown when a part of the log is read that was once written correctly and is damaged now. {@code
 * StartupRepair} or {@code LogScrubber} then repairs the log with frames from other nodes. An
 * incomplete write at the end of the log (a torn tail) does not cause this exception.
 */
public final class DamagedLogException extends StorageException {
  private static final long serialVersionUID = 1;

  private final long offset;
  private final long sequence;

  public DamagedLogException(String file, long offset, long sequence, String what) {
    super(
        file,
        "%s is damaged at byte %d, where entry %d belongs: %s"
            .formatted(file, offset, sequence, what),
        null);
    this.offset = offset;
    this.sequence = sequence;
  }

  private DamagedLogException(DamagedLogException damage, String more) {
    super(damage.file(), damage.getMessage() + more, damage);
    this.offset = damage.offset;
    this.sequence = damage.sequence;
  }

  /** Returns this damage with the reason why no repair has succeeded, and with the remedy. */
  public DamagedLogException notRepaired(String why, Disk disk) {
    return new DamagedLogException(this, "; not repaired: %s. %s".formatted(why, remedy(disk)));
  }

  /** Says how an operator repairs a log that no running node can repair. */
  public static String remedy(Disk disk) {
    return ("If no running node has the entries, run 'replog verify %s --repair-from OTHER', where"
            + " OTHER is the data directory of another stopped node")
        .formatted(disk.describe(""));
  }

  /** Returns the position of the damage in the file, in bytes. */
  public long offset() {
    return offset;
  }

  /** Returns the sequence of the damaged entry, or of another entry in the same segment. */
  public long sequence() {
    return sequence;
  }
}
