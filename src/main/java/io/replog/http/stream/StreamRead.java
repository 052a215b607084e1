package io.replog.http.stream;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.stream.Confirmation.View;
import io.replog.http.stream.StreamPages.Page;
import io.replog.http.stream.StreamQuery.Mode;
import io.replog.http.stream.StreamWaiters.Waiter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One read of a stream, on its client's event loop. It confirms the stream's row, reads a page and
 * responds; a long poll waits for an append in between.
 *
 * <p>Clients take "not found", "gone", "up to date" and "closed" as final. So a read without {@link
 * Confirmation} only sends data. If it has none, it tries again while it may wait, and then fails.
 */
final class StreamRead {
  /** Each attempt takes time on the node's thread, and an outage hits all readers at once. */
  private static final int MAX_PAUSES = 5;

  private final StreamReads reads;
  private final StreamQuery query;
  private final List<String> knownTags;
  private final ClientConnection client;
  private final AsyncResponse pending;

  /** Null if the query counts from the end, until a long poll begins to wait. */
  private @Nullable Offset from;

  private boolean mayWait;

  /** The length of the next pause, in {@link Confirmation#RETRY_PAUSE}s. */
  private int pauses = 1;

  /** Set while a long poll waits for an append. */
  private @Nullable Waiter waiter;

  StreamRead(StreamReads reads, StreamQuery query, HttpRequest<?> request) {
    this.reads = reads;
    this.query = query;
    this.knownTags = request.getHeaders().getAll(HttpHeaders.IF_NONE_MATCH);
    this.client = ClientConnection.of(request);
    this.pending = new AsyncResponse(client);
    this.from = query.offset();
  }

  /**
   * @param patience how long the read may wait for a master, and a long poll for an append
   */
  CompletableFuture<HttpResponse<?>> start(Duration patience) {
    mayWait = patience.isPositive();
    if (mayWait) {
      pending.closeWhenDone(client.after(patience, this::endWait));
      pending.closeWhenDone(reads.openResponses().add(() -> client.execute(this::endWait)));
    }
    lookUp();
    return pending.response();
  }

  private void lookUp() {
    then(
        reads.confirmation().lookUp(query.name(), pending, client, StreamRow::forReads),
        null,
        this::read);
  }

  private void read(View view) {
    StreamRow known = view.row();
    Problem doubt = view.doubt();
    if (doubt != null && (known == null || known.gone() || from == null)) {
      retry(doubt);
      return;
    }
    StreamRow row = view.existing(query.name());
    if (query.mode() == Mode.METADATA) {
      pending.answer(() -> metadata(row));
    } else {
      reads.renewals().renew(row);
      then(
          reads.pages().read(row, from, query.last(), () -> !pending.isAnswered()),
          doubt,
          page -> respond(row, page, doubt));
    }
  }

  private void retry(Problem doubt) {
    if (mayWait) {
      pending.schedule(Confirmation.RETRY_PAUSE.multipliedBy(pauses), this::lookUp);
      pauses = Math.min(pauses + 1, MAX_PAUSES);
    } else {
      pending.answer(doubt::response);
    }
  }

  private void respond(StreamRow row, Page page, @Nullable Problem doubt) {
    boolean isConfirmed = doubt == null;
    if (doubt != null && page.isEmpty()) {
      retry(doubt);
    } else if (query.mode() == Mode.EVENTS) {
      pending.answer(() -> events(row, page, isConfirmed));
    } else if (query.mode() == Mode.LONG_POLL && page.isEmpty()) {
      Executor fanOut = reads.tails().fanOut(client);
      waiter = reads.waiters().add(row, client, () -> fanOut.execute(() -> poll(page.next())));
      pending.closeWhenDone(waiter);
      from = page.next();
      poll(page.next());
    } else {
      pending.answer(() -> data(row, page, isConfirmed));
    }
  }

  private void endWait() {
    mayWait = false;
    if (from != null) {
      poll(from);
    }
  }

  /** Ends the wait of a long poll, if there is a reason. */
  private void poll(Offset start) {
    Waiter stream = waiter;
    if (stream == null) {
      return;
    }
    boolean isOver = stream.isOver(); // read before the row, which is then the last
    StreamRow row = stream.row();
    if (row.end().n() > start.n()) {
      then(
          reads.pages().readShared(row, start),
          null,
          page -> pending.answer(() -> data(stream.row(), page, true)));
    } else if (isOver && !row.closed()) {
      stream.close();
      lookUp();
    } else if (row.closed() || !mayWait) {
      pending.answer(() -> position(HttpResponse.noContent(), row, start, true, "no-store"));
    } else {
      return;
    }
    waiter = null;
  }

