package io.replog.client;

import io.replog.tls.StrictSslContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import org.apache.hc.core5.net.InetAddressUtils;
import org.jspecify.annotations.Nullable;

/**
 * The pool of the connections to one node. It opens one for each request that finds none idle,
 * through the HTTP proxy that the {@link ProxySelector} names, and with TLS. Thread-safe.
 */
final class Connections implements AutoCloseable {
  private final URI url;
  private final boolean hasTls;
  private final @Nullable ProxySelector proxies = ProxySelector.getDefault();
  private final Set<Connection> all = ConcurrentHashMap.newKeySet();

  /** The last one has been used last, so that those which a peak has left over expire. */
  private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();

  private volatile boolean isClosed;

  Connections(URI url) {
    this.url = url;
    this.hasTls = ReplogClient.isHttps(url);
  }

  /** Returns the value of the header {@code Host}. */
  String authority() {
    return url.getHost() + (port() == defaultPort() ? "" : ":" + port());
  }

  /** Returns null if no connection is idle. */
  @Nullable Connection takeIdle() {
    for (Connection next = idle.pollLast(); next != null; next = idle.pollLast()) {
      if (next.resume()) {
        return next;
      }
      next.close();
    }
    return null;
  }

  /**
   * @param tls null for the JDK's authorities
   * @param limit for all steps together
   * @throws SSLHandshakeException for any failure of TLS before the limit
   * @throws InterruptedIOException after an interrupt
   */
  Connection open(@Nullable SSLContext tls, Duration limit)
      throws UnreachableException,
          LostAnswerException,
          SSLHandshakeException,
          InterruptedIOException {
    if (url.getHost() == null || !(hasTls || "http".equalsIgnoreCase(url.getScheme()))) {
      throw new IllegalArgumentException("the URL " + url + " needs http or https, and a host");
    }
    InetSocketAddress proxy = proxy();
    Connection connection = null;
    boolean isOpen = false;
    try {
      connection = new Connection(idle::addLast, this::forget);
      all.add(connection);
      if (isClosed) {
        throw Transport.closedFailure();
      }
      var _ = connection.socket().limit(limit, "no connection within " + limit.toSeconds() + " s");
      connect(connection, proxy);
      if (hasTls) {
        startTls(connection, tls);
      }
      isOpen = true;
      return connection;
    } catch (SSLHandshakeException e) {
      throw e;
    } catch (IOException e) {
      if (e instanceof InterruptedIOException interrupt && !(e instanceof SocketTimeoutException)) {
        throw interrupt;
      } else if (isClosed) {
        throw Transport.closedFailure();
      }
      String at =
          proxy == null ? "" : " at the proxy " + proxy.getHostString() + ":" + proxy.getPort();
      throw new UnreachableException(url, reason(e) + at, e);
    } finally {
      if (connection != null && !isOpen) {
        connection.close();
      }
    }
  }

  boolean isClosed() {
    return isClosed;
  }

  @Override
  public void close() {
    isClosed = true;
    all.forEach(Connection::close);
  }

  private void forget(Connection connection) {
    all.remove(connection);
    idle.remove(connection);
  }

  private @Nullable InetSocketAddress proxy() {
    List<Proxy> choices = proxies == null ? List.of() : proxies.select(url);
    return choices.isEmpty() || choices.getFirst().type() != Proxy.Type.HTTP
        ? null
        : (InetSocketAddress) choices.getFirst().address();
  }

  private void connect(Connection connection, @Nullable InetSocketAddress proxy)
      throws IOException {
    if (proxy == null) {
      connection.socket().connect(url.getHost(), port());
      return;
    }
    connection.socket().connect(proxy.getHostString(), proxy.getPort());
    if (hasTls) {
      int status = connection.tunnelTo(url.getHost() + ":" + port());
      if (status / 100 != 2) {
        throw new IOException("no tunnel (status " + status + ")");
      }
    } else {
      connection.setTargetPrefix("http://" + authority());
    }
  }

  private void startTls(Connection connection, @Nullable SSLContext tls) throws IOException {
    try {
      connection.startTls(engineOf(tls));
    } catch (SSLHandshakeException | InterruptedIOException e) {
      throw e;
    } catch (IOException | IllegalStateException e) { // the latter for a record that is too long
      if (isClosed) {
        throw new ClosedChannelException();
      }
      String why = e.getMessage() == null ? "the server has ended it" : e.getMessage();
      throw new SSLHandshakeException("the TLS handshake has failed: " + why, e);
    }
  }

  /** Only the engines of a {@link StrictSslContext} have its checks, and not its sockets. */
  private SSLEngine engineOf(@Nullable SSLContext tls) {
    String host = url.getHost().replaceAll("^\\[|[.\\]]$", "");
    SSLEngine engine = StrictSslContext.of(tls).createSSLEngine(host, port());
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    if (!host.contains(":") && !InetAddressUtils.isIPv4(host)) {
      parameters.setServerNames(List.of(new SNIHostName(host)));
    }
    engine.setSSLParameters(parameters);
    return engine;
  }

  private int port() {
    return url.getPort() < 0 ? defaultPort() : url.getPort();
  }

  private int defaultPort() {
    return hasTls ? 443 : 80;
  }

  private static String reason(IOException e) {
    return e instanceof UnknownHostException
        ? "no such host"
        : Objects.requireNonNullElse(e.getMessage(), "the connection has failed");
  }
}
