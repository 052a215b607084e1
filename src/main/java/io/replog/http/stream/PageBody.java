package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.MutableHttpResponse;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.StreamRow;
import io.replog.http.connection.Exchange;
import io.replog.http.connection.PipeliningHandler;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.GzipChunks;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.replication.http.StreamBody;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The body of a response that consists of pages. It encodes one chunk at a time, and loads further
 * pages only as the client takes the earlier ones. If such a page fails, the node cuts the
 * connection, so that no client takes a part for the whole. Closes its {@link PageLoader}.
 */
public final class PageBody implements ChunkSource {
  /** A shorter body is not worth the way to a reader thread, which compresses. */
  static final int MIN_GZIP_BYTES = 4 << 10;

  private record Piece(ByteBuffer bytes, boolean asBase64) {
    boolean isWholeArray() {
      return !asBase64
          && bytes.hasArray()
          && bytes.arrayOffset() == 0
          && bytes.remaining() == bytes.array().length;
    }
  }

  /** The appends from an offset to the end of a row. */
  private record Rest(StreamRow row, Offset from) {}

  private final PageLoader loader;
  private final Share chunkMemory;
  private final ClientConnection client;
  private final Executor readers;
  private final Queue<Piece> pieces = new ArrayDeque<>();

  /** The encoded length of what is left of the pieces. */
  private int queuedBytes;

  /** The length of the rest when the response begins. */
  private long restBytes;

  private @Nullable Rest rest;
  private @Nullable CompletableFuture<Page> loading;
  private @Nullable GzipChunks gzip;
  private Runnable wake = () -> {};

  PageBody(PageLoader loader, Share chunkMemory, ClientConnection client, Executor readers) {
    this.loader = loader;
    this.chunkMemory = chunkMemory;
    this.client = client;
    this.readers = readers;
  }

  void add(String text) {
    add(ByteBuffer.wrap(text.getBytes(UTF_8)));
  }

  void add(ByteBuffer bytes) {
    pieces.add(new Piece(bytes, false));
    queuedBytes += bytes.remaining();
  }

  void addBase64(ByteBuffer bytes) {
    pieces.add(new Piece(bytes, true));
    queuedBytes += Math.ceilDiv(bytes.remaining(), 3) * 4;
  }

  /** Makes the pages of a read the whole body, as if they were one. */
  void addJoined(WholeRead read) {
    StreamRow row = read.row();
    List<Page> pages = read.pages();
    Offset next = pages.getLast().next();
    rest = read.upToEnd() && !next.equals(row.end()) ? new Rest(row, next) : null;
    for (int i = 0; i < pages.size(); i++) {
      join(row, pages.get(i), i == 0, rest == null && i == pages.size() - 1);
    }
    restBytes = read.length() - queuedBytes;
  }

  /** Returns the response with this body. */
  MutableHttpResponse<?> sendWith(MutableHttpResponse<?> head, BooleanSupplier mayCompress) {
    long length = queuedBytes + restBytes;
    if (length >= MIN_GZIP_BYTES && mayCompress.getAsBoolean() && !isLastOfConnection()) {
      gzip = new GzipChunks();
      head.header("Content-Encoding", "gzip");
    } else if (rest == null && queuedBytes <= MemoryBudget.MIN_CHUNK_BYTES) {
      closed();
      return head.body(take(queuedBytes));
    } else {
      head.header(Exchange.STREAMED_LENGTH, Long.toString(length));
    }
    boolean isLittleWork =
        gzip == null && rest == null && queuedBytes <= MemoryBudget.MAX_CHUNK_BYTES;
    Executor encoder = isLittleWork ? client::execute : readers;
    return head.body(new StreamBody(new ChunkPublisher(this, client, encoder)));
  }

  @Override
  public void opened(ChunkPublisher publisher) {
    wake = publisher::wake;
  }

  @Override
  public byte @Nullable [] next() throws IOException {
    if (queuedBytes == 0) {
      chunkMemory.setUsed(0);
      if (rest == null) {
        return null;
      } else if (!tryLoad(rest)) {
        return NOTHING_YET;
      }
    }
    int length = Math.min(queuedBytes, chunkMemory.maxChunkBytes());
    chunkMemory.setUsed(length);
    byte[] chunk = take(length);
    return gzip == null ? chunk : gzip.pack(chunk, queuedBytes == 0 && rest == null);
  }

  @Override
  public void closed() {
    loader.close();
    chunkMemory.close();
  }

  /** Such a response needs a length, which a compressed body lacks. */
  private boolean isLastOfConnection() {
    PipeliningHandler requests = client.channel().pipeline().get(PipeliningHandler.class);
    return requests != null && requests.isDraining();
  }

  /** Returns whether the next page is among the pieces now. */
  private boolean tryLoad(Rest wanted) {
    CompletableFuture<Page> next = loading;
    if (next == null) {
      loader.release();
      next = loader.load(wanted.row(), new Start.At(wanted.from()), Links.PAGE_APPENDS);
      loading = next;
      var _ = next.whenComplete((_, _) -> wake.run());
    }
    if (!next.isDone()) {
      return false;
    }
    Page page = next.join();
    loading = null;
    rest = page.next().equals(wanted.row().end()) ? null : new Rest(wanted.row(), page.next());
    join(wanted.row(), page, false, rest == null);
    return true;
  }

  /** The arrays of a JSON stream become one array. */
  private void join(StreamRow row, Page page, boolean isFirst, boolean isLast) {
    ByteBuffer bytes = ByteBuffer.wrap(page.body());
    if (row.isJson() && !isFirst) {
      add(",");
      bytes.position(1);
    }
    add(row.isJson() && !isLast ? bytes.limit(bytes.limit() - 1) : bytes);
  }

  /** Encodes the next bytes. Returns fewer if the chunk would end within a group of base64. */
  private byte[] take(int length) {
    Piece first = pieces.peek();
    if (first != null && first.isWholeArray() && first.bytes().remaining() == length) {
      queuedBytes -= length;
      return pieces.remove().bytes().array();
    }
    ByteBuffer chunk = ByteBuffer.allocate(length);
    while (!pieces.isEmpty()) {
      Piece piece = pieces.element();
      ByteBuffer bytes = piece.bytes();
      if (!piece.asBase64() && bytes.remaining() <= chunk.remaining()) {
        chunk.put(pieces.remove().bytes());
        continue;
      }
      int room = piece.asBase64() ? chunk.remaining() / 4 * 3 : chunk.remaining();
      ByteBuffer part = bytes.slice(bytes.position(), Math.min(room, bytes.remaining()));
      bytes.position(bytes.position() + part.remaining());
      chunk.put(piece.asBase64() ? Base64.getEncoder().encode(part) : part);
      if (bytes.hasRemaining()) {
        break;
      }
      pieces.remove();
    }
    queuedBytes -= chunk.position();
    return chunk.hasRemaining() ? Arrays.copyOf(chunk.array(), chunk.position()) : chunk.array();
  }
}
