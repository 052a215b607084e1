// Numbers the appends without a key, so that a stream recognizes a repeated one.
import { randomId } from "./ids.js";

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
/** Half of what a node accepts, so that counting can go on after a clock far ahead. */
const MAX_CLOCK_EPOCH = 2 ** 52;

/**
 * A client is the same producer in all streams, because a stream keeps each id in memory. It serves one call on a stream at a time.
 * After a failure, and in a stream that it does not remember, it begins an epoch above all its earlier ones. So no number ever has
 * two bodies, and the stream refuses a failed append that arrives after the next one.
 *
 * Epochs follow the wall clock, because the copies of a process that start from a snapshot after its first append share its id. With
 * equal epochs, a stream would drop one copy's append as a repetition of another's.
 */
export class Producer {
  readonly #isMarked: boolean;
  /** The last append to each recent stream, the oldest first. */
  readonly #stored = new Map<string, Numbers & { time: number }>();
  /** The first append draws it, so that the processes which start from one snapshot have different ids. */
  #id: string | undefined;
  /** The streams in which another copy of this process has used that id, each with the id in its place. The oldest first. */
  readonly #ownIds = new Map<string, string>();
  /** The latest epoch, and the wall clock's time of epoch 0. */
  #epoch = 0;
  #origin = 0;

  constructor(patienceMs: number) {
    this.#isMarked = patienceMs <= SURELY_REMEMBERED_MS;
  }

  /** Returns the numbers for a stream's next append. Unless {@link noteStored} follows, the append after it begins a new epoch. */
  take(name: string, mayCreate: boolean): Numbers {
    const last = this.#stored.get(name);
    this.#stored.delete(name);
    // A new stream, or one that has forgotten the producer, refuses a number above 0. After a lost response, that refusal would leave the outcome unknown.
    if (!last || mayCreate || (this.#isMarked && Date.now() - last.time > SURELY_REMEMBERED_MS)) return this.beginEpoch(name);
    return { id: last.id, epoch: last.epoch, number: last.number + 1 };
  }

  beginEpoch(name: string): Numbers {
    if (this.#id === undefined) {
      this.#id = this.drawId();
      this.#origin = Date.now();
    } else {
      const [random = 0] = crypto.getRandomValues(new Uint32Array(1)); // the clock has only milliseconds
      const microseconds = Math.floor(Date.now() - this.#origin) * 1000 + (random % 1000);
      this.#epoch = Math.max(this.#epoch + 1, Math.min(microseconds, MAX_CLOCK_EPOCH));
    }
    return { id: this.#ownIds.get(name) ?? this.#id, epoch: this.#epoch, number: 0 };
  }

  /** Leaves the id to another copy of this process, in this stream only. */
  takeNewId(name: string): void {
    this.#ownIds.delete(name);
    this.#ownIds.set(name, this.drawId());
    if (this.#ownIds.size > MAX_STREAMS) this.#ownIds.delete(this.#ownIds.keys().next().value ?? "");
  }

  noteStored(name: string, numbers: Numbers): void {
    this.#stored.set(name, { ...numbers, time: Date.now() });
    if (this.#stored.size > MAX_STREAMS) this.#stored.delete(this.#stored.keys().next().value ?? "");
  }

  drawId(): string {
    return (this.#isMarked ? MARK : "") + randomId();
  }
}
