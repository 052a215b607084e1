package io.replog.http.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Permission;
import io.replog.http.route.Route;
import io.replog.http.settings.AllowedHosts;
import io.replog.trust.Caller;
import io.replog.trust.ClientPolicy;
import io.replog.trust.Role;
import io.replog.trust.Scope;
import io.replog.trust.SignedTokens;
import io.replog.trust.Tokens;
import jakarta.inject.Singleton;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the {@link Caller} of each request by its token or by a node's TLS certificate, and decides
 * whether a caller has a permission. A node may forward a request for a client whose token it has
 * checked. The forwarding node sends the client's role, never the client's token.
 */
@Singleton
public final class RequestAuthenticator {
  private static final Logger LOG = LoggerFactory.getLogger(RequestAuthenticator.class);

  /**
   * Header with the role of the client for whom a node forwards a request. Ignored unless a node
   * sends it.
   */
  public static final String ON_BEHALF_OF = "Replog-On-Behalf-Of";

  /** Like {@link #ON_BEHALF_OF}, with the name of the client's token; empty for none. */
  public static final String TOKEN_NAME = "Replog-Tenant";

  /** Follows the role in {@link #ON_BEHALF_OF} if the token has a prefix. */
  private static final String STREAMS = " streams=";

  /** This role has no rights. Without the header, the request would have a node's rights. */
  private static final String NO_ROLE = "none";

  private static final Caller LOCAL_OPERATOR =
      new Caller(false, null, Role.OPERATE.text(), null, new Scope.All());

  private static final Pattern PROXY_HEADER =
      Pattern.compile("Forwarded|X-Forwarded-.*|X-Real-IP|Via", Pattern.CASE_INSENSITIVE);

