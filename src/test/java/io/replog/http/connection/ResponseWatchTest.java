package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.replog.config.HttpLimits;
import io.replog.http.metrics.ResponseMetrics;
import io.replog.observability.Meters;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResponseWatchTest {
  @ParameterizedTest
  @CsvSource({"false, 1", "true, 0"})
  void aResponseCountsAsBrokenOffUnlessItsClientHasEndedTls(boolean hasEndedTls, double aborted) {
    var registry = new SimpleMeterRegistry();
    var channel =
        new EmbeddedChannel(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void close(ChannelHandlerContext context, ChannelPromise promise) {
                // like TLS, which keeps the channel open until it has sent its own close_notify
              }
            });
    var watch = new ResponseWatch(new ResponseMetrics(registry, () -> 0), channel);
    var handler =
        new PipeliningHandler(
            HttpLimits.DEFAULT,
            Duration.ofHours(1),
            new PassingRouter(watch),
            new ConnectionLimit(1, () -> 0).admit(channel));
    channel.pipeline().addLast(handler);
    var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/messages");
    request.headers().set("Host", "localhost");
    channel.writeInbound(request);
    var head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    HttpUtil.setTransferEncodingChunked(head, true);
    channel.writeOutbound(head);

    if (hasEndedTls) {
      channel.pipeline().fireUserEventTriggered(SslCloseCompletionEvent.SUCCESS);
    }
    handler.cutOff();

    assertThat(registry.get(Meters.HTTP_ABORTED).tag(Meters.ROUTE, "append").counter().count())
        .isEqualTo(aborted);
    channel.releaseInbound();
  }
}
