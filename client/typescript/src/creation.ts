// The requests that create a stream or a fork.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, named } from "./errors.js";
import type { CallOptions } from "./options.js";
import { offsetOf, pathOf } from "./pages.js";
import { JSON_TYPE } from "./values.js";
import { creationOf } from "./writes.js";

export interface StreamSettings {
  /** application/json by default. */
  contentType?: string;
  /** The stream expires after this time without a use. */
  ttlMs?: number;
  /** With a cap, the stream keeps only its end. */
  maxAppends?: number;
  maxBytes?: number;
  maxAgeMs?: number;
}

export interface ForkOptions extends CallOptions {
  /** The offset of the last append that the fork takes. The source's end by default. */
  at?: string;
  /** The fork expires after this time without a use. By default it inherits the source's lifetime. */
  ttlMs?: number;
}

export const SETTINGS = ["contentType", "ttlMs", "maxAppends", "maxBytes", "maxAgeMs"] as const;

/** Returns whether the stream is new. */
export async function createStream(cluster: Cluster, name: string, settings: StreamSettings, call: Call): Promise<boolean> {
  const [{ contentType = JSON_TYPE }, numbers] = [settings, numbersOf(settings)];
  const caps = { "Replog-Max-Appends": numbers.maxAppends, "Replog-Max-Bytes": numbers.maxBytes, "Replog-Max-Age": numbers.maxAge };
  const request = { ...call, headers: { "Content-Type": contentType, "Stream-TTL": numbers.ttl, ...caps }, asShared: creationOf(name, contentType, numbers) };
  const { status, headers, isShared } = await cluster.send("PUT", `/v1/stream/${pathOf(name)}`, request, (answer) => ({ ...answer, offset: offsetOf(answer) }));
  if (!isShared && Object.entries(caps).some(([cap, value]) => value && !headers.has(cap))) {
    throw new ReplogError(`${name} exists without its caps: a proxy has dropped their headers`, undefined, name);
  }
  return status === 201;
}

/** Returns a stream's TTL and its caps, with the names and units of the node. */
export function numbersOf({ ttlMs, maxAppends, maxBytes, maxAgeMs }: StreamSettings): Record<"ttl" | "maxAppends" | "maxBytes" | "maxAge", string | undefined> {
  const seconds = (ms?: number) => (ms === undefined ? undefined : `${Math.ceil(ms / 1000)}`);
  return { ttl: seconds(ttlMs), maxAppends: maxAppends?.toString(), maxBytes: maxBytes?.toString(), maxAge: seconds(maxAgeMs) };
}

/** A node answers a repetition like the first request, even if the source has grown. */
export function forkStream(cluster: Cluster, source: string, name: string, { at, ttlMs }: ForkOptions, call: Call): Promise<string> {
  const ttl = ttlMs === undefined ? undefined : `${secondsOf(name, ttlMs)}`;
  const headers = { "Stream-Forked-From": `/v1/stream/${pathOf(source)}`, "Stream-Fork-Offset": at, "Stream-TTL": ttl };
  return cluster.send("PUT", `/v1/stream/${pathOf(name)}`, { ...call, headers }, offsetOf);
}

/** Refuses null too, which would count as 0 and so end the stream. */
export function secondsOf(name: string, ttlMs: number | undefined): number {
  if (ttlMs === undefined || !Number.isFinite(ttlMs) || ttlMs < 0) throw new TypeError(named(name, `ttlMs must be a number from 0 on, not ${String(ttlMs)}`));
  return Math.ceil(ttlMs / 1000);
}

/** Returns the settings in the option `create`, or nothing without that option. Refuses an unknown setting, because a mistyped TTL would keep the stream for ever. */
export function settingsOf(name: string, create: boolean | StreamSettings | undefined): StreamSettings | undefined {
  if (!create) return undefined;
  if (typeof create !== "object") return {};
  const unknown = Object.keys(create).filter((setting) => !(SETTINGS as readonly string[]).includes(setting));
  if (unknown.length > 0) throw new TypeError(named(name, `create has no setting ${unknown.join(" or ")}; it takes ${SETTINGS.join(", ")}`));
  return { ...create };
}

/** Refuses settings whose stream would not take data of this type. */
export function requireType(name: string, { contentType }: StreamSettings = {}, type: string): void {
  const essence = (text: string) => text.split(";")[0]?.trim().toLowerCase();
  if (contentType !== undefined && essence(contentType) !== essence(type)) throw new TypeError(named(name, `create names the type ${contentType}, but the data is ${type}`));
}
