package io.replog.http.stream;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.StreamRow;
import io.replog.http.follow.EventSourceRetry;
import io.replog.http.follow.TailStreams;
import io.replog.http.metrics.Failure;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.CapHeaders;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.HttpSettings;
import io.replog.http.stream.ReadResult.Data;
import io.replog.http.stream.ReadResult.Refused;
import io.replog.http.stream.ReadSession.Goal;
import io.replog.http.stream.StreamQuery.Mode;
import io.replog.trust.Scope;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * One {@code GET} or {@code HEAD} of a stream. It asks a {@link ReadSession}, and puts the result
 * into the status and the headers of the protocol. On the client's event loop only.
 */
final class StreamRead {
  private final StreamReads reads;
  private final StreamQuery query;
  private final ClientConnection client;
  private final PageLoader loader;
  private final ReadSession session;

  StreamRead(StreamReads reads, StreamQuery query, ClientConnection client) {
    this.reads = reads;
    this.query = query;
    this.client = client;
    this.loader = reads.loader(client, query.showsAppends());
    HttpSettings settings = reads.settings();
    Duration patience = query.isLive() ? settings.streams().longPoll() : settings.proxy().hold();
    this.session =
        new ReadSession(
            reads,
            client,
            loader,
            Map.of(query.name(), query.mode() == Mode.RECEIPT ? Start.NOW : query.start()),
            query.maxAppends(),
            patience,
            query.isLive());
  }

  CompletableFuture<MutableHttpResponse<?>> start() {
    CompletableFuture<MutableHttpResponse<?>> response =
        switch (query.mode()) {
          case METADATA -> first(Goal.METADATA).thenApply(data -> metadata(data.row()));
          case RECEIPT -> first(Goal.METADATA).thenCompose(data -> checkReceipt(data.row()));
          case PAGE -> first(Goal.PAGES).thenCompose(this::plain);
          case LONG_POLL -> first(Goal.NEWS).thenApply(this::longPoll);
          case EVENTS -> first(Goal.PAGES).thenApply(this::events);
        };
    return StreamReads.finish(response.exceptionally(this::failed), session, loader, client);
  }

  private CompletableFuture<Data> first(Goal goal) {
    return session
        .next(goal)
        .thenApply(
            results -> {
              if (query.mode() != Mode.EVENTS) {
                session.close();
              }
              return switch (results.getFirst()) {
                case Data data -> data;
                case Refused refused -> throw new ProblemException(refused.problem());
              };
            });
  }

