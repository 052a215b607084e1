import { Appends, type CreatingOptions } from "./appends.js";
import { Producer, type ProducerOptions } from "./batches.js";
import { type Call, Cluster } from "./cluster.js";
import { type Write, commit, listOf } from "./commits.js";
import { type ForkOptions, SETTINGS, type StreamSettings, createStream, forkStream, settingsOf } from "./creation.js";
import { OutcomeUnknownError, isRefusal } from "./errors.js";
import { type FollowOptions, Follower } from "./follow.js";
import { type HistoryPage, type LastOptions, type LimitOptions, readHistory } from "./history.js";
import { randomId } from "./ids.js";
import { type StreamDetails, type StreamInfo, type WireInfo, info, infoOf } from "./info.js";
import type { ClaimedJob } from "./jobs.js";
import { type KeepOptions, type LifetimeOptions, changeLifetime, lifetimeOf } from "./lifetimes.js";
import { type CallOptions, type ClientOptions, known, signalOf } from "./options.js";
import { type Answer, documentOf, requireNoContent } from "./outcomes.js";
import { BEGINNING, NOW, type Page, atOf, offsetOf, pathOf } from "./pages.js";
import { Pools } from "./pools.js";
import { type Message, read, readMessages } from "./reads.js";
import { Repetitions } from "./repetitions.js";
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

/** The client of one cluster. The writes to one stream run in the order of their calls, also without await. */
export class Client {
  /** Shows the pools of workers, and repairs work that is stuck. */
  readonly pools: Pools;
  readonly #cluster: Cluster;
  readonly #appends: Appends;
  #endOfGrace = Infinity;

