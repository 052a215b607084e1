package io.replog.http.read;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.replog.archive.Archive;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.Payloads.Reach;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The log as readers see it: its {@link History}, followed by the local log. Every route that reads
 * asks this class, which chooses the source and the threads. A slow store must delay no read of the
 * local log, so the archive has threads of its own. A read that begins before the log fails with a
 * {@link ProblemException}. Thread-safe.
 */
@Singleton
public final class ReadableLog {
  private final Node node;
  private final History history;
  private final Executor readers;
  private final Executor longReaders;

  public ReadableLog(
      Node node,
      @Named(ReaderThreads.READERS) Executor readers,
      @Named(ReaderThreads.LONG_READERS) Executor longReaders) {
    this.node = node;
    this.history = new History(node);
    this.readers = readers;
    this.longReaders = longReaders;
  }

  /** Returns the query with its actual first sequence, on the client's event loop. */
  public CompletableFuture<ReadQuery> start(ReadQuery query, ClientConnection client) {
    LogStart local = node.log().start();
    if (query.lacksStart() && local.sequence() > 1 && history.isCompacted()) {
      return beforeLocalLog(client, () -> query.at(history.firstLocalSequence(), query.maxWait()));
    } else if (!query.beginsBefore(local)) {
      return completedFuture(query.startingAt(local));
    }
    return query.since() == null
        ? beforeLocalLog(client, () -> history.require(query.from(), query.isSparse()))
            .thenApply(_ -> query)
        : beforeLocalLog(client, () -> query.startingAt(history.startSince(query)));
  }

  /** Like {@link #start}, for the last entries; see {@link History#startOfLast}. */
  public CompletableFuture<ReadQuery> startNear(
      long sequence, ReadQuery query, ClientConnection client) {
    long local = node.log().firstSequence();
    CompletableFuture<Long> first =
        sequence >= local || local == 1
            ? completedFuture(Math.max(sequence, local))
            : beforeLocalLog(client, () -> history.startOfLast(sequence, query.isSparse()));
    return first.thenCompose(at -> start(query.at(at, query.maxWait()), client));
  }

  /**
   * Completes on the client's event loop if an entry is not before the log. Fetches an archived
   * entry before the response begins, so that a failure becomes its status.
   */
  public CompletableFuture<?> require(long sequence, ClientConnection client) {
    return sequence >= node.log().firstSequence()
        ? completedFuture(sequence)
        : beforeLocalLog(client, () -> history.require(sequence, false));
  }

  /** Completes unless a list that is not sparse would run into a hole before its last entry. */
  public CompletableFuture<?> requireNoHole(ReadQuery query, long last, ClientConnection client) {
    return query.isSparse() || !isCompacted(query.from())
        ? completedFuture(last)
        : beforeLocalLog(client, () -> history.requireNoHole(query.from(), last));
  }

  /** Finds the first sequence of the query's time. The search may read long frames. */
  public CompletableFuture<Long> search(ReadQuery query, ClientConnection client) {
    // a step or a trim can overtake the search of the log, so the start is checked after it
    return client
        .supply(longReaders, () -> node.log().firstSince(requireNonNull(query.since())))
        .thenCompose(
            found ->
                history.mayBeginBefore(query, node.log().start())
                    ? beforeLocalLog(client, () -> history.firstSince(query))
                    : completedFuture(found));
  }

  /**
   * Returns a reader of the entries from a sequence on.
   *
   * @param hashBefore hash of the last entry that the client has read; reads fail with {@link
   *     LogTruncatedException} if the log no longer contains it. Null if the client named a
   *     sequence instead of a cursor
   */
  public EntryReader entries(long from, @Nullable Hash hashBefore, int readBytes) {
    EntryReader entries =
        hashBefore == null
            ? new EntryReader(node.log(), from, readBytes)
            : EntryReader.after(node.log(), from - 1, hashBefore, readBytes);
    return entries.through(this);
  }

