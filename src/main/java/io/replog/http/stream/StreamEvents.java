package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.stream.ReadResult.Data;
import io.replog.http.stream.ReadSession.Goal;
import io.replog.node.api.Node.Cancellable;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a stream to one client as server-sent events: for each page a {@code data} event, and then
 * a {@code control} event with the next offset. Both have that offset as their id. It asks its
 * {@link ReadSession} for a page only when the client has taken the last one. The response ends if
 * anything goes wrong; the client then reconnects, and gets the reason as a status. Runs on the
 * client's event loop.
 */
final class StreamEvents implements ChunkSource {
  private static final Logger LOG = LoggerFactory.getLogger(StreamEvents.class);

  /** The protocol asks for an end after about a minute. */
  private static final Duration LIFETIME = Duration.ofSeconds(60);

  /** Bytes of a page that become base64 at a time. Only a multiple of 3 needs no padding. */
  private static final int BASE64_BYTES = 6 << 10;

  private static final byte[] NEXT_LINE = "\ndata:".getBytes(US_ASCII);

  private final ReadSession session;
  private final PageLoader loader;
  private final StreamQuery query;
  private final ClientConnection client;
  private final Executor fanOut;

  /** Without confirmation, the response ends after the data that this node has. */
  private final Duration patience;

  private Runnable wake = () -> {};
  private Cancellable timer = () -> {};

  /** The page to send next; null until the client has taken the last one. */
  private volatile @Nullable CompletableFuture<List<ReadResult>> pending;

  /** Bytes of the page that were sent already. */
  private int sentBytes;

  private boolean isFirst = true;
  private boolean isLast;
  private volatile boolean isUpToDate;

  /** Takes the session and its loader over. */
  StreamEvents(
      ReadSession session,
      PageLoader loader,
      StreamQuery query,
      Data first,
      ClientConnection client,
      Executor fanOut) {
    this.session = session;
    this.loader = loader;
    this.query = query;
    this.client = client;
    this.fanOut = fanOut;
    this.patience = first.isConfirmed() ? LIFETIME : Duration.ZERO;
    this.pending = completedFuture(List.of(first));
  }

  /** Returns whether the events carry the data as base64. */
  static boolean isBinary(StreamRow row) {
    return !row.isJson()
        && !StreamSettings.mediaType(row.settings().contentType()).startsWith("text/");
  }

  /** Only a reader that is behind needs a turn here. The session gives the others theirs. */
  @Override
  public Executor executor() {
    return sentBytes == 0 && (pending != null || isUpToDate) ? client::execute : fanOut;
  }

  @Override
  public void opened(ChunkPublisher publisher) {
    wake = publisher::wake;
    session.follow(patience);
    timer = client.schedule(client.caller().untilExpiry(LIFETIME), publisher::end);
  }

  /** A client could take a part of a data event for all of it. */
  @Override
  public boolean mayEnd() {
    return sentBytes == 0;
  }

  @Override
  public byte @Nullable [] next() {
    if (isLast) {
      return null;
    }
    CompletableFuture<List<ReadResult>> page = pending;
    if (page == null) {
      page = isUpToDate ? session.awaitNews() : session.next(Goal.NEWS);
      pending = page;
      if (!page.isDone()) {
        var _ = page.whenComplete((_, _) -> wake.run());
      }
    }
    return switch (page.state()) {
      case RUNNING -> NOTHING_YET;
      case SUCCESS ->
          page.resultNow().getFirst() instanceof Data data && (isFirst || data.isNews())
              ? send(data)
              : null;
      case FAILED, CANCELLED -> {
        LOG.debug("an event stream ends early", page.exceptionNow());
        yield null;
      }
    };
  }

  /** Returns the next chunk of a page's events. */
  private byte[] send(Data data) {
    byte[] body = data.page().body();
    String offset = data.page().next().toString();
    // the id comes last, because some clients store it before its event is complete
    String endOfEvent = "\nid: " + offset + "\n\n";
    ByteArrayOutputStream out = new ByteArrayOutputStream(512);
    if (!data.page().isEmpty()) {
      if (sentBytes == 0) {
        out.writeBytes("event: data".getBytes(US_ASCII));
      }
      boolean isBinary = isBinary(data.row());
      while (sentBytes < body.length && out.size() < MemoryBudget.MIN_CHUNK_BYTES) {
        sentBytes = isBinary ? base64(out, body, sentBytes) : text(out, body, sentBytes);
      }
      if (sentBytes < body.length) {
        return out.toByteArray();
      }
      out.writeBytes(endOfEvent.getBytes(US_ASCII));
    }
    out.writeBytes((control(data, offset) + endOfEvent).getBytes(US_ASCII));
    pending = null;
    sentBytes = 0;
    isFirst = false;
    isLast = data.isClosed();
    isUpToDate = data.isUpToDate();
    loader.release();
    return out.toByteArray();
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

  private String control(Data data, String offset) {
    return "event: control\ndata:{\"streamNextOffset\":\""
        + offset
        + (data.isClosed()
            ? "\",\"streamClosed\":true"
            : "\",\"streamCursor\":\"" + query.cursor() + '"')
        + (data.isUpToDate() ? ",\"upToDate\":true}" : "}");
  }

  @Override
  public void closed() {
    timer.close();
    session.close();
    loader.close();
  }
}
