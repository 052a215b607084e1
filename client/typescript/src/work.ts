// One worker of a pool: it claims pages, renews each lease while its handler runs, and reports the results.
import type { Call, Cluster } from "./cluster.js";
import { LoggedOutError, ReplogError, TokenError, hasStatus, isRefusal, textOf } from "./errors.js";
import { type Answer, documentOf, requireNoContent } from "./outcomes.js";
import { type Page, type WirePage, pageOf, pathOf } from "./pages.js";
import { Places } from "./places.js";
import { JSON_TYPE, kindOf } from "./values.js";
import { onAbort } from "./waits.js";
import { positionOf } from "./writes.js";

/** A page that a worker has claimed. */
export interface Job<T = unknown> extends Page<T> {
  /** One more than the failed attempts at this page. */
  attempt: number;
  /** Aborts when the handler must stop. Pass it to slow calls. */
  signal: AbortSignal;
}

export interface WorkOptions {
  /** How many handlers may run at once, each for another stream; 1 by default. The worker claims only the jobs that it can start at once. */
  concurrency?: number;
  /** How long the job of a dead worker waits; 30 s by default. */
  leaseMs?: number;
  /** The most appends in a job; 1 by default. */
  limit?: number;
  /** After this time the handler is told to stop, and the job has failed. */
  timeLimitMs?: number;
  /** Ends this worker, like a drain without a grace period. */
  signal?: AbortSignal;
}

export interface Worker<T> extends WorkOptions {
  cluster: Cluster;
  reader: string;
  prefix: string;
  handler: (job: Job<T>) => unknown;
  leaseMs: number;
  /** Is infinite before a drain. */
  endOfGrace: () => number;
}

/** A drain waits for the open claim, so that it can release the page. */
const CLAIM_WAIT_MS = 2000;
const MAX_PAGES = 256;
const SINGLE_CLAIMS_MS = 60_000;
/** A lease also ends by itself. */
const PATIENCE_TO_END_MS = 2000;
/** After the grace period and this time, the worker ends the requests that are still open. */
const LAST_WAIT_MS = 5000;
/** After these, the job runs again. */
const MISHAPS_TO_STORE = 5;
const TICK_MS = 50;
const YIELDS = "the handler is a generator, so a call does not run it; remove its * and its yield";

export async function work<T>(worker: Worker<T>): Promise<void> {
  const { concurrency = 1, timeLimitMs = Infinity, signal } = worker;
  if (!Number.isSafeInteger(concurrency) || concurrency < 1) throw new RangeError(`concurrency must be a whole number from 1 on, not ${concurrency}`);
  if (!(timeLimitMs > 0)) throw new RangeError(`timeLimitMs must be above 0, not ${timeLimitMs}`);
  if (kindOf(worker.handler).endsWith("GeneratorFunction")) throw new TypeError(YIELDS);
  let abortedAt = Infinity;
  const endOfGrace = () => Math.min(worker.endOfGrace(), abortedAt);
  const [claims, halt] = [new AbortController(), new AbortController()];
  const forget = onAbort(signal, () => {
    abortedAt = performance.now();
    claims.abort();
  });
  const watch = setInterval(() => {
    if (performance.now() > endOfGrace() + LAST_WAIT_MS) for (const one of [claims, halt]) one.abort();
  }, 500);
  try {
    await claimAll({ ...worker, endOfGrace }, claims.signal, halt.signal);
  } finally {
    clearInterval(watch);
    forget();
  }
}

/** After a failure that ends the worker, the jobs in progress still end as usual. */
async function claimAll<T>(worker: Worker<T>, signal: AbortSignal, halt: AbortSignal): Promise<void> {
  const places = new Places(worker.concurrency ?? 1);
  const failures: unknown[] = [];
  const fail = (cause: unknown) => void failures.push(cause);
  const isEnding = () => failures.length > 0 || worker.endOfGrace() < Infinity;
  const claim = claimer(worker, isEnding, signal);
  while (!isEnding()) {
    if (places.free === 0) {
      await places.change();
      continue;
    }
    const pages = await claim(places.free).catch((error: unknown) => {
      if (!signal.aborted && !(error instanceof ReplogError && isEnding())) fail(error);
    });
    // all leases count from now, also if the first handler blocks the event loop
    for (const attempt of pages?.map((page) => new Attempt(worker, page, halt)) ?? []) {
      void places.run(() => (isEnding() ? Promise.resolve(() => attempt.endLease("release")) : attempt.run()), fail);
    }
  }
  while (!places.isIdle) await places.change();
  if (failures.length > 0) throw failures[0];
}

