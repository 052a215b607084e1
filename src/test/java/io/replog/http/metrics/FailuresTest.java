package io.replog.http.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Label;
import io.replog.trust.Caller;
import io.replog.trust.Scope;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests the bounds of the series and of the log lines that failures cause. */
class FailuresTest {
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Logger logger = (Logger) LoggerFactory.getLogger(FailureLog.class);
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
  private final ClientConnection client = new ClientConnection(new EmbeddedChannel());
  private long nowNanos;
  private final ResponseMetrics metrics = new ResponseMetrics(registry, () -> nowNanos);

  @BeforeEach
  void listen() {
    var shop = new Caller(false, "shop", "read", null, new Scope.All());
    client.channel().attr(ClientConnection.CALLER).set(shop);
    logged.start();
    logger.addAppender(logged);
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(logged);
  }

  @Test
  void everyProblemOnEveryRouteLeavesRoomBelow500Series() {
    for (Label route : Label.values()) {
      for (Kind kind : Kind.values()) {
        fail(route, kind, "");
        metrics.recordFailure(route, new Failure(kind.status().getCode(), "", ""), 0, client);
      }
    }
    for (Label route : Label.values()) {
      List.of(200, 201, 202, 204, 304).forEach(status -> metrics.recordSuccess(route, status, 0));
    }
    int forLimits = 20;
    assertThat(registry.scrape().lines().filter(line -> line.startsWith("replog_")).count())
        .isLessThan(500 - forLimits);
  }

  @Test
  void eachCauseGetsOneLineInTenSeconds() {
    for (int i = 0; i < 100; i++) {
      fail(Label.APPEND, Kind.FORBIDDEN, "needs \"append\"\nERROR");
      fail(Label.READ, Kind.ARCHIVE_UNAVAILABLE, "no bucket");
      fail(Label.READ, Kind.NOT_FOUND, "no stream");
      fail(Label.PROBE, Kind.NOT_ACTIVE, "not ready");
      metrics.logEviction(Label.FOLLOW, client);
    }
    nowNanos += Duration.ofSeconds(10).toNanos();
    metrics.logEviction(Label.FOLLOW, client);

    assertThat(logged.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsExactly(
            "a request failed route=append status=403 problem=forbidden token=shop from=embedded"
                + " total=1 why=\"needs \\\"append\\\"\\nERROR\"",
            "a request failed route=read status=503 problem=archive-unavailable token=shop"
                + " from=embedded total=1 why=\"no bucket\"",
            "evicted a connection at replog.limits.connections route=follow token=shop"
                + " from=embedded total=1",
            "evicted a connection at replog.limits.connections route=follow token=shop"
                + " from=embedded total=101");
  }

  @Test
  void a401IsLoggedOnlyIfItDeniesAValidToken() {
    fail(Label.STREAM_WRITE, Kind.UNAUTHENTICATED, "permission required: append");
    client.channel().attr(ClientConnection.CALLER).set(Caller.ANONYMOUS);
    nowNanos += Duration.ofMinutes(1).toNanos();
    fail(Label.STREAM_WRITE, Kind.UNAUTHENTICATED, "send a token");

    assertThat(logged.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .singleElement()
        .asString()
        .contains("status=401 problem=unauthenticated token=shop", "permission required");
  }

  private void fail(Label route, Kind kind, String detail) {
    metrics.recordFailure(route, Failure.of(new Problem(kind, detail)), 0, client);
  }
}
