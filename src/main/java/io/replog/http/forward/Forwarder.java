package io.replog.http.forward;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.micronaut.core.io.buffer.ReadBufferFactory;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.Permits;
import io.replog.http.settings.HttpSettings;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.http.settings.Timeouts;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Faults;
import io.replog.node.api.Node;
import io.replog.replication.http.PeerCall;
import io.replog.replication.http.PeerHttp;
import io.replog.replication.http.StreamBody;
import io.replog.trust.Caller;
import jakarta.inject.Singleton;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends requests to the active master: those of clients, and this node's own. A forwarded request
 * is not forwarded again. The forwarder does not retry, because only the client knows whether a
 * retry is safe. Its results never fail: they are the master's response, or a problem. Thread-safe.
 */
@Singleton
public final class Forwarder {
  private static final String FORWARDED_BY = "Replog-Forwarded-By";

  private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);
  private static final int MAX_REQUESTS = 256;
  private static final int MAX_ANSWER_BYTES = 2 << 20;

  /** How long a deposed master has to say that it has not taken a request. */
  private static final Duration TIME_TO_REFUSE = Duration.ofMillis(250);

  /** These headers of a response concern only the connection to the master. */
  private static final Set<String> NOT_RELAYED =
      Set.of("connection", "content-length", "date", "transfer-encoding");

  private final Node node;
  private final OpenResponses openResponses;
  private final PeerHttp peers;
  private final ProxyTimeouts timeouts;
  private final Duration timeAfterTakeover;
  private final Permits appends = new Permits(MAX_REQUESTS);

  /** Long polls and slow readers must not take the places of appends. */
  private final Permits others = new Permits(MAX_REQUESTS);

  /** URL of the master to which the last forwarded request failed; empty if it was answered. */
  private volatile String unreachable = "";

  Forwarder(
      Node node,
      OpenResponses openResponses,
      HttpSettings settings,
      Timeouts fixed,
      PeerHttp peers) {
    this.timeAfterTakeover = fixed.afterTakeover();
    this.peers = peers;
    this.timeouts = settings.proxy();
    this.node = node;
    this.openResponses = openResponses;
  }

  /** Returns the limit of forwarded appends, or that of all other requests. */
  public Permits permits(boolean isAppend) {
    return isAppend ? appends : others;
  }

  /** Returns whether another node has forwarded a request. */
  public static boolean isForwarded(HttpHeaders headers) {
    return headers.contains(FORWARDED_BY);
  }

  /**
   * Rejects a request if an injected fault partitions this node from the node that forwarded it.
   *
   * @throws ProblemException 503
   */
  public static void rejectIfPartitioned(HttpHeaders headers, Faults faults) {
    String by = headers.get(FORWARDED_BY);
    if (by != null && faults.partitionedFrom().contains(by)) {
      throw new ProblemException(
          new Problem(
              Kind.NOT_ACTIVE,
              "an injected fault partitions this node from the node that forwarded the append"));
    }
  }

  /**
   * Forwards the request of a client. The response's body is a byte array or a {@link StreamBody}.
   *
   * @param active URL of the active master
   * @param connection the client's connection; when it closes, the forwarder cancels the request to
   *     the master
   */
  public CompletableFuture<HttpResponse<?>> forward(
      String active, ForwardedRequest request, Caller caller, ClientConnection connection) {
    if (drawInjectedFault()) {
      return CompletableFuture.completedFuture(unreachable(active));
    }
    URI url = URI.create(active + request.target());
    var headers =
        RequestAuthenticator.onBehalfOf(caller).set(FORWARDED_BY, node.id()).add(request.headers());
    Permits permits = permits(request.isAppend());
    if (!permits.tryAcquire()) {
      connection.letGo();
      return CompletableFuture.completedFuture(
          permits
              .exceeded(
                  "forwarded %s (the active master takes more)"
                      .formatted(request.isAppend() ? "appends" : "requests"))
              .with("active", active)
              .response());
    }
    HttpMethod method = request.method();
    boolean isAppend = request.isAppend(); // the callbacks must not keep the body
    PeerCall call = peers.send(method, url, headers, request.body(), timeouts.connect());
    call.onEnd(permits::release);
    call.onEnd(connection.onClose(call::cancel)::close);
    watch(call, active);
    if (request.timeout() != null) {
      call.limitSilenceBeforeHead(request.timeout().plus(timeouts.answer()));
    }
    return call.head()
        .thenCompose(head -> relay(call, head))
        .exceptionally(
            failure -> {
              call.cancel();
              if (connection.channel().isActive()) {
                logFailure(active, isAppend, failure);
              }
              boolean isRead = method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD);
              return call.hasBegun() && !isRead
                  ? unknownOutcome(active, isAppend)
                  : unreachable(active);
            });
  }

  /**
   * Sends a request of this node itself. The response's body is a byte array. The caller limits the
   * number of its requests.
   *
   * @param target the path and the query
   * @param body JSON, or empty
   */
  CompletableFuture<HttpResponse<?>> ask(
      String active, HttpMethod method, String target, byte[] body) {
    if (drawInjectedFault()) {
      return CompletableFuture.completedFuture(unreachable(active));
    }
    var headers = new DefaultHttpHeaders();
    if (body.length > 0) {
      headers.set(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON);
    }
    PeerCall call =
        peers.send(method, URI.create(active + target), headers, body, timeouts.connect());
    watch(call.limitSilence(timeouts.answer()), active);
    return call.head()
        .thenCompose(head -> collect(call, head, MAX_ANSWER_BYTES))
        .exceptionally(
            failure -> {
              LOG.debug("could not ask active={}: {}", active, failure.getMessage());
              return unreachable(active);
            });
  }

  private void watch(PeerCall call, String master) {
    call.onEnd(openResponses.add(call::cancel)::close);
    call.onEnd(node.onClusterChange(() -> cancelIfDeposed(call, master))::close);
  }

  /** A master that is paused (SIGSTOP) or partitioned would never respond. */
  private void cancelIfDeposed(PeerCall call, String master) {
    ClusterView.Active now = node.cluster().active();
    if (now == null) { // the master may only be late, or about to name its successor
      CompletableFuture.delayedExecutor(timeAfterTakeover.toMillis(), MILLISECONDS, Runnable::run)
          .execute(
              () -> {
                if (node.cluster().active() == null) {
                  call.headWithin(Duration.ZERO);
                }
              });
    } else if (!now.url().equals(master)) {
      call.limitSilence(timeAfterTakeover).headWithin(TIME_TO_REFUSE);
    }
  }

  /** Streams a long response, which can contain the whole log. */
  private CompletableFuture<HttpResponse<?>> relay(
      PeerCall call, io.netty.handler.codec.http.HttpResponse head) {
    return head.status().equals(HttpResponseStatus.NO_CONTENT)
            || HttpUtil.getContentLength(head, Long.MAX_VALUE) <= MemoryBudget.MIN_CHUNK_BYTES
        ? collect(call, head, MemoryBudget.MIN_CHUNK_BYTES)
        : CompletableFuture.completedFuture(
            copy(head)
                .body(new StreamBody(call.body().map(ReadBufferFactory.getJdkFactory()::adapt))));
  }

  private CompletableFuture<HttpResponse<?>> collect(
      PeerCall call, io.netty.handler.codec.http.HttpResponse head, int maxBytes) {
    return call.collect(maxBytes, _ -> {}).thenApply(copy(head)::body);
  }

  private MutableHttpResponse<Object> copy(io.netty.handler.codec.http.HttpResponse head) {
    unreachable = "";
    MutableHttpResponse<Object> response =
        HttpResponse.status(head.status().code(), head.status().reasonPhrase())
            .header(FORWARDED_BY, node.id());
    for (var header : head.headers()) {
      if (!NOT_RELAYED.contains(header.getKey().toLowerCase(Locale.ROOT))) {
        response.header(header.getKey(), header.getValue());
      }
    }
    return response;
  }

  /**
   * Returns whether an injected fault (a partition or a drop) keeps this request from the active
   * master.
   */
  private boolean drawInjectedFault() {
    ClusterView.Active active = node.cluster().active();
    Faults faults = node.faults();
    return (active != null && faults.partitionedFrom().contains(active.node()))
        || (faults.dropRate() > 0 && ThreadLocalRandom.current().nextDouble() < faults.dropRate());
  }

  private void logFailure(String active, boolean isAppend, Throwable failure) {
    LOG.atLevel(active.equals(unreachable) ? Level.DEBUG : Level.WARN)
        .log(
            "could not forward {} to active={}: {}",
            isAppend ? "an append" : "a request",
            active,
            failure.getMessage());
    unreachable = active;
  }

  private HttpResponse<?> unreachable(String active) {
    return problem(Kind.NOT_ACTIVE, "the active master at " + active + " does not respond", active);
  }

  private HttpResponse<?> unknownOutcome(String active, boolean isAppend) {
    return problem(
        Kind.UNKNOWN_OUTCOME,
        isAppend
            ? "the active master has not answered the append, but may have it; retry with the same"
                + " key or producer headers"
            : "the active master has not answered the request, but may have carried it out",
        active);
  }

  private HttpResponse<?> problem(Kind kind, String detail, String active) {
    return new Problem(kind, detail)
        .with("active", active)
        .response()
        .header(FORWARDED_BY, node.id());
  }
}
