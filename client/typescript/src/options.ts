// The options of a client, and their defaults from the environment.
import { type TokenSource, readToken } from "./tokens.js";
import type { OpenTelemetry } from "./traces.js";

export interface ClientOptions {
  /** The master and its standbys, or one address that reaches them. In a page, also a path. By default REPLOG_URL, or localhost:8080. */
  urls?: string | readonly string[];
  /** Another name for `urls`. */
  url?: string | readonly string[];
  /**
   * A token, or a function that returns a new one or throws a LoggedOutError. By default REPLOG_TOKEN or REPLOG_TOKEN_FILE.
   *
   * After a 401, the client calls the function or reads the file again.
   */
  token?: string | (() => string | Promise<string>);
  /**
   * How long a call is repeated after its first failure, or after that of a call for which it waits; two minutes by default.
   * For a write that may be stored, the time counts from the start of that attempt.
   * On Cloudflare Workers, a write takes at most 25 s in all, unless you set this option.
   *
   * A call can last longer, because the client checks the patience only between two attempts. An attempt fails after 50 s of silence, but
   * may take any time while its response arrives. The client cannot see the progress of an upload, so it waits longer for a long body. To
   * limit a whole call, give it a `signal`.
   */
  patienceMs?: number;
  /** Sends the requests, for example with a private authority. By default the global fetch does, or on Node the faster dispatcher below it. */
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /**
   * With false, each write has a request of its own. By default, concurrent appends, creations and workers' positions share requests
   * to /v1/writes, which a mock of /v1/stream misses.
   * With your own `fetch`, the default is false, because that function would run in the context of only one of the calls.
   */
  shareRequests?: boolean;
  /** Learns when an outage begins or its cause changes, when a job fails, and when a lease is lost; console.warn by default. */
  onWarning?: (text: string, cause?: unknown) => void;
  /**
   * The module from `import * as openTelemetry from "@opentelemetry/api"`. With it, each call is a span, and so is each job, which
   * continues the trace of its first append. The tracers of fetch and undici then no longer report the client's requests.
   */
  openTelemetry?: OpenTelemetry;
}

export interface CallOptions {
  /** Ends the call, which then throws the signal's reason. A write that may have left throws an OutcomeUnknownError instead. */
  signal?: AbortSignal;
}

type Warn = NonNullable<ClientOptions["onWarning"]>;

const environment = (globalThis as { process?: { env?: Record<string, string | undefined> } }).process?.env ?? {};

/** Returns the options of a call. Refuses an unknown one, because the call would otherwise succeed without its effect. */
export function known<T extends object>(call: string, options: T, ...names: (keyof T & string)[]): T {
  const refuse = (what: string) => new TypeError(`${call} has ${what}; its options are an object with ${names.join(", ")}`);
  const kind = Object.prototype.toString.call(options);
  if (kind !== "[object Object]") throw refuse(`got ${kind}`);
  const unknown = Object.keys(options).filter((name) => !(names as string[]).includes(name));
  if (unknown.length > 0) throw refuse(`no option ${unknown.join(" or ")}`);
  return options;
}

/** Returns the signal of a call that has no other option. */
export function signalOf(call: string, options: CallOptions): AbortSignal | undefined {
  return known(call, options, "signal").signal;
}

export function urlsOf(options: ClientOptions): string[] {
  const urls = options.urls ?? options.url ?? (environment.REPLOG_URL || "localhost:8080");
  const nodes = (typeof urls === "string" ? (urls.match(/[^\s,]+/g) ?? []) : urls).map(parseUrl);
  if (nodes.length === 0 || nodes.some((url) => !/^https?:$/.test(url.protocol) || url.username || url.password || url.search)) {
    throw new TypeError("the client needs URLs such as https://host:8080, without a user or a query");
  }
  return nodes.map((url) => url.origin + url.pathname.replace(/\/+$/, ""));
}

/** A path must not become a host, because that host would get the token. */
function parseUrl(text: string): URL {
  if (!/^\s*([./\\]|https?:\/(?!\/))/i.test(text)) return new URL(text.includes("://") ? text : `http://${text}`);
  const page = globalThis as { document?: { baseURI?: string }; location?: { href: string } };
  const base = page.document?.baseURI ?? page.location?.href;
  if (!base || /^\s*http/i.test(text)) throw new TypeError(`${JSON.stringify(text)} has no host; the client needs URLs such as https://host:8080`);
  return new URL(text, base);
}

/** A client of these nodes ignores the environment's token, which belongs to another cluster. */
export const urlsOfTestNodes = new Set<string>();

export function tokenOf(options: ClientOptions): TokenSource | undefined {
  if (urlsOf(options).every((url) => urlsOfTestNodes.has(url))) return options.token;
  const { REPLOG_TOKEN: token, REPLOG_TOKEN_FILE: file } = environment;
  return options.token ?? (token || (file ? () => readToken(file) : undefined));
}

/** A failure of the user's function changes no call's outcome, and ends no worker. */
export function warnOf({ onWarning }: ClientOptions): Warn {
  const print: Warn = (text, cause) => console.warn(`replog: ${text}`.replaceAll("%", "%%"), cause ?? "");
  if (!onWarning) return print;
  return (text, cause) => void new Promise((end) => end(onWarning(text, cause))).catch((error: unknown) => print(`onWarning has failed at: ${text}`, error));
}
