package io.replog.trust;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Optional;

/**
 * Tells which other users of this machine can access a file or directory. Root is not another user,
 * because root can access every file anyway. Follows symbolic links. All methods throw an {@link
 * IOException} if the file does not exist or its attributes cannot be read.
 */
public final class FileAccess {
  private static final int OTHERS_READ = 04;
  private static final int OTHERS_WRITE = 02;
  private static final int OTHERS_ENTER = 01;
  private static final int GROUP_WRITE = 020;
  private static final int GROUP_OR_OTHERS_ENTER = 011;
  private static final int STICKY = 01000;
  private static final int ROOT = 0;

  private FileAccess() {}

  /** Creates a directory and its parents. This package does not know how to do that durably. */
  @FunctionalInterface
  public interface DirectoryCreator {
    void create(Path directory, FileAttribute<?> permissions) throws IOException;
  }

  /** Returns whether the file belongs to another user, or users outside its group can read it. */
  public static boolean isReadableByOthers(Path file) throws IOException {
    int mode = (Integer) Files.getAttribute(file, "unix:mode");
    return belongsToOther(file) || (mode & OTHERS_READ) != 0;
  }

  /** Returns whether every user can read the file, and can enter all directories above it. */
  public static boolean isReadableByEverybody(Path file) throws IOException {
    int needed = OTHERS_READ;
    for (Path part = file.toRealPath(); part != null; part = part.getParent()) {
      if (((Integer) Files.getAttribute(part, "unix:mode") & needed) == 0) {
        return false;
      }
      needed = OTHERS_ENTER;
    }
    return true;
  }

  /**
   * Returns whether the file belongs to another user, who could have written it and can change it
   * at any time.
   */
  public static boolean belongsToOther(Path file, LinkOption... options) throws IOException {
    Object owner = Files.getAttribute(file, "unix:uid", options);
    return !owner.equals(ROOT) && !owner.equals(userOfProcess());
  }

  /**
   * Returns the first part of a file's path through which another user can replace the file, as
   * OpenSSH's {@code StrictModes} does: a file, link or directory of that user, or one to which
   * that user may write.
   */
  public static Optional<Path> replaceableAt(Path file) throws IOException {
    Path part = file.toRealPath().getRoot(); // fails for a cycle of links
    boolean isReachable = true;
    Path path = file.toAbsolutePath();
    for (int i = 0; i < path.getNameCount(); i++) {
      part = part.resolve(path.getName(i));
      if (part.endsWith("..")) { // may leave a private directory, so begin again at the root
        Path rest =
            i + 1 < path.getNameCount() ? path.subpath(i + 1, path.getNameCount()) : Path.of("");
        return replaceableAt(part.toRealPath().resolve(rest));
      }
      int mode = (Integer) Files.getAttribute(part, "unix:mode");
      boolean isLink = Files.isSymbolicLink(part);
      if (belongsToOther(part, LinkOption.NOFOLLOW_LINKS)
          || (isReachable && !isLink && isWritableByOthers(part, mode))) {
        return Optional.of(part);
      }
      Optional<Path> ofTarget =
          isLink
              ? replaceableAt(part.resolveSibling(Files.readSymbolicLink(part)))
              : Optional.empty();
      if (ofTarget.isPresent()) {
        return ofTarget;
      }
      isReachable = (isReachable || isLink) && (mode & GROUP_OR_OTHERS_ENTER) != 0;
    }
    return Optional.empty();
  }

  /**
   * Creates a missing directory and its parents with mode 700. Then returns the same as {@link
   * #replaceableAt}, or the directory itself if it is shared like {@code /tmp}: the sticky bit
   * protects existing files, but does not keep others from creating files.
   */
  public static Optional<Path> createPrivate(Path directory, DirectoryCreator creator)
      throws IOException {
    Path existing = directory.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = Objects.requireNonNull(existing.getParent()); // the root exists
    }
    Optional<Path> replaceable = replaceableAt(existing);
    if (replaceable.isPresent()) {
      return replaceable; // and create nothing behind another user's link
    }
    creator.create(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    int mode = (Integer) Files.getAttribute(directory, "unix:mode");
    return (mode & STICKY) != 0 && isWritableByOthers(directory, mode & ~STICKY)
        ? Optional.of(directory)
        : replaceableAt(directory);
  }

  /** Many systems give each user a group with the user's name, and let this group write. */
  private static boolean isWritableByOthers(Path file, int mode) throws IOException {
    PosixFileAttributes found = Files.readAttributes(file, PosixFileAttributes.class);
    boolean isOwnGroup = found.group().getName().equals(found.owner().getName());
    return (mode & (isOwnGroup ? OTHERS_WRITE : OTHERS_WRITE | GROUP_WRITE)) != 0
        && !(found.isDirectory() && (mode & STICKY) != 0);
  }

  private static Object userOfProcess() throws IOException {
    Path process = Path.of("/proc/self");
    if (Files.exists(process)) {
      return Files.getAttribute(process, "unix:uid");
    }
    // macOS has no /proc, but a process owns the files that it creates
    Path created = Files.createTempFile("replog", "");
    try {
      return Files.getAttribute(created, "unix:uid");
    } finally {
      Files.delete(created);
    }
  }
}
