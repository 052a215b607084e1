// Changes when a stream expires. The client never repeats a change that may have succeeded, because that could undo somebody's later one.
import type { Call, Cluster } from "./cluster.js";
import { OutcomeUnknownError, named } from "./errors.js";
import { info } from "./info.js";
import type { CallOptions } from "./options.js";
import { requireNoContent } from "./outcomes.js";
import { pathOf } from "./pages.js";
import { type Time, timeOf } from "./times.js";

export interface KeepOptions extends CallOptions {
  /** Throws an OffsetMismatchError unless the stream ends at this offset. */
  at?: string;
}

/** Has exactly one of `ttlMs` and `expiresAt`. */
export interface LifetimeOptions<T = Date> extends KeepOptions {
  /** The stream expires after this time without a use. */
  ttlMs?: number;
  /** The stream expires at this time: a Date, a Temporal.Instant, a Temporal.ZonedDateTime, or a string such as 2030-01-31T12:00:00Z. */
  expiresAt?: T | string;
}

/** A stream with neither member never expires. */
interface Lifetime {
  ttlSeconds?: number;
  expiresAt?: string;
}

export function lifetimeOf(name: string, { ttlMs, expiresAt }: LifetimeOptions<Time>): Lifetime {
  if ((ttlMs === undefined) === (expiresAt === undefined)) throw new TypeError(named(name, "setLifetime needs exactly one of ttlMs and expiresAt; keep ends the expiry"));
  if (ttlMs !== undefined) {
    // null would count as 0, and so end the stream
    if (!Number.isFinite(ttlMs) || ttlMs < 0) throw new TypeError(named(name, `ttlMs must be a number from 0 on, not ${String(ttlMs)}`));
    return { ttlSeconds: Math.ceil(ttlMs / 1000) };
  }
  if (typeof expiresAt !== "string") return { expiresAt: timeOf(named(name, "expiresAt"), expiresAt) };
  if (Number.isNaN(Date.parse(expiresAt))) throw new TypeError(named(name, `expiresAt must be a time such as 2030-01-31T12:00:00Z, not ${expiresAt}`));
  return { expiresAt };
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
