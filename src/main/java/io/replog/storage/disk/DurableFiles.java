package io.replog.storage.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Creates, replaces and deletes files, for all code that does not write through a {@link Disk}. A
 * change survives a power cut once its method has returned.
 */
public final class DurableFiles {
  /** Permissions of a file that only its owner may read. */
  public static final FileAttribute<?> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  /** Begins the name of a temporary file of {@link #create}. Released archives have such files. */
  private static final String UNFINISHED = ".upload-";

  private static final int ATTEMPTS = 3;

  private DurableFiles() {}

  /** Writes to an open file. */
  @FunctionalInterface
  public interface Content<E extends Exception> {
    void writeTo(FileChannel channel) throws IOException, E;
  }

  /** Creates a directory and its parents, as far as they are missing. */
  public static void createDirectories(Path directory, FileAttribute<?>... attributes)
      throws IOException {
    List<Path> missing = new ArrayList<>();
    for (Path path = directory.toAbsolutePath(); !Files.isDirectory(path); path = parent(path)) {
      missing.add(path);
    }
    if (!missing.isEmpty()) {
      Files.createDirectories(directory, attributes);
    }
    for (Path created : missing) {
      syncDirectory(parent(created));
    }
  }

  /**
   * Creates a file, whole or not at all. Several processes may try it at once. Needs a file system
   * with hard links. A crash may leave a hidden file for {@link #deleteUnfinished}.
   *
   * @param content may be called more than once
   * @param attributes apply before the file has any content
   * @return false if the file exists; it stays unchanged
   */
  public static boolean create(
      Path file, Content<IOException> content, FileAttribute<?>... attributes) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        boolean isNew = link(file, content, attributes);
        syncDirectory(parent(file)); // only now, or a power cut would bring the hidden name back
        return isNew;
      } catch (NoSuchFileException deletedAsUnfinished) {
        if (attempt == ATTEMPTS) {
          throw deletedAsUnfinished;
        }
      }
    }
  }

  /** Deletes the hidden files of {@link #create} in a directory. A call that runs begins again. */
  public static void deleteUnfinished(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, UNFINISHED + "*")) {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
    }
    syncDirectory(directory);
  }

  /**
   * Creates or replaces a file, whole or not at all. Only one process may do so at a time. A crash
   * may leave a hidden file, which the next call for the same file removes.
   *
   * @param attributes apply before the file has any content
   */
  public static void replace(Path file, String text, FileAttribute<?>... attributes)
      throws IOException {
    Path temporary = file.resolveSibling("." + file.getFileName() + ".tmp");
    Files.deleteIfExists(temporary);
    try {
      writeNew(temporary, text(text), attributes);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    syncDirectory(parent(file));
  }

  /**
   * Opens a file with these options, and changes it in place. A crash before the return may leave
   * any part of the change, or zeros in its place.
   */
  public static <E extends Exception> void edit(
      Path file, Set<? extends OpenOption> options, Content<E> change, FileAttribute<?>... ofNew)
      throws IOException, E {
    try (FileChannel channel = FileChannel.open(file, options, ofNew)) {
      change.writeTo(channel);
      if (Files.isRegularFile(file)) { // a pipe or a device has no fsync
        channel.force(true);
        syncDirectory(parent(file.toRealPath()));
      }
    }
  }

  /** Returns the content that is this text in UTF-8. */
  public static Content<IOException> text(String text) {
    return channel -> Channels.newOutputStream(channel).write(text.getBytes(UTF_8));
  }

  /** Gives a file another name in its directory. Fails if a file has that name. */
  public static void rename(Path file, Path target) throws IOException {
    Files.move(file, target);
    syncDirectory(parent(target));
  }

  /** Deletes a file, if it exists. */
  public static void delete(Path file) throws IOException {
    // the file may be missing because a process has deleted it, and has died before its fsync
    if (Files.deleteIfExists(file) || Files.isDirectory(parent(file))) {
      syncDirectory(parent(file));
    }
  }

  /** Deletes a directory and its content. */
  public static void deleteTree(Path directory) throws IOException {
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path file : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
    syncDirectory(parent(directory));
  }

  /** Opens a file for reads at any position. Other code may not call {@link FileChannel#open}. */
  public static FileChannel openForReading(Path file) throws IOException {
    return FileChannel.open(file);
  }

  /** A link fails if the file exists; a rename would replace the file. */
  private static boolean link(
      Path file, Content<IOException> content, FileAttribute<?>... attributes) throws IOException {
    Path temporary = file.resolveSibling(UNFINISHED + UUID.randomUUID());
    try {
      writeNew(temporary, content, attributes);
      Files.createLink(file, temporary);
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static void writeNew(
      Path file, Content<IOException> content, FileAttribute<?>... attributes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, Set.of(CREATE_NEW, WRITE), attributes)) {
      content.writeTo(channel);
      channel.force(true);
    }
  }

  /**
   * Like PostgreSQL, skips a directory that this user may not open, and one whose file system has
   * no fsync for directories (EINVAL), as a folder that a virtual machine shares.
   */
  private static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    } catch (IOException e) {
      if (!(e instanceof AccessDeniedException
          || SystemError.EINVAL.text().equals(e.getMessage()))) {
        throw e;
      }
    }
  }

  private static Path parent(Path file) {
    return requireNonNull(file.toAbsolutePath().getParent());
  }
}
