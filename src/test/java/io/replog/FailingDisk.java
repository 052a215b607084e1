package io.replog;

import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A real disk on which a test can let one fsync fail. The test writes the beginning of a path to
 * the file {@code DIR-fails} beside the data directory, and the next fsync of such a path fails.
 * The disk writes {@code failed PATH} to the file {@code DIR-forces}, and then {@code again PATH}
 * for each further fsync of that file, which the node must not attempt.
 *
 * <p>A read waits while the file {@code DIR-holds} lists its path.
 *
 * <p>A hard link {@code DIR-sectors/BLOCK-ANYTHING} makes that block of 4 KiB unreadable in the
 * linked file, but not in a file that replaces it.
 */
final class FailingDisk implements Disk {
  private final Disk disk;
  private final Path order;
  private final Path record;
  private final Path holds;
  private final Path data;
  private final Path sectors;
  private final Set<String> failed = ConcurrentHashMap.newKeySet();

  FailingDisk(Disk disk, Path data) {
    this.disk = disk;
    this.data = data;
    this.sectors = data.resolveSibling(data.getFileName() + "-sectors");
    this.order = data.resolveSibling(data.getFileName() + "-fails");
    this.record = data.resolveSibling(data.getFileName() + "-forces");
    this.holds = data.resolveSibling(data.getFileName() + "-holds");
  }

  private void forced(String path) throws IOException {
    if (failed.contains(path)) {
      note("again " + path);
    }
    if (Files.exists(order) && path.startsWith(Files.readString(order).strip())) {
      Files.delete(order);
      failed.add(path);
      note("failed " + path);
      throw new IOException("Input/output error");
    }
  }

  private void checkBlocks(Object key, long from, long to) throws IOException {
    if (!Files.exists(sectors)) {
      return;
    }
    try (Stream<Path> links = Files.list(sectors)) {
      for (Path link : links.toList()) {
        long start = 4096 * Long.parseLong(link.getFileName().toString().split("-", 2)[0]);
        if (from < start + 4096 && start < to && keyOf(link).equals(key)) {
          throw new IOException("Input/output error");
        }
      }
    }
  }

  private static Object keyOf(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  private void note(String what) throws IOException {
    Files.write(
        record,
        (what + "\n").getBytes(StandardCharsets.UTF_8),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  @Override
  public DiskFile open(String path, Access access) throws IOException {
    DiskFile file = disk.open(path, access);
    Object key = keyOf(data.resolve(path));
    return new DiskFile() {
      @Override
      public int read(ByteBuffer into, long position) throws IOException {
        while (Files.exists(holds) && Files.readAllLines(holds).contains(path)) {
          LockSupport.parkNanos(50_000_000);
        }
        return UnreadableException.read(this::readBlocks, describe(path), into, position);
      }

      private int readBlocks(ByteBuffer into, long position) throws IOException {
        checkBlocks(key, position, position + into.remaining());
        return file.read(into, position);
      }

      @Override
      public void write(ByteBuffer from, long position) throws IOException {
        file.write(from, position);
      }

      @Override
      public long size() throws IOException {
        return file.size();
      }

      @Override
      public void truncate(long size) throws IOException {
        file.truncate(size);
      }

      @Override
      public void force() throws IOException {
        forced(path);
        file.force();
      }

      @Override
      public void close() throws IOException {
        file.close();
      }
    };
  }

  @Override
  public boolean exists(String path) throws IOException {
    return disk.exists(path);
  }

  @Override
  public List<String> list(String directory) throws IOException {
    return disk.list(directory);
  }

  @Override
  public void createDirectory(String directory) throws IOException {
    disk.createDirectory(directory);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void delete(String path) throws IOException {
    disk.delete(path);
  }

  @Override
  public void syncDirectory(String directory) throws IOException {
    disk.syncDirectory(directory);
  }

  @Override
  public Closeable lock(String path, boolean shared) throws IOException {
    return disk.lock(path, shared);
  }

  @Override
  public void delayFsyncs(Duration delay) {
    disk.delayFsyncs(delay);
  }

  @Override
  public void checkLock() throws IOException {
    disk.checkLock();
  }

  @Override
  public long usableBytes() throws IOException {
    return disk.usableBytes();
  }

  @Override
  public String describe(String path) {
    return disk.describe(path);
  }
}
