package io.replog.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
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
import io.replog.http.connection.PipeliningHandler;
import io.replog.http.response.MemoryLimit;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.tenant.Tenant;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which pipelined requests wait for the responses to earlier ones. */
@Timeout(60)
class PipeliningHandlerTest {
  private final Reads reads = new Reads();
  private final MemoryLimit memory = new MemoryLimit(200_000);
  private final MemoryLimit begunMemory = new MemoryLimit(1_000_000);
  private final EmbeddedChannel channel = channel();

  /** Counts the reads from the connection. */
  private static final class Reads extends ChannelOutboundHandlerAdapter {
    private int count;

    @Override
    public void read(ChannelHandlerContext context) {
      count++;
    }
  }

  private PipeliningHandler handler(EmbeddedChannel on) {
    return new PipeliningHandler(
        HttpLimits.DEFAULT,
        memory.newShare(() -> new Tenant.Client("")),
        begunMemory.newShare(() -> new Tenant.Client("")),
        AllowedHosts.loopback(),
        (request, channel, first) -> null,
        task -> {
          var _ = on.eventLoop().schedule(task, 0, TimeUnit.NANOSECONDS);
        });
  }

  private EmbeddedChannel channel() {
    EmbeddedChannel made = new EmbeddedChannel();
    made.config().setAutoRead(false);
    made.pipeline().addLast(reads, handler(made));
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

  @Test
  void aLongHeadBeginsAloneAndUsesMemoryUntilItsResponse() {
    String target = "/" + "a".repeat(4000);
    ask(HttpMethod.POST, target, target);
    assertThat(passedRequests()).hasSize(1);
    assertThat(begunMemory.usedBytes()).isGreaterThan(20_000);
    answer();
    assertThat(passedRequests()).hasSize(1);
    answer();
    assertThat(begunMemory.usedBytes()).isZero();
  }

  /** The framework keeps the body of a rejected request until the earlier ones are answered. */
  @Test
  void theBodiesOfPipelinedRequestsCountTowardTheMemoryLimit() {
    for (int length : new int[] {0, 60_000, 20_000}) {
      HttpRequest append = head(HttpMethod.POST, "/");
      append.headers().set(HttpHeaderNames.CONTENT_LENGTH, length);
      channel.writeInbound(append, LastHttpContent.EMPTY_LAST_CONTENT);
    }
    assertThat(passedRequests()).hasSize(3);
    assertThat(begunMemory.usedBytes()).isGreaterThan(80_000);
    answer();
    assertThat(begunMemory.usedBytes()).isBetween(20_000L, 40_000L);
    answer();
    assertThat(begunMemory.usedBytes()).isZero();
  }

  @Test
  void onlyOrdinaryHeadsBeginWhenTheMemoryIsUsedUp() {
    begunMemory.newShare(Tenant.Nodes::new).setUsed(1_000_000);
    ask(HttpMethod.GET, "/ordinary");
    assertThat(passedRequests()).containsExactly("/ordinary");
    answer();
    channel.releaseOutbound();

    ask(HttpMethod.GET, "/" + "a".repeat(4000));
    assertThat(passedRequests()).isEmpty();
    assertThat(channel.<HttpResponse>readOutbound().status().code()).isEqualTo(503);
  }

  /** Otherwise thousands of pipelined requests would stop the node's heartbeats for seconds. */
  @Test
  void theEventLoopCanServeOthersBetweenPipelinedRequests() {
    for (String uri : List.of("1", "2", "3")) {
      channel.pipeline().fireChannelRead(head(HttpMethod.POST, uri));
      channel.pipeline().fireChannelRead(LastHttpContent.EMPTY_LAST_CONTENT);
    }
    assertThat(channel.inboundMessages()).filteredOn(HttpRequest.class::isInstance).hasSize(1);
    channel.pipeline().fireChannelReadComplete();
    assertThat(passedRequests()).containsExactly("1", "2");
    assertThat(passedRequests()).containsExactly("3");
  }

  /** Otherwise appends that wait for their copies could fill the heap. */
  @Test
  void appendsWaitForEarlierOnesWhileOtherConnectionsUseTheMemory() {
    MemoryLimit.Share others = begunMemory.newShare(() -> new Tenant.Client(""));
    assertThat(others.tryReserve(999_000)).isTrue();
    ask(HttpMethod.POST, "1", "2", "3");
    assertThat(passedRequests()).containsExactly("1");
    answer();
    assertThat(passedRequests()).containsExactly("2");
    others.close();
    ask(HttpMethod.POST, "4");
    answer();
    assertThat(passedRequests()).containsExactly("3", "4");
    answer();
    answer();
    assertThat(begunMemory.usedBytes()).isZero();
  }

  @Test
  void requestsBehindAReadWaitForItsResponse() {
    ask(HttpMethod.POST, "1");
    ask(HttpMethod.GET, "2", "3");
    ask(HttpMethod.POST, "4", "5");
    ask(HttpMethod.HEAD, "6");
    ask(HttpMethod.POST, "7");
    assertThat(passedRequests()).containsExactly("1", "2");
    answer();
    assertThat(passedRequests()).as("while the response to the read is pending").isEmpty();
    answer();
    assertThat(passedRequests()).containsExactly("3");
    answer();
    assertThat(passedRequests()).containsExactly("4", "5", "6");
    answer();
    answer();
    answer();
    ask(HttpMethod.POST, "8");
    assertThat(passedRequests()).containsExactly("7", "8");
  }

  /** The client may send its next request in place of the body that it announced. */
  @Test
  void anAnswerInPlaceOfAContinueClosesTheConnection() {
    HttpRequest append = head(HttpMethod.POST, "1");
    append.headers().set("Expect", "100-continue").set("Content-Length", "50");
    channel.writeInbound(append);
    answer(HttpResponseStatus.NOT_FOUND);
    channel.runPendingTasks();

    HttpResponse response = channel.readOutbound();
    assertThat(response.headers().get("Connection")).isEqualTo("close");
    assertThat(channel.isOpen()).isFalse();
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
  void appendWithPreferCountsAsRead() {
    HttpRequest append = head(HttpMethod.POST, "1");
    append.headers().set("Prefer", "return=representation");
    channel.writeInbound(append, LastHttpContent.EMPTY_LAST_CONTENT);
    ask(HttpMethod.POST, "2");
    assertThat(passedRequests()).containsExactly("1");
  }

  @Test
  void continueAndResponseHeadDoNotCompleteAResponse() {
    ask(HttpMethod.GET, "1", "2");
    answer(HttpResponseStatus.CONTINUE);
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

  /**
   * Without pipelined requests the connection is read, so that the node notices a client that
   * disconnects.
   */
  @Test
  void connectionIsNotReadWhileRequestsAreHeld() {
    ask(HttpMethod.GET, "1");
    channel.read();
    assertThat(reads.count).isEqualTo(1);
    ask(HttpMethod.POST, "2");
    channel.read();
    assertThat(reads.count).isEqualTo(1);
    answer();
    assertThat(passedRequests()).containsExactly("1", "2");
    assertThat(reads.count).as("the read that was requested in the meantime").isEqualTo(2);
    channel.read();
    assertThat(reads.count).isEqualTo(3);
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
  void tooManyPipelinedRequestsCloseTheConnection() {
    ask(HttpMethod.GET, "1");
    ByteBuf body = Unpooled.buffer().writeByte('x');
    channel.writeInbound(
        head(HttpMethod.POST, "2"),
        new DefaultHttpContent(body),
        LastHttpContent.EMPTY_LAST_CONTENT);
    for (int i = 3; i <= 64; i++) {
      ask(HttpMethod.GET, "more");
    }
    assertThat(channel.isOpen()).isTrue();
    ask(HttpMethod.GET, "65");
    assertThat(channel.isOpen()).isFalse();
    assertThat(passedRequests()).containsExactly("1");
    assertThat(body.refCnt()).isZero();
  }

  @Test
  void tooManyHeldChunksCloseTheConnection() {
    ask(HttpMethod.GET, "1");
    channel.writeInbound(head(HttpMethod.POST, "2"));
    List<ByteBuf> pieces = new ArrayList<>();
    for (int i = 0; i < 256; i++) {
      assertThat(channel.isOpen()).isTrue();
      pieces.add(Unpooled.buffer().writeByte('x'));
      channel.writeInbound(new DefaultHttpContent(pieces.getLast()));
    }
    assertThat(channel.isOpen()).isFalse();
    assertThat(pieces).allMatch(piece -> piece.refCnt() == 0);
  }

  @Test
  void heldRequestsOfAllConnectionsShareAMemoryLimit() {
    EmbeddedChannel other = new EmbeddedChannel();
    other.pipeline().addLast(handler(other));
    for (EmbeddedChannel connection : List.of(channel, other)) {
      connection.writeInbound(head(HttpMethod.GET, "1"), LastHttpContent.EMPTY_LAST_CONTENT);
      for (int i = 0; i < 6 && connection.isOpen(); i++) {
        HttpRequest held = head(HttpMethod.GET, "held");
        for (int j = 0; j < 90; j++) {
          held.headers().add("a", "1");
        }
        connection.writeInbound(held, LastHttpContent.EMPTY_LAST_CONTENT);
      }
    }
    assertThat(channel.isOpen()).isTrue();
    assertThat(other.isOpen()).isFalse();
    answer();
    assertThat(memory.usedBytes()).isBetween(1L, 110_000L);
    var _ = channel.close();
    assertThat(memory.usedBytes()).isZero();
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
  void requestsBehindTheLastResponseAreLimitedToo() {
    ask(HttpMethod.GET, "1");
    var last = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    last.headers().set("Connection", "close");
    channel.writeOutbound(last);
    for (int i = 0; i < 63; i++) {
      ask(HttpMethod.GET, "discarded");
    }
    assertThat(channel.isOpen()).isTrue();

    channel.writeInbound(head(HttpMethod.GET, "excess"));

    assertThat(channel.isOpen()).isFalse();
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

    assertThat(written).hasSize(1);
  }

  @Test
  void aChunkedRequestWaitsForEarlierResponses() {
    ask(HttpMethod.POST, "1");
    HttpRequest chunked = head(HttpMethod.PUT, "2");
    chunked.headers().set("Transfer-Encoding", "chunked");
    channel.writeInbound(chunked);
    assertThat(channel.inboundMessages()).doesNotContain(chunked);
  }

  @Test
  void theTextsOfAHeldRequestCountAsMemory() {
    ask(HttpMethod.GET, "1");
    HttpRequest held = head(HttpMethod.GET, "u".repeat(4000));
    held.headers().add("a", "v".repeat(8000));
    channel.writeInbound(held);
    assertThat(memory.usedBytes()).isGreaterThan(12_000);
  }
}
