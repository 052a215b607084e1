// JSON with integers that a number cannot hold. A random mark stands for each, because JSON.parse and JSON.stringify take no bigint.
import { randomId } from "./ids.js";

/** A number holds every integer with fewer digits. */
const DIGITS = 16;
const [ZERO, NINE] = [48, 57];
/** An offset begins with a quote, and a fraction with a point. */
const BEFORE_INTEGER = new Set(Array.from(" \t\r\n,:[-", (character) => character.charCodeAt(0)));
const QUOTE_ESCAPE_OR_NUMBER = /"|\\.|-?\d[\d.eE+-]{15,}/g;

/** Like JSON.parse, but an integer becomes a bigint if its number would print other digits. */
export function parseExactly(data: Uint8Array): unknown {
  const text = new TextDecoder().decode(data);
  if (!mayBeInexact(data)) return JSON.parse(text);
  let [isInString, mark] = [false, ""];
  const marked = text.replace(QUOTE_ESCAPE_OR_NUMBER, (token) => {
    if (token === '"') isInString = !isInString;
    if (isInString || !/^-?[1-9]\d*$/.test(token) || String(Number(token)) === token) return token;
    return `"${(mark ||= randomId())}${token}"`;
  });
  const root: Record<string, unknown> = { value: JSON.parse(marked) };
  // unlike a reviver, this loop takes a value of any depth
  for (let rest = mark ? [root] : [], holder; (holder = rest.pop()); ) {
    for (const [member, value] of Object.entries(holder)) {
      if (typeof value === "string" && value.startsWith(mark)) holder[member] = BigInt(value.slice(mark.length));
      else if (typeof value === "object" && value !== null) rest.push(value as Record<string, unknown>);
    }
  }
  return root.value;
}

/** Finds each integer from 9e15 on, and some texts. It begins at every 16th byte only, which is several times as fast as a regular expression. */
function mayBeInexact(data: Uint8Array): boolean {
  const isDigit = (at: number) => ((data[at] ?? 0) ^ ZERO) < 10;
  for (let at = DIGITS; at < data.length; at += DIGITS) {
    if (!isDigit(at)) continue;
    let start = at;
    while (start > at - DIGITS && isDigit(start - 1)) start--;
    const last = start + DIGITS - (data[start] === NINE ? 1 : 0);
    if (last >= data.length || !isDigit(last) || !BEFORE_INTEGER.has(data[start - 1] ?? 0)) continue;
    let end = at;
    while (end < last && isDigit(end)) end++;
    if (end >= last) return true;
  }
  return false;
}

/** Like JSON.stringify, but writes a bigint as an integer. `check` gets each member, after its toJSON. */
export function stringifyExactly(value: unknown, check: (holder: Record<string, unknown>, member: string, converted: unknown) => void): string | undefined {
  let mark = "";
  const text = JSON.stringify(value, function (this: Record<string, unknown>, member, converted: unknown) {
    check(this, member, converted);
    return typeof converted === "bigint" ? `${(mark ||= randomId())}${converted}` : converted;
  }) as string | undefined;
  return mark ? text?.replace(new RegExp(`"${mark}(-?\\d+)"`, "g"), "$1") : text;
}
