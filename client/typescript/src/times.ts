// Takes times and durations as Date, number or Temporal. The types name only what the client uses, so that a program needs no types of Temporal.
import { textOf } from "./errors.js";
import { kindOf } from "./values.js";

/** A Date, a Temporal.Instant or a Temporal.ZonedDateTime. */
export type Time = Date | { readonly epochMilliseconds: number };

/** Milliseconds, or a Temporal.Duration without months and years. */
export type Duration = number | TemporalDuration;

type TemporalDuration = Readonly<Record<"years" | "months" | keyof typeof UNITS, number>>;

const UNITS = { weeks: 604_800_000, days: 86_400_000, hours: 3_600_000, minutes: 60_000, seconds: 1000, milliseconds: 1, microseconds: 1e-3, nanoseconds: 1e-6 };
/** The longest wait that a node takes: 100 years. */
const LONGEST_MS = 100 * 365 * UNITS.days;

/** Returns a time in the form of RFC 3339. `option` begins the text of an error. */
export function timeOf(option: string, time: Time | undefined): string {
  const kind = kindOf(time);
  const ms = kind === "Date" ? Number(time) : /^Temporal\.(Instant|ZonedDateTime)$/.test(kind) ? (time as Exclude<Time, Date>).epochMilliseconds : NaN;
  if (Number.isNaN(ms)) throw new TypeError(`${option} must be a valid Date, a Temporal.Instant or a Temporal.ZonedDateTime, not ${textOf(time)}`);
  const text = new Date(ms).toISOString();
  if (!/^\d/.test(text)) throw new RangeError(`${option} must lie in the years 0 to 9999, not at ${text}`);
  return text;
}

/** Like {@link timeOf}, for the end of a wait. */
export function endOfWait(option: string, time: Time | undefined): string {
  const text = timeOf(option, time);
  if (Date.parse(text) - Date.now() > LONGEST_MS) throw new RangeError(`${option} must be at most 100 years ahead, not at ${text}`);
  return text;
}

/** Returns the parameter `since`. The node checks a string. */
export function sinceOf(since: Time | string | null | undefined): string | undefined {
  return since === undefined || since === null ? undefined : typeof since === "string" ? since : timeOf("since", since);
}

/** Returns whole milliseconds, and 0 for a negative duration. */
export function millisecondsOf(option: string, duration: Duration): number {
  let ms = duration as number;
  if (kindOf(duration) === "Temporal.Duration") {
    const parts = duration as TemporalDuration;
    if (parts.years || parts.months) throw new RangeError(`${option} must have no months or years, whose length varies, but is ${textOf(duration)}`);
    ms = Object.entries(UNITS).reduce((sum, [unit, length]) => sum + parts[unit as keyof typeof UNITS] * length, 0);
  }
  if (!Number.isFinite(ms)) throw new TypeError(`${option} must be a number or a Temporal.Duration, not ${textOf(duration)}`);
  if (ms > LONGEST_MS) throw new RangeError(`${option} must be at most 100 years, not ${textOf(duration)}`);
  return Math.max(0, Math.ceil(ms));
}
