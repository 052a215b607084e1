package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lets a master's readers read the kept files that only the secondaries have. A reader's thread
 * waits while the node's thread runs a {@link ChunkSearch}. A denial or a timeout fails the read,
 * so no reader takes such a file for empty. Thread-safe, unless a method says otherwise.
 */
final class SecondaryReads implements KeptLog.Secondaries {
  /** A chunk is longer than a block, and the next read often needs the next block. */
  private static final int CACHED_CHUNKS = 16;

  /** A read waits so long for this node's first catalog, or for the one that replaces a file. */
  private static final Duration CATALOG_PATIENCE = Duration.ofSeconds(3);

  /** The node's thread answers earlier, unless it hangs or has stopped. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

  @SuppressWarnings("ArrayRecordComponent") // readers copy from it
  private record Chunk(Hash name, long position, String node, byte[] bytes) {
    boolean has(Hash file, long at) {
      return name.equals(file) && position <= at && at < position + bytes.length;
    }
  }

  /**
   * What readers must know of the node's state.
   *
   * @param localFrom only the archive has the files that end before this sequence
   */
  private record Scope(List<String> seats, long localFrom, List<Hash> lost, boolean lacksFiles) {}

  /** One reader's wait for a chunk. */
  private static final class Wait {
    private final CountDownLatch latch = new CountDownLatch(1);
    private volatile @Nullable Chunk chunk;
    private volatile boolean isLackedByAll;
  }

  private final NodeConfig config;
  private final NodeLoop loop;
  private final ChunkSearch search;
  private final FileSources sources;
  private final KeptInventory inventory;
  private final Executor readers;

  /** The newest chunk comes first. Guarded by itself. */
  private final ArrayDeque<Chunk> cache = new ArrayDeque<>();

  /** The reads that wait for the next catalog. On the node's thread only. */
  private final List<Wait> outdated = new ArrayList<>();

  private @Nullable Hash servedName;
  private volatile Scope scope = new Scope(List.of(), 0, List.of(), false);

  /** Open unless a catalog is on its way. */
  private volatile CountDownLatch catalogArrival = new CountDownLatch(0);

  SecondaryReads(
      NodeConfig config,
      NodeLoop loop,
      ChunkSearch search,
      FileSources sources,
      KeptInventory inventory) {
    this.config = config;
    this.loop = loop;
    this.search = search;
    this.sources = sources;
    this.inventory = inventory;
    this.readers = loop::executeRemoteRead;
  }

  /** Takes the node's state after each change. On the node's thread. */
  void update(
      List<String> seats,
      @Nullable ServedCatalog served,
      @Nullable CatalogEntry saved,
      boolean awaitsCatalog) {
    boolean lacksFiles = awaitsCatalog || inventory.missingCount() > 0;
    scope =
        new Scope(
            seats,
            served == null ? 0 : served.localFrom(), // a reader may see the first catalog earlier
            saved == null ? List.of() : saved.lost(),
            lacksFiles);
    if (!awaitsCatalog) {
      catalogArrival.countDown();
    } else if (catalogArrival.getCount() == 0) {
      catalogArrival = new CountDownLatch(1);
    }
    if (!Objects.equals(servedName, inventory.servedName())) {
      servedName = inventory.servedName();
      outdated.forEach(wait -> wait.latch.countDown());
      outdated.clear();
    }
    if (!lacksFiles) {
      synchronized (cache) {
        cache.clear();
      }
    }
  }

  @Override
  public boolean shouldHave(Catalog.File file) {
    Scope now = scope;
    return !now.seats().isEmpty()
        && file.last() >= now.localFrom()
        && !now.lost().contains(file.name());
  }

  @Override
  public KeptFile.Source source(Catalog.File file) {
    return new Copies(file);
  }

  @Override
  public @Nullable Executor readers() {
    return scope.lacksFiles() ? readers : null;
  }

  @Override
  public void awaitCatalog() {
    loop.await(catalogArrival, CATALOG_PATIENCE);
  }

  /** The secondaries' copies of one file, for one reader. */
  private final class Copies implements KeptFile.Source {
    private final Catalog.File file;

    private final Set<String> distrusted = new HashSet<>();

    /** The secondary that has sent the last bytes. */
    private @Nullable String sender;

    Copies(Catalog.File file) {
      this.file = file;
    }

    @Override
    public byte[] read(long position, int length) throws IOException {
      ByteBuffer bytes = ByteBuffer.allocate(Math.clamp(file.bytes() - position, 0, length));
      while (bytes.hasRemaining()) {
        long at = position + bytes.position();
        Chunk chunk = chunkWith(at);
        sender = chunk.node();
        int within = (int) (at - chunk.position());
        bytes.put(
            chunk.bytes(), within, Math.min(bytes.remaining(), chunk.bytes().length - within));
      }
      return bytes.array();
    }

    /** Leaves out the secondary that has sent wrong bytes, and asks it to check its copy. */
    @Override
    public boolean switchCopy(KeptFileException failure) {
      String node = sender;
      if (node == null || failure.getCause() instanceof IOException) {
        return false;
      }
      synchronized (cache) {
        cache.removeIf(chunk -> chunk.name().equals(file.name()));
      }
      loop.execute(() -> search.suspect(node::equals, file.name()));
      return distrusted.add(node);
    }

    private Chunk chunkWith(long position) throws IOException {
      synchronized (cache) {
        for (Chunk chunk : cache) {
          if (chunk.has(file.name(), position) && !distrusted.contains(chunk.node())) {
            return chunk;
          }
        }
      }
      Wait wait = new Wait();
      Set<String> without = Set.copyOf(distrusted);
      loop.execute(() -> ask(file, position, without, wait));
      loop.await(wait.latch, READ_TIMEOUT);
      Chunk chunk = wait.chunk;
      if (chunk != null) {
        return chunk;
      }
      throw wait.isLackedByAll
          ? new NoSuchFileException(KeptDirectory.path(file.name()))
          : new KeptLog.NoAnswerException();
    }
  }

  private void ask(Catalog.File file, long position, Set<String> without, Wait wait) {
    search.find(
        file.name(),
        position,
        without,
        config.detection().heartbeat(),
        (node, chunk) -> onFound(node, chunk, wait),
        lacking -> onNotFound(file, lacking, without, wait));
  }

  private void onFound(String node, KeptChunk found, Wait wait) {
    byte[] bytes = new byte[found.bytes().remaining()];
    found.bytes().duplicate().get(bytes);
    Chunk chunk = new Chunk(found.name(), found.position(), node, bytes);
    synchronized (cache) {
      cache.addFirst(chunk);
      if (cache.size() > CACHED_CHUNKS) {
        cache.removeLast();
      }
    }
    wait.chunk = chunk;
    wait.latch.countDown();
  }

  /** After the wait for the next catalog, {@link KeptLog#retrying} repeats the read on that one. */
  private void onNotFound(Catalog.File file, Set<String> lacking, Set<String> without, Wait wait) {
    if (!lacking.isEmpty()
        && inventory.serves(file)
        && sources.hasPeerAfter(inventory.servedSequence())) {
      outdated.add(wait);
      var _ =
          loop.schedule(
              CATALOG_PATIENCE,
              () -> {
                outdated.remove(wait);
                wait.latch.countDown();
              });
    } else {
      wait.isLackedByAll =
          scope.seats().stream().allMatch(seat -> lacking.contains(seat) || without.contains(seat));
      wait.latch.countDown();
    }
  }
}
