// Tells the master what has become of a claimed page.
import type { Call, Cluster } from "./cluster.js";
import { LoggedOutError, ReplogError, TokenError, hasStatus, isRefusal, textOf } from "./errors.js";
import { type Action, POSITION_CONFLICTS, shortened } from "./jobs.js";
import { type Answer, requireNoContent } from "./outcomes.js";
import { type WirePage, pathOf } from "./pages.js";
import { changeLease } from "./pools.js";
import { positionOf } from "./writes.js";

/** What the reports need of their worker. */
interface Reporting {
  cluster: Cluster;
  reader: string;
  pauseMs?: (attempt: number) => number;
  endOfGrace: () => number;
}

/** After the grace period and this time, the worker ends the requests that are still open. */
export const LAST_WAIT_MS = 5000;
/** A lease also ends by itself. */
const PATIENCE_TO_END_MS = 2000;
/** After these, the job runs again. */
const MISHAPS_TO_STORE = 5;

export class Reporter {
  readonly #worker: Reporting;
  readonly #claimed: WirePage;
  readonly #halt: AbortSignal;
  readonly #positionPath: string;

  constructor(worker: Reporting, claimed: WirePage, halt: AbortSignal) {
    [this.#worker, this.#claimed, this.#halt] = [worker, claimed, halt];
    this.#positionPath = `/v1/readers/${pathOf(worker.reader)}/${pathOf(claimed.name)}`;
  }

  renew(call: Call): Promise<void> {
    return this.#tell({ action: "renew" }, call);
  }

  hasPositionMoved(call: Call): Promise<boolean> {
    const parse = ({ headers, body }: Answer) => {
      if (!headers.get("Content-Type")?.startsWith("text/plain")) throw new ReplogError("the response is not a position");
      return new TextDecoder().decode(body).trim() !== this.#claimed.from;
    };
    return this.#worker.cluster.send("GET", this.#positionPath, call, parse);
  }

  async release(): Promise<void> {
    await this.#endLease({ action: "release" });
  }

  async fail(text: string, cause?: unknown): Promise<void> {
    const { attempt = 1 } = this.#claimed;
    this.warn(`attempt ${attempt} has failed: ${text}`, cause);
    await this.#endLease({ action: "fail", error: shortened(text), pauseMs: this.#pauseAfter(attempt) });
  }

  store(): Promise<void> {
    const { name, from, next } = this.#claimed;
    const request = { headers: { "Content-Type": "text/plain", "If-Match": from }, body: next, asShared: positionOf(name, this.#worker.reader, from, next) };
    return this.#insist("the position was not stored", POSITION_CONFLICTS, (call) => this.#worker.cluster.send("PUT", this.#positionPath, { ...call, ...request }, requireNoContent));
  }

  /** Defers or parks the job. If the master refuses that, the job has failed. */
  wait(wait: Action): Promise<void> {
    return this.#insist(`the master has not taken the ${wait.action}`, [409], (call) => this.#tell(wait, call));
  }

  warn(text: string, cause?: unknown): void {
    this.#worker.cluster.warn(`${JSON.stringify(this.#claimed.name)}: ${text}`, cause);
  }

  /** Repeats a request until the grace period is over. With one of the conflicts, the job is somebody else's. */
  async #insist(failure: string, conflicts: number[], send: (call: Call) => Promise<void>): Promise<void> {
    const givesUp = () => performance.now() > this.#worker.endOfGrace() + PATIENCE_TO_END_MS;
    const warn = (error: unknown) => this.warn(`${failure}: ${textOf(error)}`);
    let mishaps = 0;
    const onMishap = (error: ReplogError) => {
      const stopsAllStreams = error instanceof TokenError || error.status === 401;
      if (!stopsAllStreams && ++mishaps > MISHAPS_TO_STORE) throw error;
      warn(error);
    };
    try {
      await send({ patienceMs: Infinity, givesUp, onMishap, signal: this.#halt });
    } catch (error) {
      if (givesUp() || isRefusal(error, ...conflicts)) {
        if (!(error instanceof ReplogError && error.problem?.offset === this.#claimed.next)) warn(error); // or else an earlier try has stored it
      } else if (error instanceof LoggedOutError || hasStatus(error, 401, 403)) {
        throw error;
      } else {
        await this.fail(`${failure}: ${textOf(error)}`); // for example, the master has no room for the position
      }
    }
  }

  async #endLease(action: Action): Promise<void> {
    const signal = AbortSignal.timeout(LAST_WAIT_MS + PATIENCE_TO_END_MS); // a slow handler may return after the halt
    await this.#tell(action, { patienceMs: PATIENCE_TO_END_MS, timeoutMs: 5000, signal }).catch((error: unknown) => {
      if (!isRefusal(error, 409)) this.warn(`the master did not get the ${action.action}: ${textOf(error)}`); // after a 409, the lease has ended already
    });
  }

  /** Returns nothing if the master chooses the pause. */
  #pauseAfter(attempt: number): number | undefined {
    const { pauseMs } = this.#worker;
    if (!pauseMs) return undefined;
    try {
      const ms = pauseMs(attempt);
      if (!Number.isFinite(ms) || ms < 0) throw new RangeError(`its result must be a number from 0 on, not ${textOf(ms)}`);
      return Math.ceil(ms);
    } catch (error) {
      this.warn(`the function pauseMs has failed, so the master chooses the pause: ${textOf(error)}`, error);
      return undefined;
    }
  }

  #tell(action: Action, call: Call): Promise<void> {
    const { name, lease } = this.#claimed;
    return changeLease(this.#worker.cluster, this.#worker.reader, name, { ...action, lease }, call, requireNoContent);
  }
}
