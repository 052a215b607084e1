// The spans of calls and jobs. The program passes OpenTelemetry's API, so the package imports nothing.
import { isRefusal } from "./errors.js";

/** What the client uses of the module `@opentelemetry/api`. */
export interface OpenTelemetry {
  ROOT_CONTEXT: Context;
  context: {
    active(): Context;
    with<T>(context: Context, call: () => T): T;
  };
  trace: {
    getTracer(name: string): Tracer;
    isSpanContextValid(ids: SpanContext): boolean;
    setSpan(context: Context, span: Span): Context;
    setSpanContext(context: Context, ids: SpanContext): Context;
  };
  createContextKey(description: string): symbol;
}

interface Context {
  setValue(key: symbol, value: unknown): Context;
}

interface Tracer {
  startSpan(name: string, options: { kind: number; attributes: Attributes }, parent?: Context): Span;
}

interface Span {
  spanContext(): SpanContext;
  setAttribute(name: string, value: string): unknown;
  setStatus(status: { code: number }): unknown;
  end(): void;
}

interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  isRemote?: boolean;
}

type Attributes = Record<string, string | number | undefined>;

/** The values of OpenTelemetry's SpanKind and SpanStatusCode. */
const [CLIENT, PRODUCER, CONSUMER, ERROR] = [2, 3, 4, 2];
const PRODUCING = new Set(["append", "append_all", "append_message", "commit", "finish"]);
const TRACEPARENT = /^00-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})$/;
const SUSPENSION_MS = 60_000;

/** Runs a call, which is one span if the client traces. The call gets that span's `traceparent`, unless no SDK has given it ids. */
export function traced<T>(tracing: Tracing | undefined, operation: string, stream: string | undefined, call: (traceparent?: string) => Promise<T>): Promise<T> {
  return tracing ? tracing.call(operation, stream, call) : call();
}

/** Like {@link traced}, for a call that yields. Its span lasts from the first item that the program asks for until the loop ends. */
export function tracedItems<T>(tracing: Tracing | undefined, operation: string, items: AsyncIterable<T>): AsyncIterable<T> {
  return tracing ? tracing.items(operation, items) : items;
}

export class Tracing {
  readonly #api: OpenTelemetry;
  readonly #tracer: Tracer;
  readonly #suppression: symbol;
  #endOfSuspension = 0;

  constructor(api: OpenTelemetry) {
    if (typeof api?.trace?.getTracer !== "function" || !api.ROOT_CONTEXT) throw new TypeError('openTelemetry must be the whole module: import * as openTelemetry from "@opentelemetry/api"');
    this.#api = api;
    this.#tracer = api.trace.getTracer("replog");
    this.#suppression = api.createContextKey("OpenTelemetry SDK Context Key SUPPRESS_TRACING"); // as suppressTracing of @opentelemetry/core
  }

  call<T>(operation: string, stream: string | undefined, call: (traceparent?: string) => Promise<T>): Promise<T> {
    const span = this.#start(operation, PRODUCING.has(operation) ? PRODUCER : CLIENT, stream);
    const ids = span.spanContext();
    const traceparent = this.#api.trace.isSpanContextValid(ids) ? `00-${ids.traceId}-${ids.spanId}-${ids.traceFlags.toString(16).padStart(2, "0")}` : undefined;
    return endAfter(span, () => call(traceparent));
  }

  async *items<T>(operation: string, items: AsyncIterable<T>): AsyncGenerator<T, void> {
    const span = this.#start(operation, CLIENT, undefined);
    try {
      yield* items;
    } catch (error) {
      noteFailure(span, error);
      throw error;
    } finally {
      span.end();
    }
  }

  /** Runs a handler in a span that continues the trace of the job's first append, or else begins a trace. */
  job<T>(reader: string, { name, attempt = 1, traceparent = "" }: { name: string; attempt?: number; traceparent?: string }, handle: () => Promise<T>): Promise<T> {
    const { ROOT_CONTEXT, context, trace } = this.#api;
    const [, traceId, spanId, flags] = TRACEPARENT.exec(traceparent) ?? [];
    const parent = traceId && spanId && flags ? trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true }) : ROOT_CONTEXT;
    const span = this.#start("job", CONSUMER, name, { "messaging.consumer.group.name": reader, "replog.attempt": attempt }, parent);
    return endAfter(span, () => context.with(trace.setSpan(parent, span), handle));
  }

  /**
   * Hides a request from the tracers of fetch and undici.
   * They would show a shared request in the trace of one of its callers, add a second `traceparent`, and report every long poll.
   */
  hide<T>(send: () => T): T {
    const { context } = this.#api;
    return context.with(context.active().setValue(this.#suppression, true), send);
  }

  /** Returns what a write of /v1/writes may have as its `traceparent`. */
  forWrite(traceparent: string | undefined): string | undefined {
    return performance.now() < this.#endOfSuspension ? undefined : traceparent;
  }

  /** Returns whether a node of 0.13.0 has refused a write for its `traceparent`. If so, {@link forWrite} returns none for a minute. */
  noteRefusal(error: unknown): boolean {
    const isRefused = isRefusal(error, 400) && error.problem.detail?.includes('a write has the unknown member "traceparent"') === true;
    if (isRefused) this.#endOfSuspension = performance.now() + SUSPENSION_MS;
    return isRefused;
  }

  #start(operation: string, kind: number, stream: string | undefined, more?: Attributes, parent?: Context): Span {
    const attributes: Attributes = { "messaging.system": "replog", "messaging.operation.name": operation, ...more };
    if (typeof stream === "string") attributes["messaging.destination.name"] = stream;
    return this.#tracer.startSpan(`replog.${operation}`, { kind, attributes }, parent);
  }
}

async function endAfter<T>(span: Span, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    noteFailure(span, error);
    throw error;
  } finally {
    span.end();
  }
}

/** Records only the error's type, because its text can quote data. */
function noteFailure(span: Span, error: unknown): void {
  span.setAttribute("error.type", error instanceof Error ? (error.name === "Error" ? error.constructor.name : error.name) : "_OTHER");
  span.setStatus({ code: ERROR });
}
