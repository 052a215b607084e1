// Reads the appends and deletions of many streams in the log's order.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, isRefusal, textOf } from "./errors.js";
import { listPages } from "./info.js";
import { type Answer, documentOf } from "./outcomes.js";
import { bytesOf } from "./pages.js";
import { type Time, sinceOf } from "./times.js";
import { interruptible, onAbort, until } from "./waits.js";

type KnownStreams = Iterable<readonly [name: string, id: string]> | AsyncIterable<readonly [name: string, id: string]>;

export interface FeedOptions {
  /** The cursor of the last page that you have applied, or NOW. Without one, the feed begins with the oldest append. */
  after?: string | null;
  /** Without `after`, the feed begins with the first append of this time or later. A string has the form 2030-01-31T12:00:00Z. */
  since?: Time | string | null;
  /**
   * Returns the name and id of each stream that you keep data of. The feed calls it if the log no longer has all deletions after the
   * cursor, and yields "deleted" for those that are gone. Without it, the loop then throws a GoneError.
   */
  known?: () => KnownStreams | Promise<KnownStreams>;
  /** With false, the loop ends after the first page that is up to date. */
  follow?: boolean;
  /** Learns of a failure of the token function or of a proxy, and the feed tries again after a pause. Without it, the loop throws the error. */
  onError?: (error: ReplogError) => void | Promise<void>;
  /** Ends the loop, without an error. */
  signal?: AbortSignal;
}

/** One append in a feed. Nothing checks that the values have the type T. */
export interface FeedAppend<T = unknown> {
  kind: "append";
  stream: string;
  /** Tells the stream from earlier ones of its name. */
  id: string;
  /** The stream's offset before this append. If it is not the last `offset` that you have of this stream and id, you have missed appends. */
  start: string;
  /** The stream's offset after this append. */
  offset: string;
  /** Such as 2030-01-31T12:00:00.000Z. Is null if a node of 0.13.0 or older has stored the append. */
  time: string | null;
  /** Its messages, in a JSON stream. */
  values: T[];
  /** Its bytes, in any other stream. */
  data: Uint8Array;
}

/** A deletion may repeat, and may name a stream of which the feed has shown no append. */
export type FeedChange<T = unknown> = FeedAppend<T> | { kind: "deleted"; stream: string };

/** A page never ends inside a commit. Store its cursor together with the effects of its changes, also if it has none. */
export interface FeedPage<T = unknown> {
  changes: FeedChange<T>[];
  /** The `after` that continues behind this page, on any node, with the same prefixes. */
  cursor: string;
  /** The feed has yielded all that was acknowledged before it asked for this page. */
  upToDate: boolean;
}

interface WireChange<T> extends Pick<FeedAppend, "stream" | "id" | "start" | "offset"> {
  kind: string;
  time?: string;
  messages?: T[];
  base64?: string;
}

const WAIT_MS = 20_000;
const LIST_LIMIT = 1000;
const NEEDS_UPGRADE = "the feed needs replog 0.14.0 or later on every node";

/** Yields pages of changes. A new loop over it goes on where the last one has ended, unless that was inside a page. */
export class Feed<T = unknown> implements AsyncIterable<FeedPage<T>> {
  readonly #cluster: Cluster;
  readonly #prefixes: string[];
  readonly #options: FeedOptions;
  readonly #since: string | undefined;
  #cursor: string | undefined;
  #isInsidePage = false;

