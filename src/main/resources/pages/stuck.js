// @ts-check
// The header's list of what is stuck. Each item links to the view that explains it.
import { byId, h, say, short } from './dom.js';
import { cluster, nodes, onCluster } from './cluster.js';
import { conditions } from './conditions.js';
import { count, duration } from './format.js';
import { REASONS, STATES } from './picture.js';
import { isLate, onPools, pools } from './pools.js';
import { holdOf, LASTING_HOLDS, lowDisks } from './storage.js';
import { link, onArrival } from './views.js';
import { SIGNS, status, update } from './widgets.js';

/** @import { ClusterDocument, Pool } from './documents.js' */
/** @import { Place } from './views.js' */
/** @typedef {[tone: 'bad' | 'warn', text: string, place: Place] | false | undefined} Finding */

/** A secondary in one of these states does not catch up by itself. */
const BLOCKED = ['CANNOT_STORE', 'OTHER_CLUSTER', 'DIVERGED'];

let announced = 0;

/** @type {(words: Record<string, string>, key?: string) => string} */
const wordFor = (words, key = '') => words[key] ?? key.toLowerCase().replaceAll('_', ' ');

/** @type {(lead: ClusterDocument | null) => Finding[]} */
function ofReplication(lead) {
  const place = { view: 'replication' };
  if (lead === null) return [['bad', 'No master leads', place]];
  const absent = nodes().filter((node) => node.status === 'UNHEALTHY' && !node.deposed);
  const explained = conditions().filter(({ tone }) => tone === 'bad').map(({ node }) => node);
  const blocked = (lead.nodes ?? []).filter((node) => node.status !== 'UNHEALTHY' && BLOCKED.includes(node.state) && !explained.includes(node.node));
  return [
    lead.mode !== 'READ_WRITE' && ['bad', `Appends have stopped: ${wordFor(REASONS, lead.modeReason)}`, place],
    absent.length > 0 && ['warn', absent.length === 1 ? `${absent[0].id} does not answer` : `${absent.length} nodes do not answer`, place],
    blocked.length > 0 && ['warn', blocked.length === 1 ? `${blocked[0].node}: ${wordFor(STATES, blocked[0].state)}` : `${blocked.length} nodes store nothing`, place],
  ];
}

/** @returns {Finding} */
function ofSickNodes() {
  const all = conditions();
  const sick = new Set(all.map(({ node }) => node)).size;
  return sick > 0 && [all[0].tone, sick === 1 ? `${all[0].node}: ${all[0].word}` : `${sick} nodes are sick`, { view: 'replication' }];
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

/** @returns {Finding[]} */
function ofStorage() {
  const place = { view: 'storage' };
  const { compaction, archive } = cluster.lead ?? {};
  const low = [...lowDisks().keys()];
  return [
    low.length > 0 && ['bad', low.length === 1 ? `The disk of ${low[0]} is nearly full` : `${low.length} disks are nearly full`, place],
    archive?.lastError !== undefined && ['bad', 'The archive has a problem', place],
    Boolean(compaction?.missingFiles) && ['warn', 'Kept files are missing', place],
    compaction?.heldBy !== undefined && ['warn', 'Compaction waits', place],
    compaction?.erasureWaitsFor !== undefined && ['warn', 'An erasure is unfinished', place],
    LASTING_HOLDS.includes(holdOf(cluster.lead)?.reason ?? '') && ['warn', 'Retention waits', place],
  ];
}

function draw() {
  const isKnown = cluster.connected && cluster.isSettled;
  const all = isKnown ? [...ofReplication(cluster.lead), ofSickNodes(), ...ofWorkers(), ...ofStorage()] : cluster.denied === null ? [] : ofWorkers();
  const found = all.filter((finding) => Array.isArray(finding)).toSorted(([one], [other]) => one.localeCompare(other));
  update(byId('stuck'),
    found.map(([tone, text, place]) => h('li', { class: tone }, link(place, {}, h('span', { 'aria-hidden': 'true' }, `${SIGNS[tone]} `), text))),
    isKnown && found.length === 0 && pools.list !== null && h('li', { class: 'mute' }, status('ok', ''), 'Nothing is stuck'));
  const severe = found.filter(([tone]) => tone === 'bad').map(([, text]) => text);
  if (severe.length > announced) say(severe.join('. '));
  announced = severe.length;
}

export function start() {
  onCluster(draw);
  onPools(draw);
  onArrival(draw);
}
