// Reads a stream or the log to its end, and never takes a part of a response for the whole.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, UnavailableError, errorOf, named } from "./errors.js";
import { type Answer, fromJson, mayBeCut } from "./outcomes.js";
import { BEGINNING, EMPTY, NOW, type Page, offsetOf, pageOf, pathOf, poll } from "./pages.js";
import { JSON_TYPE, isJson, joined } from "./values.js";

export interface Message {
  sequence: number;
  text: string;
}

interface Part<T> extends Page<T> {
  isLast: boolean;
}

export async function read<T>(cluster: Cluster, stream: string, offset: string, signal?: AbortSignal): Promise<Page<T>> {
  const call: Call = { stream, lane: "reads", signal };
  const get = () => cluster.send("GET", `/v1/stream/${pathOf(stream)}`, { ...call, query: { offset } }, (answer) => partOf<T>(stream, offset, answer));
  const parts: Part<T>[] = [];
  for (let mustPoll = false; ; ) {
    let part: Part<T> | undefined = mustPoll ? undefined : ((await get()) ?? (await get()));
    mustPoll = !part; // some proxies close every connection
    part ??= await pollPart<T>(cluster, stream, offset, call);
    parts.push(part);
    offset = part.offset;
    if (part.isLast) {
      const data = joined(parts.map((one) => one.data));
      const skipped = parts.reduce((sum, one) => sum + one.skipped, 0);
      return { stream, values: parts.flatMap((one) => one.values), data, offset, closed: part.closed, skipped };
    }
  }
}

/** Returns nothing if bytes may be missing. JSON shows its own end. */
function partOf<T>(stream: string, from: string, answer: Answer): Part<T> | undefined {
  const { headers, body } = answer;
  const offset = offsetOf(answer);
  const closed = headers.has("Stream-Closed");
  const part = { stream, offset, closed, skipped: Number(headers.get("Replog-Skipped")), isLast: closed || headers.has("Stream-Up-To-Date") };
  if (isJson(headers.get("Content-Type"))) return { ...part, values: fromJson<T[]>(body), data: new Uint8Array() };
  const hasNoData = from === offset || from === NOW || (from === BEGINNING && EMPTY.test(offset));
  return mayBeCut(answer) && !hasNoData ? undefined : { ...part, values: [], data: body };
}

/** A poll has the bytes in JSON. */
async function pollPart<T>(cluster: Cluster, stream: string, offset: string, call: Call): Promise<Part<T>> {
  const [wire] = await poll(cluster, new Map([[stream, offset]]), call);
  if (!wire) throw new UnavailableError(named(stream, "no node has sent the data in a response with a certain end"), undefined, stream);
  if (wire.status !== 200) throw errorOf(wire, stream);
  return { ...pageOf<T>(wire), isLast: wire.closed || wire.upToDate === true };
}

export async function* readMessages(cluster: Cluster, from: number | undefined, concern: string, signal?: AbortSignal): AsyncGenerator<Message, void> {
  for (;;) {
    const call: Call = { query: { from, concern, limit: 256, show: "messages" }, headers: { Accept: JSON_TYPE }, lane: "reads", signal };
    const messages = await cluster.send("GET", "/messages", call, messagesOf);
    if (messages.length === 0) return;
    for (const message of messages) {
      from = message.sequence + 1;
      yield message;
    }
  }
}

/** A page lists its sequences only if they have a gap. */
function messagesOf({ body }: Answer): Message[] {
  const { messages, from, sequences } = fromJson<{ messages?: string[]; from?: number; sequences?: number[] }>(new TextDecoder().decode(body));
  if (!messages || from === undefined) throw new ReplogError("the response is no list of messages");
  return messages.map((text, index) => ({ sequence: sequences?.[index] ?? from + index, text }));
}