  /** Returns the hash of an entry; empty if the log ends before it. */
  public CompletableFuture<Optional<Hash>> hash(long sequence, ClientConnection client) {
    return lookUp(
        sequence,
        client,
        () ->
            sequence > node.watermarks().lastSequence()
                ? Optional.empty()
                : hashAt(sequence, sequence));
  }

  /**
   * Looks up an entry of a long frame, so that the log has its hash and epoch in memory when the
   * node's thread needs them. Fails for an entry in a hole.
   */
  public CompletableFuture<?> prefetch(long sequence, ClientConnection client) {
    if (isCompacted(sequence)) {
      return require(sequence, client);
    }
    return hasNoLocalHash(sequence)
        ? completedFuture(false)
        : lookUp(sequence, client, () -> node.log().hashAt(sequence));
  }

  /**
   * Runs work that looks up committed entries. The work begins again on other threads if it meets a
   * long frame or the archive, so it must have no effect but its result.
   *
   * @param isWanted false once nobody waits for the result, which then never completes
   */
  public <T> CompletableFuture<T> walk(Function<Payloads, T> work, BooleanSupplier isWanted) {
    CompletableFuture<T> result = new CompletableFuture<>();
    walk(Reach.SHORT_FRAMES, work, isWanted, result);
    return result;
  }

  private <T> void walk(
      Reach reach,
      Function<Payloads, T> work,
      BooleanSupplier isWanted,
      CompletableFuture<T> result) {
    Executor threads =
        switch (reach) {
          case SHORT_FRAMES -> readers;
          case LONG_FRAMES -> longReaders;
          case ARCHIVE -> requireNonNull(archiveReaders());
        };
    threads.execute(
        () -> {
          try {
            if (isWanted.getAsBoolean()) {
              result.complete(work.apply(new Payloads(this, node.log(), node.kept(), reach)));
            }
          } catch (Payloads.OutOfReach e) {
            walk(e.needed, work, isWanted, result);
          } catch (Throwable e) {
            result.completeExceptionally(e);
          }
        });
  }

  /** Returns the first sequence that this node serves. */
  public CompletableFuture<Long> firstSequence(ClientConnection client) {
    long local = node.log().firstSequence();
    return local == 1 ? completedFuture(local) : beforeLocalLog(client, history::firstSequence);
  }

  /**
   * Runs a lookup that calls {@link #hashAt}, unless the client has disconnected. That reads the
   * entry's whole frame, which can have 12 MB, so a long frame belongs on {@link
   * ReaderThreads#LONG_READERS}.
   */
  <T> CompletableFuture<T> lookUp(long sequence, ClientConnection client, Supplier<T> lookup) {
    if (hasNoLocalHash(sequence)) {
      return beforeLocalLog(client, lookup);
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
   * Returns the hash of an entry; empty if the log ends before it. Call it in {@link #lookUp}.
   *
   * @param wanted the entry that the client has asked for, which a problem names
   */
  Optional<Hash> hashAt(long sequence, long wanted) {
    Optional<Hash> local = node.log().hashAt(sequence);
    if (local.isPresent() || !hasNoLocalHash(sequence)) {
      return local;
    }
    return Optional.of(history.hashAt(sequence, wanted));
  }

  History history() {
    return history;
  }

  /** Returns the threads that may read the archive; null if this node has no archive. */
  @Nullable Executor archiveReaders() {
    Archive archive = node.archive();
    return archive == null ? null : archive.readers();
  }

  /** See {@link Archive#readAhead}. */
  long readAhead(long sequence) {
    return requireNonNull(node.archive()).readAhead(sequence);
  }

  /** Runs work that may read the archive, and completes on the client's event loop. */
  private <T> CompletableFuture<T> beforeLocalLog(ClientConnection client, Supplier<T> work) {
    Executor threads = archiveReaders();
    Executor local = history.isCompacted() ? longReaders : readers;
    return client
        .supply(threads == null ? local : threads, work)
        .thenApplyAsync(result -> result, client::execute);
  }

  private boolean isCompacted(long sequence) {
    return sequence < node.log().firstSequence() && history.isCompacted();
  }

  private boolean hasNoLocalHash(long sequence) {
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
