import { type ReplogError, named } from "./errors.js";

/** Causes that take turns are each reported once in this time. */
const REPETITION_MS = 60_000;

/** Reports an outage, each new cause of it, and its end. */
export class Outages {
  readonly #warn: (text: string) => void;
  /** The time of each cause's report. Is empty without an outage. */
  #reported = new Map<string, number>();
  #last = "";

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  note(error: ReplogError, now: number): void {
    const cause = causeOf(error);
    const recent = new Map([...this.#reported].filter(([, then]) => now - then < REPETITION_MS));
    if (cause === this.#last || recent.has(cause)) return;
    const text = this.#reported.size > 0 ? "the outage has a new cause" : "waiting for the cluster";
    [this.#reported, this.#last] = [recent.set(cause, now), cause];
    this.#warn(`${text}: ${error.message}`);
  }

  end(): void {
    if (this.#reported.size === 0) return;
    this.#reported.clear();
    this.#last = "";
    this.#warn("the cluster is back");
  }
}

/** Leaves out the stream, URLs and numbers, which differ between calls, nodes and attempts. */
function causeOf({ status, problem, message, stream }: ReplogError): string {
  return status ? `${status} ${problem?.type}` : message.replace(named(stream, ""), "").replace(/https?:\/\/\S+|\d+/g, "");
}
