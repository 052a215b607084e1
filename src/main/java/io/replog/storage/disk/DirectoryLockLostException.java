package io.replog.storage.disk;

/**
 * Thrown by {@link Disk} when the lock file of an open data directory was deleted or replaced.
 * Somebody deleted, moved or cleaned up the directory, and another process may use the directory
 * that is now at this path.
 *
 * <p>{@code NodeServer} then ends the process: the node must not write or acknowledge anything any
 * more. This exception is not a {@link StorageException} because the node continues after most
 * {@code StorageException}s.
 */
public final class DirectoryLockLostException extends RuntimeException {
  public DirectoryLockLostException(String lockFile, String what) {
    super(
        "the lock file %s %s, so another process may use the data directory; start this node again once the directory is restored, and exclude the directory from programs that delete old files"
            .formatted(lockFile, what));
  }
}
