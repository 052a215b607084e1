package io.replog.http.append;

import io.micronaut.core.io.buffer.ReadBufferFactory;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpUtil;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.request.AppendHeaders;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.Permits;
import io.replog.http.settings.HttpSettings;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Forwards the appends that {@link AppendExchange} gets on a standby to the active master. A
 * forwarded append is not forwarded again. The forwarder does not retry, because only the client
 * knows whether a retry is safe.
 */
@Singleton
final class Forwarder {
  static final String FORWARDED_BY = "Replog-Forwarded-By";

  private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);
  private static final int MAX_APPENDS = 256;
  private static final int MAX_HEADERS = 16;
  private static final int MAX_HEAD_LENGTH = 2048;

  /** How long a deposed master may go on with a response that it has begun. */
  private static final Duration TIME_AFTER_TAKEOVER = Duration.ofSeconds(3);

  /** How long a deposed master has to say that it has not taken an append. */
  private static final Duration TIME_TO_REFUSE = Duration.ofMillis(250);

  private static final List<String> REQUEST_HEADERS =
      List.of(
          HttpHeaders.CONTENT_TYPE,
          AppendHeaders.IDEMPOTENCY_KEY,
          AppendHeaders.PREFER,
          AppendTraces.TRACEPARENT);
  private static final List<String> RESPONSE_HEADERS =
      List.of(
          HttpHeaders.CONTENT_TYPE,
          HttpHeaders.LOCATION,
          HttpHeaders.RETRY_AFTER,
          HttpHeaders.WWW_AUTHENTICATE,
          OutcomeMapper.REPLAYED,
          AppendHeaders.PREFERENCE_APPLIED);

  private final Node node;
  private final OpenResponses openResponses;
  private final PeerHttp peers;
  private final Duration connectTimeout;
  private final Permits permits = new Permits(MAX_APPENDS);

  /** URL of the master to which the last forwarded append failed; empty if it was answered. */
  private volatile String unreachable = "";

  Forwarder(Node node, OpenResponses openResponses, HttpSettings settings, PeerHttp peers) {
    this.peers = peers;
    this.connectTimeout = settings.proxy().connect();
    this.node = node;
    this.openResponses = openResponses;
  }

  /**
   * Returns whether a request may be forwarded: no other node has forwarded it, and its head is far
   * below the master's limits. The master would close the connection otherwise.
   */
  static boolean canForward(HttpHeaders headers, String query) {
    List<String> values =
        REQUEST_HEADERS.stream().flatMap(name -> headers.getAll(name).stream()).toList();
    return !headers.contains(FORWARDED_BY)
        && values.size() <= MAX_HEADERS
        && query.length() + values.stream().mapToInt(String::length).sum() <= MAX_HEAD_LENGTH;
  }

  /**
   * Forwards an append and returns the master's response.
   *
   * @param active URL of the active master
   * @param query query parameters of the request with the question mark, or empty
   * @param connection the client's connection; when it closes, the forwarder cancels the request to
   *     the master
   */
  CompletableFuture<HttpResponse<?>> forward(
      String active,
      String query,
      HttpHeaders headers,
      Caller caller,
      byte[] body,
      ClientConnection connection) {
    if (drawInjectedFault()) {
      return CompletableFuture.completedFuture(unreachable(active));
    }
    URI target = URI.create(active + "/messages" + query);
    var forwarded = RequestAuthenticator.onBehalfOf(caller).set(FORWARDED_BY, node.id());
    REQUEST_HEADERS.forEach(name -> forwarded.add(name, headers.getAll(name)));
    if (!permits.tryAcquire()) {
      return CompletableFuture.completedFuture(
          permits
              .exceeded("forwarded appends (the active master takes more)")
              .with("active", active)
              .response());
    }
    PeerCall call = peers.send(HttpMethod.POST, target, forwarded, body, connectTimeout);
    call.onEnd(permits::release);
    call.onEnd(connection.onClose(call::cancel)::close);
    call.onEnd(openResponses.add(call::cancel)::close);
    call.onEnd(node.onClusterChange(() -> cancelIfDeposed(call, active))::close);
    return call.head()
        .thenCompose(head -> relay(call, head))
        .exceptionally(failure -> failed(call, failure, active, connection));
  }

  /** A master that is paused (SIGSTOP) or partitioned would never respond. */
  private void cancelIfDeposed(PeerCall call, String master) {
    ClusterView.Active now = node.cluster().active();
    if (now != null && !now.url().equals(master)) {
      call.within(call.head().isDone() ? TIME_AFTER_TAKEOVER : TIME_TO_REFUSE);
    }
  }

  /** Streams a long response, which can contain the whole log. */
  private CompletableFuture<HttpResponse<?>> relay(
      PeerCall call, io.netty.handler.codec.http.HttpResponse head) {
    unreachable = "";
    MutableHttpResponse<Object> response =
        HttpResponse.status(head.status().code(), head.status().reasonPhrase())
            .header(FORWARDED_BY, node.id());
    for (String name : RESPONSE_HEADERS) {
      head.headers().getAll(name).forEach(value -> response.header(name, value));
    }
    return HttpUtil.getContentLength(head, Long.MAX_VALUE) <= MemoryBudget.MIN_CHUNK_BYTES
        ? call.collect(MemoryBudget.MIN_CHUNK_BYTES, _ -> {}).thenApply(response::body)
        : CompletableFuture.completedFuture(
            response.body(
                new StreamBody(call.body().map(ReadBufferFactory.getJdkFactory()::adapt))));
  }

  /**
   * Returns whether an injected fault (a partition or a drop) keeps this append from the active
   * master.
   */
  private boolean drawInjectedFault() {
    ClusterView.Active active = node.cluster().active();
    Faults faults = node.faults();
    return (active != null && faults.partitionedFrom().contains(active.node()))
        || (faults.dropRate() > 0 && ThreadLocalRandom.current().nextDouble() < faults.dropRate());
  }

  /**
   * Returns whether an injected fault partitions this node from the standby that forwarded a
   * request.
   */
  static boolean isPartitionedFromForwarder(HttpHeaders headers, Faults faults) {
    String by = headers.get(FORWARDED_BY);
    return by != null && faults.partitionedFrom().contains(by);
  }

  private HttpResponse<?> unreachable(String active) {
    return new Problem(Kind.NOT_ACTIVE, "the active master at " + active + " does not respond")
        .with("active", active)
        .response()
        .header(FORWARDED_BY, node.id());
  }

  private HttpResponse<?> failed(
      PeerCall call, Throwable failure, String active, ClientConnection connection) {
    call.cancel();
    if (connection.channel().isActive()) {
      LOG.atLevel(active.equals(unreachable) ? Level.DEBUG : Level.WARN)
          .log("could not forward an append to active={}: {}", active, failure.getMessage());
      unreachable = active;
    }
    return call.hasBegun()
        ? new Problem(
                Kind.UNKNOWN_OUTCOME,
                "the connection to the active master ended during the append; retry with the same"
                    + " key")
            .with("active", active)
            .response()
            .header(FORWARDED_BY, node.id())
        : unreachable(active);
  }
}
