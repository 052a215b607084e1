package io.replog.http.stream;

import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads pages of streams from the log. A page fails with a 410 problem if the stream does not have
 * its offset. Thread-safe.
 */
@Singleton
final class StreamPages {
  private static final Logger LOG = LoggerFactory.getLogger(StreamPages.class);

  private static final long SHARED_BYTES = Math.min(4 << 20, Runtime.getRuntime().maxMemory() / 64);

  /** The memory of a shared page beside its body, with the longest name. */
  private static final int OVERHEAD_BYTES = 1 << 10;

  /**
   * @param body the appends as a response has them; readers share the array
   * @param next the offset after them
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared or changed
  record Page(byte[] body, boolean isEmpty, Offset next) {}

  private record Start(String name, int id, Offset from) {}

  private final ReadableLog log;
  private final MemoryBudget memory;
  private final Map<Start, CompletableFuture<Page>> reading = new HashMap<>();
  private final LinkedHashMap<Start, Page> shared = new LinkedHashMap<>();
  private long sharedBytes;

  StreamPages(ReadableLog log, MemoryBudget memory) {
    this.log = log;
    this.memory = memory;
  }

  /**
   * Reads the first page of a request. Pages get shorter while slow clients use much memory.
   *
   * @param from null to begin with the {@code last} appends
   * @param isWanted false once the client has disconnected; the result then never completes
   */
  CompletableFuture<Page> read(
      StreamRow row, @Nullable Offset from, long last, BooleanSupplier isWanted) {
    int chunks = Links.PAGE_BYTES / MemoryBudget.MAX_CHUNK_BYTES;
    return log.walk(
        payloads -> page(row, from, last, chunks * memory.maxChunkBytes(), payloads), isWanted);
  }

  /**
   * Returns at least one append for a live reader. The readers at one offset get the same page, so
   * the node reads a new append once for all of them.
   *
   * @param from an offset before the row's end
   * @return a page that may end before or after the row's end
   */
  CompletableFuture<Page> readShared(StreamRow row, Offset from) {
    Start start = new Start(row.name(), row.id(), from);
    CompletableFuture<Page> result;
    synchronized (this) {
      Page known = shared.get(start);
      result = known == null ? reading.get(start) : CompletableFuture.completedFuture(known);
      if (result != null) {
        return result;
      }
      result =
          log.walk(payloads -> page(row, from, 0, memory.maxChunkBytes(), payloads), () -> true);
      reading.put(start, result);
    }
    return result.whenComplete((page, _) -> share(start, page));
  }

  /** Keeps the newest pages. The page is null after a failed read. */
  private synchronized void share(Start start, @Nullable Page page) {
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
      StreamRow row, @Nullable Offset from, long last, int maxBytes, Payloads payloads) {
    try {
      Links.Page page =
          from == null || from.equals(Offset.BEGINNING)
              ? Links.lastPage(
                  row, from == null ? last : Long.MAX_VALUE, Links.PAGE_APPENDS, maxBytes, payloads)
              : Links.page(row, from, Links.PAGE_APPENDS, maxBytes, payloads);
      return new Page(
          StreamBody.join(page.appends(), row.isJson()), page.appends().isEmpty(), page.next());
    } catch (UnreadableStreamException e) {
      boolean isBroken = e.reason() == UnreadableStreamException.Reason.BROKEN_LINK;
      if (isBroken) {
        LOG.warn("a stream cannot be read: {}", e.getMessage());
      }
      throw new ProblemException(
          new Problem(isBroken ? Kind.INTERNAL_ERROR : Kind.GONE, String.valueOf(e.getMessage())));
    }
  }
}
