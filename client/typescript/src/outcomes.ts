// What a response or its absence says about a request. The cases are in the repository's client-outcomes.json.
import { type Problem, ReplogError, StreamClosedError, UnavailableError, errorOf, isOfNode, named, textOf } from "./errors.js";
import { LONGEST_RESPONSE } from "./exchange.js";
import { parseExactly } from "./integers.js";

export interface Answer {
  status: number;
  headers: Pick<Headers, "get" | "has">;
  body: Uint8Array;
  /** This is one result of a shared request, which has a refusal's document in `problem` instead of a body. */
  isShared?: boolean;
  problem?: Problem;
  /** The body has passed the call's `mostBytes`, and is left out. */
  isTooLong?: boolean;
  /** The request was a HEAD, so the body is empty by design. */
  isHead?: boolean;
  /** The body of an event stream, in place of `body`. The chunks end without an error if the connection fails. */
  chunks?: AsyncIterable<Uint8Array>;
}

/** An attempt that has failed. */
export interface Failure {
  /** An UnavailableError, if another attempt may succeed. */
  error: ReplogError;
  wasSent: boolean;
  /** The request may have had its effect. */
  isUnknown: boolean;
  /** Something other than a node has answered. */
  isForeign?: boolean;
  /** The runtime does not know the authority of the node's certificate. */
  isUntrusted?: boolean;
  /** The runtime has refused to send the request, and will refuse every further one. */
  isBarred?: boolean;
  retryAfterMs?: number;
}

/** What fetch throws, or the cause of that. */
interface Cause {
  code?: string;
  message?: string;
  syscall?: string;
  /** Node has tried several addresses. */
  errors?: Cause[];
}

/** The codes of Node and Bun for a request that has not left. A browser does not tell. */
const NOT_SENT = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ERR_SSL_WRONG_VERSION_NUMBER|ConnectionRefused|FailedToOpenSocket)$/;
/** Deno has no codes, and neither has Node for a port that fetch bars. */
const NOT_SENT_TEXT = /^error sending request for url \S+ client error \(Connect\)|^Requires net access |^bad port$|^Requests to port \d+ are blocked/;
const NOT_TRUSTED = /CERT|UNABLE_TO_VERIFY/;
/** The codes of Node and Bun, and the texts of Deno. */
const UNKNOWN_AUTHORITY = /UNABLE_TO_VERIFY|UNABLE_TO_GET_ISSUER|SELF_SIGNED|CERT_SIGNATURE_FAILURE|invalid peer certificate: (UnknownIssuer|BadSignature)/;
/** A request of a Cloudflare worker may make only so many requests. */
const SUBREQUEST_LIMIT = /^Too many subrequests/i;

export function absence(url: string, error: unknown, stream?: string): Failure {
  const cause = ((error as Error | undefined)?.cause ?? error ?? {}) as Cause;
  const { code = "", message = "" } = cause;
  if (SUBREQUEST_LIMIT.test(message)) {
    return { error: new ReplogError(named(stream, `the runtime sends no further request: ${message}`), undefined, stream, { cause: error }), wasSent: false, isUnknown: false, isBarred: true };
  }
  const variable = NOT_TRUSTED.test(code) ? "NODE_EXTRA_CA_CERTS" : "DENO_CERT";
  const isUntrusted = UNKNOWN_AUTHORITY.test(`${code} ${message}`);
  const hint = isUntrusted ? `; name a private authority in ${variable}, and restart this program after that file has changed` : "";
  const hasNotConnected = (Array.isArray(cause.errors) && cause.errors.length > 0 ? cause.errors : [cause]).every(({ syscall }) => syscall === "connect");
  const wasSent = !NOT_TRUSTED.test(code) && !NOT_SENT.test(code) && !NOT_SENT_TEXT.test(message) && !hasNotConnected;
  const text = named(stream, `no response from ${url}: ${message || code}${hint}`);
  return { error: new UnavailableError(text, undefined, stream, { cause: error }), wasSent, isUnknown: wasSent, isUntrusted };
}

