// Sends a request to the nodes: which failure is repeated, at which node, and after which pause.
import { NO_STORE, endsPrerendering } from "./caches.js";
import { dispatch, globalDispatcher } from "./dispatch.js";
import { LoggedOutError, OutcomeUnknownError, ReplogError, TokenError, UnavailableError, isOfNode, isRefusal, named, textOf } from "./errors.js";
import { type Exchange, LONGEST_RESPONSE } from "./exchange.js";
import { fetchAnswer } from "./fetching.js";
import { CLUSTER_HEADER, Membership } from "./membership.js";
import { type ClientOptions, tokenOf, urlsOf, warnOf } from "./options.js";
import { Outages } from "./outages.js";
import { type Answer, type Failure, absence, forStream, outcomeOf, tooLong } from "./outcomes.js";
import { type Outage, Queue } from "./queue.js";
import { Resends, type Write } from "./resends.js";
import { type Seat, type SharedRequest, Sharing } from "./sharing.js";
import { Tokens } from "./tokens.js";
import { Tracing } from "./traces.js";
import { type Bytes, JSON_TYPE } from "./values.js";
import { onAbort, sleep, stopwatch, until } from "./waits.js";
import { isWorkerd } from "./workerd.js";
import { type Result, answerOf, bodyOf, resultsOf } from "./writes.js";

/** A request, and the rules for repeating it. */
export interface Call {
  query?: Record<string, string | number | string[] | undefined>;
  headers?: Record<string, string | undefined>;
  body?: string | Bytes;
  /** The same request as a write of POST /v1/writes, if it may share a request with other calls. */
  asShared?: string;
  /** Of the call's span. Only the requests that append send it. */
  traceparent?: string;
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
  /** The client drops a longer body, and sets `isTooLong`. Without this limit, a body beyond 64 MiB is an error. */
  mostBytes?: number;
  /** The longest silence. */
  timeoutMs?: number;
  /** With this longest silence, an event stream arrives as `chunks`. The caller must abort `signal` to end the connection. */
  eventSilenceMs?: number;
  /** Infinity also repeats the request after 500. */
  patienceMs?: number;
  waitsForFirstNode?: boolean;
  /** Only an older node answers 404, so the call first tries each other URL. */
  isNewRoute?: boolean;
  /** Other requests wait, so a 503 ends the call after a second. */
  takesTurns?: boolean;
  /** Ends the repetitions, but not the attempt in progress. */
  givesUp?: () => boolean;
  /** Learns of a failure of the token function or of a proxy, or of a 421, which would otherwise end the call. The call goes on after a pause. */
  onMishap?: (error: ReplogError) => void | Promise<void>;
  signal?: AbortSignal;
}

/** What one attempt needs. */
interface Attempt<T> extends Pick<Call, "headers" | "body"> {
  method: string;
  path: string;
  call: Call;
  /** Throws if the response is not a node's, or not whole. */
  parse: (answer: Answer) => T;
}

/** One call on its way. It has its own copy of the members that change between attempts. */
interface Request<T> extends Attempt<T>, Pick<Call, "asShared"> {
  isInDoubt: boolean;
  patienceMs: number;
  /** When the patience has begun. */
  began: number;
  mishaps: number;
}

/** A call's way through the nodes, from its first failure on. */
interface Route {
  urls: string[];
  /** The index of the next URL. */
  node: number;
  /** When each node's Retry-After ends. */
  ready: number[];
  untrustedSince: number[];
  failures: number;
  hasRenewed: boolean;
  /** The error with which the call would end. */
  cause?: ReplogError;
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
  readonly tracing: Tracing | undefined;
  /** In the order in which the next call tries them. */
  #urls: string[];
  readonly #fetch: ClientOptions["fetch"];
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
    this.#fetch = options.fetch;
    this.tracing = options.openTelemetry === undefined ? undefined : new Tracing(options.openTelemetry);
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