  constructor(options: ClientOptions = {}) {
    this.#cluster = new Cluster(known("the client", options, "urls", "url", "token", "patienceMs", "fetch", "shareRequests", "onWarning"));
    this.#appends = new Appends(this.#cluster);
    this.pools = new Pools(this.#cluster);
  }

  /** The node that gets the next call: the one that has served a call last, unless it has been silent since. */
  get url(): string {
    return this.#cluster.url;
  }

  /** Creates a stream, unless it exists with the same settings. */
  async create(name: string, options: CreateOptions = {}): Promise<void> {
    const { contentType, ttlMs, maxAppends, maxBytes, maxAgeMs, signal } = known("create", options, ...SETTINGS, "signal");
    await this.#appends.inTurn(name, signal, (call) => createStream(this.#cluster, name, { contentType, ttlMs, maxAppends, maxBytes, maxAgeMs }, call));
  }

  /** Creates a stream that begins with what the source has stored, unless that fork exists. Returns the fork's end. */
  async fork(source: string, name: string, options: ForkOptions = {}): Promise<string> {
    const { ttlMs, signal } = known("fork", options, "at", "ttlMs", "signal");
    const at = atOf(name, options);
    return this.#appends.inTurn(name, signal, (call) => forkStream(this.#cluster, source, name, { at, ttlMs }, call));
  }

  /** Appends bytes or one JSON value exactly once, and returns an offset at or after its end. */
  async append(name: string, value: unknown, options: CreatingOptions = {}): Promise<string> {
    known("append", options, "at", "key", "create", "contentType", "signal");
    return this.#appends.append(name, encode(name, value, options.contentType ?? settingsOf(name, options.create)?.contentType), options);
  }

  /** Like {@link append}, for several JSON values. The stream gets all of them or none. */
  async appendAll(name: string, values: Iterable<unknown>, options: Omit<CreatingOptions, "contentType"> = {}): Promise<string> {
    return this.#appends.append(name, encodeAll(name, values), known("appendAll", options, "at", "key", "create", "signal"));
  }

  /**
   * Stores up to 100 writes exactly once, all of them or none. Each stream may have one append. Returns the end of each write's stream;
   * a position has none, and no write has one if the master recognizes the commit as a repetition.
   * A refusal throws the error of its first failed write, whose `failed` has them all.
   */
  async commit(writes: Iterable<Write>, options: CallOptions = {}): Promise<(string | undefined)[]> {
    const signal = signalOf("commit", options);
    return (await commit(this.#cluster, this.#appends, listOf(writes), signal)).offsets;
  }

  /** Returns a producer, which appends many values to one stream with few requests. Close it, or its last values may be lost. */
  producer<T = unknown>(name: string, options: ProducerOptions = {}): Producer<T> {
    return new Producer(this.#appends, name, known("producer", options, "create", "contentType", "intervalMs", "signal"), this.#cluster.warn);
  }

  /** Returns the `last` appends before an offset, or the first ones up to a `limit`, each with its offset. */
  read<T = unknown>(name: string, options: LastOptions | LimitOptions): Promise<HistoryPage<T>>;
  /** Returns the appends after an offset up to a `limit`, each with its offset. */
  read<T = unknown>(name: string, offset: string | undefined, options: LimitOptions): Promise<HistoryPage<T>>;
  /** Returns all that the stream has after an offset, however long it is. */
  read<T = unknown>(name: string, options: CallOptions): Promise<Page<T>>;
  read<T = unknown>(name: string, offset?: string, options?: CallOptions): Promise<Page<T>>;
  async read<T>(name: string, offset: string | CallOptions = BEGINNING, options: Partial<LastOptions & LimitOptions> = {}): Promise<Page<T>> {
    if (kindOf(offset) === "Object") {
      if ("offset" in (offset as object)) throw new TypeError("read has no option offset; its second argument is the offset");
      [offset, options] = [BEGINNING, { ...options, ...(offset as CallOptions) }];
    }
    const { last, before, limit, signal } = known("read", options, "last", "before", "limit", "signal");
    if (last === undefined && before === undefined && limit === undefined) return read<T>(this.#cluster, name, offset as string, signal);
    return readHistory<T>(this.#cluster, name, offset as string, options);
  }

  /** Returns a stream's settings and its end. This does not count as a use, so it renews no TTL. */
  async info(name: string, options: CallOptions = {}): Promise<StreamDetails> {
    return info(this.#cluster, name, signalOf("info", options));
  }

  /** Yields all streams whose names begin with the prefix, sorted by name. */
  async *listStreams(prefix = "", options: CallOptions = {}): AsyncGenerator<StreamInfo, void> {
    if (typeof prefix === "object") throw new TypeError("the first argument of listStreams is the prefix");
    const signal = signalOf("listStreams", options);
    const parse = (answer: Answer) => documentOf<{ streams: WireInfo[]; next: string | null }>(answer, "streams");
    let after: string | undefined;
    do {
      const { streams, next } = await this.#cluster.send("GET", "/v1/streams", { query: { prefix, after }, lane: "reads", signal }, parse);
      yield* streams.map(infoOf);
      after = next ?? undefined;
    } while (after !== undefined);
  }

  /** Yields each stream under a prefix, then "synced", and then each change. The prefix is empty, or ends with "/". */
  watch(prefix = "", options: WatchOptions = {}): Watcher {
    return new Watcher(this.#cluster, prefix, known("watch", options, "onError", "signal"));
  }

  /**
   * Replaces a stream's lifetime. Throws an OutcomeUnknownError if the response is lost and the stream has another lifetime.
   * A browser repeats such a request by itself, and can so undo somebody's later change.
   */
  async setLifetime(name: string, options: LifetimeOptions): Promise<void> {
    const [lifetime, at] = [lifetimeOf(name, known("setLifetime", options, "ttlMs", "expiresAt", "at", "signal")), atOf(name, options)];
    await this.#appends.inTurn(name, options.signal, (call) => changeLifetime(this.#cluster, name, lifetime, at, call));
  }

  /** Like {@link setLifetime}, but the stream no longer expires. */
  async keep(name: string, options: KeepOptions = {}): Promise<void> {
    const at = atOf(name, known("keep", options, "at", "signal"));
    await this.#appends.inTurn(name, options.signal, (call) => changeLifetime(this.#cluster, name, {}, at, call));
  }

  /** Makes the stream forget everything before an offset. */
  async cut(name: string, offset: string, options: CallOptions = {}): Promise<void> {
    const request = { headers: { "Content-Type": "text/plain" }, body: offset };
    await this.#appends.inTurn(name, signalOf("cut", options), (call) => this.#cluster.send("PUT", `/v1/starts/${pathOf(name)}`, { ...call, ...request }, requireNoContent));
  }

  /** Flushes the stream's producers, ends the stream for good, and returns its last offset. Its data stays readable. */
  async closeStream(name: string, options: CallOptions = {}): Promise<string> {
    const headers = { "Stream-Closed": "true" };
    return this.#appends.atEnd(name, signalOf("closeStream", options), (call) => this.#cluster.send("POST", `/v1/stream/${pathOf(name)}`, { ...call, headers }, offsetOf));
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
    await this.#appends.atEnd(name, signalOf("delete", options), async (call) => {
      try {
        await this.#cluster.send("DELETE", path, { ...call, isRepeatable: false }, requireNoContent);
      } catch (error) {
        if (!(error instanceof OutcomeUnknownError ? await isAbsent(call) : provesAbsence(error))) throw error;
      }
    });
  }

  /** Follows a stream or several from their beginning, or from the offsets in an object by name. */
  follow<T = unknown>(streams: string | Iterable<string> | ReadonlyMap<string, string> | Record<string, string>, options: FollowOptions = {}): Follower<T> {
    const all = typeof streams === "string" ? [streams] : Symbol.iterator in streams ? [...streams] : Object.entries(streams);
    return new Follower(this.#cluster, new Map(all.map((one) => (typeof one === "string" ? [one, BEGINNING] : one))), known("follow", options, "onError", "signal"));
  }

  /**
   * Handles the appends of all streams under a prefix, with the reader's other workers, until {@link drain}.
   * If the handler throws, only its stream waits, and the job comes again after a pause.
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
    const call: Call = { headers: { "Content-Type": JSON_TYPE }, lane: "messages", isWrite: true, timeoutMs: timeoutMs + 20_000 };
    const repetitions = new Repetitions(this.#cluster, { message: text, w, timeoutMs, key: key ?? randomId() });
    const { status, sequence } = await this.#cluster.limit(undefined, signal, (limited) => repetitions.send({ ...call, signal: limited }));
    if (status === 202) throw new OutcomeUnknownError(`the master has message ${sequence}, but w=${w} was not met within ${timeoutMs} ms`);
    return sequence;
  }

  /** Yields the log's messages from the sequence `start` to the end. */
  async *readMessages(
    start?: number,
    options: CallOptions & { concern?: "local" | "majority" | "linearizable" } = {},
  ): AsyncGenerator<Message, void> {
    const { concern = "linearizable", signal } = known("readMessages", options, "concern", "signal");
    for await (const page of readMessages(this.#cluster, start, concern, signal)) {
      for (const message of page) {
        signal?.throwIfAborted();
        yield message;
      }
    }
  }
}
