package io.replog.http.read;

import io.replog.archive.Archive;
import io.replog.core.Hash;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;

/**
 * Chooses the threads for a lookup of an entry's hash. The lookup reads the entry's whole frame,
 * which can have 12 MB, so a long frame belongs on {@link ReaderThreads#LONG_READERS}. Thread-safe.
 */
@Singleton
public final class HashLookups {
  private final Node node;
  private final ExecutorService readers;
  private final ExecutorService longReaders;

  HashLookups(
      Node node,
      @Named(ReaderThreads.READERS) ExecutorService readers,
      @Named(ReaderThreads.LONG_READERS) ExecutorService longReaders) {
    this.node = node;
    this.readers = readers;
    this.longReaders = longReaders;
  }

  /** Runs a lookup that reads the hash at {@code sequence}, unless the client has disconnected. */
  <T> CompletableFuture<T> run(long sequence, ClientConnection client, Supplier<T> lookup) {
    Archive archive = node.archive();
    if (archive != null && isBeforeLocalLog(sequence)) {
      return client.supply(archive.readers(), lookup);
    }
    return client
        .supply(
            readers,
            () -> isInLongFrame(sequence) ? Optional.<T>empty() : Optional.of(lookup.get()))
        .thenCompose(
            found ->
                found
                    .map(CompletableFuture::completedFuture)
                    .orElseGet(() -> client.supply(longReaders, lookup)));
  }

  /**
   * Looks up an entry of a long frame, so that the log has its hash and epoch in memory when the
   * node's thread needs them.
   */
  public CompletableFuture<?> prefetch(long sequence, ClientConnection client) {
    return isBeforeLocalLog(sequence)
        ? CompletableFuture.completedFuture(false)
        : run(sequence, client, () -> node.log().hashAt(sequence));
  }

  /** Returns a hash from the local log or the archive. Call it within {@link #run}. */
  Optional<Hash> hashAt(long sequence) {
    Archive archive = node.archive();
    return node.log()
        .hashAt(sequence)
        .or(
            () ->
                archive != null && isBeforeLocalLog(sequence)
                    ? archive.hashAt(sequence)
                    : Optional.empty());
  }

  /** Returns where the log begins, for a reader that has found no hash at a sequence. */
  long firstSequence(long sequence) {
    Archive archive = node.archive();
    return archive != null && isBeforeLocalLog(sequence)
        ? archive.firstSequence()
        : node.log().firstSequence();
  }

  private boolean isBeforeLocalLog(long sequence) {
    return sequence < node.log().firstSequence() - 1;
  }

  /** The log has the hash of its last entry in memory. */
  private boolean isInLongFrame(long sequence) {
    SegmentedLog log = node.log();
    return sequence < log.lastSequence()
        && log.cursor(sequence).next(1, EntryReader.BULK_READ_BYTES, Long.MAX_VALUE)
            instanceof LogRead.TooLong;
  }
}
