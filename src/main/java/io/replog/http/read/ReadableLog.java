package io.replog.http.read;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.history.EntryLookup;
import io.replog.history.EntryReader;
import io.replog.history.LastMessages;
import io.replog.history.LogTruncatedException;
import io.replog.history.MessageHistory;
import io.replog.history.Reach;
import io.replog.history.ReadExecutor;
import io.replog.history.RolledBackException;
import io.replog.history.Search;
import io.replog.history.WholeLog;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import io.replog.node.read.ReadQuery;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The log as readers see it: the node's {@link WholeLog}, with responses for its results. Every
 * route that reads asks this class, which chooses the threads. Old data must delay no read of new
 * data, and a slow store no read of the disk, so both have threads of their own. A read that begins
 * before the log fails with a {@link ProblemException}. Thread-safe.
 */
@Singleton
public final class ReadableLog {
  /** A page of old data ends after this time, so that the next reader gets the thread. */
  private static final long OLD_PAGE_NANOS = 100_000_000;

  /** A scan of fewer entries counts as a live read. */
  private static final long LIVE_ENTRIES = 10_000;

  private final Node node;
  private final WholeLog whole;
  private final MessageHistory history;
  private final HistoryProblems problems;
  private final ReadExecutor readers;
  private final ReadExecutor longReaders;

  public ReadableLog(
      Node node,
      @Named(ReaderThreads.READERS) ReadExecutor readers,
      @Named(ReaderThreads.LONG_READERS) ReadExecutor longReaders) {
    this.node = node;
    this.whole = node.wholeLog();
    this.history = whole.messages();
    this.problems = new HistoryProblems(history);
    this.readers = readers;
    this.longReaders = longReaders;
  }

  /** Returns the query with its actual first sequence, on the client's event loop. */
  public CompletableFuture<ReadQuery> start(ReadQuery query, ClientConnection client) {
    LogStart local = node.log().start();
    if (query.lacksStart() && local.sequence() > 1 && whole.isCompacted()) {
      return beforeLocalLog(client, () -> query.at(history.firstLocalSequence(), query.maxWait()));
    } else if (!query.beginsBefore(local)) {
      return completedFuture(query.startingAt(local));
    }
    Long since = query.since();
    return since == null
        ? beforeLocalLog(
                client,
                () ->
                    query.showsMessages()
                        ? problems.require(history.startOfMessages(query.from()))
                        : problems.requireStart(query.from(), query.passesHoles()))
            .thenApply(_ -> query)
        : beforeLocalLog(
            client, () -> query.startingAt(problems.requireTime(history.startSince(since))));
  }

  /** Like {@link #start}, for the last entries; see {@link MessageHistory#startOfLast}. */
  public CompletableFuture<ReadQuery> startNear(
      long sequence, ReadQuery query, ClientConnection client) {
    long local = node.log().firstSequence();
    CompletableFuture<Long> first =
        sequence >= local || local == 1
            ? completedFuture(Math.max(sequence, local))
            : beforeLocalLog(client, () -> history.startOfLast(sequence, query.passesHoles()));
    return first.thenCompose(at -> start(query.at(at, query.maxWait()), client));
  }

  /** Returns the query with the sequence of the first of its last messages. */
  public CompletableFuture<ReadQuery> startOfLastMessages(
      ReadQuery query, long visibleUpTo, ClientConnection client) {
    long count = requireNonNull(query.last());
    OptionalLong known = LastMessages.knownStart(node.log(), count, visibleUpTo);
    if (known.isPresent()) {
      return completedFuture(query.at(known.getAsLong(), query.maxWait()));
    }
    var search = new LastMessages(whole, count, visibleUpTo);
    return run(search, client).thenApply(_ -> query.at(search.start(), query.maxWait()));
  }

  /**
   * Completes on the client's event loop if an entry is not before the log. Fetches an archived
   * entry before the response begins, so that a failure becomes its status.
   */
  public CompletableFuture<?> require(long sequence, ClientConnection client) {
    return sequence >= node.log().firstSequence()
        ? completedFuture(sequence)
        : beforeLocalLog(client, () -> problems.requireStart(sequence, false));
  }

  /** Completes unless a list that is not sparse would run into a hole before its last entry. */
  public CompletableFuture<?> requireNoHole(ReadQuery query, long last, ClientConnection client) {
    return query.passesHoles() || !isCompacted(query.from())
        ? completedFuture(last)
        : beforeLocalLog(client, () -> problems.requireNoHole(query.from(), last));
  }

