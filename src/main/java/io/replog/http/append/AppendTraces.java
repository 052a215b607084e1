package io.replog.http.append;

import io.micronaut.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.http.forward.ForwardedRequest;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.MasterApi.EntryTimeline;
import io.replog.node.api.Node;
import jakarta.annotation.PreDestroy;
import jakarta.inject.Singleton;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Exports OpenTelemetry spans for appends whose clients sent a sampled W3C {@code traceparent}
 * header. The spans are built after the response, from the times that the master records for each
 * entry anyway. If tracing is off, an append costs nothing here.
 *
 * <p>Thread-safe.
 */
@Singleton
final class AppendTraces {
  static final String TRACEPARENT = "traceparent";
  static final String TRACESTATE = "tracestate";

  /** W3C Trace Context asks for this many characters of {@code tracestate} to be passed on. */
  private static final int MAX_STATE_LENGTH = 512;

  /** A valid header has 55 characters. A long one must not keep a standby from forwarding. */
  private static final int MAX_TRACEPARENT_LENGTH = 128;

  /**
   * Maximum number of appends whose copies are watched until all are on disk. Further appends get
   * no spans for their copies.
   */
  private static final int MAX_PENDING_LOOKUPS = 1000;

  private static final long LOOKUP_MILLIS = 500;
  private static final int MAX_LOOKUPS = 60;

  private final Node node;
  private final Semaphore pendingLookups = new Semaphore(MAX_PENDING_LOOKUPS);
  private final @Nullable SpanExporter spans;
  private final @Nullable ScheduledExecutorService scheduler;

  AppendTraces(Node node, HttpSettings settings) {
    this.node = node;
    URI endpoint = settings.tracing();
    if (endpoint == null) {
      spans = null;
      scheduler = null;
    } else {
      spans = new SpanExporter(endpoint, settings.tracingHeaders(), node.id());
      scheduler =
          Executors.newSingleThreadScheduledExecutor(
              Thread.ofPlatform().name("traces").daemon(true).factory());
    }
  }

  /**
   * A traced append.
   *
   * @param parent the client's {@code traceparent}
   * @param state the client's {@code tracestate}; empty without one
   * @param began when the node had parsed the request
   */
  record Traced(String parent, String state, Instant began) {}

  /** Starts a trace. Returns null if this append is not traced. */
  @Nullable Traced start(HttpHeaders headers) {
    if (spans == null) {
      return null;
    }
    String parent = headers.get(TRACEPARENT);
    if (parent == null) {
      return null;
    }
    Traced trace = new Traced(parent, state(headers), Instant.now());
    return SpanExporter.isSampled(trace) ? trace : null;
  }

  /** Returns a write to streams for the active master, with the named headers and the trace. */
  static ForwardedRequest forwarded(
      HttpMethod method, String path, HttpHeaders given, List<String> names, byte[] body) {
    var selected = ForwardedRequest.select(given, names);
    String parent = given.get(TRACEPARENT);
    if (parent != null && parent.length() <= MAX_TRACEPARENT_LENGTH) {
      selected.set(TRACEPARENT, parent);
    }
    return withState(new ForwardedRequest(method, path, selected, body, null, true), given);
  }

  /** Adds the client's {@code tracestate}, unless it would make the head too long to forward. */
  static ForwardedRequest withState(ForwardedRequest request, HttpHeaders given) {
    String state = state(given);
    if (!state.isEmpty()) {
      request.headers().set(TRACESTATE, state);
      if (!request.hasShortHead()) {
        request.headers().remove(TRACESTATE);
      }
    }
    return request;
  }

  /** Joins the lines of {@code tracestate}. A long list loses its last members. */
  private static String state(HttpHeaders headers) {
    String state = String.join(",", headers.getAll(TRACESTATE));
    return state.length() <= MAX_STATE_LENGTH
        ? state
        : state.substring(0, Math.max(0, state.lastIndexOf(',', MAX_STATE_LENGTH)));
  }

  /** Exports the span of an append when its response is sent, and later the spans of its copies. */
  void finish(@Nullable Traced trace, AppendOutcome outcome) {
    if (trace == null || spans == null) {
      return;
    }
    SpanExporter.Append append = spans.exportAppend(trace, outcome, Instant.now());
    if (outcome instanceof Appended appended && pendingLookups.tryAcquire()) {
      scheduleLookup(append, appended.lastSequence(), MAX_LOOKUPS);
    }
  }

  /** Exports the span of a write to a stream. Without a sequence, it has no spans of copies. */
  void finish(@Nullable Traced trace, AppendMetrics.Outcome outcome) {
    if (trace != null && spans != null) {
      spans.exportStreamWrite(trace, outcome, Instant.now());
    }
  }

  /** Polls the entry's timeline until every copy is on disk, for at most 30 seconds. */
  private void scheduleLookup(SpanExporter.Append append, long sequence, int left) {
    if (scheduler == null) {
      return;
    }
    try {
      var _ =
          scheduler.schedule(
              () -> node.timeline(sequence, found -> onTimeline(append, sequence, left, found)),
              LOOKUP_MILLIS,
              TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      pendingLookups.release();
    }
  }

  private void onTimeline(
      SpanExporter.Append append, long sequence, int left, @Nullable EntryTimeline found) {
    boolean complete = found == null || found.copies().stream().allMatch(copy -> copy.durable());
    if (!complete && left > 1) {
      scheduleLookup(append, sequence, left - 1);
      return;
    }
    pendingLookups.release();
    if (found != null && scheduler != null) {
      try {
        scheduler.execute(() -> append.exportCopies(found));
      } catch (RejectedExecutionException stopping) {
        // the node is stopping, and drops spans that are not exported yet
      }
    }
  }

  @PreDestroy
  void close() {
    if (scheduler != null) {
      scheduler.shutdownNow();
    }
    if (spans != null) {
      spans.close();
    }
  }
}
