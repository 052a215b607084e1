import type { Call, Cluster } from "./cluster.js";
import { type Problem, ReplogError, named } from "./errors.js";
import { type Answer, documentOf } from "./outcomes.js";
import { JSON_TYPE } from "./values.js";

/** The offset before the first append. */
export const BEGINNING = "-1";
/** The offset after the last append, at the time of the read. */
export const NOW = "now";

/** The offset at which a stream without appends ends. */
export const EMPTY = /^0+\D/;

/** Needs no encoding, and has no segment that fetch would resolve. */
const PLAIN_NAME = /^[\w-]+(\/[\w-]+)*$/;

/** Consecutive appends of one stream. Nothing checks that the values have the type T. */
export interface Page<T = unknown> {
  stream: string;
  /**
   * The messages of a JSON stream.
   *
   * An integer beyond ±(2⁵³ − 1) is a bigint, and each smaller one a number. So a field with 64-bit ids can have either type, and
   * `BigInt(id)` is exact for both. A number with a fraction or an exponent becomes the nearest number.
   */
  values: T[];
  /** The bytes of any other stream. */
  data: Uint8Array;
  /** The offset after this page. */
  offset: string;
  /** No data will ever follow. */
  closed: boolean;
  /** In a read from the beginning, the number of earlier appends that are gone. */
  skipped: number;
  /** In a job or a follower's page, the time of its first append, such as 2030-01-31T12:00:00.000Z. An append of 0.13.0 or older has none. */
  time?: string;
}

/** A page of a poll or a claim. Unless its status is 200, it is only a problem with a name. */
export interface WirePage extends Problem {
  name: string;
  from: string;
  next: string;
  closed: boolean;
  upToDate?: boolean;
  messages?: unknown[];
  base64?: string;
  skipped?: number;
  time?: string;
  attempt?: number;
  lease?: string;
  /** In a claim, that of the first append. */
  traceparent?: string;
}

export function pageOf<T>({ name, messages = [], base64, next, closed, skipped = 0, time }: WirePage): Page<T> {
  return { stream: name, values: messages as T[], data: bytesOf(base64), offset: next, closed, skipped, time };
}

/** Is several times as fast as flatMap. */
export function valuesOf<T>(parts: { values: T[] }[]): T[] {
  const all: T[] = [];
  for (const { values } of parts) for (const value of values) all.push(value);
  return all;
}

export function bytesOf(base64 = ""): Uint8Array {
  const text = base64 && atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);
  return bytes;
}

export async function poll(cluster: Cluster, offsets: Map<string, string>, call: Call): Promise<WirePage[]> {
  const body = JSON.stringify({ streams: Object.fromEntries(offsets) });
  const parse = (answer: Answer) => documentOf<{ pages: WirePage[] }>(answer, "pages").pages;
  return cluster.send("POST", "/v1/poll", { ...call, headers: { "Content-Type": JSON_TYPE }, body }, parse);
}

export function pathOf(name: string): string {
  if (typeof name === "string" && PLAIN_NAME.test(name)) return name;
  const segments = name.split("/");
  // fetch would resolve these segments, and so reach another stream
  if (segments.some((segment) => ["", ".", ".."].includes(segment))) {
    throw new TypeError(`a name must have no segment that is empty, "." or "..": ${JSON.stringify(name)}`);
  }
  return segments.map(encodeURIComponent).join("/");
}

/** Returns the option `at`. Refuses an empty one, which a proxy may drop with its header. */
export function atOf(name: string, { at }: { at?: string }): string | undefined {
  if (at === "") throw new TypeError(named(name, "at must not be empty"));
  return at;
}

export function offsetOf({ headers }: Answer): string {
  const offset = headers.get("Stream-Next-Offset");
  if (!offset) throw new ReplogError("the response has no Stream-Next-Offset");
  return offset;
}
