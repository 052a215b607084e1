// A commit: writes to several streams, of which the cluster stores all or none.
import type { Appends } from "./appends.js";
import type { Call, Cluster } from "./cluster.js";
import { type Creation, type StreamSettings, creationOf, refusesCall, requireType } from "./creation.js";
import { OutcomeUnknownError, ReplogError, isRefusal, named, textOf } from "./errors.js";
import { randomId } from "./ids.js";
import { type CallOptions, known } from "./options.js";
import { type Answer, refusal } from "./outcomes.js";
import { BEGINNING } from "./pages.js";
import type { Numbers } from "./producer.js";
import { type Content, JSON_TYPE, encode, encodeAll, idOfKey, isBytes, isJson, kindOf } from "./values.js";
import { type Result, answerOf, dataOf, producerOf, resultsOf, traceOf } from "./writes.js";

export interface CommitOptions extends CallOptions {
  /** A later commit with the same key stores none of its writes. The stream of the first append remembers the key, as for an append. */
  key?: string;
}

/** Appends to a stream in a commit, creates it, or closes it. With only `at`, it is a condition on the stream. */
export interface StreamWrite {
  stream: string;
  /** An array of JSON values, or bytes. With a `contentType` other than JSON, it may be a string. */
  append?: readonly unknown[] | ArrayBufferView | ArrayBuffer | string;
  /** The commit fails unless the stream ends at this offset. */
  at?: string;
  /** Creates the stream if it does not exist, with these settings. */
  create?: boolean | StreamSettings;
  close?: boolean;
  /** The stream's type, if it is neither JSON nor application/octet-stream. */
  contentType?: string;
}

/** Moves a reader in a commit. The commit fails unless the reader's position is still `from`. */
export interface PositionWrite {
  stream: string;
  reader: string;
  from: string;
  position: string;
}

export type Write = StreamWrite | PositionWrite;

interface Committed {
  offsets: string[];
  isDuplicate: boolean;
}

/** One write on the wire. */
interface Part {
  members: { stream: string; at?: string; reader?: string; position?: string; [member: string]: unknown };
  content?: Content;
  creation?: Creation;
}

const HEADERS = { "Content-Type": JSON_TYPE };
const REFUSED_ROUTE: Record<number, string | undefined> = {
  403: "the token may not commit, or a proxy refuses POST /v1/writes",
  404: "a proxy does not pass POST /v1/writes, which a commit needs",
  405: "a proxy refuses POST /v1/writes, which a commit needs",
};

/** The `guard` becomes the last write. The master refuses it in a repetition, so the commit then needs neither a producer nor a call. */
export async function commit(cluster: Cluster, appends: Appends, writes: Write[], { key, signal }: CommitOptions, traceparent: string | undefined, guard?: PositionWrite): Promise<string[]> {
  const parts = (guard ? [...writes, guard] : writes).map(partOf);
  if (parts.length === 0) throw new TypeError("a commit needs a write");
  const names = parts.map(({ members }) => members.stream);
  const first = parts.find(({ content }) => content);
  const keyId = idOfKey(first?.members.stream ?? "", key);
  if (keyId && !first) throw new TypeError("a commit with a key needs an append, whose stream remembers the key");
  // a stream that exists knows the producer even if the master has forgotten the call
  const numbered = guard ? undefined : keyId ? first : (parts.find(({ content, creation }) => content && !creation) ?? first);
  let callId = !guard && parts.some(({ creation }) => creation) ? randomId() : undefined;
  const parse = (answer: Answer): Committed => {
    const { results, repeated = false } = resultsOf(answer, parts.length);
    return { offsets: parts.map(({ members }, index) => results[index]?.offset || safeOffsetOf(members)), isDuplicate: repeated };
  };
  const post = async (call: Call, numbers?: Numbers, isInDoubt = false): Promise<Committed> => {
    const trace = traceOf(cluster.tracing?.forWrite(traceparent));
    const bodyAt = (callAgeMs?: number) => {
      // Without a call, a new stream would take the repetition, although a consumer may have read and deleted the first one.
      const createOf = (part: Part) => (callId ? part.creation && { ...part.creation, call: callId, callAgeMs } : part === numbered && callAgeMs !== undefined ? undefined : part.creation);
      return `{"atomic":true,"writes":[${parts.map((part) => jsonOf(part, createOf(part), part === numbered ? numbers : undefined, trace)).join()}]}`;
    };
    try {
      return await cluster.send("POST", "/v1/writes", { ...call, headers: HEADERS, body: bodyAt(), isInDoubt, inDoubt: (ageMs) => ({ body: bodyAt(ageMs) }) }, parse);
    } catch (error) {
      if (!(error instanceof ReplogError)) throw error;
      const failed = failedOf(error, names);
      if (trace && cluster.tracing?.noteRefusal(error)) return post(call, numbers, error instanceof OutcomeUnknownError);
      if (trace && isRefusal(error, 413)) {
        traceparent = undefined; // the commit may fit without its trace
        return post(call, numbers, error instanceof OutcomeUnknownError);
      }
      if (callId && refusesCall(error)) {
        callId = undefined;
        return post(call, numbers, error instanceof OutcomeUnknownError);
      }
      // If the runtime has sent the commit twice, the first copy may be what has moved the guard, or a position of a commit without a producer.
      const isGuard = (index: number) => (guard ? index === parts.length - 1 : !numbered && parts[index]?.members.reader !== undefined);
      const mayHaveMovedGuard = call.doubt?.mayBeResent === true && [...failed].some(([index, { status }]) => isGuard(index) && status === 412);
      throw explained(error, failed, error instanceof OutcomeUnknownError || mayHaveMovedGuard);
    }
  };
  const refusalIn = (error: unknown) => numbered && (error as ReplogError | undefined)?.failed?.get(parts.indexOf(numbered));
  const store = (call: Call) => (numbered ? appends.once(numbered.members.stream, { keyId, creation: numbered.creation }, call, (numbers) => post(call, numbers), refusalIn) : post(call));
  return (await appends.inTurns(names, signal, store)).offsets;
}

