package io.replog.http.stream;

import io.replog.core.stream.Floor;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.ReadCache;
import io.replog.core.stream.ReadCache.Request;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.SinceSearch;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.EntryLookup;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.HeapUse;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.Node;
import jakarta.inject.Singleton;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Reads pages of streams from the {@link ReadCache}, or else from the log. A page fails with a 410
 * problem if the stream does not have its offset. Thread-safe.
 */
@Singleton
public final class StreamPages {

  private record Key(String name, int id, Offset from, Floor floor) {}

  private interface Walk<T> {
    T through(EntryLookup entries) throws UnreadableStreamException;
  }

  private final ReadableLog log;
  private final MemoryBudget memory;
  private final Map<Key, CompletableFuture<Page>> reading = new ConcurrentHashMap<>();
  private final ReadCache cache;

  StreamPages(Node node, ReadableLog log, MemoryBudget memory, HeapUse heap) {
    this.log = log;
    this.memory = memory;
    this.cache =
        new ReadCache(
            heap::readCacheBytes,
            () -> Math.max(node.log().firstSequence(), node.wholeLog().givenUpBefore()));
    heap.attach(() -> node.streams().memoryBytes(), cache::evict);
  }

  /** {@link StreamWaiters} passes the changes of the table to the cache. */
  public ReadCache cache() {
    return cache;
  }

  /**
   * Reads a page that ends at or before the row's end. Only a page at that end is empty, or one
   * before the stream's beginning.
   *
   * @param isItemized whether the page needs {@link Page#items}
   * @param reserve see {@link EntryLookup#reserving}
   * @param isWanted false once the client has disconnected; the result then never completes
   */
  CompletableFuture<Page> read(
      StreamRow row,
      Start start,
      int maxAppends,
      int maxBytes,
      boolean isItemized,
      LongConsumer reserve,
      BooleanSupplier isWanted) {
    Request plain =
        switch (start) {
          case Start.Last(long last) -> new Request(row, null, last, maxAppends, maxBytes);
          case Start.At(Offset from) -> new Request(row, from, 0, maxAppends, maxBytes);
          case Start.Since _ -> throw new IllegalArgumentException("startOf resolves a time");
          case Start.Before(long appends, Start position) -> {
            Offset end = position instanceof Start.At(Offset at) ? at : row.end();
            yield Request.endingAt(row, end, (int) Math.min(appends, maxAppends), maxBytes);
          }
        };
    Request request = isItemized ? plain.itemized() : plain;
    Page cached = cache.find(request, MemoryBudget.MAX_CHUNK_BYTES);
    return cached == null
        ? walk(request, reserve, isWanted)
        : CompletableFuture.completedFuture(cached);
  }

  /** Finds the first append of a time. After each step, the search queues up behind other reads. */
  CompletableFuture<Start> startOf(StreamRow row, long millis, BooleanSupplier isWanted) {
    return search(row, millis, new SinceSearch.Step(0, false), isWanted);
  }

  /**
   * Returns at least one append for a live reader. The readers at one offset share one read of the
   * log, and one copy of a long page.
   *
   * @param from an offset before the row's end, and not below its floor
   * @return a page that may end before or after the row's end
   */
  CompletableFuture<Page> readShared(StreamRow row, Offset from, LongConsumer reserve) {
    Request request = new Request(row, from, 0, Links.PAGE_APPENDS, memory.maxChunkBytes());
    Page cached = cache.find(request, MemoryBudget.MIN_CHUNK_BYTES);
    if (cached != null) {
      return CompletableFuture.completedFuture(cached);
    }
    Key start = new Key(row.name(), row.id(), from, row.floor());
    CompletableFuture<Page> result =
        reading.computeIfAbsent(start, _ -> walk(request, reserve, () -> true));
    return result.whenComplete((_, _) -> reading.remove(start, result));
  }

  /** Runs {@link Receipt#check}. Returns an empty page, or fails like a read. */
  CompletableFuture<Page> check(
      Receipt receipt,
      StreamRow row,
      Offset offset,
      int history,
      LongConsumer reserve,
      BooleanSupplier isWanted) {
    Walk<Page> check =
        entries -> {
          receipt.check(row, offset, history, entries);
          return Page.atEnd(row);
        };
    return walk(row, Long.MAX_VALUE, check, reserve, isWanted); // most checks need no entry
  }

  private CompletableFuture<Start> search(
      StreamRow row, long millis, SinceSearch.Step last, BooleanSupplier isWanted) {
    if (last.isFinal()) {
      return CompletableFuture.completedFuture(new Start.Last(row.end().n() - last.skipped()));
    }
    Walk<SinceSearch.Step> step =
        entries -> SinceSearch.step(row, millis, last.skipped(), entries.times(), entries);
    return walk(row, row.tail().first(), step, _ -> {}, isWanted)
        .thenCompose(next -> search(row, millis, next, isWanted));
  }

  private CompletableFuture<Page> walk(
      Request request, LongConsumer reserve, BooleanSupplier isWanted) {
    Walk<Page> read = entries -> cache.read(request, entries);
    return walk(request.row(), request.neededSequence(), read, reserve, isWanted);
  }

  private <T> CompletableFuture<T> walk(
      StreamRow row, long needed, Walk<T> walk, LongConsumer reserve, BooleanSupplier isWanted) {
    return log.walk(
        needed,
        entries -> {
          try {
            return walk.through(entries.reserving(reserve));
          } catch (UnreadableStreamException e) {
            throw new ProblemException(ReadProblems.unreadable(row, e));
          }
        },
        isWanted);
  }
}
