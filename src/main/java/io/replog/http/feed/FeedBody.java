package io.replog.http.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.stream.Links;
import io.replog.core.stream.VisibleAppends.Visible;
import io.replog.http.connection.Exchange;
import io.replog.http.problem.Json;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ListResponses;
import io.replog.http.request.Rfc3339;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.node.read.FeedPage;
import io.replog.replication.http.StreamBody;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The JSON of one page of the feed, in chunks that count towards the {@link MemoryBudget} until the
 * client takes them. It copies the stored messages without parsing them. Adding a change throws a
 * 503 {@link ProblemException} if the budget has no room. One thread at a time.
 */
final class FeedBody implements FeedPage.Changes, ChunkSource {
  private static final int FIRST_CHUNK_BYTES = 512;
  private static final int CHUNK_BYTES = 64 << 10;

  private final int limit;
  private final Share memory;
  private final Queue<byte[]> chunks = new ArrayDeque<>();
  private final StringBuilder text = new StringBuilder();
  private byte[] open = {};
  private int filled;
  private long bytes;
  private long maxBytes;
  private int changes;

  FeedBody(int limit, Share memory) {
    this.limit = limit;
    this.memory = memory;
  }

  /** Drops all changes. Pages shrink as the budget fills up. */
  void begin() {
    chunks.clear();
    memory.setUsed(0);
    open = new byte[FIRST_CHUNK_BYTES];
    filled = 0;
    bytes = 0;
    changes = 0;
    int chunk = memory.maxChunkBytes();
    maxBytes =
        chunk == MemoryBudget.MIN_CHUNK_BYTES
            ? chunk
            : (long) chunk * (Links.PAGE_BYTES / MemoryBudget.MAX_CHUNK_BYTES);
    text.setLength(0);
    text.append("{\"changes\":[");
  }

  @Override
  public void appended(Visible change) {
    beginChange("append", change.append().name());
    text.append(",\"id\":\"").append(HexFormat.of().toHexDigits(change.streamId()));
    text.append("\",\"start\":\"").append(change.start());
    text.append("\",\"offset\":\"").append(change.append().end());
    long millis = change.append().timeMillis();
    if (millis != 0) {

      text.append("\",\"time\":\"").append(Rfc3339.format(millis));
    }
    if (change.isJson()) {
      text.append("\",\"messages\":[");
      flushText();
      put(change.data().duplicate());
      text.append("]}");
    } else {
      text.append("\",\"contentType\":");
      quote(change.contentType());
      text.append(",\"base64\":\"");
      flushText();
      put(Base64.getEncoder().encode(change.data().duplicate()));
      text.append("\"}");
    }
  }

  @Override
  public void deleted(String name) {
    beginChange("deleted", name);
    text.append('}');
    flushText();
  }

  @Override
  public boolean isFull() {
    return changes >= limit || bytes >= maxBytes;
  }

  int changes() {
    return changes;
  }

  /** Ends the page. A streamed response calls {@link #closed} at its end. */
  MutableHttpResponse<?> response(String cursor, boolean isUpToDate, ClientConnection client) {
    text.append("],\"cursor\":\"").append(cursor).append("\",\"upToDate\":");
    text.append(isUpToDate).append('}');
    flushText();
    chunks.add(Arrays.copyOf(open, filled));
    open = new byte[0];
    var head = ListResponses.uncached(HttpResponse.ok().contentType(MediaType.APPLICATION_JSON));
    if (bytes <= MemoryBudget.MIN_CHUNK_BYTES) {
      return head.body(chunks.remove());
    }
    return head.header(Exchange.STREAMED_LENGTH, Long.toString(bytes))
        .body(new StreamBody(new ChunkPublisher(this, client, client::execute)));
  }

  @Override
  public byte @Nullable [] next() {
    memory.setUsed(bytes); // the client has taken the previous chunk
    byte[] chunk = chunks.poll();
    bytes -= chunk == null ? 0 : chunk.length;
    return chunk;
  }

  @Override
  public void closed() {
    memory.close();
  }

  private void beginChange(String kind, String name) {
    text.append(changes++ == 0 ? "{\"kind\":\"" : ",{\"kind\":\"").append(kind);
    text.append("\",\"stream\":");
    quote(name);
  }

  /** Most texts need no escapes, and so no generator. */
  private void quote(String value) {
    boolean isPlain = true;
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      isPlain &= c >= ' ' && c <= '~' && c != '"' && c != '\\';
    }
    if (isPlain) {
      text.append('"').append(value).append('"');
    } else {
      text.append(new String(Json.bytes(json -> json.writeString(value)), UTF_8));
    }
  }

  private void flushText() {
    put(ByteBuffer.wrap(text.toString().getBytes(UTF_8)));
    text.setLength(0);
  }

  private void put(ByteBuffer data) {
    while (data.hasRemaining()) {
      if (filled == open.length) {
        grow();
      }
      int length = Math.min(data.remaining(), open.length - filled);
      data.get(open, filled, length);
      filled += length;
      bytes += length;
    }
  }

  private void grow() {
    boolean isWhole = open.length == CHUNK_BYTES;
    memory.require(isWhole ? bytes + CHUNK_BYTES : 2 * bytes);
    if (isWhole) {
      chunks.add(open);
      open = new byte[CHUNK_BYTES];
      filled = 0;
    } else {
      open = Arrays.copyOf(open, 2 * open.length);
    }
  }
}
