package io.replog.client;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

/** OpenTelemetry's SDK for traces, which passes each ended span to a test. */
public final class RecordingSdk implements OpenTelemetry {
  private final TracerProvider tracers;

  private record Recorder(Consumer<SpanData> ended) implements SpanProcessor {
    @Override
    public void onStart(Context parent, ReadWriteSpan span) {}

    @Override
    public boolean isStartRequired() {
      return false;
    }

    @Override
    public void onEnd(ReadableSpan span) {
      ended.accept(span.toSpanData());
    }

    @Override
    public boolean isEndRequired() {
      return true;
    }
  }

  public RecordingSdk(Consumer<SpanData> ended) {
    tracers = SdkTracerProvider.builder().addSpanProcessor(new Recorder(ended)).build();
  }

  /** Runs a caller's work with a new current span {@code request}. */
  public void inRequest(int caller, Callable<?> work) throws Exception {
    Span span = tracer().spanBuilder("request").setAttribute("caller", caller).startSpan();
    try {
      Context.current().with(span).wrap(work).call();
    } finally {
      span.end();
    }
  }

  Tracer tracer() {
    return tracers.get("program");
  }

  @Override
  public TracerProvider getTracerProvider() {
    return tracers;
  }

  @Override
  public ContextPropagators getPropagators() {
    return ContextPropagators.noop();
  }
}
