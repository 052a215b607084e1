// @ts-check
// The header's list of what is stuck. Each item links to the view that explains it.
import { byId, h, say, short } from './dom.js';
import { cluster, nodes, onCluster } from './cluster.js';
import { count, duration, sentence } from './format.js';
import { ofOlderMaster } from './older-problems.js';
import { isLate, onPools, pools } from './pools.js';
import { problems, toneOf } from './problems.js';
import { areAllAsked, onReport } from './reports.js';
import { link, onArrival, view } from './views.js';
import { SIGNS, status, update } from './widgets.js';

/** @import { Pool, Problem } from './documents.js' */
/** @import { Place } from './views.js' */
/** @typedef {[tone: 'bad' | 'warn', text: string, place: Place] | false | undefined} Finding */

const LONGEST_SUMMARY = 200;

/** index.html lacks this element, because during an upgrade that file may come from an older node. */
const panel = h('div', { class: 'problems', id: 'problems', hidden: true });

let announced = 0;

/**
 * No node can list that the node of this page cannot reach a master.
 * @type {(listed: Problem[]) => Finding[]}
 */
function ofUnreached(listed) {
  const place = { view: 'replication' };
  const { own, lead } = cluster;
  if (lead === null) {
    const active = own?.role === 'STANDBY' && own.active?.node;
    return [!listed.some(({ kind }) => kind === 'NO_MASTER') && ['bad', active ? `${own.node} cannot reach ${active}` : 'No master leads', place]];
  }
  const silent = listed.filter(({ kind }) => kind === 'NODE_SILENT').flatMap((problem) => problem.nodes);
  return nodes().filter(({ id, role, status: health }) => role === 'STANDBY' && health === 'UNHEALTHY' && !silent.includes(id))
    .map(({ id }) => ['warn', `${id} does not answer`, place]);
}

/** @returns {Finding[]} */
function ofWorkers() {
  if (pools.list === null) return [pools.isFailure && cluster.lead !== null && ['warn', 'The pools are unknown', { view: 'workers' }]];
  /** @type {(some: Pool[]) => string} */
  const where = (some) => (some.length === 1 ? short(some[0].reader, 30) : count(some.length, 'pool'));
  /** @type {(some: Pool[]) => Place} */
  const place = ([{ reader, prefix }]) => ({ view: 'workers', reader, prefix });
  const failing = pools.list.filter((pool) => pool.failing > 0);
  const late = pools.list.filter(isLate);
  return [
    failing.length > 0 && ['bad', `${count(failing.reduce((sum, pool) => sum + pool.failing, 0), 'stream')} stuck in ${where(failing)}`, place(failing)],
    late.length > 0 && ['warn', `Work waits ${duration(Math.max(...late.map((pool) => pool.oldestWaitMs)))} in ${where(late)}`, place(late)],
  ];
}

/** @param {Problem} problem */
const explanation = (problem) => h('section', { class: `note ${toneOf(problem)}` },
  h('h2', {}, short(problem.summary, LONGEST_SUMMARY)),
  h('dl', {},
    h('dt', {}, 'Cause'), h('dd', {}, sentence(problem.cause)),
    h('dt', {}, 'Remedy'), h('dd', {}, sentence(problem.remedy.charAt(0).toUpperCase() + problem.remedy.slice(1))),
    h('dt', {}, 'Runbook'), h('dd', {}, h('code', {}, short(problem.runbook, LONGEST_SUMMARY)))));

/** @type {(listed: Problem[] | null) => Finding[]} */
function ofCluster(listed) {
  if (listed === null) return ofOlderMaster();
  /** @type {Finding[]} */
  const findings = listed.map((problem) => [toneOf(problem), short(problem.summary, LONGEST_SUMMARY), { view: problem.view }]);
  return [...findings, ...ofUnreached(listed)];
}

function draw() {
  const isKnown = cluster.connected && cluster.isSettled;
  const listed = isKnown ? problems() : null;
  const all = isKnown ? [...ofCluster(listed), ...ofWorkers()] : cluster.denied === null ? [] : ofWorkers();
  const explained = (listed ?? []).filter((problem) => problem.view === view());
  panel.hidden = explained.length === 0;
  update(panel, explained.map(explanation));
  const found = all.filter((finding) => Array.isArray(finding)).toSorted(([one], [other]) => one.localeCompare(other));
  update(byId('stuck'),
    found.map(([tone, text, place]) => h('li', { class: tone }, link(place, {}, h('span', { 'aria-hidden': 'true' }, `${SIGNS[tone]} `), text))),
    isKnown && found.length === 0 && pools.list !== null && areAllAsked() && h('li', { class: 'mute' }, status('ok', ''), 'Nothing is stuck'));
  const severe = found.filter(([tone]) => tone === 'bad').map(([, text]) => text);
  if (severe.length > announced) say(severe.join('. '));
  announced = severe.length;
}

export function start() {
  byId('main').prepend(panel);
  onCluster(draw);
  onPools(draw);
  onReport(draw);
  onArrival(draw);
}
