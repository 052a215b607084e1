import { UnavailableError } from "./errors.js";
import { onAbort } from "./waits.js";
import { isWorkerd } from "./workerd.js";

/** Failures in a row. The times are those of performance.now(). */
export interface Outage {
  first: number;
  last: number;
  cause: string;
  /** The last attempt took long to fail. */
  isSlow: boolean;
}

/** The place of an admitted call. */
export interface Place {
  /** The outage that the call has seen while it waited, if that still lasts. */
  outage?: Outage;
  leave: () => void;
}

interface Entry {
  /** Ends the wait of the call. */
  wake?: (isAdmitted: boolean) => void;
  /** On workerd, runs when a sweep removes the call. */
  onPassed?: () => void;
  /** On workerd, the number of sweeps since the call's last heartbeat. */
  missed: number;
}

const HEARTBEAT_MS = 250;
const MAX_MISSED = 4;

/**
 * Admits a limited number of calls in the order of their arrival. Those that wait learn of the failures ahead of them.
 *
 * On workerd, a call stops without leaving when its request ends. So there each call has a timer, which shows that it is alive,
 * and which removes the calls whose timers have stopped. The timer also keeps the runtime from ending a request that only waits.
 */
export class Queue {
  readonly #capacity: number;
  readonly #waiting = new Set<Entry>();
  readonly #admitted = new Set<Entry>();
  #outage: Outage | undefined;
  #lastSweep = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get isIdle(): boolean {
    return this.#admitted.size === 0;
  }

  /** Returns a promise only if the call must wait. */
  enter(signal?: AbortSignal, onPassed?: () => void): Place | Promise<Place> {
    signal?.throwIfAborted();
    const entry: Entry = { missed: 0, onPassed };
    const heartbeat = isWorkerd ? setInterval(() => this.#beat(entry), HEARTBEAT_MS) : undefined;
    const leave = () => {
      if (heartbeat !== undefined) clearInterval(heartbeat);
      if (!this.#admitted.delete(entry)) this.#waiting.delete(entry);
      this.#admitWaiting();
    };
    if (this.#admitted.size >= this.#capacity) return this.#wait(entry, leave, signal);
    this.#admitted.add(entry);
    return { leave };
  }

  async #wait(entry: Entry, leave: () => void, signal?: AbortSignal): Promise<Place> {
    const arrival = performance.now();
    let forget = () => {};
    const isAdmitted = await new Promise<boolean>((wake) => {
      this.#waiting.add(Object.assign(entry, { wake }));
      forget = onAbort(signal, () => this.#waiting.delete(entry) && wake(false));
    });
    forget();
    if (!isAdmitted) {
      leave();
      signal?.throwIfAborted();
      throw new UnavailableError("the request has stood still for a second, so later calls have passed this one");
    }
    const outage = this.#outage;
    return { leave, outage: outage && outage.last >= arrival ? { ...outage, first: Math.max(outage.first, arrival) } : undefined };
  }

  noteFailure(cause: string, isSlow: boolean): void {
    const now = performance.now();
    this.#outage = { first: this.#outage?.first ?? now, last: now, cause, isSlow };
  }

  noteAnswer(): void {
    this.#outage = undefined;
  }

  #admitWaiting(): void {
    for (const next of this.#waiting) {
      if (this.#admitted.size === this.#capacity) return;
      this.#waiting.delete(next);
      this.#admitted.add(next);
      next.wake?.(true);
    }
    if (this.isIdle) this.#outage = undefined;
  }

  #beat(entry: Entry): void {
    entry.missed = 0;
    if (!this.#waiting.has(entry)) return entry.wake?.(this.#admitted.has(entry));
    this.sweep();
  }

  /** On workerd, removes the calls whose timers have stopped. Counts sweeps instead of time, because all timers are late after a long computation. */
  sweep(): void {
    if (Math.abs(Date.now() - this.#lastSweep) < HEARTBEAT_MS) return;
    this.#lastSweep = Date.now();
    for (const entries of [this.#admitted, this.#waiting]) {
      for (const other of entries) {
        if (++other.missed <= MAX_MISSED) continue;
        entries.delete(other);
        other.onPassed?.();
      }
    }
    this.#admitWaiting();
  }
}
