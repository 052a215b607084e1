package io.replog.storage.disk;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.Nullable;

/**
 * An error of the disk or of the files on it. It is unchecked because most code lets it propagate:
 * on the node thread to {@code DiskGuard}, after which the node leaves its role; in a command to
 * the code that prints the message.
 *
 * <p>The program never recognizes an error by a fixed text, because the system translates its
 * texts. It distinguishes errors by the operation that failed, or with {@link SystemError}.
 */
public class StorageException extends RuntimeException {
  private final String file;

  public StorageException(String file, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.file = file;
  }

  /** Returns the file or directory that caused the error. */
  public String file() {
    return file;
  }

  /** Converts an I/O error. */
  public static StorageException of(String file, IOException cause) {
    return new StorageException(file, describe(file, cause), cause);
  }

  /**
   * Describes an I/O error for operators and clients. The messages of some exceptions of the JDK
   * are only a path.
   */
  static String describe(String file, Throwable cause) {
    return switch (cause) {
      case AccessDeniedException denied ->
          denied(denied.getFile() == null ? file : denied.getFile());
      case UnreadableException sector -> String.valueOf(sector.getMessage());
      case NoSuchFileException missing -> missing.getFile() + " does not exist";
      case NotDirectoryException other ->
          other.getFile() + " is a file or a broken symbolic link, not a directory";
      case FileAlreadyExistsException existing -> existing.getFile() + " exists already";
      default -> {
        String text = String.valueOf(cause.getMessage());
        yield text.startsWith(file) ? text : file + ": " + text;
      }
    };
  }

  /**
   * Names the user of this process and the owner of the file. If the process may not even see the
   * file, the directory above it is the obstacle.
   */
  private static String denied(String file) {
    String text = "permission denied: " + file + ": this process runs as " + user();
    for (Path path = Path.of(file).toAbsolutePath(); path != null; path = path.getParent()) {
      try {
        PosixFileAttributes found =
            Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        return "%s, and %s belongs to user %s, group %s, with permissions %s"
            .formatted(
                text,
                path,
                found.owner().getName(),
                found.group().getName(),
                PosixFilePermissions.toString(found.permissions()));
      } catch (IOException | UnsupportedOperationException hidden) {
        // continue with the directory above
      }
    }
    return text;
  }

  private static String user() {
    String name = System.getProperty("user.name");
    try {
      return "user %s (uid %s)"
          .formatted(name, Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException notLinux) {
      return "user " + name;
    }
  }
}
