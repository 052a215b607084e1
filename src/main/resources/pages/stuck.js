// @ts-check
// The header's list of what is stuck. Each item links to the view that explains it.
import { byId, h, say, short } from './dom.js';
import { cluster, nodes, onCluster } from './cluster.js';
import * as health from './conditions.js';
import { count, duration } from './format.js';
import { isLate, onPools, pools } from './pools.js';
import { areAllAsked, documents, onReport } from './storage.js';
import { link, onArrival, view } from './views.js';
import { SIGNS, status, update } from './widgets.js';

/** @import { Pool, Problem } from './documents.js' */
/** @import { Place } from './views.js' */
/** @import { Tone } from './widgets.js' */
/** @typedef {[tone: Tone, text: string, place: Place] | false | undefined} Finding */

const LONGEST_SUMMARY = 200;
const LONGEST_TEXT = 2000;
/** Pairs a pattern for a problem's kind, summary and cause with a pattern for the injected faults that can cause that problem. */
const EFFECTS_OF_FAULTS = [
  [/^(APPENDS_WAIT|STORES_NOTHING) /, /injected fault/],
  [/^(NODE_SILENT |NODE_SICK .*: slow)/, /messages lost|cut off|fsync delay/],
  [/^NODE_SICK .*: disk (stalled|slow)/, /fsync delay/],
  [/^DISK_SPACE .*injected fault/, /disk full/],
];

/** Explains each problem, above the view. */
const panel = h('div', { class: 'problems', id: 'problems', hidden: true });

let announced = 0;

/** @type {(problem: Problem) => 'bad' | 'warn'} */
const toneOf = ({ severity }) => (severity === 'CRITICAL' ? 'bad' : 'warn');

/** @returns {Problem[]} */
function problems() {
  const found = health.problems?.(documents()) ?? (cluster.lead ?? cluster.own)?.problems ?? [];
  return merged(found.map((one) => withFault(one, found)));
}

/**
 * Names the injected faults that can cause a problem. The problem gets their remedy only if each of its nodes has such a fault.
 * @type {(one: Problem, all: Problem[]) => Problem}
 */
function withFault(one, all) {
  const [, causing] = EFFECTS_OF_FAULTS.find(([effect]) => effect.test(`${one.kind} ${one.summary} ${one.cause}`)) ?? [];
  const faults = all.filter(({ kind, summary, nodes: [node] }) => kind === 'FAULT_INJECTED' && one.nodes.includes(node) && causing?.test(summary));
  if (faults.length === 0) return one;
  const { remedy, runbook } = faults.length === one.nodes.length ? faults[0] : one;
  return { ...one, cause: [one.cause, ...faults.map(({ summary }) => summary)].join('; '), remedy, runbook };
}

/**
 * Gives the nodes that each have the same problem one entry.
 * @param {Problem[]} all
 * @returns {Problem[]}
 */
function merged(all) {
  /** @type {Map<unknown, Problem[]>} */
  const groups = new Map();
  for (const one of all) {
    const likeness = one.nodes.length === 1 ? [one.kind, one.severity, one.summary.replaceAll(one.nodes[0], ''), one.remedy].join('\n') : one;
    groups.set(likeness, [...groups.get(likeness) ?? [], one]);
  }
  return [...groups.values()].map((same) => {
    const [first, ...others] = same;
    if (others.length === 0) return first;
    const causes = same.map(({ nodes: [node], cause }) => (cause.startsWith(node) ? cause : `${node}: ${cause}`));
    return {
      ...first,
      nodes: same.flatMap((one) => one.nodes),
      summary: `${first.summary} (also ${others.flatMap((one) => one.nodes).join(', ')})`,
      cause: others.every(({ cause }) => cause === first.cause) ? first.cause : causes.join('. '),
    };
  });
}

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

/**
 * Only a comparison of the masters shows that two of them lead.
 * @returns {Finding[]}
 */
const ofDeposed = () => nodes().filter(({ deposed }) => deposed).map(({ id }) => ['bad', `${id} believes that it leads`, { view: 'replication' }]);

