// Reads a stream or the log to its end, and never takes a part of a response for the whole.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, UnavailableError, errorOf, named } from "./errors.js";
import { type Answer, documentOf, fromJson, mayBeCut } from "./outcomes.js";
import { BEGINNING, EMPTY, NOW, type Page, isJson, offsetOf, pageOf, pathOf, poll } from "./pages.js";
import { joined } from "./values.js";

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
  const get = <T>(type: string, limit: number, parse: (answer: Answer) => T) =>
    cluster.send("GET", "/messages", { query: { from, concern, limit, show: "messages" }, headers: { Accept: type }, lane: "reads", signal }, parse);
  const isAtEnd = () => get("application/json", 1, (answer) => documentOf<{ messages: unknown[] }>(answer, "messages").messages.length === 0);
  for (;;) {
    const [messages, isWhole] = await get("application/x-ndjson", 256, (answer) => [messagesOf(answer), !mayBeCut(answer)] as const);
    if (messages.length === 0 && (isWhole || (await isAtEnd()))) return;
    for (const message of messages) {
      from = message.sequence + 1;
      yield message;
    }
  }
}

function messagesOf({ body }: Answer): Message[] {
  const lines = new TextDecoder().decode(body).split("\n").filter((line) => line !== "");
  return lines.map((line) => {
    const { sequence, message } = fromJson<{ sequence?: number; message: string }>(line);
    if (sequence === undefined) throw new ReplogError("the response has no member sequence");
    return { sequence, text: message };
  });
}
