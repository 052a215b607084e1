// Decides which attempts of concurrent calls share a request, and when that request leaves.
// The rule is that of all three libraries: the waiting attempts leave together as soon as they are at least as many as those under way.
import type { Place, Queue } from "./queue.js";
import { microtasks, onAbort } from "./waits.js";
import { isWorkerd } from "./workerd.js";

/** The place of an attempt in a request. */
export interface Seat<R> extends Place {
  /** Is absent if the attempt has the request to itself. */
  shared?: SharedRequest<R>;
}

interface Waiter<R> {
  bytes: number;
  hasLeft: boolean;
  admit: (seat: Seat<R>) => void;
  refuse: (error: unknown) => void;
}

const MAX_BYTES = 65_536 - '{"writes":[]}'.length;
/** Many callers then have several requests, so the program prepares one while the nodes serve another. */
const MAX_WRITES = 128;
/** After this wait, the open requests count as slow, and no longer hold up other attempts. */
const LONGEST_WAIT_MS = 50;
/** The callers of a finished request need some microtasks to make their next calls. */
const MICROTASKS_TO_GATHER = 64;
const SUSPENSION_MS = 60_000;

export class Sharing<R> {
  readonly #groups: Group<R>[] = [];
  /** When each URL may get shared requests again. */
  readonly #suspended = new Map<string, number>();

  isOpen(url: string): boolean {
    const end = this.#suspended.get(url);
    return end === undefined || (performance.now() >= end && this.#suspended.delete(url));
  }

  /** Makes the attempts to a URL go alone for a minute. */
  suspend(url: string): void {
    this.#suspended.set(url, performance.now() + SUSPENSION_MS);
  }

  /** Waits until the attempt's request has a place in the lane. Positions have no lane, so they never share a request with appends. */
  enter(url: string, token: string | undefined, lane: Queue | undefined, write: string, signal?: AbortSignal): Promise<Seat<R>> {
    let group = this.#groups.find((one) => one.url === url && one.token === token && one.lane === lane);
    if (!group) this.#groups.push((group = new Group<R>(url, token, lane, (idle) => this.#forget(idle))));
    return group.enter(1 + write.length * (/[\u0080-\uffff]/.test(write) ? 3 : 1), signal);
  }

  #forget(group: Group<R>): void {
    const index = this.#groups.indexOf(group);
    if (index >= 0) this.#groups.splice(index, 1);
  }
}

/** The attempts that may share a request. */
class Group<R> {
  readonly #onIdle: (group: Group<R>) => void;
  readonly #waiting = new Set<Waiter<R>>();
  #waitingBytes = 0;
  /** The attempts of each open request that is not slow. */
  readonly #open = new Set<Waiter<R>[]>();
  #underWay = 0;
  #isGathering = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly url: string, readonly token: string | undefined, readonly lane: Queue | undefined, onIdle: (group: Group<R>) => void) {
    this.#onIdle = onIdle;
  }

  enter(bytes: number, signal?: AbortSignal): Promise<Seat<R>> {
    if (!this.#isGathering) void this.#gather();
    return new Promise((resolve, reject) => {
      let forget = () => {};
      // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- the reason of a signal may be any value
      const waiter: Waiter<R> = { bytes, hasLeft: false, admit: (seat) => (forget(), resolve(seat)), refuse: (error) => (forget(), reject(error)) };
      this.#waiting.add(waiter);
      this.#waitingBytes += bytes;
      forget = onAbort(signal, () => {
        waiter.hasLeft = true;
        this.#remove(waiter);
        if (!this.#isGathering) void this.#gather();
        waiter.refuse(signal?.reason);
      });
    });
  }

  async #gather(): Promise<void> {
    this.#isGathering = true;
    await microtasks(MICROTASKS_TO_GATHER);
    this.#isGathering = false;
    this.#dispatch();
  }

  #dispatch(): void {
    // a full request has no room for company, so it does not wait
    while (this.#waiting.size > 0 && (this.#waiting.size >= Math.min(this.#underWay, MAX_WRITES) || this.#waitingBytes > MAX_BYTES)) {
      this.#stopTimer();
      void this.#admit(this.#take());
    }
    if (this.#waiting.size > 0) this.#timer ??= setTimeout(() => this.#passSlowRequests(), LONGEST_WAIT_MS);
    else this.#stopTimer();
    if (this.#open.size === 0) this.#onIdle(this);
  }

  #passSlowRequests(): void {
    this.#open.clear();
    this.#underWay = 0;
    this.#dispatch();
  }

  #stopTimer(): void {
    if (this.#timer !== undefined) clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #take(): Waiter<R>[] {
    const taken: Waiter<R>[] = [];
    let bytes = 0;
    for (const waiter of this.#waiting) {
      bytes += waiter.bytes;
      if (taken.length === MAX_WRITES || (bytes > MAX_BYTES && taken.length > 0)) break;
      this.#remove(waiter);
      taken.push(waiter);
    }
    return taken;
  }

  #remove(waiter: Waiter<R>): void {
    if (this.#waiting.delete(waiter)) this.#waitingBytes -= waiter.bytes;
  }

  /** On workerd, no attempt waits for an open request. So only the calls of one run of microtasks share, and these belong to one incoming request. */
  async #admit(waiters: Waiter<R>[]): Promise<void> {
    if (!isWorkerd) {
      this.#open.add(waiters);
      this.#underWay += waiters.length;
    }
    let place: Place | undefined;
    try {
      place = await this.lane?.enter();
    } catch (error) {
      for (const waiter of waiters) waiter.refuse(error);
      return this.#close(waiters);
    }
    const present = waiters.filter(({ hasLeft }) => !hasLeft);
    const shared = present.length > 1 ? new SharedRequest<R>() : undefined;
    let seated = present.length;
    const leave = () => {
      if (--seated > 0) return;
      shared?.abandon();
      place?.leave();
      this.#close(waiters);
    };
    if (seated === 0) leave();
    const seat = { outage: place?.outage, leave, shared };
    for (const waiter of present) waiter.admit(seat);
  }

  #close(waiters: Waiter<R>[]): void {
    if (!this.#open.delete(waiters)) return;
    this.#underWay -= waiters.length;
    if (this.#isGathering) return;
    if (this.#waiting.size > 0) void this.#gather();
    else this.#dispatch();
  }
}

/** A request of several attempts. They all get their seats at once, and join in the next microtask. */
export class SharedRequest<R> {
  readonly #writes: string[] = [];
  readonly #end = new AbortController();
  #response: Promise<R> | undefined;
  #isAnswered = false;

  /** Only the `send` of the first attempt runs. */
  join(write: string, send: (writes: string[], signal: AbortSignal) => Promise<R>): { index: number; response: Promise<R> } {
    this.#response ??= Promise.resolve().then(() => send(this.#writes, this.#end.signal)).finally(() => (this.#isAnswered = true));
    return { index: this.#writes.push(write) - 1, response: this.#response };
  }

  /** Ends the request if it is still open, because no attempt waits for it any more. */
  abandon(): void {
    if (!this.#isAnswered) this.#end.abort();
  }
}
