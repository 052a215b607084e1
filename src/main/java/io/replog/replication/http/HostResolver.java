package io.replog.replication.http;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Resolves the host names of other nodes without blocking the caller. A lookup can block its thread
 * for many seconds, and nothing can cancel it. So all callers share one lookup of a name, and the
 * number of lookups is limited. Thread-safe.
 */
public final class HostResolver {
  /**
   * Above the 100 secondaries that can register, and below the 256 carrier threads that all virtual
   * threads of the JVM share. Each lookup blocks a carrier thread.
   */
  static final int MAX_LOOKUPS = 200;

  private static final Map<String, CompletableFuture<InetAddress>> RUNNING = new HashMap<>();

  private HostResolver() {}

  /**
   * Returns the address of a host, at once if the host is an IP address. The caller must limit its
   * own wait.
   *
   * @return fails with an {@link UnknownHostException} as the cause if the name has no address, or
   *     if {@value #MAX_LOOKUPS} lookups of other names are running
   */
  public static CompletableFuture<InetAddress> resolve(String host) {
    CompletableFuture<InetAddress> result = new CompletableFuture<>();
    if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
      lookUp(host, result);
      return result.copy();
    }
    synchronized (RUNNING) {
      RUNNING.values().removeIf(CompletableFuture::isDone);
      CompletableFuture<InetAddress> running = RUNNING.get(host);
      if (running != null) {
        return running.copy();
      }
      if (RUNNING.size() < MAX_LOOKUPS) {
        Thread.ofVirtual().name("replog-resolve-" + host).start(() -> lookUp(host, result));
        RUNNING.put(host, result);
      } else {
        result.completeExceptionally(
            new UnknownHostException(
                "cannot resolve %s: %d other lookups wait for the DNS"
                    .formatted(host, MAX_LOOKUPS)));
      }
    }
    return result.copy();
  }

  private static void lookUp(String host, CompletableFuture<InetAddress> result) {
    try {
      result.complete(InetAddress.getByName(host));
    } catch (UnknownHostException | RuntimeException e) {
      result.completeExceptionally(new UnknownHostException("unknown host " + host).initCause(e));
    }
  }
}
