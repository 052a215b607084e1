package io.replog.client;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * A blocking TCP socket, each of whose waits ends at a time limit, an interrupt, or a {@link
 * #close} by any thread. One thread at a time reads and writes.
 */
final class TimedSocket implements ByteChannel {
  /** The JDK copies each read and write through a native buffer, which the thread then keeps. */
  private static final int MAX_TRANSFER_BYTES = 128 << 10;

  private final SocketChannel channel = SocketChannel.open();
  private final Runnable onClose;
  private final Alarm alarm;
  private volatile String lateText = "";
  private volatile @Nullable IOException cause;
  private volatile @Nullable FutureTask<InetAddress> lookup;
  private @Nullable Duration maxSilence;
  private boolean hasFailedWrite;

  /**
   * @param onClose may run several times, on any thread
   */
  TimedSocket(Runnable onClose) throws IOException {
    this.onClose = onClose;
    this.alarm = new Alarm(() -> abort(new SocketTimeoutException(lateText)));
  }

  /** Connects to the first address of a host. */
  void connect(String host, int port) throws IOException {
    // nothing ends a lookup of the system, and it would pin a virtual thread
    var address = new FutureTask<>(() -> InetAddress.getByName(host));
    lookup = address;
    try {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      Thread.ofPlatform().daemon().name("replog-lookup").start(address);
      channel.connect(new InetSocketAddress(address.get(), port));
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw interrupted();
    } catch (CancellationException e) {
      throw explain(new ClosedChannelException());
    } catch (ClosedChannelException e) {
      throw explain(e);
    }
  }

  /**
   * Closes the socket after a time, in place of an earlier limit.
   *
   * @param time null for no limit
   * @param text the message of the {@link SocketTimeoutException}
   * @return false if the socket is closed
   */
  boolean limit(@Nullable Duration time, String text) {
    maxSilence = null;
    lateText = text;
    return alarm.set(time);
  }

  /** Like {@link #limit}, for each read. The time between two reads does not count. */
  void limitSilence(Duration time, String text) {
    var _ = limit(null, text);
    maxSilence = time;
  }

  /** Makes reads return 0 instead of waiting, or lets them wait again. */
  void setBlocking(boolean blocks) throws IOException {
    channel.configureBlocking(blocks);
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int end = target.limit();
    if (maxSilence != null) {
      var _ = alarm.set(maxSilence);
    }
    try {
      return channel.read(shortened(target));
    } catch (ClosedChannelException e) {
      throw explain(e);
    } finally {
      target.limit(end);
      if (maxSilence != null) {
        var _ = alarm.set(null);
      }
    }
  }

  /**
   * Discards the bytes if the peer has closed the connection. It may have sent a refusal before,
   * which TLS would not read after an exception. If it has sent none, the next read fails.
   */
  @Override
  public int write(ByteBuffer source) throws IOException {
    int end = source.limit();
    try {
      return channel.write(shortened(source));
    } catch (ClosedChannelException e) {
      throw explain(e);
    } catch (IOException closedByPeer) {
      hasFailedWrite = true;
      int count = source.remaining();
      source.position(source.limit());
      return count;
    } finally {
      source.limit(end);
    }
  }

  boolean hasFailedWrite() {
    return hasFailedWrite;
  }

  @Override
  public boolean isOpen() {
    return channel.isOpen();
  }

  /** Closes the socket, and lets a wait fail with this exception. */
  void abort(IOException why) {
    cause = why;
    close();
  }

  @Override
  public void close() {
    alarm.cancel();
    try {
      channel.close();
    } catch (IOException e) {
      // the socket is closed nevertheless
    }
    FutureTask<InetAddress> address = lookup;
    if (address != null) {
      address.cancel(false);
    }
    onClose.run();
  }

  static InterruptedIOException interrupted() {
    return new InterruptedIOException("interrupted");
  }

  private IOException explain(ClosedChannelException e) {
    IOException why = cause;
    return e instanceof ClosedByInterruptException ? interrupted() : why == null ? e : why;
  }

  private static ByteBuffer shortened(ByteBuffer buffer) {
    return buffer.limit(buffer.position() + Math.min(buffer.remaining(), MAX_TRANSFER_BYTES));
  }
}
