package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AcceptThrottleTest {
  private static final int CLIENTS = 100;

  private final EventLoopGroup accepting = loop();
  private final EventLoopGroup serving = loop();
  private final Semaphore stall = new Semaphore(0);
  private final AtomicInteger accepted = new AtomicInteger();
  private final CountDownLatch served = new CountDownLatch(CLIENTS);

  @AfterEach
  void stop() {
    stall.release();
    serving.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    accepting.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }

  @Test
  void connectionsWaitInTheBacklogUntilAStalledLoopRunsAgain() throws Exception {
    Channel listener = listen();
    serving.execute(stall::acquireUninterruptibly);
    for (int i = 0; i < CLIENTS; i++) {
      try (Socket client = new Socket()) {
        client.connect(listener.localAddress());
      }
      accepting.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).sync(); // the listener has its turn
    }

    assertThat(accepted).hasValueBetween(16, 31);
    stall.release();
    served.await();
    assertThat(accepted).hasValue(CLIENTS);
  }

  private Channel listen() throws InterruptedException {
    var counter =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object connection) {
            accepted.incrementAndGet();
            context.fireChannelRead(connection);
          }
        };
    var server =
        new ChannelInitializer<Channel>() {
          @Override
          protected void initChannel(Channel connection) {
            served.countDown();
          }
        };
    Channel listener =
        new ServerBootstrap()
            .group(accepting, serving)
            .channel(NioServerSocketChannel.class)
            .handler(new AcceptThrottle())
            .childHandler(server)
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();
    accepting.submit(() -> listener.pipeline().addFirst(counter)).sync();
    return listener;
  }

  private static EventLoopGroup loop() {
    return new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  }
}