  /** Returns what `parse` makes of the first response with a status of 2xx. Every call's requests pass here. */
  async send<T>(method: string, path: string, call: Call, parse: (answer: Answer) => T): Promise<T> {
    const { headers, body, asShared, isInDoubt = false, patienceMs = this.patienceMs, stream, turn } = call;
    const request: Request<T> = { method, path, call, parse, headers, body, asShared, isInDoubt, patienceMs, began: Infinity, mishaps: 0 };
    try {
      inherit(request, turn?.outage);
      if (turn) turn.outage = undefined;
      for (let route: Route | undefined; ; ) {
        const urls = route?.urls ?? this.#urls;
        const url = urls[route?.node ?? 0] ?? "";
        let token = this.tokens.known;
        if (token === null) token = await this.#token(request);
        const result = await this.#attemptInLane(url, request, token);
        if (!result) continue;
        if ("error" in result) {
          route ??= { urls, node: 0, ready: urls.map(() => 0), untrustedSince: urls.map(() => Infinity), failures: 0, hasRenewed: false };
          await this.#recover(request, route, result, url, token);
          continue;
        }
        if (url !== this.url) this.#putFirst(url);
        this.#hasReachedNode = this.#hasBeenServed = true;
        this.#outages.end();
        return result.value;
      }
    } catch (cause) {
      if (!request.isInDoubt) throw cause;
      const isOwn = cause instanceof ReplogError && cause.stream === stream;
      const text = isOwn ? cause.message : named(stream, textOf(cause));
      throw new OutcomeUnknownError(`the outcome is unknown: ${text}`, isOwn ? cause.problem : undefined, stream, { cause });
    }
  }

  /** Chooses the next node after a failed attempt, and pauses. Throws if the call must end. */
  async #recover(request: Request<unknown>, route: Route, failure: Failure, url: string, token: string | undefined): Promise<void> {
    const [{ call }, { error }, { ready, untrustedSince, node }] = [request, failure, route];
    if (failure.isBarred) throw error;
    route.hasRenewed = error.status === 401 && !route.hasRenewed && this.tokens.forget(token);
    if (route.hasRenewed) return;
    const now = performance.now();
    const began = (request.began = Math.min(request.began, now));
    request.body = call.bodyAfter?.(error) ?? request.body;
    this.#hasReachedNode ||= failure.wasSent;
    // a refusal says more than another node's absence
    const cause = (route.cause = failure.wasSent || failure.isUntrusted || !route.cause?.status ? error : route.cause);
    // A runtime reads its authorities once, so only a restart helps. Even a follower or a worker ends.
    const since = (untrustedSince[node] = failure.isUntrusted ? Math.min(untrustedSince[node] ?? now, now) : Infinity);
    if (request.patienceMs === Infinity && now - since >= Math.max(this.patienceMs, 1000)) throw error;
    ready[node] = now + (failure.retryAfterMs ?? 0);
    route.node = nextNode(node, ready, now);
    const resume = Math.max(ready[route.node] ?? 0, now + Math.min(10 * 2 ** route.failures++, 500));
    const isTransient = this.#isTransient(failure, request, route.failures);
    if (!isTransient && this.#isMishap(failure) && (await outlast(request, error))) return;
    if (!isTransient || Math.max(now - began, call.doubt?.elapsedMs?.() ?? 0) + resume - now >= request.patienceMs) {
      if (error instanceof UnavailableError) this.#putLast(url); // a call without patience would never get past this node
      throw cause;
    }
    if (now - began >= 1000) this.#outages.note(error, now);
    if (now - began >= 1000 && call.takesTurns && cause.status === 503) throw cause;
    if (!(await pause(call, resume))) throw cause;
  }

