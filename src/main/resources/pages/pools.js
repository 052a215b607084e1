// @ts-check
// The pools of workers, updated continuously for the header and the view Workers. Only the active master knows them.
import { option } from './dom.js';
import { cluster, leader, onCluster } from './cluster.js';
import { ask, Refused, seen } from './nodes.js';
import { noteBacklogs } from './plots.js';
import { onArrival, view } from './views.js';

/** @import { Behind, Pool, Unclaimed } from './documents.js' */

const EVERY = 1000;
const WHEN_REFUSED = 10_000;
const LONGEST_WAIT = 10_000;
/** The master scans all streams of a pool to list the deferred ones, so the page asks for them less often. */
const DEFERRED_EVERY = 5000;
/** Work counts as stuck after this time without any worker, and after the longer one in any case. */
const WITHOUT_WORKER = 60_000;
const TOO_LONG = 900_000;

/**
 * list: the most urgent pool first, null while unknown; unclaimed: the readers that are behind without a pool;
 * chosen: the pool that the view shows; problem: why one of them is unknown;
 * isFailure: the problem is a fault, and not the token or the address.
 * @type {{list: Pool[] | null, unclaimed?: Unclaimed[], chosen: Pool & {behind: Behind[]} | null, problem: string | null, isFailure: boolean}}
 */
export const pools = { list: null, unclaimed: [], chosen: null, problem: null, isFailure: false };

const changes = new EventTarget();
let wake = () => {};
/**
 * The last list of deferred streams, with its path and the time of its arrival.
 * @type {{path: string, at: number, behind: Behind[]} | null}
 */
let lastDeferred = null;

/** @param {() => void} listener */
export const onPools = (listener) => changes.addEventListener('change', listener);

/** Asks the master again at once. */
export function refresh() {
  lastDeferred = null;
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
async function readDeferred(path) {
  if (lastDeferred?.path !== path || performance.now() - lastDeferred.at >= DEFERRED_EVERY) {
    const { behind } = await read(`${path}&state=deferred`);
    lastDeferred = { path, at: performance.now(), behind };
  }
  const age = performance.now() - lastDeferred.at;
  return lastDeferred.behind.filter(({ state }) => state === 'deferred')
    .map((stream) => ({ ...stream, retryInMs: Math.max(0, (stream.retryInMs ?? 0) - age) }))
    .toSorted((one, other) => one.retryInMs - other.retryInMs);
}

/**
 * Reads a pool, and adds its deferred streams, which the master lists only on request.
 * @type {(name: {reader: string, prefix: string}) => Promise<Pool & {behind: Behind[]}>}
 */
async function readPool({ reader, prefix }) {
  const path = `v1/pools/${encodeURIComponent(reader)}?prefix=${encodeURIComponent(prefix)}`;
  /** @type {Pool & {behind: Behind[]}} */
  const pool = await read(path);
  if (!pool.deferred) {
    lastDeferred = null;
    return pool;
  }
  const listed = new Set(pool.behind.map(({ name }) => name));
  const deferred = (await readDeferred(path)).filter(({ name }) => !listed.has(name));
  return { ...pool, behind: [...pool.behind, ...deferred] };
}

/** @param {unknown} failure */
function explain(failure) {
  if (!(failure instanceof Refused)) throw failure;
  if (failure.status === 401) return; // the page asks for another token
  pools.isFailure = ![400, 403].includes(failure.status);
  pools.problem = `The pools are unknown: ${failure.message}.`;
}

async function load() {
  /** @type {typeof pools} */
  const found = { list: null, unclaimed: [], chosen: null, problem: null, isFailure: false };
  if (cluster.denied === null && cluster.lead === null) {
    Object.assign(pools, found, { problem: 'No master leads now, and only the active master knows the pools.', isFailure: true });
    return;
  }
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
    source = JSON.stringify([leader(), cluster.isSettled, cluster.denied]);
    if (source !== before) refresh();
  });
  onArrival(refresh);
  follow();
}
