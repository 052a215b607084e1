package io.replog.archive;

import java.io.PrintWriter;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Immutable objects by key, with {@code /} between the parts of a key. A listing shows a new object
 * at once. All methods block, are thread-safe, and fail with an {@link ArchiveException}.
 */
public interface ObjectStore {
  /** Returns the store of an {@code s3:} or {@code file:} URL, without contacting it. */
  static ObjectStore of(URI url) {
    return url.getScheme().equals("file") ? new DirectoryStore(Path.of(url)) : S3Store.of(url);
  }

  /** Like {@link #of}, for a command: the store waits out an outage, and prints that it does. */
  static ObjectStore ofCommand(URI url, PrintWriter err) {
    return new PatientStore(of(url), Duration.ofMinutes(2), text -> err.println("replog: " + text));
  }

  /** Returns a view of this store that refuses every write and deletion. */
  default ObjectStore readOnly() {
    return new ReadOnlyStore(this);
  }

  /**
   * Stores an object, whole or not at all. After an exception, the object may still appear.
   *
   * @param content buffers with accessible arrays; their positions stay unchanged
   * @return false if the key exists; its object stays unchanged
   */
  boolean create(String key, ByteBuffer... content);

  /** Returns a range of an object, fewer bytes at its end, or null if there is no such object. */
  byte @Nullable [] read(String key, int position, int length);

  /**
   * Returns, in order, the names of the objects and subdirectories in a directory.
   *
   * @param directory empty, or ends with a slash, like the name of a subdirectory
   * @param after only names above this one
   */
  List<String> list(String directory, String after, int limit);

  /**
   * Like {@link #list}, with the MD5 of each object in lower-case hexadecimal digits. Any other
   * text stands for a store that does not report it.
   */
  default SequencedMap<String, String> listWithMd5(String directory, String after, int limit) {
    SequencedMap<String, String> names = new LinkedHashMap<>();
    list(directory, after, limit).forEach(name -> names.put(name, ""));
    return names;
  }

  /** Deletes an object durably, if it exists. */
  void delete(String key);

  /** Returns whether the store's answers so far show that it keeps deleted objects as versions. */
  default boolean keepsVersions() {
    return false;
  }

  /** Deletes the unfinished uploads in a directory, and makes all deletions in it durable. */
  default void settle(String directory) {}
}
