// The producer, which joins the values of many calls into few appends.
import type { Appends, CreatingOptions } from "./appends.js";
import type { Call } from "./cluster.js";
import type { Continuity } from "./continuity.js";
import { type Creation, creationOf, requireType } from "./creation.js";
import { OutcomeUnknownError, ReplogError, isRefusal, named, textOf } from "./errors.js";
import { watchExit } from "./exit.js";
import { type CallOptions, signalOf } from "./options.js";
import { pathOf } from "./pages.js";
import { type Bytes, type Content, JSON_TYPE, encode, isBytes, isJson, joined, toJsonQuickly } from "./values.js";
import { sleep, until } from "./waits.js";
import { isWorkerd } from "./workerd.js";

export interface ProducerOptions extends Pick<CreatingOptions, "create" | "contentType"> {
  /** The shortest time between two batches, unless a flush, another write or a full batch ends it. 0 by default, and a second on Cloudflare Workers. */
  intervalMs?: number;
  /** Makes the producer give up its unconfirmed values, and fail. */
  signal?: AbortSignal;
}

/** The values of one append. */
interface Batch {
  parts: (string | Bytes)[];
  bytes: number;
  /** Resolves when the batch is stored or has failed. */
  end: Promise<void>;
  /** If the buffer was full, the end of the earlier batch that makes room for this one. */
  room?: Promise<void>;
}

/** Below 1 MiB, the default limit of common proxies. */
const BATCH_BYTES = 1_000_000;
const BUFFER_BYTES = 4 << 20;
/** The memory of a value beside its content. */
const VALUE_BYTES = 32;
/** On Cloudflare's free plan, a request may make only 50 requests. */
const DEFAULT_INTERVAL_MS = isWorkerd ? 1000 : 0;
/** A batch that waits looks this often whether it must leave, because on workerd it cannot wait for a promise of another request. */
const TICK_MS = 10;

/**
 * Stores values once and in order. Each batch takes its place among the stream's writes with its first value,
 * and takes further values until its turn comes. After a failure, the producer sends nothing more.
 *
 * The first value leaves at once, and a batch has up to 1 MB. JSON values stay single values, but text and bytes are joined. Without a
 * `contentType`, the first value decides between JSON and bytes. An `append` of the client to the same stream follows the values so far.
 *
 * After a failure, the client warns, and every later call throws that error. The first `error.stored` values are surely stored. After an
 * OutcomeUnknownError, the stream may also have some of the next ones.
 *
 * The producer fails if its stream has lost values that it has stored, through a deletion, an expiry or a restore. Its error is then a
 * NotFoundError or a GoneError, with a `stored` of 0. `create` applies only until the first value is stored. Caps, cuts and retention are
 * no loss.
 *
 * Unconfirmed values keep the program running until they are stored. After `process.exit()` they are lost, with a warning, and an exit code
 * of 0 becomes 1. If a signal kills the process, or if a page is closed, they are lost without a warning.
 */
export class Producer<T = unknown> {
  readonly #appends: Appends;
  readonly #name: string;
  readonly #warn: (text: string, cause?: unknown) => void;
  readonly #creation: Creation | undefined;
  readonly #signal: AbortSignal | undefined;
  readonly #namedType: string | undefined;
  readonly #continuity: Continuity;
  readonly #intervalMs: number;
  /** When the last batch has left. */
  #leftAt = -Infinity;
  /** Without a named type, the first value decides. */
  #type: string | undefined;
  #isJson = false;
  /** The unconfirmed batches, the oldest first. */
  #batches: Batch[] = [];
  /** The batch that takes the next value. */
  #open: Batch | undefined;
  #bytes = 0;
  #sent = 0;
  #stored = 0;
  #failure: ReplogError | undefined;
  #isAppending = false;
  #isClosed = false;

  readonly #onExit = () => this.#fail(this.#unknown("the program has ended before close() or flush()"));
  readonly #onPassed = () => this.#fail(this.#abandonment());
  readonly #forStream = { seal: () => (this.#open = undefined), checkpoint: () => this.#checkpoint() };

