package io.replog.http.connection;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryLimit.Share;
import io.replog.http.tenant.ConnectionLimit;
import io.replog.http.tenant.Tenant;
import java.util.concurrent.TimeUnit;

/**
 * Limits the output that the operating system has not taken yet, whichever route has produced the
 * output. Netty's water marks apply to each connection alone, so many clients that do not read
 * could exhaust the memory. The handler closes a client's connection whose output exceeds the
 * shared limit.
 *
 * <p>{@code ServerPipeline} adds the handler next to the socket. On the event loop only.
 */
public final class OutputLimit extends ChannelOutboundHandlerAdapter {
  /** Netty has no event for output that leaves after the flush. */
  private static final int RECHECK_MILLIS = 100;

  private final Share memory;
  private long reservedBytes;
  private boolean recheckScheduled;

  /** Creates the handler of one connection. The handler closes the share. */
  public OutputLimit(Share memory) {
    this.memory = memory;
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    context.flush();
    account(context);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    memory.close();
  }

  private void account(ChannelHandlerContext context) {
    ChannelOutboundBuffer output = context.channel().unsafe().outboundBuffer();
    long pendingBytes = output == null ? 0 : output.totalPendingWriteBytes();
    if (pendingBytes < reservedBytes) {
      memory.setUsed(pendingBytes);
    } else if (pendingBytes == 0
        || new ClientConnection(context.channel()).tenant() instanceof Tenant.Nodes) {
      return;
    } else if (!memory.tryReserve(pendingBytes - reservedBytes)) {
      ConnectionLimit.abort(context.channel());
      return;
    }
    reservedBytes = pendingBytes;
    if (pendingBytes > 0 && !recheckScheduled) {
      recheckScheduled = true;
      var _ =
          context
              .executor()
              .schedule(() -> recheck(context), RECHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void recheck(ChannelHandlerContext context) {
    recheckScheduled = false;
    account(context);
  }
}
