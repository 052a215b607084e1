package io.replog.http.connection;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.AsciiString;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Route;
import io.replog.http.route.Route.Handler;
import io.replog.http.settings.AllowedHosts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Finds the requests that the node rejects, whatever their route: malformed ones, those that a
 * foreign web page sends through a user's browser, and those that a node has addressed to another
 * node.
 */
public final class RequestCheck {
  private static final AsciiString FETCH_SITE = AsciiString.cached("Sec-Fetch-Site");
  private static final String CROSS_SITE = "cross-site";
  private static final String SAME_SITE = "same-site"; // such as another port of localhost
  private static final AsciiString FETCH_DESTINATION = AsciiString.cached("Sec-Fetch-Dest");
  private static final AsciiString PURPOSE = AsciiString.cached("Sec-Purpose");
  private static final AsciiString FORWARDED = AsciiString.cached("Forwarded");
  private static final AsciiString FORWARDED_FOR = AsciiString.cached("X-Forwarded-For");
  private static final String DOCUMENT = "document";

  private static final String STREAM = "application/vnd.replog.stream";

  /** Every request that a node forwards has this header. */
  private static final AsciiString TOKEN_NAME = AsciiString.cached("Replog-Tenant");

  /** Browsers and Prometheus send fewer than 30. */
  private static final int MAX_LIST_VALUES = 64;

  private static final List<AsciiString> LIST_HEADERS =
      List.of(HttpHeaderNames.ACCEPT, HttpHeaderNames.CONTENT_TYPE, AsciiString.cached("prefer"));

  private static final Problem BAD_FRAMING =
      Problem.invalid("Transfer-Encoding must be chunked, once, without Content-Length");
  private static final Problem WEBSOCKET_DRAFT =
      Problem.invalid("Sec-WebSocket-Key1 is not allowed: this server has no WebSockets");
  private static final Problem BAD_METHOD =
      Problem.invalid("a method must be in upper case, such as GET (RFC 9110, 9.1)");
  private static final Problem BAD_PATH =
      Problem.invalid("a path must be ASCII; percent-encode other bytes (RFC 3986, 2.1)");
  private static final Problem BAD_HOST =
      Problem.invalid("an HTTP/1.1 request must have exactly one Host header (RFC 9112, 3.2)");
  private static final Problem BAD_BODY =
      Problem.invalid(
          "the body is not valid: each chunk needs its length, at most 100 trailers follow");

  /**
   * Chromium sends the prefetch of any site with {@code Sec-Fetch-Site: none}. After a rejection,
   * it repeats the request when the user follows the link.
   */
  private static final Problem PREFETCH =
      new Problem(Kind.CROSS_SITE, "a browser may not prefetch responses of this node");

  private static final Problem PROXY_AS_NODE =
      new Problem(
          Kind.FORBIDDEN,
          "a proxy has presented a node's certificate; give the proxy only the authority's"
              + " certificate");

  private final AllowedHosts hosts;

  /** The last allowed {@code Host}. A client sends the same one with each request. */
  private @Nullable String allowedHost;

  /** Creates the check of one connection. */
  public RequestCheck(AllowedHosts hosts) {
    this.hosts = hosts;
  }

