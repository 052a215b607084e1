package io.replog.replication;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits one direction of a stream into messages. The input arrives in pieces of any size; {@link
 * PeerMessageCodec} describes the format.
 *
 * <p>The decoder buffers at most one incomplete message. It decodes a message that is complete
 * within a piece without buffering it. Frames are copied once, into an array that belongs to the
 * message.
 *
 * <p>Not thread-safe. After an exception the decoder must not be used again.
 */
public final class PeerMessageDecoder {
  /** Receives the decoded messages. */
  public interface Sink {
    /** Called once, before the first message, after the peer has sent a valid hello. */
    void helloReceived();

    /** Called like {@link PeerLinkHandler#receiving}. */
    default void receiving(boolean isKeptChunk) {}

    /** Called for each message. */
    void received(PeerMessage message) throws MalformedMessageException;
  }

  /**
   * Initial buffer size for a message in bytes. A peer that sends only a large length field cannot
   * make the node allocate more than this. The buffer then grows with the received bytes, to at
   * most twice their size.
   */
  static final int INITIAL_BUFFER_BYTES = 8 << 10;

  private final Sink sink;
  private final ByteBuffer start = ByteBuffer.allocate(PeerHello.BYTES);
  private byte @Nullable [] body;
  private int length;
  private int filled;

  public PeerMessageDecoder(Sink sink) {
    this.sink = sink;
  }

  /**
   * Decodes a piece of the stream and passes all completed messages to the sink.
   *
   * @throws MalformedMessageException if the peer violates the protocol; the sink has received all
   *     messages before that
   */
  public void feed(ByteBuffer piece) throws MalformedMessageException {
    while (piece.hasRemaining()) {
      if (body != null) {
        append(body, piece);
      } else if (start.limit() == PeerHello.BYTES) {
        if (collect(piece)) {
          PeerHello.check(start);
          start.clear().limit(PeerMessageCodec.LENGTH_BYTES);
          sink.helloReceived();
        }
      } else if (collect(piece)) {
        length = start.getInt();
        start.rewind();
        begin(piece);
      }
    }
  }

  /** Size in bytes of the buffer for the incomplete message. */
  int bufferBytes() {
    return body == null ? 0 : body.length;
  }

  /**
   * Collects the bytes of the hello or of a length field. Returns true when they are complete and
   * can be read from {@code start}.
   */
  private boolean collect(ByteBuffer piece) {
    int taken = Math.min(start.remaining(), piece.remaining());
    start.put(start.position(), piece, piece.position(), taken);
    start.position(start.position() + taken);
    piece.position(piece.position() + taken);
    if (start.hasRemaining()) {
      return false;
    }
    start.rewind();
    return true;
  }

  private void begin(ByteBuffer piece) throws MalformedMessageException {
    if (length < 1 || length > PeerMessageCodec.MAX_BYTES) {
      throw new MalformedMessageException(
          "invalid message length %d: it must be 1 to %d"
              .formatted(Integer.toUnsignedLong(length), PeerMessageCodec.MAX_BYTES));
    }
    if (piece.remaining() >= length) {
      int end = piece.limit();
      piece.limit(piece.position() + length);
      PeerMessage message = PeerMessageCodec.decode(piece, false);
      piece.limit(end);
      sink.received(message);
    } else {
      body = new byte[Math.min(length, Math.max(INITIAL_BUFFER_BYTES, 2 * piece.remaining()))];
      filled = 0;
    }
  }

  private void append(byte[] to, ByteBuffer piece) throws MalformedMessageException {
    byte[] target = to;
    int taken = Math.min(length - filled, piece.remaining());
    if (filled + taken > target.length) {
      int grown = (int) Math.min(length, Math.max(2L * target.length, filled + taken));
      target = Arrays.copyOf(target, grown);
      body = target;
    }
    piece.get(target, filled, taken);
    filled += taken;
    if (filled == length) {
      body = null;
      sink.received(PeerMessageCodec.decode(ByteBuffer.wrap(target), true));
    } else if (filled % PeerLinkHandler.PROGRESS_BYTES < taken) {
      sink.receiving(target[0] == PeerMessageCodec.KEPT_CHUNK);
    }
  }
}
