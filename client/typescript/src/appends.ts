// Appends to streams exactly once, and in the order of the calls.
import type { Call, Cluster } from "./cluster.js";
import { type Confirmation, Continuity, confirmationOf } from "./continuity.js";
import { type Creation, type StreamSettings, createStream, creationOf, refusesCall, requireType } from "./creation.js";
import { OutcomeUnknownError, ReplogError, StreamClosedError, hasStatus, isRefusal, named } from "./errors.js";
import { randomId } from "./ids.js";
import type { CallOptions } from "./options.js";
import type { Answer } from "./outcomes.js";
import { BEGINNING, NOW, atOf, offsetOf, pathOf, poll } from "./pages.js";
import { type Numbers, Producer } from "./producer.js";
import { Queue } from "./queue.js";
import { type Content, idOfKey } from "./values.js";
import { isWorkerd } from "./workerd.js";
import { appendOf } from "./writes.js";

export interface AppendOptions extends CallOptions {
  /** Throws an OffsetMismatchError unless the stream ends at this offset. The result is safe to use as the next `at`. A repetition with `key` and `at` returns `at`. */
  at?: string;
  /** A later call with the same key stores nothing, while the stream remembers the key. At most 200 bytes in percent-encoding. */
  key?: string;
  /** Creates the stream if it does not exist. */
  create?: boolean;
  /** The stream's type, if it is neither JSON nor application/octet-stream. */
  contentType?: string;
}

/** The options of an append, where `create` may also have the settings of the new stream. */
export interface CreatingOptions extends Omit<AppendOptions, "create"> {
  /** Creates the stream if it does not exist, with these settings. */
  create?: boolean | StreamSettings;
}

/** A producer with unconfirmed values, or with a failure that no caller has seen. */
interface WatchedProducer {
  /** Makes its next value begin a new batch. */
  seal(): void;
  /** Returns a function that throws unless its values so far are stored by then. */
  checkpoint(): () => void;
}

interface Stored extends Confirmation {
  isDuplicate: boolean;
}

interface Sending {
  at?: string;
  keyId?: string;
  /** With these, the append creates an absent stream. */
  creation?: Creation;
  /** Of a producer. */
  continuity?: Continuity;
}

const FENCED = "urn:replog:problem:producer-fenced";
const MAX_ID_BYTES = 200;
const MAX_UNSEEN_FAILURES = 1000;
const SWEEP_MS = 1000;

