// Sends a request with fetch.
import { EVENTS_TYPE } from "./events.js";
import { type Exchange, firstSilenceMs } from "./exchange.js";
import type { ClientOptions } from "./options.js";
import type { Answer } from "./outcomes.js";
import { joined } from "./values.js";
import { onAbort, until } from "./waits.js";

/** How a request takes an event stream. */
export interface Events {
  silenceMs: number;
  /** Runs if the connection breaks or is silent. */
  onFailure: () => void;
}

/** Throws at once if a header is invalid. With `events`, an event stream arrives as `chunks`, and only the signal ends its connection. */
export function fetchAnswer(send: NonNullable<ClientOptions["fetch"]>, exchange: Exchange, options: RequestInit, events?: Events): Promise<Answer> {
  const { method, url, target, body, signal } = exchange;
  const attempt = new AbortController();
  const init: RequestInit = { method, headers: new Headers(exchange.headers), body, redirect: "manual", ...options, signal: attempt.signal };
  const timeOut = () => attempt.abort(new Error("timeout"));
  let timer = setTimeout(timeOut, firstSilenceMs(exchange));
  const onProgress = () => (clearTimeout(timer), (timer = setTimeout(timeOut, exchange.silenceMs)));
  let forget = onAbort(signal, () => attempt.abort());
  const receive = async (): Promise<Answer> => {
    const response = await send(url + target, init);
    const { status, headers } = response;
    if (events && status === 200 && headers.get("Content-Type")?.startsWith(EVENTS_TYPE)) {
      forget = () => {};
      return { status, headers, body: new Uint8Array(), chunks: chunksOf(response, attempt, events) };
    }
    const data = await bodyOf(response, exchange.mostBytes, onProgress);
    return { status, headers, body: data ?? new Uint8Array(), isTooLong: !data, isHead: method === "HEAD" };
  };
  return receive().finally(() => (clearTimeout(timer), forget()));
}

/** Returns nothing, and drops the rest, if the body is longer than `mostBytes`. */
async function bodyOf(response: Response, mostBytes: number, onProgress: () => void): Promise<Uint8Array | undefined> {
  onProgress();
  // the user's own fetch may have no stream
  if (typeof response.body?.getReader !== "function") return new Uint8Array(await response.arrayBuffer());
  const [reader, parts] = [response.body.getReader(), [] as Uint8Array[]];
  for (let bytes = 0, part = await reader.read(); !part.done; part = await reader.read()) {
    onProgress();
    parts.push(part.value);
    bytes += part.value.length;
    if (bytes > mostBytes) return void (await reader.cancel());
  }
  return joined(parts);
}

/** Yields the parts of a response without end, and returns if the connection fails. Only the wait for a part counts as silence. */
async function* chunksOf(response: Response, attempt: AbortController, { silenceMs, onFailure }: Events): AsyncGenerator<Uint8Array, void> {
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
