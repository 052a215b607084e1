package io.replog.http.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.StreamRow;
import io.replog.http.stream.ReadResult.Data;
import io.replog.http.stream.ReadResult.Refused;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * What a plain read sends. Some clients take one response for the whole stream, so it goes on after
 * its first page if the end is near enough.
 *
 * @param pages consecutive pages that are in memory, at least one
 * @param upToEnd whether all further appends of the row follow, as the client takes them
 */
record WholeRead(StreamRow row, List<Page> pages, boolean upToEnd) {
  /** One append may have this length, so every client copes with it. */
  private static final int MAX_DATA_BYTES = 8 << 20;

  /** With the commas of JSON. The Java client takes no more. */
  private static final int MAX_BODY_BYTES = 16 << 20;

  /** Scattered appends in a far archive could outlast the timeout of each attempt of a client. */
  private static final Duration MAX_ARCHIVE_TIME = Duration.ofSeconds(5);

  /** After this time, the response begins, and the rest follows from the disk. */
  private static final Duration MAX_DISK_TIME = Duration.ofSeconds(1);

  /** Returns a read that ends with its first page. */
  static WholeRead only(Data first) {
    return new WholeRead(first.row(), List.of(first.page()), false);
  }

  /**
   * Extends a read. The headers name its end, so it first loads the pages that may be slow or lost:
   * those before the segments.
   *
   * @param firstLocal the first sequence of the local log
   * @param loop completes the result, unless it is complete at once
   */
  static CompletableFuture<WholeRead> extend(
      Data first, long firstLocal, PageLoader loader, Executor loop) {
    StreamRow row = first.row();
    Page page = first.page();
    WholeRead whole = new WholeRead(row, List.of(page), true);
    long commas = row.isJson() ? row.end().n() - page.next().n() + page.appends() + 1 : 0;
    if (whole.length() - commas > MAX_DATA_BYTES || whole.length() > MAX_BODY_BYTES) {
      return completedFuture(only(first));
    }
    return row.tail().first() >= firstLocal
        ? completedFuture(whole)
        : whole.readAhead(firstLocal, System.nanoTime(), loader, loop);
  }

  /** Returns the offset after the body. */
  Offset next() {
    return upToEnd ? row.end() : pages.getLast().next();
  }

  /** Returns the length of the body. In JSON, each further append adds a comma. */
  long length() {
    Page first = pages.getFirst();
    long bytes = upToEnd ? row.tail().bytes() : pages.getLast().bytesUpToNext();
    long commas = row.isJson() ? next().n() - first.next().n() : 0;
    return first.body().length + bytes - first.bytesUpToNext() + commas;
  }

  private CompletableFuture<WholeRead> readAhead(
      long firstLocal, long beganNanos, PageLoader loader, Executor loop) {
    Offset from = pages.getLast().next();
    if (from.equals(row.end())
        || pages.getLast().reached() >= firstLocal
        || !loader.mayReadAhead()) {
      return completedFuture(this);
    }
    boolean isFar = pages.getLast().isFromArchive();
    if (System.nanoTime() - beganNanos > (isFar ? MAX_ARCHIVE_TIME : MAX_DISK_TIME).toNanos()) {
      return completedFuture(new WholeRead(row, pages, !isFar));
    }
    return loader
        .read(row, new Start.At(from), Links.PAGE_APPENDS)
        .thenComposeAsync(
            result ->
                switch (result) {
                  case Data data ->
                      with(data.page()).readAhead(firstLocal, beganNanos, loader, loop);
                  // the client gets the intact appends, and the error with its next request
                  case Refused _ -> completedFuture(new WholeRead(row, pages, false));
                },
            loop);
  }

  private WholeRead with(Page page) {
    return new WholeRead(row, Stream.concat(pages.stream(), Stream.of(page)).toList(), true);
  }
}