export class Appends {
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  readonly #queues = new Map<string, Queue>();
  readonly #watched = new Map<string, Set<WatchedProducer>>();
  /** The watched producers that have failed, with their streams, the oldest first. */
  readonly #failed = new Map<WatchedProducer, string>();
  #lastSweep = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#producer = new Producer(cluster.patienceMs);
  }

  /** Runs a write after the earlier ones of its stream have ended, and after the values that its producers have so far. */
  inTurn<T>(name: string, signal: AbortSignal | undefined, write: (call: Call) => Promise<T>): Promise<T> {
    for (const producer of this.#watched.get(name) ?? []) producer.seal();
    return this.inQueue(name, signal, write);
  }

  /** Like {@link inTurn}, for a write to several streams. It enters all their queues before it waits, so no two writes wait for each other. */
  async inTurns<T>(names: string[], signal: AbortSignal | undefined, write: (call: Call) => Promise<T>): Promise<T> {
    let leave = () => {};
    const end = new Promise<void>((resolve) => (leave = resolve));
    const enter = (name: string) => new Promise<Call>((admit, refuse) => void this.inTurn(name, signal, (call) => (admit(call), end)).catch(refuse));
    try {
      const calls = await Promise.all(Array.from(new Set(names), enter));
      return await write({ ...(calls.find(({ turn }) => turn?.outage) ?? calls[0]), stream: undefined });
    } finally {
      leave();
    }
  }

  /** Like {@link inTurn}, but later values of a producer may still join an earlier batch. The write gets the rules for its requests. */
  inQueue<T>(name: string, signal: AbortSignal | undefined, write: (call: Call) => Promise<T>, onPassed?: () => void): Promise<T> {
    return this.#cluster.limit(name, signal, (limited) => this.#inQueue(name, limited, write, onPassed));
  }

  async #inQueue<T>(name: string, signal: AbortSignal | undefined, write: (call: Call) => Promise<T>, onPassed?: () => void): Promise<T> {
    signal?.throwIfAborted();
    if (isWorkerd) this.#sweep();
    const queue = this.#queues.get(name) ?? new Queue(1);
    this.#queues.set(name, queue);
    const { outage, leave } = await queue.enter(signal, onPassed); // also without a wait, so that a producer's batch gets its first value before it leaves
    try {
      return await write({ stream: name, lane: "writes", turn: { queue, outage }, isWrite: true, doubt: {}, signal });
    } finally {
      leave();
      if (queue.isIdle && this.#queues.get(name) === queue) this.#queues.delete(name);
    }
  }

  /** Removes the calls of ended requests from all streams, because a stream may never get another write. */
  #sweep(): void {
    if (Math.abs(Date.now() - this.#lastSweep) < SWEEP_MS) return;
    this.#lastSweep = Date.now();
    for (const [name, queue] of this.#queues) {
      queue.sweep();
      if (queue.isIdle) this.#queues.delete(name);
    }
  }

  /** Watches only the latest failures, because a program may never call its failed producers again. */
  watchFailure(name: string, producer: WatchedProducer): void {
    this.watch(name, producer, true);
    this.#failed.set(producer, name);
    for (const [oldest, stream] of this.#failed) {
      if (this.#failed.size <= MAX_UNSEEN_FAILURES) return;
      this.watch(stream, oldest, false);
    }
  }

  watch(name: string, producer: WatchedProducer, isWatched: boolean): void {
    if (!isWatched) this.#failed.delete(producer);
    const all = this.#watched.get(name) ?? new Set();
    if (isWatched) this.#watched.set(name, all.add(producer));
    else if (all.delete(producer) && all.size === 0) this.#watched.delete(name);
  }

  /** Runs a write that ends the stream. If a producer has lost values and no caller knows, throws that failure instead. */
  atEnd<T>(name: string, signal: AbortSignal | undefined, write: (call: Call) => Promise<T>): Promise<T> {
    const checks = Array.from(this.#watched.get(name) ?? [], (producer) => [producer, producer.checkpoint()] as const);
    return this.inTurn(name, signal, (call) => {
      for (const [producer, check] of checks) if (this.#watched.get(name)?.has(producer)) check();
      return write(call);
    });
  }

  async append(name: string, content: Content, options: CreatingOptions, traceparent: string | undefined): Promise<string> {
    const { key, create, signal } = options;
    const [at, keyId, creation] = [atOf(name, options), idOfKey(name, key), creationOf(name, create)];
    requireType(name, creation, content.type);
    return this.inTurn(name, signal, async (call) => {
      if (traceparent) call.traceparent = traceparent;
      const { offset, isDuplicate } = await this.send(name, content, { at, keyId, creation }, call);
      // A duplicate gets the stream's end. A caller that went on from there would overlook the appends of others.
      if (at && isDuplicate && offset !== BEGINNING) return keyId ? at : this.#offsetAfterAppend(name, at, call.signal);
      return offset;
    });
  }

  continuityOf(name: string): Continuity {
    return new Continuity(this.#cluster, name);
  }

  /** Appends once. Call it only in the turn of the stream. */
  send(name: string, content: Content, sending: Sending, call: Call): Promise<Stored> {
    const { at, keyId, creation, continuity } = sending;
    const create = creation && { ...creation, contentType: creation.contentType ?? content.type, call: randomId() };
    const post = (numbers: Numbers) => (create ? this.#postCreating(name, content, at, numbers, create, call) : this.#post(name, content, at, numbers, call));
    if (!continuity) return this.once(name, { keyId, creation }, call, post);
    let last: Numbers;
    const checked = (numbers: Numbers) => continuity.beforeAppend((last = numbers), call).then(() => post(numbers));
    return this.once(name, { keyId, creation }, call, checked).then((stored) => continuity.afterAppend(last, stored, call).then(() => stored));
  }

  /**
   * Stores an append or a commit once, with the key's numbers or with the client's next ones in the stream. Call it only in the turn of the stream.
   * `refusalIn` finds the error of that stream's write in the error of a commit.
   */
  async once<T extends { isDuplicate: boolean }>(
    name: string,
    { keyId, creation }: Pick<Sending, "keyId" | "creation">,
    call: Call,
    post: (numbers: Numbers) => Promise<T>,
    refusalIn = (error: unknown) => error,
  ): Promise<T> {
    if (keyId) return post({ id: keyId, epoch: 0, number: 0 }).catch((error: unknown) => Promise.reject(withLengthOfKey(name, keyId, error)));
    // only then does a repetition or a fence show that somebody else has this id
    const isSentOnce = () => !call.doubt?.elapsedMs && !call.doubt?.mayBeResent;
    for (let numbers = this.#producer.take(name, creation !== undefined), hasNewId = false; ; numbers = this.#producer.beginEpoch(name)) {
      let stored: T;
      try {
        stored = await post(numbers);
      } catch (error) {
        const refusal = refusalIn(error);
        if (isRefusal(refusal, 403) && refusal.problem.type === FENCED && isSentOnce() && !hasNewId) {
          hasNewId = true;
          this.#producer.takeNewId(name);
        } else if (error instanceof OutcomeUnknownError || numbers.number === 0 || refusal instanceof StreamClosedError || !isRefusal(refusal, 400, 409)) {
          throw error;
        }
        continue; // the stream is new, or may have forgotten the number; any other refusal comes again
      }
      if (stored.isDuplicate && isSentOnce()) {
        this.#producer.takeNewId(name);
        const causes = "Either a proxy has sent the request twice, or a copy of this process from the same snapshot has used the number";
        throw new OutcomeUnknownError(named(name, `the outcome is unknown: the stream has had this append's number before. ${causes}`), undefined, name);
      }
      this.#producer.noteStored(name, numbers);
      return stored;
    }
  }

  /** Creates a stream for a producer without values. As for an append, a stream with other settings will do. */
  ensure(name: string, creation: Creation, call: Call): Promise<unknown> {
    const lookUp = () => this.#cluster.send("GET", `/v1/stream/${pathOf(name)}`, { query: { offset: NOW }, stream: name, lane: "writes", signal: call.signal }, offsetOf);
    return this.#createFor(name, creation, call, (isRefused) => (isRefused ? lookUp() : Promise.resolve("")));
  }

  #post(name: string, content: Content, at: string | undefined, numbers: Numbers, call: Call, create?: Creation, mayShare = true): Promise<Stored> {
    const { id, epoch, number } = numbers;
    const headers = { "Content-Type": content.type, "If-Match": at, "Producer-Id": id, "Producer-Epoch": `${epoch}`, "Producer-Seq": `${number}`, "Replog-Create": create && asciiOf(create), traceparent: call.traceparent };
    const inDoubt = create && ((callAgeMs: number) => ({ headers: { ...headers, "Replog-Create": asciiOf({ ...create, callAgeMs }) } }));
    const { tracing } = this.#cluster;
    const traceparent = tracing?.forWrite(call.traceparent);
    const asShared = mayShare ? appendOf(name, content, at, numbers, create, traceparent) : undefined;
    const stored = this.#cluster.send("POST", `/v1/stream/${pathOf(name)}`, { ...call, headers, body: content.body, asShared, inDoubt }, storedOf);
    if (!traceparent) return stored;
    return stored.catch((error: unknown) => {
      if (!tracing?.noteRefusal(error)) throw error;
      return this.#post(name, content, at, numbers, { ...call, isInDoubt: error instanceof OutcomeUnknownError }, create, mayShare);
    });
  }

  /** A node of 0.13.0 refuses `call` in a shared request, and ignores the header Replog-Create. */
  async #postCreating(name: string, content: Content, at: string | undefined, numbers: Numbers, create: Creation, call: Call, mayShare = true): Promise<Stored> {
    try {
      return await this.#post(name, content, at, numbers, call, create, mayShare);
    } catch (error) {
      if (error instanceof OutcomeUnknownError) throw error;
      if (mayShare && refusesCall(error)) return this.#postCreating(name, content, at, numbers, create, call, false);
      if (!isRefusal(error, 404)) throw error;
    }
    return this.#createFor(name, { ...create, call: undefined }, call, () => this.#post(name, content, at, numbers, call));
  }

  /** Creates a stream and uses it. After a 409, somebody else was first with other settings, or else the cluster refuses these. */
  async #createFor<T>(name: string, creation: Creation, call: Call, use: (isRefused: boolean) => Promise<T>): Promise<T> {
    try {
      await createStream(this.#cluster, name, creation, { ...call, turn: undefined, isWrite: false });
    } catch (conflict) {
      if (!isRefusal(conflict, 409)) throw conflict;
      return use(true).catch((error: unknown) => {
        throw isRefusal(error, 404) && !(error instanceof OutcomeUnknownError) ? conflict : error;
      });
    }
    return use(false);
  }

  /** Falls back to `at`, with which the caller's next conditional append fails and reads again. */
  async #offsetAfterAppend(name: string, at: string, signal?: AbortSignal): Promise<string> {
    const [page] = await poll(this.#cluster, new Map([[name, at]]), { query: { wait: 0, limit: 1 }, lane: "reads", signal }).catch(() => []);
    return page?.status === 200 && !page.skipped ? page.next : at;
  }
}

/** Names the cause if a node has refused a long key. */
function withLengthOfKey(name: string, keyId: string, error: unknown): Error {
  if (keyId.length <= MAX_ID_BYTES || !hasStatus(error, 400, 431) || error instanceof OutcomeUnknownError) return error as Error;
  const text = `the key has ${keyId.length} bytes in percent-encoding, but at most ${MAX_ID_BYTES} are allowed; use a hash of it`;
  return new ReplogError(named(name, text), error.problem, name);
}

/** Returns JSON that a header can carry. */
function asciiOf(value: object): string {
  return JSON.stringify(value).replace(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

function storedOf(answer: Answer): Stored {
  return { ...confirmationOf(answer), isDuplicate: answer.status === 204 };
}