  /**
   * Continues on the event loop.
   *
   * @param doubt the response in place of a 410; null if the row is confirmed
   */
  private <T> void then(CompletableFuture<T> step, @Nullable Problem doubt, Consumer<T> next) {
    var _ =
        step.thenAcceptAsync(next, client::execute)
            .whenComplete(
                (_, failure) -> {
                  if (failure != null && doubt != null && isGone(failure)) {
                    client.execute(() -> retry(doubt));
                  } else if (failure != null) {
                    pending.answerAsync(() -> CompletableFuture.failedFuture(failure));
                  }
                });
  }

  private static boolean isGone(Throwable failure) {
    return failure.getCause() instanceof ProblemException cause
        && cause.problem().kind() == Kind.GONE;
  }

  private HttpResponse<?> metadata(StreamRow row) {
    MutableHttpResponse<?> response =
        HttpResponse.ok()
            .header(HttpHeaders.CONTENT_TYPE, row.settings().contentType())
            .header(HttpHeaders.CACHE_CONTROL, "no-store")
            .header("Stream-Next-Offset", row.end().toString());
    Long ttl = row.settings().ttlSeconds();
    if (ttl != null) {
      response.header("Stream-TTL", ttl.toString());
    }
    Long millis = row.settings().expiresAtMillis();
    if (millis != null) {
      response.header("Stream-Expires-At", Instant.ofEpochMilli(millis).toString());
    }
    return row.closed() ? response.header("Stream-Closed", "true") : response;
  }

  /** Names can be reused, so a cache must ask again each time. */
  private HttpResponse<?> data(StreamRow row, Page page, boolean isConfirmed) {
    boolean isAtEnd = isConfirmed && page.next().equals(row.end());
    boolean isNow = query.offset() == null;
    // a cache keeps the headers that a 304 omits, so the tag covers them
    String tag =
        "\"%x:%d:%s%s\""
            .formatted(
                row.id(),
                page.body().length,
                page.next(),
                !isAtEnd ? "" : row.closed() ? ":c" : ":u");
    boolean isKnown =
        !isNow && knownTags.stream().anyMatch(tags -> tags.contains(tag) || tags.equals("*"));
    MutableHttpResponse<?> response =
        position(
            isKnown ? HttpResponse.notModified() : HttpResponse.ok(),
            row,
            page.next(),
            isAtEnd,
            isNow ? "no-store" : "private, no-cache");
    if (!isNow) {
      response.header(HttpHeaders.ETAG, tag);
    }
    return isKnown
        ? response
        : reads
            .buffered()
            .of(
                response.header(HttpHeaders.CONTENT_TYPE, row.settings().contentType()),
                page.body(),
                client);
  }

  private MutableHttpResponse<?> position(
      MutableHttpResponse<?> response,
      StreamRow row,
      Offset next,
      boolean isAtEnd,
      String caching) {
    response
        .header(HttpHeaders.CACHE_CONTROL, caching)
        .header("Stream-Next-Offset", next.toString());
    if (isAtEnd) {
      response.header("Stream-Up-To-Date", "true");
    }
    if (isAtEnd && row.closed()) {
      response.header("Stream-Closed", "true");
    } else if (query.isLive()) {
      response.header("Stream-Cursor", Long.toString(query.cursor()));
    }
    return response;
  }

  private HttpResponse<?> events(StreamRow row, Page page, boolean isConfirmed) {
    var events = new StreamEvents(reads, query, row, page, isConfirmed, client);
    MutableHttpResponse<?> response;
    try {
      response = reads.tails().events(events, client);
    } catch (ProblemException tooMany) {
      events.closed();
      throw tooMany;
    }
    // the protocol's clients compare the type exactly, and look for no-cache
    response.getHeaders().set(HttpHeaders.CONTENT_TYPE, MediaType.TEXT_EVENT_STREAM);
    response.getHeaders().set(HttpHeaders.CACHE_CONTROL, "no-cache, no-store");
    return StreamEvents.isBinary(row)
        ? response.header("Stream-SSE-Data-Encoding", "base64")
        : response;
  }
}
