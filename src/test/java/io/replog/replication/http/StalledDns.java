package io.replog.replication.http;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The resolver of the tests' JVM. During an {@link Outage}, lookups of {@code *.stalled} block. */
public final class StalledDns extends InetAddressResolverProvider {
  private static volatile @Nullable Outage current;

  /** Blocks lookups until a test closes it. The lookups then fail. */
  public static final class Outage implements AutoCloseable {
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Set<String> hosts = ConcurrentHashMap.newKeySet();

    /** Returns the number of names whose lookups have begun. */
    public int lookups() {
      return hosts.size();
    }

    @Override
    public void close() {
      ended.complete(null);
      hosts.forEach(host -> HostResolver.resolve(host).handle((_, _) -> host).join());
    }
  }

  public static Outage begin() {
    Outage outage = new Outage();
    current = outage;
    return outage;
  }

  @Override
  public String name() {
    return "stalled";
  }

  @Override
  public InetAddressResolver get(Configuration configuration) {
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        Outage outage = current;
        if (outage == null || !host.endsWith(".stalled")) {
          return configuration.builtinResolver().lookupByName(host, policy);
        }
        outage.hosts.add(host);
        outage.ended.join();
        throw new UnknownHostException(host);
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        return configuration.builtinResolver().lookupByAddress(address);
      }
    };
  }
}
