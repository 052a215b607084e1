package io.replog.http.request;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.body.AvailableByteBody;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.ReaderThreads;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Collects request bodies within the {@link MemoryBudget}, and parses them for the controllers. */
@Singleton
public final class RequestBody {
  private final ExecutorService readers;
  private final MemoryBudget memory;

  RequestBody(@Named(ReaderThreads.READERS) ExecutorService readers, MemoryBudget memory) {
    this.readers = readers;
    this.memory = memory;
  }

  /**
   * Returns the collector for the body of a request whose head has arrived.
   *
   * @param isBinary whether the body may begin like gzip without being packed
   * @throws ProblemException 413 or 415, if the headers already show that the body is rejected
   */
  public BodyCollector collector(HttpRequest head, int limitBytes, boolean isBinary) {
    return new BodyCollector(
        memory.newShare(),
        readers,
        HttpUtil.getContentLength(head, -1L),
        encoding(head),
        limitBytes,
        isBinary);
  }

  /** Several headers are one list. A sender that packs twice must not get one layer stored. */
  private static String encoding(HttpRequest head) {
    return head.headers().contains(HttpHeaderNames.CONTENT_ENCODING)
        ? String.join(", ", head.headers().getAll(HttpHeaderNames.CONTENT_ENCODING))
        : "";
  }

  /**
   * Parses the JSON body of a controller's request.
   *
   * @return the parsed body; fails with a {@link ProblemException} if the body is rejected
   */
  public <T> CompletableFuture<T> json(ServerHttpRequest<?> request, Function<byte[], T> parser) {
    ContentType type = jsonType(request.getHeaders().get(HttpHeaderNames.CONTENT_TYPE));
    byte[] body = ((AvailableByteBody) request.byteBody()).toByteArray();
    Executor thread =
        body.length < BodyCollector.MIN_BYTES_FOR_READER_THREAD ? Runnable::run : readers;
    return CompletableFuture.supplyAsync(() -> parser.apply(type.toUtf8(body)), thread);
  }

  /**
   * Parses the {@code Content-Type} of a body that must be JSON.
   *
   * @throws ProblemException 415
   */
  public static ContentType jsonType(@Nullable String header) {
    ContentType type = ContentType.of(header);
    if (!type.name().equals(MediaType.APPLICATION_JSON) && !type.isUnspecified()) {
      throw type.unsupported(MediaType.APPLICATION_JSON);
    }
    return type;
  }

  /**
   * Returns whether bytes are UTF-8, without a copy. Responses contain messages as JSON strings.
   */
  public static boolean isUtf8(byte[] bytes) {
    return ByteBufUtil.isText(Unpooled.wrappedBuffer(bytes), UTF_8);
  }

  /**
   * Checks the encoding of a body.
   *
   * @throws ProblemException 400, if the body is not UTF-8
   */
  public static void requireUtf8(byte[] body) {
    if (!isUtf8(body)) {
      throw ProblemException.invalid("the body is not UTF-8");
    }
  }
}
