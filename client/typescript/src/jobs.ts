// What a handler gets, and how it says that its job must wait, or ends with a commit.
import { type Write, listOf, safeOffsetOf } from "./commits.js";
import { JobLostError, OutcomeUnknownError, ReplogError, hasStatus, named, textOf } from "./errors.js";
import { type CallOptions, known, signalOf } from "./options.js";
import type { Page } from "./pages.js";
import { type Duration, type Time, endOfWait, millisecondsOf } from "./times.js";
import { type Tracing, traced } from "./traces.js";

/** A page that a worker has claimed. A handler that names its type, and calls `defer`, `park` or `finish`, needs {@link ClaimedJob}. */
export interface Job<T = unknown> extends Page<T> {
  /** One more than the failed attempts at this page. */
  attempt: number;
  /** Aborts when the handler must stop. Pass it to slow calls. */
  signal: AbortSignal;
}

/** What a handler gets. A job ends in one way, so `defer`, `park` and `finish` each throw after another one of them. */
export interface ClaimedJob<T = unknown> extends Job<T> {
  /**
   * Lets the job come again later, if the handler ends without an error. The job holds back its stream meanwhile,
   * and its attempts begin anew. The last `defer` counts.
   */
  readonly defer: (options: DeferOptions<Time, Duration>) => void;
  /** Keeps the job and its stream from all workers until a retry, if the handler ends without an error. */
  readonly park: (reason: string) => void;
  /**
   * Like the client's `commit`, and stores the job's position in the same commit. So the writes happen exactly once.
   * After a refusal, the handler may call it again. Throws a JobLostError if somebody else has done the job.
   * If a response may be lost and the job is then done, the commit may also be another worker's.
   * Each write then returns its own `at`, or else BEGINNING.
   */
  readonly finish: (writes: Iterable<Write>, options?: CallOptions) => Promise<string[]>;
}

/** Has exactly one of `delayMs` and `until`. */
export interface DeferOptions<T = Date, D = number> {
  /** Milliseconds, or a Temporal.Duration without months and years. At most 100 years. */
  delayMs?: D;
  /** A time on the master's clock: a Date, a Temporal.Instant or a Temporal.ZonedDateTime. At most 100 years ahead. */
  until?: T;
  /** A further append ends the wait too. The job then has the stream's later appends as well. */
  wakeOnAppend?: boolean;
}

/** The body of a request that changes a lease, without the lease. */
export interface Action {
  action: string;
  [member: string]: unknown;
}

/** Commits the writes together with the job's position. */
type Commit = (writes: Write[], signal: AbortSignal | undefined, traceparent: string | undefined) => Promise<string[]>;

/** With these, the master refuses the position of a job that another worker has done, or whose stream is gone. */
export const POSITION_CONFLICTS = [400, 404, 410, 412];

/** What a handler has said about its job. The worker acts on it when the handler has ended. */
export class Verdict {
  /** The last `defer`, or the `park`. */
  wait: Action | undefined;
  /** The `finish` in progress. */
  finishing: Promise<unknown> | undefined;
  /** A `finish` has succeeded, or has found the job done. */
  isDone = false;
  /** A `finish` may be stored. */
  isInDoubt = false;
  /** Says that somebody else has done the job. */
  conflict: JobLostError | undefined;
  /** The handler has ended. */
  isOver = false;
  readonly #commit: Commit;
  readonly #tracing: Tracing | undefined;

  constructor(commit: Commit, tracing: Tracing | undefined) {
    this.#commit = commit;
    this.#tracing = tracing;
  }

  /** Whether the end of the lease may be this worker's own doing. */
  get mayHaveEndedLease(): boolean {
    return this.isOver || this.isDone || this.finishing !== undefined;
  }

  /** Adds the methods. They are not enumerable, so that a copy of the job's members is only data. */
  attachTo<T>(job: Job<T>): ClaimedJob<T> {
    return Object.defineProperties(job, {
      defer: { value: (options: DeferOptions<Time, Duration>) => this.#note(deferralOf(options)) },
      park: { value: (reason: string) => this.#note(parkingOf(reason)) },
      finish: { value: (writes: Iterable<Write>, options: CallOptions = {}) => this.#finish(job.stream, writes, options) },
    }) as ClaimedJob<T>;
  }

  #note(wait: Action): void {
    this.#requireOpen(wait.action);
    this.wait = wait;
  }

  async #finish(stream: string, writes: Iterable<Write>, options: CallOptions): Promise<string[]> {
    this.#requireOpen("finish");
    const [all, signal] = [listOf(writes), signalOf("finish", options)];
    const finishing = traced(this.#tracing, "finish", stream, (traceparent) => this.#commitAll(stream, all, signal, traceparent));
    return (this.finishing = finishing.finally(() => (this.finishing = undefined)));
  }

  async #commitAll(stream: string, writes: Write[], signal?: AbortSignal, traceparent?: string): Promise<string[]> {
    try {
      const offsets = await this.#commit(writes, signal, traceparent);
      this.isDone = true;
      return offsets.slice(0, -1);
    } catch (error) {
      this.isInDoubt ||= error instanceof OutcomeUnknownError;
      const cause = error instanceof ReplogError && error.failed?.get(writes.length);
      if (!hasStatus(cause, ...POSITION_CONFLICTS)) throw error;
      this.isDone = true;
      if (this.isInDoubt) return writes.map(safeOffsetOf); // the lost commit may be what has moved the position
      const text = named(stream, "the job is done by another worker, skipped or deleted, so job.finish has stored nothing");
      throw (this.conflict = new JobLostError(text, cause.problem, stream, { cause: error }));
    }
  }

  #requireOpen(call: string): void {
    if (this.isOver) throw new TypeError(`job.${call} comes too late: the handler has ended`);
    if (this.isDone || this.finishing) throw new TypeError(`job.${call} cannot follow job.finish`);
    if (this.wait && (call !== "defer" || this.wait.action !== "defer")) throw new TypeError(`job.${call} cannot follow job.${this.wait.action}`);
  }
}

/** Returns what the master keeps of an error's text. */
export function shortened(text: string): string {
  return text.slice(0, 1024).replace(/\p{Surrogate}/gu, "?");
}

function deferralOf(options: DeferOptions<Time, Duration>): Action {
  const { delayMs, until, wakeOnAppend = false } = known("defer", options, "delayMs", "until", "wakeOnAppend");
  if ((delayMs === undefined) === (until === undefined)) throw new TypeError("defer needs exactly one of delayMs and until");
  if (typeof wakeOnAppend !== "boolean") throw new TypeError(`wakeOnAppend must be true or false, not ${textOf(wakeOnAppend)}`);
  return delayMs === undefined ? { action: "defer", until: endOfWait("until", until), wakeOnAppend } : { action: "defer", delayMs: millisecondsOf("delayMs", delayMs), wakeOnAppend };
}

function parkingOf(reason: string): Action {
  if (typeof reason !== "string") throw new TypeError(`park takes its reason as a string, not ${textOf(reason)}`);
  return { action: "park", error: shortened(reason) };
}
