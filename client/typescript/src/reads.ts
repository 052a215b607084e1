// Reads a stream or the log to its end, and never takes a part of a response for the whole.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, UnavailableError, errorOf, named } from "./errors.js";
import { LONGEST_RESPONSE } from "./exchange.js";
import { decoded } from "./integers.js";
import { type Answer, fromJson, mayBeCut } from "./outcomes.js";
import { BEGINNING, EMPTY, NOW, type Page, offsetOf, pageOf, pathOf, poll, valuesOf } from "./pages.js";
import { JSON_TYPE, isJson, joined } from "./values.js";

export interface Message {
  sequence: number;
  text: string;
}

interface Part<T> extends Page<T> {
  isLast: boolean;
}

/** The bounds of a page of the log, in messages. */
const [SMALLEST_PAGE, LARGEST_PAGE] = [256, 8192];
/** So many of the longest messages fit one response, even if JSON escapes each of their characters. */
const SAFE_PAGE = 8;
/** The size at which a page stops growing. */
const PAGE_BYTES = 1 << 20;
/** The factor from one page to the next. A caller that leaves early has not waited for much that it does not need. */
const GROWTH = 8;

export async function read<T>(cluster: Cluster, stream: string, offset: string, since: string | undefined, signal?: AbortSignal): Promise<Page<T>> {
  const get = () => cluster.send("GET", `/v1/stream/${pathOf(stream)}`, { query: { offset, since }, stream, lane: "reads", signal }, (answer) => partOf<T>(stream, offset, answer));
  const parts: Part<T>[] = [];
  for (let mustPoll = false; ; ) {
    let part: Part<T> | undefined = mustPoll ? undefined : ((await get()) ?? (await get()));
    mustPoll = !part; // some proxies close every connection
    part ??= await pollPart<T>(cluster, stream, offset, { stream, lane: "reads", signal });
    parts.push(part);
    offset = part.offset;
    if (part.isLast) {
      const data = joined(parts.map((one) => one.data));
      const skipped = parts.reduce((sum, one) => sum + one.skipped, 0);
      return { stream, values: valuesOf(parts), data, offset, closed: part.closed, skipped };
    }
  }
}

/** Returns nothing if bytes may be missing. JSON shows its own end. */
function partOf<T>(stream: string, from: string, answer: Answer): Part<T> | undefined {
  const { headers, body } = answer;
  const offset = offsetOf(answer);
  const closed = headers.has("Stream-Closed");
  const [hasValues, hasNoData] = [isJson(headers.get("Content-Type")), from === offset || from === NOW || (from === BEGINNING && EMPTY.test(offset))];
  if (!hasValues && !hasNoData && mayBeCut(answer)) return undefined;
  const [values, data] = hasValues ? [fromJson<T[]>(body), new Uint8Array()] : [[], body];
  return { stream, values, data, offset, closed, skipped: Number(headers.get("Replog-Skipped")), isLast: closed || headers.has("Stream-Up-To-Date") };
}

/** A poll has the bytes in JSON. */
async function pollPart<T>(cluster: Cluster, stream: string, offset: string, call: Call): Promise<Part<T>> {
  const [wire] = await poll(cluster, new Map([[stream, offset]]), call);
  if (!wire) throw new UnavailableError(named(stream, "no node has sent the data in a response with a certain end"), undefined, stream);
  if (wire.status !== 200) throw errorOf(wire, stream);
  return { ...pageOf<T>(wire), isLast: wire.closed || wire.upToDate === true };
}

/** Yields pages, which grow while their messages are short. A grown page that meets long messages is dropped and read in small ones, so memory stays bounded. */
export async function* readMessages(cluster: Cluster, from: number | undefined, concern: string, signal?: AbortSignal): AsyncGenerator<Message[], void> {
  const headers = { Accept: JSON_TYPE, "Accept-Encoding": "identity" }; // gzip takes longer than a local network needs for the bytes
  const parse = (answer: Answer) => (answer.isTooLong ? undefined : { messages: messagesOf(answer), bytes: answer.body.length });
  for (let [limit, smallest, largest] = [SMALLEST_PAGE, SMALLEST_PAGE, LARGEST_PAGE]; ; ) {
    const mostBytes = limit > smallest ? 4 * PAGE_BYTES : limit > SAFE_PAGE ? LONGEST_RESPONSE : undefined;
    const call: Call = { query: { from, concern, limit, show: "messages" }, headers, lane: "reads", mostBytes, signal };
    const page = await cluster.send("GET", "/messages", call, parse);
    if (!page) {
      if (limit === smallest) smallest = SAFE_PAGE;
      [limit, largest] = [smallest, Math.floor(limit / GROWTH)]; // so a call drops only a few pages
      continue;
    }
    const last = page.messages.at(-1);
    if (!last) return;
    from = last.sequence + 1;
    limit = Math.max(smallest, Math.min(GROWTH * limit, Math.floor((PAGE_BYTES * page.messages.length) / page.bytes), largest));
    yield page.messages;
  }
}

/** A page lists its sequences only if they have a gap. */
function messagesOf({ body }: Answer): Message[] {
  const { messages, from, sequences } = fromJson<{ messages?: string[]; from?: number; sequences?: number[] }>(decoded(body));
  if (!messages || from === undefined) throw new ReplogError("the response is no list of messages");
  return messages.map((text, index) => ({ sequence: sequences?.[index] ?? from + index, text }));
}
