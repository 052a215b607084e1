package io.replog.archive;

import static java.util.Objects.requireNonNull;

import io.replog.storage.disk.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An {@link ObjectStore} with one file for each object. The owner's group may read the files, so
 * that another user can copy or restore them.
 */
record DirectoryStore(Path root) implements ObjectStore {
  private static final FileAttribute<?> DIRECTORY_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-x---"));
  private static final FileAttribute<?> FILE_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----"));

  @Override
  public boolean create(String key, ByteBuffer... content) {
    Path file = root.resolve(key);
    try {
      DurableFiles.createDirectories(requireNonNull(file.getParent()), DIRECTORY_MODE);
      return DurableFiles.create(file, out -> write(content, out), FILE_MODE);
    } catch (IOException e) {
      throw failure("write", key, e);
    }
  }

  @Override
  public byte @Nullable [] read(String key, int position, int length) {
    try (FileChannel in = DurableFiles.openForReading(root.resolve(key))) {
      byte[] bytes = new byte[Math.clamp(in.size() - position, 0, length)];
      for (int at = 0; at < bytes.length; ) {
        int read =
            in.read(
                ByteBuffer.wrap(bytes, at, Math.min(bytes.length - at, 1 << 18)),
                (long) position + at);
        if (read < 0) {
          return Arrays.copyOf(bytes, at);
        }
        at += read;
      }
      return bytes;
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException e) {
      throw failure("read", key, e);
    }
  }

  @Override
  public List<String> list(String directory, String after, int limit) {
    Path path = root.resolve(directory);
    try (Stream<Path> files = Files.list(path)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> !name.startsWith(".") && name.compareTo(after) > 0)
          .sorted()
          .limit(limit)
          .map(name -> Files.isDirectory(path.resolve(name)) ? name + "/" : name)
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException | UncheckedIOException e) {
      throw failure("list", directory, e);
    }
  }

  @Override
  public void delete(String key) {
    try {
      DurableFiles.delete(root.resolve(key));
    } catch (IOException e) {
      throw failure("delete", key, e);
    }
  }

  @Override
  public void settle(String directory) {
    try {
      DurableFiles.deleteUnfinished(root.resolve(directory));
    } catch (IOException e) {
      throw failure("clean", directory, e);
    }
  }

  private static void write(ByteBuffer[] content, FileChannel out) throws IOException {
    for (ByteBuffer part : content) {
      // in small writes, because the JDK copies each one to a direct buffer and keeps that
      for (int at = part.position(); at < part.limit(); ) {
        at += out.write(part.slice(at, Math.min(part.limit() - at, 1 << 18)));
      }
    }
  }

  private ArchiveException failure(String verb, String key, Exception cause) {
    return new ArchiveException(
        "cannot %s %s: %s".formatted(verb, root.resolve(key), cause), cause);
  }
}
