package io.replog.http.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.http.stream.ReadResult.Data;
import io.replog.http.stream.ReadResult.Refused;
import io.replog.node.api.Node.Cancellable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Loads the pages of one response within the {@link MemoryBudget}. A page counts from the moment
 * that it is read until {@link #release}. A long append counts before it is read. If a page does
 * not fit, the loader drops it, and reads it again once there is room. Any thread may call it, but
 * for one page at a time.
 */
public final class PageLoader implements Cancellable {
  private static final Duration PAUSE = Duration.ofMillis(200);

  /** 40 s, which is longer than a client that reads nothing keeps its memory by default. */
  private static final int MAX_PAUSES = 200;

  public static final Problem NO_MEMORY =
      new Problem(
          Kind.OVERLOADED, "long bodies and responses use all memory for clients, try again");

  /** Ends a read before a long append. */
  private static final class NoRoom extends RuntimeException {
    private final long bytes;

    NoRoom(long bytes) {
      super(null, null, false, false);
      this.bytes = bytes;
    }
  }

  private final StreamPages pages;
  private final Share memory;
  private final ClientConnection client;
  private final boolean isItemized;
  private final AtomicLong heldBytes = new AtomicLong();
  private volatile boolean isClosed;

  /**
   * @param isItemized whether the pages need {@link Page#items}
   */
  PageLoader(StreamPages pages, Share memory, ClientConnection client, boolean isItemized) {
    this.isItemized = isItemized;
    this.pages = pages;
    this.memory = memory;
    this.client = client;
  }

  /**
   * Like {@link #load}, for a confirmed row. A final error is a result, and only a 503 a failure.
   */
  public CompletableFuture<ReadResult> read(StreamRow row, Start from, int maxAppends) {
    return load(row, from, maxAppends)
        .handle(
            (page, failure) -> {
              if (failure == null) {
                return new Data(row, from, page, true);
              }
              Problem problem = ReadProblems.of(failure);
              if (ReadProblems.isTemporary(problem)) {
                throw new ProblemException(problem);
              }
              return new Refused(row.name(), from, problem);
            });
  }

  /** Completes on any thread; perhaps never, once the loader is closed. */
  CompletableFuture<Page> load(StreamRow row, Start from, int maxAppends) {
    if (from instanceof Start.Since(long millis)) {
      return pages
          .startOf(row, millis, () -> !isClosed)
          .thenCompose(start -> load(row, start, maxAppends));
    }
    return attempt(
        () ->
            pages.read(
                row, from, maxAppends, maxPageBytes(), isItemized, this::reserve, () -> !isClosed),
        0);
  }

  /** See {@link StreamPages#readShared}. */
  CompletableFuture<Page> loadShared(StreamRow row, Offset from) {
    return isItemized
        ? load(row, new Start.At(from), Links.PAGE_APPENDS)
        : attempt(() -> pages.readShared(row, from, this::reserve), 0);
  }

  /** See {@link StreamPages#check}. */
  CompletableFuture<Page> check(Receipt receipt, StreamRow row, Offset offset, int history) {
    return attempt(
        () -> pages.check(receipt, row, offset, history, this::reserve, () -> !isClosed), 0);
  }

  /** Returns the length of the pages since the last {@link #release}. */
  public long heldBytes() {
    return heldBytes.get();
  }

  /** Returns whether memory is so ample that the response may read a further page ahead. */
  boolean mayReadAhead() {
    return memory.mayCache(heldBytes() + Links.PAGE_BYTES);
  }

  /** The response no longer needs the pages that it has got. */
  public void release() {
    heldBytes.set(0);
    memory.setUsed(0);
  }

  @Override
  public void close() {
    isClosed = true;
    memory.close();
  }

  /** Pages shrink as the budget fills up, to a length that always fits. */
  private int maxPageBytes() {
    int chunk = memory.maxChunkBytes();
    return chunk == MemoryBudget.MIN_CHUNK_BYTES
        ? chunk
        : chunk * (Links.PAGE_BYTES / MemoryBudget.MAX_CHUNK_BYTES);
  }

  /** A shared read goes on for the other readers, even if this one has left. */
  private void reserve(long bytes) {
    if (!fits(bytes) && !isClosed) {
      throw new NoRoom(bytes);
    }
  }

  /** Reserves room for the next page, unless the loader has it already. */
  private boolean fits(long bytes) {
    return memory.tryGrowTo(heldBytes() + bytes);
  }

  private CompletableFuture<Page> attempt(Supplier<CompletableFuture<Page>> read, int pauses) {
    CompletableFuture<Page> page = read.get();
    return page.handle((_, failure) -> failure == null)
        .thenCompose(
            isRead ->
                isRead
                    ? keep(page.resultNow(), read, pauses)
                    : afterFailure(page.exceptionNow(), read, pauses));
  }

  private CompletableFuture<Page> keep(
      Page page, Supplier<CompletableFuture<Page>> read, int pauses) {
    int bytes = page.isEmpty() ? 0 : page.body().length;
    if (bytes == 0 || heldBytes() + bytes <= 2 * MemoryBudget.MIN_CHUNK_BYTES || fits(bytes)) {
      memory.setUsed(heldBytes.addAndGet(bytes));
      return completedFuture(page);
    }
    memory.setUsed(heldBytes());
    return awaitRoom(read, page.appends() == 1 ? bytes : 0, pauses);
  }

  private CompletableFuture<Page> afterFailure(
      Throwable failure, Supplier<CompletableFuture<Page>> read, int pauses) {
    memory.setUsed(heldBytes());
    return failure instanceof NoRoom noRoom
        ? awaitRoom(read, noRoom.bytes, pauses)
        : failedFuture(failure);
  }

  /**
   * A response that holds pages does not wait, because two such responses could block each other.
   *
   * @param bytes 0 if the page can shrink instead
   */
  private CompletableFuture<Page> awaitRoom(
      Supplier<CompletableFuture<Page>> read, long bytes, int pauses) {
    if (isClosed || heldBytes() > 0 || pauses == MAX_PAUSES) {
      return failedFuture(new ProblemException(NO_MEMORY));
    }
    CompletableFuture<Boolean> hasRoom = new CompletableFuture<>();
    var _ = client.schedule(PAUSE, () -> hasRoom.complete(fits(bytes)));
    return hasRoom.thenCompose(
        fits -> fits ? attempt(read, pauses + 1) : awaitRoom(read, bytes, pauses + 1));
  }
}
