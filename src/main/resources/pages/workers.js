// @ts-check
// The view Workers: the pools, their backlog over time, and the streams that one pool has not finished.
import { byId, h, option, short } from './dom.js';
import { count, duration, number } from './format.js';
import * as job from './job.js';
import { drawBacklogs } from './plots.js';
import { hasNoWorker, isLate, nameOf, onPools, pools, wantedPool } from './pools.js';
import { link, onArrival, view } from './views.js';
import { cell, empty, note, status, table, update } from './widgets.js';

/** @import { Behind, Pool, Unclaimed } from './documents.js' */

/** Set from a click on a pool until the view has scrolled to its streams. */
let isPoolClicked = false;

/** @type {(one: {reader: string, prefix: string}, other: {reader: string, prefix: string} | null) => boolean} */
const isSame = (one, other) => one.reader === other?.reader && one.prefix === other.prefix;

/** @param {Pool} pool */
function stateOf(pool) {
  if (pool.failing > 0) return status('bad', `${number(pool.failing)} stuck`);
  if (pool.streams === 0) return status('ok', 'up to date');
  if (hasNoWorker(pool)) return status('warn', 'no worker');
  return isLate(pool) ? status('warn', 'behind') : status('ok', 'working');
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
    h('td', { class: 'state' }, job.stateOf(stream)),
    cell('backlog', number(stream.lag)),
    cell('attempt', stream.attempt ? number(stream.attempt) : '–'),
    cell('waits', duration(stream.sinceMs)));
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
    const { behind, streams } = chosen;
    update(byId('h-behind'), 'Unfinished streams ', h('span', { class: 'unit' }, short(nameOf(chosen), Infinity)));
    update(byId('behind-count'), behind.length < streams ? `The ${behind.length} most urgent of ${number(streams)}` : count(streams, 'stream'));
    update(byId('behind'), behind.length === 0
      ? empty('The workers have finished every append.')
      : table(['stream and error', 'state', '#backlog', '#attempt', '#waits'], behind.map((stream) => streamRow(chosen, stream))));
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
