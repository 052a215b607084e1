package io.replog.http.connection;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.replog.http.connection.ConnectionLimit.Use;
import io.replog.http.response.ClientConnection;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Chooses the response after which a client has to connect again, so that a load balancer can lead
 * it to another node: the connection is old, or this node cannot serve the client. Other nodes have
 * chosen this one, and keep their connections. For {@link PipeliningHandler}, on the event loop.
 */
final class ClientTurnover {
  private final Exchange.Router router;
  private boolean isOld;
  private boolean hasPipelined;
  private volatile boolean isDue;

  ClientTurnover(Exchange.Router router) {
    this.router = router;
  }

  /** The age is random, so that clients which have come together do not leave together. */
  static Duration drawAge(Duration max) {
    long millis = max.toMillis();
    return Duration.ofMillis(1 + ThreadLocalRandom.current().nextLong(millis / 2, millis));
  }

  void onAgeReached() {
    isOld = true;
  }

  /** Such a client would lose the requests that it has sent behind the last one. */
  void onPipelining() {
    hasPipelined = true;
  }

  void onRequest(Use use) {
    isDue = isOld && !hasPipelined && use != Use.NODE;
  }

  /** Returns whether the age makes the current request the last one. Any thread may ask. */
  boolean isDue() {
    return isDue;
  }

  /** Returns whether the response to the only unanswered request ends the connection. */
  boolean endsConnection(HttpResponse head, Use use, Channel channel) {
    return use != Use.NODE
        && ((isRefusal(head) && router.letsGoAfterRefusal())
            || (isDue && !hasPipelined)
            || ClientConnection.isLetGo(channel))
        && mayCarryClose(head);
  }

  /** Unlike a refusal, the 503 of a health check asks for no repetition. */
  private static boolean isRefusal(HttpResponse head) {
    return head.status().equals(HttpResponseStatus.SERVICE_UNAVAILABLE)
        && head.headers().contains(HttpHeaderNames.RETRY_AFTER);
  }

  /** See {@link Exchange#STREAMED_LENGTH}. An event stream may end anywhere. */
  private static boolean mayCarryClose(HttpResponse head) {
    return !HttpUtil.isTransferEncodingChunked(head)
        || head.headers().contains(Exchange.STREAMED_LENGTH)
        || PipeliningHandler.isEventStream(head);
  }
}
