package io.replog.http.stream;

import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.Payloads;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.MemoryBudget;
import jakarta.inject.Singleton;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads pages of streams from the log. A page fails with a 410 problem if the stream does not have
 * its offset. Thread-safe.
 */
@Singleton
final class StreamPages {
  private static final long SHARED_BYTES = Math.min(4 << 20, Runtime.getRuntime().maxMemory() / 64);

  /** The memory of a shared page beside its body, with the longest name. */
  private static final int OVERHEAD_BYTES = 1 << 10;

  private record Key(String name, int id, Offset from) {}

  private final ReadableLog log;
  private final MemoryBudget memory;
  private final Map<Key, CompletableFuture<Page>> reading = new HashMap<>();
  private final LinkedHashMap<Key, Page> shared = new LinkedHashMap<>();
  private long sharedBytes;

  StreamPages(ReadableLog log, MemoryBudget memory) {
    this.log = log;
    this.memory = memory;
  }

  /**
   * Reads a page that ends at or before the row's end. Only a page at that end is empty.
   *
   * @param isWanted false once the client has disconnected; the result then never completes
   */
  CompletableFuture<Page> read(
      StreamRow row, Start start, int maxAppends, int maxBytes, BooleanSupplier isWanted) {
    if (start.equals(Start.NOW) || start.equals(new Start.At(row.end()))) {
      return CompletableFuture.completedFuture(Page.atEnd(row));
    }
    return log.walk(payloads -> page(row, start, maxAppends, maxBytes, payloads), isWanted);
  }

  /**
   * Returns at least one append for a live reader. The readers at one offset get the same page, so
   * the node reads a new append once for all of them.
   *
   * @param from an offset before the row's end
   * @return a page that may end before or after the row's end
   */
  CompletableFuture<Page> readShared(StreamRow row, Offset from) {
    Key start = new Key(row.name(), row.id(), from);
    CompletableFuture<Page> result;
    synchronized (this) {
      Page known = shared.get(start);
      result = known == null ? reading.get(start) : CompletableFuture.completedFuture(known);
      if (result != null) {
        return result;
      }
      result =
          read(row, new Start.At(from), Links.PAGE_APPENDS, memory.maxChunkBytes(), () -> true);
      reading.put(start, result);
    }
    return result.whenComplete((page, _) -> share(start, page));
  }

  /** Keeps the newest pages. The page is null after a failed read. */
  private synchronized void share(Key start, @Nullable Page page) {
    reading.remove(start);
    if (page != null && page.body().length <= SHARED_BYTES / 2) {
      shared.put(start, page);
      sharedBytes += page.body().length + OVERHEAD_BYTES;
      while (sharedBytes > SHARED_BYTES) {
        sharedBytes -= shared.pollFirstEntry().getValue().body().length + OVERHEAD_BYTES;
      }
    }
  }

  private static Page page(
      StreamRow row, Start start, int maxAppends, int maxBytes, Payloads payloads) {
    try {
      Links.Page page =
          switch (start) {
            case Start.Last(long last) -> Links.lastPage(row, last, maxAppends, maxBytes, payloads);
            case Start.At(Offset from) when from.equals(Offset.BEGINNING) ->
                Links.lastPage(row, Long.MAX_VALUE, maxAppends, maxBytes, payloads);
            case Start.At(Offset from) -> Links.page(row, from, maxAppends, maxBytes, payloads);
          };
      return new Page(
          StreamBody.join(page.appends(), row.isJson()),
          page.appends().size(),
          page.next(),
          page.bytesUpToNext());
    } catch (UnreadableStreamException e) {
      throw new ProblemException(ReadProblems.unreadable(row, e));
    }
  }
}
