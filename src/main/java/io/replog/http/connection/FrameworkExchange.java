package io.replog.http.connection;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import io.replog.http.request.BodyCollector;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Route;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request that the framework (Micronaut) answers. The framework gets one request of a connection
 * at a time, with its complete and unpacked body. Only a replication stream passes in parts.
 */
public final class FrameworkExchange extends Exchange {
  private static final AttributeKey<byte @Nullable []> BODY = AttributeKey.valueOf("replog-body");

  private static final Pattern UNESCAPED = Pattern.compile("[\"<>\\[\\\\\\]^`{|}]");

  private final HttpRequest head;
  private final ClientConnection connection;
  private final @Nullable BodyCollector body;
  private final boolean isStream;
  private final boolean mayShowLog;

  /**
   * @param body null to discard the body, and to pass the request on at once
   */
  public FrameworkExchange(
      HttpRequest head, Route route, ClientConnection connection, @Nullable BodyCollector body) {
    super(head);
    this.head = head;
    this.connection = connection;
    this.body = body;
    this.isStream = RequestCheck.opensReplicationStream(head, route);
    this.mayShowLog = body == null || route.mayShowLog();
  }

  /** Returns the body of the request that the framework serves, also after a controller read it. */
  public static byte[] body(ClientConnection connection) {
    return Objects.requireNonNullElse(connection.channel().attr(BODY).get(), new byte[0]);
  }

  @Override
  protected void receive(HttpObject part) {
    if (isStream) {
      handler().context().fireChannelRead(ReferenceCountUtil.retain(part));
    } else if (body == null && part instanceof HttpRequest) {
      pass(new byte[0]);
    } else if (body != null && part instanceof HttpContent content) {
      body.add(content.content());
      if (part instanceof LastHttpContent) {
        body.finish(bytes -> bytes, connection::execute, this::pass, this::fail);
      }
    }
  }

  @Override
  protected boolean blocksNext() {
    return true;
  }

  @Override
  protected boolean mayRead() {
    return mayShowLog;
  }

  @Override
  protected void endWait() {
    connection.endWait();
  }

  @Override
  protected void release() {
    if (body != null) {
      connection.channel().attr(BODY).set(null);
      body.release();
    }
  }

  /**
   * Browsers send these characters of a stream's name as they are. A write accepts them, but the
   * framework would reject the read.
   */
  private static String escaped(String target) {
    return target.startsWith("/v1/")
        ? UNESCAPED
            .matcher(target)
            .replaceAll(found -> "%%%X".formatted((int) found.group().charAt(0)))
        : target;
  }

  private void pass(byte[] bytes) {
    // these headers concern the connection, and have had their effect
    head.headers()
        .remove(HttpHeaderNames.TRANSFER_ENCODING)
        .remove(HttpHeaderNames.UPGRADE)
        .setInt(HttpHeaderNames.CONTENT_LENGTH, bytes.length);
    // the framework would decode the query in this charset, and fail on a malformed list
    head.headers().remove(HttpHeaderNames.ACCEPT_CHARSET).remove(HttpHeaderNames.ACCEPT_LANGUAGE);
    if (connection.channel().isActive()) {
      connection.channel().attr(BODY).set(bytes);
      handler()
          .context()
          .fireChannelRead(
              new DefaultFullHttpRequest(
                  head.protocolVersion(),
                  head.method(),
                  escaped(head.uri()),
                  Unpooled.wrappedBuffer(bytes),
                  head.headers(),
                  EmptyHttpHeaders.INSTANCE))
          .fireChannelReadComplete();
    }
  }
}
