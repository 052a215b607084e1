// Turns the caller's values and keys into what a request carries, and refuses those that would lose their meaning.
import { named } from "./errors.js";
import { stringifyExactly } from "./integers.js";

export const JSON_TYPE = "application/json";

/** Uint8Array<ArrayBuffer>, in a form that TypeScript before 5.7 also reads. */
export type Bytes = ReturnType<Uint8Array["slice"]>;

export interface Content {
  body: string | Bytes;
  type: string;
}

export function isJson(contentType: string | null): boolean {
  return contentType === JSON_TYPE || contentType?.split(";")[0]?.trim().toLowerCase() === JSON_TYPE;
}

export function encode(stream: string, value: unknown, type?: string): Content {
  if (kindOf(value) === "ArrayBuffer") return encode(stream, new Uint8Array(value as ArrayBuffer), type);
  if (ArrayBuffer.isView(value)) {
    return { body: new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice(), type: type ?? "application/octet-stream" };
  }
  if (type === undefined || isJson(type)) return { body: `[${toJsonQuickly(value, stream)}]`, type: JSON_TYPE };
  if (typeof value !== "string") throw new TypeError(named(stream, `a stream of ${type} takes bytes or a string`));
  if (/\p{Surrogate}/u.test(value)) throw new TypeError(named(stream, "the text has half a surrogate pair, which UTF-8 cannot encode"));
  return { body: value, type };
}

export function encodeAll(stream: string, values: Iterable<unknown>): Content {
  if (!(Symbol.iterator in Object(values)) || ["String", "Uint8Array", "Map"].includes(kindOf(values))) {
    throw new TypeError(named(stream, `appendAll takes several values, such as an array, not one ${kindOf(values)}; use append`));
  }
  return { body: `[${Array.from(values, (value) => toJsonQuickly(value, stream)).join()}]`, type: JSON_TYPE };
}

export function isBytes(value: unknown): boolean {
  return typeof value === "object" && !isPlainObject(value) && (ArrayBuffer.isView(value) || kindOf(value) === "ArrayBuffer");
}

/** Like toJson. JSON.stringify is several times as fast without a replacer, which plain data does not need. */
export function toJsonQuickly(value: unknown, stream: string): string {
  return isPlainData(value, 16) ? JSON.stringify(value) : toJson(value, stream);
}

function isPlainData(value: unknown, depth: number): boolean {
  if (typeof value !== "object") return typeof value === "string" || typeof value === "boolean" || (typeof value === "number" && Math.abs(value) <= Number.MAX_SAFE_INTEGER);
  if (value === null) return true;
  if (depth === 0 || "toJSON" in value) return false;
  if (Array.isArray(value)) return value.every((element) => isPlainData(element, depth - 1));
  if (!isPlainObject(value)) return false;
  for (const member in value) if (!isPlainData((value as Record<string, unknown>)[member], depth - 1)) return false;
  return true;
}

function isPlainObject(value: object | null): boolean {
  return value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** As in JSON.stringify, toJSON decides first, and a member that is undefined or a method is left out. */
function toJson(value: unknown, stream: string): string {
  const refuse = (what: string, member = "") => new TypeError(named(stream, `${what}${member && ` at ${JSON.stringify(member)}`} is not a JSON value`));
  const text = stringifyExactly(value, (holder, member, converted) => {
    const loss = converted === null && kindOf(holder[member]) === "Date" ? "an invalid Date" : lossOf(converted, Array.isArray(holder));
    if (loss) throw refuse(loss, member);
  });
  if (text === undefined) throw refuse(`[object ${kindOf(value)}]`);
  return text;
}

/** Returns the name of a value whose content JSON would not have. */
function lossOf(value: unknown, isElement: boolean): string | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (typeof value === "symbol" || (typeof value === "function" && isElement)) return `a ${typeof value}`;
  if (typeof value !== "object" || value === null) return undefined;
  const kind = kindOf(value);
  if (kind === "Number") return lossOf(Number(value), isElement);
  if (["Object", "Array", "String", "Boolean"].includes(kind)) return undefined;
  const isLost = ["Map", "Set", "Error", "Promise", "Blob", "File"].includes(kind) || ArrayBuffer.isView(value) || Object.keys(value).length === 0;
  return isLost ? `[object ${kind}]` : undefined;
}

/** Returns the producer's id for a key. Refuses a key whose text other keys share, because their appends would be dropped. */
export function idOfKey(stream: string, key: unknown): string | undefined {
  if (key === undefined || key === null || key === false) return undefined;
  const text = `${key as string}`;
  const isAmbiguous = Number.isNaN(key) || ["Date", "Function"].includes(kindOf(key)) || (typeof key === "object" && /\[object |\uFFFD/.test(text));
  if (isAmbiguous || text === "") throw new TypeError(named(stream, `a key must be a string that is not empty, not ${text === "" ? '""' : text}`));
  if (/\p{Surrogate}/u.test(text)) throw new URIError(named(stream, "the key has half a surrogate pair, which UTF-8 cannot encode"));
  return encodeURIComponent(text);
}

export function joined(parts: Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    if (part.length > 0) whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** Unlike instanceof, this also knows the values of another realm, such as a frame or a test in Jest. */
export function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}
