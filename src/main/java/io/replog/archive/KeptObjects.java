package io.replog.archive;

import io.replog.core.Hash;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The kept files and catalogs of one cluster in the store. Their names have their hashes, so a new
 * era uses the copies of earlier ones. All methods block. Thread-safe.
 */
final class KeptObjects implements KeptLog.Remote {
  static final String FILES = "kept/";
  static final String CATALOGS = "offer/";

  /** A request fetches this much of a file, because the neighbouring blocks are usually next. */
  static final int CHUNK_BYTES = 1 << 20;

  private static final int CACHED_CHUNKS = 8;

  /** Nobody has checked a cached chunk, so a repair of its object shows only after this time. */
  private static final Duration CHUNK_MAX_AGE = Duration.ofSeconds(10);

  private final Supplier<EraDirectory> own;
  private final BoundedCache<Chunk, Optional<byte[]>> chunks =
      new BoundedCache<>(CACHED_CHUNKS, _ -> 1);
  private final long createdNanos = System.nanoTime();
  private volatile @Nullable EraDirectory lastFound;

  private record Chunk(String name, int position, long period) {}

  /**
   * @param own returns the era of the reader
   */
  KeptObjects(Supplier<EraDirectory> own) {
    this.own = own;
  }

  /** Returns the name of a file within an era's directory. */
  static String nameOf(Catalog.File file) {
    return FILES + ObjectName.number(file.builtAt()) + "-" + file.name();
  }

  /** Returns {@link Catalog.File#builtAt} for the result of {@link #nameOf}. */
  static long builtAt(String name) {
    return Long.parseLong(name.substring(FILES.length(), name.indexOf('-')));
  }

  /** Returns the names of the files in one era's directory. */
  static List<String> filesIn(EraDirectory era) {
    return era.store().list(era.key(FILES), "", Integer.MAX_VALUE).stream()
        .filter(name -> name.matches(ObjectName.NUMBER + "-[0-9a-f]{64}"))
        .map(name -> FILES + name)
        .toList();
  }

  /** Returns the newest era with each file, by the file's name. */
  Map<String, EraDirectory> list() {
    Map<String, EraDirectory> found = new HashMap<>();
    eras().forEach(era -> filesIn(era).forEach(name -> found.putIfAbsent(name, era)));
    return found;
  }

  @Override
  public KeptFile.Source source(Catalog.File file) {
    String name = nameOf(file);
    return (position, length) -> {
      ByteBuffer bytes = ByteBuffer.allocate(length);
      while (bytes.hasRemaining()) {
        int at = Math.toIntExact(position + bytes.position());
        int within = at % CHUNK_BYTES;
        byte[] chunk = chunk(name, at - within);
        if (chunk.length <= within) {
          return Arrays.copyOf(bytes.array(), bytes.position());
        }
        bytes.put(chunk, within, Math.min(bytes.remaining(), chunk.length - within));
      }
      return bytes.array();
    };
  }

  @Override
  public byte[] catalog(Hash name) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    byte[] chunk;
    do {
      chunk = fetch(CATALOGS + name, bytes.size()).orElseThrow(() -> missing(CATALOGS + name));
      bytes.writeBytes(chunk);
    } while (chunk.length == CHUNK_BYTES && bytes.size() <= Catalog.MAX_BYTES);
    return bytes.toByteArray();
  }

  /** Downloads and checks a catalog. */
  Catalog readCatalog(Hash name) {
    try {
      return Catalog.decode(name, catalog(name));
    } catch (IOException e) {
      throw new ArchiveException.Damaged(String.valueOf(e.getMessage()));
    } catch (KeptFileException e) {
      throw new ArchiveException.Damaged(CATALOGS + name, e.getMessage());
    }
  }

  /** Downloads a file now, and returns what is wrong with it. */
  Optional<String> damageOf(Catalog.File file) {
    try {
      new KeptFile(file.name(), file.bytes(), new KeptObjects(own).source(file)).verify();
      return Optional.empty();
    } catch (KeptFileException e) {
      return Optional.of("in the archive, " + e.getMessage());
    }
  }

  private byte[] chunk(String name, int position) throws IOException {
    long period = (System.nanoTime() - createdNanos) / CHUNK_MAX_AGE.toNanos();
    return chunks
        .get(new Chunk(name, position, period), () -> fetch(name, position))
        .or(() -> fetch(name, position)) // the master may have uploaded it since
        .orElseThrow(() -> missing(name));
  }

  private Optional<byte[]> fetch(String name, int position) {
    EraDirectory likely = Objects.requireNonNullElseGet(lastFound, own);
    return fetch(likely, name, position)
        .or(
            () ->
                eras().stream()
                    .filter(era -> era.era() != likely.era())
                    .flatMap(era -> fetch(era, name, position).stream())
                    .findFirst());
  }

  private Optional<byte[]> fetch(EraDirectory era, String name, int position) {
    byte[] bytes = era.store().read(era.key(name), position, CHUNK_BYTES);
    if (bytes != null) {
      lastFound = era;
    }
    return Optional.ofNullable(bytes);
  }

  /**
   * Returns the newest era first. Pruning keeps nothing for an era in the directory of a later one.
   */
  private List<EraDirectory> eras() {
    EraDirectory mine = own.get();
    return EraDirectory.all(mine.store(), mine.cluster()).reversed().stream()
        .filter(era -> era.era() <= mine.era())
        .toList();
  }

  private static IOException missing(String name) {
    return new IOException("the archive has no object " + name);
  }
}
