package io.replog.http.request;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.replog.config.StrictGzipInputStream;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Collects the body of one request, and unpacks it. The {@link MemoryBudget} is charged for the
 * bytes that have arrived, not for the announced {@code Content-Length}. One thread at a time.
 */
public final class BodyCollector {
  /** Longest body, in bytes, both as it is sent and unpacked. */
  public static final int MAX_BYTES = 8 << 20;

  /** Bodies of at least this many bytes are parsed on a reader thread, not on the event loop. */
  static final int MIN_BYTES_FOR_READER_THREAD = 64 << 10;

  private static final byte[] EMPTY = {};

  private final Share memory;
  private final Executor readers;
  private final boolean isGzip;
  private final int limitBytes;
  private final boolean isBinary;
  private int maxBytes;
  private byte[] buffer = EMPTY;
  private int received;
  private CompletableFuture<?> parsing = CompletableFuture.completedFuture(null);

  /** Creates the collector of a text of at most {@link #MAX_BYTES}. */
  public BodyCollector(Share memory, Executor readers, long contentLength, String encoding) {
    this(memory, readers, contentLength, encoding, MAX_BYTES, false);
  }

  /**
   * @param contentLength announced length in bytes, negative if the request has none
   * @param encoding the {@code Content-Encoding}, empty for none
   * @throws ProblemException 413 or 415, if these headers already show that the body is rejected
   */
  BodyCollector(
      Share memory,
      Executor readers,
      long contentLength,
      String encoding,
      int limitBytes,
      boolean isBinary) {
    this.limitBytes = limitBytes;
    this.isBinary = isBinary;
    this.memory = memory;
    this.readers = readers;
    this.isGzip =
        switch (encoding.toLowerCase(Locale.ROOT)) {
          case "gzip", "x-gzip" -> true;
          case "", "identity", "none", "utf-8", "utf8" ->
              false; // some senders name their charset here
          default ->
              throw new ProblemException(
                  new Problem(
                      Kind.UNSUPPORTED_MEDIA_TYPE,
                      "the Content-Encoding must be gzip or none, not " + encoding));
        };
    if (contentLength > limitBytes) {
      throw tooLarge(limitBytes);
    }
    this.maxBytes = contentLength < 0 ? limitBytes : (int) contentLength;
  }

  /** Returns the memory of the body. The caller closes it when it has no copy of the body left. */
  public Share memory() {
    return memory;
  }

  /**
   * Copies the next part of the body.
   *
   * @throws ProblemException 413 if the body is too long, 503 if it does not fit the budget
   */
  public void add(ByteBuf part) {
    int count = part.readableBytes();
    try {
      ensureCapacity(count);
    } catch (ProblemException rejected) {
      buffer = EMPTY; // the connection keeps this object while it discards the rest
      memory.close();
      throw rejected;
    }
    part.readBytes(buffer, received, count);
    received += count;
  }

  /**
   * Parses the complete body: a short one at once, a long or compressed one on a reader thread.
   *
   * @param loop the caller's thread, which gets the result or the failure
   */
  public <T> void finish(
      Function<byte[], T> parser,
      Executor loop,
      Consumer<T> onParsed,
      Consumer<Throwable> onFailure) {
    // no text begins with gzip's first two bytes, so a sender may forget the header
    boolean unpacks =
        isGzip || (!isBinary && received > 1 && buffer[0] == 0x1f && buffer[1] == (byte) 0x8b);
    if (!unpacks && received < MIN_BYTES_FOR_READER_THREAD) {
      onParsed.accept(parser.apply(take()));
      return;
    }
    CompletableFuture<T> parsed =
        CompletableFuture.supplyAsync(
            () -> parser.apply(unpacks ? unpack(take()) : take()), readers);
    parsing = parsed.thenRun(() -> {}); // without the result, which holds the messages
    var _ =
        parsed
            .thenAcceptAsync(onParsed, loop)
            .exceptionallyAsync(
                failure -> {
                  memory.close();
                  onFailure.accept(failure);
                  return null;
                },
                loop);
  }

  /** Closes {@link #memory}, but not while the body waits for a reader thread. */
  public void release() {
    var _ = parsing.whenComplete((_, _) -> memory.close());
  }

  private void ensureCapacity(int count) {
    if (count > maxBytes - received) {
      throw tooLarge(limitBytes);
    }
    if (received + count > buffer.length) {
      int capacity = Math.min(maxBytes, Math.max(2 * buffer.length, received + count));
      memory.require(2L * capacity); // the parser makes a copy
      buffer = Arrays.copyOf(buffer, capacity);
    }
  }

  private byte[] take() {
    byte[] body = received == buffer.length ? buffer : Arrays.copyOf(buffer, received);
    buffer = EMPTY;
    received = 0;
    return body;
  }

  /** Stops at the first byte beyond the limit. */
  private byte[] unpack(byte[] packed) {
    maxBytes = limitBytes;
    byte[] part = new byte[MemoryBudget.MIN_CHUNK_BYTES];
    try (InputStream in =
        new StrictGzipInputStream(new ByteArrayInputStream(packed), part.length)) {
      for (int count = in.read(part); count >= 0; count = in.read(part)) {
        add(Unpooled.wrappedBuffer(part, 0, count));
      }
      return take();
    } catch (IOException e) {
      throw ProblemException.invalid(
          "the body is not valid gzip: "
              + Objects.requireNonNullElse(e.getMessage(), "it ends early"));
    } finally {
      buffer = EMPTY;
    }
  }

  static ProblemException tooLarge(int limitBytes) {
    return new ProblemException(
        new Problem(
                Kind.TOO_LARGE,
                limitBytes == 0
                    ? "this request takes no body"
                    : "a body may have at most "
                        + limitBytes
                        + " bytes, also unpacked and as UTF-8")
            .with("allowed", limitBytes));
  }
}
