// @ts-check
// Sets up OpenTelemetry's SDK as a backend does, with the tracer of undici, and collects the ended spans.
import * as openTelemetry from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { UndiciInstrumentation } from "@opentelemetry/instrumentation-undici";
import { TracerProvider } from "@opentelemetry/sdk-trace";
import { beforeEach } from "node:test";

/** @type {import("@opentelemetry/sdk-trace").ReadableSpan[]} */
export const spans = [];
beforeEach(() => void (spans.length = 0));

const collector = { onStart() {}, onEnd: spans.push.bind(spans), async forceFlush() {}, async shutdown() {} };
openTelemetry.context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
openTelemetry.propagation.setGlobalPropagator(new W3CTraceContextPropagator());
openTelemetry.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [collector] }));
new UndiciInstrumentation().enable();

/**
 * Runs a call in the root span "request" of a new trace, and returns the trace's id.
 * @param {() => Promise<unknown>} call
 */
export function inRequest(call) {
  return openTelemetry.trace.getTracer("test").startActiveSpan("request", { root: true }, async (span) => {
    await call().finally(() => span.end());
    return span.spanContext().traceId;
  });
}

/**
 * Returns a trace's spans as sorted paths from its root, such as "request > replog.append".
 * @param {string} traceId
 */
export function treeOf(traceId) {
  const all = spans.filter((span) => span.spanContext().traceId === traceId);
  /** @type {(span?: (typeof spans)[0]) => string} */
  const pathOf = (span) => {
    if (!span?.parentSpanContext) return span?.name ?? "a missing span";
    return `${pathOf(all.find((other) => other.spanContext().spanId === span.parentSpanContext?.spanId))} > ${span.name}`;
  };
  return all.map(pathOf).sort();
}
