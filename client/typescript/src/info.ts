// What a node tells about streams without reading them.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, UnavailableError } from "./errors.js";
import { type Answer, documentOf } from "./outcomes.js";
import { NOW, offsetOf, pathOf } from "./pages.js";

interface StreamState {
  name: string;
  /** Tells the stream from earlier ones of its name. A node of 0.13.0 gives it only in a watch. */
  id?: string;
  contentType: string;
  /** The end of the stream. */
  offset: string;
  closed: boolean;
  /** The stream expires after this time without a use. */
  ttlMs?: number;
  /** The stream expires at this time, such as 2030-01-31T12:00:00Z. */
  expiresAt?: string;
}

/** A stream in a list or a watch. */
export interface StreamInfo extends StreamState {
  appends: number;
}

/** The result of `info`. */
export interface StreamDetails extends StreamState {
  maxAppends?: number;
  maxBytes?: number;
  maxAgeMs?: number;
}

/** A stream as a node lists it. */
export interface WireInfo extends StreamInfo {
  ttlSeconds?: number;
}

/** The members of the details that are numbers, each with its header and that header's unit. */
const NUMBERS = [["ttlMs", "Stream-TTL", 1000], ["maxAppends", "Replog-Max-Appends", 1], ["maxBytes", "Replog-Max-Bytes", 1], ["maxAgeMs", "Replog-Max-Age", 1000]] as const;

export function infoOf(wire: WireInfo): StreamInfo {
  return wire.ttlSeconds === undefined ? wire : { ...wire, ttlMs: 1000 * wire.ttlSeconds };
}

/** Yields the pages of the list that the call's query names. */
export async function* listPages(cluster: Cluster, call: Call): AsyncGenerator<WireInfo[], void> {
  const parse = (answer: Answer) => documentOf<{ streams: WireInfo[]; next: string | null }>(answer, "streams");
  let after: string | undefined;
  do {
    const { streams, next } = await cluster.send("GET", "/v1/streams", { ...call, query: { ...call.query, after } }, parse);
    yield streams;
    after = next ?? undefined;
  } while (after !== undefined);
}

/** Asks with HEAD, because a GET counts as a use of the stream. */
export async function info(cluster: Cluster, name: string, signal?: AbortSignal): Promise<StreamDetails> {
  const [path, call] = [`/v1/stream/${pathOf(name)}`, { stream: name, lane: "reads", signal } satisfies Call];
  const head = () => cluster.send("HEAD", path, call, (answer) => detailsOf(name, answer));
  try {
    return await head();
  } catch (error) {
    if (!(error instanceof ReplogError) || !error.status || error instanceof UnavailableError) throw error;
    // The refusal of a HEAD has no body. That of a GET has the cause, and shows whether a node or a proxy has refused.
    await cluster.send("GET", path, { ...call, query: { offset: NOW } }, offsetOf);
    return head();
  }
}

function detailsOf(name: string, answer: Answer): StreamDetails {
  const { headers } = answer;
  const details: StreamDetails = { name, contentType: headers.get("Content-Type") ?? "", offset: offsetOf(answer), closed: headers.has("Stream-Closed") };
  for (const [member, header, unit] of NUMBERS) if (headers.has(header)) details[member] = unit * Number(headers.get(header));
  const id = headers.get("Replog-Stream-Id");
  if (id) details.id = id;
  const expiresAt = headers.get("Stream-Expires-At");
  return expiresAt === null ? details : { ...details, expiresAt };
}
