// @ts-check
// The view Workers: the pools, their backlog over time, and the streams that one pool has not finished.
import { byId, h, option, short } from './dom.js';
import { count, duration, number } from './format.js';
import * as job from './job.js';
import { drawBacklogs } from './plots.js';
import { hasNoWorker, isLate, nameOf, onPools, pools, unfinished, wantedPool } from './pools.js';
import { link, onArrival, view } from './views.js';
import { cell, empty, note, status, table, update } from './widgets.js';

/** @import { Behind, Pool, Unclaimed } from './documents.js' */

/** Set from a click on a pool until the view has scrolled to its streams. */
let isPoolClicked = false;

/** @type {(one: {reader: string, prefix: string}, other: {reader: string, prefix: string} | null) => boolean} */
const isSame = (one, other) => one.reader === other?.reader && one.prefix === other.prefix;

/**
 * The state of the backlog. It is never green beside a parked job, and a pool that has lost appends is not up to date.
 * @param {Pool} pool
 */
function backlogState(pool) {
  const { streams, failing, deferred, parked, dropped } = pool;
  if (failing > 0) return status('bad', `${number(failing)} stuck`);
  if (streams === 0) return !parked && !dropped && status('ok', deferred ? 'nothing due' : 'up to date');
  if (hasNoWorker(pool)) return status('warn', 'no worker');
  return isLate(pool) ? status('warn', 'behind') : !parked && status('ok', 'working');
}

/** @param {Pool} pool */
function stateOf(pool) {
  const { deferred = 0, parked = 0, dropped = 0 } = pool;
  return [
    parked > 0 && status('bad', `${number(parked)} parked`),
    backlogState(pool),
    dropped > 0 && status('warn', `${count(dropped, 'append')} dropped`),
    deferred > 0 && status('mute', `${number(deferred)} deferred`),
  ].map((line) => line && h('div', {}, line));
}

/** @param {Pool} pool */
function poolRow(pool) {
  const { reader, prefix } = pool;
  const isChosen = isSame(pool, wantedPool());
  return h('tr', { class: isChosen && 'chosen' },
    h('th', { scope: 'row' },
      link({ view: 'workers', reader, prefix }, { 'aria-current': isChosen && 'true' }, short(reader, Infinity)),
      h('div', { class: 'mark' }, prefix === '' ? 'all streams' : short(prefix, Infinity))),
    h('td', { class: 'state' }, stateOf(pool)),
    cell('backlog', number(pool.appends)),
    cell('oldest wait', pool.streams === 0 ? '–' : duration(pool.oldestWaitMs)),
    cell('workers', `${number(pool.running)} busy, ${number(pool.idleWorkers)} idle`));
}

/** @type {(pool: Pool, stream: Behind) => HTMLElement} */
function streamRow({ reader, prefix }, stream) {
  const isChosen = stream.name === option('stream');
  return h('tr', { class: isChosen && 'chosen' },
    h('th', { scope: 'row' },
      link({ view: 'workers', reader, prefix, stream: stream.name }, { 'aria-current': isChosen && 'true' }, short(stream.name, Infinity)),
      stream.error && h('div', { class: 'mark cause' }, short(stream.error, 100))),
    h('td', { class: 'state' }, job.stateOf(stream),
      stream.state === 'deferred' && h('div', { class: 'mark' }, `due in ${duration(stream.retryInMs ?? 0)}`)),
    cell('backlog', number(stream.lag)),
    cell('attempt', stream.attempt ? number(stream.attempt) : '–'),
    cell('waits', job.waitOf(stream)));
}

/** @param {Unclaimed} work */
const unclaimedNote = ({ reader, prefix, streams }) => h('p', { class: 'note warn' }, h('strong', {}, 'Work may wait:'), ' ',
  h('span', {}, link({ view: 'workers', reader, prefix }, {}, short(reader, Infinity)),
    ` has at least ${count(streams, 'stream')} behind, and no worker has claimed at this master.`));

function poolList() {
  const { list } = pools;
  if (list === null) return pools.problem === null && empty('Loading …');
  if (list.length > 0) return table(['reader and prefix', 'state', '#backlog', '#oldest wait', '#workers'], list.map(poolRow));
  return empty('No worker has claimed work from the active master. A pool appears with its first claim, such as:',
    h('code', {}, 'replog stream work orders/ --reader mailer -- ./send-mail'));
}

/** @param {Pool & {behind: Behind[]}} pool */
function streamCount(pool) {
  const { behind, deferred = 0, parked = 0 } = pool;
  const all = unfinished(pool);
  const shown = deferred > 0 ? `${behind.length} of ${count(all, 'stream')}` : `The ${behind.length} most urgent of ${number(all)}`;
  return [
    behind.length < all ? shown : count(all, 'stream'),
    parked > 0 && `${number(parked)} parked`,
    deferred > 0 && `${number(deferred)} deferred`,
  ].filter(Boolean).join(', ');
}

/** @param {Pool} pool */
const droppedNote = ({ dropped = 0 }) => dropped > 0 && note('warn', `${count(dropped, 'append')} dropped:`,
  'since this master has known the pool, an expiry, a deletion, a cap or a cut has taken work that no worker had finished.');

/** @param {Pool & {behind: Behind[]}} pool */
function streamList(pool) {
  if (pool.behind.length > 0) {
    return table(['stream and error', 'state', '#backlog', '#attempt', '#waits'], pool.behind.map((stream) => streamRow(pool, stream)));
  }
  if (unfinished(pool) > 0) return empty('Loading …');
  return empty(pool.dropped ? 'No other append waits.' : 'The workers have finished every append.');
}

function draw() {
  if (view() !== 'workers') return;
  const { list, unclaimed = [], problem } = pools;
  const chosen = pools.chosen && isSame(pools.chosen, wantedPool()) ? pools.chosen : null;
  update(byId('pools'), problem !== null && note(pools.isFailure ? 'bad' : 'warn', '', short(problem, 400)),
    unclaimed.map(unclaimedNote), poolList());
  byId('backlog-panel').hidden = !list?.length;
  if (list?.length) drawBacklogs([...new Set([...(chosen ? [chosen] : []), ...list.toSorted((a, b) => b.appends - a.appends)].map(nameOf))]);
  byId('behind-panel').hidden = chosen === null;
  if (chosen) {
    update(byId('h-behind'), 'Unfinished streams ', h('span', { class: 'unit' }, short(nameOf(chosen), Infinity)));
    update(byId('behind-count'), streamCount(chosen));
    update(byId('behind'), h('div', {}, droppedNote(chosen)), streamList(chosen));
    if (isPoolClicked) byId('behind-panel').scrollIntoView({ block: 'nearest' });
    isPoolClicked = false;
  }
  job.draw(chosen);
}

export function start() {
  job.start();
  byId('pools').addEventListener('click', ({ target }) => {
    isPoolClicked = target instanceof HTMLAnchorElement;
  });
  onPools(draw);
  onArrival(() => {
    draw();
    if (view() === 'workers' && option('stream') !== null) job.reveal();
  });
}
