package io.replog.http.settings;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The host names that clients may use in the {@code Host} header. A browser sends the host name of
 * a page's URL, so an unknown name reveals a page that reaches this node by DNS rebinding. {@code
 * RequestCheck} rejects the requests of such a page.
 *
 * @param enforced whether requests for other hosts are rejected
 * @param configured names from the setting {@code replog.http.hosts}; pages of these hosts may send
 *     any request
 * @param own the name or address that this node binds to, and those by which commands reach it
 * @param advertised the URL that this node advertises
 * @param origins the origins of web pages that may use the API, as browsers send them
 */
public record AllowedHosts(
    boolean enforced,
    List<String> configured,
    List<String> own,
    URI advertised,
    List<String> origins) {
  /** The setting with additional host names. */
  public static final String SETTING = "replog.http.hosts";

  private static final String LOCALHOST = "localhost";
  private static final String IPV4_MAPPED = "::ffff:";

  /** A host name or IP address and an optional port, as in RFC 9110, section 7.2. */
  private static final Pattern AUTHORITY = Pattern.compile("(\\[[0-9A-Fa-f:.]+]|[\\w.-]+)(:\\d*)?");

  public AllowedHosts {
    configured = configured.stream().map(AllowedHosts::name).toList();
    own = own.stream().map(AllowedHosts::name).toList();
  }

  /**
   * Returns whether a request may have this {@code Host}. Connections over the loopback interface
   * are always checked: through {@code kubectl port-forward}, a browser reaches a node that binds
   * to all addresses.
   *
   * @param local the local address of the connection, null if unknown
   */
  public boolean allows(String host, @Nullable InetAddress local) {
    if (!enforced && (local == null || !local.isLoopbackAddress())) {
      return true;
    }
    if (!AUTHORITY.matcher(host).matches()) {
      return false;
    }
    String name = name(host);
    boolean isOwn = own.contains(name) || name.equals(name(advertised.getHost()));
    if (name.startsWith(IPV4_MAPPED) && !isOwn) {
      return configured.contains(name); // browsers send no Sec-Fetch-Site to such an address
    }
    return isLoopback(name)
        || isOwn
        || configured.contains(name)
        || (local != null && local.equals(address(name)));
  }

  /**
   * Returns whether the {@code Host} of another node's request names this node and no other one:
   * the advertised host and port, or the address and port at which the connection has arrived. The
   * configured names do not count, because several nodes may share them.
   */
  public boolean identifiesThisNode(String host, InetSocketAddress local) {
    Matcher authority = AUTHORITY.matcher(host);
    if (!authority.matches()) {
      return false;
    }
    String name = name(host);
    String port = authority.group(2);
    InetAddress address = local.getAddress();
    boolean isLocal =
        name.equals(LOCALHOST)
            ? address.equals(NetUtil.LOCALHOST4) || address.equals(NetUtil.LOCALHOST6)
            : address.equals(address(name));
    return (isLocal && isPort(port, local.getPort()))
        || (name.equals(name(advertised.getHost())) && isPort(port, advertised.getPort()));
  }

  /**
   * @param given the port of a {@code Host} with its colon; null for the scheme's default port
   * @param port -1 for the scheme's default port
   */
  private static boolean isPort(@Nullable String given, int port) {
    return given == null ? port == -1 || port == 80 || port == 443 : given.equals(":" + port);
  }

  /** Returns whether a {@code Host} is {@code localhost} itself, or a loopback address. */
  public static boolean isLocalhostOrLoopbackAddress(String host) {
    String name = name(host);
    return AUTHORITY.matcher(host).matches() && isLoopback(name) && !name.endsWith("." + LOCALHOST);
  }

  private static boolean isLoopback(String name) {
    InetAddress address = address(name);
    return name.equals(LOCALHOST)
        || name.endsWith("." + LOCALHOST)
        || (address != null && address.isLoopbackAddress());
  }

  /** Parses an IP address. Returns null for a name, without a DNS lookup. */
  private static @Nullable InetAddress address(String name) {
    return NetUtil.createInetAddressFromIpAddressString(name);
  }

  /**
   * Returns whether an {@code Origin} header names this node itself or a configured host. A page of
   * another port of {@code localhost} belongs to another program.
   *
   * @param host the request's {@code Host}, null if the request has none
   */
  public boolean allowsOrigin(String origin, @Nullable String host) {
    int scheme = origin.indexOf("://");
    if (scheme <= 0) {
      return false;
    }
    String authority = origin.substring(scheme + 3);
    String name = name(authority);
    return AUTHORITY.matcher(authority).matches()
        && (authority.equalsIgnoreCase(host) || (configured.contains(name) && !isLoopback(name)));
  }

  /** Returns the lower-case name or address without port, brackets and trailing dot. */
  private static String name(String authority) {
    int end = authority.indexOf(']');
    if (authority.startsWith("[") && end > 0) {
      return authority.substring(1, end).toLowerCase(Locale.ROOT);
    }
    int colon = authority.indexOf(':');
    boolean hasPort = colon >= 0 && colon == authority.lastIndexOf(':');
    String name = hasPort ? authority.substring(0, colon) : authority;
    return (name.endsWith(".") ? name.substring(0, name.length() - 1) : name)
        .toLowerCase(Locale.ROOT);
  }
}
