// Follows any number of streams over one connection.
import type { Call, Cluster } from "./cluster.js";
import { type ReplogError, errorOf, hasStatus, isRefusal } from "./errors.js";
import { BEGINNING, type Page, type WirePage, pageOf, poll } from "./pages.js";
import { interruptible, onAbort } from "./waits.js";

export interface FollowOptions {
  /**
   * Gets the error of a stream that cannot be read, while the others go on. Without it, the loop throws the error.
   * An error without a `stream` comes from the token function, a proxy or a node that is not the master, and the follower tries again after a pause.
   */
  onError?: (error: ReplogError) => void | Promise<void>;
  /** Ends the loop, without an error. */
  signal?: AbortSignal;
}

const POLL_STREAMS = 100;
const POLL_BYTES = 60_000;
const WAIT_MS = 20_000;
/** Several polls take turns, and share this wait. */
const ROUND_MS = 500;

/** Yields pages until no stream is left. A new loop over it goes on where the last one has ended. */
export class Follower<T = unknown> implements AsyncIterable<Page<T>> {
  readonly #cluster: Cluster;
  readonly #offsets: Map<string, string>;
  readonly #options: FollowOptions;
  #poll: AbortController | undefined;

  constructor(cluster: Cluster, offsets: Map<string, string>, options: FollowOptions) {
    this.#cluster = cluster;
    this.#offsets = offsets;
    this.#options = options;
  }

  /** The offset after the last page of each stream that is still followed. `follow` can go on from these. */
  get offsets(): Record<string, string> {
    return Object.fromEntries(this.#offsets);
  }

  /** Also follows this stream, unless it is followed already. */
  add(name: string, offset: string = BEGINNING): void {
    if (this.#offsets.has(name)) return;
    this.#offsets.set(name, offset);
    this.#poll?.abort();
  }

  remove(name: string): void {
    if (this.#offsets.delete(name)) this.#poll?.abort();
  }

  [Symbol.asyncIterator](): AsyncGenerator<Page<T>, void> {
    return interruptible((left) => this.#pages(left));
  }

  async *#pages(left: AbortSignal): AsyncGenerator<Page<T>, void> {
    const { onError, signal } = this.#options;
    const isOver = () => left.aborted || signal?.aborted;
    const refused = new Set<string>(); // streams for which the token was renewed
    for (let hasNews = true; this.#offsets.size > 0 && !isOver(); ) {
      const groups = groupsOf(this.#offsets);
      const waitMs = groups.length === 1 ? WAIT_MS : hasNews ? 0 : Math.floor(ROUND_MS / groups.length);
      hasNews = false;
      for (const group of groups) {
        for (const wire of await this.#ask(group, waitMs, groups.length > 1, left)) {
          const { name, status } = wire;
          hasNews = true;
          if (isOver()) return;
          if (this.#offsets.get(name) !== group.get(name)) continue; // the caller has removed it meanwhile
          if (status === 403 && !refused.has(name) && this.#cluster.tokens.forget()) {
            refused.add(name);
            continue;
          }
          refused.delete(name);
          if (status === 200 && !wire.closed) this.#offsets.set(name, wire.next);
          else this.#offsets.delete(name);
          if (status !== 200) {
            if (!onError) throw errorOf(wire, name);
            await onError(errorOf(wire, name));
          } else if (wire.messages?.length || wire.base64 || wire.closed || wire.skipped) {
            yield pageOf<T>(wire);
          }
        }
      }
    }
  }

  async #ask(group: Map<string, string>, wait: number, takesTurns: boolean, left: AbortSignal): Promise<WirePage[]> {
    const current = (this.#poll = new AbortController());
    const forgets = [left, this.#options.signal].map((signal) => onAbort(signal, () => current.abort()));
    try {
      const call = { query: { wait }, patienceMs: Infinity, takesTurns, onMishap: this.#options.onError, signal: current.signal };
      return current.signal.aborted ? [] : await this.#pollApart(group, call);
    } catch (error) {
      if (current.signal.aborted) return [];
      // a stream that waits for the archive must not stop those of the other polls
      if (hasStatus(error, 503) && error.problem?.afterGap === undefined) return [];
      throw error;
    } finally {
      this.#poll = undefined;
      for (const forget of forgets) forget();
    }
  }

  /** A node refuses the whole poll for one invalid name or offset, or one gap in the archive. Polls for single streams show which it is. */
  async #pollApart(group: Map<string, string>, call: Call): Promise<WirePage[]> {
    try {
      return await poll(this.#cluster, group, call);
    } catch (error) {
      if (!isRefusal(error, 400, 413, 503) || (error.status === 503 && error.problem.afterGap === undefined)) throw error;
      if (group.size === 1) return Array.from(group, ([name, from]) => ({ ...error.problem, name, from, next: from, closed: false }));
      const pages: WirePage[] = [];
      for (const one of group) pages.push(...(await this.#pollApart(new Map([one]), { ...call, query: { wait: 0 } })));
      return pages;
    }
  }
}

function groupsOf(offsets: Map<string, string>): Map<string, string>[] {
  const groups: Map<string, string>[] = [];
  const encoder = new TextEncoder();
  let size = 0;
  for (const [name, offset] of offsets) {
    const { length } = encoder.encode(JSON.stringify([name, offset]));
    let group = groups.at(-1);
    if (!group || group.size === POLL_STREAMS || size + length > POLL_BYTES) {
      groups.push((group = new Map<string, string>()));
      size = 0;
    }
    group.set(name, offset);
    size += length;
  }
  return groups;
}
