import { Appends, type CreatingOptions } from "./appends.js";
import { Producer, type ProducerOptions } from "./batches.js";
import { type Call, Cluster } from "./cluster.js";
import { type CommitOptions, type Write, commit, listOf } from "./commits.js";
import { type ForkOptions, SETTINGS, type StreamSettings, createStream, forkStream, settingsOf } from "./creation.js";
import { OutcomeUnknownError, isRefusal } from "./errors.js";
import { Feed, type FeedOptions } from "./feed.js";
import { type FollowOptions, Follower } from "./follow.js";
import { type HistoryPage, type LastOptions, type LimitOptions, type ReadOptions, readHistory } from "./history.js";
import { randomId } from "./ids.js";
import { type StreamDetails, type StreamInfo, info, infoOf, listPages } from "./info.js";
import type { ClaimedJob } from "./jobs.js";
import { type KeepOptions, type LifetimeOptions, changeLifetime, lifetimeOf } from "./lifetimes.js";
import { type CallOptions, type ClientOptions, known, signalOf } from "./options.js";
import { requireNoContent } from "./outcomes.js";
import { BEGINNING, NOW, type Page, atOf, offsetOf, pathOf } from "./pages.js";
import { Pools } from "./pools.js";
import { type Message, read, readMessages } from "./reads.js";
import { Repetitions } from "./repetitions.js";
import { type Time, sinceOf } from "./times.js";
import { traced, tracedItems } from "./traces.js";
import { JSON_TYPE, encode, encodeAll, kindOf } from "./values.js";
import { type WatchOptions, Watcher } from "./watch.js";
import { type WorkOptions, work } from "./work.js";

export interface CreateOptions extends CallOptions, StreamSettings {}

export interface MessageOptions extends CallOptions {
  /** The copies to wait for; "all" by default. */
  w?: number | "majority" | "all" | "certified";
  /** If these copies do not exist after this time, the call throws an OutcomeUnknownError; 30 s by default. */
  timeoutMs?: number;
  /** With the same key, a call is safe to repeat while the master remembers the key. */
  key?: string;
}

/**
 * The client of one cluster. The writes to one stream run in the order of their calls, also without await.
 *
 * A client has at most 64 open requests each for reads, for writes to streams and for {@link appendMessage}. Further calls wait in order.
 * Followers and workers never wait behind these calls. The client refuses a response of more than 64 MiB.
 */
export class Client {
  /** Shows the pools of workers, and repairs work that is stuck. */
  readonly pools: Pools;
  readonly #cluster: Cluster;
  readonly #appends: Appends;
  #endOfGrace = Infinity;