/** Returns the offset of a stored write whose result has none. As the next `at`, it fails rather than overlook the appends of others. */
export function safeOffsetOf({ at, position }: { at?: string; position?: string }): string {
  return position ?? at ?? BEGINNING;
}

export function listOf(writes: Iterable<Write>): Write[] {
  if (!(Symbol.iterator in Object(writes))) throw new TypeError(`a commit takes an array of writes, not one ${kindOf(writes)}`);
  return [...writes];
}

function partOf(write: Write): Part {
  if (typeof write?.stream !== "string") throw new TypeError("each write of a commit must be an object with the name of a stream");
  if ((write as CommitOptions).key !== undefined) throw new TypeError(named(write.stream, "key is an option of commit, and covers all its writes; job.finish needs none"));
  if (!("reader" in write)) return changeOf(write);
  const { stream, reader, from, position } = known("a position", write, "stream", "reader", "from", "position");
  for (const [member, text] of Object.entries({ reader, from, position })) requireText(stream, member, text);
  return { members: { stream, reader, from, position } };
}

function changeOf(write: StreamWrite): Part {
  const { stream, append, at, create, close, contentType } = known("a write", write, "stream", "append", "at", "create", "close", "contentType");
  const creation = creationOf(stream, create);
  const type = contentType ?? creation?.contentType;
  const content = append === undefined ? undefined : contentOf(stream, append, type);
  if (at !== undefined) requireText(stream, "at", at);
  else if (!content && !creation && !close) throw new TypeError(named(stream, "a write needs append, at, create or close"));
  const typeOfData = content?.type ?? type ?? JSON_TYPE;
  requireType(stream, creation, typeOfData);
  if (creation) creation.contentType ??= typeOfData;
  return { members: { stream, at, close: close || undefined }, content, creation };
}

/** The node would take null for a write without a condition. */
function requireText(stream: string, member: string, text: unknown): void {
  if (typeof text !== "string" || text === "") throw new TypeError(named(stream, `${member} must be a string that is not empty, not ${text === "" ? '""' : textOf(text)}`));
}

function contentOf(stream: string, data: unknown, type: string | undefined): Content {
  const takesValues = !isBytes(data) && isJson(type ?? JSON_TYPE);
  if (takesValues && !Array.isArray(data)) throw new TypeError(named(stream, `a write appends an array of values, not one ${kindOf(data)}; write [value]`));
  const content = takesValues ? encodeAll(stream, data as unknown[]) : encode(stream, data, type);
  // beside create or close, the node would not refuse it
  if ((takesValues ? (data as unknown[]) : content.body).length === 0) throw new TypeError(named(stream, "append must not be empty"));
  return content;
}

function jsonOf({ members, content }: Part, create: Creation | undefined, numbers: Numbers | undefined, trace: string): string {
  const rest = (create ? `,"create":${JSON.stringify(create)}` : "") + (content ? `,${dataOf(content)}${trace}` : "") + (numbers ? `,${producerOf(numbers)}` : "");
  return `${JSON.stringify(members).slice(0, -1)}${rest}}`;
}

function failedOf({ problem }: ReplogError, names: string[]): Map<number, ReplogError> {
  const results = (problem?.failed ?? []) as (Result & { index: number })[];
  return new Map(results.map((result) => [result.index, refusal("the master", answerOf(result), names[result.index]).error]));
}

/** Returns an error that names each failed write. Without one, a 404 says nothing about a stream. */
function explained(error: ReplogError, failed: Map<number, ReplogError>, isUnknown: boolean): ReplogError {
  const [first] = failed.values();
  const Kind = isUnknown ? OutcomeUnknownError : ((first?.constructor ?? ReplogError) as typeof ReplogError);
  if (first) {
    const text = Array.from(failed, ([index, { message }]) => `write ${index} to ${message}`).join("; ");
    return Object.assign(new Kind(isUnknown ? `the outcome is unknown: ${text}` : text, error.problem, first.stream), { failed });
  }
  const hint = REFUSED_ROUTE[error.status ?? 0];
  return hint ? new Kind(`${hint}: ${error.message}`, error.problem, undefined, { cause: error }) : error;
}
