package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.config.HttpLimits;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the timeouts of connections on a simulated clock. */
public class ConnectionTimeoutsTest {
  private static final Duration LIMIT = Duration.ofSeconds(8);
  private static final String STREAM = "application/vnd.replog.stream;version=1";

  private final EmbeddedChannel channel = new EmbeddedChannel();

  @BeforeEach
  void watch() {
    channel.freezeTime();
    channel
        .pipeline()
        .addLast(PassingRouter.newHandler(new HttpLimits(1, 1, LIMIT, LIMIT, LIMIT), channel));
  }

  @AfterEach
  void end() {
    channel.finishAndReleaseAll();
  }

  @Test
  void idleConnectionIsClosed() {
    pass(LIMIT.dividedBy(2));
    assertThat(channel.isOpen()).isTrue();
    pass(LIMIT);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void connectionWithAPendingResponseIsNotIdle() {
    channel.writeInbound(post("/messages", "application/json"));

    channel.writeInbound(LastHttpContent.EMPTY_LAST_CONTENT);
    pass(LIMIT.multipliedBy(5));
    assertThat(channel.isOpen()).as("while its response is pending").isTrue();

    channel.writeOutbound(answer(HttpResponseStatus.CREATED));
    pass(LIMIT.multipliedBy(2));
    assertThat(channel.isOpen()).as("after its response").isFalse();
  }

  @Test
  void replicationStreamHasNoBodyTimeout() {
    channel.writeInbound(post("/replicate", STREAM));
    channel.writeOutbound(accepted(STREAM));
    pass(LIMIT.multipliedBy(5));
    assertThat(channel.isOpen()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "POST, /messages, application/vnd.replog.stream;version=1",
    "POST, /replicate, application/json",
  })
  void otherBodiesTimeOut(String method, String uri, String type) {
    channel.writeInbound(request(HttpMethod.valueOf(method), uri, type));
    pass(LIMIT.multipliedBy(2));
    assertThat(channel.isOpen()).isFalse();
    FullHttpResponse late = channel.readOutbound();
    assertThat(late.status()).isEqualTo(HttpResponseStatus.REQUEST_TIMEOUT);
    late.release();
  }

  @Test
  void slowBodyTimesOutDespiteProgress() {
    channel.writeInbound(post("/messages", "application/json"));
    for (int i = 0; i < 8 && channel.isOpen(); i++) {
      channel.writeInbound(new DefaultHttpContent(Unpooled.buffer().writeByte('x')));
      pass(LIMIT.dividedBy(4));
    }
    assertThat(channel.isOpen()).isFalse();
  }

  /** The node has checked the token at the head, and the token may be removed by now. */
  @Test
  void responsesToEarlierRequestsDoNotProlongABody() {
    for (int i = 0; i < 3; i++) {
      channel.writeInbound(post("/", "application/json"), LastHttpContent.EMPTY_LAST_CONTENT);
    }
    channel.writeInbound(post("/trim", "application/json"));
    for (int i = 0; i < 3; i++) {
      assertThat(channel.isOpen()).isTrue();
      channel.writeOutbound(answer(HttpResponseStatus.CREATED));
      pass(LIMIT.dividedBy(2));
    }
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void rejectedStreamTimesOut() {
    channel.writeInbound(post("/replicate", STREAM));

    channel.writeOutbound(answer(HttpResponseStatus.MISDIRECTED_REQUEST));
    channel.releaseOutbound();
    pass(LIMIT.multipliedBy(2));
    assertThat(channel.isOpen()).isFalse();
    assertThat(channel.outboundMessages())
        .as("a second response")
        .noneMatch(FullHttpResponse.class::isInstance);
  }

  @Test
  void streamWithAResponseOfAnotherTypeTimesOut() {
    channel.writeInbound(post("/replicate", STREAM));
    channel.writeOutbound(accepted("application/json"));
    pass(LIMIT.multipliedBy(2));
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void responseToAnEarlierRequestDoesNotEndTheStream() {
    channel.writeInbound(post("/messages", "application/json"), LastHttpContent.EMPTY_LAST_CONTENT);
    channel.writeInbound(post("/replicate", STREAM));
    channel.writeOutbound(answer(HttpResponseStatus.CREATED));
    channel.writeOutbound(accepted(STREAM));
    pass(LIMIT.multipliedBy(5));
    assertThat(channel.isOpen()).isTrue();
  }

  @Test
  void aTimeoutResponseFollowsTheEarlierResponses() {
    channel.writeInbound(post("/messages", "application/json"), LastHttpContent.EMPTY_LAST_CONTENT);
    channel.writeInbound(post("/messages", "application/json"));
    pass(LIMIT.multipliedBy(2));
    assertThat(channel.<Object>readOutbound())
        .as("the client would take it for the first response")
        .isNull();

    channel.writeOutbound(answer(HttpResponseStatus.CREATED));
    assertThat(channel.<FullHttpResponse>readOutbound().status().code()).isEqualTo(201);
    assertThat(channel.<FullHttpResponse>readOutbound().status().code()).isEqualTo(408);
    assertThat(channel.isOpen()).isFalse();
  }

  private static DefaultHttpResponse accepted(String type) {
    DefaultHttpResponse response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, type);
    return response;
  }

  private static HttpRequest post(String uri, String type) {
    return request(HttpMethod.POST, uri, type);
  }

  private static HttpRequest request(HttpMethod method, String uri, String type) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, uri);
    request.headers().set(HttpHeaderNames.HOST, "localhost");
    request.headers().set(HttpHeaderNames.CONTENT_TYPE, type);
    return request;
  }

  private static DefaultFullHttpResponse answer(HttpResponseStatus status) {
    return new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.EMPTY_BUFFER);
  }

  /** Advances the clock, in steps shorter than the handler's timer. */
  private void pass(Duration time) {
    for (long ms = 0; ms < time.toMillis() && channel.isOpen(); ms += 500) {
      channel.advanceTimeBy(500, TimeUnit.MILLISECONDS);
      channel.runPendingTasks();
    }
  }
}
