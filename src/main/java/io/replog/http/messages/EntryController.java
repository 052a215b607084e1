package io.replog.http.messages;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Produces;
import io.micronaut.serde.annotation.Serdeable;
import io.replog.history.EntryReader;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.EntryListFormat;
import io.replog.http.read.EntryListSource;
import io.replog.http.read.ListResponses;
import io.replog.http.read.ReadableLog;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Permission;
import io.replog.node.api.MasterApi.EntryTimeline;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Watermarks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves one entry with its replication timeline, and the hash of an entry. */
@Controller
@Produces(MediaType.APPLICATION_JSON)
final class EntryController {
  private final Node node;
  private final ListResponses lists;
  private final ReadableLog log;
  private final RequestAuthenticator authenticator;

  EntryController(
      Node node, ListResponses lists, ReadableLog log, RequestAuthenticator authenticator) {
    this.authenticator = authenticator;
    this.node = node;
    this.lists = lists;
    this.log = log;
  }

  @Get("/messages/{sequence}")
  @Produces(MediaType.ALL)
  CompletableFuture<? extends HttpResponse<?>> message(
      HttpRequest<?> request, @PathVariable String sequence) {
    QueryParameters.of(request, List.of());
    long wanted = sequence(sequence);
    MessageFormat format = MessageFormat.ofEntry(request);
    ClientConnection connection = ClientConnection.of(request);
    List<String> manualEntries = node.manualEntries();
    if (wanted >= 1 && wanted <= manualEntries.size()) {
      var single = new EntryListFormat.Single(false, null, format == MessageFormat.NDJSON);
      return lists.ofManual(
          HttpResponse.ok().contentType(format.mediaType()),
          connection,
          manualEntries,
          single,
          wanted,
          wanted);
    }
    if (wanted < 1 || wanted > node.watermarks().lastSequence()) {
      throw notInLog(wanted);
    }
    return log.require(wanted, connection)
        .thenCompose(
            _ -> {
              AsyncResponse pending = new AsyncResponse(connection);
              node.timeline(
                  wanted,
                  timeline ->
                      pending.answerAsync(() -> entry(wanted, timeline, format, connection)));
              return pending.response();
            });
  }

  @Get("/hash/{sequence}")
  CompletableFuture<HttpResponse<?>> hash(HttpRequest<?> request, @PathVariable String sequence) {
    QueryParameters.of(request, List.of());
    long wanted = sequence(sequence);
    return log.hash(wanted, ClientConnection.of(request))
        .thenApply(
            hash -> new EntryHash(wanted, hash.orElseThrow(() -> notInLog(wanted)).toString()))
        .thenApply(body -> ListResponses.uncached(HttpResponse.ok(body)));
  }

  @Serdeable.Serializable
  record EntryHash(long sequence, String hash) {}

  private static long sequence(String text) {
    return QueryParameters.parse("a sequence", text, 0, Long.MAX_VALUE);
  }

  /** Reads the entry on a reader thread and streams it if it is long. */
  private CompletableFuture<? extends HttpResponse<?>> entry(
      long sequence,
      @Nullable EntryTimeline timeline,
      MessageFormat format,
      ClientConnection connection) {
    Watermarks marks = node.watermarks();
    boolean hidesRawText = !authenticator.allows(connection.caller(), Permission.RAW);
    EntryListFormat.Single single =
        new EntryListFormat.Single(
            sequence <= marks.committedSequence(), timeline, format == MessageFormat.NDJSON);
    return lists.of(
        HttpResponse.ok().contentType(format.mediaType()),
        connection,
        share ->
            new EntryListSource(
                log.entries(sequence, null, EntryReader.SINGLE_READ_BYTES)
                    .hidingRawText(hidesRawText),
                single,
                sequence,
                marks.lastSequence(),
                share));
  }

  private ProblemException notInLog(long sequence) {
    long last = node.watermarks().lastSequence();
    return new ProblemException(
        Problem.notFound("there is no entry %d; the last is %d".formatted(sequence, last))
            .with("last", last));
  }
}
