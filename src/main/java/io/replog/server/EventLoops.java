package io.replog.server;

import io.micronaut.context.ApplicationContext;
import io.micronaut.inject.qualifiers.Qualifiers;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The Netty event loops of this process: one for the node and its replication streams, and half as
 * many for HTTP as there are processors. If that is only one, HTTP uses the node's loop: it can
 * then handle a request and answer it without waking another thread, which would cost more than the
 * work itself.
 */
final class EventLoops implements AutoCloseable {
  private static final String HTTP = "http";

  private final EventLoopGroup node;
  private final EventLoopGroup http;

  /**
   * @param processors number of processors that this process may use
   */
  EventLoops(int processors) {
    int loops = processors / 2;
    node = group("node", 1);
    http = loops < 2 ? node : group(HTTP, loops);
  }

  /**
   * Selects Netty's pooled allocator. Must run before Netty's first use. With the default
   * (adaptive) allocator one waiting buffer keeps its whole chunk, so 245 slow readers kept 167
   * MiB.
   */
  static void configureBuffers() {
    System.setProperty("io.netty.allocator.type", "pooled");
    System.setProperty("io.netty.allocator.maxOrder", "8"); // 2^8 pages of 8 KiB
  }

  private static EventLoopGroup group(String name, int threads) {
    return new MultiThreadIoEventLoopGroup(
        threads, new DefaultThreadFactory(name, true), NioIoHandler.newFactory());
  }

  /** The loop that runs the node's turns and its outgoing streams. */
  EventLoop node() {
    return node.next();
  }

  /** Micronaut properties that make the HTTP server use these loops. */
  Map<String, Object> properties() {
    return Map.of(
        "micronaut.server.netty.worker.event-loop-group",
        HTTP,
        // a loop accepts 16 connections in a turn, so a crowd of new clients waits in the backlog
        "micronaut.server.netty.parent.event-loop-group",
        HTTP,
        // Micronaut's own loop serves its client
        "micronaut.netty.event-loops.default.num-threads",
        1);
  }

  /**
   * Registers the HTTP loops in a context that is not started yet. This object still closes them.
   */
  void registerIn(ApplicationContext context) {
    context.registerSingleton(EventLoopGroup.class, http, Qualifiers.byName(HTTP), false);
  }

  /** Shuts the loops down within a second. Does not wait for that. */
  @Override
  public void close() {
    var _ = http.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    var _ = node.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
