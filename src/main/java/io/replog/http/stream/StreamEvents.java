package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.http.stream.StreamPages.Page;
import io.replog.http.stream.StreamWaiters.Waiter;
import io.replog.node.api.Node.Cancellable;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a stream to one client as server-sent events: for each page a {@code data} event, and then
 * a {@code control} event with the next offset. It reads a page only when the client has taken the
 * last one. The response ends if anything goes wrong; the client then reconnects, and gets the
 * reason as a status. Runs on the client's event loop.
 */
final class StreamEvents implements ChunkSource {
  private static final Logger LOG = LoggerFactory.getLogger(StreamEvents.class);

  /** A client that reconnects gets a new confirmation, so a node that is cut off loses it. */
  private static final Duration LIFETIME = Duration.ofSeconds(60);

  private static final Duration PAUSE_FOR_MEMORY = Duration.ofMillis(500);

  /** Bytes of a page that become base64 at a time. Only a multiple of 3 needs no padding. */
  private static final int BASE64_BYTES = 6 << 10;

  private static final byte[] NEXT_LINE = "\ndata:".getBytes(US_ASCII);

  private final StreamReads reads;
  private final StreamQuery query;
  private final StreamRow first;
  private final boolean isConfirmed;
  private final ClientConnection client;
  private final Executor fanOut;
  private final Share memory;
  private @Nullable ChunkPublisher publisher;
  private @Nullable Waiter waiter;
  private @Nullable Cancellable timer;

  /** The page to send next; null while the client has everything. */
  private @Nullable CompletableFuture<Page> page;

  /** Bytes of the page that were sent already. */
  private int sentBytes;

  /** Whether the page has its memory. The first one has it from the start. */
  private boolean isReserved = true;

  /** The offset after the last page that was sent, or after the first one. */
  private Offset offset;

  private boolean isLast;

  /**
   * @param isConfirmed false to send only the data of this row, and never to call it the end
   * @throws ProblemException 503, if slow clients leave no memory for the first page
   */
  StreamEvents(
      StreamReads reads,
      StreamQuery query,
      StreamRow row,
      Page firstPage,
      boolean isConfirmed,
      ClientConnection client) {
    this.reads = reads;
    this.query = query;
    this.first = row;
    this.offset = firstPage.next();
    this.page = CompletableFuture.completedFuture(firstPage);
    this.isConfirmed = isConfirmed;
    this.client = client;
    this.fanOut = reads.tails().fanOut(client);
    this.memory = reads.buffered().memory().newShare();
    memory.require(firstPage.body().length);
  }

  /** Returns whether the events carry the data as base64. */
  static boolean isBinary(StreamRow row) {
    return !row.isJson()
        && !StreamSettings.mediaType(row.settings().contentType()).startsWith("text/");
  }

  @Override
  public Executor executor() {
    return fanOut;
  }

  @Override
  public void opened(ChunkPublisher stream) {
    publisher = stream;
    waiter = reads.waiters().add(first, client, stream::wake);
    timer = client.schedule(LIFETIME, stream::end);
  }

  /** A client could take a part of a data event for all of it. */
  @Override
  public boolean mayEnd() {
    return sentBytes == 0;
  }

  @Override
  public byte @Nullable [] next() {
    Waiter stream = requireNonNull(waiter);
    boolean isOver = stream.isOver() || !isConfirmed; // read before the row, which is then the last
    if (isLast) {
      return null;
    }
    if (page == null) {
      StreamRow row = stream.row();
      if (offset.n() >= row.end().n()) {
        return isConfirmed && row.closed()
            ? withControl(new ByteArrayOutputStream(), row)
            : isOver ? null : NOTHING_YET;
      }
      await(reads.pages().readShared(row, offset));
    }
    CompletableFuture<Page> next = requireNonNull(page);
    return switch (next.state()) {
      case RUNNING -> NOTHING_YET;
      case SUCCESS -> send(next.resultNow(), stream.row());
      case FAILED, CANCELLED -> {
        LOG.debug("an event stream ends at offset={}", offset, next.exceptionNow());
        yield null;
      }
    };
  }

