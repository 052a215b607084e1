package io.replog.trust;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parsed value of one or more small files, which are read again when they change. If the new
 * content is invalid, the old value stays in use. So an incomplete file neither locks out clients
 * nor admits anyone. A file that stays invalid can still revoke: see {@link #revoking}.
 *
 * <p>{@link #get} may be called from any thread, {@link #reloadIfChanged} from one thread at a
 * time.
 */
public final class WatchedFile<T> implements Supplier<T> {
  private static final Logger LOG = LoggerFactory.getLogger(WatchedFile.class);

  /** So many checks in a row tell an invalid file from a file that somebody is still writing. */
  static final int CHECKS_BEFORE_REVOCATION = 10;

  private final List<Path> paths;
  private final int longest;
  private final Function<List<CredentialFile>, T> parser;
  private List<CredentialFile> texts;

  /** Content or error for which a failure was logged last. */
  private @Nullable Object reported;

  private int failedChecks;
  private @Nullable BiFunction<T, String, T> retain;
  private volatile T value;

  /**
   * Reads the file for the first time.
   *
   * @param longest maximum size in bytes
   * @param parser parses the text; throws {@link BadTrustFileException}
   * @throws BadTrustFileException if the file cannot be read or is invalid; the message names the
   *     file
   */
  public WatchedFile(Path path, int longest, Function<String, T> parser) {
    this(List.of(path), longest, files -> files.getFirst().parse(parser));
  }

  /** Reads several files that are only valid together, such as a certificate and its key. */
  public WatchedFile(List<Path> paths, int longest, Function<List<CredentialFile>, T> parser) {
    this.paths = paths;
    this.longest = longest;
    this.parser = parser;
    this.texts = read();
    this.value = parsed(texts);
  }

  /**
   * Lets a single file revoke credentials also while it stays invalid or missing. Otherwise a typo
   * would keep a removed credential valid. Call this method before the first reload.
   *
   * @param retain returns the part of the old value that the text still contains
   */
  public WatchedFile<T> revoking(BiFunction<T, String, T> retain) {
    this.retain = retain;
    return this;
  }

  @Override
  public T get() {
    return value;
  }

  /**
   * Reads the files again if they have changed. Returns whether there is a new value.
   *
   * @param check called for each file after a change; throws {@link BadTrustFileException} to keep
   *     the old value
   */
  public boolean reloadIfChanged(Consumer<Path> check) {
    List<CredentialFile> now = null;
    try {
      now = read();
      if (now.equals(texts)) {
        reported = null;
        failedChecks = 0;
        return false;
      }
      paths.forEach(check);
      if (!read().equals(now)) {
        return false; // the check may have seen other files
      }
      T next = parsed(now);
      texts = now;
      value = next;
      reported = null;
      failedChecks = 0;
      LOG.info("reloaded file={}", names());
      return true;
    } catch (BadTrustFileException e) {
      Object failure = now == null ? String.valueOf(e.getMessage()) : now;
      if (!failure.equals(reported)) {
        reported = failure;
        LOG.error("{}; the previous content stays in use", e.getMessage());
      }
      return isLasting(e.getCause())
          && ++failedChecks % CHECKS_BEFORE_REVOCATION == 0
          && revoke(now == null ? "" : now.getFirst().text());
    }
  }

  /** Returns false for an error such as too many open files, which a flood could cause. */
  private static boolean isLasting(@Nullable Throwable cause) {
    return !(cause instanceof IOException)
        || cause instanceof NoSuchFileException
        || cause instanceof AccessDeniedException;
  }

  private boolean revoke(String text) {
    if (retain == null) {
      LOG.error("{} is still invalid; the previous content stays in use", names());
      return false;
    }
    value = retain.apply(value, text);
    texts = List.of(); // the previous content is a change too now
    LOG.error("{} is still invalid; only its unchanged lines stay in use", names());
    return true;
  }

  /**
   * Checks the files of the current value, as {@link #reloadIfChanged} checks those of a new one.
   *
   * @throws BadTrustFileException if the check fails, or has seen other files
   */
  public void verify(Consumer<Path> check) {
    paths.forEach(check);
    if (!read().equals(texts)) {
      throw new BadTrustFileException(names() + " changed during the start; start the node again");
    }
  }

  private List<CredentialFile> read() {
    List<CredentialFile> all = new ArrayList<>();
    for (Path path : paths) {
      if (Files.exists(path) && !Files.isRegularFile(path)) { // to open a pipe could block
        throw new BadTrustFileException("cannot read " + path + ": it is not a regular file");
      }
      all.add(CredentialFile.read(path, longest));
    }
    return all;
  }

  private T parsed(List<CredentialFile> from) {
    try {
      return parser.apply(from);
    } catch (BadTrustFileException e) {
      throw e.in(names());
    } catch (RuntimeException e) { // must not end the reloading; its message could show a secret
      throw new BadTrustFileException(names() + ": cannot be parsed: " + e.getClass().getName(), e);
    }
  }

  private String names() {
    return String.join(", ", paths.stream().map(Path::toString).toList());
  }
}
