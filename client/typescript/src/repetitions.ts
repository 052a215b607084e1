// Keeps the repetitions of a message from storing it twice, also if the master has forgotten its key.
import type { Call, Cluster } from "./cluster.js";
import { OutcomeUnknownError, type ReplogError, isRefusal, textOf } from "./errors.js";
import { type Answer, documentOf, fromJson } from "./outcomes.js";
import { sleep, stopwatch } from "./waits.js";

interface Entry {
  sequence: number;
  epoch: number;
  key?: string;
}

interface Members {
  message: string;
  w: number | string;
  timeoutMs: number;
  key: string;
}

const PAUSE_MS = 100;

/**
 * A master that loses its role names the message's entry in its 504. From then on, `expectedSequence` lets only a log
 * without that entry take the message, until another entry is committed in its place.
 */
export class Repetitions {
  readonly #cluster: Cluster;
  readonly #members: Members;
  /** Those that may be in the log. */
  readonly #entries = new Set<Entry>();
  readonly #doubt: NonNullable<Call["doubt"]> = {};
  /** The next sequence, as of the last 412. */
  #next = Infinity;

  constructor(cluster: Cluster, members: Members) {
    this.#cluster = cluster;
    this.#members = members;
  }

  /** The client's patience ends the loop. */
  async send(call: Call): Promise<{ status: number; sequence: number }> {
    const parse = (answer: Answer) => ({ status: answer.status, sequence: documentOf<Entry>(answer, "sequence").sequence });
    const rules: Call = { ...call, doubt: this.#doubt, bodyAfter: (error) => this.#bodyAfter(error) };
    for (let isInDoubt = false; ; isInDoubt = true) {
      try {
        return await this.#cluster.send("POST", "/messages", { ...rules, body: this.#body(), isInDoubt }, parse);
      } catch (error) {
        if (!isRefusal(error, 412) || typeof error.problem.nextSequence !== "number" || this.#entries.size === 0) throw error;
        this.#next = error.problem.nextSequence;
      }
      for (const entry of this.#entries) {
        if (entry.sequence >= this.#next) continue;
        const fate = await this.#fate(entry, call.signal);
        if (fate === "stored") return { status: 201, sequence: entry.sequence };
        if (fate === "replaced") this.#entries.delete(entry);
        else await sleep(PAUSE_MS);
      }
    }
  }

  #body(): string {
    const sequences = Array.from(this.#entries, ({ sequence }) => sequence);
    return JSON.stringify({ ...this.#members, expectedSequence: sequences.length > 0 ? Math.min(this.#next, ...sequences) : undefined });
  }

  #bodyAfter(error: ReplogError): string {
    if (isRefusal(error, 504)) {
      const { sequence, epoch } = error.problem;
      const isKnown = [...this.#entries].some((one) => one.sequence === sequence && one.epoch === epoch);
      if (typeof sequence === "number" && typeof epoch === "number" && !isKnown) {
        this.#entries.add({ sequence, epoch });
        this.#doubt.elapsedMs = stopwatch(); // the repetitions no longer depend on the key
      }
    }
    return this.#body();
  }

  /** Returns nothing while the sequence is not committed. Throws if its entry leaves the outcome open. */
  async #fate({ sequence, epoch }: Entry, signal?: AbortSignal): Promise<"stored" | "replaced" | undefined> {
    const call: Call = { query: { from: sequence, limit: 1, concern: "linearizable", show: "entries" }, headers: { Accept: "application/x-ndjson" }, lane: "reads", signal };
    const text = `the outcome is unknown: the master has forgotten the key, and entry ${sequence} may be the message`;
    const parse = ({ body }: Answer) => (body.length > 0 ? fromJson<Entry>(body) : undefined);
    const entry = await this.#cluster.send("GET", "/messages", call, parse).catch((cause: unknown) => {
      throw new OutcomeUnknownError(`${text}: ${textOf(cause)}`, undefined, undefined, { cause });
    });
    if (entry?.sequence !== sequence) return undefined;
    if (entry.epoch === epoch && [1, "majority"].includes(this.#members.w)) return "stored";
    if (entry.epoch === epoch || entry.key === `${this.#members.key}`) throw new OutcomeUnknownError(text);
    return "replaced";
  }
}
