package io.replog.http.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.config.HttpLimits;
import io.replog.http.harness.Api;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which pipelined requests wait for the responses to earlier ones. */
@Timeout(60)
class PipeliningHandlerTest {
  private final Reads reads = new Reads();
  private final EmbeddedChannel channel = channel();

  /** Counts the reads from the connection. */
  private static final class Reads extends ChannelOutboundHandlerAdapter {
    private int count;

    @Override
    public void read(ChannelHandlerContext context) {
      count++;
    }
  }

  private EmbeddedChannel channel() {
    EmbeddedChannel made = new EmbeddedChannel();
    made.config().setAutoRead(false);
    made.pipeline().addLast(reads, PassingRouter.newHandler(HttpLimits.DEFAULT, made));
    return made;
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  private static HttpRequest head(HttpMethod method, String uri) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, uri);
    request.headers().set(HttpHeaderNames.HOST, "localhost");
    return request;
  }

  private void ask(HttpMethod method, String... uris) {
    for (String uri : uris) {
      channel.writeInbound(head(method, uri), LastHttpContent.EMPTY_LAST_CONTENT);
    }
  }

  private void answer() {
    answer(HttpResponseStatus.OK);
  }

  private void answer(HttpResponseStatus status) {
    channel.writeOutbound(
        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.EMPTY_BUFFER));
  }

  /** Returns the URIs of the requests that the handler has passed on since the last call. */
  private List<String> passedRequests() {
    channel.runPendingTasks();
    List<String> passed = new ArrayList<>();
    for (Object next = channel.readInbound(); next != null; next = channel.readInbound()) {
      if (next instanceof HttpRequest request) {
        passed.add(request.uri());
      }
    }
    return passed;
  }

  @Test
  void appendsBehindAppendsPassAtOnce() {
    ask(HttpMethod.POST, "1", "2", "3");
    assertThat(passedRequests()).containsExactly("1", "2", "3");
  }

  /** Otherwise thousands of pipelined requests would stop the node's heartbeats for seconds. */
  @Test
  void theEventLoopCanServeOthersBetweenPipelinedRequests() {
    var passed = new ArrayList<String>();
    channel
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object request) {
                passed.add(((HttpRequest) request).uri());
                var _ =
                    context.write(
                        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK));
              }
            });
    for (String uri : List.of("1", "2")) {
      channel
          .pipeline()
          .fireChannelRead(head(HttpMethod.GET, uri))
          .fireChannelRead(LastHttpContent.EMPTY_LAST_CONTENT);
    }
    assertThat(passed).containsExactly("1");
    channel.pipeline().fireChannelReadComplete();
    channel.runPendingTasks();
    assertThat(passed).containsExactly("1", "2");
  }

  @Test
  void aCloseSendsTheResponseThatTheFrameworkHasNotFlushed() {
    ask(HttpMethod.GET, "1");
    var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    var _ = channel.write(response);

    var _ = channel.close();

    assertThat(channel.outboundMessages()).containsExactly(response);
  }

  @Test
  void aReadRunsAlone() {
    ask(HttpMethod.POST, "1");
    ask(HttpMethod.GET, "2", "3");
    ask(HttpMethod.POST, "4", "5");
    for (String alone : List.of("1", "2", "3")) {
      assertThat(passedRequests()).containsExactly(alone);
      answer();
    }
    assertThat(passedRequests()).containsExactly("4", "5");
  }

  @Test
  void anEarlierAnswerDoesNotCloseTheConnectionOfARequestThatExpectsAContinue() {
    ask(HttpMethod.POST, "1");
    HttpRequest append = head(HttpMethod.POST, "2");
    append.headers().set("Expect", "100-continue").set("Content-Length", "50");
    channel.writeInbound(append);
    answer();
    channel.runPendingTasks();

    HttpResponse response = channel.readOutbound();
    assertThat(response.headers().contains("Connection")).isFalse();
    assertThat(channel.isOpen()).isTrue();
  }

  @Test
  void aResponseHeadDoesNotCompleteAResponse() {
    ask(HttpMethod.GET, "1", "2");

    channel.writeOutbound(new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK));
    assertThat(passedRequests()).containsExactly("1");
    channel.writeOutbound(LastHttpContent.EMPTY_LAST_CONTENT);
    assertThat(passedRequests()).containsExactly("2");
  }

  /** For example, a timeout response to a slow client. */
  @Test
  void responseWithoutARequestDoesNotBlockLaterRequests() {
    answer();
    ask(HttpMethod.GET, "1", "2");
    answer();
    assertThat(passedRequests()).containsExactly("1", "2");
  }

  @Test
  void noRequestPassesBehindAResponseThatClosesTheConnection() {
    ask(HttpMethod.HEAD, "1", "2");
    DefaultHttpResponse last = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    last.headers().set("Connection", "close");
    channel.writeOutbound(last);
    ask(HttpMethod.POST, "3");
    channel.writeOutbound(LastHttpContent.EMPTY_LAST_CONTENT);
    assertThat(passedRequests()).containsExactly("1");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void connectionIsNotReadWhileRequestsAreHeld() {
    ask(HttpMethod.GET, "1");
    assertThat(reads.count).as("a read reveals a client that disconnects").isEqualTo(1);
    ask(HttpMethod.POST, "2");
    channel.read();
    assertThat(reads.count).isEqualTo(1);
    answer();
    assertThat(passedRequests()).containsExactly("1", "2");
    assertThat(reads.count).isEqualTo(2);
  }

  @Test
  void noRequestPassesWhileTheChannelIsNotWritable() {
    channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(1, 2));
    ask(HttpMethod.GET, "1", "2");
    var _ =
        channel.write(
            new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.OK,
                Unpooled.wrappedBuffer(new byte[1000])));
    assertThat(passedRequests()).containsExactly("1");
    channel.flush();
    assertThat(passedRequests()).containsExactly("2");
  }

  @Test
  void appendsBeyond64WaitAndAreReleasedWithTheConnection() {
    for (int i = 1; i <= 65; i++) {
      ask(HttpMethod.POST, "" + i);
    }
    ByteBuf body = Unpooled.buffer().writeByte('x');
    channel.writeInbound(head(HttpMethod.POST, "66"), new DefaultHttpContent(body));
    assertThat(passedRequests()).hasSize(64);
    answer();
    assertThat(passedRequests()).containsExactly("65");
    LingeringClose.abort(channel);
    channel.runPendingTasks();
    assertThat(body.refCnt()).isZero();
  }

  @Test
  void bodyOfAReadIsDiscarded() throws Exception {
    try (Api api = Api.start();
        Socket socket = api.connect()) {
      String poll = "GET /messages?wait=20000 HTTP/1.1\r\nHost: localhost\r\n";
      socket.getOutputStream().write((poll + "Content-Length: 5000\r\n\r\n").getBytes(UTF_8));
      await().until(() -> api.node.listeners() > 0);
      ByteBuf body = Unpooled.buffer().writeZero(5000);

      api.newestConnection().pipeline().fireChannelRead(body);

      await().until(() -> body.refCnt() == 0);
      socket.getOutputStream().write((poll + "Connection: close\r\n\r\n").getBytes(UTF_8));
      api.node.append("a");
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8).split("200 OK"))
          .hasSize(3);
    }
  }

  @Test
  void invalidBodyOfAReadClosesTheConnection() {
    ask(HttpMethod.POST, "1");
    DefaultHttpContent broken = new DefaultLastHttpContent();
    broken.setDecoderResult(DecoderResult.failure(new IllegalArgumentException("no chunk")));
    channel.writeInbound(head(HttpMethod.GET, "2"), broken);
    answer();
    channel.runPendingTasks();
    assertThat(channel.isOpen()).isFalse();
    assertThat(passedRequests()).containsExactly("1", "2");
  }

  @Test
  void responsesKeepTheOrderOfTheRequests() throws Exception {
    try (Api api = Api.start();
        Socket socket = api.connect()) {
      String poll = "GET /messages?from=1&wait=20000 HTTP/1.1\r\nHost: localhost\r\n\r\n";
      String append =
          "POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
              + "Content-Length: 21\r\n\r\n{\"message\":\"m\",\"w\":1}";
      String last = poll.replace("Host", "Connection: close\r\nHost");
      String asked = poll + poll + append + append + poll.replace("=1&", "=2&") + last;
      socket.getOutputStream().write(asked.getBytes(UTF_8));
      await().until(() -> api.node.listeners() > 0);
      assertThat(api.get("/health/liveness").status()).isEqualTo(200);
      assertThat(api.node.listeners()).as("started polls").isEqualTo(1);
      assertThat(api.node.appends).isEmpty();

      api.node.append("first");

      String answers = new String(socket.getInputStream().readAllBytes(), UTF_8);
      assertThat(answers.split("HTTP/1.1 "))
          .extracting(answer -> answer.replaceFirst("(?s)\r\n.*\r\n\r\n", " "))
          .satisfiesExactly(
              none -> assertThat(none).isEmpty(),
              one -> assertThat(one).startsWith("200 OK {\"messages\":[\"first\"],"),
              two -> assertThat(two).startsWith("200 OK {\"messages\":[\"first\"],"),
              three -> assertThat(three).startsWith("201 Created {\"sequence\":2,"),
              four -> assertThat(four).startsWith("201 Created {\"sequence\":3,"),
              five ->
                  assertThat(five).startsWith("200 OK {\"messages\":[\"m\"").contains("from\":2"),
              six -> assertThat(six).startsWith("200 OK {\"messages\":[\"first\",\"m\",\"m\"]"));
    }
  }

  @Test
  void theFrameworkGetsNoRequestWhileItCannotWriteTheResponse() {
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    channel.writeInbound(head(HttpMethod.POST, "1"));
    assertThat(channel.inboundMessages()).isEmpty();

    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, true);
    channel.runPendingTasks();
    assertThat(channel.inboundMessages()).hasSize(1);
  }

  @Test
  void aMalformedCrossSiteRequestGetsOneResponse() {
    List<Object> written = new ArrayList<>();
    var slowSocket =
        new ChannelOutboundHandlerAdapter() {
          @Override
          public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            written.add(message);
          }
        };
    channel.pipeline().addFirst(slowSocket);
    HttpRequest request = head(HttpMethod.valueOf("post"), "1");
    request.headers().set("Sec-Fetch-Site", "cross-site");
    channel.writeInbound(request);
    channel.pipeline().fireChannelWritabilityChanged();

    assertThat(written).filteredOn(HttpResponse.class::isInstance).hasSize(1);
  }

  @Test
  void aChunkedRequestWaitsForEarlierResponses() {
    ask(HttpMethod.POST, "1");
    HttpRequest chunked = head(HttpMethod.PUT, "2");
    chunked.headers().set("Transfer-Encoding", "chunked");
    channel.writeInbound(chunked);
    assertThat(channel.inboundMessages()).doesNotContain(chunked);
  }
}
