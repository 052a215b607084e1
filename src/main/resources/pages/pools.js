// @ts-check
// The pools of workers, updated continuously for the header and the view Workers. Only the active master knows them.
import { option } from './dom.js';
import { cluster, leader, onCluster } from './cluster.js';
import { ask, Refused, seen } from './nodes.js';
import { noteBacklogs } from './plots.js';
import { onArrival, view } from './views.js';

/** @import { Behind, Pool, Unclaimed } from './documents.js' */
/**
 * askedAt: the time at which the page began to read the pool; askedFor: the stream in the page's address at that time.
 * @typedef {Pool & {behind: Behind[], askedAt: number, askedFor: string | null}} ChosenPool
 */

const EVERY = 1000;
const WHEN_REFUSED = 10_000;
const LONGEST_WAIT = 10_000;
/** The master scans all streams of a pool to list the parked or the deferred ones, so the page asks for them less often. */
const SCAN_EVERY = 5000;
/** The master lists so many streams at most. */
const LISTED = 100;
/** Work counts as stuck after this time without any worker, and after the longer one in any case. */
const WITHOUT_WORKER = 60_000;
const TOO_LONG = 900_000;

/**
 * list: the most urgent pool first, null while unknown; unclaimed: the readers that are behind without a pool;
 * chosen: the pool that the view shows; problem: why one of them is unknown;
 * isFailure: the problem is a fault, and not the token or the address.
 * @type {{list: Pool[] | null, unclaimed?: Unclaimed[], chosen: ChosenPool | null, problem: string | null, isFailure: boolean}}
 */
export const pools = { list: null, unclaimed: [], chosen: null, problem: null, isFailure: false };

const changes = new EventTarget();
let wake = () => {};
/**
 * The path of each recent scan -> its streams, and the time of their arrival.
 * @type {Map<string, {at: number, behind: Behind[]}>}
 */
let scans = new Map();

/** @param {() => void} listener */
export const onPools = (listener) => changes.addEventListener('change', listener);

/** Asks the master again at once. */
export function refresh() {
  scans = new Map(); // a running scan fills the old map
  wake();
}

/** @param {{reader: string, prefix: string}} pool */
export const nameOf = ({ reader, prefix }) => `${reader} · ${prefix}*`;

/** @param {Pool} pool */
export const hasNoWorker = (pool) => pool.running + pool.idleWorkers === 0;

/**
 * Whether work waits too long. The wait of a failing stream is reported as a failure instead.
 * @param {Pool} pool
 */
export const isLate = (pool) => pool.failing === 0 && pool.oldestWaitMs >= (hasNoWorker(pool) ? WITHOUT_WORKER : TOO_LONG);

/**
 * The number of streams with a backlog, a deferred job or a parked job.
 * @param {Pool} pool
 */
export const unfinished = ({ streams, deferred, parked }) => streams + deferred + parked;

/** @param {Pool} pool */
function urgency(pool) {
  if (pool.failing > 0 || pool.parked) return 3;
  if (isLate(pool)) return 2;
  return pool.dropped ? 1 : 0;
}

/** The pool in the page's address, or else the most urgent one. */
export function wantedPool() {
  const reader = option('reader');
  return reader === null ? pools.list?.[0] ?? null : { reader, prefix: option('prefix') ?? '' };
}

/** @param {string} path */
const read = async (path) => (await ask(leader(), path, { signal: AbortSignal.timeout(LONGEST_WAIT) })).body;

/** @type {(path: string) => Promise<Behind[]>} */
async function scan(path) {
  const recent = scans;
  for (const [known, { at }] of recent) if (performance.now() - at >= SCAN_EVERY) recent.delete(known);
  const found = recent.get(path) ?? { behind: /** @type {Behind[]} */ ((await read(path)).behind), at: performance.now() };
  recent.set(path, found);
  const age = performance.now() - found.at;
  return found.behind.map((stream) => (stream.state === 'deferred' ? { ...stream, retryInMs: Math.max(0, (stream.retryInMs ?? 0) - age) } : stream));
}

