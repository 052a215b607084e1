package io.replog.replication.http;

import io.replog.tls.StrictSslContext;
import io.replog.trust.ClientPolicy;
import io.replog.trust.MutualTls;
import io.replog.trust.NodeIdentity;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates HTTP requests from this node to other nodes. With mutual TLS, only nodes of the cluster
 * can read the request or answer it, even if another process has taken over a node's address.
 *
 * @param tls certificates of this node; null if the cluster does not use TLS between nodes
 */
public record PeerHttp(@Nullable MutualTls tls) {

  /**
   * Creates a client for these requests. It ignores a proxy that the JVM is configured to use. One
   * thread computes all its TLS handshakes, so that many of them cannot take the processors from
   * the event loops.
   */
  public HttpClient client(Duration connectTimeout) {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .proxy(HttpClient.Builder.NO_PROXY)
        .connectTimeout(connectTimeout)
        .executor(executor())
        .sslContext(StrictSslContext.of(tls == null ? null : tls.context()))
        .build();
  }

  /**
   * Returns a thread-safe source of a long-lived {@link #client}. The source creates the client on
   * first use, and replaces the client when this node's certificates change: a pooled connection
   * could lead to a node whose secret was removed. Requests of the old client complete, and its
   * connections close when they are idle.
   */
  public Supplier<HttpClient> currentClient(Duration connectTimeout) {
    return new Supplier<>() {
      private @Nullable HttpClient client;
      private @Nullable NodeIdentity identity;

      @Override
      public synchronized HttpClient get() {
        NodeIdentity current = tls == null ? null : tls.identity();
        if (client == null || !Objects.equals(current, identity)) {
          identity = current;
          client = client(connectTimeout);
        }
        return client;
      }
    };
  }

  /**
   * Returns whether the other node or a limit has ended the connection of a request early, so that
   * the next request needs a new TLS handshake. False if this node has waited in vain or reached no
   * node.
   *
   * @param response null after a failure
   * @param failure as {@link CompletableFuture#handle} passes it
   */
  public static boolean lostConnection(
      @Nullable HttpResponse<?> response, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException e ? e.getCause() : failure;
    return response == null
        ? cause instanceof IOException
            && !(cause instanceof ConnectException || cause instanceof HttpTimeoutException)
        : response.headers().allValues("Connection").contains("close");
  }

  private static Executor executor() {
    ThreadPoolExecutor executor =
        new ThreadPoolExecutor(
            1,
            1,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name("peer-http").daemon(true).factory());
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }

  /**
   * Creates a request to another node.
   *
   * @param url URL of the other node for clients, {@code http} or {@code https}
   */
  public HttpRequest.Builder request(URI url) {
    return tls == null
        ? HttpRequest.newBuilder(url)
        : HttpRequest.newBuilder(MutualTls.secured(url))
            .header(ClientPolicy.HEADER, tls.clientPolicy().name());
  }
}
