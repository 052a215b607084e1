package io.replog.http.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.replog.core.stream.Caps;
import io.replog.core.stream.Links;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.EntryLookup;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.ClientConnection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is left of a stream. Under {@code Replog-Retention: log} or a cap on appends or bytes, the
 * row does not tell exactly, so a list searches the log for it.
 *
 * @param skipped the number of appends that are gone
 * @param bytes the length of the others
 */
public record Remainder(long skipped, long bytes) {
  private static final Logger LOG = LoggerFactory.getLogger(Remainder.class);

  private static final int MAX_SEARCH_SECONDS = 2;

  /** Returns at least what is left, from the row alone. */
  static Remainder atMost(StreamRow row) {
    return new Remainder(row.floor().n(), row.tail().bytes() - row.floor().bytes());
  }

  /** Returns whether {@link #atMost} is exact, apart from retention. */
  static boolean isExact(StreamRow row) {
    Caps caps = row.settings().caps();
    return row.floor().isNone() || (caps.appends() == 0 && caps.bytes() == 0);
  }

  /**
   * Returns the remainders of the streams that have lost appends, by name. A list must not depend
   * on the archive, so the result lacks those that a slow or failed search has not found.
   */
  public static CompletableFuture<Map<String, Remainder>> search(
      List<StreamRow> rows, ReadableLog log, ClientConnection client) {
    Map<String, Remainder> found = new ConcurrentHashMap<>();
    if (rows.isEmpty()) {
      return completedFuture(found);
    }
    CompletableFuture<Map<String, Remainder>> result = new CompletableFuture<>();
    CompletableFuture<Long> first =
        rows.stream().anyMatch(row -> isExact(row) && log.isBeforeSegments(row.tail().first()))
            ? log.firstSequence(client)
            : completedFuture(1L);
    CompletableFuture<?> search = first;
    for (StreamRow row : rows) {
      search =
          search.thenCompose(
              _ ->
                  row.tail().first() >= first.resultNow() && isExact(row)
                      ? completedFuture(null)
                      : log.walk(
                              Long.MAX_VALUE, entries -> of(row, entries), () -> !result.isDone())
                          .thenAccept(remainder -> found.put(row.name(), remainder)));
    }
    var _ =
        search.whenComplete(
            (_, failure) -> {
              if (failure != null) {
                LOG.debug("a list does not show what retention has left of its streams", failure);
              }
              result.complete(found);
            });
    return result.completeOnTimeout(found, MAX_SEARCH_SECONDS, TimeUnit.SECONDS);
  }

  private static Remainder of(StreamRow row, EntryLookup entries) {
    try {
      Links.Page oldest = Links.lastPage(row, Long.MAX_VALUE, 1, 0, entries);
      long ownBytes = oldest.appends().isEmpty() ? 0 : oldest.appends().getFirst().length;
      return new Remainder(
          oldest.next().n() - oldest.appends().size(),
          row.tail().bytes() - oldest.bytesUpToNext() + ownBytes);
    } catch (UnreadableStreamException e) {
      throw new ProblemException(ReadProblems.unreadable(row, e));
    }
  }
}