  /**
   * Returns why a message is malformed, or null. The length of a body must be unambiguous: a proxy
   * that reads {@code Transfer-Encoding} and {@code Content-Length} differently could otherwise be
   * used for request smuggling.
   */
  static @Nullable Problem malformed(Object message) {
    if (message instanceof HttpRequest request) {
      HttpHeaders headers = request.headers();
      if (request.decoderResult().isFailure()) {
        // the codec ignores all later input, but the framework would not always close the
        // connection
        return HeaderLimit.problemOf(request.decoderResult().cause());
      }
      if (request.protocolVersion().equals(HttpVersion.HTTP_1_1)
          && headers.getAll(HttpHeaderNames.HOST).size() != 1) {
        return BAD_HOST;
      }
      String method = request.method().name();
      if (!method.equals(method.toUpperCase(Locale.ROOT))) {
        return BAD_METHOD; // the framework would take "get" for GET, and Netty would not
      }
      if (!hasAsciiPath(request.uri())) {
        return BAD_PATH; // the framework's String.toUpperCase takes quadratic time for U+00DF
      }
      if (headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY1)) {
        return WEBSOCKET_DRAFT; // Netty reads a body of 8 bytes, which a proxy does not expect
      }
      List<String> encodings = headers.getAll(HttpHeaderNames.TRANSFER_ENCODING);
      return encodings.isEmpty()
              || (encodings.size() == 1
                  && encodings.getFirst().equalsIgnoreCase("chunked")
                  && !headers.contains(HttpHeaderNames.CONTENT_LENGTH))
          ? null
          : BAD_FRAMING;
    }
    return message instanceof HttpContent body && body.decoderResult().isFailure()
        ? BAD_BODY
        : null;
  }

  /** Returns whether the body of a request or response has the media type of replication. */
  static boolean isReplicationStream(HttpMessage head) {
    return head.headers().get(HttpHeaderNames.CONTENT_TYPE, "").startsWith(STREAM);
  }

  /** Returns whether a request has the method, the path and the media type of replication. */
  public static boolean opensReplicationStream(HttpRequest request, Route route) {
    return route.handler() == Handler.REPLICATION
        && request.uri().equals(route.path())
        && isReplicationStream(request);
  }

  /** Returns whether a request replicates, confirms a read, or is one that a node forwards. */
  public static boolean isBetweenNodes(HttpRequest request, Route route) {
    return opensReplicationStream(request, route)
        || (route.handler() == Handler.READ_INDEX && request.uri().equals(route.path()))
        || request.headers().contains(TOKEN_NAME);
  }

  /**
   * Returns a problem if the lists of a request have too many values, else null. The framework
   * keeps objects for each value: an {@code Accept} header of 8 KB would take 350 KB.
   */
  public static @Nullable Problem longLists(HttpRequest request) {
    int values = 1 + separators(request.uri(), '&');
    for (AsciiString name : LIST_HEADERS) {
      for (String list : request.headers().getAll(name)) {
        values += 1 + separators(list, ',');
      }
    }
    return values <= MAX_LIST_VALUES
        ? null
        : Problem.invalid(
            "the query, Accept, Content-Type and Prefer may together have at most "
                + MAX_LIST_VALUES
                + " values and parameters");
  }

  /** Counts a separator and the semicolons. */
  private static int separators(String list, char separator) {
    int count = 0;
    for (int i = 0; i < list.length(); i++) {
      count += list.charAt(i) == separator || list.charAt(i) == ';' ? 1 : 0;
    }
    return count;
  }

  private static boolean hasAsciiPath(String target) {
    for (int i = 0; i < target.length() && target.charAt(i) != '?'; i++) {
      if (target.charAt(i) > 0x7f) {
        return false;
      }
    }
    return true;
  }

  /** Returns why a well-formed request is rejected, or null. */
  public @Nullable Problem rejection(HttpRequest request, Channel channel) {
    Problem misdirected = misdirected(request, channel);
    return misdirected == null ? crossSite(request, channel) : misdirected;
  }

  /**
   * Rejects a replication stream, a forwarded request or a repair that a node has addressed to
   * another node (RFC 9110, 7.4). A certificate names no address, so a listener at a stopped node's
   * address can relay a connection to any node. TLS keeps the listener from changing {@code Host}.
   */
  private @Nullable Problem misdirected(HttpRequest request, Channel channel) {
    String host = request.headers().get(HttpHeaderNames.HOST, "");
    if ((isReplicationStream(request)
            || request.headers().contains(TOKEN_NAME)
            || request.uri().startsWith("/frames?"))
        && new ClientConnection(channel).isNode()
        && channel.localAddress() instanceof InetSocketAddress local
        && !hosts.identifiesThisNode(host, local)) {
      return new Problem(
          Kind.UNKNOWN_HOST,
          ("a request for the node at '%s' has reached the node at %s; other nodes must use this"
                  + " URL, which --advertise sets")
              .formatted(host, hosts.advertised()));
    }
    return null;
  }

  /**
   * Returns why a request may come from a foreign web page, or null. Such a page may send neither
   * requests to an unknown host (DNS rebinding) nor requests that change something (cross-site
   * request forgery). A proxy that presents a node's certificate would make every page a node.
   */
  private @Nullable Problem crossSite(HttpRequest request, Channel channel) {
    HttpHeaders headers = request.headers();
    for (String host : headers.getAll(HttpHeaderNames.HOST)) {
      if (!host.equals(allowedHost) && !hosts.allows(host, localAddress(channel))) {
        return new Problem(
            Kind.UNKNOWN_HOST,
            ("the Host is '%s'; it must be localhost, a loopback address, or a name in the setting"
                    + " %s of this node")
                .formatted(host, AllowedHosts.SETTING));
      }
      allowedHost = host;
    }
    if ((headers.contains(FORWARDED_FOR) || headers.contains(FORWARDED))
        && new ClientConnection(channel).isNode()) {
      return PROXY_AS_NODE;
    }
    String origin = headers.get(HttpHeaderNames.ORIGIN);
    if (origin != null && hosts.origins().contains(origin)) {
      return null;
    }
    boolean foreign =
        origin != null && !hosts.allowsOrigin(origin, headers.get(HttpHeaderNames.HOST));
    boolean isCrossSite = CROSS_SITE.equalsIgnoreCase(headers.get(FETCH_SITE));
    if (HttpMethod.GET.equals(request.method()) || HttpMethod.HEAD.equals(request.method())) {
      if (headers.contains(PURPOSE)) {
        return PREFETCH;
      }
      // a page that embeds or fetches a response learns its success or its duration
      boolean isLink = DOCUMENT.equals(headers.get(FETCH_DESTINATION, DOCUMENT));
      boolean isOtherOrigin = isCrossSite || SAME_SITE.equalsIgnoreCase(headers.get(FETCH_SITE));
      boolean isWebSocket = headers.contains(HttpHeaderNames.UPGRADE); // has no Sec-Fetch-Site
      return (isOtherOrigin && !isLink && (origin == null || foreign)) || (isWebSocket && foreign)
          ? new Problem(
              Kind.CROSS_SITE,
              "a web page of another site may not embed or fetch responses of this node, unless the"
                  + " setting replog.http.origins has its origin")
          : null;
    }
    if (!foreign && !isCrossSite) {
      return null;
    }
    return new Problem(
        Kind.CROSS_SITE,
        ("a web page of %s may not send %s requests to this node; pages of the node itself may, and"
                + " of the origins in its setting replog.http.origins")
            .formatted(
                origin == null ? "another site" : "the origin '" + origin + "'", request.method()));
  }

  private static @Nullable InetAddress localAddress(Channel channel) {
    return channel.localAddress() instanceof InetSocketAddress local ? local.getAddress() : null;
  }
}