/** @type {(some: Pool[]) => string} */
const where = (some) => (some.length === 1 ? short(some[0].reader, 30) : count(some.length, 'pool'));

/** @type {(some: {reader: string, prefix: string}[]) => Place} */
const placeOf = ([{ reader, prefix }]) => ({ view: 'workers', reader, prefix });

/**
 * Sums one count over the pools, as in "2 jobs parked in mailer".
 * @type {(tone: Tone, field: 'failing' | 'parked' | 'dropped' | 'deferred', noun: string, state: string) => Finding}
 */
function total(tone, field, noun, state) {
  const some = pools.list?.filter((pool) => pool[field]) ?? [];
  const sum = some.reduce((before, pool) => before + pool[field], 0);
  return sum > 0 && [tone, `${count(sum, noun)} ${state} in ${where(some)}`, placeOf(some)];
}

/** What the header names although it is not stuck. */
const ofOtherJobs = () => [total('warn', 'dropped', 'append', 'dropped'), total('mute', 'deferred', 'job', 'deferred')];

/** @returns {Finding[]} */
function ofWorkers() {
  if (pools.list === null) return [pools.isFailure && cluster.lead !== null && ['warn', 'The pools are unknown', { view: 'workers' }]];
  const late = pools.list.filter(isLate);
  const { unclaimed = [] } = pools;
  return [
    total('bad', 'failing', 'stream', 'stuck'),
    total('bad', 'parked', 'job', 'parked'),
    late.length > 0 && ['warn', `Work waits ${duration(Math.max(...late.map((pool) => pool.oldestWaitMs)))} in ${where(late)}`, placeOf(late)],
    unclaimed.length > 0 && ['warn', `Work may wait for ${unclaimed.length === 1 ? short(unclaimed[0].reader, 30) : count(unclaimed.length, 'reader')}`, placeOf(unclaimed)],
  ];
}

/** @param {string} clause */
const sentence = (clause) => `${short(clause, LONGEST_TEXT).replace(/\.$/, '')}.`;

/** @param {Problem} problem */
const explanation = (problem) => h('section', { class: `note ${toneOf(problem)}` },
  h('h2', {}, short(problem.summary, LONGEST_SUMMARY)),
  h('dl', {},
    h('dt', {}, 'Cause'), h('dd', {}, sentence(problem.cause)),
    h('dt', {}, 'Remedy'), h('dd', {}, sentence(problem.remedy.charAt(0).toUpperCase() + problem.remedy.slice(1))),
    h('dt', {}, 'Runbook'), h('dd', {}, h('code', {}, short(problem.runbook, LONGEST_SUMMARY)))));

/** @type {(listed: Problem[]) => Finding[]} */
function ofCluster(listed) {
  /** @type {Finding[]} */
  const findings = listed.map((problem) => [toneOf(problem), short(problem.summary, LONGEST_SUMMARY), { view: problem.view }]);
  return [...findings, ...ofUnreached(listed)];
}

function draw() {
  const isKnown = cluster.connected && cluster.isSettled;
  const listed = isKnown ? problems() : [];
  const all = isKnown ? [...ofDeposed(), ...ofCluster(listed), ...ofWorkers()] : cluster.denied === null ? [] : ofWorkers();
  const explained = listed.filter((problem) => problem.view === view());
  panel.hidden = explained.length === 0;
  update(panel, explained.map(explanation));
  const found = all.filter((finding) => Array.isArray(finding)).toSorted(([one], [other]) => one.localeCompare(other));
  const others = isKnown || cluster.denied !== null ? ofOtherJobs().filter((finding) => Array.isArray(finding)) : [];
  update(byId('stuck'),
    [...found, ...others].map(([tone, text, place]) => h('li', { class: tone }, link(place, {}, h('span', { 'aria-hidden': 'true' }, `${SIGNS[tone]} `), text))),
    isKnown && !cluster.isInDoubt && found.length === 0 && pools.list !== null && areAllAsked() && h('li', { class: 'mute' }, status('ok', ''), 'Nothing is stuck'));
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
