// Keeps a producer from appending behind values that its stream has lost.
import type { Call, Cluster } from "./cluster.js";
import { GoneError, OutcomeUnknownError, ReplogError, isRefusal, named, textOf } from "./errors.js";
import { offsetOf, pathOf } from "./pages.js";
import type { Numbers } from "./producer.js";

/**
 * Checks each batch of a producer against its last one. Within an epoch, the numbers do that: a stream that has lost a batch refuses
 * the next number. With another id or epoch, only a read at the last offset tells, because an offset has a checksum of the stream and its data.
 */
export class Continuity {
  readonly #cluster: Cluster;
  readonly #name: string;
  #last: (Numbers & { offset: string }) | undefined;
  /** The stream remembers the producer, but not its last batch. */
  #isSetBack = false;

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    this.#name = name;
  }

  get hasStored(): boolean {
    return this.#last !== undefined;
  }

  async beforeAppend(numbers: Numbers, call: Call): Promise<void> {
    if (this.#last && !this.#continues(numbers)) await this.#require(this.#last.offset, call);
  }

  /** Takes the number that the stream expects. Without one, the stream remembers only an earlier epoch. */
  noteRefusal(numbers: Numbers, expected: string | null): void {
    if (this.#last && this.#continues(numbers)) this.#isSetBack = expected === null || (Number(expected) > 0 && Number(expected) <= this.#last.number);
  }

  /** Every stream takes the number 0, also one that has lost the last batch since the first check. */
  async afterAppend(numbers: Numbers, offset: string, call: Call): Promise<void> {
    const earlier = this.#last;
    [this.#last, this.#isSetBack] = [{ ...numbers, offset }, false];
    try {
      if (earlier && numbers.number === 0) await this.#require(earlier.offset, call);
    } catch (cause) {
      const text = named(this.#name, `the outcome is unknown: a batch is stored, but perhaps behind a gap: ${textOf(cause)}`);
      throw new OutcomeUnknownError(text, cause instanceof ReplogError ? cause.problem : undefined, this.#name, { cause });
    }
  }

  #continues({ id, epoch }: Numbers): boolean {
    return this.#last?.id === id && this.#last.epoch === epoch;
  }

  async #require(offset: string, { signal, turn }: Call): Promise<void> {
    try {
      await this.#cluster.send("GET", `/v1/stream/${pathOf(this.#name)}`, { query: { offset }, stream: this.#name, lane: "writes", turn, signal }, offsetOf);
    } catch (cause) {
      if (!isRefusal(cause, 410)) throw cause;
      // With resumeOffset, the stream is past the offset, and a cap, a cut or retention has taken that part.
      if (cause.problem.resumeOffset !== undefined && !this.#isSetBack) return;
      throw new GoneError(named(this.#name, `the stream has lost confirmed appends of this producer: ${cause.problem.detail}`), cause.problem, this.#name, { cause });
    }
  }
}
