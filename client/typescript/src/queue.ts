import { onAbort } from "./waits.js";

/** Failures in a row. The times are those of performance.now(). */
export interface Outage {
  first: number;
  last: number;
  cause: string;
  /** The last attempt took long to fail. */
  isSlow: boolean;
}

/** Admits a limited number of calls in the order of their arrival. Those that wait learn of the failures ahead of them. */
export class Queue {
  readonly #capacity: number;
  readonly #waiting = new Set<() => void>();
  #admitted = 0;
  #outage: Outage | undefined;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get isIdle(): boolean {
    return this.#admitted === 0;
  }

  /** Returns the outage that the call has seen while it waited, if that still lasts. Unless this throws, call {@link leave}. */
  async enter(signal?: AbortSignal): Promise<Outage | undefined> {
    signal?.throwIfAborted();
    if (this.#admitted < this.#capacity) {
      this.#admitted++;
      return undefined;
    }
    const arrival = performance.now();
    let forget = () => {};
    const isAdmitted = await new Promise<boolean>((end) => {
      const admit = () => end(true);
      this.#waiting.add(admit);
      forget = onAbort(signal, () => this.#waiting.delete(admit) && end(false));
    });
    forget();
    if (!isAdmitted) throw signal?.reason;
    const outage = this.#outage;
    return outage && outage.last >= arrival ? { ...outage, first: Math.max(outage.first, arrival) } : undefined;
  }

  leave(): void {
    const [next] = this.#waiting;
    if (next) {
      this.#waiting.delete(next);
      next();
    } else if (--this.#admitted === 0) {
      this.#outage = undefined;
    }
  }

  noteFailure(cause: string, isSlow: boolean): void {
    const now = performance.now();
    this.#outage = { first: this.#outage?.first ?? now, last: now, cause, isSlow };
  }

  noteAnswer(): void {
    this.#outage = undefined;
  }
}
