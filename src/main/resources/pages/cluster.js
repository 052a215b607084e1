// The state of the cluster, updated continuously. Other modules subscribe to its changes.
import { ask, pause, Refused, seen, setSelf } from './nodes.js';

/** @import { ClusterDocument } from './documents.js' */

/** Time in ms after which the node counts as lost. TCP does not report a paused node. */
const LATE = 4000;
/** Time in ms after which the page gives a request up, and sends another. */
const LONGEST_SILENCE = 30_000;
/** Appends are in doubt as soon as one of them may have waited for this many ms. */
const LONGEST_APPEND = 3500;
const MOST_LOG_ENDS = 100;
const OWN_EVERY = 250;
const MASTERS_EVERY = 700;
const AGAIN_AFTER = 1000;

/**
 * own: GET /cluster of this page's node, which is the first one that has answered; lead: GET /cluster of the active master, null
 * while no master is active or the active master does not respond. isSettled: the other masters were asked too.
 * denied: why the token may not read the cluster; it may still reach some streams and pools.
 * lastLead: the newest value of lead other than null, and ledAt: the time of its request.
 * isInDoubt: no fresh data shows that an append with w=majority can finish. waitMs: how long such an append takes at least.
 *
 * @type {{own: ClusterDocument | null, lead: ClusterDocument | null, connected: boolean, isSettled: boolean, denied: string | null,
 *   lastLead: ClusterDocument | null, ledAt: number, isInDoubt: boolean, waitMs: number}}
 */
export const cluster = {
  own: null, lead: null, connected: false, isSettled: false, denied: null, lastLead: null, ledAt: 0, isInDoubt: true, waitMs: 0,
};

/** Id of each other master-capable node -> its GET /cluster, null while the node does not respond. */
const masters = new Map();

/** GET /cluster of a node -> the time at which the page sent the request. */
const askedAt = new WeakMap();

/** The ends of the active master's log that the page has seen, and that are not committed yet: [{sequence, at}], the oldest first. */
let logEnds = [];
/** The master has committed every entry that its log had at this time. */
let committedAt = -Infinity;
let doubtTimer = null;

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
    judgeAppends();
    listeners.forEach((listener) => listener(cluster));
  }, 30);
}

/**
 * An append with w=majority finishes when its entry is committed. So no such append can have waited for longer than since
 * committedAt, plus the master's delay before an append gets its entry. That holds whatever keeps the entry or the data back.
 */
function judgeAppends() {
  const { lead, ledAt } = cluster;
  const delayMs = lead?.delayMs ?? 0;
  const leftMs = LONGEST_APPEND - (performance.now() - committedAt + delayMs);
  cluster.isInDoubt = lead === null || leftMs <= 0 || lead.quorum.available < lead.quorum.majority;
  cluster.waitMs = delayMs + ledAt - (logEnds[0]?.at ?? ledAt);
  clearTimeout(doubtTimer);
  if (!cluster.isInDoubt) doubtTimer = setTimeout(changed, leftMs);
}

/** Takes a new document of the active master. */
function noteCommits(lead) {
  if (lead.epoch !== cluster.lastLead?.epoch) [logEnds, committedAt] = [[], -Infinity];
  Object.assign(cluster, { lastLead: lead, ledAt: askedAt.get(lead) });
  logEnds.push({ sequence: lead.lastSequence, at: cluster.ledAt });
  committedAt = logEnds.findLast(({ sequence }) => sequence <= lead.committedSequence)?.at ?? committedAt;
  logEnds = logEnds.filter(({ sequence }) => sequence > lead.committedSequence);
  if (logEnds.length > MOST_LOG_ENDS) logEnds.splice(1, 1); // the oldest tells how long appends wait
}

/** How a master reaches its secondaries: [{id, status, tone}]. */
const linksOf = (master) => (master.nodes ?? []).map(({ node, status, state }) => ({
  id: node, status, tone: status === 'UNHEALTHY' ? 'bad' : status === 'HEALTHY' && state === 'STREAMING' ? 'ok' : 'warn',
}));

/** The status that a document gives a node, or UNKNOWN if the document is old. */
const statusBy = (document, status) => (performance.now() - askedAt.get(document) > LATE ? 'UNKNOWN' : status);

/**
 * All known nodes, masters and standbys first: {id, role, status, state, voting, last, lag, url, epoch, self, risk, version}.
 * A master also has links; deposed tells that it believes to lead although another node does. While the
 * node of this page does not respond, only the ids and URLs of the other nodes are known.
 */