  #putFirst(url: string): void {
    this.#urls = [...this.#urls].sort((one, other) => Number(other === url) - Number(one === url));
  }

  #putLast(url: string): void {
    this.#urls = [...this.#urls].sort((one, other) => Number(one === url) - Number(other === url));
  }

  #isTransient({ error, wasSent, isUnknown }: Failure, { call, patienceMs }: Request<unknown>, failures: number): boolean {
    if (!wasSent) return this.#hasReachedNode || call.waitsForFirstNode === true || failures < this.#urls.length; // a wrong URL fails at once
    if (isUnknown && call.isRepeatable === false) return false;
    if (error.problem?.afterGap !== undefined) return false; // the archive has lost these entries
    if (call.isNewRoute && isRefusal(error, 404)) return failures < this.#urls.length;
    if (error.status === 421) return this.#urls.length > 1;
    return error instanceof UnavailableError || (error.status === 500 && patienceMs === Infinity);
  }

  /** The next token may be valid, and a URL that has once led to the master may do so again. A 403 is somebody's decision. */
  #isMishap({ error, isForeign }: Failure): boolean {
    if (error.status === 401) return this.tokens.isRenewable;
    return (isForeign === true || error.status === 421) && this.#hasBeenServed && error.status !== 403;
  }

  async #token(request: Request<unknown>): Promise<string | undefined> {
    const { signal, stream, onMishap } = request.call;
    for (;;) {
      try {
        return await this.tokens.get(signal);
      } catch (cause) {
        if (signal?.aborted || cause instanceof LoggedOutError || !this.tokens.isRenewable) throw cause;
        const error = new TokenError(named(stream, `no token: ${textOf(cause)}`), undefined, stream, { cause });
        // another client's NotFoundError, for example, says nothing about this call
        if (!(await outlast(request, error))) throw cause instanceof ReplogError || onMishap ? error : cause;
      }
    }
  }

  /** Returns nothing if a shared request has stored nothing, and the attempt must go alone. */
  async #attemptInLane<T>(url: string, request: Request<T>, token: string | undefined): Promise<{ value: T } | Failure | undefined> {
    const { call } = request;
    const { signal, stream, doubt, isWrite = false } = call;
    const inDoubt = request.isInDoubt ? call.inDoubt : undefined;
    const asShared = inDoubt ? undefined : request.asShared;
    const lane = call.lane && this.#lanes[call.lane];
    const entry = asShared && this.#sharing?.isOpen(url) ? this.#sharing.enter(url, token, lane, asShared, signal) : lane?.enter(signal);
    const place: Seat<SharedResponse> | undefined = entry && "then" in entry ? await entry : entry;
    try {
      inherit(request, place?.outage);
      const ageMs = doubt?.elapsedMs?.();
      // a token or a lane may have taken the time
      if (ageMs !== undefined && ageMs >= request.patienceMs) throw new UnavailableError(named(stream, "the patience has ended"), undefined, stream);
      if (inDoubt) Object.assign(request, inDoubt(Math.ceil(ageMs ?? 0)));
      const elapsedMs = stopwatch(isWrite);
      const sent = await (asShared && place?.shared ? this.#attemptShared(url, request, token, place.shared, asShared) : this.#attempt(url, request, token));
      if (!sent) return undefined;
      const { result, write } = sent;
      const failure = "error" in result ? result : undefined;
      const isUnavailable = failure?.error instanceof UnavailableError;
      if (write) this.#resends.note(url, !isUnavailable);
      if (write && doubt && isWrite) doubt.mayBeResent = this.#resends.mayResend(write);
      if (failure) {
        request.isInDoubt ||= isWrite && (failure.isUnknown || (write !== undefined && this.#resends.mayHideAttempt(write, failure)));
        if (request.isInDoubt && doubt) doubt.elapsedMs ??= elapsedMs;
        signal?.throwIfAborted();
      }
      for (const queue of [lane, call.turn?.queue]) {
        if (isUnavailable) queue?.noteFailure(failure.error.message, elapsedMs() >= SLOW_MS);
        else queue?.noteAnswer();
      }
      return result;
    } finally {
      place?.leave();
    }
  }

  /** A signal ends only this attempt's wait. The request goes on for the others. */
  async #attemptShared<T>(url: string, request: Request<T>, token: string | undefined, shared: SharedRequest<SharedResponse>, text: string): Promise<Sent<T> | undefined> {
    const { stream, signal, lane } = request.call;
    signal?.throwIfAborted();
    const { index, response } = shared.join(text, (writes, end) => this.#sendShared(url, token, writes, end));
    let sent: SharedResponse;
    try {
      sent = await (signal ? until(response, signal) : response);
    } catch (error) {
      if (!signal?.aborted) throw error;
      if (lane) this.#putLast(url);
      return { result: absence(url, new Error("the call has ended"), stream) };
    }
    if (sent && "value" in sent.result) return { result: outcomeOf(url, answerOf(sent.result.value[index] as Result), request.parse, stream), write: sent.write };
    // Unless a node has answered, the route may be the cause: a proxy may have no server for it, or no CORS headers.
    if (!sent || !isOfNode((sent.result as Failure).error.problem)) request.asShared = undefined;
    return sent && { result: forStream(sent.result as Failure, stream), write: sent.write };
  }

  async #sendShared(url: string, token: string | undefined, writes: string[], signal: AbortSignal): Promise<SharedResponse> {
    const parse = (answer: Answer) => resultsOf(answer, writes.length).results;
    const request = { method: "POST", path: "/v1/writes", call: { isWrite: true, signal }, parse, headers: { "Content-Type": JSON_TYPE }, body: bodyOf(writes) };
    const sent = await this.#attempt(url, request, token).catch((error: unknown) => {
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

  /** Sends one request, alone or shared. Every request leaves here. */
  async #attempt<T>(url: string, request: Attempt<T>, token: string | undefined): Promise<Sent<T>> {
    const { method, body, call } = request;
    const { stream, signal, timeoutMs = TIMEOUT_MS, mostBytes = LONGEST_RESPONSE } = call;
    signal?.throwIfAborted();
    const headers = headersOf(request.headers, this.#membership.nameFor(url), token);
    const write = call.isWrite ? this.#resends.prepare(url, body, call.isRepeatable !== false) : undefined;
    const exchange = { method, url, target: request.path + queryOf(call.query), headers, body, silenceMs: timeoutMs, mostBytes, signal };
    const response = this.tracing ? this.tracing.hide(() => this.#transmit(exchange, call, write)) : this.#transmit(exchange, call, write);
    let answer: Answer;
    try {
      answer = await response;
    } catch (error) {
      if (endsPrerendering(error)) throw error;
      const failure = absence(url, error, stream);
      if (!failure.isBarred && (call.lane || !signal?.aborted)) this.#putLast(url); // a healthy node lets followers and workers wait too
      return { result: failure, write };
    }
    this.#membership.note(url, answer.headers.get(CLUSTER_HEADER));
    return { result: answer.isTooLong && call.mostBytes === undefined ? tooLong(url, stream) : outcomeOf(url, answer, request.parse, stream), write };
  }

  /** An event stream always takes fetch, which decompresses it while it arrives. */
  #transmit(exchange: Exchange, { eventSilenceMs, signal }: Call, write: Write | undefined): Promise<Answer> {
    const dispatcher = this.#fetch || eventSilenceMs ? undefined : globalDispatcher();
    if (dispatcher) return dispatch(dispatcher, exchange);
    const events = eventSilenceMs ? { silenceMs: eventSilenceMs, onFailure: () => void (signal?.aborted || this.#putLast(exchange.url)) } : undefined;
    return fetchAnswer(this.#fetch ?? fetch, exchange, { ...NO_STORE, ...write?.init }, events);
  }
}

/** The failures ahead of a call count against its patience. It still gets one attempt, unless that would hold up the others. */
function inherit(request: Request<unknown>, outage: Outage | undefined): void {
  if (!outage) return;
  request.began = Math.min(request.began, outage.first);
  if (outage.isSlow && performance.now() - request.began >= request.patienceMs) {
    const { stream } = request.call;
    throw new UnavailableError(named(stream, `the patience has ended behind a call that has failed: ${outage.cause}`), undefined, stream);
  }
}

/** Reports a mishap and pauses. Returns whether the call goes on. */
async function outlast(request: Request<unknown>, error: ReplogError): Promise<boolean> {
  const { call } = request;
  if (!call.onMishap) return false;
  await call.onMishap(error);
  return pause(call, performance.now() + Math.min(250 * 2 ** request.mishaps++, LONGEST_PAUSE_AFTER_MISHAP_MS));
}

/** Returns whether the call goes on. */
async function pause({ givesUp, signal }: Call, end: number): Promise<boolean> {
  while (performance.now() < end && !givesUp?.()) await sleep(Math.min(end - performance.now(), 500), signal);
  return !givesUp?.();
}

/** Drops the spaces and the line's end around a value, as fetch does. */
function headersOf(given: Call["headers"], cluster: string | undefined, token: string | undefined): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const name in given) if (given[name] !== undefined) headers[name] = String(given[name]).trim();
  if (cluster) headers[CLUSTER_HEADER] = cluster;
  if (token) headers.Authorization = `Bearer ${token}`;
  return headers;
}

function queryOf(members: Call["query"]): string {
  let query = "";
  for (const name in members) {
    const value = members[name];
    if (value === undefined) continue;
    for (const one of Array.isArray(value) ? value : [value]) query += `${query ? "&" : "?"}${name}=${encodeURIComponent(String(one).toWellFormed())}`;
  }
  return query;
}

/** Returns the next node in turn among those that are ready first. */
function nextNode(node: number, ready: number[], now: number): number {
  const start = (other: number) => Math.max(now, ready[other] ?? 0);
  return ready.map((_, step) => (node + 1 + step) % ready.length).reduce((best, other) => (start(other) < start(best) ? other : best));
}
