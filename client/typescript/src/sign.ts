import { linesOf } from "./credentials.js";
import { known } from "./options.js";

/**
 * Returns a token with which a user may read some streams. Keep the secret on your server.
 *
 * @param secret one line of the nodes' jwt-secret-file, or the content of such a file with one secret
 * @param read an item that ends in "/" is a prefix, and any other is one exact name
 * @param options `list` has the prefixes, each ending in "/", whose streams the user may list and watch
 */
export async function signToken(
  secret: string | Uint8Array,
  read: string | Iterable<string>,
  options: { ttlMs?: number; list?: string | Iterable<string> } = {},
): Promise<string> {
  const { ttlMs = 300_000, list } = known("signToken", options, "ttlMs", "list");
  const arrayOf = (items: string | Iterable<string>) => (typeof items === "string" ? [items] : [...items]);
  const prefixes = list === undefined ? undefined : arrayOf(list);
  for (const prefix of prefixes ?? []) {
    if (typeof prefix !== "string" || !prefix.endsWith("/")) throw new TypeError(`each item of list must be a prefix that ends in "/": ${JSON.stringify(prefix)}`);
  }
  const lines = linesOf(secret);
  if (lines.length !== 1) throw new TypeError(`the secret must be one line of the nodes' jwt-secret-file, but it has ${lines.length} besides comments`);
  const claims = { exp: Math.ceil((Date.now() + ttlMs) / 1000), replog: { read: arrayOf(read), list: prefixes } };
  const utf8 = (text: string) => new TextEncoder().encode(text);
  const text = [{ alg: "HS256" }, claims].map((part) => base64url(utf8(JSON.stringify(part)))).join(".");
  const key = await crypto.subtle.importKey("raw", utf8(lines.join()), { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
  return `${text}.${base64url(new Uint8Array(await crypto.subtle.sign("HMAC", key, utf8(text))))}`;
}

function base64url(bytes: Uint8Array): string {
  const text = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  return btoa(text).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}
