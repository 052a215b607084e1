package io.replog.storage;

import io.replog.core.EpochClock;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * The file {@code epoch-clocks}. One thread at a time uses it.
 *
 * <pre>
 * u32  version
 * 16   cluster id
 * for each {@link EpochClock}: u64 epoch, u64 millis, u64 byEpoch
 * u32  CRC-32C of all bytes before
 * </pre>
 */
public record EpochClockFile(Disk disk) {
  public static final String NAME = "epoch-clocks";

  private static final int VERSION = 1;
  private static final int EMPTY_BYTES = 2 * Integer.BYTES + 2 * Long.BYTES;
  private static final int ROW_BYTES = 3 * Long.BYTES;

  /**
   * Returns nothing if there is no file.
   *
   * @throws IOException also if the file is damaged, or of another version or cluster
   */
  public List<EpochClock> read(UUID cluster) throws IOException {
    if (!disk.exists(NAME)) {
      return List.of();
    }
    ByteBuffer in;
    try (DiskFile file = disk.open(NAME, Disk.Access.READ)) {
      long rowBytes = file.size() - EMPTY_BYTES;
      require(
          rowBytes >= 0 && rowBytes % ROW_BYTES == 0 && rowBytes / ROW_BYTES <= 2 * EpochClock.MAX,
          "has a wrong length");
      in = ByteBuffer.allocate((int) rowBytes + EMPTY_BYTES);
      var _ = file.read(in, 0);
    }
    require(in.getInt(in.capacity() - Integer.BYTES) == checksum(in), "has a wrong checksum");
    require(in.clear().getInt() == VERSION, "has another version");
    require(new UUID(in.getLong(), in.getLong()).equals(cluster), "is of another cluster");
    List<EpochClock> clocks = new ArrayList<>();
    while (in.remaining() >= ROW_BYTES) {
      clocks.add(new EpochClock(in.getLong(), in.getLong(), in.getLong()));
    }
    return List.copyOf(clocks);
  }

  /** Replaces the file. A crash or a failure leaves the old one. */
  public void write(UUID cluster, List<EpochClock> clocks) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(EMPTY_BYTES + clocks.size() * ROW_BYTES).putInt(VERSION);
    out.putLong(cluster.getMostSignificantBits()).putLong(cluster.getLeastSignificantBits());
    clocks.forEach(one -> out.putLong(one.epoch()).putLong(one.millis()).putLong(one.byEpoch()));
    out.putInt(checksum(out));
    disk.replace(NAME, out.flip());
  }

  private static int checksum(ByteBuffer file) {
    CRC32C crc = new CRC32C();
    crc.update(file.duplicate().clear().limit(file.capacity() - Integer.BYTES));
    return (int) crc.getValue();
  }

  private void require(boolean holds, String otherwise) throws IOException {
    if (!holds) {
      throw new IOException(disk.describe(NAME) + " " + otherwise);
    }
  }
}
