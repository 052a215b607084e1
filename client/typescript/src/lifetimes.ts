// Changes when a stream expires. The client never repeats a change that may have succeeded, because that could undo somebody's later one.
import type { Call, Cluster } from "./cluster.js";
import { secondsOf } from "./creation.js";
import { OutcomeUnknownError, named } from "./errors.js";
import { info } from "./info.js";
import type { CallOptions } from "./options.js";
import { requireNoContent } from "./outcomes.js";
import { pathOf } from "./pages.js";
import { kindOf } from "./values.js";

export interface KeepOptions extends CallOptions {
  /** Throws an OffsetMismatchError unless the stream ends at this offset. */
  at?: string;
}

/** Has exactly one of `ttlMs` and `expiresAt`. */
export interface LifetimeOptions extends KeepOptions {
  /** The stream expires after this time without a use. */
  ttlMs?: number;
  /** The stream expires at this time. A string has the form 2030-01-31T12:00:00Z. */
  expiresAt?: Date | string;
}

/** A stream with neither member never expires. */
interface Lifetime {
  ttlSeconds?: number;
  expiresAt?: string;
}

export function lifetimeOf(name: string, { ttlMs, expiresAt }: LifetimeOptions): Lifetime {
  if ((ttlMs === undefined) === (expiresAt === undefined)) throw new TypeError(named(name, "setLifetime needs exactly one of ttlMs and expiresAt; keep ends the expiry"));
  if (expiresAt === undefined) return { ttlSeconds: secondsOf(name, ttlMs) };
  if (!["Date", "String"].includes(kindOf(expiresAt)) || Number.isNaN(new Date(expiresAt).getTime())) {
    throw new TypeError(named(name, `expiresAt must be a Date or a time such as 2030-01-31T12:00:00Z, not ${String(expiresAt)}`));
  }
  return { expiresAt: typeof expiresAt === "string" ? expiresAt : expiresAt.toISOString() };
}

export async function changeLifetime(cluster: Cluster, name: string, { ttlSeconds, expiresAt }: Lifetime, at: string | undefined, call: Call): Promise<void> {
  const method = ttlSeconds === undefined && expiresAt === undefined ? "DELETE" : "PUT";
  const headers = { "Stream-TTL": ttlSeconds?.toString(), "Stream-Expires-At": expiresAt, "If-Match": at };
  const hasLifetime = async () => {
    const has = await info(cluster, name, call.signal);
    return has.ttlMs === (ttlSeconds && 1000 * ttlSeconds) && Object.is(Date.parse(has.expiresAt ?? ""), Date.parse(expiresAt ?? ""));
  };
  try {
    await cluster.send(method, `/v1/lifetimes/${pathOf(name)}`, { ...call, headers, isRepeatable: false }, requireNoContent);
  } catch (error) {
    if (!(error instanceof OutcomeUnknownError && (await hasLifetime().catch(() => false)))) throw error;
  }
}
