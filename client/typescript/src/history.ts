// Reads a number of appends, backwards or forwards, each with its offset.
import type { Call, Cluster } from "./cluster.js";
import { isRefusal, named } from "./errors.js";
import type { CallOptions } from "./options.js";
import { type Answer, documentOf } from "./outcomes.js";
import { BEGINNING, EMPTY, NOW, type Page, bytesOf, offsetOf, pathOf, valuesOf } from "./pages.js";
import { type Time, sinceOf } from "./times.js";
import { joined } from "./values.js";

export interface LastOptions extends CallOptions {
  /** Reads this many appends, the newest ones before `before`. Fewer mean that the stream has no older ones. */
  last: number;
  /** The `start` of a newer page, or the offset of an append, which the page then includes. The stream's end by default. */
  before?: string;
}

export interface ReadOptions extends CallOptions {
  /**
   * Without an offset, the read begins with the first append of this time or later. It may return earlier appends too, and a node of
   * 0.13.0 returns them all. A string has the form 2030-01-31T12:00:00Z.
   */
  since?: Time | string | null;
}

export interface LimitOptions extends ReadOptions {
  /** Reads this many appends after the offset. Fewer mean that the stream has no newer ones. */
  limit: number;
}

export interface Append<T = unknown> {
  /** The offset after this append. */
  offset: string;
  /** Such as 2030-01-31T12:00:00.000Z. An append of 0.13.0 or older has none. */
  time?: string;
  /** Its messages, in a JSON stream. */
  values: T[];
  /** Its bytes, in any other stream. */
  data: Uint8Array;
}

/** The result of a read with `last` or `limit`. */
export interface HistoryPage<T = unknown> extends Page<T> {
  /** The offset before this page. It is the `before` of the next older page. */
  start: string;
  /** The oldest first. */
  appends: Append<T>[];
}

/** One response. */
interface Part<T> extends Omit<HistoryPage<T>, "stream" | "values" | "data"> {
  isAtEnd: boolean;
}

const show = "appends";

export async function readHistory<T>(cluster: Cluster, stream: string, offset: string, options: Partial<LastOptions & LimitOptions>): Promise<HistoryPage<T>> {
  const { last, before, limit, signal } = options;
  const since = sinceOf(options.since);
  const refuse = (text: string) => new TypeError(named(stream, text));
  const count = (name: string, value: number | undefined, least: number) => {
    if (value === undefined || !Number.isSafeInteger(value) || value < least) throw refuse(`${name} must be a whole number from ${least} on, not ${String(value)}`);
    return value;
  };
  if (last === undefined && before !== undefined) throw refuse("before needs last, the number of appends to read");
  if (last !== undefined && limit !== undefined) throw refuse("give last to read backwards or limit to read forwards, not both");
  if (last !== undefined && offset !== BEGINNING) throw refuse("last takes no offset; the option before names the end of the page");
  if (last !== undefined && since !== undefined) throw refuse("since reads forwards, so it takes limit instead of last");
  const get = (query: Call["query"]) => cluster.send("GET", `/v1/stream/${pathOf(stream)}`, { query: { ...query, since }, stream, lane: "reads", signal }, partOf<T>);
  const whole = await (last === undefined ? forwards(get, offset, count("limit", limit, 1)) : backwards(get, before ?? NOW, count("last", last, 0)));
  const { appends, start, closed, skipped } = whole;
  return { stream, values: valuesOf(appends), data: joined(appends.map((one) => one.data)), offset: whole.offset, closed, skipped, start, appends };
}

async function forwards<T>(get: (query: Call["query"]) => Promise<Part<T>>, offset: string, limit: number): Promise<Part<T>> {
  let whole = await get({ offset, limit, show });
  while (whole.appends.length < limit && !whole.isAtEnd) whole = join(whole, await get({ offset: whole.offset, limit: limit - whole.appends.length, show }));
  return whole;
}

async function backwards<T>(get: (query: Call["query"]) => Promise<Part<T>>, before: string, last: number): Promise<Part<T>> {
  let whole = await get({ last, before, show });
  for (let older = whole; older.appends.length > 0 && whole.appends.length < last && !EMPTY.test(whole.start); whole = join(older, whole)) {
    try {
      older = await get({ last: last - whole.appends.length, before: whole.start, show });
    } catch (error) {
      if (isRefusal(error, 410) && error.problem.resumeOffset !== undefined) break; // the stream has dropped the older appends meanwhile
      throw error;
    }
  }
  return whole;
}

function join<T>(older: Part<T>, newer: Part<T>): Part<T> {
  return { ...newer, start: older.start, skipped: older.skipped, appends: older.appends.concat(newer.appends) };
}

function partOf<T>(answer: Answer): Part<T> {
  const { headers } = answer;
  const [offset, start, closed] = [offsetOf(answer), headers.get("Replog-Start-Offset"), headers.has("Stream-Closed")];
  if (!start) throw new Error("the response has no Replog-Start-Offset");
  const wire = documentOf<{ appends: { offset: string; time?: string; messages?: T[]; base64?: string }[] }>(answer, "appends");
  const appends = wire.appends.map((one) => ({ offset: one.offset, time: one.time, values: one.messages ?? [], data: bytesOf(one.base64) }));
  return { start, offset, appends, closed, skipped: Number(headers.get("Replog-Skipped")), isAtEnd: closed || headers.has("Stream-Up-To-Date") };
}