  /** Finds the first sequence of the query's time. The search may read long frames. */
  public CompletableFuture<Long> search(ReadQuery query, ClientConnection client) {
    long since = requireNonNull(query.since());
    // a step or a trim can overtake the search of the log, so the start is checked after it
    return client
        .supply(
            longReaders.forData(node.log().isOld(node.log().firstSequence())),
            () -> node.log().firstSince(since))
        .thenCompose(
            found ->
                history.mayBeginBefore(since, node.log().start())
                    ? beforeLocalLog(
                        client,
                        () -> problems.requireTime(history.firstSince(since, query.passesHoles())))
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
    return entries.through(whole);
  }

  /** Like {@link #entries(long, Hash, int)}, with the entries that a query shows. */
  public EntryReader entries(ReadQuery query, @Nullable Hash hashBefore, int readBytes) {
    EntryReader entries = entries(query.from(), hashBefore, readBytes);
    return query.showsMessages()
        ? entries.onlyMessages()
        : entries
            .sparse(query.isSparse())
            .hidingRawText(query.shown() == ReadQuery.Shown.ENTRIES_WITHOUT_TEXT);
  }

  /**
   * Runs a search, unless the client disconnects, and completes on the client's event loop. After
   * each step, the search queues up behind the other readers.
   */
  CompletableFuture<Search> run(Search search, ClientConnection client) {
    CompletableFuture<Search> ended = new CompletableFuture<>();
    run(search, Reach.SHORT, client, ended);
    return ended;
  }

  private void run(
      Search search, Reach reach, ClientConnection client, CompletableFuture<Search> ended) {
    var _ =
        client
            .supply(threads(reach), () -> step(search, reach))
            .thenAcceptAsync(
                next ->
                    next.ifPresentOrElse(
                        needed -> run(search, needed, client, ended), () -> ended.complete(search)),
                client::execute)
            .exceptionally(
                failure -> {
                  ended.completeExceptionally(failure);
                  return null;
                });
  }

  private Optional<Reach> step(Search search, Reach reach) {
    try {
      return Optional.ofNullable(search.step(reach));
    } catch (LogTruncatedException e) {
      throw problem(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the response for a reader that cannot continue. */
  ProblemException problem(LogTruncatedException stop) {
    return new ProblemException(problems.of(stop.result()));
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
   * long frame, old data or the archive, so it must have no effect but its result.
   *
   * @param needed an entry that the work is known to need; it spares a start on the wrong threads
   * @param isWanted false once nobody waits for the result, which then never completes
   */
  public <T> CompletableFuture<T> walk(
      long needed, Function<EntryLookup, T> work, BooleanSupplier isWanted) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Reach reach = whole.isOld(needed) ? Reach.OLD : Reach.SHORT;
    walk(reach, threads(reach), work, isWanted, result);
    return result;
  }

  /**
   * Like {@link #walk}, for work that reads the entries from {@code first} to {@code last} in
   * order. If these are old or many, it begins on the given threads, and so delays no other read.
   */
  public <T> CompletableFuture<T> scan(
      long first,
      long last,
      Executor whenBehind,
      Function<EntryLookup, T> work,
      BooleanSupplier isWanted) {
    if (last - first < LIVE_ENTRIES && !whole.isOld(first)) {
      return walk(first, work, isWanted);
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    walk(Reach.OLD, whenBehind, work, isWanted, result);
    return result;
  }

  private <T> void walk(
      Reach reach,
      Executor threads,
      Function<EntryLookup, T> work,
      BooleanSupplier isWanted,
      CompletableFuture<T> result) {
    threads.execute(
        () -> {
          try {
            if (isWanted.getAsBoolean()) {
              result.complete(work.apply(lookup(reach)));
            }
          } catch (EntryLookup.OutOfReach e) {
            // the archive's threads take long frames too
            Reach next = e.needed().mayUseArchive() ? Reach.LONG_ARCHIVE : e.needed();
            walk(next, threads(next), work, isWanted, result);
          } catch (RolledBackException e) {
            result.completeExceptionally(new ProblemException(HistoryProblems.rolledBack(e)));
          } catch (Throwable e) {
            result.completeExceptionally(e);
          }
        });
  }

  private EntryLookup lookup(Reach reach) {
    long began = System.nanoTime();
    return reach.mayReadOld() && (!reach.mayUseArchive() || whole.archiveReaders() == null)
        ? whole.lookup(reach).until(() -> System.nanoTime() - began > OLD_PAGE_NANOS)
        : whole.lookup(reach);
  }

  private Executor threads(Reach reach) {
    return switch (reach) {
      case SHORT -> readers;
      case LONG -> longReaders;
      case OLD -> readers.forOldData();
      case LONG_OLD -> longReaders.forOldData();
      case ARCHIVE, LONG_ARCHIVE ->
          requireNonNullElse(whole.remoteReaders(), longReaders.forOldData());
    };
  }

  public boolean isBeforeSegments(long sequence) {
    return sequence < node.log().firstSequence();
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
    boolean isOld = node.log().isOld(sequence);
    return client
        .supply(
            readers.forData(isOld),
            () -> isInLongFrame(sequence) ? Optional.<T>empty() : Optional.of(lookup.get()))
        .thenCompose(
            found ->
                found
                    .map(CompletableFuture::completedFuture)
                    .orElseGet(() -> client.supply(longReaders.forData(isOld), lookup)));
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
    return Optional.of(problems.require(history.hashAt(sequence, wanted)));
  }

  /** See {@link MessageHistory#missesNoMessageAfter}. Call it in {@link #lookUp}. */
  boolean missesNoMessageAfter(Cursor cursor) {
    return history.missesNoMessageAfter(cursor);
  }

  /** Runs work that may read from another machine, and completes on the client's event loop. */
  private <T> CompletableFuture<T> beforeLocalLog(ClientConnection client, Supplier<T> work) {
    Executor threads = whole.remoteReaders();
    Executor local = whole.isCompacted() ? longReaders.forOldData() : readers;
    return client
        .supply(threads == null ? local : threads, work)
        .thenApplyAsync(result -> result, client::execute);
  }

  private boolean isCompacted(long sequence) {
    return isBeforeSegments(sequence) && whole.isCompacted();
  }

  private boolean hasNoLocalHash(long sequence) {
    return sequence < node.log().firstSequence() - 1;
  }

  /** The log has the hash of its last entry in memory. */
  private boolean isInLongFrame(long sequence) {
    SegmentedLog log = node.log();
    return sequence < log.lastSequence()
        && log.cursor(sequence).next(1, EntryLookup.SHORT_FRAME_BYTES, Long.MAX_VALUE)
            instanceof LogRead.TooLong;
  }
}
