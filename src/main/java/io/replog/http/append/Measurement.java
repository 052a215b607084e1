package io.replog.http.append;

import io.micronaut.http.HttpHeaders;
import io.replog.core.AppendOutcome;
import org.jspecify.annotations.Nullable;

/** The metrics and the trace of one write, from its parsed body to its outcome. */
final class Measurement {
  final long beganNanos;
  private final AppendMetrics metrics;
  private final AppendTraces traces;
  private final AppendTraces.@Nullable Traced trace;
  private final int count;
  private final long size;
  private boolean isAbandoned;

  Measurement(
      AppendMetrics metrics, AppendTraces traces, Write.Parsed<?> write, HttpHeaders headers) {
    this.beganNanos = System.nanoTime();
    this.metrics = metrics;
    this.traces = traces;
    this.trace = traces.start(headers);
    this.count = write.count();
    this.size = write.size();
  }

  /** Measures one of the writes of a shared request. Only the whole request has a trace. */
  private Measurement(Measurement whole, int count, long size) {
    this.beganNanos = whole.beganNanos;
    this.metrics = whole.metrics;
    this.traces = whole.traces;
    this.trace = null;
    this.count = count;
    this.size = size;
    this.isAbandoned = whole.isAbandoned;
  }

  Measurement ofPart(int partCount, long partSize) {
    return new Measurement(this, partCount, partSize);
  }

  /** Ends the trace of a request whose parts are counted. */
  void finishTrace(AppendMetrics.Outcome outcome) {
    traces.finish(trace, outcome);
  }

  /** Notes that the wait ends because the client has disconnected, or has closed its output. */
  void abandon() {
    isAbandoned = true;
  }

  void finish(AppendOutcome outcome) {
    metrics.recordResponse(count, size, outcome, isAbandoned, System.nanoTime() - beganNanos);
    traces.finish(trace, outcome);
  }

  /** Counts what the rules of streams have decided. */
  void finish(AppendMetrics.Outcome outcome) {
    metrics.recordDecision(count, size, outcome, System.nanoTime() - beganNanos);
    traces.finish(trace, outcome);
  }
}
