package io.replog.replication.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.replog.replication.PeerHello;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessageCodec;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one link. It starts with the hello.
 *
 * <p>The queue holds messages, not bytes. The event loop encodes them when it writes them, many
 * messages into one buffer, so the sending threads do not spend time on encoding. Frames are copied
 * once, as the socket would do otherwise.
 *
 * <p>{@link #add}, {@link #messages} and {@link #bytes} may be called from any thread, all other
 * methods only on the event loop. {@link HttpLink} limits the size of the queue.
 */
final class Outbox {
  /**
   * Size of a piece in bytes. Long frames are split into many pieces, so that little more is copied
   * than the socket accepts.
   */
  static final int PIECE_BYTES = 64 << 10;

  private final Queue<PeerMessage> messages = new ConcurrentLinkedQueue<>();
  private final AtomicLong bytes = new AtomicLong(PeerHello.BYTES);

  /** The frames (at first the hello) that are partly written. */
  private @Nullable ByteBuffer partial = PeerHello.bytes();

  private int partialPosition;

  private volatile long longest;
  private final AtomicInteger messageCount = new AtomicInteger();

  /**
   * Adds a message to the end of the queue.
   *
   * @throws IllegalArgumentException if the message exceeds the maximum length
   */
  void add(PeerMessage message) {
    int size = PeerMessageCodec.headBytes(message) + PeerMessageCodec.frames(message).remaining();
    synchronized (this) {
      longest = bytes.get() == 0 ? size : Math.max(longest, size);
      bytes.addAndGet(size);
      messageCount.incrementAndGet();
      messages.add(message);
    }
  }

  /** Size in bytes of the longest message since the queue was last empty. */
  long longest() {
    return longest;
  }

  /** Number of queued messages that are not encoded yet. */
  int messages() {
    return messageCount.get();
  }

  /** Number of queued bytes. */
  long bytes() {
    return bytes.get();
  }

  /**
   * Returns the next piece of the stream, null if the queue is empty. Its bytes count as queued
   * until the caller reports them with {@link #written}.
   *
   * @param before number of free bytes before the reader index
   * @param after number of writable bytes at the end
   */
  @Nullable ByteBuf next(ByteBufAllocator allocator, int before, int after) {
    PeerMessage first = partial == null ? messages.peek() : null;
    if (partial == null && first == null) {
      return null;
    }
    int minimum = first == null ? 1 : PeerMessageCodec.headBytes(first);
    int room = (int) Math.max(minimum, Math.min(bytes.get(), PIECE_BYTES));
    ByteBuf piece = allocator.ioBuffer(before + room + after);
    ByteBuffer out = piece.internalNioBuffer(before, room);
    int start = out.position();
    fill(out);
    return piece.setIndex(before, before + out.position() - start);
  }

  private void fill(ByteBuffer out) {
    while (out.hasRemaining()) {
      if (partial != null) {
        copy(partial, out);
        continue;
      }
      PeerMessage message = messages.peek();
      if (message == null) {
        return;
      }
      int head = PeerMessageCodec.headBytes(message);
      if (head > out.remaining()) {
        return;
      }
      messages.remove();
      messageCount.decrementAndGet();
      PeerMessageCodec.encodeHead(message, head, out);
      ByteBuffer frames = PeerMessageCodec.frames(message);
      if (frames.hasRemaining()) {
        partial = frames;
        partialPosition = frames.position();
      }
    }
  }

  private void copy(ByteBuffer from, ByteBuffer out) {
    int count = Math.min(from.limit() - partialPosition, out.remaining());
    out.put(out.position(), from, partialPosition, count);
    out.position(out.position() + count);
    partialPosition += count;
    if (partialPosition == from.limit()) {
      partial = null;
      partialPosition = 0;
    }
  }

  /** Reports that the channel has taken a piece. */
  void written(int count) {
    bytes.addAndGet(-count);
  }

  /** Drops all queued messages. */
  void clear() {
    messages.clear();
    partial = null;
  }
}
