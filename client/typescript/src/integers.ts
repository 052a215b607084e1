// JSON with integers that a number cannot hold. A random mark stands for each, because JSON.parse and JSON.stringify take no bigint.
import { randomId } from "./ids.js";

/** A number holds every integer with fewer digits. */
const DIGITS = 16;
const [ZERO, NINE] = [48, 57];
/** An offset begins with a quote, and a fraction with a point. */
const BEFORE_INTEGER = new Set(Array.from(" \t\r\n,:[-", (character) => character.charCodeAt(0)));
const QUOTE_ESCAPE_OR_NUMBER = /"|\\.|-?\d[\d.eE+-]{15,}/g;

let decoder: TextDecoder | undefined;

export function decoded(data: Uint8Array): string {
  return (decoder ??= new TextDecoder()).decode(data);
}

/** Like JSON.parse, but an integer becomes a bigint if it lies beyond Number.MAX_SAFE_INTEGER. */
export function parseExactly(data: Uint8Array): unknown {
  const text = decoded(data);
  if (!mayBeInexact(data)) return JSON.parse(text);
  let [isInString, mark] = [false, ""];
  const marked = text.replace(QUOTE_ESCAPE_OR_NUMBER, (token) => {
    if (token === '"') isInString = !isInString;
    if (isInString || !/^-?[1-9]\d*$/.test(token) || Number.isSafeInteger(Number(token))) return token;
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

/** Finds each integer from 9e15 on, and some texts. It skips most bytes, and so is several times as fast as a regular expression. */
function mayBeInexact(data: Uint8Array): boolean {
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  // No such integer begins before `at`. One that begins in the next 13 bytes has digits in the four bytes from at + 12.
  for (let at = 1; at + DIGITS < data.length; ) {
    if ((view.getInt32(at + 12) & 0xf0f0f0f0) !== 0x30303030) {
      at += 13;
      continue;
    }
    let start = at + 12;
    while (start > at && isDigit(view.getUint8(start - 1))) start--;
    if (start === at && BEFORE_INTEGER.has(view.getUint8(at - 1)) && (view.getUint8(at) === NINE || isDigit(view.getUint8(at + DIGITS)))) return true;
    at = start === at ? at + 13 : start;
  }
  return false;
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= NINE;
}

/**
 * Like JSON.stringify, but writes a bigint as an integer. A number beyond Number.MAX_SAFE_INTEGER gets an exponent, so that
 * parseExactly returns it as a number. `check` gets each member, after its toJSON.
 */
export function stringifyExactly(value: unknown, check: (holder: Record<string, unknown>, member: string, converted: unknown) => void): string | undefined {
  let mark = "";
  const text = JSON.stringify(value, function (this: Record<string, unknown>, member, converted: unknown) {
    check(this, member, converted);
    const isLarge = (typeof converted === "number" || converted instanceof Number) && Math.abs(Number(converted)) > Number.MAX_SAFE_INTEGER;
    if (isLarge) return `${(mark ||= randomId())}${converted.toExponential()}`;
    return typeof converted === "bigint" ? `${(mark ||= randomId())}${converted}` : converted;
  }) as string | undefined;
  return mark ? text?.replace(new RegExp(`"${mark}([-+.e\\d]+)"`, "g"), "$1") : text;
}
