// One worker of a pool: it claims pages, renews each lease while its handler runs, and reports the results.
import type { Appends } from "./appends.js";
import type { Cluster } from "./cluster.js";
import { commit } from "./commits.js";
import { ReplogError, isRefusal, textOf } from "./errors.js";
import { type Action, type ClaimedJob, Verdict } from "./jobs.js";
import { type Answer, documentOf } from "./outcomes.js";
import { type WirePage, pageOf, pathOf } from "./pages.js";
import { Places } from "./places.js";
import { LAST_WAIT_MS, Reporter } from "./reports.js";
import { kindOf } from "./values.js";
import { microtasks, onAbort, sleep } from "./waits.js";

export interface WorkOptions {
  /** How many handlers may run at once, each for another stream; 1 by default. The worker claims only the jobs that it can start at once. */
  concurrency?: number;
  /** How long the job of a dead worker waits; 30 s by default. */
  leaseMs?: number;
  /** The most appends in a job; 1 by default. */
  limit?: number;
  /** The master parks a job that has failed this often, until a retry. By default it parks none. */
  maxAttempts?: number;
  /** Returns the pause after a failed attempt, from its number. By default the pause doubles from 1 s to 5 min. */
  pauseMs?: (attempt: number) => number;
  /** After this time the handler is told to stop, and the job has failed. */
  timeLimitMs?: number;
  /** Ends this worker, like a drain without a grace period. */
  signal?: AbortSignal;
}

export interface Worker<T> extends WorkOptions {
  cluster: Cluster;
  appends: Appends;
  reader: string;
  prefix: string;
  handler: (job: ClaimedJob<T>) => unknown;
  leaseMs: number;
  /** Is infinite before a drain. */
  endOfGrace: () => number;
}

/** A drain waits for the open claim, so that it can release the page. */
const CLAIM_WAIT_MS = 2000;
const MAX_PAGES = 256;
const TICK_MS = 50;
/** After handlers have blocked the event loop for this time, the next one waits for the worker's open requests, but at most for the second time. */
const [BLOCKED_MS, LONGEST_BREAK_MS] = [100, 1000];
const YIELDS = "the handler is a generator, so a call does not run it; remove its * and its yield";

export async function work<T>(worker: Worker<T>): Promise<void> {
  const { concurrency = 1, maxAttempts = 1, pauseMs, timeLimitMs = Infinity, signal } = worker;
  for (const [option, count] of Object.entries({ concurrency, maxAttempts })) {
    if (!Number.isSafeInteger(count) || count < 1) throw new RangeError(`${option} must be a whole number from 1 on, not ${count}`);
  }
  if (pauseMs !== undefined && typeof pauseMs !== "function") throw new TypeError(`pauseMs must be a function from the attempt to milliseconds, not ${textOf(pauseMs)}`);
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
  /** The claimed jobs that have not been reported. */
  const attempts = new Set<Attempt<T>>();
  const watch = setInterval(() => attempts.forEach((attempt) => attempt.watch()), TICK_MS);
  const begin = (attempt: Attempt<T>) => places.run(() => attempt.run(isEnding), fail).then(() => attempts.delete(attempt));
  while (!isEnding()) {
    if (places.free === 0) {
      await places.change();
      continue;
    }
    const earlier = [...attempts]; // these may end before the answer arrives
    const pages = await claim(places.free).catch((error: unknown) => {
      if (!signal.aborted && !(error instanceof ReplogError && isEnding())) fail(error);
    });
    // all leases count from now, also if the first handler blocks the event loop
    const claimed = pages?.map((page) => new Attempt(worker, page, halt, earlier.find((attempt) => attempt.isAt(page)))) ?? [];
    for (const attempt of claimed) attempts.add(attempt);
    let lastBreak = performance.now();
    for (const attempt of claimed) {
      if (performance.now() - lastBreak >= BLOCKED_MS) {
        await takeBreak(attempts);
        lastBreak = performance.now();
      }
      void begin(attempt);
      if (claimed.length > 1) await microtasks(8); // a handler may block after an await
    }
  }
  while (!places.isIdle) await places.change();
  clearInterval(watch);
  if (failures.length > 0) throw failures[0];
}

/** Lets the due renewals and the reports leave. A request needs several turns of the event loop, and the next handler may block each of them. */
async function takeBreak<T>(attempts: Set<Attempt<T>>): Promise<void> {
  const end = performance.now() + LONGEST_BREAK_MS;
  for (const attempt of attempts) attempt.watch();
  do await sleep(1);
  while (performance.now() < end && attempts.values().some((attempt) => attempt.hasOpenRequest));
}

