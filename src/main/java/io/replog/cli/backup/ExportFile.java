package io.replog.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.replog.cli.access.KeyFiles;
import io.replog.cli.backup.ExportMark.Version;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.client.ClientException;
import io.replog.storage.disk.DurableFiles;
import io.replog.storage.log.EntryJsonLine;
import io.replog.trust.FileAccess;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The file that {@link ExportCommand} creates or continues. Only one command writes it at a time,
 * and that command first removes what an interrupted one has left beside it.
 */
final class ExportFile {
  private static final Path NULL_DEVICE = Path.of("/dev/null");

  /** Beginning of every line that {@link EntryJsonLine#write} writes. */
  private static final String ENTRY_PREFIX = "{\"sequence\":";

  private final Path file;
  private boolean isNew;

  /** Changes the file, and returns the report for the user. */
  interface Change {
    String apply(FileChannel channel, ExportedLines existing) throws ClientException, IOException;
  }

  ExportFile(Path file) {
    this.file = file;
  }

  /** Fails unless an export may write to this path. Returns whether the file will be new. */
  boolean prepare(PrintWriter err) throws IOException {
    ExportDrafts.of(file).completeInstall();
    isNew = !Files.exists(file, LinkOption.NOFOLLOW_LINKS);
    if (isNew) {
      KeyFiles.refuseRedirection(file);
    } else if (!file.equals(NULL_DEVICE)) {
      refuseSpecialFile();
      checkExisting(err);
    }
    return isNew;
  }

  /** Locks and verifies the prepared file, and changes it. Returns once the change is durable. */
  String edit(Change change) throws ClientException, IOException {
    Object keyBefore = isNew ? null : fileKey();
    StringBuilder report = new StringBuilder();
    DurableFiles.edit(
        file,
        isNew ? Set.of(CREATE_NEW, READ, WRITE) : Set.of(READ, WRITE),
        channel -> {
          if (!file.equals(NULL_DEVICE)) {
            lock(channel, keyBefore);
          }
          try {
            ExportDrafts.of(file).deleteAbandoned();
            report.append(change.apply(channel, verified(channel)));
          } catch (ClientException | IOException | RuntimeException e) {
            if (isNew) {
              deleteIfEmpty(e);
            }
            throw e;
          }
        },
        DurableFiles.OWNER_ONLY);
    return report.toString();
  }

  /** Also fails if the last holder of the lock has replaced the file since it was opened here. */
  private void lock(FileChannel channel, @Nullable Object keyBefore) throws IOException {
    if (!ExportDrafts.tryLock(channel, false)
        || (!isNew && !Objects.equals(keyBefore, fileKey()))) {
      throw new CommandFailedException(
          "another export is writing " + file + "; repeat the command after it has ended");
    }
  }

  private @Nullable Object fileKey() throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  /** Reads the file to its end, and fails unless an export can continue it. */
  private ExportedLines verified(FileChannel channel) throws IOException {
    ExportedLines existing = new ExportedLines(Channels.newInputStream(channel), file.toString());
    try {
      while (existing.next() != null) {
        // next() verifies the entry
      }
    } catch (CommandFailedException e) {
      // The command does not cut the file by itself: the rest may have entries that no node has.
      throw new CommandFailedException(
          "%s%nExport to a new file%s"
              .formatted(
                  e.getMessage(),
                  existing.last() == null || existing.isBeforeLog()
                      ? ""
                      : (". Or, if a power cut has interrupted an export, keep a copy of this file,"
                             + " whose later lines may have entries that no node has. Then truncate"
                             + " this file to its first %d bytes, which are intact, and repeat the"
                             + " command")
                          .formatted(existing.completeBytes())));
    }
    if (existing.needsMore() && existing.lacksOnlyLineFeed()) {
      // a whole export must not count as incomplete because an editor has removed its last byte
      channel.write(ByteBuffer.wrap(new byte[] {'\n'}), channel.size());
      return verified(channel.position(0));
    }
    if (existing.last() == null
        && !existing.isCompacted()
        && !isPartOfFirstLine(existing.incompleteLine())) {
      throw new CommandFailedException(
          file + " exists and is not an export of replog; export to a new file");
    }
    return existing;
  }

  /** An empty file would look like the export of an empty log. */
  private void deleteIfEmpty(Exception failure) {
    try {
      if (Files.size(file) == 0) {
        DurableFiles.delete(file);
      }
    } catch (IOException notDeleted) {
      failure.addSuppressed(notDeleted);
    }
  }

  /** An export first reads its file, and would wait for ever at a pipe or a terminal. */
  private void refuseSpecialFile() throws IOException {
    if (Files.readAttributes(file, BasicFileAttributes.class).isOther()) {
      throw new CommandFailedException(
          file
              + " is a pipe or a device, but --file needs a file that it can read again. Leave out"
              + " --file to export to the standard output");
    }
  }

  /**
   * Checks an existing file before it is opened. The JDK cannot tell the owner of an open file, so
   * another user must not be able to replace the file between the check and the opening.
   */
  private void checkExisting(PrintWriter err) throws IOException {
    Optional<Path> replaceable = FileAccess.replaceableAt(file);
    if (replaceable.isPresent()) {
      throw new CommandFailedException(
          ("another user could read or change the export in %s, because that user owns %s or may"
                  + " write to it. Choose a new file, or a directory of your own")
              .formatted(file, replaceable.get()));
    }
    if (FileAccess.isReadableByEverybody(file)) {
      err.println(
          "Warning: every user of this machine can read %1$s; run chmod 600 %1$s".formatted(file));
    }
  }

  /** Returns whether the file may be an export that was interrupted in its first line. */
  private static boolean isPartOfFirstLine(byte[] rest) {
    String text = new String(rest, UTF_8);
    return text.startsWith(ENTRY_PREFIX)
        || ENTRY_PREFIX.startsWith(text)
        || new String(Version.WITH_KEPT_ENTRIES.line(), UTF_8).startsWith(text);
  }
}