  constructor(appends: Appends, name: string, { create, contentType, intervalMs = DEFAULT_INTERVAL_MS, signal }: ProducerOptions, warn: (text: string, cause?: unknown) => void) {
    pathOf(name);
    [this.#appends, this.#name, this.#signal, this.#warn] = [appends, name, signal, warn];
    if (!(Number.isFinite(intervalMs) && intervalMs >= 0)) throw new RangeError(`intervalMs must be a number from 0, not ${intervalMs}`);
    [this.#continuity, this.#intervalMs] = [appends.continuityOf(name), intervalMs];
    this.#creation = creationOf(name, create);
    this.#namedType = contentType ?? this.#creation?.contentType;
    if (this.#namedType !== undefined) requireType(name, this.#creation, this.#namedType);
  }

  /**
   * Buffers a JSON value, text or bytes. Waits only while the buffer is full. A value that it refuses with a TypeError does not stop the producer.
   *
   * The buffer is full when about 4 MiB are unconfirmed. Await each call, or the buffer has no bound.
   */
  async send(value: T): Promise<void> {
    this.#check();
    if (this.#isClosed) throw new ReplogError(named(this.#name, "the producer is closed"), undefined, this.#name);
    const part = this.#encode(value);
    const bytes = VALUE_BYTES + part.length * (typeof part === "string" && /[\u0080-\uffff]/.test(part) ? 3 : 1);
    const batch = this.#open && this.#open.bytes + bytes <= BATCH_BYTES ? this.#open : this.#begin();
    batch.parts.push(part);
    batch.bytes += bytes;
    this.#bytes += bytes;
    this.#sent++;
    if (!batch.room) return;
    await (isWorkerd ? this.flush() : batch.room);
    await sleep(0); // lets the next request leave, so that the nodes work while the caller fills this batch
    batch.room = undefined;
    this.#check();
  }

  /** Waits until all values so far are stored. A signal ends only the wait, with an OutcomeUnknownError. */
  async flush(options: CallOptions = {}): Promise<void> {
    const [signal, last, check] = [signalOf("flush", options), this.#batches.at(-1), this.#checkpoint()];
    if (this.#intervalMs > 0) this.#open = undefined;
    try {
      if (last) await (isWorkerd ? this.#appends.inTurn(this.#name, signal, async () => {}) : until(last.end, signal));
    } catch (cause) {
      throw Object.assign(this.#unknown(`${textOf(cause)}; the producer goes on, and ${this.#progress(this.#stored)}`, { cause }), { stored: this.#stored });
    }
    check();
  }

  /**
   * Flushes, and takes no more values. The stream stays open. With `create`, it exists even without a value.
   *
   * Such an empty stream is of JSON by default. A signal ends only the wait, and the producer goes on.
   */
  async close(options: CallOptions = {}): Promise<void> {
    signalOf("close", options);
    if (this.#creation && this.#sent === 0 && !this.#isClosed) this.#begin();
    this.#isClosed = true;
    await this.flush(options);
  }

  #encode(value: unknown): string | Bytes {
    const isBinary = isBytes(value);
    const type = this.#type ?? this.#namedType ?? (isBinary ? "application/octet-stream" : JSON_TYPE);
    if (this.#type === undefined) this.#isJson = isJson(type);
    if (this.#isJson && isBinary) throw new TypeError(named(this.#name, "a producer of JSON takes no bytes"));
    const part = this.#isJson ? toJsonQuickly(value, this.#name) : encode(this.#name, value, type).body;
    this.#type = type;
    return part;
  }

  #begin(): Batch {
    if (this.#batches.length === 0) this.#noteBusy(true);
    let excess = this.#bytes + BATCH_BYTES - BUFFER_BYTES;
    const room = excess > 0 ? this.#batches.find(({ bytes }) => (excess -= bytes) <= 0)?.end : undefined;
    const end = this.#appends.inQueue(this.#name, this.#signal, (call) => this.#store(batch, call), this.#onPassed).catch((error: unknown) => this.#fail(error));
    const batch: Batch = { parts: [], bytes: 0, end, room };
    this.#batches.push(batch);
    return (this.#open = batch);
  }

  /** Notes a failure before the stream's next write begins. */
  async #store(batch: Batch, call: Call): Promise<void> {
    while (this.#open === batch && performance.now() < this.#leftAt + this.#intervalMs) await sleep(TICK_MS, call.signal);
    if (this.#open === batch) this.#open = undefined;
    if (this.#batches[0] !== batch) return this.#fail(this.#abandonment());
    [this.#isAppending, this.#leftAt] = [true, performance.now()];
    try {
      const [content, continuity] = [this.#join(batch.parts), this.#continuity];
      const creation = continuity.hasStored ? undefined : this.#creation;
      if (content.body.length > 0) await this.#appends.send(this.#name, content, { creation, continuity }, call);
      else if (creation) await this.#appends.ensure(this.#name, { ...creation, contentType: creation.contentType ?? content.type }, call);
    } catch (error) {
      this.#isAppending = false;
      return this.#fail(error);
    }
    this.#isAppending = false;
    if (this.#failure) return;
    this.#batches.shift();
    this.#bytes -= batch.bytes;
    this.#stored += batch.parts.length;
    if (this.#batches.length === 0) this.#noteBusy(false);
  }

  #join(parts: Batch["parts"]): Content {
    const type = this.#type ?? this.#namedType ?? JSON_TYPE;
    if (parts.every((part) => typeof part === "string")) return { type, body: this.#isJson ? `[${parts.join()}]` : parts.join("") };
    const encoder = new TextEncoder();
    return { type, body: joined(parts.map((part) => (typeof part === "string" ? encoder.encode(part) : part))) as Bytes };
  }

  #fail(cause: unknown): void {
    if (this.#failure) return;
    const isOwn = cause instanceof ReplogError && cause.stream === this.#name;
    const stored = isOwn && isRefusal(cause, 404, 410) ? 0 : this.#stored; // the values are lost with the stream, or by a restore
    const text = `${isOwn ? cause.message : named(this.#name, textOf(cause))}; the producer has stopped, and ${this.#progress(stored)}`;
    const Kind = this.#isAppending ? OutcomeUnknownError : isOwn ? (cause.constructor as typeof ReplogError) : ReplogError;
    this.#failure = Object.assign(new Kind(text, isOwn ? cause.problem : undefined, this.#name, { cause }), { stored });
    [this.#batches, this.#open] = [[], undefined];
    this.#noteBusy(false);
    this.#appends.watchFailure(this.#name, this.#forStream);
    this.#warn(text);
  }

  #checkpoint(): () => void {
    const wanted = this.#sent;
    return () => {
      if (this.#stored < wanted) this.#fail(this.#abandonment());
      this.#check();
    };
  }

  /** Throws the failure. Once a caller has seen it, it no longer stops closeStream or delete. */
  #check(): void {
    if (!this.#failure) return;
    this.#appends.watch(this.#name, this.#forStream, false);
    throw this.#failure;
  }

  #noteBusy(isBusy: boolean): void {
    this.#appends.watch(this.#name, this.#forStream, isBusy);
    if (!isWorkerd) watchExit(this.#onExit, isBusy);
  }

  /** On workerd, the stream's queue has passed an earlier batch. */
  #abandonment(): ReplogError {
    return this.#unknown("a request has ended before its values were stored");
  }

  #unknown(why: string, options?: { cause: unknown }): ReplogError {
    return new OutcomeUnknownError(named(this.#name, `the outcome is unknown: ${why}`), undefined, this.#name, options);
  }

  #progress(stored: number): string {
    return `the first ${stored} of ${this.#sent} values are surely stored`;
  }
}
