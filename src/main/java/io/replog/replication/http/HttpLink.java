package io.replog.replication.http;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.EventLoop;
import io.replog.replication.MalformedMessageException;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessageDecoder;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Common code of both ends of a stream.
 *
 * <p>Messages that threads send shortly after each other are written together, by one task on the
 * event loop. The handler is called on the event loop, which also serves other connections, so it
 * must not block.
 *
 * <p>A link ends once, for the first reason that occurs. It then writes the queued bytes that the
 * socket accepts immediately, closes the connection and calls the handler. The link also ends if
 * the peer does not read and the queue exceeds its limit.
 */
abstract sealed class HttpLink implements PeerLink permits ClientLink, ServerLink {
  private static final Logger LOG = LoggerFactory.getLogger(HttpLink.class);

  /** Media type of the stream without parameters. */
  static final String MEDIA_TYPE = "application/vnd.replog.stream";

  /** A short message takes several times its encoded length on the heap while it is queued. */
  static final int MAX_QUEUED_MESSAGES = 32_768;

  final EventLoop loop;
  final Outbox outbox = new Outbox();

  private final long queueLimitBytes;
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private final AtomicBoolean ended = new AtomicBoolean();
  private final PeerMessageDecoder decoder;
  private volatile @Nullable Channel channel;
  private volatile @Nullable String peerVersion;

  // only accessed on the event loop
  private @Nullable PeerLinkHandler handler;
  private @Nullable String endedBecause;
  private @Nullable Future<?> deadline;

  /**
   * @param queueLimitBytes the link ends if more bytes than this are queued. The longest queued
   *     message is not counted, so that a single long message never ends the link.
   */
  HttpLink(EventLoop loop, long queueLimitBytes) {
    this.loop = loop;
    this.queueLimitBytes = queueLimitBytes;
    this.decoder =
        new PeerMessageDecoder(
            new PeerMessageDecoder.Sink() {
              @Override
              public void helloReceived() {
                HttpLink.this.onHello();
              }

              @Override
              public void receiving(boolean isKeptChunk) {
                PeerLinkHandler now = handler;
                if (now != null && !ended.get()) {
                  now.receiving(isKeptChunk);
                }
              }

              @Override
              public void received(PeerMessage message) {
                PeerLinkHandler now = handler;
                if (now != null && !ended.get()) {
                  now.received(message);
                }
              }
            });
  }

  /** Writes queued bytes as long as the channel is writable. Called on the event loop. */
  abstract void drain();

  /** Called on the event loop when the peer's hello has arrived. */
  abstract void onHello();

  /** Called on the event loop when the link ends, before the connection is closed. */
  abstract void onEnd();

  /**
   * Runs an action after a time, unless {@link #cancelDeadline} is called before or the link ends.
   * Must be called on the event loop.
   */
  final void deadline(Duration within, Runnable late) {
    deadline = loop.schedule(late, within.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Cancels the deadline. Must be called on the event loop. */
  final void cancelDeadline() {
    Future<?> now = deadline;
    if (now != null) {
      now.cancel(false);
      deadline = null;
    }
  }

  /** Sets the channel of the connection. */
  final void setChannel(Channel connection) {
    channel = connection;
  }

  /** The channel of the connection, null before it is established. */
  final @Nullable Channel channel() {
    return channel;
  }

  /** Sets the handler. Must be called on the event loop before the first message arrives. */
  final void setHandler(PeerLinkHandler called) {
    handler = called;
    String why = endedBecause;
    if (why != null) {
      called.closed(why);
    }
  }

  /** Must be called with the peer's headers, before the first message arrives. */
  final void setPeerVersion(String version) {
    peerVersion = version;
  }

  @Override
  public final String peerVersion() {
    return requireNonNull(peerVersion);
  }

  final boolean ended() {
    return ended.get();
  }

  @Override
  public final void send(PeerMessage message) {
    if (ended.get()) {
      return;
    }
    long queued = queuedBytes();
    if (queued - outbox.longest() > queueLimitBytes || outbox.messages() > MAX_QUEUED_MESSAGES) {
      end(
          "the peer does not read: %d bytes are queued, the limit is %d bytes or %d messages"
              .formatted(queued, queueLimitBytes, MAX_QUEUED_MESSAGES));
      return;
    }
    outbox.add(message);
    if (drainScheduled.compareAndSet(false, true)) {
      run(
          () -> {
            drainScheduled.set(false);
            drain();
          });
    }
  }

  @Override
  public final long queuedBytes() {
    if (ended.get()) {
      return 0;
    }
    Channel now = channel;
    ChannelOutboundBuffer socket = now == null ? null : now.unsafe().outboundBuffer();
    return outbox.bytes() + (socket == null ? 0 : socket.totalPendingWriteBytes());
  }

  @Override
  public final void close() {
    end("closed by this node");
  }

  /** Ends the link if it has not ended yet. May be called from any thread. */
  final void end(String why) {
    if (ended.compareAndSet(false, true)) {
      run(() -> finish(why));
    }
  }

  private void finish(String why) {
    drain();
    outbox.clear();
    cancelDeadline();
    onEnd();
    Channel now = channel;
    if (now != null) {
      // Micronaut joins short pieces of a response in a task of its own, and flushes still later.
      run(
          () -> {
            var _ = now.flush().close();
          });
    }
    endedBecause = why;
    PeerLinkHandler notified = handler;
    if (notified != null) {
      notified.closed(why);
    }
  }

  /**
   * Decodes a piece of the peer's stream. Must be called on the event loop. The caller releases the
   * buffer.
   */
  final void received(ByteBuf piece) {
    if (ended.get()) {
      return;
    }
    try {
      decoder.feed(piece.nioBuffer());
    } catch (MalformedMessageException e) {
      end(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      LOG.error("cannot handle a message from a peer, closing the link", e);
      end("cannot handle a message: " + e);
    }
  }

  /** Runs a task on the event loop, or on this thread if the event loop has stopped. */
  private void run(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException stopped) {
      task.run();
    }
  }
}
