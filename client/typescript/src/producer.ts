// Numbers the appends without a key, so that a stream recognizes a repeated one.
import { randomId } from "./pages.js";

/** What identifies an append in its stream. */
export interface Numbers {
  id: string;
  epoch: number;
  number: number;
}

const MAX_STREAMS = 1000;
/** The mark in an id lets the master forget the producer after ten idle minutes. */
const MARK = "replog:";
const SURELY_REMEMBERED_MS = 300_000;

/**
 * A client is the same producer in all streams, because a stream keeps each id in memory. It serves one call on a stream at a time.
 * After a failure, and in a stream that it does not remember, it begins an epoch above all its earlier ones. So no number ever has
 * two bodies, and the stream refuses a failed append that arrives after the next one.
 */
export class Producer {
  readonly #isMarked: boolean;
  /** The last append to each recent stream, the oldest first. */
  readonly #stored = new Map<string, Numbers & { time: number }>();
  /** The first append draws it, so that the processes which start from one snapshot have different ids. */
  #id: string | undefined;
  #epochs = 0;

  constructor(patienceMs: number) {
    this.#isMarked = patienceMs <= SURELY_REMEMBERED_MS;
  }

  /** Returns the numbers for a stream's next append. Unless {@link noteStored} follows, the append after it begins a new epoch. */
  take(name: string): Numbers {
    const last = this.#stored.get(name);
    this.#stored.delete(name);
    // A stream that has forgotten the producer refuses a number above 0. After a lost response, that refusal would leave the outcome unknown.
    if (!last || (this.#isMarked && Date.now() - last.time > SURELY_REMEMBERED_MS)) return this.beginEpoch();
    return { id: last.id, epoch: last.epoch, number: last.number + 1 };
  }

  beginEpoch(): Numbers {
    this.#id ??= (this.#isMarked ? MARK : "") + randomId();
    return { id: this.#id, epoch: this.#epochs++, number: 0 };
  }

  noteStored(name: string, numbers: Numbers): void {
    this.#stored.set(name, { ...numbers, time: Date.now() });
    if (this.#stored.size > MAX_STREAMS) this.#stored.delete(this.#stored.keys().next().value ?? "");
  }
}