  /**
   * Has the tag of a read of the whole stream, unless only the log tells where a cap lets it begin.
   */
  private MutableHttpResponse<?> metadata(StreamRow row) {
    long commas = row.isJson() ? Math.max(1, row.end().n() - row.floor().n()) + 1 : 0;
    MutableHttpResponse<?> response =
        tagged(row, row.tail().bytes() - row.floor().bytes() + commas, row.end(), true)
            .header(HttpHeaders.CONTENT_TYPE, row.settings().contentType())
            .header(HttpHeaders.CACHE_CONTROL, "no-store")
            .header(HttpHeaders.VARY, HttpHeaders.ACCEPT_ENCODING)
            .header("Stream-Next-Offset", row.end().toString())
            .header("Replog-Stream-Id", HexFormat.of().toHexDigits(row.id()));
    CapHeaders.echo(row.settings().caps(), response);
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

  private CompletableFuture<MutableHttpResponse<?>> checkReceipt(StreamRow row) {
    Receipt receipt = requireNonNull(query.receipt());
    Offset offset = ((Start.At) query.start()).offset();
    int history = reads.node().cluster().history();
    return loader
        .check(receipt, row, offset, history)
        .thenApply(
            _ ->
                HttpResponse.noContent()
                    .header(HttpHeaders.CACHE_CONTROL, "no-store")
                    .header("Stream-Next-Offset", offset.toString())
                    .header(Receipt.HEADER, receipt.renewed(history).toString()));
  }

  private CompletableFuture<MutableHttpResponse<?>> plain(Data first) {
    if (query.isOnePage()) {
      return CompletableFuture.completedFuture(data(first, WholeRead.only(first)));
    }
    return WholeRead.extend(first, reads.node().log().firstSequence(), loader, client::execute)
        .thenApply(read -> data(first, read));
  }

  private MutableHttpResponse<?> longPoll(Data data) {
    return data.page().isEmpty() ? noContent(data) : data(data, WholeRead.only(data));
  }

  /** Only a 204 keeps an {@code EventSource} from reconnecting to a closed stream for ever. */
  private MutableHttpResponse<?> events(Data first) {
    if (query.isReconnect() && first.isClosed() && first.page().isEmpty()) {
      return noContent(first);
    }
    var events =
        new StreamEvents(session, loader, query, first, client, reads.tails().fanOut(client));
    MutableHttpResponse<?> response =
        started(skipped(reads.tails().events(events, client), first), first);
    // the protocol's clients compare the type exactly, and look for no-cache
    response.getHeaders().set(HttpHeaders.CONTENT_TYPE, MediaType.TEXT_EVENT_STREAM);
    response.getHeaders().set(HttpHeaders.CACHE_CONTROL, "no-cache, " + TailStreams.CACHE_CONTROL);
    return StreamEvents.isBinary(first.row())
        ? response.header("Stream-SSE-Data-Encoding", "base64")
        : response;
  }

  private MutableHttpResponse<?> failed(Throwable failure) {
    Problem problem = ReadProblems.of(failure);
    return query.isOfEventSource() && ReadProblems.isTemporary(problem)
        ? EventSourceRetry.response(client, Failure.of(problem))
        : problem.response();
  }

  private MutableHttpResponse<?> noContent(Data data) {
    var response = HttpResponse.noContent().header(HttpHeaders.CACHE_CONTROL, "no-store");
    return position(
        started(data.row().forgets() ? skipped(response, data) : response, data),
        data.row(),
        data.page().next(),
        true);
  }

  /**
   * Names can be reused, so a cache must ask again each time. The data of a signed token is one
   * user's, and must stay neither in a CDN nor in a browser that others use.
   */
  private MutableHttpResponse<?> data(Data first, WholeRead read) {
    StreamRow row = read.row();
    boolean isAtEnd = first.isConfirmed() && read.next().equals(row.end());
    boolean isSigned = client.caller().scope() instanceof Scope.Signed;
    MutableHttpResponse<?> response =
        query.start() instanceof Start.At && !query.showsAppends()
            ? tagged(row, read.length(), read.next(), isAtEnd)
                .header(HttpHeaders.CACHE_CONTROL, isSigned ? "no-store" : "private, no-cache")
            : HttpResponse.ok().header(HttpHeaders.CACHE_CONTROL, "no-store");
    response.header(HttpHeaders.VARY, HttpHeaders.ACCEPT_ENCODING);
    position(started(skipped(response, first), first), row, read.next(), isAtEnd);
    if (response.status() == HttpStatus.NOT_MODIFIED) {
      return response;
    }
    PageBody body = reads.body(loader, client);
    if (query.showsAppends()) {
      JsonPages.addAppends(row, first.page(), body);
    } else {
      body.addJoined(read);
    }
    String type = query.showsAppends() ? MediaType.APPLICATION_JSON : row.settings().contentType();
    return body.sendWith(response.header(HttpHeaders.CONTENT_TYPE, type), query::mayCompress);
  }

  /**
   * Returns 200 or 304. A cache keeps the headers that a 304 omits, so the tag covers them. A
   * strong tag stands for exact bytes, so a compressed body has the weak form.
   */
  private MutableHttpResponse<?> tagged(StreamRow row, long length, Offset next, boolean isAtEnd) {
    String end = !isAtEnd ? "" : row.closed() ? ":c" : ":u";
    String tag = '"' + Integer.toHexString(row.id()) + ':' + length + ':' + next + end + '"';
    boolean isCompressed = length >= PageBody.MIN_GZIP_BYTES && query.mayCompress();
    return HttpResponse.status(query.knows(tag) ? HttpStatus.NOT_MODIFIED : HttpStatus.OK)
        .header(HttpHeaders.ETAG, isCompressed ? "W/" + tag : tag);
  }

  private static MutableHttpResponse<?> started(MutableHttpResponse<?> response, Data first) {
    return response.header("Replog-Start-Offset", first.page().start().toString());
  }

  private static MutableHttpResponse<?> skipped(MutableHttpResponse<?> response, Data first) {
    return first.skipped() == 0
        ? response
        : response.header("Replog-Skipped", Long.toString(first.skipped()));
  }

  private MutableHttpResponse<?> position(
      MutableHttpResponse<?> response, StreamRow row, Offset next, boolean isAtEnd) {
    response.header("Stream-Next-Offset", next.toString());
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
}
