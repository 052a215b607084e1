package io.replog.http.messages;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ListResponses;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import io.replog.storage.log.LogRead;
import jakarta.inject.Named;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Serves raw frames of the log to another node, which repairs its damaged log with them ({@code
 * PeerRepairSource}). The other node checks the frames against its own hash chain.
 */
@Controller("/frames")
final class FramesController {
  private static final String FRAMES = "application/vnd.replog.frames;version=1";
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  private final Node node;
  private final BufferedResponses responses;
  private final Executor readers;
  private final Executor repairs;

  FramesController(
      Node node,
      BufferedResponses responses,
      @Named(ReaderThreads.LONG_READERS) Executor readers,
      @Named(ReaderThreads.REPAIRS) Executor repairs) {
    this.repairs = repairs;
    this.node = node;
    this.responses = responses;
    this.readers = readers;
  }

  @Get
  @Produces(FRAMES)
  CompletableFuture<HttpResponse<?>> frames(HttpRequest<?> request) {
    QueryParameters query = QueryParameters.of(request, List.of("from", "upTo"));
    long from = query.wholeNumber("from", 1, Long.MAX_VALUE, 1);
    long upTo = query.wholeNumber("upTo", from, Long.MAX_VALUE, Long.MAX_VALUE);
    ClientConnection connection = ClientConnection.of(request);
    return connection.supply(
        node.log().isOld(from) ? repairs : readers,
        () ->
            responses.of(ListResponses.uncached(HttpResponse.ok()), read(from, upTo), connection));
  }

  private byte[] read(long from, long upTo) {
    long last = node.watermarks().lastSequence();
    if (from < node.log().firstSequence() || from > last) {
      throw notFound(from);
    }
    long end = Math.min(upTo, last);
    if (!(node.log().cursor(from).next(MAX_RESPONSE_BYTES, end) instanceof LogRead.Frames read)
        || read.firstSequence() != from) {
      throw notFound(from);
    }
    ByteBuffer bytes = read.bytes();
    byte[] body = new byte[bytes.remaining()];
    bytes.get(body);
    return body;
  }

  private static ProblemException notFound(long from) {
    return new ProblemException(
        new Problem(
            Problem.Kind.NOT_FOUND, "this node has no frame that begins with entry " + from));
  }
}