/** Returns a function that claims up to a number of pages. */
function claimer<T>(worker: Worker<T>, givesUp: () => boolean, signal: AbortSignal): (most: number) => Promise<WirePage[]> {
  const { cluster, reader, prefix, leaseMs, limit = 1 } = worker;
  const path = `/v1/claims/${pathOf(reader)}`;
  const onMishap = (error: ReplogError) => cluster.warn(`the worker cannot claim: ${error.message}`, error.cause);
  const claim = (pages?: number) => {
    const query = { prefix, lease: leaseMs, limit, wait: CLAIM_WAIT_MS, pages };
    const parse = (answer: Answer) => (answer.status === 204 ? [] : pages ? documentOf<{ pages: WirePage[] }>(answer, "pages").pages : [documentOf<WirePage>(answer, "name")]);
    return cluster.send("POST", path, { query, timeoutMs: 20_000, patienceMs: Infinity, waitsForFirstNode: true, givesUp, onMishap, signal }, parse);
  };
  let singleUntil = 0;
  return async (most) => {
    if (most === 1 || performance.now() < singleUntil) return claim();
    try {
      return await claim(Math.min(most, MAX_PAGES));
    } catch (error) {
      if (!isRefusal(error, 400)) throw error;
      singleUntil = performance.now() + SINGLE_CLAIMS_MS; // a master of 0.12.0 refuses the parameter; any other refusal comes again
      return [];
    }
  };
}

type StopReason = "lease" | "time limit" | "drain";

class Attempt<T> {
  readonly #worker: Worker<T>;
  readonly #claimed: WirePage;
  readonly #path: string;
  readonly #halt: AbortSignal;
  readonly #stop = new AbortController();
  /** Ends the last renewal when the handler has ended. */
  #renewal: AbortController | undefined;
  #stoppedBy: StopReason | undefined;
  #nextRenewal: number;
  #lastTick = performance.now();
  /** The longest time without a tick since the last renewal. */
  #blockedMs = 0;
  /** A blocked event loop has cost the lease. The next attempt would block too, so this one goes on. */
  #hasOverrun = false;

  constructor(worker: Worker<T>, claimed: WirePage, halt: AbortSignal) {
    this.#halt = halt;
    this.#worker = worker;
    this.#claimed = claimed;
    this.#path = `${pathOf(worker.reader)}/${pathOf(claimed.name)}`;
    this.#nextRenewal = performance.now() + worker.leaseMs / 3;
  }

