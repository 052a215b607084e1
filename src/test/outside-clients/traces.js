// @ts-check
// Writes or works under a prefix with OpenTelemetry's SDK, and prints each ended span as a line of JSON.
// Usage: node traces.js write|work PREFIX
import * as openTelemetry from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { TracerProvider } from "@opentelemetry/sdk-trace";
import { Client } from "replog";

const CALLERS = 32;
const [command, prefix] = process.argv.slice(2);

/** @param {import("@opentelemetry/sdk-trace").ReadableSpan} span */
function print(span) {
  const { traceId, spanId } = span.spanContext();
  const parentId = span.parentSpanContext?.spanId ?? null;
  console.log(JSON.stringify({ name: span.name, traceId, spanId, parentId, kind: openTelemetry.SpanKind[span.kind], attributes: span.attributes }));
}

const printer = { onStart() {}, onEnd: print, async forceFlush() {}, async shutdown() {} };
openTelemetry.context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
openTelemetry.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [printer] }));
const client = new Client({ openTelemetry });

/** @param {number} caller */
function request(caller) {
  return openTelemetry.trace.getTracer("traces.js").startActiveSpan("request", { root: true, attributes: { caller } }, async (span) => {
    const stream = prefix + caller;
    if (caller % 2 === 0) await client.append(stream, "secret-value", { create: true });
    else await client.commit([stream, `other/${stream}`].map((name) => ({ stream: name, append: ["secret-value"], create: true })));
    span.end();
  });
}

if (command === "write") {
  await Promise.all(Array.from({ length: CALLERS }, (_, caller) => request(caller)));
} else if (command === "work") {
  const handled = new Set();
  /** @param {import("replog").ClaimedJob} job */
  const handle = async ({ stream }) => {
    await client.read(stream);
    if (handled.add(stream).size === CALLERS) client.drain();
  };
  await client.work("traces", prefix, handle, { concurrency: 8 });
} else {
  throw new Error("usage: node traces.js write|work PREFIX");
}
