package io.replog.http.connection;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.ReferenceCountUtil;
import io.replog.config.HttpLimits;
import io.replog.http.metrics.ResponseMetrics;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Route;
import io.replog.http.route.RouteLookup;
import io.replog.http.settings.Timeouts;

/**
 * Passes each request to the end of the pipeline, where a test answers it. POST requests overlap.
 */
public final class PassingRouter implements Exchange.Router {
  private final ResponseWatch watch;

  PassingRouter() {
    this(
        new ResponseWatch(
            new ResponseMetrics(new SimpleMeterRegistry(), () -> 0), new EmbeddedChannel()));
  }

  PassingRouter(ResponseWatch watch) {
    this.watch = watch;
  }

  public static PipeliningHandler newHandler(HttpLimits limits, Channel channel) {
    return new PipeliningHandler(
        limits,
        Timeouts.DEFAULT.halfClosed(),
        new PassingRouter(),
        new ConnectionLimit(1, () -> 0).admit(channel));
  }

  @Override
  public ResponseWatch watch() {
    return watch;
  }

  @Override
  public boolean mayOverlap(HttpRequest request) {
    return request.method().equals(HttpMethod.POST);
  }

  @Override
  public Exchange route(HttpRequest request) {
    Route route = RouteLookup.of(request);
    if (!mayOverlap(request)) {
      return new FrameworkExchange(
          request, route, new ClientConnection(new EmbeddedChannel()), null);
    }
    return new Exchange(request) {
      @Override
      protected void receive(HttpObject part) {
        handler().context().fireChannelRead(ReferenceCountUtil.retain(part));
      }
    }.countedAs(route.label());
  }
}
