package io.replog.http.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.AttributeKey;
import io.replog.http.connection.ConnectionLimit.Use;
import io.replog.http.metrics.Failure;
import io.replog.http.metrics.ResponseMetrics;
import io.replog.http.problem.Problem;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Label;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reports the responses of one connection to {@link ResponseMetrics}. {@link PipeliningHandler}
 * shows it every part that it writes, so each response counts once, whoever has made it. Responses
 * to other nodes do not count: a forwarded request counts where its client has sent it. On the
 * event loop only.
 */
public final class ResponseWatch {
  private static final AttributeKey<ResponseWatch> WATCH = AttributeKey.valueOf("replog-watch");

  private final ResponseMetrics metrics;
  private final ClientConnection client;

  /** The label of the newest request. */
  private Label newest = Label.OTHER;

  /** The label of the response whose body is being sent to a client. */
  private @Nullable Label sending;

  private volatile @Nullable Failure hidden;

  public ResponseWatch(ResponseMetrics metrics, Channel channel) {
    this.metrics = metrics;
    this.client = new ClientConnection(channel);
    channel.attr(WATCH).set(this);
  }

  /**
   * Lets the next response count as a failure, although its status is 200. Only for a request that
   * overlaps no other. From any thread.
   */
  public static void hides(ClientConnection client, Failure failure) {
    ResponseWatch watch = client.channel().attr(WATCH).get();
    if (watch != null) {
      watch.hidden = failure;
    }
  }

  /** Like {@link #hides(ClientConnection, Failure)}, if there is a problem, and it is a 5xx. */
  public static void hides(ClientConnection client, @Nullable Problem problem) {
    if (problem != null && problem.kind().status().getCode() >= 500) {
      hides(client, Failure.of(problem));
    }
  }

  /** From any thread, before the connection is reset. */
  static void onEviction(Channel channel) {
    ResponseWatch watch = channel.attr(WATCH).get();
    if (watch != null) {
      channel.eventLoop().execute(() -> watch.metrics.logEviction(watch.newest, watch.client));
    }
  }

  void onRequest(Exchange exchange) {
    newest = exchange.label();
  }

  void onWrite(Exchange exchange, Object part) {
    if (part instanceof HttpResponse head && isForClient(exchange)) {
      record(exchange, head);
      sending = exchange.label();
    }
    if (part instanceof LastHttpContent) {
      sending = null;
    }
  }

  /** The framework closes a connection that its client has reset. That is no failure. */
  void onException(Throwable cause) {
    if (cause instanceof IOException) {
      onClientLeft();
    }
  }

  void onClientLeft() {
    sending = null;
  }

  void onCutOff() {
    if (sending != null && client.channel().isActive()) {
      metrics.recordAbort(sending);
    }
    sending = null;
  }

  /** A node whose request is denied has the use of a stranger. */
  private boolean isForClient(Exchange exchange) {
    return client.channel().isActive()
        && (exchange.use() == Use.CLIENT || (exchange.use() == Use.IDLE && !client.isNode()));
  }

  private void record(Exchange exchange, HttpResponse head) {
    int status = head.status().code();
    Failure failure = hidden;
    if (failure != null) {
      hidden = null;
    }
    if (ResponseMetrics.isFailure(status)) {
      var body = head instanceof HttpContent whole ? whole.content() : Unpooled.EMPTY_BUFFER;
      failure = Failure.of(status, body);
    }
    if (failure == null) {
      metrics.recordSuccess(exchange.label(), status, exchange.beganNanos);
    } else {
      metrics.recordFailure(exchange.label(), failure, exchange.beganNanos, client);
    }
  }
}
