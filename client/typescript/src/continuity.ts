// Keeps a producer from appending behind values that its stream has lost.
import type { Call, Cluster } from "./cluster.js";
import { GoneError, OutcomeUnknownError, ReplogError, isRefusal, named, textOf } from "./errors.js";
import type { Answer } from "./outcomes.js";
import { BEGINNING, offsetOf, pathOf } from "./pages.js";
import type { Numbers } from "./producer.js";

/** What a node has answered to a stored append. */
export interface Confirmation {
  offset: string;
  receipt: string | undefined;
}

export function confirmationOf(answer: Answer): Confirmation {
  return { offset: offsetOf(answer), receipt: answer.headers.get("Replog-Receipt") ?? undefined };
}

/**
 * Checks each batch of a producer against its last one. Within an epoch, the numbers do that: a stream that has lost a batch refuses
 * the next number. With another id or epoch, a node checks the last batch's receipt.
 */
export class Continuity {
  readonly #cluster: Cluster;
  readonly #name: string;
  #last: (Numbers & Confirmation) | undefined;

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    this.#name = name;
  }

  get hasStored(): boolean {
    return this.#last !== undefined;
  }

  async beforeAppend(numbers: Numbers, call: Call): Promise<void> {
    if (this.#last && !this.#continues(numbers)) await this.#require(this.#last, call);
  }

  /** Every stream takes the number 0, also one that has lost the last batch since the first check. */
  async afterAppend(numbers: Numbers, { offset, receipt }: Confirmation, call: Call): Promise<void> {
    const earlier = this.#last;
    this.#last = { ...numbers, offset, receipt };
    try {
      if (earlier && numbers.number === 0) await this.#require(earlier, call);
    } catch (cause) {
      const text = named(this.#name, `the outcome is unknown: a batch is stored, but perhaps behind a gap: ${textOf(cause)}`);
      throw new OutcomeUnknownError(text, cause instanceof ReplogError ? cause.problem : undefined, this.#name, { cause });
    }
  }

  #continues({ id, epoch }: Numbers): boolean {
    return this.#last?.id === id && this.#last.epoch === epoch;
  }

  /** Keeps the receipt for the next check, which the node renews after a restore that has spared the batch. */
  async #require(batch: Confirmation, { signal, turn }: Call): Promise<void> {
    // the master has remembered the batch, but its stream no longer does
    if (batch.offset === BEGINNING) throw new GoneError(named(this.#name, "the stream has lost confirmed appends of this producer"), { status: 410, type: "urn:replog:problem:gone" }, this.#name);
    const query = { offset: batch.offset, "replog-receipt": batch.receipt };
    try {
      const { receipt } = await this.#cluster.send("GET", `/v1/stream/${pathOf(this.#name)}`, { query, stream: this.#name, lane: "writes", turn, signal }, confirmationOf);
      batch.receipt = receipt;
    } catch (cause) {
      if (!isRefusal(cause, 410)) throw cause;
      throw new GoneError(named(this.#name, `the stream has lost confirmed appends of this producer: ${cause.problem.detail}`), cause.problem, this.#name, { cause });
    }
  }
}
