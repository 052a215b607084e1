package io.replog.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses the proxy for a request of the AWS SDK as the AWS CLI does: by {@code HTTPS_PROXY},
 * {@code HTTP_PROXY} and {@code NO_PROXY}. A proxy in the JDK's system properties comes first.
 */
final class ProxyVariables extends ProxySelector {
  private final Map<String, String> variables;

  ProxyVariables(Map<String, String> variables) {
    this.variables = variables;
  }

  @Override
  public List<Proxy> select(URI target) {
    return proxyFor(target)
        .map(
            proxy ->
                InetSocketAddress.createUnresolved(
                    proxy.getHost(), proxy.getPort() < 0 ? 80 : proxy.getPort()))
        .map(address -> List.of(new Proxy(Proxy.Type.HTTP, address)))
        .orElseGet(() -> getDefault().select(target));
  }

  @Override
  public void connectFailed(URI target, SocketAddress proxy, IOException failure) {
    // there is no other proxy to try, and the request reports the failure
  }

  /** Returns the {@code Proxy-Authorization} of a request, if its proxy's URL names a user. */
  Optional<String> authorization(URI target) {
    return proxyFor(target)
        .map(URI::getUserInfo)
        .map(user -> user.contains(":") ? user : user + ":")
        .map(user -> "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)));
  }

  /** Names the server of a request and its proxy, without the password. */
  String describe(URI target) {
    return target.getAuthority()
        + proxyFor(target).map(proxy -> " through the proxy " + proxy.getHost()).orElse("");
  }

  private Optional<URI> proxyFor(URI target) {
    String name = target.getScheme().toUpperCase(Locale.ROOT) + "_PROXY";
    String value = variable(name);
    if (value.isEmpty()
        || !getDefault().select(target).contains(Proxy.NO_PROXY)
        || Stream.of(variable("NO_PROXY").split("[,\\s]+")).anyMatch(one -> covers(one, target))) {
      return Optional.empty();
    }
    // neither message nor cause may quote the value, which can contain a password
    String rule = name + " must be http://HOST:PORT, or http://USER:PASSWORD@HOST:PORT";
    try {
      URI proxy = new URI(value.contains("://") ? value : "http://" + value).parseServerAuthority();
      if (!"http".equalsIgnoreCase(proxy.getScheme())
          || proxy.getHost() == null
          || proxy.getPort() > 0xffff) {
        throw new ArchiveException(rule);
      }
      return Optional.of(proxy);
    } catch (URISyntaxException e) {
      throw new ArchiveException(rule + " with percent-encoding: " + e.getReason());
    }
  }

  private String variable(String name) {
    return variables
        .getOrDefault(name.toLowerCase(Locale.ROOT), variables.getOrDefault(name, ""))
        .strip();
  }

  /** An entry is {@code *}, a network, or an address or a domain with an optional port. */
  private static boolean covers(String entry, URI target) {
    String host = target.getHost().toLowerCase(Locale.ROOT);
    int port =
        target.getPort() >= 0 ? target.getPort() : target.getScheme().equals("http") ? 80 : 443;
    String domain = "." + entry.toLowerCase(Locale.ROOT).replaceFirst("^\\*?\\.", "");
    return entry.equals("*")
        || ("." + host).endsWith(domain)
        || ("." + host + ":" + port).endsWith(domain)
        || isInNetwork(host, entry.split("/", 2));
  }

  private static boolean isInNetwork(String host, String[] addressAndBits) {
    try {
      InetAddress network = InetAddress.ofLiteral(addressAndBits[0]);
      int bits =
          addressAndBits.length == 1
              ? 8 * network.getAddress().length
              : Integer.parseInt(addressAndBits[1]);
      return new IpSubnetFilterRule(network, bits, IpFilterRuleType.ACCEPT)
          .matches(new InetSocketAddress(InetAddress.ofLiteral(host), 0));
    } catch (IllegalArgumentException notAddresses) {
      return false;
    }
  }
}
