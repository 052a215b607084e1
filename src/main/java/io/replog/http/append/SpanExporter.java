package io.replog.http.append;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.replog.config.TracingHeaders;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.node.api.MasterApi.EntryTimeline;
import java.net.URI;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Exports appends to an OpenTelemetry collector: one span from the request to the response, and one
 * span for each copy, from sending the entry to its fsync on that node. {@link AppendTraces}
 * creates an exporter only if tracing is configured. If the collector is too slow, the
 * OpenTelemetry library drops spans.
 */
final class SpanExporter implements AutoCloseable {
  private static final AttributeKey<Long> SEQUENCE = AttributeKey.longKey("replog.sequence");
  private static final AttributeKey<Long> EPOCH = AttributeKey.longKey("replog.epoch");
  private static final AttributeKey<String> CONCERN = AttributeKey.stringKey("replog.w");
  private static final AttributeKey<Boolean> JOURNAL = AttributeKey.booleanKey("replog.j");
  private static final AttributeKey<Boolean> SATISFIED =
      AttributeKey.booleanKey("replog.satisfied");
  private static final AttributeKey<String> OUTCOME = AttributeKey.stringKey("replog.outcome");
  private static final AttributeKey<String> NODE = AttributeKey.stringKey("replog.node");
  private static final AttributeKey<Boolean> DURABLE = AttributeKey.booleanKey("replog.durable");
  private static final long STOP_SECONDS = 2;

  private static final TextMapGetter<AppendTraces.Traced> HEADERS =
      (trace, key) ->
          trace == null
              ? null
              : switch (key) {
                case AppendTraces.TRACEPARENT -> trace.parent();
                case AppendTraces.TRACESTATE -> trace.state();
                default -> null;
              };

  private final SdkTracerProvider provider;
  private final Tracer tracer;

  /**
   * @param endpoint URL of the collector
   * @param node the id of this node
   */
  SpanExporter(URI endpoint, TracingHeaders headers, String node) {
    Resource resource =
        Resource.getDefault()
            .merge(
                Resource.create(
                    Attributes.of(
                        AttributeKey.stringKey("service.name"),
                        "replog",
                        AttributeKey.stringKey("service.instance.id"),
                        node)));
    provider =
        SdkTracerProvider.builder()
            .setResource(resource)
            .addSpanProcessor(
                BatchSpanProcessor.builder(CollectorExporter.of(endpoint, headers)).build())
            .build();
    tracer = provider.get("io.replog");
  }

  /** Returns whether a {@code traceparent} header belongs to a sampled trace. */
  static boolean isSampled(AppendTraces.Traced trace) {
    return Span.fromContext(parent(trace)).getSpanContext().isSampled();
  }

  private static Context parent(AppendTraces.Traced trace) {
    return W3CTraceContextPropagator.getInstance().extract(Context.root(), trace, HEADERS);
  }

  /** Exports the span of an append whose response is sent now. */
  Append exportAppend(AppendTraces.Traced trace, AppendOutcome outcome, Instant now) {
    Span span = begin(trace);
    if (outcome instanceof Appended appended) {
      span.setAttribute(SEQUENCE, appended.lastSequence())
          .setAttribute(EPOCH, appended.epoch())
          .setAttribute(CONCERN, String.valueOf(appended.concern()).toLowerCase(Locale.ROOT))
          .setAttribute(JOURNAL, appended.journal())
          .setAttribute(SATISFIED, appended.satisfied());
    } else {
      span.setStatus(StatusCode.ERROR, outcome.getClass().getSimpleName());
    }
    span.end(now);
    return new Append(span, trace.began());
  }

  /** Exports the span of a write that the rules of streams have decided. It names no stream. */
  void exportStreamWrite(AppendTraces.Traced trace, AppendMetrics.Outcome outcome, Instant now) {
    Span span = begin(trace).setAttribute(OUTCOME, outcome.name().toLowerCase(Locale.ROOT));
    if (outcome == AppendMetrics.Outcome.REFUSED) {
      span.setStatus(StatusCode.ERROR, AppendOutcome.Refused.class.getSimpleName());
    }
    span.end(now);
  }

  private Span begin(AppendTraces.Traced trace) {
    return tracer
        .spanBuilder("append")
        .setParent(parent(trace))
        .setSpanKind(SpanKind.SERVER)
        .setStartTimestamp(trace.began())
        .startSpan();
  }

  /** The exported span of an append. The spans of its copies become its children. */
  final class Append {
    private final Span span;
    private final long beganNanos;

    private Append(Span span, Instant began) {
      this.span = span;
      this.beganNanos = TimeUnit.SECONDS.toNanos(began.getEpochSecond()) + began.getNano();
    }

    /** Exports one span for each node that has a copy. */
    void exportCopies(EntryTimeline found) {
      Map<String, Span> open = new LinkedHashMap<>();
      Map<String, Long> ends = new LinkedHashMap<>();
      long appended = -1;
      for (EntryTimeline.Event event : found.timeline()) {
        long shown = TimeUnit.MILLISECONDS.toNanos(event.at());
        if (event.ms() == 0 && appended < 0) {
          appended = shown;
        }
        // "at" has whole milliseconds; "ms" counts from the append and is exact to the microsecond
        long exact = event.ms() < 0 || appended < 0 ? shown : appended + (long) (event.ms() * 1e6);
        long at = Math.max(beganNanos, exact);
        Span copy = open.computeIfAbsent(event.node(), node -> begin(node, event, at));
        copy.addEvent(event.event(), at, TimeUnit.NANOSECONDS);
        ends.merge(event.node(), at, Math::max);
      }
      open.forEach(
          (node, copy) -> {
            boolean durable =
                found.copies().stream().anyMatch(one -> one.node().equals(node) && one.durable());
            copy.setAttribute(DURABLE, durable);
            copy.end(ends.getOrDefault(node, beganNanos), TimeUnit.NANOSECONDS);
          });
    }

    private Span begin(String node, EntryTimeline.Event first, long at) {
      SpanBuilder copy =
          tracer
              .spanBuilder("copy")
              .setParent(span.storeInContext(Context.root()))
              .setSpanKind(first.event().equals("appended") ? SpanKind.INTERNAL : SpanKind.CLIENT)
              .setStartTimestamp(at, TimeUnit.NANOSECONDS);
      return copy.startSpan().setAttribute(NODE, node);
    }
  }

  @Override
  public void close() {
    provider.shutdown().join(STOP_SECONDS, TimeUnit.SECONDS);
  }
}
