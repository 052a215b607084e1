package io.replog.observability;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import io.micronaut.http.server.netty.handler.PipeliningServerHandler;
import org.junit.jupiter.api.Test;

/** Tests that a client can neither fill the log nor control the terminal of its reader. */
class HostileLogTest {
  private static final String PIPELINE = "io.netty.channel.DefaultChannelPipeline";

  private final LoggerContext context = new LoggerContext();

  private LoggingEvent warning(String logger, String text, long millis) {
    var event = new LoggingEvent(logger, context.getLogger(logger), Level.WARN, text, null, null);
    event.setTimeStamp(millis);
    return event;
  }

  private String encode(String text) {
    LogLines lines = new LogLines();
    lines.setContext(context);
    lines.setPattern("%msg%n");
    lines.start();
    return new String(lines.encode(warning(PIPELINE, text, 0)), UTF_8);
  }

  @Test
  void aHexDumpOfAPeersInputIsTruncated() {
    String prefix = "not an SSL/TLS record: ";
    assertThat(encode(prefix + "a1".repeat(24_000) + "; retrying"))
        .isEqualTo(prefix + "a1".repeat(16) + "...; retrying\n");
  }

  @Test
  void controlCharactersAreEscaped() {
    assertThat(encode("name=\033[2J\u009b")).isEqualTo("name=\\u001b[2J\\u009b\n");
  }

  @Test
  void nettyWarnsOnceASecond() {
    NettyWarningLimit limit = new NettyWarningLimit();

    assertThat(limit.decide(warning(PIPELINE, "a", 1000))).isEqualTo(FilterReply.NEUTRAL);
    assertThat(limit.decide(warning(PIPELINE, "b", 1999))).isEqualTo(FilterReply.DENY);
    assertThat(limit.decide(warning(PipeliningServerHandler.class.getName(), "b", 1999)))
        .isEqualTo(FilterReply.DENY);
    assertThat(limit.decide(warning("io.replog.A", "c", 1999))).isEqualTo(FilterReply.NEUTRAL);
    assertThat(limit.decide(warning(PIPELINE, "d", 2000))).isEqualTo(FilterReply.NEUTRAL);
  }
}
