// Appends to streams exactly once, and in the order of the calls.
import type { Call, Cluster } from "./cluster.js";
import { OutcomeUnknownError, ReplogError, StreamClosedError, hasStatus, isRefusal, named } from "./errors.js";
import type { CallOptions } from "./options.js";
import type { Answer } from "./outcomes.js";
import { offsetOf, pathOf, poll } from "./pages.js";
import { Producer } from "./producer.js";
import { Queue } from "./queue.js";
import { type Content, idOfKey } from "./values.js";

export interface AppendOptions extends CallOptions {
  /** Throws an OffsetMismatchError unless the stream ends at this offset. */
  at?: string;
  /** A later call with the same key stores nothing, while the stream remembers the key. */
  key?: string;
  /** Creates the stream if it does not exist. */
  create?: boolean;
  /** The stream's type, if it is neither JSON nor application/octet-stream. */
  contentType?: string;
}

interface Stored {
  offset: string;
  isDuplicate: boolean;
}

const MAX_ID_BYTES = 200;

export class Appends {
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  readonly #queues = new Map<string, Queue>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#producer = new Producer(cluster.patienceMs);
  }

  /** Runs a write after the earlier ones of its stream have ended. The write gets the rules for its requests. */
  async inTurn<T>(name: string, signal: AbortSignal | undefined, write: (call: Call) => Promise<T>): Promise<T> {
    signal?.throwIfAborted();
    const queue = this.#queues.get(name) ?? new Queue(1);
    this.#queues.set(name, queue);
    const outage = await queue.enter(signal);
    try {
      return await write({ stream: name, lane: "writes", turn: { queue, outage }, isWrite: true, doubt: {}, signal });
    } finally {
      queue.leave();
      if (queue.isIdle) this.#queues.delete(name);
    }
  }

  async append(name: string, content: Content, { at, key, create, signal }: AppendOptions): Promise<string> {
    if (at === "") throw new TypeError(named(name, "at must not be empty"));
    const keyId = idOfKey(name, key);
    return this.inTurn(name, signal, async (call) => {
      const { offset, isDuplicate } = await this.#send(name, content, { at, keyId, create }, call).catch((error: unknown) => {
        if (!keyId || keyId.length <= MAX_ID_BYTES || !hasStatus(error, 400, 431) || error instanceof OutcomeUnknownError) throw error;
        const text = `the key has ${keyId.length} bytes in percent-encoding, but at most ${MAX_ID_BYTES} are allowed; use a hash of it`;
        throw new ReplogError(named(name, text), error.problem, name);
      });
      // A duplicate gets the stream's end. A caller that went on from there would overlook the appends of others.
      if (at && isDuplicate) return keyId ? at : this.#offsetAfterAppend(name, at, signal);
      return offset;
    });
  }

  async #send(name: string, { body, type }: Content, { at, keyId, create }: { at?: string; keyId?: string; create?: boolean }, call: Call): Promise<Stored> {
    const path = `/v1/stream/${pathOf(name)}`;
    let numbers = keyId ? { id: keyId, epoch: 0, number: 0 } : this.#producer.take(name);
    for (let isInDoubt = false; ; call = { ...call, turn: call.turn && { ...call.turn, outage: undefined } }) {
      const { id, epoch, number } = numbers;
      const headers = { "Content-Type": type, "If-Match": at, "Producer-Id": id, "Producer-Epoch": `${epoch}`, "Producer-Seq": `${number}` };
      try {
        const stored = await this.#cluster.send("POST", path, { ...call, headers, body, isInDoubt }, storedOf);
        if (!keyId) this.#producer.noteStored(name, numbers);
        return stored;
      } catch (error) {
        isInDoubt = error instanceof OutcomeUnknownError;
        if (create && isRefusal(error, 404)) {
          create = false;
          await this.#createIfAbsent(path, { ...call, headers: { "Content-Type": type }, turn: undefined, isWrite: false, isInDoubt });
        } else if (isInDoubt || number === 0 || error instanceof StreamClosedError || !isRefusal(error, 400, 409)) {
          throw error;
        }
        if (number > 0) numbers = this.#producer.beginEpoch(); // the stream is new, or may have forgotten the number; any other refusal comes again
      }
    }
  }

  async #createIfAbsent(path: string, call: Call): Promise<void> {
    try {
      await this.#cluster.send("PUT", path, call, offsetOf);
    } catch (error) {
      if (!isRefusal(error, 409)) throw error; // 409: somebody else was first, with other settings
    }
  }

  /** Falls back to `at`, with which the caller's next conditional append fails and reads again. */
  async #offsetAfterAppend(name: string, at: string, signal?: AbortSignal): Promise<string> {
    const [page] = await poll(this.#cluster, new Map([[name, at]]), { query: { wait: 0, limit: 1 }, lane: "reads", signal }).catch(() => []);
    return page?.status === 200 && !page.skipped ? page.next : at;
  }
}

function storedOf(answer: Answer): Stored {
  return { offset: offsetOf(answer), isDuplicate: answer.status === 204 };
}
