// The timeout of an attempt, which may take any time while its response arrives.
import { joined } from "./values.js";
import { until } from "./waits.js";

/** fetch does not show the progress of an upload, so a body gets the time of a slow line, up to what a node allows. */
const SLOWEST_BYTES_PER_MS = 16;
const LONGEST_UPLOAD_MS = 60_000;

/** Yields the parts of a response without end. Calls `onFailure` and returns if the connection breaks or is silent. Only the wait for a part counts as silence. */
export async function* chunksOf(response: Response, silenceMs: number, attempt: AbortController, onFailure: () => void): AsyncGenerator<Uint8Array, void> {
  if (typeof response.body?.getReader !== "function") throw new TypeError("a watch needs a fetch whose responses have a ReadableStream as their body");
  const reader = response.body.getReader();
  for (;;) {
    const timer = setTimeout(() => attempt.abort(), silenceMs);
    const part = await until(reader.read(), attempt.signal).catch(onFailure);
    clearTimeout(timer);
    if (!part || part.done) return;
    yield part.value;
  }
}

export class Silence {
  readonly #limitMs: number;
  readonly #onTimeout: () => void;
  #timer: ReturnType<typeof setTimeout>;

  constructor(limitMs: number, uploadLength: number, onTimeout: () => void) {
    this.#limitMs = limitMs;
    this.#onTimeout = onTimeout;
    this.#timer = setTimeout(onTimeout, limitMs + Math.min(Math.floor(uploadLength / SLOWEST_BYTES_PER_MS), LONGEST_UPLOAD_MS));
  }

  /** Returns nothing, and drops the rest, if the body is longer than `mostBytes`. */
  async bodyOf(response: Response, mostBytes = Infinity): Promise<Uint8Array | undefined> {
    this.#restart();
    // the user's own fetch may have no stream
    if (typeof response.body?.getReader !== "function") return new Uint8Array(await response.arrayBuffer());
    const [reader, parts] = [response.body.getReader(), [] as Uint8Array[]];
    for (let bytes = 0, part = await reader.read(); !part.done; part = await reader.read()) {
      this.#restart();
      parts.push(part.value);
      bytes += part.value.length;
      if (bytes > mostBytes) return void (await reader.cancel());
    }
    return joined(parts);
  }

  end(): void {
    clearTimeout(this.#timer);
  }

  #restart(): void {
    this.end();
    this.#timer = setTimeout(this.#onTimeout, this.#limitMs);
  }
}
