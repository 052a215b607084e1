// Sends a request to the nodes: which failure is repeated, at which node, and after which pause.
import { NO_STORE, endsPrerendering } from "./caches.js";
import { LoggedOutError, OutcomeUnknownError, ReplogError, TokenError, UnavailableError, isOfNode, isRefusal, named, textOf } from "./errors.js";
import { EVENTS_TYPE } from "./events.js";
import { CLUSTER_HEADER, Membership } from "./membership.js";
import { type ClientOptions, tokenOf, urlsOf, warnOf } from "./options.js";
import { Outages } from "./outages.js";
import { type Answer, type Failure, absence, forStream, outcomeOf } from "./outcomes.js";
import { type Outage, Queue } from "./queue.js";
import { Resends, type Write } from "./resends.js";
import { type Seat, type SharedRequest, Sharing } from "./sharing.js";
import { Silence, chunksOf } from "./silence.js";
import { Tokens } from "./tokens.js";
import { type Bytes, JSON_TYPE } from "./values.js";
import { onAbort, sleep, stopwatch, until } from "./waits.js";
import { isWorkerd } from "./workerd.js";
import { type Result, answerOf, bodyOf, resultsOf } from "./writes.js";

/** A request, and the rules for repeating it. */
export interface Call {
  query?: Record<string, string | number | undefined>;
  headers?: Record<string, string | undefined>;
  body?: string | Bytes;
  /** The same request as a write of POST /v1/writes, if it may share a request with other calls. */
  asShared?: string;
  /** The stream that an error names. */
  stream?: string;
  /** Each lane has its own bound on open requests, because its kind may stall alone. Followers and workers have none, and never wait. */
  lane?: "reads" | "writes" | "messages";
  /** The queue of the stream's writes, and the outage that the call has seen there. Only the call's first request inherits that outage. */
  turn?: { queue: Queue; outage: Outage | undefined };
  isWrite?: boolean;
  /** With false, no attempt follows one that may have succeeded. */
  isRepeatable?: boolean;
  /** An earlier request of the same call may have succeeded. */
  isInDoubt?: boolean;
  /**
   * The requests of a write share the time since the first such attempt began. A node remembers the write only for a while.
   * `mayBeResent` says that the runtime may have sent the last attempt twice.
   */
  doubt?: { elapsedMs?: () => number; mayBeResent?: boolean };
  /** Returns the body for the attempt after a failure. */
  bodyAfter?: (error: ReplogError) => string;
  /** Returns what differs in an attempt that follows one that may have succeeded, from the age of that one. Such an attempt goes alone. */
  inDoubt?: (ageMs: number) => Pick<Call, "headers" | "body">;
  /** The client drops a longer body, and sets `isTooLong`. */
  mostBytes?: number;
  /** The longest silence. */
  timeoutMs?: number;
  /** With this longest silence, an event stream arrives as `chunks`. The caller must abort `signal` to end the connection. */
  eventSilenceMs?: number;
  /** Infinity also repeats the request after 500. */
  patienceMs?: number;
  waitsForFirstNode?: boolean;
  /** Other requests wait, so a 503 ends the call after a second. */
  takesTurns?: boolean;
  /** Ends the repetitions, but not the attempt in progress. */
  givesUp?: () => boolean;
  /** Learns of a failure of the token function or of a proxy, or of a 421, which would otherwise end the call. The call goes on after a pause. */
  onMishap?: (error: ReplogError) => void | Promise<void>;
  signal?: AbortSignal;
}

/** What one attempt needs. */
interface Attempt<T> extends Call {
  method: string;
  path: string;
  /** Throws if the response is not a node's, or not whole. */
  parse: (answer: Answer) => T;
}

/** One call on its way. */
interface Request<T> extends Attempt<T> {
  patienceMs: number;
  /** When the patience has begun. */
  began: number;
  mishaps: number;
}

/** What has become of one request. */
interface Sent<T> {
  result: { value: T } | Failure;
  /** How the runtime has sent it, if it is a write. */
  write?: Write;
}