export function nodes() {
  const { own, lead, lastLead } = cluster;
  if (!own) return [];
  const found = new Map();
  const add = (id, node) => found.set(id, { id, self: id === own.node, ...found.get(id), ...node });
  if (own.role === 'SECONDARY' && !lead && lastLead) { // a secondary learns of the standbys only from the active master
    for (const { node, url } of [lastLead.active ?? lastLead, ...lastLead.masters ?? []]) add(node, { role: 'STANDBY', status: 'UNKNOWN', url });
  }
  for (const known of [own, lead]) {
    for (const { node, url, status, lag } of known?.masters ?? []) add(node, { role: 'STANDBY', status: statusBy(known, status), url, lag });
  }
  if (own.active) add(own.active.node, { role: 'MASTER', status: 'UNHEALTHY', url: own.active.url });
  for (const [id, answer] of masters) if (answer === null && found.has(id)) add(id, { status: 'UNHEALTHY' });
  for (const master of answers()) {
    const leads = master.role === 'MASTER';
    add(master.node, {
      role: master.role, status: statusBy(master, leads ? 'HEALTHY' : found.get(master.node)?.status ?? 'HEALTHY'),
      last: master.lastSequence, epoch: master.epoch, mode: master.mode, reason: master.modeReason, deposed: leads && master !== lead, links: leads ? linksOf(master) : [],
    });
  }
  for (const node of (lead ?? own).nodes ?? []) {
    add(node.node, {
      role: 'SECONDARY', status: statusBy(lead ?? own, node.status), state: node.state, voting: node.voting,
      last: node.lastSequence, lag: node.lag, url: node.url, contact: node.lastContactMs,
    });
  }
  if (own.role === 'SECONDARY') {
    add(own.node, { role: 'SECONDARY', status: statusBy(own, found.get(own.node)?.status ?? 'HEALTHY'), last: own.lastSequence, epoch: own.epoch });
  }
  for (const seat of own.configuration.seats) {
    if (!found.has(seat.node)) add(seat.node, { role: 'SECONDARY', status: 'UNKNOWN', voting: seat.store !== null });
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
  if (cluster.lead !== null && cluster.lead !== cluster.lastLead) noteCommits(cluster.lead);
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

async function documentOf(id, options) {
  const at = performance.now();
  const { body } = await ask(id, 'cluster', options);
  askedAt.set(body, at);
  return body;
}

/** Behind a load balancer, the page stays with its node while that node answers. */
async function ownDocument() {
  const options = { signal: AbortSignal.timeout(LONGEST_SILENCE) };
  const body = await documentOf(null, options);
  if (!cluster.own || cluster.own.node === body.node) return body;
  try {
    return await documentOf(cluster.own.node, options);
  } catch (failure) {
    if (failure instanceof Refused) return body;
    throw failure;
  }
}

async function follow() {
  for (;;) {
    await seen();
    const late = setTimeout(lost, LATE);
    try {
      take(await ownDocument());
    } catch (failure) {
      if (!(failure instanceof Refused) && failure.name !== 'AbortError') reportError(failure);
      if (failure.status === 403) deny(failure.message);
      else if (failure.status !== 401) lost();
    }
    clearTimeout(late);
    await pause(cluster.connected ? OWN_EVERY : AGAIN_AFTER);
  }
}

/** The ids of the masters whose response the page awaits. */
const awaited = new Set();

async function askMaster(id) {
  awaited.add(id);
  try {
    masters.set(id, await documentOf(id));
  } catch (refused) {
    if (refused.status === 0) masters.delete(id); // the node of this page does not respond
    else if (refused.status !== 401) masters.set(id, null);
  }
  awaited.delete(id);
  if (cluster.own) findLeader(); // at once: until then, a master's new answer would count as that of a replaced master
}

/** Polls the other master-capable nodes: the active master, and standbys. */
async function followMasters() {
  for (;;) {
    await seen();
    const { own } = cluster;
    const known = own === null ? [] : answers().concat(own).flatMap((one) => [one.active, ...(one.masters ?? [])]);
    const ids = new Set(known.filter((one) => one && one.node !== own.node).map((one) => one.node));
    for (const id of masters.keys()) if (!ids.has(id)) masters.delete(id);
    const round = Promise.all([...ids].filter((id) => !awaited.has(id)).map(askMaster));
    if (!cluster.isSettled) await round; // later rounds do not wait, or a silent standby would make the active master's data old
    cluster.isSettled = own !== null && cluster.own !== null;
    if (ids.size > 0 && cluster.own) findLeader();
    await pause(cluster.own ? MASTERS_EVERY : 50);
  }
}

export function start() {
  follow();
  followMasters();
}
