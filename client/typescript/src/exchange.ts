// One request over HTTP, as the two transports take it: dispatch.ts on Node, and fetching.ts elsewhere.
import type { Bytes } from "./values.js";

export interface Exchange {
  method: string;
  /** The node's URL, which may have a path. */
  url: string;
  /** The path after that URL, with the query. */
  target: string;
  headers: Record<string, string>;
  body: string | Bytes | undefined;
  /** The longest silence. A response may take any time while it arrives. */
  silenceMs: number;
  /** The transport drops a body that is longer after decompression, and sets `isTooLong`. */
  mostBytes: number;
  signal: AbortSignal | undefined;
}

/** Four times the longest page of a stream. */
export const LONGEST_RESPONSE = 64 << 20;

/** No transport shows the progress of an upload, so a body gets the time of a slow line, up to what a node allows. */
const SLOWEST_BYTES_PER_MS = 16;
const LONGEST_UPLOAD_MS = 60_000;

/** Returns the longest wait for the head of the response. */
export function firstSilenceMs({ silenceMs, body }: Exchange): number {
  return silenceMs + Math.min(Math.floor((body?.length ?? 0) / SLOWEST_BYTES_PER_MS), LONGEST_UPLOAD_MS);
}