/** Is undefined if nothing is stored, and each write must go alone. */
type SharedResponse = Sent<Result[]> | undefined;

/** Longer than a node waits for a majority or its archive. */
const TIMEOUT_MS = 50_000;
/** Cloudflare stops the work in `waitUntil` after 30 s, without an error. */
const WORKERD_WRITE_MS = 25_000;
const REQUESTS_IN_A_LANE = 64;
const SLOW_MS = 1000;
const LONGEST_PAUSE_AFTER_MISHAP_MS = 10_000;

/** A node that serves a call comes first for the next ones, and a silent node comes last. */
export class Cluster {
  readonly warn: (text: string, cause?: unknown) => void;
  readonly tokens: Tokens;
  readonly patienceMs: number;
  /** In the order in which the next call tries them. */
  #urls: string[];
  readonly #fetch: NonNullable<ClientOptions["fetch"]>;
  readonly #lanes = { reads: new Queue(REQUESTS_IN_A_LANE), writes: new Queue(REQUESTS_IN_A_LANE), messages: new Queue(REQUESTS_IN_A_LANE) };
  readonly #resends = new Resends();
  readonly #outages = new Outages((text) => this.warn(text));
  readonly #membership = new Membership();
  readonly #sharing: Sharing<SharedResponse> | undefined;
  readonly #limitsWrites: boolean;
  #hasReachedNode = false;
  #hasBeenServed = false;

  constructor(options: ClientOptions) {
    this.warn = warnOf(options);
    this.#urls = urlsOf(options);
    this.tokens = new Tokens(tokenOf(options));
    this.patienceMs = options.patienceMs ?? 120_000;
    this.#limitsWrites = isWorkerd && options.patienceMs === undefined;
    const { shareRequests = !options.fetch } = options;
    if (typeof shareRequests !== "boolean") throw new TypeError(`shareRequests must be true or false, not ${textOf(shareRequests)}`);
    this.#sharing = shareRequests ? new Sharing() : undefined;
    const { fetch: send = (url, init) => fetch(url, init) } = options;
    this.#fetch = (url, init) => send(url, init); // a browser's fetch refuses to be called as a method
  }

  get url(): string {
    return this.#urls[0] ?? "";
  }

