package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.config.HttpLimits;
import io.replog.http.connection.ConnectionLimit.Use;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the limit on a connection's age, on a simulated clock. */
class ConnectionAgeTest {
  private static final Duration AGE = Duration.ofMinutes(2);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final String[] LENGTH = {"Content-Length", "0"};

  private final EmbeddedChannel channel = new EmbeddedChannel();

  @AfterEach
  void end() {
    channel.finishAndReleaseAll();
  }

  @Test
  void theFirstRequestAfterTheAgeIsTheLast() {
    connect(AGE, Use.CLIENT);
    pass(AGE.dividedBy(2));
    ask();
    pass(AGE);
    assertThat(staysOpenAfter(LENGTH)).as("a request that has arrived in time").isTrue();

    ask();
    assertThat(staysOpenAfter(LENGTH)).isFalse();
  }

  @Test
  void theAgesAreSpreadOverTheSecondHalf() {
    assertThat(Stream.generate(() -> ClientTurnover.drawAge(AGE).toSeconds()).limit(1000))
        .allMatch(seconds -> seconds >= 60 && seconds <= 120)
        .anyMatch(seconds -> seconds < 70)
        .anyMatch(seconds -> seconds > 110);
  }

  @Test
  void chunksCarryTheCloseOnlyForEvents() {
    connect(AGE, Use.CLIENT);
    pass(AGE);

    ask();
    assertThat(staysOpenAfter("Transfer-Encoding", "chunked")).isTrue();
    ask();
    assertThat(staysOpenAfter("Transfer-Encoding", "chunked", "Content-Type", "text/event-stream"))
        .isFalse();
  }

  @Test
  void aClientThatPipelinesKeepsItsConnection() {
    connect(AGE, Use.CLIENT);
    pass(AGE);

    ask();
    ask();
    assertThat(staysOpenAfter(LENGTH)).isTrue();
    assertThat(staysOpenAfter(LENGTH)).isTrue();
    ask();
    assertThat(staysOpenAfter(LENGTH)).isTrue();
  }

  @Test
  void aNodeKeepsItsConnection() {
    connect(AGE, Use.NODE);
    pass(AGE);

    ask();
    assertThat(staysOpenAfter(LENGTH)).isTrue();
  }

  @Test
  void byDefaultAConnectionMayHaveAnyAge() {
    connect(HttpLimits.DEFAULT.maxConnectionAge(), Use.CLIENT);
    pass(HOUR.dividedBy(2));

    ask();
    assertThat(staysOpenAfter(LENGTH)).isTrue();
  }

  private void connect(Duration maxAge, Use use) {
    var passing = new PassingRouter();
    var router =
        new Exchange.Router() {
          @Override
          public ResponseWatch watch() {
            return passing.watch();
          }

          @Override
          public boolean mayOverlap(HttpRequest request) {
            return true;
          }

          @Override
          public Exchange route(HttpRequest request) {
            return passing.route(request).from(use, null);
          }
        };
    var limits = new HttpLimits(1, 1, HOUR, HOUR, HOUR, maxAge);
    var place = new ConnectionLimit(1, () -> 0).admit(channel);
    channel.freezeTime();
    channel.pipeline().addLast(new PipeliningHandler(limits, HOUR, router, place));
  }

  private void ask() {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/");
    request.headers().set("Host", "localhost");
    channel.writeInbound(request, LastHttpContent.EMPTY_LAST_CONTENT);
  }

  private boolean staysOpenAfter(String... headers) {
    HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    for (int i = 0; i < headers.length; i += 2) {
      head.headers().set(headers[i], headers[i + 1]);
    }
    channel.writeOutbound(head);
    assertThat(channel.isOpen()).as("before the end of the response").isTrue();
    channel.writeOutbound(LastHttpContent.EMPTY_LAST_CONTENT);
    channel.runPendingTasks();
    assertThat(HttpUtil.isKeepAlive(head)).isEqualTo(channel.isOpen());
    return channel.isOpen();
  }

  private void pass(Duration time) {
    channel.advanceTimeBy(time.toMillis(), TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
  }
}