  private void await(CompletableFuture<Page> next) {
    page = next;
    if (!next.isDone()) {
      var _ = next.whenComplete((_, _) -> requireNonNull(publisher).wake());
    }
  }

  /** Returns the next chunk of a page's events. */
  private byte[] send(Page next, StreamRow row) {
    byte[] body = next.body();
    isReserved =
        isReserved || body.length <= MemoryBudget.MIN_CHUNK_BYTES || memory.tryReserve(body.length);
    if (!isReserved) {
      CompletableFuture<Offset> pause = new CompletableFuture<>();
      var _ = client.schedule(PAUSE_FOR_MEMORY, () -> pause.complete(offset));
      await(pause.thenCompose(from -> reads.pages().readShared(row, from)));
      return NOTHING_YET;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    if (!next.isEmpty()) {
      if (sentBytes == 0) {
        out.writeBytes("event: data".getBytes(US_ASCII));
      }
      boolean isBinary = isBinary(row);
      while (sentBytes < body.length && out.size() < MemoryBudget.MIN_CHUNK_BYTES) {
        sentBytes = isBinary ? base64(out, body, sentBytes) : text(out, body, sentBytes);
      }
      if (sentBytes < body.length) {
        return out.toByteArray();
      }
      out.writeBytes("\n\n".getBytes(US_ASCII));
    }
    page = null;
    sentBytes = 0;
    offset = next.next();
    isReserved = false;
    memory.setUsed(0);
    return withControl(out, row);
  }

  /** Continues the event's only line. Returns the index of the first byte that is left. */
  private static int base64(ByteArrayOutputStream out, byte[] body, int from) {
    if (from == 0) {
      out.writeBytes(NEXT_LINE);
    }
    int to = Math.min(body.length, from + BASE64_BYTES);
    out.writeBytes(Base64.getEncoder().encode(Arrays.copyOfRange(body, from, to)));
    return to;
  }

  /**
   * Writes a line break, or text up to the next one. Every line gets the field's name, so no text
   * can end the event. A client drops one space after the colon.
   */
  private static int text(ByteArrayOutputStream out, byte[] body, int from) {
    if (from == 0) {
      out.writeBytes(NEXT_LINE);
    }
    if (isBreak(body[from])) {
      out.writeBytes(NEXT_LINE);
      boolean isPair = body[from] == '\r' && from + 1 < body.length && body[from + 1] == '\n';
      return from + (isPair ? 2 : 1);
    }
    if (body[from] == ' ' && (from == 0 || isBreak(body[from - 1]))) {
      out.write(' ');
    }
    int to = from;
    while (to < body.length && to - from < MemoryBudget.MIN_CHUNK_BYTES && !isBreak(body[to])) {
      to++;
    }
    out.write(body, from, to - from);
    return to;
  }

  private static boolean isBreak(byte character) {
    return character == '\n' || character == '\r';
  }

  private byte[] withControl(ByteArrayOutputStream out, StreamRow row) {
    boolean isUpToDate = isConfirmed && offset.equals(row.end());
    isLast = isUpToDate && row.closed();
    String event =
        "event: control\ndata:{\"streamNextOffset\":\""
            + offset
            + (isLast
                ? "\",\"streamClosed\":true"
                : "\",\"streamCursor\":\"" + query.cursor() + '"')
            + (isUpToDate ? ",\"upToDate\":true}\n\n" : "}\n\n");
    out.writeBytes(event.getBytes(US_ASCII));
    return out.toByteArray();
  }

  @Override
  public void closed() {
    memory.close();
    if (waiter != null) {
      waiter.close();
      requireNonNull(timer).close();
    }
  }
}
