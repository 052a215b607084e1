// Keeps frameworks such as Next.js, which replace fetch, from caching the client's requests.
import { isWorkerd } from "./workerd.js";

/** A server may have a browser's globals too: those of a polyfill in Node, or those of a worker in Next.js's edge runtime. */
const isServer = "EdgeRuntime" in globalThis || !!(globalThis as { process?: { versions?: { node?: string } } }).process?.versions?.node;
const isBrowser = !isServer && ("document" in globalThis || "WorkerGlobalScope" in globalThis);

/**
 * A browser gets no option, because with it Chromium sends a CORS preflight before every request.
 * With a compatibility date before 2024-11-11, workerd lacks the option, and refuses it.
 */
export const NO_STORE: RequestInit = (isWorkerd ? "cache" in Request.prototype : !isBrowser) ? { cache: "no-store" } : {};

/**
 * While Next.js prerenders a route, its fetch fails at an uncached request; with Cache Components, it does so when the prerendering ends.
 * Next.js must get the error back, and then renders the route on demand.
 */
export function endsPrerendering(error: unknown): boolean {
  const digest = (error as { digest?: unknown } | undefined)?.digest;
  return digest === "DYNAMIC_SERVER_USAGE" || digest === "HANGING_PROMISE_REJECTION";
}
