package io.replog.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.http.connection.BodyCoalescer;
import io.replog.http.connection.InputCompactor;
import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a few waiting bytes do not keep the large buffer in which they have arrived. */
@Timeout(60)
class WaitingInputTest {
  private static final int READ_BYTES = 64 << 10;

  private static ByteBuf largeBuffer() {
    return UnpooledByteBufAllocator.DEFAULT.buffer(READ_BYTES);
  }

  private static ByteBuf largeBuffer(String text) {
    return largeBuffer().writeBytes(text.getBytes(UTF_8));
  }

  @Test
  void anUnfinishedLineFreesItsBuffer() {
    var channel = new EmbeddedChannel(new InputCompactor(8192), new HttpServerCodec());
    for (String part : new String[] {"\r\n".repeat(1_000) + "GET /", "a", "b HTTP/1.1\r\n\r"}) {
      ByteBuf input = largeBuffer(part);
      channel.writeInbound(input);
      assertThat(input.refCnt()).isZero();
    }
    channel.writeInbound(largeBuffer("\n"));

    assertThat(channel.<HttpRequest>readInbound().uri()).isEqualTo("/ab");
    channel.finishAndReleaseAll();
  }

  @Test
  void anUnfinishedLineBehindALongBodyFreesItsBuffer() {
    var channel = new EmbeddedChannel(new InputCompactor(8192), new HttpServerCodec());
    ByteBuf input =
        largeBuffer("GET / HTTP/1.1\r\nContent-Length: 9000\r\n\r\n" + "a".repeat(9001));

    channel.writeInbound(input);
    channel.releaseInbound();

    assertThat(input.refCnt()).isZero();
    channel.finishAndReleaseAll();
  }

  @Test
  void theFrameworkGetsSingleBytesInFewPieces() {
    var channel = new EmbeddedChannel(new BodyCoalescer(() -> false));
    for (int i = 0; i < 10_000; i++) {
      channel.writeInbound(new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[1])));
    }
    channel.writeInbound(LastHttpContent.EMPTY_LAST_CONTENT);

    assertThat(channel.inboundMessages())
        .map(piece -> ((HttpContent) piece).content().readableBytes())
        .containsExactly(4096, 4096, 1808, 0);
    channel.finishAndReleaseAll();
  }

  @Test
  void aHeldBodyFreesItsBuffer() throws IOException {
    try (Api api = Api.start();
        Socket client = api.connect()) {
      api.node.answers = false;
      String append = "POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\n";
      client
          .getOutputStream()
          .write((append + "Prefer: a\r\nContent-Length: 1\r\n\r\na").getBytes(UTF_8));
      await().until(() -> api.node.waiting() == 1);
      Channel connection = api.newestConnection();
      ByteBuf input = largeBuffer(append + "Content-Length: 2\r\n\r\na\n");

      connection.pipeline().fireChannelRead(input);

      await().until(() -> input.refCnt() == 0);
      assertThat(connection.isOpen()).isTrue();
    }
  }
}
