package io.replog.http;

import io.micronaut.context.BeanProvider;
import io.micronaut.context.annotation.Requires;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import io.micronaut.http.netty.channel.ChannelPipelineCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.http.server.netty.configuration.NettyHttpServerConfiguration;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.replog.config.HeapShares;
import io.replog.http.access.AccessSettings;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.admin.ReadIndexEndpoint;
import io.replog.http.append.AppendEndpoint;
import io.replog.http.connection.AcceptThrottle;
import io.replog.http.connection.ConnectionDrain;
import io.replog.http.connection.ConnectionLimit;
import io.replog.http.connection.HeaderLimit;
import io.replog.http.connection.PipeliningHandler;
import io.replog.http.connection.TlsDetector;
import io.replog.http.metrics.ResponseMetrics;
import io.replog.http.request.RequestBody;
import io.replog.http.response.HeapUse;
import io.replog.http.settings.HttpSettings;
import io.replog.http.settings.Timeouts;
import io.replog.http.stream.StreamReads;
import jakarta.inject.Singleton;
import org.jspecify.annotations.Nullable;

/**
 * Adds this server's Netty handlers to each connection that the framework (Micronaut) accepts:
 * {@link TlsDetector} if the node has a certificate, and {@link PipeliningHandler}.
 */
@Singleton
@Requires(beans = HttpSettings.class)
public final class ServerPipeline
    implements BeanCreatedEventListener<NettyServerCustomizer.Registry> {
  /**
   * Number of pending flushes after which a connection is flushed at once. The flushes of one event
   * loop iteration are combined, so that pipelined responses share a system call.
   */
  private static final int MAX_PENDING_FLUSHES = 64;

  /** A client that does not read keeps this much output, and one chunk, outside the heap. */
  private static final WriteBufferWaterMark UNSENT_OUTPUT =
      new WriteBufferWaterMark(16 << 10, 32 << 10);

  private final HttpSettings settings;
  private final Timeouts timeouts;
  private final NettyHttpServerConfiguration server;
  private final @Nullable AccessSettings access;

  private final RequestAuthenticator authenticator;
  private final RequestBody bodies;
  private final BeanProvider<AppendEndpoint> appends;
  private final BeanProvider<StreamReads> reads;
  private final BeanProvider<ReadIndexEndpoint> confirmations;
  private final BeanProvider<ResponseMetrics> metrics;
  private final ConnectionLimit connections;
  private final ConnectionDrain drain;
  private final HeapUse heap;

  /**
   * @param appends needs the node, which does not exist yet
   */
  ServerPipeline(
      HttpSettings settings,
      Timeouts timeouts,
      NettyHttpServerConfiguration server,
      @Nullable AccessSettings access,
      RequestAuthenticator authenticator,
      RequestBody bodies,
      BeanProvider<AppendEndpoint> appends,
      BeanProvider<StreamReads> reads,
      BeanProvider<ReadIndexEndpoint> confirmations,
      BeanProvider<ResponseMetrics> metrics,
      ConnectionLimit connections,
      ConnectionDrain drain,
      HeapUse heap) {
    this.heap = heap;
    this.drain = drain;
    this.settings = settings;
    this.timeouts = timeouts;
    this.server = server;
    this.access = access;

    this.authenticator = authenticator;
    this.bodies = bodies;
    this.appends = appends;
    this.reads = reads;
    this.confirmations = confirmations;
    this.connections = connections;
    this.metrics = metrics;
  }

  @Override
  public NettyServerCustomizer.Registry onCreated(
      BeanCreatedEvent<NettyServerCustomizer.Registry> created) {
    NettyServerCustomizer.Registry registry = created.getBean();
    registry.register(new Customizer(null));
    return registry;
  }

  /** Returns the open connections of the server. */
  public ConnectionLimit connections() {
    return connections;
  }

  private void addHandlers(Channel channel) {
    channel
        .config()
        .setWriteBufferWaterMark(UNSENT_OUTPUT)
        .setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    ChannelPipeline pipeline = channel.pipeline();
    pipeline.addFirst(new FlushConsolidationHandler(MAX_PENDING_FLUSHES, true));
    if (access != null) {
      pipeline.addFirst(new TlsDetector(access.tls(), access.tlsRequired()));
    }
    String codec = ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC;
    pipeline.replace(codec, codec, httpCodec());
    var router =
        new RequestRouter(
            channel,
            settings.hosts(),
            authenticator,
            appends.get(),
            reads.get(),
            confirmations.get(),
            bodies,
            metrics.get());
    var handler =
        new PipeliningHandler(
            settings.limits(), timeouts.halfClosed(), router, connections.admit(channel));
    pipeline.addAfter(codec, "replog-pipelining", handler);
    drain.add(channel, handler);
    heap.add(HeapShares.CONNECTION_BYTES);
    channel.closeFuture().addListener(_ -> heap.remove(HeapShares.CONNECTION_BYTES));
  }

  /**
   * Creates the same codec as the framework, plus a limit for the number of headers, and without
   * one for pipelined requests, which {@link PipeliningHandler} limits.
   */
  private HttpServerCodec httpCodec() {
    HeaderLimit headers = new HeaderLimit();
    return new HttpServerCodec(
        new HttpDecoderConfig()
            .setMaxChunkSize(server.getMaxChunkSize())
            .setHeadersFactory(headers)
            .setTrailersFactory(headers),
        Integer.MAX_VALUE);
  }

  private final class Customizer implements NettyServerCustomizer {
    private final @Nullable Channel channel;

    Customizer(@Nullable Channel channel) {
      this.channel = channel;
    }

    @Override
    public NettyServerCustomizer specializeForChannel(Channel of, ChannelRole role) {
      if (role == ChannelRole.LISTENER) {
        of.pipeline().addFirst(new AcceptThrottle());
        connections.onListening(of);
        drain.onListening(of);
      }
      return new Customizer(of);
    }

    @Override
    public void onStreamPipelineBuilt() {
      if (channel != null) {
        addHandlers(channel);
      }
    }
  }
}