  constructor(options: ClientOptions = {}) {
    this.#cluster = new Cluster(known("the client", options, "urls", "url", "token", "patienceMs", "fetch", "shareRequests", "onWarning", "openTelemetry"));
    this.#appends = new Appends(this.#cluster);
    this.pools = new Pools(this.#cluster);
  }

  /** The node that gets the next call: the one that has served a call last, unless it has been silent since. */
  get url(): string {
    return this.#cluster.url;
  }

  /** Creates a stream, unless it exists with the same settings. */
  async create(name: string, options: CreateOptions = {}): Promise<void> {
    const creation = settingsOf(name, known("create", options, ...SETTINGS, "signal"));
    await this.#inTurn("create", name, options.signal, (call) => createStream(this.#cluster, name, creation, call));
  }

  /**
   * Creates a stream that begins with what the source has stored, unless that fork exists. Returns the fork's end.
   *
   * The call is safe to repeat. Without `at`, it takes what the source has stored by then, so first wait for your appends and flush your
   * producers.
   */
  async fork(source: string, name: string, options: ForkOptions = {}): Promise<string> {
    const [creation, at] = [settingsOf(name, known("fork", options, "at", "ttlMs", "signal")), atOf(name, options)];
    return this.#inTurn("fork", name, options.signal, (call) => forkStream(this.#cluster, source, name, at, creation, call));
  }

  /**
   * Appends bytes or one JSON value exactly once, and returns an offset at or after its end.
   *
   * A value becomes JSON by these rules. After a TypeError, the client has stored nothing of the call.
   *
   * - A Date, or any object with `toJSON`, becomes what `toJSON` returns. Use that method for your own classes.
   * - A property that is undefined or a function is left out. In an array, undefined becomes null.
   * - A bigint becomes an integer with all its digits.
   * - A number beyond ±(2⁵³ − 1) gets an exponent, so TypeScript reads it as a number again, and Python as a float.
   * - NaN, Infinity, an invalid Date and a symbol are a TypeError.
   * - So are a Map, a Set, an Error, a promise or the like, and a typed array inside a value.
   */
  async append(name: string, value: unknown, options: CreatingOptions = {}): Promise<string> {
    known("append", options, "at", "key", "create", "contentType", "signal");
    const type = options.contentType ?? (options.create as StreamSettings | undefined)?.contentType ?? undefined;
    return this.#traced("append", name, (traceparent) => this.#appends.append(name, encode(name, value, type), options, traceparent));
  }

  /**
   * Like {@link append}, for several JSON values. The stream gets all of them or none.
   *
   * One string, Uint8Array or Map in place of the values is a TypeError.
   */
  async appendAll(name: string, values: Iterable<unknown>, options: Omit<CreatingOptions, "contentType"> = {}): Promise<string> {
    known("appendAll", options, "at", "key", "create", "signal");
    return this.#traced("append_all", name, (traceparent) => this.#appends.append(name, encodeAll(name, values), options, traceparent));
  }

  /**
   * Stores up to 100 writes exactly once, all of them or none. Each stream may have one append.
   * A refusal throws the error of its first failed write, whose `failed` has them all.
   *
   * Returns an offset for each write: the end of its stream, or a reader's new position. After a repetition, a write with `at` returns that
   * `at`, so the result is always safe to use as the next `at`.
   *
   * If a signal ends a commit, that commit can still arrive after a later append.
   */
  async commit(writes: Iterable<Write>, options: CommitOptions = {}): Promise<string[]> {
    known("commit", options, "key", "signal");
    return this.#traced("commit", undefined, (traceparent) => commit(this.#cluster, this.#appends, listOf(writes), options, traceparent));
  }

  /** Returns a producer, which appends many values to one stream with few requests. Close it, or its last values may be lost. */
  producer<T = unknown>(name: string, options: ProducerOptions = {}): Producer<T> {
    return new Producer(this.#appends, name, known("producer", options, "create", "contentType", "intervalMs", "signal"), this.#cluster.warn);
  }

  /**
   * Returns the `last` appends before an offset, or the first ones up to a `limit`, each with its offset.
   *
   * If a cap, a cut or retention has passed `before`, the read throws a GoneError. If that happens during the call, the page ends there.
   */
  read<T = unknown>(name: string, options: LastOptions | LimitOptions): Promise<HistoryPage<T>>;
  /** Returns the appends after an offset up to a `limit`, each with its offset. */
  read<T = unknown>(name: string, offset: string | undefined, options: LimitOptions): Promise<HistoryPage<T>>;
  /** Returns all that the stream has after an offset, however long it is. */
  read<T = unknown>(name: string, options: ReadOptions): Promise<Page<T>>;
  read<T = unknown>(name: string, offset?: string, options?: ReadOptions): Promise<Page<T>>;
  async read<T>(name: string, offset: string | CallOptions = BEGINNING, options: Partial<LastOptions & LimitOptions> = {}): Promise<Page<T>> {
    if (kindOf(offset) === "Object") {
      if ("offset" in (offset as object)) throw new TypeError("read has no option offset; its second argument is the offset");
      [offset, options] = [BEGINNING, { ...options, ...(offset as CallOptions) }];
    }
    const { last, before, limit, since, signal } = known("read", options, "last", "before", "limit", "since", "signal");
    const isWhole = last === undefined && before === undefined && limit === undefined;
    return this.#traced("read", name, () => (isWhole ? read<T>(this.#cluster, name, offset as string, sinceOf(since), signal) : readHistory<T>(this.#cluster, name, offset as string, options)));
  }

  /** Returns a stream's settings and its end. This does not count as a use, so it renews no TTL. */
  async info(name: string, options: CallOptions = {}): Promise<StreamDetails> {
    return this.#traced("info", name, () => info(this.#cluster, name, signalOf("info", options)));
  }

  /** Yields all streams whose names begin with the prefix, sorted by name. */
  async *listStreams(prefix = "", options: CallOptions = {}): AsyncGenerator<StreamInfo, void> {
    if (typeof prefix === "object") throw new TypeError("the first argument of listStreams is the prefix");
    const signal = signalOf("listStreams", options);
    const pages = listPages(this.#cluster, { query: { prefix }, lane: "reads", signal });
    for await (const streams of tracedItems(this.#cluster.tracing, "list_streams", pages)) yield* streams.map(infoOf);
  }

  /**
   * Yields the appends and deletions of all streams under a prefix or several, in the log's order. A prefix is empty, or ends with "/".
   *
   * The feed yields each page with changes, the first page that is up to date, and an empty page whose cursor has moved. It waits through
   * outages, as a follower does. While you handle a page that is not up to date, it already fetches the next one.
   */
  feed<T = unknown>(prefixes: string | Iterable<string>, options: FeedOptions = {}): Feed<T> {
    return new Feed(this.#cluster, prefixes, known("feed", options, "after", "since", "known", "follow", "onError", "signal"));
  }

  /**
   * Yields each stream under a prefix, then "synced", and then each change. The prefix is empty, or ends with "/".
   *
   * A stream that was deleted and created again gives "deleted", and then "stream". The watcher takes one connection, waits through
   * outages, and then yields only what has changed. It reconnects after 30 s of silence. So a proxy must not buffer its response, and your
   * own `fetch` must return a body that is a ReadableStream.
   */
  watch(prefix = "", options: WatchOptions = {}): Watcher {
    return new Watcher(this.#cluster, prefix, known("watch", options, "onError", "signal"));
  }

  /**
   * Replaces a stream's lifetime. Throws an OutcomeUnknownError if the response is lost and the stream has another lifetime.
   * The client never repeats such a request. A browser does so by itself, and can so undo somebody's later change.
   */
  async setLifetime(name: string, options: LifetimeOptions<Time>): Promise<void> {
    const [lifetime, at] = [lifetimeOf(name, known("setLifetime", options, "ttlMs", "expiresAt", "at", "signal")), atOf(name, options)];
    await this.#inTurn("set_lifetime", name, options.signal, (call) => changeLifetime(this.#cluster, name, lifetime, at, call));
  }

  /** Like {@link setLifetime}, but the stream no longer expires. */
  async keep(name: string, options: KeepOptions = {}): Promise<void> {
    const at = atOf(name, known("keep", options, "at", "signal"));
    await this.#inTurn("keep", name, options.signal, (call) => changeLifetime(this.#cluster, name, {}, at, call));
  }

  /** Makes the stream forget everything before an offset. */
  async cut(name: string, offset: string, options: CallOptions = {}): Promise<void> {
    const request = { headers: { "Content-Type": "text/plain" }, body: offset };
    await this.#inTurn("cut", name, signalOf("cut", options), (call) => this.#cluster.send("PUT", `/v1/starts/${pathOf(name)}`, { ...call, ...request }, requireNoContent));
  }

  /**
   * Flushes the stream's producers, ends the stream for good, and returns its last offset. Its data stays readable.
   *
   * If a producer has failed and no call has thrown its error yet, this call throws it and leaves the stream alone. So does {@link delete}.
   * A client keeps the latest 1000 such failures; older ones are only in its warnings.
   */
  async closeStream(name: string, options: CallOptions = {}): Promise<string> {
    const headers = { "Stream-Closed": "true" };
    return this.#atEnd("close_stream", name, signalOf("closeStream", options), (call) => this.#cluster.send("POST", `/v1/stream/${pathOf(name)}`, { ...call, headers }, offsetOf));
  }

  /**
   * Flushes the stream's producers, and deletes the stream if it exists.
   * Throws an OutcomeUnknownError if the response is lost and the stream exists, because it may be a new one.
   * A browser repeats such a request by itself, and can so delete the new one.
   */
  async delete(name: string, options: CallOptions = {}): Promise<void> {
    const path = `/v1/stream/${pathOf(name)}`;
    const provesAbsence = (error: unknown) => isRefusal(error, 404, 410);
    const isAbsent = ({ signal }: Call) => this.#cluster.send("GET", path, { query: { offset: NOW }, lane: "reads", signal }, () => false).catch(provesAbsence);
    await this.#atEnd("delete", name, signalOf("delete", options), async (call) => {
      try {
        await this.#cluster.send("DELETE", path, { ...call, isRepeatable: false }, requireNoContent);
      } catch (error) {
        if (!(error instanceof OutcomeUnknownError ? await isAbsent(call) : provesAbsence(error))) throw error;
      }
    });
  }

  /**
   * Follows a stream or several from their beginning, or from the offsets in an object by name.
   *
   * A stream that cannot be read leaves the follower. The following failures concern all its streams:
   *
   * - If the token function fails, or a new token gets 401, the follower calls `onError`, keeps all its streams, and tries again after
   *   growing pauses.
   * - It does the same if the client's only URL answers 421, or if a proxy answers in place of a node, for example with 404. But if no node
   *   has served the client yet, the loop ends, because the URL is probably wrong.
   * - The loop ends, even with `onError`, if the whole poll gets 403, if a fixed token gets 401, or if the token function throws a
   *   LoggedOutError.
   *
   * The follower waits through any outage, with one exception: if the runtime does not know the authority of a node's certificate,
   * followers and workers end with an error after the patience.
   *
   * A follower takes one connection, and up to 100 streams share one poll. Beyond that, the polls take turns: an idle follower then asks
   * for each 100 streams twice a second, and news can be half a second late. While a poll gets 503, for example because the archive is
   * away, it delays the others by a second or more in each round.
   */
  follow<T = unknown>(streams: string | Iterable<string> | ReadonlyMap<string, string> | Record<string, string>, options: FollowOptions = {}): Follower<T> {
    const all = typeof streams === "string" ? [streams] : Symbol.iterator in streams ? [...streams] : Object.entries(streams);
    return new Follower(this.#cluster, new Map(all.map((one) => (typeof one === "string" ? [one, BEGINNING] : one))), known("follow", options, "onError", "signal"));
  }

  /**
   * Handles the appends of all streams under a prefix, with the reader's other workers, until {@link drain}.
   * If the handler throws, only its stream waits, and the job comes again after a pause.
   *
   * A handler with `yield` gets a TypeError, because a call would not run it. If a handler blocks the event loop beyond the lease, another
   * worker may run the job meanwhile. The worker warns, and lets the handler finish. Raise `leaseMs`, or move the work to a thread.
   *
   * The worker warns, and tries again after growing pauses, in three cases: its token function fails, a proxy answers in place of a node,
   * or its only URL answers 421. If no node has served the client yet, a proxy's answer or a 421 makes `work` throw, because the URL is
   * probably wrong. If the worker gets one of these two answers six times while it tries to store one position, it reports the job as
   * failed.
   */
  async work<T = unknown>(reader: string, prefix: string, handler: (job: ClaimedJob<T>) => unknown, options: WorkOptions = {}): Promise<void> {
    const { leaseMs = 30_000 } = known("work", options, "concurrency", "leaseMs", "limit", "maxAttempts", "pauseMs", "timeLimitMs", "signal");
    return work({ ...options, cluster: this.#cluster, appends: this.#appends, reader, prefix, handler, leaseMs, endOfGrace: () => this.#endOfGrace });
  }

  /**
   * Makes every {@link work} of this client claim no more, and resolve. A handler that ends within the grace period
   * counts as usual. After that it is told to stop.
   */
  drain(graceMs = 25_000): void {
    if (!Number.isFinite(graceMs)) throw new TypeError(`graceMs must be a number, not ${graceMs}`);
    this.#endOfGrace = Math.min(this.#endOfGrace, performance.now() + graceMs);
  }

  /** Appends a message to the log once, and returns its sequence when `w` copies exist. */
  async appendMessage(text: string, options: MessageOptions = {}): Promise<number> {
    const { w = "all", timeoutMs = 30_000, key, signal } = known("appendMessage", options, "w", "timeoutMs", "key", "signal");
    if (Number.isNaN(key)) throw new TypeError("a key must be a string, not NaN"); // JSON would make it null, and a repetition a new message
    const repetitions = new Repetitions(this.#cluster, { message: text, w, timeoutMs, key: key ?? randomId() });
    return this.#traced("append_message", undefined, async (traceparent) => {
      const call: Call = { headers: { "Content-Type": JSON_TYPE, traceparent }, lane: "messages", isWrite: true, timeoutMs: timeoutMs + 20_000 };
      const { status, sequence } = await this.#cluster.limit(undefined, signal, (limited) => repetitions.send({ ...call, signal: limited }));
      if (status === 202) throw new OutcomeUnknownError(`the master has message ${sequence}, but w=${w} was not met within ${timeoutMs} ms`);
      return sequence;
    });
  }

  /**
   * Yields the log's messages from the sequence `start` to the end.
   *
   * The default concern, "linearizable", shows every committed append, and needs the active master. With "majority", any node answers, but
   * it may lag.
   */
  async *readMessages(
    start?: number,
    options: CallOptions & { concern?: "local" | "majority" | "linearizable" } = {},
  ): AsyncGenerator<Message, void> {
    const { concern = "linearizable", signal } = known("readMessages", options, "concern", "signal");
    for await (const page of tracedItems(this.#cluster.tracing, "read_messages", readMessages(this.#cluster, start, concern, signal))) {
      for (const message of page) {
        signal?.throwIfAborted();
        yield message;
      }
    }
  }

  #traced<T>(operation: string, stream: string | undefined, call: (traceparent?: string) => Promise<T>): Promise<T> {
    return traced(this.#cluster.tracing, operation, stream, call);
  }

  #inTurn<T>(operation: string, name: string, signal: AbortSignal | undefined, write: (call: Call) => Promise<T>): Promise<T> {
    return this.#traced(operation, name, () => this.#appends.inTurn(name, signal, write));
  }

  #atEnd<T>(operation: string, name: string, signal: AbortSignal | undefined, write: (call: Call) => Promise<T>): Promise<T> {
    return this.#traced(operation, name, () => this.#appends.atEnd(name, signal, write));
  }
}