  constructor(cluster: Cluster, prefixes: string | Iterable<string>, options: FeedOptions) {
    const { after, since, known, follow = true } = options;
    this.#prefixes = typeof prefixes === "string" ? [prefixes] : Symbol.iterator in Object(prefixes) ? [...new Set(prefixes)] : [];
    if (this.#prefixes.length === 0) throw new TypeError('the first argument of feed is a prefix or several; "" means all streams');
    for (const prefix of this.#prefixes) {
      if (typeof prefix !== "string" || (prefix !== "" && !prefix.endsWith("/"))) throw new TypeError(`a prefix of a feed must be empty or end with "/": ${textOf(prefix)}`);
    }
    if (after === "" || typeof (after ?? "") !== "string") throw new TypeError(`after must be a cursor, NOW or null, not ${textOf(after) || '""'}`);
    if (known !== undefined && typeof known !== "function") throw new TypeError("known must be a function that returns pairs of name and id");
    if (typeof follow !== "boolean") throw new TypeError(`follow must be true or false, not ${textOf(follow)}`);
    [this.#cluster, this.#options, this.#since, this.#cursor] = [cluster, { ...options, follow }, sinceOf(since), after ?? undefined];
  }

  [Symbol.asyncIterator](): AsyncGenerator<FeedPage<T>, void> {
    return interruptible((left) => this.#pages(left));
  }

  async *#pages(left: AbortSignal): AsyncGenerator<FeedPage<T>, void> {
    // the program may or may not have applied that page
    if (this.#isInsidePage) throw new TypeError("the last loop has ended inside a page; call feed again, with your cursor as after");
    const end = new AbortController();
    const forgets = [left, this.#options.signal].map((signal) => onAbort(signal, () => end.abort()));
    const call: Call = { patienceMs: Infinity, onMishap: this.#options.onError, signal: end.signal };
    let [ahead, wasUpToDate]: [Promise<FeedPage<T>> | undefined, boolean] = [undefined, false];
    try {
      while (!end.signal.aborted) {
        let mayReadAhead = true;
        const page: FeedPage<T> = await (ahead ?? this.#ask(wasUpToDate, call)).catch((error: unknown) => ((mayReadAhead = false), this.#resume(error, call)));
        if (end.signal.aborted) return;
        const isNews = page.changes.length > 0 || page.cursor !== this.#cursor || (page.upToDate && !wasUpToDate);
        this.#cursor = page.cursor;
        wasUpToDate ||= page.upToDate;
        ahead = mayReadAhead && !page.upToDate ? this.#ask(wasUpToDate, call) : undefined;
        ahead?.catch(() => {}); // the next round handles the failure, after the caller has applied this page
        this.#isInsidePage = page.changes.length > 0;
        if (isNews) yield page;
        this.#isInsidePage = false;
        if (page.upToDate && !this.#options.follow) return;
      }
    } catch (error) {
      if (!end.signal.aborted) throw error;
    } finally {
      end.abort();
      for (const forget of forgets) forget();
    }
  }

  async #ask(waits: boolean, call: Call, mayRenew = true): Promise<FeedPage<T>> {
    const query = { prefix: this.#prefixes, after: this.#cursor, since: this.#cursor ? undefined : this.#since, wait: waits ? WAIT_MS : 0 };
    try {
      return await this.#cluster.send("GET", "/v1/feed", { ...call, query, isNewRoute: true }, pageOf<T>);
    } catch (error) {
      if (isRefusal(error, 403) && mayRenew && this.#cluster.tokens.forget()) return this.#ask(waits, call, false);
      throw isRefusal(error, 404) ? new ReplogError(`${NEEDS_UPGRADE}: ${error.message}`, error.problem, undefined, { cause: error }) : error;
    }
  }

  /** Returns the deletions that the log no longer has, or throws the error. The list must be newer than that error, or a deletion could fall between them. */
  async #resume(error: unknown, call: Call): Promise<FeedPage<T>> {
    const { known } = this.#options;
    const cursor = isRefusal(error, 410) ? error.problem.resumeCursor : undefined;
    if (!known || !cursor) throw error;
    const streams = await until(pairsOf(known), call.signal);
    const ids = new Map<string, string | undefined>();
    for (const prefix of this.#prefixes) {
      const under = streams.filter(([name]) => name.startsWith(prefix));
      if (under.length === 0) continue;
      for (const [name] of under) ids.set(name, undefined);
      for await (const listed of listPages(this.#cluster, { ...call, query: { prefix, limit: LIST_LIMIT } })) {
        for (const { name, id } of listed) {
          if (!id) throw new ReplogError(`${NEEDS_UPGRADE}: a node lists its streams without ids`);
          if (ids.has(name)) ids.set(name, id);
        }
      }
    }
    const deleted = new Set(streams.filter(([name, id]) => ids.has(name) && ids.get(name) !== id).map(([name]) => name));
    return { changes: Array.from(deleted, (stream) => ({ kind: "deleted", stream })), cursor, upToDate: false };
  }
}

/** Refuses a pair without an id, whose stream would count as deleted. */
async function pairsOf(known: NonNullable<FeedOptions["known"]>): Promise<(readonly [string, string])[]> {
  const pairs: (readonly [string, string])[] = [];
  for await (const pair of await known()) {
    if (!Array.isArray(pair) || typeof pair[0] !== "string" || typeof pair[1] !== "string") throw new TypeError(`known must return pairs of name and id, not ${textOf(pair)}`);
    pairs.push([pair[0], pair[1]]);
  }
  return pairs;
}

/** Leaves out the kinds of later versions. */
function pageOf<T>(answer: Answer): FeedPage<T> {
  const wire = documentOf<{ changes: WireChange<T>[]; cursor: string; upToDate: boolean }>(answer, "cursor");
  const changes: FeedChange<T>[] = [];
  const noData = new Uint8Array(); // one for each change would take longer than the rest of this loop
  for (const { kind, stream, id, start, offset, time = null, messages, base64 } of wire.changes) {
    if (kind === "append") changes.push({ kind, stream, id, start, offset, time, values: messages ?? [], data: base64 ? bytesOf(base64) : noData });
    else if (kind === "deleted") changes.push({ kind, stream });
  }
  return { changes, cursor: wire.cursor, upToDate: wire.upToDate };
}
