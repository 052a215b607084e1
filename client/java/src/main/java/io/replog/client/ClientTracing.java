package io.replog.client;

import static java.util.Objects.requireNonNull;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Traces a client with OpenTelemetry. Only a program that uses this class needs {@code
 * io.opentelemetry:opentelemetry-api}.
 *
 * <p>Each call on streams, messages or pools is one span below the caller's current span, whatever
 * its attempts and pages. Producers, followers, watches, feeds and claims get no spans. An append
 * stores its span's {@code traceparent}, and its job's span {@code replog.job} continues that
 * trace. No span has a value, a key, a token or the text of an error.
 */
public final class ClientTracing {
  private ClientTracing() {}

  /** Traces the client's further calls and jobs, and returns that client. */
  public static ReplogClient enable(ReplogClient client, OpenTelemetry openTelemetry) {
    client.setSpans(new TracerSpans(openTelemetry.getTracer("replog")));
    return client;
  }

  private record TracerSpans(Tracer tracer) implements Spans {
    private static final Set<String> APPENDING =
        Set.of("append", "append_message", "commit", "finish");

    @Override
    public <T> T call(String operation, @Nullable String stream, Call<T> call)
        throws ClientException {
      boolean appends = APPENDING.contains(operation);
      Span span =
          builder(operation, stream, appends ? SpanKind.PRODUCER : SpanKind.CLIENT).startSpan();
      try {
        return call.run(appends ? traceparentOf(span.getSpanContext()) : null);
      } catch (Throwable e) {
        onThrown(span, e);
        throw e;
      } finally {
        span.end();
      }
    }

    @Override
    public Claim.Result job(
        String reader, Claim claim, @Nullable String traceparent, Claim.Handler handler)
        throws ClientException {
      Context parent =
          W3CTraceContextPropagator.getInstance()
              .extract(
                  Context.root(),
                  traceparent,
                  (value, key) -> key.equals(TRACEPARENT) ? value : null);
      Span span =
          builder("job", claim.stream(), SpanKind.CONSUMER)
              .setParent(parent)
              .setAttribute("messaging.consumer.group.name", reader)
              .setAttribute("replog.attempt", claim.attempt())
              .startSpan();
      try (Scope _ = parent.with(span).makeCurrent()) {
        Claim.Result result = requireNonNull(handler.handle(claim));
        if (result == Claim.Result.FAILED) {
          fail(span, result.name());
        }
        return result;
      } catch (Throwable e) {
        onThrown(span, e);
        throw e;
      } finally {
        span.end();
      }
    }

    private SpanBuilder builder(String operation, @Nullable String stream, SpanKind kind) {
      SpanBuilder builder =
          tracer
              .spanBuilder("replog." + operation)
              .setSpanKind(kind)
              .setAttribute("messaging.system", "replog")
              .setAttribute("messaging.operation.name", operation);
      return stream == null ? builder : builder.setAttribute("messaging.destination.name", stream);
    }

    private static @Nullable String traceparentOf(SpanContext span) {
      return span.isValid()
          ? String.join(
              "-", "00", span.getTraceId(), span.getSpanId(), span.getTraceFlags().asHex())
          : null;
    }

    private static void onThrown(Span span, Throwable thrown) {
      if (!(thrown instanceof Wait)) {
        fail(span, thrown.getClass().getName());
      }
    }

    /** Records no text and no event, because a problem's detail can quote data. */
    private static void fail(Span span, String type) {
      span.setStatus(StatusCode.ERROR).setAttribute("error.type", type);
    }
  }
}