/** Returns a function that claims up to a number of pages. */
function claimer<T>(worker: Worker<T>, givesUp: () => boolean, signal: AbortSignal): (most: number) => Promise<WirePage[]> {
  const { cluster, reader, prefix, leaseMs, limit = 1, maxAttempts } = worker;
  const path = `/v1/claims/${pathOf(reader)}`;
  const onMishap = (error: ReplogError) => cluster.warn(`the worker cannot claim: ${error.message}`, error.cause);
  return (most) => {
    const pages = most > 1 ? Math.min(most, MAX_PAGES) : undefined;
    const query = { prefix, lease: leaseMs, limit, wait: CLAIM_WAIT_MS, pages, maxAttempts };
    const parse = (answer: Answer) => (answer.status === 204 ? [] : pages ? documentOf<{ pages: WirePage[] }>(answer, "pages").pages : [documentOf<WirePage>(answer, "name")]);
    return cluster.send("POST", path, { query, timeoutMs: 20_000, patienceMs: Infinity, waitsForFirstNode: true, givesUp, onMishap, signal }, parse);
  };
}

type StopReason = "lease" | "time limit" | "drain";

class Attempt<T> {
  readonly reporter: Reporter;
  readonly #worker: Worker<T>;
  readonly #claimed: WirePage;
  readonly #verdict: Verdict;
  readonly #stop = new AbortController();
  /** Ends the last renewal when the handler, or the report of its wait, has ended. */
  #renewal: AbortController | undefined;
  #stoppedBy: StopReason | undefined;
  #nextRenewal: number;
  #lastTick = performance.now();
  /** The longest time without a tick since the last renewal. */
  #blockedMs = 0;
  /** A blocked event loop has cost the lease. The next attempt would block too, so this one goes on. */
  #hasOverrun = false;
  #isStoring = false;
  #phase: "claimed" | "handling" | "reporting" | "reporting a wait" = "claimed";
  #deadline = Infinity;
  /** Whether the handler has succeeded. It resolves when the master has the report, or when the handler must stop. */
  readonly #success: Promise<boolean>;
  #settle: (hasSucceeded: boolean) => void = () => {};
  /** The success of this worker's earlier attempt at the same job. After a blocked event loop, a claim can overtake its report. */
  readonly #earlierSuccess: Promise<boolean> | undefined;

  constructor(worker: Worker<T>, claimed: WirePage, halt: AbortSignal, earlier: Attempt<T> | undefined) {
    const { cluster, appends, reader } = worker;
    this.reporter = new Reporter(worker, claimed, halt);
    this.#worker = worker;
    this.#claimed = claimed;
    const guard = { stream: claimed.name, reader, from: claimed.from, position: claimed.next };
    this.#verdict = new Verdict((writes, signal, traceparent) => commit(cluster, appends, writes, { signal }, traceparent, guard), cluster.tracing);
    this.#nextRenewal = performance.now() + worker.leaseMs / 3;
    this.#success = new Promise((settle) => (this.#settle = settle));
    this.#earlierSuccess = earlier && earlier.#success;
  }

  isAt({ name, from }: WirePage): boolean {
    return name === this.#claimed.name && from === this.#claimed.from;
  }

  get hasOpenRequest(): boolean {
    return this.#phase.startsWith("reporting") || this.#verdict.finishing !== undefined || (this.#nextRenewal === Infinity && !this.#stoppedBy);
  }