  /** Runs a whole write. On workerd, its signal also aborts before the runtime would stop it. */
  limit<T>(stream: string | undefined, signal: AbortSignal | undefined, write: (signal: AbortSignal | undefined) => Promise<T>): Promise<T> {
    if (!this.#limitsWrites) return write(signal);
    const end = new AbortController();
    const text = named(stream, `the write has taken ${WORKERD_WRITE_MS / 1000} s, its limit on Cloudflare Workers without the option patienceMs`);
    const timer = setTimeout(() => end.abort(new UnavailableError(text, undefined, stream)), WORKERD_WRITE_MS);
    const forget = onAbort(signal, () => end.abort(signal?.reason));
    return write(end.signal).finally(() => (clearTimeout(timer), forget()));
  }

  /** Returns what `parse` makes of the first response with a status of 2xx. */
  async send<T>(method: string, path: string, call: Call, parse: (answer: Answer) => T): Promise<T> {
    const request = { ...call, method, path, parse, patienceMs: call.patienceMs ?? this.patienceMs, began: Infinity, mishaps: 0 };
    try {
      inherit(request, call.turn?.outage);
      if (call.turn) call.turn.outage = undefined;
      return await this.#repeat(request);
    } catch (cause) {
      if (!request.isInDoubt) throw cause;
      const isOwn = cause instanceof ReplogError && cause.stream === call.stream;
      const text = isOwn ? cause.message : named(call.stream, textOf(cause));
      throw new OutcomeUnknownError(`the outcome is unknown: ${text}`, isOwn ? cause.problem : undefined, call.stream, { cause });
    }
  }

  async #repeat<T>(request: Request<T>): Promise<T> {
    const urls = this.#urls;
    const ready = urls.map(() => 0); // when each node's Retry-After ends
    const untrustedSince = urls.map(() => Infinity);
    let [node, failures, hasRenewed] = [0, 0, false];
    let cause: ReplogError | undefined;
    for (;;) {
      const [url = "", token] = [urls[node], await this.#token(request)];
      const result = await this.#attemptInLane(url, request, token);
      if (!result) continue;
      if ("value" in result) {
        if (url !== this.url) this.#putFirst(url);
        [this.#hasReachedNode, this.#hasBeenServed] = [true, true];
        this.#outages.end();
        return result.value;
      }
      if (result.isBarred) throw result.error;
      hasRenewed = result.error.status === 401 && !hasRenewed && this.tokens.forget(token);
      if (hasRenewed) continue;
      const now = performance.now();
      const began = (request.began = Math.min(request.began, now));
      request.body = request.bodyAfter?.(result.error) ?? request.body;
      this.#hasReachedNode ||= result.wasSent;
      if (result.wasSent || result.isUntrusted || !cause?.status) cause = result.error; // a refusal says more than another node's absence
      // A runtime reads its authorities once, so only a restart helps. Even a follower or a worker ends.
      const since = (untrustedSince[node] = result.isUntrusted ? Math.min(untrustedSince[node] ?? now, now) : Infinity);
      if (request.patienceMs === Infinity && now - since >= Math.max(this.patienceMs, 1000)) throw result.error;
      ready[node] = now + (result.retryAfterMs ?? 0);
      node = nextNode(node, ready, now);
      const resume = Math.max(ready[node] ?? 0, now + Math.min(10 * 2 ** failures++, 500));
      const isTransient = this.#isTransient(result, request, failures);
      if (!isTransient && this.#isMishap(result) && (await outlast(request, result.error))) continue;
      if (!isTransient || Math.max(now - began, request.doubt?.elapsedMs?.() ?? 0) + resume - now >= request.patienceMs) {
        if (result.error instanceof UnavailableError) this.#putLast(url); // a call without patience would never get past this node
        throw cause;
      }
      if (now - began >= 1000) this.#outages.note(result.error, now);
      if (now - began >= 1000 && request.takesTurns && cause.status === 503) throw cause;
      if (!(await pause(request, resume))) throw cause;
    }
  }

  #putFirst(url: string): void {
    this.#urls = [...this.#urls].sort((one, other) => Number(other === url) - Number(one === url));
  }

  #putLast(url: string): void {
    this.#urls = [...this.#urls].sort((one, other) => Number(one === url) - Number(other === url));
  }

  #isTransient({ error, wasSent, isUnknown }: Failure, call: Call, failures: number): boolean {
    if (!wasSent) return this.#hasReachedNode || call.waitsForFirstNode === true || failures < this.#urls.length; // a wrong URL fails at once
    if (isUnknown && call.isRepeatable === false) return false;
    if (error.problem?.afterGap !== undefined) return false; // the archive has lost these entries
    if (error.status === 421) return this.#urls.length > 1;
    return error instanceof UnavailableError || (error.status === 500 && call.patienceMs === Infinity);
  }

