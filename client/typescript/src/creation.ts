// The requests that create a stream or a fork.
import type { Call, Cluster } from "./cluster.js";
import { ReplogError, isRefusal, named, textOf } from "./errors.js";
import type { CallOptions } from "./options.js";
import { offsetOf, pathOf } from "./pages.js";
import { JSON_TYPE } from "./values.js";
import { createWriteOf } from "./writes.js";

export interface StreamSettings {
  /** application/json by default. */
  contentType?: string;
  /** The stream expires after this time without a use. It must be above 0. */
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

/** A stream's settings with the names and units of the node: the member `create` of a write, and the header Replog-Create. */
export interface Creation {
  contentType?: string;
  ttl?: number;
  maxAppends?: number;
  maxBytes?: number;
  maxAge?: number;
  /** The same in all attempts of one call. The master remembers it, so a repetition does not bring back a stream that somebody has deleted. */
  call?: string;
  /** The time since the first attempt that may have succeeded began. It tells the master whether its memory of calls reaches back that far. */
  callAgeMs?: number;
}

export async function createStream(cluster: Cluster, name: string, creation: Creation, call: Call): Promise<void> {
  const { contentType = JSON_TYPE, ttl, maxAppends, maxBytes, maxAge } = creation;
  const caps = { "Replog-Max-Appends": maxAppends?.toString(), "Replog-Max-Bytes": maxBytes?.toString(), "Replog-Max-Age": maxAge?.toString() };
  const request = { ...call, headers: { "Content-Type": contentType, "Stream-TTL": ttl?.toString(), ...caps }, asShared: createWriteOf(name, { ...creation, contentType }) };
  const { headers, isShared } = await cluster.send("PUT", `/v1/stream/${pathOf(name)}`, request, (answer) => (offsetOf(answer), answer));
  if (!isShared && Object.entries(caps).some(([cap, value]) => value && !headers.has(cap))) {
    throw new ReplogError(`${name} exists without its caps: a proxy has dropped their headers`, undefined, name);
  }
}

/** A node answers a repetition like the first request, even if the source has grown. */
export function forkStream(cluster: Cluster, source: string, name: string, at: string | undefined, { ttl }: Creation, call: Call): Promise<string> {
  const headers = { "Stream-Forked-From": `/v1/stream/${pathOf(source)}`, "Stream-Fork-Offset": at, "Stream-TTL": ttl?.toString() };
  return cluster.send("PUT", `/v1/stream/${pathOf(name)}`, { ...call, headers }, offsetOf);
}

/** Returns the settings in the option `create`, or nothing without that option. Refuses an unknown setting, because a mistyped TTL would keep the stream for ever. */
export function creationOf(name: string, create: boolean | StreamSettings | undefined): Creation | undefined {
  if (!create) return undefined;
  if (typeof create !== "object") return {};
  const unknown = Object.keys(create).filter((setting) => !(SETTINGS as readonly string[]).includes(setting));
  if (unknown.length > 0) throw new TypeError(named(name, `create has no setting ${unknown.join(" or ")}; it takes ${SETTINGS.join(", ")}`));
  return settingsOf(name, create);
}

/** Takes null as absent. Refuses a TTL of 0, which would end the stream at once, and NaN, which JSON would turn into "no limit". */
export function settingsOf(name: string, settings: StreamSettings): Creation {
  const number = (setting: Exclude<keyof StreamSettings, "contentType">, unit?: number) => {
    const value = settings[setting] ?? undefined;
    if (value === undefined) return undefined;
    if (!Number.isFinite(value) || value <= 0) throw new TypeError(named(name, `${setting} must be a number above 0, not ${textOf(value)}`));
    if (!unit && !Number.isSafeInteger(value)) throw new TypeError(named(name, `${setting} must be a whole number from 1 on, not ${value}`));
    return unit ? Math.ceil(value / unit) : value;
  };
  return { contentType: settings.contentType ?? undefined, ttl: number("ttlMs", 1000), maxAppends: number("maxAppends"), maxBytes: number("maxBytes"), maxAge: number("maxAgeMs", 1000) };
}

/** Returns whether a node of 0.13.0 has refused a write for its `call`. */
export function refusesCall(error: unknown): boolean {
  return isRefusal(error, 400) && error.problem.detail?.includes('"create" has the unknown member "call"') === true;
}

/** Refuses settings whose stream would not take data of this type. */
export function requireType(name: string, { contentType }: Creation = {}, type: string): void {
  const essence = (text: string) => text.split(";")[0]?.trim().toLowerCase();
  if (contentType !== undefined && essence(contentType) !== essence(type)) throw new TypeError(named(name, `create names the type ${contentType}, but the data is ${type}`));
}
