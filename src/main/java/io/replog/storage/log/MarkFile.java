package io.replog.storage.log;

import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code mark}: up to which sequence the log is fsynced and committed, and where the log
 * starts. Recovery uses it to interpret an invalid frame: up to the mark, entries were damaged or
 * lost; above the mark, the frame is a torn tail.
 *
 * <p>The mark in memory ({@link #value}) rises with each fsync of the log. The file follows later,
 * when {@link GroupCommit} calls {@link #save}, so that an append costs one fsync and not two. The
 * file is therefore a lower bound; it is never above the end of the log.
 *
 * <p>The file has two slots of 512 bytes, 4096 bytes apart. Writes alternate between them. Each
 * slot has a counter and a CRC, so a crash during a write invalidates only one slot. Recovery
 * accepts one invalid slot. It does not notice the loss of entries that were fsynced after the last
 * save of the mark. If both slots are invalid, recovery assumes that the store may have lost its
 * tail.
 *
 * <p>Slot format (sizes in bytes): magic (8), version (4), zero (4), counter (8), first sequence
 * (8), durable sequence (8) and hash (32), committed sequence (8) and hash (32); hash (32), epoch
 * (8) and timestamp (8) of the entry before the first one, all zero if the first sequence is 1;
 * zeros; CRC-32C of the 508 bytes before it (4).
 *
 * <p>Thread-safe: writes are serialized.
 */
public final class MarkFile {
  public static final int SLOT_BYTES = 512;
  public static final int SLOT_DISTANCE = 4096;
  public static final int FILE_BYTES = SLOT_DISTANCE + SLOT_BYTES;
  static final int VERSION = 1;
  private static final Logger LOG = LoggerFactory.getLogger(MarkFile.class);

  private static final byte[] MAGIC = "RPLGMRK\n".getBytes(StandardCharsets.US_ASCII);

  private final DiskFile file;
  private long counter;
  private volatile Mark mark;
  private volatile Mark saved;
  private boolean failed;

  private MarkFile(DiskFile file, long counter, Mark mark) {
    this.file = file;
    this.counter = counter;
    this.mark = mark;
    this.saved = mark;
  }

  /** Creates the file. The creation is durable only after an fsync of the data directory. */
  public static MarkFile create(Disk disk) throws IOException {
    disk.delete(LogFiles.MARK);
    return initialize(disk.open(LogFiles.MARK, Disk.Access.CREATE));
  }

  private static MarkFile initialize(DiskFile file) throws IOException {
    MarkFile created = new MarkFile(file, 0, Mark.EMPTY);
    file.write(ByteBuffer.allocate(FILE_BYTES), 0);
    created.write(Mark.EMPTY);
    created.write(Mark.EMPTY);
    return created;
  }

  /**
   * Opens the file, creates it if it is missing, or replaces it if one slot is unreadable. A
   * missing file can mean that entries are lost: {@code LogRecovery} checks this before it calls
   * this method.
   *
   * @param fallback the mark to assume if both slots are invalid
   */
  public static MarkFile open(Disk disk, Mark fallback) throws IOException {
    if (!disk.exists(LogFiles.MARK)) {
      return create(disk);
    }
    DiskFile file = disk.open(LogFiles.MARK, Disk.Access.WRITE);
    Slots slots = slots(file, disk.describe(LogFiles.MARK));
    Slot newest = slots.newest();
    if (newest != null && slots.unreadable() != null) {
      try (DiskFile old = file) {
        ByteBuffer copy = ByteBuffer.allocate(FILE_BYTES);
        int at = (int) (newest.counter & 1) * SLOT_DISTANCE;
        old.read(copy.slice(at, SLOT_BYTES), at);
        disk.replace(LogFiles.MARK, copy);
      }
      LOG.warn("replaced the file of the mark why={}", slots.unreadable().getMessage());
      file = disk.open(LogFiles.MARK, Disk.Access.WRITE);
    }
    return newest == null
        ? new MarkFile(file, 0, fallback)
        : new MarkFile(file, newest.counter, newest.mark);
  }

  /**
   * Reads the mark. Returns empty if the file is missing or both slots are invalid.
   *
   * @throws DamagedFileException if no slot is valid, and one is unreadable. That may pass, so the
   *     store does not give up its vote by itself
   */
  public static Optional<Mark> read(Disk disk) throws IOException {
    if (!disk.exists(LogFiles.MARK)) {
      return Optional.empty();
    }
    try (DiskFile file = disk.open(LogFiles.MARK, Disk.Access.READ)) {
      return Optional.ofNullable(slots(file, disk.describe(LogFiles.MARK)).newest())
          .map(Slot::mark);
    }
  }

  private record Slot(long counter, Mark mark) {}

  private record Slots(@Nullable Slot newest, @Nullable UnreadableException unreadable) {}

  private static Slots slots(DiskFile file, String name) throws IOException {
    Slot newest = null;
    UnreadableException unreadable = null;
    for (int number = 0; number < 2; number++) {
      try {
        Slot slot = slot(file, number, name);
        if (slot != null && (newest == null || slot.counter >= newest.counter)) {
          newest = slot;
        }
      } catch (UnreadableException sector) {
        unreadable = sector;
      }
    }
    if (newest == null && unreadable != null) {
      throw new DamagedFileException(
          unreadable,
          "Delete this file, and the node keeps its log. But if 'replog verify' also names a"
              + " segment, move the whole directory away. In both cases, the node counts as a lost"
              + " disk"
              + " (docs/operate/recovery.md#a-disk-was-lost)");
    }
    return new Slots(newest, unreadable);
  }

  /** Returns whether a slot (0 or 1) is valid. */
  public static boolean isValid(DiskFile file, int slot, String name) throws IOException {
    return slot(file, slot, name) != null;
  }

  private static @Nullable Slot slot(DiskFile file, int number, String name) throws IOException {
    ByteBuffer in = ByteBuffer.allocate(SLOT_BYTES);
    if (file.read(in, (long) number * SLOT_DISTANCE) < SLOT_BYTES) {
      return null;
    }
    in.flip();
    byte[] magic = new byte[MAGIC.length];
    in.get(magic);
    int crcAt = SLOT_BYTES - Integer.BYTES;
    if (!Arrays.equals(magic, MAGIC) || in.getInt(crcAt) != Checksum.of(in.array(), 0, crcAt)) {
      return null;
    }
    int version = in.getInt();
    if (version != VERSION) {
      throw new UnsupportedFormatException(name, version, VERSION);
    }
    in.getInt();
    long counter = in.getLong();
    long first = in.getLong();
    long durable = in.getLong();
    Hash durableHash = Hash.read(in);
    long committed = in.getLong();
    Hash committedHash = Hash.read(in);
    LogStart start = new LogStart(first, Hash.read(in), in.getLong(), in.getLong());
    return new Slot(counter, new Mark(start, durable, durableHash, committed, committedHash));
  }

  /** Returns the newest mark. The file may have an older one. */
  Mark value() {
    return mark;
  }

  /** Returns the mark that is on disk. */
  Mark saved() {
    return saved;
  }

  /**
   * Computes the next mark in memory from the current one. Holds the lock of this object meanwhile.
   *
   * @param condition checked first, under the lock; if it is false, the mark does not change
   */
  public synchronized void update(BooleanSupplier condition, UnaryOperator<Mark> next) {
    if (condition.getAsBoolean()) {
      mark = next.apply(mark);
    }
  }

  /** Lowers a durable sequence above the new end of the log, also on disk. */
  synchronized void lowerTo(long sequence, Hash hash) throws IOException {
    if (mark.durableSequence() > sequence) {
      mark = mark.withDurable(sequence, hash);
    }
    if (saved.durableSequence() > sequence) {
      write(mark);
    }
  }

  /** Writes the mark to disk if the file has another one. */
  public synchronized void save() throws IOException {
    var _ = save(false);
  }

  /** Returns whether it has written the mark. */
  synchronized boolean save(boolean evenIfSaved) throws IOException {
    boolean isDue = evenIfSaved || !saved.equals(mark);
    if (isDue) {
      write(mark);
    }
    return isDue;
  }

  /**
   * Changes the first sequence of the log in both slots: each slot alone must tell which segment
   * files belong to the log.
   *
   * @param written runs after the mark is on disk and before any other thread can write it. It
   *     moves the start of the log in memory, so that a concurrent sync never combines the old end
   *     of the log with its new start
   */
  synchronized void moveStart(UnaryOperator<Mark> next, Runnable written) throws IOException {
    Mark updated = next.apply(mark);
    write(updated);
    write(updated);
    written.run();
  }

  /** Writes and fsyncs the next slot. After an error, all later writes fail. */
  public synchronized void write(Mark next) throws IOException {
    if (failed) {
      throw new IOException("an earlier write of the mark failed");
    }
    failed = true;
    counter++;
    ByteBuffer out = ByteBuffer.allocate(SLOT_BYTES);
    out.put(MAGIC).putInt(VERSION).putInt(0).putLong(counter);
    out.putLong(next.firstSequence()).putLong(next.durableSequence());
    next.durableHash().write(out);
    out.putLong(next.committedSequence());
    next.committedHash().write(out);
    next.start().hashBefore().write(out);
    out.putLong(next.start().epochBefore()).putLong(next.start().timestampBefore());
    int crcAt = SLOT_BYTES - Integer.BYTES;
    out.putInt(crcAt, Checksum.of(out.array(), 0, crcAt));
    file.write(out.clear(), (counter & 1) * SLOT_DISTANCE);
    file.force();
    failed = false;
    mark = next;
    saved = next;
  }

  public void close() throws IOException {
    file.close();
  }
}
