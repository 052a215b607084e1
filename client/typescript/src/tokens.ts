import { linesOf } from "./credentials.js";
import { until } from "./waits.js";
import { isWorkerd } from "./workerd.js";

export type TokenSource = string | (() => string | Promise<string>);

const TOKEN = /^[\w.~+/=-]+$/;

/** Keeps a client's token. Calls that need a new one at the same time share one call of the user's function, except on workerd. */
export class Tokens {
  readonly #source: TokenSource | undefined;
  #token: string | undefined;
  #request: { token: Promise<string>; waiting: number } | undefined;

  constructor(source: TokenSource | undefined) {
    this.#source = source;
  }

  get isRenewable(): boolean {
    return typeof this.#source === "function";
  }

  /** Is null if the next request must wait for {@link get}. */
  get known(): string | undefined | null {
    return this.#token ?? (this.#source === undefined ? undefined : null);
  }

  async get(signal?: AbortSignal): Promise<string | undefined> {
    if (this.#token !== undefined || this.#source === undefined) return this.#token;
    if (isWorkerd) return (this.#token = await until(ask(this.#source), signal));
    const request = (this.#request ??= { token: ask(this.#source), waiting: 0 });
    request.waiting++;
    try {
      return (this.#token = await until(request.token, signal));
    } finally {
      if (--request.waiting === 0) this.#request = undefined; // so a function that hangs does not hold later calls
    }
  }

  /** Returns whether the next request has another token, or asks for one. */
  forget(refused = this.#token): boolean {
    if (refused === this.#token) this.#token = undefined;
    return this.isRenewable;
  }
}

async function ask(source: TokenSource): Promise<string> {
  const token: unknown = typeof source === "function" ? await source() : source;
  if (typeof token === "string" && TOKEN.test(token.trim())) return token.trim();
  const hint = typeof token === "string" && token.trim().startsWith("<") ? ", but this looks like a page of HTML" : "";
  throw new TypeError(`a token must consist of letters, digits and -._~+/=${hint}`);
}

export async function readToken(file: string): Promise<string> {
  const module = "node:fs/promises"; // a variable, so that bundlers for browsers leave it alone
  const files = (await import(/* webpackIgnore: true */ /* @vite-ignore */ module)) as { readFile(path: string): Promise<Uint8Array> };
  const content = await files.readFile(file).catch((error: Error) => {
    throw Object.assign(error, { message: `cannot read the token file ${file}: ${error.message}` });
  });
  const token = linesOf(content).join("\n");
  if (TOKEN.test(token)) return token;
  throw new TypeError(`${file} must contain only one token, without a name or role: letters, digits or characters of -._~+/=`);
}
