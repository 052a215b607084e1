package io.replog.http.access;

import io.micronaut.context.annotation.Requires;
import io.micronaut.core.async.publisher.Publishers;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.security.authentication.Authentication;
import io.micronaut.security.filters.AuthenticationFetcher;
import io.replog.http.response.ClientConnection;
import io.replog.http.tenant.Tenant;
import io.replog.trust.ClientPolicy;
import io.replog.trust.Tokens;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates the sender of a request by bearer token or by a node's TLS certificate, before
 * {@link AccessRule} decides. A node may forward a request for a client whose token it has checked.
 * The forwarding node sends the client's role, never the client's token.
 */
@Singleton
@Requires(beans = AccessSettings.class)
public final class RequestAuthenticator implements AuthenticationFetcher<HttpRequest<?>> {
  private static final Logger LOG = LoggerFactory.getLogger(RequestAuthenticator.class);

  /** Anybody can send wrong credentials, and could otherwise fill the disk with warnings. */
  private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);

  static final String BEARER = "Bearer";

  /**
   * Header with the role of the client for whom a node forwards a request. Ignored unless a node
   * sends it.
   */
  public static final String ON_BEHALF_OF = "Replog-On-Behalf-Of";

  private static final String REJECTION_REASON = "replog.refused-because";
  private static final String NO_TOKEN = "";

  private final AccessSettings access;
  private final TokenRevocation revocation;
  private final AtomicLong rejections = new AtomicLong();
  private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());

  RequestAuthenticator(AccessSettings access, TokenRevocation revocation) {
    this.access = access;
    this.revocation = revocation;
  }

  @Override
  public Publisher<Authentication> fetchAuthentication(HttpRequest<?> request) {
    Authentication authentication = authenticate(request);
    return authentication == null ? Publishers.empty() : Publishers.just(authentication);
  }

  private @Nullable Authentication authenticate(HttpRequest<?> request) {
    if (ClientConnection.of(request).isNode()) {
      if (!revocation.trackNode(ClientConnection.of(request).channel())) {
        return reject(request, "the node's certificate is no longer valid");
      }
      Optional<String> conflict =
          access.tls().clientPolicy().conflictWith(request.getHeaders().get(ClientPolicy.HEADER));
      if (conflict.isPresent()) {
        return reject(request, conflict.get());
      }
      String role = request.getHeaders().get(ON_BEHALF_OF);
      return authentication(AccessRule.NODE_ROLE, role == null ? AccessRule.NODE_ROLE : role);
    }
    List<String> given = request.getHeaders().getAll(HttpHeaders.AUTHORIZATION);
    if (given.isEmpty()) {
      return null;
    }
    String first = given.getFirst();
    int space = first.indexOf(' ');
    String scheme = space < 0 ? first : first.substring(0, space);
    if (given.size() > 1) {
      return reject(request, "the request has more than one Authorization header");
    }
    if (scheme.equalsIgnoreCase(BEARER)) {
      return authenticateToken(
          request, first, space < 0 ? NO_TOKEN : first.substring(space + 1).strip());
    }
    return reject(request, "the authentication scheme must be " + BEARER);
  }

  private @Nullable Authentication authenticateToken(
      HttpRequest<?> request, String header, String token) {
    // the connection keeps the token, and no memory limit counts the token
    revocation.trackToken(request, token.length() > Tokens.MAX_LENGTH ? NO_TOKEN : token);
    // the same check as for the tenant: a request with a role must never escape its quotas
    Tokens.Holder holder = access.holder(header);
    if (holder == null) {
      return reject(request, "unknown token");
    }
    ClientConnection.setTenant(request, new Tenant.Client(holder.name()));
    return authentication(holder.name(), holder.role().text());
  }

  private static Authentication authentication(String name, String role) {
    return Authentication.build(name, List.of(role), Map.of());
  }

  /** Returns the role of the client that sent a request, or null if clients need no token. */
  public static @Nullable String role(HttpRequest<?> request) {
    return request
        .getUserPrincipal(Authentication.class)
        .flatMap(authentication -> authentication.getRoles().stream().findFirst())
        .orElse(null);
  }

  private @Nullable Authentication reject(HttpRequest<?> request, String why) {
    long total = rejections.incrementAndGet();
    long now = System.nanoTime();
    long due = nextWarningNanos.get();
    if (now - due >= 0 && nextWarningNanos.compareAndSet(due, now + WARNING_INTERVAL.toNanos())) {
      LOG.warn(
          "rejected credentials from={} total={} why={}", request.getRemoteAddress(), total, why);
    }
    request.setAttribute(REJECTION_REASON, why);
    return null;
  }

  /** Returns why the credentials were rejected, or null if they were missing or accepted. */
  static @Nullable String rejectionReason(HttpRequest<?> request) {
    return request.getAttribute(REJECTION_REASON, String.class).orElse(null);
  }
}
