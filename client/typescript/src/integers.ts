// JSON with integers that a number cannot hold. A random mark stands for each, because JSON.parse and JSON.stringify take no bigint.
import { randomId } from "./ids.js";

/** Finds each integer from 9e15 on, and some texts. No offset matches, because it begins with a quote. */
const MAY_BE_INEXACT = /[\s,:[-](?:9|[1-9]\d)\d{15}/;
const QUOTE_ESCAPE_OR_NUMBER = /"|\\.|-?\d[\d.eE+-]{15,}/g;

/** Like JSON.parse, but an integer becomes a bigint if its number would print other digits. */
export function parseExactly(text: string): unknown {
  if (!MAY_BE_INEXACT.test(text)) return JSON.parse(text);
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

/** Like JSON.stringify, but writes a bigint as an integer. `check` gets each member, after its toJSON. */
export function stringifyExactly(value: unknown, check: (holder: Record<string, unknown>, member: string, converted: unknown) => void): string | undefined {
  let mark = "";
  const text = JSON.stringify(value, function (this: Record<string, unknown>, member, converted: unknown) {
    check(this, member, converted);
    return typeof converted === "bigint" ? `${(mark ||= randomId())}${converted}` : converted;
  }) as string | undefined;
  return mark ? text?.replace(new RegExp(`"${mark}(-?\\d+)"`, "g"), "$1") : text;
}
