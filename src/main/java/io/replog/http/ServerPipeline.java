package io.replog.http;

import io.micronaut.context.BeanProvider;
import io.micronaut.context.annotation.Requires;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import io.micronaut.http.netty.channel.ChannelPipelineCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.http.server.netty.configuration.NettyHttpServerConfiguration;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.replog.config.HttpLimits;
import io.replog.http.access.AccessSettings;
import io.replog.http.access.TokenRevocation;
import io.replog.http.append.DirectAppends;
import io.replog.http.connection.AcceptThrottle;
import io.replog.http.connection.BodyCoalescer;
import io.replog.http.connection.Exchange;
import io.replog.http.connection.HeaderLimit;
import io.replog.http.connection.InputCompactor;
import io.replog.http.connection.LingeringClose;
import io.replog.http.connection.OutputLimit;
import io.replog.http.connection.PipeliningHandler;
import io.replog.http.connection.SocketBuffers;
import io.replog.http.connection.TlsDetector;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryLimit;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.settings.HttpSettings;
import io.replog.http.tenant.ConnectionLimit;
import io.replog.http.tenant.FairQueueHandler;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import io.replog.http.tenant.Tenant;
import io.replog.http.tenant.TimeSlice;
import io.replog.trust.Tokens;
import jakarta.inject.Singleton;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds this server's Netty handlers to each connection: {@link FairQueueHandler}, TLS, and {@link
 * PipeliningHandler} in front of the framework (Micronaut), which calls this class for each new
 * connection. Assigns each connection to its {@link Tenant}.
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

  private static final long TENANT_CHECK_INTERVAL_NANOS = 1_000_000_000;

  private final HttpLimits limits;
  private final @Nullable AccessSettings access;
  private final AllowedHosts hosts;
  private final NettyHttpServerConfiguration server;
  private final BeanProvider<DirectAppends> directAppends;
  private final BeanProvider<TokenRevocation> revocation;
  private final MemoryLimit heldRequests = new MemoryLimit(Runtime.getRuntime().maxMemory() / 16);
  private final MemoryLimit begunRequests = new MemoryLimit(Runtime.getRuntime().maxMemory() / 16);
  private final MemoryLimit output = new MemoryLimit(Runtime.getRuntime().maxMemory() / 3);
  private final Map<EventLoop, Map<SliceOwner, TimeSlice>> slices = new ConcurrentHashMap<>();
  private final SocketBuffers socketBuffers = new SocketBuffers();
  private final ConnectionLimit connections;

  ServerPipeline(
      HttpSettings settings,
      NettyHttpServerConfiguration server,
      @Nullable AccessSettings access,
      BeanProvider<DirectAppends> directAppends,
      BeanProvider<TokenRevocation> revocation) {
    this.revocation = revocation;
    this.access = access;
    this.limits = settings.limits();
    this.connections = new ConnectionLimit(limits.connections());
    this.hosts = settings.hosts();
    this.server = server;
    this.directAppends = directAppends;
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

  /**
   * Connections without a token get slices of their own if their address is known. In a shared
   * slice, a probe would wait for every address of a flood at each step of its handshake.
   */
  private record SliceOwner(Tenant tenant, boolean isPreferred) {
    static SliceOwner of(Tenant tenant, Source source) {
      return new SliceOwner(tenant, tenant instanceof Tenant.Unauthenticated && source.isKnown());
    }
  }

  private final class Customizer implements NettyServerCustomizer {
    private final @Nullable Channel channel;

    Customizer(@Nullable Channel channel) {
      this.channel = channel;
    }

    @Override
    public NettyServerCustomizer specializeForChannel(Channel of, ChannelRole role) {
      if (role == ChannelRole.LISTENER) {
        of.pipeline().addFirst(AcceptThrottle.of(limits, connections::sourceOf));
      }
      return new Customizer(of);
    }

    @Override
    public void onStreamPipelineBuilt() {
      if (channel == null) {
        return;
      }
      EventLoop loop = channel.eventLoop();
      Source source = connections.sourceOf(channel);
      Map<SliceOwner, TimeSlice> ofLoop = slices.computeIfAbsent(loop, _ -> new HashMap<>());
      FairQueueHandler queue =
          new FairQueueHandler(
              tenant ->
                  ofLoop.computeIfAbsent(SliceOwner.of(tenant, source), _ -> new TimeSlice(loop)));
      ChannelPipeline pipeline = channel.pipeline();
      if (access != null) {
        pipeline.addFirst(new TlsDetector(access.tls(), access.tlsRequired()));
      }
      String codec = ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC;
      HeaderLimit headers = new HeaderLimit(source);
      pipeline.replace(codec, codec, httpCodec(headers));
      TenantClassifier requests = new TenantClassifier(queue);
      int maxLineBytes = Math.max(server.getMaxInitialLineLength(), server.getMaxHeaderSize());
      pipeline.addBefore(codec, "replog-compactor", new InputCompactor(maxLineBytes));
      pipeline.addBefore(codec, "replog-head-input", headers.inputCounter());
      pipeline
          .addFirst(
              new OutputLimit(output.newShare(queue::tenant)),
              queue,
              new FlushConsolidationHandler(MAX_PENDING_FLUSHES, true))
          .addAfter(
              codec,
              "replog-pipelining",
              new PipeliningHandler(
                  limits,
                  heldRequests.newShare(queue::tenant),
                  begunRequests.newShare(queue::tenant),
                  hosts,
                  directAppends.get(),
                  queue))
          .addAfter(
              "replog-pipelining",
              "replog-coalescer",
              new BodyCoalescer(() -> queue.tenant() instanceof Tenant.Nodes))
          .addAfter(codec, "replog-tenant", requests)
          .addAfter(codec, "replog-headers", headers);
      if (channel instanceof SocketChannel socket) {
        pipeline.addFirst(
            new LingeringClose(
                socket, limits.slowReaderTimeout(), queue, () -> requests.isUnfinished));
      }
      connections.admit(channel);
    }

    /**
     * Creates the same codec as the framework, plus a limit for the number of headers, and without
     * one for pipelined requests, which {@link PipeliningHandler} limits.
     */
    private HttpServerCodec httpCodec(HeaderLimit headers) {
      return new HttpServerCodec(
          new HttpDecoderConfig()
              .setMaxInitialLineLength(server.getMaxInitialLineLength())
              .setMaxHeaderSize(server.getMaxHeaderSize())
              .setMaxChunkSize(server.getMaxChunkSize())
              .setInitialBufferSize(server.getInitialBufferSize())
              .setHeadersFactory(headers)
              .setTrailersFactory(headers),
          Integer.MAX_VALUE);
    }
  }

  /**
   * Finds the tenant of a connection from its requests. Checks a valid token again once a second,
   * so that a revoked token loses its share. Charges a request that a node forwards to the tenant
   * of its client.
   */
  private final class TenantClassifier extends ChannelDuplexHandler {
    private final FairQueueHandler queue;
    private Tenant tenant = Tenant.Unauthenticated.NEW;
    private long checkedNanos;
    private long markedNanos = System.nanoTime();
    private int unanswered;
    private boolean hasChosenBuffers;

    /** True while a client's body arrives, and after a malformed request, whose end is unknown. */
    private boolean isUnfinished;

    /**
     * The last valid {@code Authorization}. A proxy sends several clients' tokens over one
     * connection.
     */
    private @Nullable String credentials;

    TenantClassifier(FairQueueHandler queue) {
      this.queue = queue;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof HttpRequest request
          && (tenant instanceof Tenant.Unauthenticated
              || hasOtherCredentials(request)
              || System.nanoTime() - checkedNanos > TENANT_CHECK_INTERVAL_NANOS)) {
        checkedNanos = System.nanoTime();
        tenant = tenantOf(request, context.channel());
        queue.assign(tenant);
        connections.assign(context.channel(), tenant);
      }
      if (!(message instanceof HttpRequest)
          && tenant instanceof Tenant.Nodes
          && System.nanoTime() - markedNanos > TENANT_CHECK_INTERVAL_NANOS) {
        markedNanos = System.nanoTime();
        connections.assign(context.channel(), tenant); // marks a replication stream as used
      }
      if (message instanceof HttpRequest request
          && tenant instanceof Tenant.Nodes
          && access != null) {
        String client = request.headers().get(Tenant.HEADER);
        queue.assign(client == null ? tenant : new Tenant.Client(client));
      }
      if (message instanceof HttpRequest && !hasChosenBuffers) {
        chooseSocketBuffers(context.channel());
      }
      isUnfinished =
          !(tenant instanceof Tenant.Nodes)
              && !(message instanceof LastHttpContent last && last.decoderResult().isSuccess());
      unanswered += message instanceof HttpRequest ? 1 : 0;
      context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      boolean endsResponse =
          message instanceof LastHttpContent
              && !(message instanceof HttpResponse response
                  && response.status().codeClass() == HttpStatusClass.INFORMATIONAL);
      unanswered -= endsResponse ? 1 : 0;
      if (endsResponse && tenant instanceof Tenant.Nodes) {
        // the node reuses the connection for other clients
        var _ = context.write(message, promise.unvoid()).addListener(_ -> queue.assign(tenant));
      } else {
        var _ = context.write(message, promise);
      }
    }

    private void chooseSocketBuffers(Channel channel) {
      Tenant charged = queue.tenant(); // a client, also if a node has forwarded its request
      if (charged instanceof Tenant.Nodes || !channel.isActive()) {
        return;
      }
      hasChosenBuffers = true;
      socketBuffers.assign(channel, charged);
    }

    private boolean hasOtherCredentials(HttpRequest request) {
      return credentials != null
          && !credentials.equals(request.headers().get(HttpHeaderNames.AUTHORIZATION));
    }

    private Tenant tenantOf(HttpRequest request, Channel channel) {
      // nodes without certificates differ from clients only by their replication stream
      boolean isNode =
          access == null
              ? Exchange.opensReplicationStream(request)
              : new ClientConnection(channel).isNode();
      if (isNode) { // tracked here, because a rejected request never reaches the authentication
        return access == null || revocation.get().trackNode(channel)
            ? new Tenant.Nodes()
            : Tenant.Unauthenticated.ANONYMOUS;
      }
      if (access == null || access.tokens() == null) {
        return new Tenant.Client("");
      }
      String given = request.headers().get(HttpHeaderNames.AUTHORIZATION);
      Tokens.Holder holder = access.holder(given);
      if (holder == null && unanswered > 0) {
        // a pipelined request without a token must not free the earlier ones from their quotas
        holder = access.holder(credentials);
      } else {
        credentials = holder == null ? null : given;
        revocation.get().trackClient(channel, credentials);
      }
      return holder == null ? Tenant.Unauthenticated.ANONYMOUS : new Tenant.Client(holder.name());
    }
  }
}