  /** Stops a handler that has run for too long, and renews the lease. The master also takes a wait only from a lease that runs. */
  watch(): void {
    if (this.#phase === "reporting") return;
    const now = this.#tick();
    if (this.#phase === "handling") {
      if (now >= this.#deadline) this.#stopHandler("time limit", "the handler has reached the time limit");
      if (now >= this.#worker.endOfGrace()) this.#stopHandler("drain", "the grace period is over, so the page will run again");
    }
    if (now >= this.#nextRenewal && !this.#verdict.isDone) void this.#renew();
  }

  /** Runs the handler unless the job is done or the worker is ending, and returns the function that reports its result. */
  async run(isEnding: () => boolean): Promise<() => Promise<void>> {
    // From here on, the async context is this job's own. So a handler's AsyncLocalStorage.enterWith reaches no other job.
    await Promise.resolve();
    try {
      const isDone = this.#earlierSuccess !== undefined && (await this.#earlierSuccess);
      const report = await this.#run(isDone || isEnding());
      return () => report().finally(() => this.#settle(this.#isStoring || this.#verdict.isDone));
    } catch (error) {
      this.#settle(false);
      throw error;
    } finally {
      this.#phase = "reporting";
      this.#renewal?.abort();
    }
  }

  async #run(mustRelease: boolean): Promise<() => Promise<void>> {
    const { status, detail = "", attempt = 1 } = this.#claimed;
    if (this.#stoppedBy === "lease") return async () => {};
    if (mustRelease) return () => this.reporter.release();
    if (status === 404) return async () => {}; // a deleted stream has no lease
    if (status !== 200) return () => this.reporter.fail(detail);
    const page = pageOf<T>(this.#claimed);
    if (page.skipped) this.reporter.warn(`${page.skipped} appends were gone before a worker got them`);
    if (page.values.length === 0 && page.data.length === 0) return () => this.reporter.store();
    const failure = await this.#handle(this.#verdict.attachTo({ ...page, attempt, signal: this.#stop.signal }));
    return () => this.#report(failure);
  }

  async #report(failure?: { cause: unknown }): Promise<void> {
    const { wait, isInDoubt, isDone } = this.#verdict;
    if (isDone) return this.#warnAfterFinish(failure);
    if (this.#stoppedBy === "lease") return;
    if (this.#stoppedBy === "drain") return this.reporter.release();
    if (this.#stoppedBy === "time limit") return this.reporter.fail("the time limit has ended the work");
    if (failure) return this.reporter.fail(textOf(failure.cause), failure.cause);
    if (wait) return this.#reportWait(wait);
    // A position would end the job without its writes. The master ignores the failure of a job that is done.
    if (isInDoubt) return this.reporter.fail("the outcome of job.finish is unknown");
    this.#isStoring = true;
    return this.reporter.store();
  }

  #warnAfterFinish(failure?: { cause: unknown }): void {
    const { conflict } = this.#verdict;
    if (conflict) this.reporter.warn(`the position was not stored: ${conflict.message}`);
    if (failure && !(conflict && failure.cause === conflict)) this.reporter.warn(`the job is done, but its handler has then failed: ${textOf(failure.cause)}`, failure.cause);
  }

  async #reportWait(wait: Action): Promise<void> {
    this.#phase = "reporting a wait";
    try {
      await this.reporter.wait(wait);
    } finally {
      this.#phase = "reporting";
      this.#renewal?.abort();
    }
  }

  async #handle(job: ClaimedJob<T>): Promise<{ cause: unknown } | undefined> {
    const { cluster, reader, timeLimitMs = Infinity } = this.#worker;
    this.#phase = "handling";
    this.#deadline = performance.now() + timeLimitMs;
    try {
      await (cluster.tracing ? cluster.tracing.job(reader, this.#claimed, () => this.#callHandler(job)) : this.#callHandler(job));
      return undefined;
    } catch (cause) {
      await Promise.allSettled([this.#verdict.finishing]); // its caller gets its error
      return { cause };
    } finally {
      this.#tick();
      if (this.#blockedMs >= this.#worker.leaseMs) this.#overrun();
      this.#verdict.isOver = true;
    }
  }

  async #callHandler(job: ClaimedJob<T>): Promise<void> {
    const { handler } = this.#worker;
    if (kindOf(await handler(job)).endsWith("Generator")) throw new TypeError(YIELDS); // through a wrapper
    await this.#verdict.finishing; // the handler has not awaited it
    if (this.#stoppedBy === "time limit" && !this.#verdict.isDone) throw new DOMException("the time limit has ended the work", "TimeoutError"); // marks the span
  }

  #tick(): number {
    const now = performance.now();
    [this.#blockedMs, this.#lastTick] = [Math.max(this.#blockedMs, now - this.#lastTick), now];
    return now;
  }

  #overrun(): void {
    if (this.#hasOverrun || this.#stoppedBy || this.#verdict.mayHaveEndedLease) return;
    this.#hasOverrun = true;
    const cause = `the event loop was blocked for ${Math.round(this.#blockedMs)} ms, and leaseMs is ${this.#worker.leaseMs}`;
    this.reporter.warn(`the lease is lost, because ${cause}; the worker tries to finish, but another one may get the page. Raise leaseMs, or move the work to a thread`);
  }

  async #renew(): Promise<void> {
    const third = this.#worker.leaseMs / 3;
    this.#nextRenewal = Infinity;
    const { signal } = (this.#renewal = new AbortController());
    const call = { timeoutMs: Math.max(third, 5000), patienceMs: Infinity, signal };
    try {
      if (this.#hasOverrun) {
        if ((await this.reporter.hasPositionMoved(call)) && !this.#verdict.mayHaveEndedLease) return this.#stopHandler("lease", "the position has moved, so the page is no longer needed");
      } else {
        const blockedMs = this.#blockedMs;
        await this.reporter.renew(call);
        if (this.#blockedMs === blockedMs) this.#blockedMs = 0;
      }
    } catch (error) {
      if (signal.aborted) return void (this.#nextRenewal = 0); // the report of a wait may still need the lease
      if (!isRefusal(error, 404, 409, 410)) this.reporter.warn(`the lease was not renewed: ${textOf(error)}`);
      else if (error.status === 409 && this.#blockedMs >= 1.5 * third) this.#overrun();
      else if (!this.#verdict.mayHaveEndedLease) return this.#stopHandler("lease", "the lease is lost, so another worker may get the page");
    }
    this.#nextRenewal = performance.now() + third;
  }

  #stopHandler(reason: StopReason, warning: string): void {
    if (this.#stoppedBy) return;
    this.#stoppedBy = reason;
    this.#settle(false);
    this.reporter.warn(this.#verdict.isDone ? "the handler must stop, but its job is done" : warning);
    this.#stop.abort(new Error(warning));
  }
}