/** Takes a response with a status other than 2xx. */
export function refusal(url: string, answer: Answer, stream?: string): Failure {
  const { status, headers, body, isHead } = answer;
  let document: Partial<Problem> = answer.problem ?? {};
  if (!isHead && headers.get("Content-Type")?.startsWith("application/problem+json")) {
    try {
      document = fromJson<Problem>(body);
    } catch {
      if (mayBeCut(answer)) return cut(url, stream);
    }
  }
  const pause = headers.get("Retry-After") ?? "";
  const retryAfterMs = /^\d+(\.\d+)?$/.test(pause) ? 1000 * Number(pause) : Date.parse(pause) - Date.now() || 0;
  const problem: Problem = { title: `${url} has ${isHead ? "refused a HEAD request" : "answered, but not as replog"}`, ...document, status };
  if (isOfNode(problem)) {
    const error = errorOf(problem, stream, status === 409 && headers.get("Stream-Closed") === "true" ? StreamClosedError : undefined);
    return { error, wasSent: true, isUnknown: [500, 502, 504].includes(status), retryAfterMs };
  }
  const isUnknown = [408, 499].includes(status) || (status >= 500 && ![501, 505].includes(status)); // the proxy may have forwarded the request
  const error = errorOf(problem, stream, isUnknown || [421, 429].includes(status) ? UnavailableError : ReplogError);
  return { error, wasSent: true, isUnknown, isForeign: true, retryAfterMs };
}

/** Takes a response with a status of 2xx that lacks what a node sends. */
function malformed(url: string, { headers }: Answer, cause: unknown, stream?: string): Failure {
  if (!headers.has("Content-Length") && headers.get("Content-Type")?.includes("json")) return cut(url, stream);
  const error = new ReplogError(named(stream, `${textOf(cause)}; does ${url} lead to replog?`), undefined, stream);
  return { error, wasSent: true, isUnknown: true, isForeign: true };
}

/** Takes a response that is longer than any of a node. */
export function tooLong(url: string, stream?: string): Failure {
  const error = new ReplogError(named(stream, `the response has more than ${LONGEST_RESPONSE >> 20} MiB; does ${url} lead to replog?`), undefined, stream);
  return { error, wasSent: true, isUnknown: true, isForeign: true };
}

/** Returns what a response makes of an attempt. `parse` throws if a response with a status of 2xx is not a node's, or not whole. */
export function outcomeOf<T>(url: string, answer: Answer, parse: (answer: Answer) => T, stream?: string): { value: T } | Failure {
  if (answer.status < 200 || answer.status >= 300) return refusal(url, answer, stream);
  try {
    return { value: parse(answer) };
  } catch (error) {
    return malformed(url, answer, error, stream);
  }
}

/** Returns the failure of a shared request as that of one of its writes. */
export function forStream(failure: Failure, stream?: string): Failure {
  const { constructor, message, problem, cause } = failure.error;
  return { ...failure, error: new (constructor as typeof ReplogError)(named(stream, message), problem, stream, cause === undefined ? undefined : { cause }) };
}

/** The end of such a connection may pass for the end of the body, even if bytes are missing. */
export function mayBeCut({ headers }: Answer): boolean {
  return !headers.has("Content-Length") && /\bclose\b/i.test(headers.get("Connection") ?? "");
}

function cut(url: string, stream?: string): Failure {
  return absence(url, new Error("the body has ended early"), stream);
}

export function fromJson<T extends object>(data: Uint8Array | string): T {
  try {
    const value = (typeof data === "string" ? JSON.parse(data) : parseExactly(data)) as unknown;
    if (typeof value === "object" && value !== null) return value as T;
  } catch (cause) {
    throw new ReplogError("the response is not JSON", undefined, undefined, { cause });
  }
  throw new ReplogError("the response is neither an object nor an array");
}

/** Returns the JSON of a response, which must have this member. */
export function documentOf<T extends object>({ body }: Answer, member: keyof T & string): T {
  const document = fromJson<T>(body);
  if (!(member in document)) throw new ReplogError(`the response has no member ${member}`);
  return document;
}

export function requireNoContent({ status }: Answer): void {
  if (status !== 204) throw new ReplogError(`the response has the status ${status} instead of 204`);
}
