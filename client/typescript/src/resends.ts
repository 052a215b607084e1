// Most runtimes send a request again if its connection ends, and show only what has become of the last one.
import type { Failure } from "./outcomes.js";
import type { Bytes } from "./values.js";

const { uv, llhttp, bun, deno } = (globalThis as { process?: { versions?: Record<string, string | undefined> } }).process?.versions ?? {};
/** Other runtimes imitate Node's `process`. The Node of a Linux distribution may not name its undici there. */
const isNode = Boolean(uv && llhttp) && !bun && !deno;
/** If a node refuses a longer body early, Bun reuses the connection with the rest unsent, and the next request hangs. */
const SHORT_BODY = 1 << 16;

/** An attempt of a write. */
export interface Write {
  /** What fetch needs for that. */
  init?: RequestInit;
  /** The runtime will not send it again. */
  isSingle: boolean;
}

/** Keeps the runtime from sending a write again, or else says which failures may hide a write that is stored. */
export class Resends {
  readonly #isInBrowser = "document" in globalThis || "WorkerGlobalScope" in globalThis;
  /** The nodes that have served the last write that they got. */
  readonly #serving = new Set<string>();

  prepare(url: string, body: string | Bytes | undefined, isRepeatable: boolean): Write {
    // Deno resends on any connection, but cannot read a stream twice
    if (deno) return { init: { body: new Blob(body ? [body] : []).stream(), duplex: "half" } as RequestInit, isSingle: true };
    // Bun resends only on a connection that it reuses. A new one for every write would be slow.
    const mostBytes = (body?.length ?? 0) * (typeof body === "string" ? 3 : 1);
    const mayReuse = isRepeatable && this.#serving.has(url) && mostBytes <= SHORT_BODY;
    if (bun && !mayReuse) return { init: { keepalive: false }, isSingle: true };
    return { isSingle: isNode };
  }

  note(url: string, isServing: boolean): void {
    if (isServing) this.#serving.add(url);
    else this.#serving.delete(url);
  }

  mayResend({ isSingle }: Write): boolean {
    return !isSingle || this.#isInBrowser;
  }

  mayHideAttempt(write: Write, { error, wasSent, isBarred }: Failure): boolean {
    return wasSent ? this.mayResend(write) && [421, 429, 503].includes(error.status ?? 0) : !write.isSingle && !isBarred;
  }
}
