// Sends a request through the dispatcher below Node's fetch, which takes a fraction of the CPU time.
// That dispatcher is global, so a program's own authorities, proxy or MockAgent apply as they do to fetch.
import { type Exchange, firstSilenceMs } from "./exchange.js";
import type { Answer } from "./outcomes.js";
import { joined } from "./values.js";
import { onAbort } from "./waits.js";

/** What the client uses of undici's interface Dispatcher. */
export interface Dispatcher {
  dispatch(request: object, handler: object): boolean;
}

interface Controller {
  abort(reason: Error): void;
}

type Fields = Record<string, string | string[] | undefined>;

interface Host {
  [key: symbol]: Dispatcher | undefined;
  process: { getBuiltinModule(name: "node:zlib"): { gunzipSync(data: Uint8Array, options: object): Uint8Array } };
}

/** Every copy of undici, and so Node's own, keeps the global dispatcher here. The number is the version of its interface. */
const GLOBAL_DISPATCHER = Symbol.for("undici.globalDispatcher.2");
const host = globalThis as unknown as Host;
/** What undici allows in a header. It would report any other value like a failure of the connection. */
const HEADER_VALUE = /^[\t -~\x80-\xff]*$/;

let [lastFetch, isNodesFetch]: [unknown, boolean] = [undefined, false];

/** Returns nothing unless the global fetch is Node's own. Next.js and mocks replace that function, and must see the requests. */
export function globalDispatcher(): Dispatcher | undefined {
  if (globalThis.fetch !== lastFetch) {
    lastFetch = globalThis.fetch;
    isNodesFetch = String(lastFetch).includes("internal/deps/undici");
    if (isNodesFetch) new Headers(); // makes Node load undici
  }
  return isNodesFetch ? host[GLOBAL_DISPATCHER] : undefined;
}

/** Throws at once if a header is invalid, or if the signal has aborted. Adds the headers of fetch that nodes, caches and firewalls act on. */
export function dispatch(dispatcher: Dispatcher, exchange: Exchange): Promise<Answer> {
  const { method, url, target, headers, body, mostBytes, signal } = exchange;
  signal?.throwIfAborted();
  for (const name in headers) if (!HEADER_VALUE.test(headers[name] as string)) throw new TypeError(`the header ${name} cannot have the value ${JSON.stringify(headers[name])}`);
  headers["User-Agent"] = "node";
  headers["Accept-Encoding"] ??= "gzip";
  if (method === "GET" || method === "HEAD") headers["Cache-Control"] = "no-cache";
  const slash = url.indexOf("/", "https://".length);
  const [origin, path] = slash < 0 ? [url, target] : [url.slice(0, slash), url.slice(slash) + target];
  // Without `reset: false`, undici closes the connection after a HEAD. The timer below is the only timeout.
  const request = { origin, path, method, headers, body, reset: false, headersTimeout: 0, bodyTimeout: 0 };
  return new Promise((resolve, reject) => {
    const parts: Uint8Array[] = [];
    let [status, fields, bytes] = [0, {} as Fields, 0];
    /** The controller is absent until the request has a connection. */
    let controller: Controller | undefined, abortion: Error | undefined;
    const end = () => (clearTimeout(timer), forget?.());
    const answer = (data?: Uint8Array) => (end(), resolve({ status, headers: headersOf(fields), body: data ?? new Uint8Array(), isTooLong: !data, isHead: method === "HEAD" }));
    const fail = (cause: unknown) => (end(), reject(new Error("the request has failed", { cause }))); // as fetch reports it
    const abort = (why: string) => (fail((abortion = new Error(why))), controller?.abort(abortion));
    const timer = setTimeout(abort, firstSilenceMs(exchange), "timeout") as unknown as number & { refresh?: () => void };
    const forget = signal && onAbort(signal, () => abort("the call has ended"));
    const handler = {
      onRequestStart: (started: Controller) => (abortion ? started.abort(abortion) : void (controller = started)),
      onResponseStart(_: Controller, code: number, head: Fields, reason?: string) {
        if (code >= 200) timer.refresh?.();
        // Such a body of HTTP/1 ends with its connection. HTTP/2 has no reason phrase, and frames each body.
        if (reason && !head["content-length"] && !head["transfer-encoding"]) head.connection = "close";
        [status, fields] = [code, head];
      },
      onResponseData(_: Controller, part: Uint8Array) {
        timer.refresh?.();
        parts.push(part);
        if ((bytes += part.length) <= mostBytes) return;
        answer();
        abort("the response is too long");
      },
      onResponseEnd() {
        try {
          answer(decompressed(parts.length === 1 ? (parts[0] as Uint8Array) : joined(parts), fields["content-encoding"]?.toString().toLowerCase(), mostBytes));
        } catch (error) {
          fail(error);
        }
      },
      onResponseError: (_: Controller, error: Error) => fail(error),
    };
    try {
      dispatcher.dispatch(request, handler);
    } catch (error) {
      fail(error);
    }
  });
}

function headersOf(fields: Fields): Answer["headers"] {
  const get = (name: string) => fields[name.toLowerCase()]?.toString() ?? null;
  return { get, has: (name) => get(name) !== null };
}

/** Returns nothing if the result would be longer than `mostBytes`. */
function decompressed(data: Uint8Array, encoding: string | undefined, mostBytes: number): Uint8Array | undefined {
  if (!encoding || encoding === "identity" || data.length === 0) return data;
  if (encoding !== "gzip") throw new Error(`the response has the Content-Encoding ${encoding}, which the client has not asked for`);
  try {
    return host.process.getBuiltinModule("node:zlib").gunzipSync(data, { maxOutputLength: mostBytes });
  } catch (error) {
    if ((error as { code?: string }).code === "ERR_BUFFER_TOO_LARGE") return undefined;
    throw error;
  }
}
