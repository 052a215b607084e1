package io.replog.storage.disk;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The lock on a data directory, taken by {@link FileDisk#lock}. It consists of two locks: a {@link
 * BsdLock} on the directory itself, which survives the deletion of the lock file, and a lock on the
 * lock file, for file systems that cannot lock directories.
 *
 * <p>The lock on the file is a POSIX lock: it belongs to the process, and the kernel releases it as
 * soon as the process closes <em>any</em> descriptor of the file. This class therefore remembers
 * which lock files this process holds and never opens such a file a second time.
 */
final class DirectoryLock implements Closeable {
  private static final Set<Path> HELD_BY_THIS_PROCESS = new HashSet<>();

  private final Path path;
  private final Path file;
  private final BsdLock directory;
  private final @Nullable FileChannel channel;
  private final @Nullable Object key;

  private DirectoryLock(Path path, Path file, BsdLock directory, @Nullable FileChannel channel)
      throws IOException {
    this.path = path;
    this.file = file;
    this.directory = directory;
    this.channel = channel;
    this.key = channel == null ? null : fileKey(path);
  }

  /**
   * Takes the lock. Does not block.
   *
   * @param path the lock file. An exclusive lock creates the file if it is missing. A shared lock
   *     does not, and then locks only the directory
   * @throws DirectoryInUseException if another process or another node in this process holds the
   *     lock
   * @throws IOException on an I/O error, and if the file system does not support locks: a node must
   *     not run there
   */
  static DirectoryLock take(Path path, boolean shared) throws IOException {
    Path parent = path.toAbsolutePath().getParent();
    Path file = (parent == null ? path : parent.toRealPath().resolve(path.getFileName()));
    synchronized (HELD_BY_THIS_PROCESS) {
      if (!HELD_BY_THIS_PROCESS.add(file)) {
        throw inUse(file, "process " + ProcessHandle.current().pid());
      }
    }
    BsdLock directory = null;
    FileChannel channel = null;
    boolean taken = false;
    try {
      // lock the directory first: a process that is refused must not leave a lock file behind
      directory = BsdLock.tryLock(file.resolveSibling(""), shared);
      if (directory.result() == BsdLock.Result.IN_USE) {
        throw inUse(file, holder(file));
      }
      channel = shared && !Files.exists(file) ? null : lock(file, shared);
      DirectoryLock lock = new DirectoryLock(path, file, directory, channel);
      taken = true;
      return lock;
    } finally {
      if (!taken) {
        release(file, directory, channel);
      }
    }
  }

  private static FileChannel lock(Path file, boolean shared) throws IOException {
    OpenOption[] options =
        shared
            ? new OpenOption[] {StandardOpenOption.READ}
            : new OpenOption[] {
              StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE
            };
    FileChannel channel = FileDisk.open(file, options);
    boolean taken = false;
    try {
      if (channel.tryLock(0, Long.MAX_VALUE, shared) == null) {
        throw inUse(file, holder(file));
      }
      if (!shared) {
        channel.truncate(0);
        String pid = ProcessHandle.current().pid() + "\n";
        channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      }
      taken = true;
      return channel;
    } finally {
      if (!taken) {
        channel.close();
      }
    }
  }

  private static DirectoryInUseException inUse(Path file, String holder) {
    return new DirectoryInUseException(String.valueOf(file.getParent()), holder);
  }

  /**
   * Describes the owner of a lock that this process does not hold, from the process id in the lock
   * file. Only an exclusive lock writes this id: for a shared lock, the description can name an
   * earlier process.
   */
  private static String holder(Path file) throws IOException {
    // another user may have planted the file: follow no link, and repeat nothing but a number
    try (InputStream in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
      String id = new String(in.readNBytes(20), StandardCharsets.US_ASCII).strip();
      return id.matches("\\d{1,10}") ? "process " + id : "another process";
    } catch (NoSuchFileException e) {
      return "a process whose lock file was deleted";
    }
  }

  /**
   * Checks that the lock file is still the file that was locked. Accepts a file that this process
   * may not examine, for example after a change of permissions: the lock is still held, and the
   * node recovers when the permissions are back.
   *
   * @throws DirectoryLockLostException if the lock file was deleted or replaced
   */
  void check() throws IOException {
    Object current;
    try {
      current = fileKey(path);
    } catch (NoSuchFileException e) {
      throw new DirectoryLockLostException(path.toString(), "was deleted");
    } catch (AccessDeniedException e) {
      return;
    }
    if (current != null && !current.equals(key)) {
      throw new DirectoryLockLostException(path.toString(), "was replaced");
    }
  }

  /** Returns the identity of a file (device and inode), or null if the file system has none. */
  private static @Nullable Object fileKey(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  private static void release(Path file, @Nullable BsdLock directory, @Nullable FileChannel channel)
      throws IOException {
    try {
      if (channel != null) {
        channel.close();
      }
    } finally {
      if (directory != null) {
        directory.close();
      }
      synchronized (HELD_BY_THIS_PROCESS) {
        HELD_BY_THIS_PROCESS.remove(file);
      }
    }
  }

  @Override
  public void close() throws IOException {
    release(file, directory, channel);
  }
}