  /** Anybody can send wrong credentials, and could otherwise fill the disk with warnings. */
  private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);

  private final @Nullable AccessSettings access;
  private final @Nullable TokenRevocation revocation;
  private final AtomicLong rejections = new AtomicLong();
  private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());

  RequestAuthenticator(@Nullable AccessSettings access, @Nullable TokenRevocation revocation) {
    this.access = access;
    this.revocation = revocation;
  }

  /** Returns new headers that name a client to another node. The token itself stays here. */
  public static HttpHeaders onBehalfOf(Caller client) {
    var headers =
        new DefaultHttpHeaders().set(TOKEN_NAME, Objects.requireNonNullElse(client.token(), ""));
    String role =
        switch (client.scope()) {
          case Scope.All() -> client.role();
          case Scope.Prefix(String prefix) ->
              client.role() + STREAMS + URLEncoder.encode(prefix, UTF_8);
          case Scope.Signed _ -> NO_ROLE;
        };
    return role == null ? headers : headers.set(ON_BEHALF_OF, role);
  }

  /** Returns the sender of a request. On the connection's event loop. */
  public Caller authenticate(HttpHeaders headers, ClientConnection connection) {
    if (access == null || revocation == null) {
      return Caller.ANONYMOUS;
    }
    if (connection.isNode()) {
      if (!revocation.trackNode(connection.channel())) {
        return reject(connection, "the node's certificate is no longer valid");
      }
      String token = headers.get(TOKEN_NAME, "");
      // Only a node without tokens forwards a client's request without a role. While a rollout
      // turns the chart's default on or off, such a node lets its clients do everything.
      boolean isOfOpenNode = access.openLoopback() && headers.contains(TOKEN_NAME);
      String[] role =
          headers
              .get(ON_BEHALF_OF, isOfOpenNode ? Role.OPERATE.text() : Caller.NODE_ROLE)
              .split(STREAMS, 2);
      return access
          .tls()
          .clientPolicy()
          .conflictWith(headers.get(ClientPolicy.HEADER))
          .map(conflict -> reject(connection, conflict))
          .orElse(
              new Caller(
                  true,
                  token.isEmpty() ? null : token,
                  role[0],
                  null,
                  Scope.of(role.length == 1 ? null : URLDecoder.decode(role[1], UTF_8))));
    }
    List<String> given = headers.getAll(HttpHeaderNames.AUTHORIZATION);
    Tokens.Holder holder =
        revocation.trackClient(connection.channel(), given.size() == 1 ? given.getFirst() : null);
    if (holder != null) {
      return new Caller(
          false, holder.name(), holder.role().text(), null, Scope.of(holder.streams()));
    } else if (given.isEmpty()) {
      return access.openLoopback() && !access.sharedLoopback() && isPortForward(headers, connection)
          ? LOCAL_OPERATOR
          : Caller.ANONYMOUS;
    } else if (given.size() > 1) {
      return reject(connection, "the request has more than one Authorization header");
    }
    String token = AccessSettings.token(given.getFirst());
    if (token == null) {
      return reject(
          connection,
          "the authentication scheme must be Bearer, or Basic with the token as the password");
    } else if (!SignedTokens.isJwt(token)) {
      return reject(connection, "unknown token");
    } else if (access.signed() == null) {
      return reject(
          connection, "unknown token; signed tokens need replog.auth.jwt-secret-file on this node");
    }
    try {
      Scope.Signed scope = access.signed().get().verify(token, Instant.now());
      revocation.trackSigned(connection.channel(), scope);
      return new Caller(false, null, null, null, scope);
    } catch (SignedTokens.RejectedException e) {
      return reject(connection, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns whether a request comes as those of a port-forward do. The proxy of a service mesh may
   * relay other pods' requests from the rest of 127/8, or with the name of a Service as the host.
   * Most other proxies add a header.
   */
  private static boolean isPortForward(HttpHeaders headers, ClientConnection connection) {
    List<String> hosts = headers.getAll(HttpHeaderNames.HOST);
    return connection.channel().remoteAddress() instanceof InetSocketAddress from
        && (NetUtil.LOCALHOST4.equals(from.getAddress())
            || NetUtil.LOCALHOST6.equals(from.getAddress()))
        && hosts.size() == 1
        && AllowedHosts.isLocalhostOrLoopbackAddress(hosts.getFirst())
        && headers.names().stream().noneMatch(PROXY_HEADER.asMatchPredicate());
  }

  /** Returns whether a caller has a permission for a route that is not one of streams. */
  public boolean allows(Caller caller, Permission permission) {
    return (caller.scope() instanceof Scope.All || permission == Permission.OPEN)
        && allowsOnStreams(caller, permission);
  }

  /**
   * Returns whether a caller's role has a permission for the streams that it {@link
   * Caller#reaches}.
   */
  public boolean allowsOnStreams(Caller caller, Permission permission) {
    if (access == null) {
      return true;
    }
    String role = caller.role();
    if (access.tokens() == null && permission != Permission.JOIN && permission != Permission.NODE) {
      return !caller.isNode() || role != null;
    }
    return Caller.NODE_ROLE.equals(role)
        ? permission.isGivenToNodes()
        : permission.isGivenTo(role == null ? null : Role.of(role).orElse(null));
  }

  /** Returns whether a caller may use a route for the streams that it {@link Caller#reaches}. */
  public boolean allowsOnStreams(Caller caller, Route route) {
    return (caller.scope() instanceof Scope.Signed && route.admitsSignedTokens())
        || allowsOnStreams(caller, route.permission());
  }

  /** Returns whether a caller has valid credentials, or needs none. */
  public boolean knows(Caller caller) {
    return caller.scope() instanceof Scope.Signed || allowsOnStreams(caller, Permission.METRICS);
  }

  /**
   * Rejects a stream outside the scope of the caller's token, whether the stream exists or not.
   *
   * @throws ProblemException 403
   */
  public static void requireReach(Caller caller, String stream) {
    if (!caller.reaches(stream)) {
      throw new ProblemException(
          new Problem(Kind.FORBIDDEN, Objects.requireNonNull(limit(caller))));
    }
  }

  /** Returns the 403 for a prefix that is not {@link Scope#listable}. */
  public static Problem mayNotList(Caller caller) {
    return new Problem(
        Kind.FORBIDDEN,
        caller.scope() instanceof Scope.Signed
            ? "a signed token may only list and watch a prefix that begins with an item of its"
                + " claim replog.list; replog.read does not allow that"
            : Objects.requireNonNull(limit(caller)));
  }

  /** Returns what limits a caller beside its role, or null. */
  private static @Nullable String limit(Caller caller) {
    return switch (caller.scope()) {
      case Scope.All() -> caller.rejection();
      case Scope.Prefix(String prefix) ->
          "this token reaches only the streams whose names begin with " + prefix;
      case Scope.Signed _ ->
          "a signed token may only read the streams in its claim replog.read, where a prefix ends"
              + " with /";
    };
  }

  /**
   * Returns the response to a caller without a permission: 401 if the credentials are missing or
   * not valid, and 403 if the role is too low or only nodes have the permission. The challenge
   * never names Basic, because a browser would then remember the token and send it for other pages.
   */
  public MutableHttpResponse<byte[]> denial(Caller caller, Permission permission) {
    return hasCredentials(caller) || permission == Permission.NODE
        ? new Problem(Kind.FORBIDDEN, lacks(caller, permission))
            .with("needs", permission.text())
            .response()
        : challenge(caller.rejection(), permission, "invalid_token");
  }

  /**
   * Like {@link #denial} for an append with {@code Producer-Id}, but always 401. To a producer, 403
   * means that its epoch is old, and the protocol's clients then try higher epochs without end.
   */
  public MutableHttpResponse<byte[]> producerDenial(Caller caller) {
    return hasCredentials(caller)
        ? challenge(lacks(caller, Permission.APPEND), Permission.APPEND, "insufficient_scope")
        : denial(caller, Permission.APPEND);
  }

  private static boolean hasCredentials(Caller caller) {
    return caller.role() != null || caller.scope() instanceof Scope.Signed;
  }

  private static String lacks(Caller caller, Permission permission) {
    String why = limit(caller);
    return "permission required: " + permission.text() + (why == null ? "" : "; " + why);
  }

  private MutableHttpResponse<byte[]> challenge(
      @Nullable String why, Permission permission, String error) {
    String secret = access == null ? null : access.tokensSecret();
    String where =
        secret == null
            ? ""
            : "; the Kubernetes Secret %s has read-token, append-token and client-token"
                .formatted(secret);
    return new Problem(
            Kind.UNAUTHENTICATED,
            (why == null ? "send a token: Authorization: Bearer TOKEN" : why) + where)
        .with("needs", permission.text())
        .response()
        .header(
            "WWW-Authenticate",
            "Bearer realm=\"replog\"" + (why == null ? "" : ", error=\"" + error + "\""));
  }

  private Caller reject(ClientConnection connection, String why) {
    long total = rejections.incrementAndGet();
    long now = System.nanoTime();
    long due = nextWarningNanos.get();
    if (now - due >= 0 && nextWarningNanos.compareAndSet(due, now + WARNING_INTERVAL.toNanos())) {
      LOG.warn(
          "rejected credentials from={} total={} why={}",
          connection.channel().remoteAddress(),
          total,
          why);
    }
    return new Caller(connection.isNode(), null, null, why, new Scope.All());
  }
}