/**
 * Reads a pool, and adds what the master's list leaves out: parked streams, deferred streams, and the stream in the page's address.
 * @type {(name: {reader: string, prefix: string}) => Promise<ChosenPool>}
 */
async function readPool({ reader, prefix }) {
  const path = `v1/pools/${encodeURIComponent(reader)}?prefix=${encodeURIComponent(prefix)}`;
  const [askedAt, chosen] = [performance.now(), option('stream')];
  /** @type {Pool & {behind: Behind[]}} */
  const pool = await read(path);
  const all = [...pool.behind];
  /** @param {Behind[]} more */
  const add = (more) => all.push(...more.filter(({ name }) => !all.some((listed) => listed.name === name)));
  if (all.filter(({ state }) => state === 'parked').length < Math.min(pool.parked, LISTED)) add(await scan(`${path}&state=parked`));
  // during an upgrade, the master may not know the parameters order and stream, so only a large pool needs them
  if (pool.deferred > 0) add(await scan(`${path}&state=deferred${pool.deferred > LISTED ? '&order=due' : ''}`));
  if (chosen?.startsWith(prefix) && all.length < unfinished(pool) && !all.some(({ name }) => name === chosen)) {
    add((await read(`${path}&stream=${encodeURIComponent(chosen)}`)).behind);
  }
  /** @param {Behind} stream */
  const rank = ({ state, retryInMs = 0 }) => (state === 'parked' ? -2 : state === 'deferred' ? retryInMs : -1);
  return { ...pool, behind: all.toSorted((one, other) => rank(one) - rank(other)), askedAt, askedFor: chosen };
}

/** @param {unknown} failure */
function explain(failure) {
  if (!(failure instanceof Refused)) throw failure;
  if (failure.status === 401) return; // the page asks for another token
  pools.isFailure = ![400, 403].includes(failure.status);
  pools.problem = `The pools are unknown: ${failure.message}.`;
}

/** @returns {typeof pools} */
const nothing = () => ({ list: null, unclaimed: [], chosen: null, problem: null, isFailure: false });

/** Drops the pools if the page has no master to ask, because they would get old. Returns whether it has. */
function dropWithoutMaster() {
  const { own, lead, connected, isSettled } = cluster;
  if (!isSettled || (connected && lead !== null)) return false;
  const problem = connected ? 'No master leads now, and only the active master knows the pools.' : `The pools are unknown: ${own?.node} does not answer.`;
  Object.assign(pools, nothing(), { problem, isFailure: true });
  return true;
}

async function load() {
  const found = nothing();
  if (dropWithoutMaster()) return;
  try {
    /** @type {{pools: Pool[], unclaimed?: Unclaimed[]}} */
    const { pools: list, unclaimed } = await read('v1/pools');
    found.unclaimed = unclaimed;
    found.list = list.toSorted((one, other) => urgency(other) - urgency(one));
    pools.list = found.list;
    noteBacklogs(new Map(list.map((pool) => [nameOf(pool), pool.appends])));
    const wanted = view() === 'workers' && wantedPool();
    if (wanted) found.chosen = await readPool(wanted);
    Object.assign(pools, found);
  } catch (failure) {
    Object.assign(pools, found);
    explain(failure);
  }
}

async function follow() {
  for (;;) {
    await seen();
    let isWoken = false;
    wake = () => { isWoken = true; };
    if (cluster.isSettled || cluster.denied !== null) {
      await load().catch(reportError);
      changes.dispatchEvent(new Event('change'));
    }
    if (isWoken) continue;
    await new Promise((done) => {
      wake = () => done(null);
      setTimeout(done, pools.list === null && pools.problem !== null && !pools.isFailure ? WHEN_REFUSED : EVERY);
    });
  }
}

export function start() {
  let source = '';
  onCluster(() => {
    const before = source;
    source = JSON.stringify([leader(), cluster.isSettled, cluster.connected, cluster.denied]);
    if (source === before) return;
    if (dropWithoutMaster()) changes.dispatchEvent(new Event('change'));
    refresh();
  });
  onArrival(refresh);
  follow();
}
