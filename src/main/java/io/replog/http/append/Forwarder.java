package io.replog.http.append;

import static java.util.Objects.requireNonNull;

import io.micronaut.core.io.buffer.ReadBuffer;
import io.micronaut.core.io.buffer.ReadBufferFactory;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.request.AppendHeaders;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.Permits;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Faults;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.replication.http.PeerHttp;
import io.replog.replication.http.StreamBody;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.FlowAdapters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Forwards the appends that {@link AppendExchange} gets on a standby to the active master. A
 * forwarded append is not forwarded again. The forwarder does not retry, because only the client
 * knows whether a retry is safe.
 *
 * <p>A client that disconnects costs little, but a new TLS connection to the master costs both
 * nodes some milliseconds. So the forwarder limits the appends that it forwards at the same time,
 * and gives an append of a client that has left some time to complete, which keeps the connection.
 * If the forwarder or the master closes the connection, the append counts toward the limit for the
 * same time. If a client has caused the loss, at most eight such permits become free in a second,
 * which bounds the rate of new connections.
 */
@Singleton
final class Forwarder {
  static final String FORWARDED_BY = "Replog-Forwarded-By";

  private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);
  private static final int MAX_APPENDS = 256;
  private static final int MAX_HEADERS = 16;
  private static final int MAX_HEAD_LENGTH = 2048;
  private static final int PART_BYTES = 16 << 10;
  private static final Duration TIME_AFTER_DISCONNECT = Duration.ofSeconds(3);
  private static final long RECONNECT_INTERVAL_NANOS = 125_000_000;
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
  private final Supplier<HttpClient> client;
  private final Permits permits = new Permits(MAX_APPENDS);

  private final AtomicLong lastPacedNanos = new AtomicLong(System.nanoTime());

  /** URL of the master to which the last forwarded append failed; empty if it was answered. */
  private volatile String unreachable = "";

  Forwarder(Node node, OpenResponses openResponses, HttpSettings settings, PeerHttp peers) {
    this.peers = peers;
    this.client = peers.currentClient(settings.proxy().connect());
    this.node = node;
    this.openResponses = openResponses;
  }

  /**
   * Returns whether a request may be forwarded: no other node has forwarded it, its headers are
   * ASCII, which is all that the JDK's HTTP client can send, and its head is far below the master's
   * limits. The master would close the connection otherwise.
   */
  static boolean canForward(HttpHeaders headers, String query) {
    List<String> values =
        REQUEST_HEADERS.stream().flatMap(name -> headers.getAll(name).stream()).toList();
    return !headers.contains(FORWARDED_BY)
        && values.size() <= MAX_HEADERS
        && query.length() + values.stream().mapToInt(String::length).sum() <= MAX_HEAD_LENGTH
        && values.stream().allMatch(StandardCharsets.US_ASCII.newEncoder()::canEncode);
  }

  /**
   * Forwards an append and returns the master's response.
   *
   * @param active URL of the active master
   * @param query query parameters of the request with the question mark, or empty
   * @param role the client's role
   * @param connection the client's connection; soon after it closes, the forwarder cancels the
   *     request to the master
   */
  CompletableFuture<HttpResponse<?>> forward(
      String active,
      String query,
      HttpHeaders headers,
      @Nullable String role,
      byte[] body,
      ClientConnection connection) {
    if (drawInjectedFault()) {
      return CompletableFuture.completedFuture(unreachable(active));
    }
    AtomicReference<byte @Nullable []> unsent = new AtomicReference<>(body);
    HttpRequest.Builder request =
        peers
            .request(URI.create(active + "/messages" + query))
            .header(FORWARDED_BY, node.id())
            .POST(inParts(unsent, body.length));
    if (role != null) {
      request.header(RequestAuthenticator.ON_BEHALF_OF, role);
    }
    for (String name : REQUEST_HEADERS) {
      headers.getAll(name).forEach(value -> request.header(name, value));
    }
    {
      String name = Objects.requireNonNullElse(connection.caller().token(), "");
      request.header(RequestAuthenticator.TOKEN_NAME, name);
    }
    HttpRequest complete = request.build();
    if (!permits.tryAcquire()) {
      return CompletableFuture.completedFuture(
          permits
              .exceeded("forwarded appends (the active master takes more)")
              .with("active", active)
              .response());
    }
    var sent = client.get().sendAsync(complete, BodyHandlers.ofPublisher());
    Cancellable clientCloseListener = connection.onClose(() -> later(() -> sent.cancel(true)));
    // a master that is paused (SIGSTOP) or partitioned would never respond: cancel when another
    // master takes over
    CompletableFuture<Void> takeover = new CompletableFuture<>();
    Cancellable masterChangeListener =
        node.onClusterChange(
            () -> {
              ClusterView.Active now = node.cluster().active();
              if (now != null && !now.url().equals(active)) {
                takeover.complete(null);
              }
            });
    // once the head has arrived, response() aborts the body after a delay instead
    var _ =
        takeover.thenRun(
            () -> {
              if (!sent.isDone()) {
                sent.cancel(true);
              }
            });
    Cancellable shutdownListener = openResponses.add(() -> sent.cancel(true));
    return sent.handle(
        (received, failure) -> {
          unsent.set(null); // no memory limit counts the body from here on
          clientCloseListener.close();
          shutdownListener.close();
          Runnable releaseNow =
              () -> {
                masterChangeListener.close();
                permits.release();
              };
          Runnable releasePaced = () -> paced(releaseNow);
          boolean isMastersFault = received == null && connection.channel().isActive();
          Runnable release =
              PeerHttp.lostConnection(received, failure)
                  ? () -> later(isMastersFault ? releaseNow : releasePaced)
                  : releaseNow;
          if (received == null) {
            // Clients without tokens share one quota, which paced releases would exhaust when
            // these clients time out on a slow secondary.
            (connection.caller().token() != null && !isMastersFault ? releasePaced : release).run();
            return failed(failure, active);
          }
          if (!connection.channel().isActive()) {
            discard(received, release, releasePaced);
            return HttpResponse.status(HttpStatus.valueOf(received.statusCode()));
          }
          // a slow reader keeps the connection to the master until the body ends
          CompletableFuture<Boolean> ended = new CompletableFuture<>();
          Cancellable readerCloseListener =
              connection.onClose(
                  () ->
                      later(
                          () -> {
                            cancelIfUnread(received);
                            ended.complete(true);
                          }));
          var _ =
              ended.thenAccept(
                  isAbandoned -> {
                    (isAbandoned ? releasePaced : release).run();
                    readerCloseListener.close();
                  });
          return response(received, connection, ended, takeover);
        });
  }

  /**
   * Publishes a body that the caller can release. The JDK's client keeps the publisher until the
   * response ends, which a slow reader can delay; the JDK's own publisher also copies the whole
   * body.
   */
  private static BodyPublisher inParts(AtomicReference<byte @Nullable []> body, int length) {
    if (length == 0) {
      return BodyPublishers.noBody();
    }
    Flux<ByteBuffer> parts =
        Flux.range(0, Math.ceilDiv(length, PART_BYTES))
            .map(
                part -> {
                  byte[] bytes = requireNonNull(body.get(), "the forwarded append has ended");
                  int from = part * PART_BYTES;
                  return ByteBuffer.wrap(
                      Arrays.copyOfRange(bytes, from, Math.min(length, from + PART_BYTES)));
                });
    return BodyPublishers.fromPublisher(FlowAdapters.toFlowPublisher(parts), length);
  }

  /**
   * Reads a response of known length, which frees the connection to the master. Cancels a streamed
   * response, which can contain the whole log.
   */
  private static void discard(
      java.net.http.HttpResponse<Flow.Publisher<List<ByteBuffer>>> received,
      Runnable releasePermit,
      Runnable releasePaced) {
    var body =
        Flux.from(FlowAdapters.toPublisher(received.body()))
            .timeout(TIME_AFTER_DISCONNECT)
            .onErrorComplete();
    if (!isStreamed(received)) {
      body.doOnTerminate(releasePermit).subscribe();
    } else {
      body.next().subscribe();
      later(releasePaced);
    }
  }

  /**
   * The framework never subscribes to a body whose client has just left, and the JDK would keep the
   * connection to the master forever. A second subscriber only gets an error.
   */
  private static void cancelIfUnread(
      java.net.http.HttpResponse<Flow.Publisher<List<ByteBuffer>>> received) {
    Flux.from(FlowAdapters.toPublisher(received.body())).onErrorComplete().subscribe().dispose();
  }

  /** Runs the tasks at intervals. Each task holds a permit, so a task waits at most 32 s. */
  private void paced(Runnable task) {
    long now = System.nanoTime();
    long due =
        lastPacedNanos.updateAndGet(
            last -> now + Math.max(0, last - now + RECONNECT_INTERVAL_NANOS));
    CompletableFuture.delayedExecutor(due - now, TimeUnit.NANOSECONDS).execute(task);
  }

  private static void later(Runnable task) {
    CompletableFuture.delayedExecutor(TIME_AFTER_DISCONNECT.toMillis(), TimeUnit.MILLISECONDS)
        .execute(task);
  }

  /**
   * Relays the master's response. A streamed response can contain the whole log, so each of its
   * parts waits for the time slice of the client's tenant.
   *
   * @param ended completes when the body ends: with true if the client has abandoned the body
   * @param takeover completes when another master takes over; the forwarder aborts the body 3 s
   *     later
   */
  private HttpResponse<?> response(
      java.net.http.HttpResponse<Flow.Publisher<List<ByteBuffer>>> received,
      ClientConnection connection,
      CompletableFuture<Boolean> ended,
      CompletableFuture<Void> takeover) {
    CompletableFuture<Boolean> abort = new CompletableFuture<>();
    var _ = takeover.thenRun(() -> later(() -> abort.complete(true)));
    // a body that ends without an error looks complete
    Mono<List<ByteBuffer>> errorIfAborted =
        Mono.defer(
            () ->
                abort.isDone()
                    ? Mono.error(new IOException("another master has taken over"))
                    : Mono.empty());
    MutableHttpResponse<Object> response =
        HttpResponse.status(HttpStatus.valueOf(received.statusCode()));
    for (String name : RESPONSE_HEADERS) {
      received.headers().firstValue(name).ifPresent(value -> response.header(name, value));
    }
    unreachable = "";
    Executor turns =
        isStreamed(received) ? connection.whileOpen(connection::execute) : Runnable::run;
    return response
        .header(FORWARDED_BY, node.id())
        .body(
            new StreamBody(
                Flux.from(FlowAdapters.toPublisher(received.body()))
                    .takeUntilOther(Mono.fromFuture(abort, true))
                    .concatWith(errorIfAborted)
                    .concatMap(
                        part ->
                            Mono.<ReadBuffer>create(
                                sink -> turns.execute(() -> sink.success(joined(part)))))
                    .doOnCancel(() -> later(() -> ended.complete(true)))
                    .doOnError(_ -> later(() -> ended.complete(false)))
                    .doOnComplete(() -> ended.complete(false))));
  }

  private static boolean isStreamed(java.net.http.HttpResponse<?> received) {
    return received.headers().firstValue(HttpHeaders.CONTENT_LENGTH).isEmpty();
  }

  private static ReadBuffer joined(List<ByteBuffer> buffers) {
    ByteBuffer all = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(all::put);
    return ReadBufferFactory.getJdkFactory().adapt(all.array());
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

  private HttpResponse<?> failed(Throwable failure, String active) {
    Throwable cause = failure instanceof CompletionException e ? e.getCause() : failure;
    if (cause instanceof CancellationException) {
      // either the client has disconnected and nobody reads this response, or another master has
      // taken over, or this node is stopping
      return new Problem(
              Kind.UNKNOWN_OUTCOME,
              "the append was canceled while it waited at the active master; retry with the same"
                  + " key")
          .response()
          .header(FORWARDED_BY, node.id());
    }
    LOG.atLevel(active.equals(unreachable) ? Level.DEBUG : Level.WARN)
        .log("could not forward an append to active={}: {}", active, String.valueOf(cause));
    unreachable = active;
    boolean nothingSent =
        cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException;
    Problem problem =
        nothingSent
            ? new Problem(Kind.NOT_ACTIVE, "the active master at " + active + " does not respond")
            : new Problem(
                Kind.UNKNOWN_OUTCOME,
                "the connection to the active master failed during the append; retry with the same"
                    + " key");
    return problem.with("active", active).response().header(FORWARDED_BY, node.id());
  }
}
