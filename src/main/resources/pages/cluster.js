// The state of the cluster, updated continuously. Other modules subscribe to its changes.
import { ask, pause, Refused, seen, setSelf } from './nodes.js';

/** @import { ClusterDocument } from './documents.js' */

/** Time in ms after which the node counts as lost. TCP does not report a paused node. */
const LONGEST_SILENCE = 30_000;
const OWN_EVERY = 250;
const MASTERS_EVERY = 700;
const AGAIN_AFTER = 1000;

/**
 * own: GET /cluster of this page's node, which is the first one that has answered; lead: GET /cluster of the active master, null
 * while no master is active or the active master does not respond. isSettled: the other masters were asked too.
 * denied: why the token may not read the cluster; it may still reach some streams and pools.
 *
 * @type {{own: ClusterDocument | null, lead: ClusterDocument | null, connected: boolean, isSettled: boolean, denied: string | null}}
 */
export const cluster = { own: null, lead: null, connected: false, isSettled: false, denied: null };

/** Id of each other master-capable node -> its GET /cluster, null while the node does not respond. */
const masters = new Map();

const listeners = new Set();

/** Calls the listener after changes, at most once in 30 ms. */
export function onCluster(listener) {
  listeners.add(listener);
}

let due = false;
function changed() {
  if (due) return;
  due = true;
  setTimeout(() => {
    due = false;
    listeners.forEach((listener) => listener(cluster));
  }, 30);
}

/** How a master reaches its secondaries: [{id, status, tone}]. */
const linksOf = (master) => (master.nodes ?? []).map(({ node, status, state }) => ({
  id: node, status, tone: status === 'UNHEALTHY' ? 'bad' : status === 'HEALTHY' && state === 'STREAMING' ? 'ok' : 'warn',
}));

/**
 * All known nodes, masters and standbys first: {id, role, status, state, voting, last, lag, url, epoch, self, risk, version}.
 * A master also has links; deposed tells that it believes to lead although another node does. While the
 * node of this page does not respond, only the ids and URLs of the other nodes are known.
 */
export function nodes() {
  const { own, lead } = cluster;
  if (!own) return [];
  const found = new Map();
  const add = (id, node) => found.set(id, { id, self: id === own.node, ...found.get(id), ...node });
  for (const known of [own, lead]) {
    for (const { node, url, status, lag } of known?.masters ?? []) add(node, { role: 'STANDBY', status, url, lag });
  }
  if (own.active) add(own.active.node, { role: 'MASTER', status: 'UNHEALTHY', url: own.active.url });
  for (const [id, answer] of masters) if (answer === null && found.has(id)) add(id, { status: 'UNHEALTHY' });
  for (const master of answers()) {
    const leads = master.role === 'MASTER';
    add(master.node, {
      role: master.role, status: leads ? 'HEALTHY' : found.get(master.node)?.status ?? 'HEALTHY', last: master.lastSequence, epoch: master.epoch, mode: master.mode,
      reason: master.modeReason, deposed: leads && master !== lead, links: leads ? linksOf(master) : [],
    });
  }
  for (const node of (lead ?? own).nodes ?? []) {
    add(node.node, {
      role: 'SECONDARY', status: node.status, state: node.state, voting: node.voting,
      last: node.lastSequence, lag: node.lag, url: node.url, contact: node.lastContactMs,
    });
  }
  for (const seat of own.configuration.seats) {
    if (!found.has(seat.node)) add(seat.node, { role: 'SECONDARY', status: 'UNKNOWN', voting: seat.store !== null });
  }
  if (own.role === 'SECONDARY') {
    add(own.node, { role: 'SECONDARY', status: found.get(own.node)?.status ?? 'HEALTHY', last: own.lastSequence, epoch: own.epoch });
  }
  for (const { without: [id], ...risk } of lead?.atRisk ?? []) {
    if (found.has(id)) add(id, { risk });
  }
  const documents = [own, ...answers()];
  for (const { node, version } of [...documents.flatMap((one) => one.links ?? []), ...documents]) {
    if (found.has(node)) add(node, { version });
  }
  const order = (node) => (node.role === 'SECONDARY' ? 1 : 0); // a node keeps its place when it takes over
  const all = cluster.connected ? [...found.values()] : [...found.values()].map(({ id, self, url, role }) => (
    { id, self, url, role: role === 'MASTER' ? 'STANDBY' : role, status: self ? 'UNHEALTHY' : 'UNKNOWN' }));
  return all.sort((a, b) => order(a) - order(b) || a.id.localeCompare(b.id, 'en', { numeric: true }));
}

/** The id of the active master, or null. */
export const leader = () => cluster.lead?.node ?? null;

/** The number of copies that a write concern requires, null if unknown. */
export function copiesOf(w) {
  const quorum = cluster.lead?.quorum;
  if (w === 'majority') return quorum?.majority ?? null;
  if (w === 'all') return quorum?.copies ?? null;
  return Number(w);
}

/** GET /cluster of each master-capable node that responds. */
export const answers = () => [cluster.own, ...masters.values()].filter((one) => one && one.role !== 'SECONDARY');

/** The newest epoch decides: a master that was cut off may believe that it still leads. */
function findLeader() {
  const leading = answers().filter((one) => one.role === 'MASTER');
  cluster.lead = leading.sort((a, b) => b.epoch - a.epoch)[0] ?? null;
  changed();
}

function take(document) {
  cluster.own = document;
  masters.delete(document.node);
  cluster.connected = true;
  cluster.denied = null;
  setSelf(document.node);
  findLeader();
}

function lost() {
  if (!cluster.connected) return;
  cluster.connected = false;
  changed();
}

function deny(why) {
  Object.assign(cluster, { own: null, lead: null, connected: false, isSettled: false, denied: why });
  changed();
}

/** Behind a load balancer, the page stays with its node while that node answers. */
async function ownDocument() {
  const options = { signal: AbortSignal.timeout(LONGEST_SILENCE) };
  const { body } = await ask(null, 'cluster', options);
  if (!cluster.own || cluster.own.node === body.node) return body;
  try {
    return (await ask(cluster.own.node, 'cluster', options)).body;
  } catch (failure) {
    if (failure instanceof Refused) return body;
    throw failure;
  }
}

async function follow() {
  for (;;) {
    await seen();
    try {
      take(await ownDocument());
    } catch (failure) {
      if (!(failure instanceof Refused) && failure.name !== 'AbortError') reportError(failure);
      if (failure.status === 403) deny(failure.message);
      else lost();
    }
    await pause(cluster.connected ? OWN_EVERY : AGAIN_AFTER);
  }
}

/** Polls the other master-capable nodes: the active master, and standbys. */
async function followMasters() {
  for (;;) {
    await seen();
    const { own } = cluster;
    const known = own === null ? [] : answers().concat(own).flatMap((one) => [one.active, ...(one.masters ?? [])]);
    const ids = new Set(known.filter((one) => one && one.node !== own.node).map((one) => one.node));
    for (const id of masters.keys()) if (!ids.has(id)) masters.delete(id);
    await Promise.all([...ids].map(async (id) => {
      try {
        masters.set(id, (await ask(id, 'cluster')).body);
      } catch (refused) {
        if (refused.status === 0) masters.delete(id); // the node of this page does not respond
        else masters.set(id, null);
      }
      if (cluster.own) findLeader(); // at once: until then, a master's new answer would count as that of a replaced master
    }));
    cluster.isSettled = own !== null && cluster.own !== null;
    if (ids.size > 0 && cluster.own) findLeader();
    await pause(cluster.own ? MASTERS_EVERY : 50);
  }
}

export function start() {
  follow();
  followMasters();
}