  /** The next token may be valid, and a URL that has once led to the master may do so again. A 403 is somebody's decision. */
  #isMishap({ error, isForeign }: Failure): boolean {
    if (error.status === 401) return this.tokens.isRenewable;
    return (isForeign === true || error.status === 421) && this.#hasBeenServed && error.status !== 403;
  }

  async #token(request: Request<unknown>): Promise<string | undefined> {
    for (;;) {
      try {
        return await this.tokens.get(request.signal);
      } catch (cause) {
        if (request.signal?.aborted || cause instanceof LoggedOutError || !this.tokens.isRenewable) throw cause;
        const error = new TokenError(named(request.stream, `no token: ${textOf(cause)}`), undefined, request.stream, { cause });
        // another client's NotFoundError, for example, says nothing about this call
        if (!(await outlast(request, error))) throw cause instanceof ReplogError || request.onMishap ? error : cause;
      }
    }
  }

  /** Returns nothing if a shared request has stored nothing, and the attempt must go alone. */
  async #attemptInLane<T>(url: string, request: Request<T>, token: string | undefined): Promise<{ value: T } | Failure | undefined> {
    const { signal } = request;
    const inDoubt = request.isInDoubt ? request.inDoubt : undefined;
    const asShared = inDoubt ? undefined : request.asShared;
    const lane = request.lane && this.#lanes[request.lane];
    const place: Seat<SharedResponse> | undefined = await (asShared && this.#sharing?.isOpen(url) ? this.#sharing.enter(url, token, lane, asShared, signal) : lane?.enter(signal));
    try {
      inherit(request, place?.outage);
      // a token or a lane may have taken the time
      if ((request.doubt?.elapsedMs?.() ?? -Infinity) >= request.patienceMs) throw new UnavailableError(named(request.stream, "the patience has ended"), undefined, request.stream);
      if (inDoubt) Object.assign(request, inDoubt(Math.ceil(request.doubt?.elapsedMs?.() ?? 0)));
      const elapsedMs = stopwatch(request.isWrite === true);
      const sent = await (asShared && place?.shared ? this.#attemptShared(url, request, token, place.shared, asShared) : this.#attempt(url, request, token));
      if (!sent) return undefined;
      const { result, write } = sent;
      if (write && request.isWrite) {
        if (request.doubt) request.doubt.mayBeResent = this.#resends.mayResend(write);
        if ("error" in result) request.isInDoubt ||= this.#resends.mayHideAttempt(write, result);
      }
      if (write) this.#resends.note(url, !("error" in result && result.error instanceof UnavailableError));
      if ("error" in result) {
        request.isInDoubt ||= request.isWrite && result.isUnknown;
        if (request.isInDoubt && request.doubt) request.doubt.elapsedMs ??= elapsedMs;
        request.signal?.throwIfAborted();
      }
      for (const queue of [lane, request.turn?.queue]) {
        if ("error" in result && result.error instanceof UnavailableError) queue?.noteFailure(result.error.message, elapsedMs() >= SLOW_MS);
        else queue?.noteAnswer();
      }
      return result;
    } finally {
      place?.leave();
    }
  }

  /** A signal ends only this attempt's wait. The request goes on for the others. */
  async #attemptShared<T>(url: string, request: Request<T>, token: string | undefined, shared: SharedRequest<SharedResponse>, text: string): Promise<Sent<T> | undefined> {
    const { stream, signal } = request;
    signal?.throwIfAborted();
    const { index, response } = shared.join(text, (writes, end) => this.#sendShared(url, token, writes, end));
    let sent: SharedResponse;
    try {
      sent = await (signal ? until(response, signal) : response);
    } catch (error) {
      if (!signal?.aborted) throw error;
      if (request.lane) this.#putLast(url);
      return { result: absence(url, new Error("the call has ended"), stream) };
    }
    if (sent && "value" in sent.result) return { result: outcomeOf(url, answerOf(sent.result.value[index] as Result), request.parse, stream), write: sent.write };
    // Unless a node has answered, the route may be the cause: a proxy may have no server for it, or no CORS headers.
    if (!sent || !isOfNode((sent.result as Failure).error.problem)) request.asShared = undefined;
    return sent && { result: forStream(sent.result as Failure, stream), write: sent.write };
  }

  async #sendShared(url: string, token: string | undefined, writes: string[], signal: AbortSignal): Promise<SharedResponse> {
    const call = { method: "POST", path: "/v1/writes", headers: { "Content-Type": JSON_TYPE }, body: bodyOf(writes), isWrite: true, signal };
    const sent = await this.#attempt(url, { ...call, parse: (answer) => resultsOf(answer, writes.length).results }, token).catch((error: unknown) => {
      if (!endsPrerendering(error)) throw error; // that error concerns only the call that has sent the request
    });
    if (!sent) return undefined;
    if ("value" in sent.result) return sent;
    const { error, isUnknown, isBarred } = sent.result;
    if (error instanceof UnavailableError || isBarred || isRefusal(error, 401, 500)) return sent;
    // A proxy or a signed token does not allow the route. A proxy may also answer with a page and 200.
    this.#sharing?.suspend(url);
    return isUnknown ? { ...sent, result: absence(url, new Error(error.message)) } : undefined;
  }

  async #attempt<T>(url: string, request: Attempt<T>, token: string | undefined): Promise<Sent<T>> {
    const headers = new Headers(defined({ ...request.headers, [CLUSTER_HEADER]: this.#membership.nameFor(url), Authorization: token && `Bearer ${token}` }));
    const init: RequestInit = { method: request.method, headers, body: request.body, redirect: "manual", ...NO_STORE };
    if (!request.isWrite) return { result: await this.#exchange(url, request, init) };
    const write = this.#resends.prepare(url, init, request.isRepeatable !== false);
    return { result: await this.#exchange(url, request, write.init), write };
  }

  async #exchange<T>(url: string, request: Attempt<T>, init: RequestInit): Promise<{ value: T } | Failure> {
    const { path, stream, signal, eventSilenceMs } = request;
    const query = new URLSearchParams(defined(request.query ?? {})).toString();
    signal?.throwIfAborted();
    const attempt = new AbortController();
    const forget = onAbort(signal, () => attempt.abort());
    const silence = new Silence(request.timeoutMs ?? TIMEOUT_MS, request.body?.length ?? 0, () => attempt.abort(new Error("timeout")));
    let answer: Answer;
    let chunks: Answer["chunks"];
    try {
      const response = await this.#fetch(url + path + (query && `?${query}`), { ...init, signal: attempt.signal });
      const { status, headers } = response;
      if (eventSilenceMs && status === 200 && headers.get("Content-Type")?.startsWith(EVENTS_TYPE)) {
        chunks = chunksOf(response, eventSilenceMs, attempt, () => void (signal?.aborted || this.#putLast(url)));
      }
      const body = chunks ? new Uint8Array() : await silence.bodyOf(response, request.mostBytes);
      answer = { status, headers, body: body ?? new Uint8Array(), isTooLong: !body, isHead: request.method === "HEAD", chunks };
    } catch (error) {
      if (endsPrerendering(error)) throw error;
      const failure = absence(url, error, stream);
      if (!failure.isBarred && (request.lane || !signal?.aborted)) this.#putLast(url); // a healthy node lets followers and workers wait too
      return failure;
    } finally {
      silence.end();
      if (!chunks) forget();
    }
    this.#membership.note(url, answer.headers.get(CLUSTER_HEADER));
    return outcomeOf(url, answer, request.parse, stream);
  }
}

/** The failures ahead of a call count against its patience. It still gets one attempt, unless that would hold up the others. */
function inherit(request: Request<unknown>, outage: Outage | undefined): void {
  if (!outage) return;
  request.began = Math.min(request.began, outage.first);
  if (outage.isSlow && performance.now() - request.began >= request.patienceMs) {
    throw new UnavailableError(named(request.stream, `the patience has ended behind a call that has failed: ${outage.cause}`), undefined, request.stream);
  }
}

/** Reports a mishap and pauses. Returns whether the call goes on. */
async function outlast(request: Request<unknown>, error: ReplogError): Promise<boolean> {
  if (!request.onMishap) return false;
  await request.onMishap(error);
  return pause(request, performance.now() + Math.min(250 * 2 ** request.mishaps++, LONGEST_PAUSE_AFTER_MISHAP_MS));
}

/** Returns whether the call goes on. */
async function pause({ givesUp, signal }: Call, end: number): Promise<boolean> {
  while (performance.now() < end && !givesUp?.()) await sleep(Math.min(end - performance.now(), 500), signal);
  return !givesUp?.();
}

function defined(members: Record<string, string | number | undefined>): [string, string][] {
  return Object.entries(members).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)] as [string, string]]));
}

/** Returns the next node in turn among those that are ready first. */
function nextNode(node: number, ready: number[], now: number): number {
  const start = (other: number) => Math.max(now, ready[other] ?? 0);
  return ready.map((_, step) => (node + 1 + step) % ready.length).reduce((best, other) => (start(other) < start(best) ? other : best));
}
