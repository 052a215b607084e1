package io.replog.http.append;

import io.micronaut.http.MediaType;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.AsciiString;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.http.access.AccessSettings;
import io.replog.http.connection.Exchange;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.AppendDefaults;
import io.replog.http.settings.HttpSettings;
import io.replog.http.tenant.Tenant;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@code POST /messages} in its common form in front of the framework, whose routing costs
 * as much as the append itself. {@code PipeliningHandler} calls {@link #create} for each request.
 * {@link AppendController} answers every other form, with the same responses: other media types,
 * preferences, traced appends, long bodies, clients whose token is not valid, and all appends of a
 * node that is not the master.
 *
 * <p>While the node is overloaded, this class rejects most other forms too. A rejection by the
 * framework would cost nearly as much as an append: at twice its capacity, the node would spend its
 * time on rejections and delay the appends that it has accepted.
 */
@Singleton
public final class DirectAppends implements Exchange.Factory {
  private static final String PATH = "/messages";

  /** {@code POST /} appends too, but is answered here only while the node is overloaded. */
  private static final String SHORT_PATH = "/";

  /** The headers of the common form, each at most once. Any other may change the response. */
  private static final List<AsciiString> HEADERS =
      List.of(
          HttpHeaderNames.HOST,
          HttpHeaderNames.CONTENT_TYPE,
          HttpHeaderNames.CONTENT_LENGTH,
          HttpHeaderNames.USER_AGENT,
          HttpHeaderNames.ACCEPT,
          HttpHeaderNames.ACCEPT_ENCODING,
          HttpHeaderNames.AUTHORIZATION,
          HttpHeaderNames.CONNECTION,
          AsciiString.cached(AppendHeaders.IDEMPOTENCY_KEY));

  private final Node node;
  private final AppendScheduler scheduler;
  private final AppendDefaults defaults;
  private final AppendMetrics metrics;
  private final @Nullable AccessSettings access;

  DirectAppends(
      Node node,
      AppendScheduler scheduler,
      HttpSettings settings,
      AppendMetrics metrics,
      @Nullable AccessSettings access) {
    this.node = node;
    this.scheduler = scheduler;
    this.defaults = settings.appendDefaults();
    this.metrics = metrics;
    this.access = access;
  }

  @Override
  public @Nullable Exchange create(HttpRequest request, Channel channel, boolean frameworkIdle) {
    if (HttpMethod.POST.equals(request.method()) && node.role() == NodeRole.STANDBY) {
      // each forwarded append uses a connection to the master
      return Exchange.LONG_RESPONSE;
    }
    HttpHeaders headers = request.headers();
    String uri = request.uri();
    if (!HttpMethod.POST.equals(request.method())
        || !(uri.equals(PATH)
            || uri.equals(SHORT_PATH)
            || uri.startsWith(PATH + "?")
            || uri.startsWith(SHORT_PATH + "?"))
        || request.decoderResult().isFailure()
        || !request.protocolVersion().equals(HttpVersion.HTTP_1_1)
        || !HttpUtil.isKeepAlive(request)
        || headers.contains(HttpHeaderNames.EXPECT)
        || headers.contains(HttpHeaderNames.TRANSFER_ENCODING)) {
      return null;
    }
    long length = HttpUtil.getContentLength(request, 0L);
    ClientConnection client = new ClientConnection(channel);
    Refusal.Overloaded refusal =
        node.overloaded(client.tenant() instanceof Tenant.Client(String token) ? token : null);
    if (refusal != null && !client.isAnonymous()) {
      return length > RequestBody.MAX_BYTES ? null : new Rejection(refusal);
    }
    boolean isDirect =
        frameworkIdle
            && uri.equals(PATH)
            && length <= RequestBody.MAX_UNCOUNTED_BYTES
            && MediaType.APPLICATION_JSON.equals(headers.get(HttpHeaderNames.CONTENT_TYPE))
            && hasOnlyCommonHeaders(headers)
            // only the framework's requests count their heads toward a memory limit
            && headers.get(AppendHeaders.IDEMPOTENCY_KEY, "").length()
                <= AppendHeaders.MAX_KEY_BYTES
            && node.role() == NodeRole.MASTER;
    Tenant tenant = isDirect ? appendingTenant(headers, channel) : null;
    return tenant == null
        ? null
        : new Append(new ClientConnection(channel, tenant), headers, (int) length);
  }

  private static boolean hasOnlyCommonHeaders(HttpHeaders headers) {
    int common = 0;
    for (AsciiString name : HEADERS) {
      common += headers.contains(name) ? 1 : 0;
    }
    return common == headers.size();
  }

  /** Returns null if the sender is a node or may not append. */
  private @Nullable Tenant appendingTenant(HttpHeaders headers, Channel channel) {
    if (access == null) {
      return new Tenant.Client("");
    }
    return new ClientConnection(channel).isNode()
        ? null
        : access.appendingTenant(headers.get(HttpHeaderNames.AUTHORIZATION));
  }

  /** An append that the node rejects without parsing it. */
  private final class Rejection extends Exchange {
    private final Refusal.Overloaded refusal;
    private final long began = System.nanoTime();

    Rejection(Refusal.Overloaded refusal) {
      this.refusal = refusal;
    }

    @Override
    protected void answer(EventLoop loop, Runnable onResponse) {
      metrics.recordShed(System.nanoTime() - began);
      respond(Problem.overloaded(refusal.limit()).response());
      onResponse.run();
    }
  }

  /** An append that waits for its write concern. */
  private final class Append extends Exchange {
    private static final byte[] EMPTY = {};

    private final ClientConnection connection;
    private List<String> keys;
    private byte[] body;
    private int received;
    private @Nullable Cancellable waiting;
    private boolean cancelled;

    Append(ClientConnection connection, HttpHeaders headers, int length) {
      this.connection = connection;
      this.keys = headers.getAll(AppendHeaders.IDEMPOTENCY_KEY);
      this.body = new byte[length];
    }

    @Override
    protected void receive(ByteBuf part) {
      int count = part.readableBytes();
      part.readBytes(body, received, count);
      received += count;
    }

    @Override
    protected void answer(EventLoop loop, Runnable onResponse) {
      AppendRequest append;
      try {
        String key = AppendHeaders.key(keys);
        append =
            AppendBodyReader.read(body, AppendFormat.OBJECT, QueryParameters.NONE)
                .request(defaults, key);
      } catch (ProblemException invalid) {
        respond(invalid.problem().response());
        onResponse.run();
        return;
      } finally {
        // the exchange may wait long, for copies or for earlier responses
        body = EMPTY;
        keys = List.of();
      }
      int count = append.payloads().size();
      long size = append.size();
      long began = System.nanoTime();
      waiting =
          scheduler.append(
              append,
              outcome -> {
                long took = System.nanoTime() - began;
                // a client can make thousands of appends time out in the same millisecond
                Executor writer =
                    outcome instanceof AppendOutcome.Appended appended && !appended.satisfied()
                        ? connection::executeInTurn
                        : loop;
                writer.execute(
                    () -> {
                      metrics.recordResponse(count, size, outcome, cancelled, took);
                      if (!cancelled) {
                        respond(OutcomeMapper.response(outcome));
                        onResponse.run();
                      }
                    });
              },
              connection);
    }

    @Override
    protected void cancel() {
      cancelled = true;
      if (waiting != null) {
        waiting.close();
      }
    }
  }
}