  /** Runs the handler, and returns the function that reports its result. */
  async run(): Promise<() => Promise<void>> {
    const { status, detail = "", attempt = 1 } = this.#claimed;
    if (status === 404) return async () => {}; // a deleted stream has no lease
    if (status !== 200) return () => this.#fail(detail);
    const page = pageOf<T>(this.#claimed);
    if (page.skipped) this.#warn(`${page.skipped} appends were gone before a worker got them`);
    if (page.values.length === 0 && page.data.length === 0) return () => this.#store();
    const failure = await this.#handle({ ...page, attempt, signal: this.#stop.signal });
    return () => this.#report(failure);
  }

  async #report(failure?: { cause: unknown }): Promise<void> {
    if (this.#stoppedBy === "drain") await this.endLease("release");
    else if (this.#stoppedBy === "time limit") await this.#fail("the time limit has ended the work");
    else if (!this.#stoppedBy) await (failure ? this.#fail(textOf(failure.cause), failure.cause) : this.#store());
  }

  async endLease(action: string, error?: string): Promise<void> {
    const signal = AbortSignal.timeout(LAST_WAIT_MS + PATIENCE_TO_END_MS); // a slow handler may return after the halt
    try {
      await this.#tell({ action, error }, { patienceMs: PATIENCE_TO_END_MS, timeoutMs: 5000, signal });
    } catch (cause) {
      if (!isRefusal(cause, 409)) this.#warn(`the master did not get the ${action}: ${textOf(cause)}`); // 409: the lease has ended already
    }
  }

  async #handle(job: Job<T>): Promise<{ cause: unknown } | undefined> {
    const { handler, endOfGrace, timeLimitMs = Infinity } = this.#worker;
    const deadline = performance.now() + timeLimitMs;
    const watch = setInterval(() => {
      const now = this.#tick();
      if (now >= deadline) this.#stopHandler("time limit", "the handler has reached the time limit");
      if (now >= endOfGrace()) this.#stopHandler("drain", "the grace period is over, so the page will run again");
      if (now >= this.#nextRenewal) void this.#renew();
    }, TICK_MS);
    try {
      if (kindOf(await handler(job)).endsWith("Generator")) throw new TypeError(YIELDS); // through a wrapper
      return undefined;
    } catch (cause) {
      return { cause };
    } finally {
      clearInterval(watch);
      this.#renewal?.abort();
      this.#tick();
      if (this.#blockedMs >= this.#worker.leaseMs) this.#overrun();
    }
  }

  #tick(): number {
    const now = performance.now();
    [this.#blockedMs, this.#lastTick] = [Math.max(this.#blockedMs, now - this.#lastTick), now];
    return now;
  }

  #overrun(): void {
    if (this.#hasOverrun || this.#stoppedBy) return;
    this.#hasOverrun = true;
    const cause = `the event loop was blocked for ${Math.round(this.#blockedMs)} ms, and leaseMs is ${this.#worker.leaseMs}`;
    this.#warn(`the lease is lost, because ${cause}; the worker tries to finish, but another one may get the page. Raise leaseMs, or move the work to a thread`);
  }

  async #renew(): Promise<void> {
    const third = this.#worker.leaseMs / 3;
    this.#nextRenewal = Infinity;
    const { signal } = (this.#renewal = new AbortController());
    const call = { timeoutMs: Math.max(third, 5000), patienceMs: Infinity, signal };
    try {
      if (this.#hasOverrun) {
        if (await this.#hasMoved(call)) return this.#stopHandler("lease", "the position has moved, so the page is no longer needed");
      } else {
        const blockedMs = this.#blockedMs;
        await this.#tell({ action: "renew" }, call);
        if (this.#blockedMs === blockedMs) this.#blockedMs = 0;
      }
    } catch (error) {
      if (signal.aborted) return;
      if (isRefusal(error, 409) && this.#blockedMs >= 1.5 * third) this.#overrun();
      else if (isRefusal(error, 404, 409, 410)) return this.#stopHandler("lease", "the lease is lost, so another worker may get the page");
      else this.#warn(`the lease was not renewed: ${textOf(error)}`);
    }
    this.#nextRenewal = performance.now() + third;
  }

  #hasMoved(call: Call): Promise<boolean> {
    const parse = ({ headers, body }: Answer) => {
      if (!headers.get("Content-Type")?.startsWith("text/plain")) throw new ReplogError("the response is not a position");
      return new TextDecoder().decode(body).trim() !== this.#claimed.from;
    };
    return this.#worker.cluster.send("GET", `/v1/readers/${this.#path}`, call, parse);
  }

  #stopHandler(reason: StopReason, warning: string): void {
    if (this.#stoppedBy) return;
    this.#stoppedBy = reason;
    this.#warn(warning);
    this.#stop.abort(new Error(warning));
  }

  async #store(): Promise<void> {
    const { name, from, next } = this.#claimed;
    const givesUp = () => performance.now() > this.#worker.endOfGrace() + PATIENCE_TO_END_MS;
    const headers = { "Content-Type": "text/plain", "If-Match": from };
    const warn = (error: unknown) => this.#warn(`the position was not stored: ${textOf(error)}`);
    let mishaps = 0;
    const onMishap = (error: ReplogError) => {
      const stopsAllStreams = error instanceof TokenError || error.status === 401;
      if (!stopsAllStreams && ++mishaps > MISHAPS_TO_STORE) throw error;
      warn(error);
    };
    const call = { headers, body: next, asShared: positionOf(name, this.#worker.reader, from, next), patienceMs: Infinity, givesUp, onMishap, signal: this.#halt };
    try {
      await this.#worker.cluster.send("PUT", `/v1/readers/${this.#path}`, call, requireNoContent);
    } catch (error) {
      if (givesUp() || isRefusal(error, 400, 404, 410, 412)) {
        if (!(error instanceof ReplogError && error.problem?.offset === next)) warn(error); // or else an earlier try has stored it
      } else if (error instanceof LoggedOutError || hasStatus(error, 401, 403)) {
        throw error;
      } else {
        await this.#fail(`the position was not stored: ${textOf(error)}`); // for example, the master has no room for it
      }
    }
  }

  async #fail(text: string, cause?: unknown): Promise<void> {
    this.#warn(`attempt ${this.#claimed.attempt ?? 1} has failed: ${text}`, cause);
    await this.endLease("fail", text.slice(0, 1024).replace(/\p{Surrogate}/gu, "?"));
  }

  async #tell(members: object, call: Call): Promise<void> {
    const body = JSON.stringify({ ...members, lease: this.#claimed.lease });
    await this.#worker.cluster.send("POST", `/v1/leases/${this.#path}`, { ...call, headers: { "Content-Type": JSON_TYPE }, body }, requireNoContent);
  }

  #warn(text: string, cause?: unknown): void {
    this.#worker.cluster.warn(`${JSON.stringify(this.#claimed.name)}: ${text}`, cause);
  }
}
