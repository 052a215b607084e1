package io.replog.replication.http;

import static io.micronaut.http.HttpStatus.MISDIRECTED_REQUEST;
import static io.micronaut.http.HttpStatus.UNSUPPORTED_MEDIA_TYPE;
import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.server.netty.NettyHttpRequest;
import io.netty.channel.Channel;
import io.replog.replication.PeerHello;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the streams that other nodes open.
 *
 * <p>The route that calls it must run on the event loop of the connection, and must not limit the
 * size of the whole request ({@code micronaut.server.max-request-size}).
 */
public final class ReplicationEndpoint implements AutoCloseable {
  private static final String VERSION = Integer.toString(PeerHello.VERSION);
  private static final MediaType STREAM = MediaType.of(HttpLink.MEDIA_TYPE + ";version=" + VERSION);

  /**
   * Time until the peer must have sent its hello. Nodes send it together with the request. There is
   * no limit for the time after the hello, because secondaries only exchange messages if a node has
   * lied.
   */
  private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(10);

  private final Set<ServerLink> links = ConcurrentHashMap.newKeySet();
  private final long queueLimitBytes;
  private final OldPeers oldPeers;

  /**
   * @param queueLimitBytes a link ends if more bytes than this are queued when it sends a message.
   *     The longest queued message is not counted.
   */
  public ReplicationEndpoint(long queueLimitBytes, OldPeers oldPeers) {
    this.queueLimitBytes = queueLimitBytes;
    this.oldPeers = oldPeers;
  }

  /** See {@link OldPeers#current}. */
  public List<String> oldPeers() {
    return oldPeers.current();
  }

  /**
   * Answers a request to open a stream: 200 with an endless body; 415 for an unsupported version or
   * media type; 421 if this node does not accept streams. An error response closes the connection,
   * because the body of the request is endless too.
   *
   * @param accept returns the handler for a new link, or null to reject the stream
   */
  public HttpResponse<?> open(
      ServerHttpRequest<?> request, Function<PeerLink, @Nullable PeerLinkHandler> accept) {
    String requested = request.getHeaders().get(HttpHeaders.CONTENT_TYPE);
    if (!isStream(request.getContentType().orElse(null))) {
      return rejection(
          UNSUPPORTED_MEDIA_TYPE,
          "unsupported-media-type",
          "Unsupported replication version",
          "requested " + requested + ", supported " + STREAM,
          Map.of("requested", String.valueOf(requested), "supported", STREAM.toString()));
    }
    if (!(request instanceof NettyHttpRequest<?> netty)) {
      throw new IllegalStateException("a link needs a Netty request, not " + request.getClass());
    }
    Channel channel = netty.getChannelHandlerContext().channel();
    if (!channel.eventLoop().inEventLoop()) {
      throw new IllegalStateException("a link must be opened on the event loop of its connection");
    }
    ServerLink link = new ServerLink(channel, HELLO_TIMEOUT, queueLimitBytes, links::remove);
    PeerLinkHandler handler = accept.apply(link);
    if (handler == null) {
      return rejection(
          MISDIRECTED_REQUEST,
          "not-secondary",
          "This node does not accept replication links",
          "only a secondary accepts replication links",
          Map.of());
    }
    String peerVersion = request.getHeaders().get(LinkHeaders.VERSION);
    if (peerVersion == null || OldPeers.isOld(peerVersion)) {
      return rejection(
          UNSUPPORTED_MEDIA_TYPE,
          "unsupported-media-type",
          "Unsupported version of replog",
          oldPeers.refuse(requireNonNull(request.getRemoteAddress()).getAddress().getHostAddress()),
          Map.of());
    }
    link.setPeerVersion(peerVersion);
    links.add(link);
    link.setHandler(handler);
    link.read(request.byteBody().toReadBufferPublisher());
    var response = HttpResponse.ok(new StreamBody(link)).contentType(STREAM);
    LinkHeaders.write(response::header);
    return response;
  }

  private static boolean isStream(@Nullable MediaType type) {
    return type != null
        && type.getName().equalsIgnoreCase(HttpLink.MEDIA_TYPE)
        && type.getParameters().get("version").filter(VERSION::equals).isPresent();
  }

  private static HttpResponse<?> rejection(
      HttpStatus status, String name, String title, String detail, Map<String, String> facts) {
    return HttpResponse.status(status)
        .contentType(StreamProblem.MEDIA_TYPE)
        .header(HttpHeaders.CONNECTION, "close")
        .body(StreamProblem.write(name, title, status.getCode(), detail, facts));
  }

  /** Closes all open streams. Otherwise a stopping server would wait for them. */
  @Override
  public void close() {
    links.forEach(ServerLink::close);
  }
}
