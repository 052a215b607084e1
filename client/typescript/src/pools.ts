// Shows the pools of workers, and repairs work that is stuck.
import type { Call, Cluster } from "./cluster.js";
import { isRefusal, textOf } from "./errors.js";
import type { Action } from "./jobs.js";
import { type CallOptions, known, signalOf } from "./options.js";
import { type Answer, documentOf, requireNoContent } from "./outcomes.js";
import { type Page, type WirePage, pageOf, pathOf } from "./pages.js";
import { traced } from "./traces.js";
import { JSON_TYPE } from "./values.js";

/** A reader's backlog under a prefix. `streams`, `appends` and `oldestWaitMs` leave out deferred and parked jobs. */
export interface Pool {
  reader: string;
  prefix: string;
  streams: number;
  appends: number;
  running: number;
  failing: number;
  deferred: number;
  parked: number;
  /** The unfinished appends that an expiry, a deletion, a cap or a cut has taken, since the last takeover. */
  dropped: number;
  idleWorkers: number;
  oldestWaitMs: number;
  /** Is empty in the result of `list`. */
  behind: PoolStream[];
}

/** A stream with unfinished appends. */
export interface PoolStream {
  name: string;
  /** The reader's position. */
  from: string;
  /** The appends after the position. */
  lag: number;
  state: "waiting" | "running" | "failing" | "deferred" | "parked" | "gone";
  attempt: number;
  /** The cause of the last failure. A new master does not know it. */
  error?: string;
  failedAlone?: boolean;
  /** For how long the stream has waited. */
  sinceMs: number;
  /** The rest of a pause or a deferral. */
  retryInMs?: number;
}

export interface ShowOptions extends CallOptions {
  /** Lists all streams in this state, instead of the most urgent ones. */
  state?: "failing" | "deferred" | "parked";
}

export interface RetryOptions extends CallOptions {
  /** Also ends the waits of deferred jobs, so that a test need not wait for its timers. */
  deferred?: boolean;
}

export interface SkipOptions extends CallOptions {
  /** Also skips an append that is not parked and has not failed alone, and so may be a good one. */
  force?: boolean;
}

export interface Skipped<T = unknown> {
  /** The reader's position now. */
  offset: string;
  /** The skipped append, unless it was gone. */
  page?: Page<T>;
}

/** Only a master or a standby answers these calls. */
export class Pools {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the pools from which workers have claimed at the present master. */
  async list(options: CallOptions = {}): Promise<Pool[]> {
    const parse = (answer: Answer) => documentOf<{ pools: Pool[] }>(answer, "pools").pools.map(poolOf);
    return this.#traced("list", undefined, () => this.#cluster.send("GET", "/v1/pools", { lane: "reads", signal: signalOf("list", options) }, parse));
  }

