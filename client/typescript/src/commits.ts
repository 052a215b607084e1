// A commit: writes to several streams, of which the cluster stores all or none.
import type { Appends } from "./appends.js";
import type { Call, Cluster } from "./cluster.js";
import { type StreamSettings, numbersOf, requireType, settingsOf } from "./creation.js";
import { OutcomeUnknownError, ReplogError, named, textOf } from "./errors.js";
import { known } from "./options.js";
import { type Answer, fromJson, refusal } from "./outcomes.js";
import { type Content, JSON_TYPE, encode, encodeAll, idOfKey, isBytes, isJson, kindOf } from "./values.js";
import { type Result, answerOf, dataOf, resultsOf } from "./writes.js";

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
  /** A later commit with the same key stores nothing, while this stream remembers the key. Only one write may have a key. */
  key?: string;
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

export interface Committed {
  offsets: (string | undefined)[];
  /** The master has known the key, so it has stored nothing. */
  isRepeated: boolean;
}

/** One write on the wire. */
interface Part {
  members: { stream: string; create?: object; producer?: object; [member: string]: unknown };
  content?: Content;
}

const REFUSED_ROUTE: Record<number, string | undefined> = {
  403: "the token may not commit, or a proxy refuses POST /v1/writes",
  404: "the master knows no commits: upgrade the cluster to 0.13.0 or later, and let a proxy pass POST /v1/writes",
  405: "a proxy refuses POST /v1/writes, which a commit needs",
};

/** The `guard` becomes the last write. The master refuses it in a repetition, so the commit then needs no key. */
export async function commit(cluster: Cluster, appends: Appends, writes: Write[], signal?: AbortSignal, guard?: PositionWrite): Promise<Committed> {
  const parts = [...writes, ...(guard ? [guard] : [])].map(partOf);
  if (parts.length === 0) throw new TypeError("a commit needs a write");
  const names = parts.map(({ members }) => members.stream);
  let keyed = parts.find(({ members }) => members.producer);
  if (!keyed && !guard) {
    keyed = parts.find(({ content, members }) => content && !members.create) ?? parts.find(({ content }) => content);
    if (keyed) keyed.members.producer = producerOf(appends.drawKey());
  }
  const body = () => `{"atomic":true,"writes":[${parts.map(jsonOf).join()}]}`;
  const bodyAfter: Call["bodyAfter"] = (_, isInDoubt) => {
    if (isInDoubt) delete keyed?.members.create; // a new stream would not know the key, although a consumer may have read and deleted the first one
    return body();
  };
  const parse = (answer: Answer) => ({ offsets: resultsOf(answer, parts.length).map(({ offset }) => offset), isRepeated: fromJson<{ repeated?: boolean }>(answer.body).repeated === true });
  return appends.inTurns(names, signal, async (call) => {
    try {
      const committed = await cluster.send("POST", "/v1/writes", { ...call, headers: { "Content-Type": JSON_TYPE }, body: body(), bodyAfter }, parse);
      for (const name of names) cluster.seen.note(name, true);
      return committed;
    } catch (error) {
      if (!(error instanceof ReplogError)) throw error;
      const failed = failedOf(error, names);
      // If the runtime has sent the commit twice, the first copy may be what has moved the guard, or a position of a commit without a key.
      const guards = parts.flatMap(({ members }, index) => ("reader" in members && (guard ? index === parts.length - 1 : !keyed) ? [index] : []));
      const mayHaveMovedGuard = call.doubt?.mayBeResent === true && guards.some((index) => failed.get(index)?.status === 412);
      throw explained(error, failed, error instanceof OutcomeUnknownError || mayHaveMovedGuard);
    }
  });
}

export function listOf(writes: Iterable<Write>): Write[] {
  if (!(Symbol.iterator in Object(writes))) throw new TypeError(`a commit takes an array of writes, not one ${kindOf(writes)}`);
  return [...writes];
}

function partOf(write: Write): Part {
  if (typeof write?.stream !== "string") throw new TypeError("each write of a commit must be an object with the name of a stream");
  if (!("reader" in write)) return changeOf(write);
  const { stream, reader, from, position } = known("a position", write, "stream", "reader", "from", "position");
  for (const [member, text] of Object.entries({ reader, from, position })) requireText(stream, member, text);
  return { members: { stream, reader, from, position } };
}

function changeOf(write: StreamWrite): Part {
  const { stream, append, at, create, close, key, contentType } = known("a write", write, "stream", "append", "at", "create", "close", "key", "contentType");
  const [settings, keyId] = [settingsOf(stream, create), idOfKey(stream, key)];
  const type = contentType ?? settings?.contentType;
  const content = append === undefined ? undefined : contentOf(stream, append, type);
  if (at !== undefined) requireText(stream, "at", at);
  else if (!content && !settings && !close) throw new TypeError(named(stream, "a write needs append, at, create or close"));
  const creation = settings && creationOf(stream, settings, content?.type ?? type ?? JSON_TYPE);
  return { members: { stream, at, create: creation, close: close || undefined, producer: keyId ? producerOf(keyId) : undefined }, content };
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

function creationOf(stream: string, settings: StreamSettings, type: string): object {
  requireType(stream, settings, type);
  const { contentType = type, ...limits } = settings;
  for (const [setting, value] of Object.entries(limits)) {
    // JSON would turn NaN into "no limit"
    if (value !== undefined && !Number.isFinite(value)) throw new TypeError(named(stream, `${setting} must be a number, not ${textOf(value)}`));
  }
  return { contentType, ...Object.fromEntries(Object.entries(numbersOf(settings)).map(([member, text]) => [member, text && Number(text)])) };
}

function producerOf(id: string): object {
  return { id, epoch: 0, seq: 0 };
}

function jsonOf({ members, content }: Part): string {
  const text = JSON.stringify(members);
  return content ? `${text.slice(0, -1)},${dataOf(content)}}` : text;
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
