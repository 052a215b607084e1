// Watches the streams under a prefix. Each connection begins with the whole list, which the watcher compares with what it has yielded.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, isRefusal } from "./errors.js";
import { type ServerEvent, eventsOf } from "./events.js";
import { type StreamInfo, type WireInfo, infoOf } from "./info.js";
import { type Answer, fromJson } from "./outcomes.js";
import { interruptible, onAbort, sleep } from "./waits.js";

export interface WatchOptions {
  /** Learns of a failure of the token function or of a proxy, and the watcher tries again after a pause. Without it, the loop throws the error. */
  onError?: (error: ReplogError) => void | Promise<void>;
  /** Ends the loop, without an error. */
  signal?: AbortSignal;
}

/** A stream is new or has changed, a stream is gone, or the first list is complete. The name of "synced" is the prefix. */
export type Change =
  | { kind: "stream"; name: string; stream: StreamInfo }
  | { kind: "deleted"; name: string; stream?: undefined }
  | { kind: "synced"; name: string; stream?: undefined };

/** A node sends a comment every 10 s. */
const SILENCE_MS = 30_000;
/** While connections end early, the time from one to the next doubles up to this. */
const LONGEST_PAUSE_MS = 5000;

/** Yields changes without end. A new loop over it goes on where the last one has ended. */
export class Watcher implements AsyncIterable<Change> {
  readonly #cluster: Cluster;
  readonly #prefix: string;
  readonly #options: WatchOptions;
  /** What the watcher has yielded last of each stream that exists. */
  readonly #known = new Map<string, { id: string; state: string }>();
  #hasSynced = false;

  constructor(cluster: Cluster, prefix: string, options: WatchOptions) {
    if (typeof prefix !== "string") throw new TypeError("the first argument of watch is the prefix");
    if (prefix !== "" && !prefix.endsWith("/")) throw new TypeError(`the prefix of a watch must be empty or end with "/": ${JSON.stringify(prefix)}`);
    this.#cluster = cluster;
    this.#prefix = prefix;
    this.#options = options;
  }

  [Symbol.asyncIterator](): AsyncGenerator<Change, void> {
    return interruptible((left) => this.#changes(left));
  }

  async *#changes(left: AbortSignal): AsyncGenerator<Change, void> {
    const signals = [left, this.#options.signal];
    for (let [pauseMs, incomplete] = [0, 0]; !signals.some((signal) => signal?.aborted); ) {
      const connection = new AbortController();
      const forgets = signals.map((signal) => onAbort(signal, () => connection.abort()));
      try {
        const chunks = await this.#connect(connection.signal);
        const [began, listed] = [performance.now(), new Set<string>()];
        incomplete++;
        for await (const event of eventsOf(chunks)) {
          if (event.type === "synced") incomplete = 0;
          const changes = this.#compare(event, listed);
          // the comparison counts a change as yielded, so it must not run after an abort
          for (let next; !connection.signal.aborted && !(next = changes.next()).done; ) yield next.value;
        }
        connection.signal.throwIfAborted();
        if (incomplete === 2) this.#cluster.warn(`the watch of "${this.#prefix}" keeps ending before its list is complete; does a proxy buffer or cut the response?`);
        const lastedMs = performance.now() - began;
        pauseMs = lastedMs >= LONGEST_PAUSE_MS ? 0 : Math.min(2 * pauseMs + 50, LONGEST_PAUSE_MS);
        await sleep(pauseMs - lastedMs, connection.signal);
      } catch (error) {
        if (!connection.signal.aborted) throw error;
      } finally {
        connection.abort();
        for (const forget of forgets) forget();
      }
    }
  }

  async #connect(signal: AbortSignal, mayRenew = true): Promise<AsyncIterable<Uint8Array>> {
    const call: Call = { query: { prefix: this.#prefix, live: "sse" }, eventSilenceMs: SILENCE_MS, patienceMs: Infinity, onMishap: this.#options.onError, signal };
    try {
      return await this.#cluster.send("GET", "/v1/streams", call, chunksOf);
    } catch (error) {
      if (isRefusal(error, 403) && mayRenew && this.#cluster.tokens.forget()) return this.#connect(signal, false);
      throw error;
    }
  }

  /** `listed` has the known streams that this connection has named. */
  *#compare({ type, data }: ServerEvent, listed: Set<string>): Generator<Change, void> {
    if (type === "stream") {
      const wire = fromJson<WireInfo & { id: string }>(data);
      const { name, id } = wire;
      const state = JSON.stringify([wire.offset, wire.closed, wire.ttlSeconds, wire.expiresAt]);
      listed.add(name);
      if (this.#known.get(name)?.id !== id) yield* this.#delete(name);
      if (this.#known.get(name)?.state === state) return;
      this.#known.set(name, { id, state });
      yield { kind: "stream", name, stream: infoOf(wire) };
    } else if (type === "deleted") {
      const { name } = fromJson<{ name: string }>(data);
      listed.delete(name);
      yield* this.#delete(name);
    } else if (type === "synced") {
      for (const name of this.#known.keys()) if (!listed.has(name)) yield* this.#delete(name);
      if (this.#hasSynced) return;
      this.#hasSynced = true;
      yield { kind: "synced", name: this.#prefix };
    }
  }

  *#delete(name: string): Generator<Change, void> {
    if (this.#known.delete(name)) yield { kind: "deleted", name };
  }
}

function chunksOf({ chunks }: Answer): AsyncIterable<Uint8Array> {
  if (!chunks) throw new ReplogError("the response is not an event stream");
  return chunks;
}
