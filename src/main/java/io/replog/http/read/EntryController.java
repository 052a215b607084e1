package io.replog.http.read;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Produces;
import io.micronaut.serde.annotation.Serdeable;
import io.replog.archive.Archive;
import io.replog.core.Hash;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.MasterApi.EntryTimeline;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Watermarks;
import io.replog.storage.log.LogRead;
import jakarta.inject.Named;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/** Serves one entry with its replication timeline, and the hash of an entry. */
@Controller
@Produces(MediaType.APPLICATION_JSON)
final class EntryController {
  private final Node node;
  private final ListResponses lists;
  private final BufferedResponses buffered;
  private final HashLookups lookups;
  private final ExecutorService readers;

  EntryController(
      Node node,
      ListResponses lists,
      BufferedResponses buffered,
      HashLookups lookups,
      @Named(ReaderThreads.READERS) ExecutorService readers) {
    this.node = node;
    this.lists = lists;
    this.buffered = buffered;
    this.lookups = lookups;
    this.readers = readers;
  }

  @Get("/messages/{sequence}")
  @Produces(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> message(
      HttpRequest<?> request, @PathVariable String sequence) {
    QueryParameters.of(request, List.of());
    long wanted = sequence(sequence);
    MessageFormat format = MessageFormat.ofEntry(request);
    ClientConnection connection = ClientConnection.of(request);
    List<String> manualEntries = node.manualEntries();
    if (wanted >= 1 && wanted <= manualEntries.size()) {
      String message = manualEntries.get((int) wanted - 1);
      return connection.supply(readers, () -> manualEntry(wanted, message, format, connection));
    }
    Archive archive = node.archive();
    if (archive != null && wanted >= 1 && wanted < node.log().firstSequence()) {
      return connection
          .supply(
              archive.readers(),
              () ->
                  archive.read(wanted, null, Long.MAX_VALUE) instanceof LogRead.Trimmed(long first)
                      ? first
                      : wanted)
          .thenComposeAsync(
              first -> {
                if (first > wanted) {
                  throw notInLog(wanted, 1, first);
                }
                return entry(wanted, null, format, connection).thenApply(response -> response);
              },
              connection::execute);
    }
    if (wanted < (archive == null ? node.log().firstSequence() : 1)
        || wanted > node.watermarks().lastSequence()) {
      throw notInLog(wanted, 1, node.log().firstSequence());
    }
    AsyncResponse pending = new AsyncResponse(connection);
    node.timeline(
        wanted, timeline -> pending.answerAsync(() -> entry(wanted, timeline, format, connection)));
    return pending.response();
  }

  @Get("/hash/{sequence}")
  CompletableFuture<HttpResponse<?>> hash(HttpRequest<?> request, @PathVariable String sequence) {
    QueryParameters.of(request, List.of());
    long wanted = sequence(sequence);
    return lookups.run(wanted, ClientConnection.of(request), () -> hash(wanted));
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
    EntryListFormat.Single single =
        new EntryListFormat.Single(
            sequence <= marks.committedSequence(), timeline, format == MessageFormat.NDJSON);
    return lists.of(
        HttpResponse.ok().contentType(format.mediaType()),
        connection,
        share ->
            new EntryListSource(
                new EntryReader(node.log(), sequence, EntryReader.SINGLE_READ_BYTES)
                    .through(node.archive()),
                single,
                sequence,
                marks.lastSequence(),
                share));
  }

  private HttpResponse<?> manualEntry(
      long sequence, String message, MessageFormat format, ClientConnection connection) {
    Utf8JsonWriter out = new Utf8JsonWriter(1024);
    new EntryListFormat.Single(false, null, format == MessageFormat.NDJSON)
        .manualEntry(out, sequence, message.getBytes(StandardCharsets.UTF_8), true);
    return buffered.of(HttpResponse.ok().contentType(format.mediaType()), out.take(), connection);
  }

  private HttpResponse<?> hash(long sequence) {
    Hash hash =
        sequence > node.watermarks().lastSequence() ? null : lookups.hashAt(sequence).orElse(null);
    if (hash == null) {
      throw notInLog(sequence, 0, lookups.firstSequence(sequence));
    }
    return HttpResponse.ok(new EntryHash(sequence, hash.toString()));
  }

  /**
   * Returns 410 for a trimmed entry, 404 for an entry that the log never had.
   *
   * @param lowestEver lowest valid sequence of a log that was never trimmed: 1 for an entry; 0 for
   *     a hash, since the hash chain begins before entry 1
   */
  private ProblemException notInLog(long sequence, long lowestEver, long first) {
    if (sequence >= lowestEver && sequence < first) {
      return new ProblemException(Problem.trimmed(sequence, first));
    }
    long last = node.watermarks().lastSequence();
    return new ProblemException(
        Problem.notFound("there is no entry %d; the last is %d".formatted(sequence, last))
            .with("last", last));
  }
}
