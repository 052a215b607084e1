// The format of POST /v1/writes. A write whose meaning could differ from that of its own request gets no text here, and so goes alone.
import { type Problem, ReplogError } from "./errors.js";
import { type Answer, documentOf } from "./outcomes.js";
import type { Numbers } from "./producer.js";
import { type Content, JSON_TYPE } from "./values.js";

/** What the node has answered to one write. */
export interface Result {
  status: number;
  offset?: string;
  receipt?: string;
  closed?: boolean;
  retryAfter?: number;
  problem?: Problem;
}

/** A longer body gains little from company. */
const LONGEST_BODY = 16_384;
/** A header keeps such a text as it is. */
const PLAIN = /^[\w+./-]+(; ?[\w-]+=[\w-]+)?$/;
const MEMBERS: Record<string, Exclude<keyof Result, "problem"> | undefined> = { "Stream-Next-Offset": "offset", "Replog-Receipt": "receipt", "Stream-Closed": "closed", "Retry-After": "retryAfter" };
const NO_BODY = new Uint8Array();

export function appendOf(stream: string, content: Content, at: string | undefined, numbers: Numbers, create: object | undefined, traceparent: string | undefined): string | undefined {
  const { body, type } = content;
  if (body.length === 0 || body.length > LONGEST_BODY || !PLAIN.test(type) || (at !== undefined && !PLAIN.test(at))) return undefined;
  const condition = at === undefined ? "" : `,"at":"${at}"`;
  const creation = create === undefined ? "" : `,"create":${JSON.stringify(create)}`;
  return `{"stream":${JSON.stringify(stream)},${dataOf(content)}${condition}${creation}${traceOf(traceparent)},${producerOf(numbers)}}`;
}

/** Returns the member of a write that carries its trace, after a comma. */
export function traceOf(traceparent: string | undefined): string {
  return traceparent ? `,"traceparent":"${traceparent}"` : "";
}

/** Returns the member of a write that carries its numbers. */
export function producerOf({ id, epoch, number }: Numbers): string {
  return `"producer":{"id":"${id}","epoch":${epoch},"seq":${number}}`;
}

/** Returns the members of a write that carry its data. */
export function dataOf({ body, type }: Content): string {
  return typeof body === "string" && type === JSON_TYPE ? `"append":${body}` : `"base64":"${base64Of(body)}","contentType":${JSON.stringify(type)}`;
}

export function createWriteOf(stream: string, create: { contentType: string }): string | undefined {
  return PLAIN.test(create.contentType) ? JSON.stringify({ stream, create }) : undefined;
}

export function positionOf(stream: string, reader: string, from: string, position: string): string {
  return JSON.stringify({ stream, reader, from, position });
}

export function bodyOf(writes: string[]): string {
  return `{"writes":[${writes.join()}]}`;
}

export function resultsOf(answer: Answer, count: number): { results: Result[]; repeated?: boolean } {
  const document = documentOf<{ results: Result[] }>(answer, "results");
  const { results } = document;
  if (results.length !== count || !results.every((result) => typeof result?.status === "number")) throw new ReplogError(`the response does not have ${count} results`);
  return document;
}

/** Returns the response that the write would have got alone. */
export function answerOf(result: Result): Answer {
  const get = (header: string) => {
    const member = MEMBERS[header];
    return (member && result[member]?.toString()) ?? null;
  };
  return { status: result.status, headers: { get, has: (header) => get(header) !== null }, body: NO_BODY, problem: result.problem, isShared: true };
}

function base64Of(body: Content["body"]): string {
  const bytes = typeof body === "string" ? new TextEncoder().encode(body) : body;
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