  /** Returns a backlog, also if no worker has ever run. */
  async show(reader: string, prefix: string, options: ShowOptions = {}): Promise<Pool> {
    const { state, signal } = known("show", options, "state", "signal");
    return this.#traced("show", undefined, async () => {
      const behind: PoolStream[] = [];
      let pool!: Pool;
      for await (pool of this.#pages(reader, prefix, state, signal)) behind.push(...pool.behind);
      return { ...pool, behind };
    });
  }

  /** Lets all parked and failing jobs under a prefix run now, and returns their number. Deferred jobs stay, unless you set `deferred`. */
  async retry(reader: string, prefix: string, options: RetryOptions = {}): Promise<number> {
    const { deferred = false, signal } = known("retry", options, "deferred", "signal");
    if (typeof deferred !== "boolean") throw new TypeError(`deferred must be true or false, not ${textOf(deferred)}`);
    return this.#traced("retry", undefined, () => this.#retryAll(reader, prefix, deferred, signal));
  }

  async #retryAll(reader: string, prefix: string, deferred: boolean, signal?: AbortSignal): Promise<number> {
    const retried = new Set<string>(); // a job may fail or be deferred again before the next list
    for (const state of deferred ? (["parked", "failing", "deferred"] as const) : (["parked", "failing"] as const)) {
      for await (const { behind } of this.#pages(reader, prefix, state, signal)) {
        for (const { name, from } of behind.filter((stream) => !retried.has(stream.name))) {
          try {
            await this.#repair(reader, name, { action: "retry", from, onlyFailed: !deferred }, { signal }, requireNoContent);
            retried.add(name);
          } catch (error) {
            if (!isRefusal(error, 404, 410, 412)) throw error; // or else the job has been done or deleted since the list
          }
        }
      }
    }
    return retried.size;
  }

  /** Lets one job run now, also a deferred one. Throws an OffsetMismatchError unless the position is `from`. */
  async retryStream(reader: string, stream: string, from: string, options: CallOptions = {}): Promise<void> {
    await this.#traced("retry_stream", stream, () => this.#repair(reader, stream, { action: "retry", from }, { signal: signalOf("retryStream", options) }, requireNoContent));
  }

  /** Moves the reader past its next append. Throws an OffsetMismatchError unless the position is `from`. */
  async skip<T = unknown>(reader: string, stream: string, from: string, options: SkipOptions = {}): Promise<Skipped<T>> {
    const { force, signal } = known("skip", options, "force", "signal");
    const parse = (answer: Answer) => documentOf<WirePage>(answer, "next");
    const wire = await this.#traced("skip", stream, () => this.#repair(reader, stream, { action: "skip", from, force }, { isWrite: true, signal }, parse));
    return { offset: wire.next, page: wire.status === 200 ? pageOf<T>(wire) : undefined };
  }

  /** Makes the master stop reporting a pool that has no workers, until its next claim. Appends and positions stay. */
  async forget(reader: string, prefix: string, options: CallOptions = {}): Promise<void> {
    const signal = signalOf("forget", options);
    await this.#traced("forget", undefined, () => this.#cluster.send("DELETE", poolPath(reader, prefix), { query: { prefix }, lane: "writes", signal }, requireNoContent));
  }

  #traced<T>(operation: string, stream: string | undefined, call: () => Promise<T>): Promise<T> {
    return traced(this.#cluster.tracing, `pools.${operation}`, stream, call);
  }

  async *#pages(reader: string, prefix: string, state: ShowOptions["state"], signal?: AbortSignal): AsyncGenerator<Pool, void> {
    const parse = (answer: Answer) => documentOf<Pool & { next?: string }>(answer, "reader");
    let after: string | undefined;
    do {
      const { next, ...pool } = await this.#cluster.send("GET", poolPath(reader, prefix), { query: { prefix, state, after }, lane: "reads", signal }, parse);
      yield poolOf(pool);
      after = next;
    } while (after);
  }

  #repair<T>(reader: string, stream: string, action: Action, call: Call, parse: (answer: Answer) => T): Promise<T> {
    return changeLease(this.#cluster, reader, stream, action, { ...call, stream, lane: "writes" }, parse);
  }
}

export function changeLease<T>(cluster: Cluster, reader: string, stream: string, action: Action, call: Call, parse: (answer: Answer) => T): Promise<T> {
  return cluster.send("POST", `/v1/leases/${pathOf(reader)}/${pathOf(stream)}`, { ...call, headers: { "Content-Type": JSON_TYPE }, body: JSON.stringify(action) }, parse);
}

/** Refuses a missing prefix, which would mean all streams. */
function poolPath(reader: string, prefix: string): string {
  if (typeof prefix !== "string") throw new TypeError("a pool is a reader and a prefix, which must be a string");
  return `/v1/pools/${pathOf(reader)}`;
}

/** Only the response about one pool has streams. */
function poolOf(wire: Pool): Pool {
  return { ...wire, behind: wire.behind ?? [] };
}
