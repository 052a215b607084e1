package io.replog.cli.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import io.replog.storage.disk.DurableFiles;
import io.replog.trust.FileAccess;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The hidden files that {@link ExportRenewal} writes beside an export. A draft is {@code
 * .FILE.UUID} while its command writes and locks it, and {@code .FILE.checked} once it may take the
 * export's place. The next command cleans up after an interrupted one.
 *
 * @param file the export; not a symbolic link
 */
record ExportDrafts(Path file) {
  private static final String CHECKED = "checked";
  private static final String ANY_UUID = "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}";

  /** Linux's limit for a chain of symbolic links. */
  private static final int MAX_LINKS = 40;

  /** Follows symbolic links, also if their target is missing. */
  static ExportDrafts of(Path export) throws IOException {
    Path file = export.toAbsolutePath();
    for (int links = 0; links < MAX_LINKS && Files.isSymbolicLink(file); links++) {
      file = file.resolveSibling(Files.readSymbolicLink(file));
    }
    return new ExportDrafts(file);
  }

  /** Locks a file until its channel closes. Returns false if another command has the lock. */
  static boolean tryLock(FileChannel channel, boolean isShared) throws IOException {
    try {
      return channel.tryLock(0, Long.MAX_VALUE, isShared) != null;
    } catch (OverlappingFileLockException heldInThisProcess) {
      return false;
    }
  }

  Path newDraft() {
    return hidden(UUID.randomUUID().toString());
  }

  /** Moves the export aside, and gives its name to a draft that is whole and durable. */
  void install(Path draft, Path aside) throws IOException {
    DurableFiles.rename(draft, hidden(CHECKED));
    DurableFiles.rename(file, aside);
    DurableFiles.rename(hidden(CHECKED), file);
  }

  /** Completes an {@link #install} that was interrupted while the export had no file. */
  void completeInstall() throws IOException {
    Path checked = hidden(CHECKED);
    if (Files.notExists(file, NOFOLLOW_LINKS)
        && isOwnFile(checked)
        && FileAccess.replaceableAt(checked).isEmpty()) {
      DurableFiles.rename(checked, file);
    }
  }

  /** Deletes the drafts whose commands have ended. The caller must have locked the export. */
  void deleteAbandoned() throws IOException {
    deleteUnlessLocked(hidden(CHECKED));
    Path directory = requireNonNull(file.getParent());
    if (!Files.isReadable(directory)) {
      return; // a user may write to a directory without the right to list it
    }
    Pattern name = Pattern.compile(Pattern.quote(prefix()) + ANY_UUID);
    try (DirectoryStream<Path> drafts =
        Files.newDirectoryStream(
            directory, one -> name.matcher(one.getFileName().toString()).matches())) {
      for (Path draft : drafts) {
        deleteUnlessLocked(draft);
      }
    }
  }

  private static void deleteUnlessLocked(Path draft) throws IOException {
    if (isOwnFile(draft)) {
      try (FileChannel channel = DurableFiles.openForReading(draft)) {
        if (tryLock(channel, true)) {
          DurableFiles.delete(draft);
        }
      }
    }
  }

  private static boolean isOwnFile(Path draft) throws IOException {
    return Files.isRegularFile(draft, NOFOLLOW_LINKS)
        && !FileAccess.belongsToOther(draft, NOFOLLOW_LINKS);
  }

  private Path hidden(String suffix) {
    return file.resolveSibling(prefix() + suffix);
  }

  private String prefix() {
    return "." + file.getFileName() + ".";
  }
}
