package io.replog.http.request;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.body.AvailableByteBody;
import io.micronaut.http.exceptions.BufferLengthExceededException;
import io.micronaut.http.exceptions.ContentLengthExceededException;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.DecoderException;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryLimit;
import io.replog.http.response.MemoryLimit.Share;
import io.replog.http.response.ReaderThreads;
import io.replog.http.tenant.Quota;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;

/**
 * Reads and parses request bodies for the controllers. Limits their length and the memory that they
 * use.
 */
@Singleton
public final class RequestBody {
  /** Longest body, in bytes. The HTTP server is configured with the same limit. */
  public static final int MAX_BYTES = 8 << 20;

  /**
   * Longest body, in bytes, that does not count towards the memory limit. The connection limit
   * bounds the number of such bodies.
   */
  public static final int MAX_UNCOUNTED_BYTES = 16 << 10;

  /** Bodies of at least this many bytes are parsed on a reader thread, not on the event loop. */
  public static final int MIN_BYTES_FOR_READER_THREAD = 64 << 10;

  private final ExecutorService readers;

  /**
   * Limits the memory of all long bodies to an eighth of the heap, because parsing holds up to
   * three copies of a body. At least one body always fits.
   */
  private final MemoryLimit memory =
      new MemoryLimit(Math.max(Quota.limitFor(MAX_BYTES), Runtime.getRuntime().maxMemory() / 8));

  RequestBody(@Named(ReaderThreads.READERS) ExecutorService readers) {
    this.readers = readers;
  }

  /** Reads and parses a body of the type {@code application/json}, as {@link #read} does. */
  public <T> CompletableFuture<T> json(ServerHttpRequest<?> request, Function<byte[], T> parser) {
    if (!mediaType(request).equals(MediaType.APPLICATION_JSON)) {
      throw unsupported(request, MediaType.APPLICATION_JSON);
    }
    return read(request, parser);
  }

  /**
   * Reads and parses the body. The caller has checked the media type.
   *
   * @return the parsed body; fails with a {@link ProblemException} if the body is rejected
   * @throws ProblemException 413 or 415, if the headers already show that the body is rejected
   */
  public <T> CompletableFuture<T> read(ServerHttpRequest<?> request, Function<byte[], T> parser) {
    requireUncompressed(request);
    if (request.getContentLength() > MAX_BYTES) {
      throw new ProblemException(BodyCollector.tooLarge());
    }
    long length = request.getContentLength();
    // only for short bodies: the framework keeps one object for each received buffer
    if (length <= MAX_UNCOUNTED_BYTES
        && request.byteBody() instanceof AvailableByteBody available) {
      return parsed(request, CompletableFuture.completedFuture(available.toByteArray()), parser);
    }
    BodyCollector collector =
        new BodyCollector(memory.newShare(ClientConnection.of(request)::tenant), length);
    return parsed(request, collector.collect(request.byteBody().toReadBufferPublisher()), parser)
        .whenComplete((value, failure) -> collector.release());
  }

  /**
   * Reserves memory for a body that a controller keeps after parsing, for example to forward it.
   *
   * @return a task that releases the memory; the controller must run it exactly once
   * @throws ProblemException 503, if long bodies already use all memory allowed for them
   */
  public Runnable reserve(byte[] body, ClientConnection connection) {
    Share share = memory.newShare(connection::tenant);
    if (body.length > MAX_UNCOUNTED_BYTES && !share.tryReserve(body.length)) {
      throw tooManyLongBodies();
    }
    return share::close;
  }

  static ProblemException tooManyLongBodies() {
    return new ProblemException(
        new Problem(Kind.OVERLOADED, "too many long bodies at the same time, try again"));
  }

  private <T> CompletableFuture<T> parsed(
      ServerHttpRequest<?> request, CompletableFuture<byte[]> bytes, Function<byte[], T> parser) {
    ClientConnection connection = ClientConnection.of(request);
    return bytes
        // in turn: a client can abort thousands of bodies at once
        .exceptionallyComposeAsync(
            failure -> CompletableFuture.failedFuture(toProblem(failure)),
            connection::executeInTurn)
        .thenCompose(body -> parse(request, body, parser));
  }

  private <T> CompletableFuture<T> parse(
      ServerHttpRequest<?> request, byte[] body, Function<byte[], T> parser) {
    return body.length < MIN_BYTES_FOR_READER_THREAD
        ? CompletableFuture.completedFuture(parser.apply(body))
        : CompletableFuture.supplyAsync(
            () -> parser.apply(body), ClientConnection.of(request).charging(readers));
  }

  /**
   * Returns the media type of the body in lower case, without parameters. Empty if the request
   * names none, or another charset than UTF-8.
   */
  public static String mediaType(ServerHttpRequest<?> request) {
    MediaType type = request.getContentType().orElse(null);
    return type == null
            || !"utf-8".equalsIgnoreCase(type.getParameters().get("charset").orElse("utf-8"))
        ? ""
        : type.getName().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns a 415 problem.
   *
   * @param allowed the supported media types
   */
  public static ProblemException unsupported(ServerHttpRequest<?> request, String allowed) {
    return new ProblemException(
        new Problem(
            Kind.UNSUPPORTED_MEDIA_TYPE,
            "the body must be %s in UTF-8, not %s"
                .formatted(
                    allowed,
                    request
                        .getContentType()
                        .map(MediaType::toString)
                        .orElse("a body without Content-Type"))));
  }

  /**
   * Checks the encoding without a copy of the body. Responses contain messages as JSON strings.
   *
   * @throws ProblemException 400, if the body is not UTF-8
   */
  public static void requireUtf8(byte[] body) {
    if (!ByteBufUtil.isText(Unpooled.wrappedBuffer(body), StandardCharsets.UTF_8)) {
      throw ProblemException.invalid("the body is not UTF-8");
    }
  }

  /** Rejects compressed bodies, because a small one could expand to a huge one. */
  private static void requireUncompressed(ServerHttpRequest<?> request) {
    String encoding = request.getHeaders().get(HttpHeaders.CONTENT_ENCODING);
    if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
      throw new ProblemException(
          new Problem(
              Kind.UNSUPPORTED_MEDIA_TYPE,
              "the body must not be compressed; its Content-Encoding is " + encoding));
    }
  }

  /**
   * Replaces the framework's exceptions for a body that is too long or has an invalid TLS record.
   * The framework would log a stack trace for each of them.
   */
  private static Throwable toProblem(Throwable failure) {
    return switch (failure instanceof CompletionException e ? e.getCause() : failure) {
      case BufferLengthExceededException _, ContentLengthExceededException _ ->
          new ProblemException(BodyCollector.tooLarge());
      case DecoderException _, IOException _ ->
          ProblemException.invalid("the connection failed before the end of the body");
      case null, default -> failure;
    };
  }
}
