// Appends to streams exactly once, and in the order of the calls.
import type { Call, Cluster } from "./cluster.js";
import { type Confirmation, Continuity, confirmationOf } from "./continuity.js";
import { type StreamSettings, createStream, requireType, settingsOf } from "./creation.js";
import { OutcomeUnknownError, ReplogError, StreamClosedError, UnavailableError, hasStatus, isRefusal, named } from "./errors.js";
import type { CallOptions } from "./options.js";
import type { Answer } from "./outcomes.js";
import { NOW, atOf, offsetOf, pathOf, poll } from "./pages.js";
import { Producer } from "./producer.js";
import { Queue } from "./queue.js";
import { type Content, JSON_TYPE, idOfKey } from "./values.js";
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
  settings?: StreamSettings;
  /** Of a producer. */
  continuity?: Continuity;
}

const FENCED = "urn:replog:problem:producer-fenced";
const MAX_ID_BYTES = 200;
/** No limit of a node or a proxy refuses a body of this length. */
const SHORT_BODY = 16_384;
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
  /** The last creation for an append has made a new stream. */
  #expectsNewStreams = false;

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
    const { outage, leave } = await queue.enter(signal, onPassed);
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

  async append(name: string, content: Content, options: CreatingOptions): Promise<string> {
    const { key, create, signal } = options;
    const [at, keyId, settings] = [atOf(name, options), idOfKey(name, key), settingsOf(name, create)];
    requireType(name, settings, content.type);
    return this.inTurn(name, signal, async (call) => {
      const { offset, isDuplicate } = await this.send(name, content, { at, keyId, settings }, call).catch((error: unknown) => {
        if (!keyId || keyId.length <= MAX_ID_BYTES || !hasStatus(error, 400, 431) || error instanceof OutcomeUnknownError) throw error;
        const text = `the key has ${keyId.length} bytes in percent-encoding, but at most ${MAX_ID_BYTES} are allowed; use a hash of it`;
        throw new ReplogError(named(name, text), error.problem, name);
      });
      // A duplicate gets the stream's end. A caller that went on from there would overlook the appends of others.
      if (at && isDuplicate) return keyId ? at : this.#offsetAfterAppend(name, at, call.signal);
      return offset;
    });
  }

  /** Returns a random key, which the master may forget once the client repeats its call no more. */
  drawKey(): string {
    return this.#producer.drawId();
  }

  continuityOf(name: string): Continuity {
    return new Continuity(this.#cluster, name);
  }

  /** Appends once. Call it only in the turn of the stream. */
  async send(name: string, content: Content, sending: Sending, call: Call): Promise<Stored> {
    const { body, type } = content;
    const { at, keyId, continuity } = sending;
    let { settings } = sending;
    const path = `/v1/stream/${pathOf(name)}`;
    if (settings && !this.#cluster.seen.has(name)) call = await this.#createAhead(name, content, sending, call);
    let numbers = keyId ? { id: keyId, epoch: 0, number: 0 } : this.#producer.take(name);
    let wasSeen = this.#cluster.seen.has(name);
    const beforeForgetting = () => (wasSeen ||= this.#cluster.seen.has(name));
    // only then does a repetition or a fence show that somebody else has this id
    const isSentOnce = () => !keyId && !call.doubt?.elapsedMs && !call.doubt?.mayBeResent;
    let [conflict, hasNewId] = [undefined as ReplogError | undefined, false];
    let stored: Stored;
    for (let isInDoubt = false; ; call = { ...call, turn: call.turn && { ...call.turn, outage: undefined } }) {
      if (continuity) await continuity.beforeAppend(numbers, call);
      const { id, epoch, number } = numbers;
      const headers = { "Content-Type": type, "If-Match": at, "Producer-Id": id, "Producer-Epoch": `${epoch}`, "Producer-Seq": `${number}` };
      try {
        stored = await this.#cluster.send("POST", path, { ...call, headers, body, asShared: appendOf(name, content, at, numbers), isInDoubt, beforeForgetting }, storedOf);
        break;
      } catch (error) {
        isInDoubt = error instanceof OutcomeUnknownError;
        // If the stream has existed, a lost attempt may be stored in it, and a consumer may have read it before the deletion.
        if (settings && isRefusal(error, 404) && !(isInDoubt && wasSeen)) {
          conflict = await this.#createIfAbsent(name, { ...settings, contentType: settings.contentType ?? type }, { ...call, isInDoubt });
          settings = undefined;
        } else if (conflict && !isInDoubt && isRefusal(error, 404)) {
          throw conflict;
        } else if (isRefusal(error, 403) && error.problem.type === FENCED && isSentOnce() && !hasNewId) {
          hasNewId = true;
          this.#producer.takeNewId(name);
          numbers = this.#producer.beginEpoch(name);
        } else if (isInDoubt || number === 0 || error instanceof StreamClosedError || !isRefusal(error, 400, 409)) {
          throw error;
        }
        if (numbers.number > 0) numbers = this.#producer.beginEpoch(name); // the stream is new, or may have forgotten the number; any other refusal comes again
      }
    }
    if (stored.isDuplicate && isSentOnce()) {
      this.#producer.takeNewId(name);
      const causes = "Either a proxy has sent the request twice, or a copy of this process from the same snapshot has used the number";
      throw new OutcomeUnknownError(named(name, `the outcome is unknown: the stream has had this append's number before. ${causes}`), undefined, name);
    }
    if (!keyId) this.#producer.noteStored(name, numbers);
    if (continuity) await continuity.afterAppend(numbers, stored, call);
    return stored;
  }

  /** Creates a stream for a producer without values. As for an append, a stream with other settings will do. */
  async ensure(name: string, settings: StreamSettings, call: Call): Promise<void> {
    const conflict = await this.#createIfAbsent(name, settings, call);
    if (!conflict) return;
    await this.#cluster.send("GET", `/v1/stream/${pathOf(name)}`, { query: { offset: NOW }, stream: name, lane: "writes", signal: call.signal }, offsetOf).catch((error: unknown) => {
      throw isRefusal(error, 404) ? conflict : error;
    });
  }

  /**
   * Saves the round trip that would find the stream absent, while concurrent appends go to new streams. Leaves out each append
   * that a new stream might refuse, and leaves a refused creation to the append, which may not need it. Returns the rules for the append.
   */
  async #createAhead(name: string, { body, type }: Content, { at, keyId = "", settings }: Sending, call: Call): Promise<Call> {
    const isValid = type === JSON_TYPE && typeof body === "string" && body !== "[]" && body.length <= SHORT_BODY && at === undefined && keyId.length <= MAX_ID_BYTES;
    if (!this.#expectsNewStreams || !isValid || this.#queues.size === 1 || !this.#cluster.isSharing) return call;
    this.#expectsNewStreams = await createStream(this.#cluster, name, settings ?? {}, { ...call, isWrite: false }).catch((error: unknown) => {
      if (error instanceof UnavailableError || !(error instanceof ReplogError)) throw error;
      return false;
    });
    return { ...call, turn: call.turn && { ...call.turn, outage: undefined } };
  }

  /** Returns a conflict: somebody else was first with other settings, or the cluster refuses these. */
  async #createIfAbsent(name: string, settings: StreamSettings, call: Call): Promise<ReplogError | undefined> {
    try {
      this.#expectsNewStreams = await createStream(this.#cluster, name, settings, { ...call, turn: undefined, isWrite: false });
      return undefined;
    } catch (error) {
      if (!isRefusal(error, 409)) throw error;
      return error;
    }
  }

  /** Falls back to `at`, with which the caller's next conditional append fails and reads again. */
  async #offsetAfterAppend(name: string, at: string, signal?: AbortSignal): Promise<string> {
    const [page] = await poll(this.#cluster, new Map([[name, at]]), { query: { wait: 0, limit: 1 }, lane: "reads", signal }).catch(() => []);
    return page?.status === 200 && !page.skipped ? page.next : at;
  }
}

function storedOf(answer: Answer): Stored {
  return { ...confirmationOf(answer), isDuplicate: answer.status === 204 };
}
