// Draws the cluster: a card for each node, and a line from each master to each secondary.
import { byId, calm, h, say, show } from './dom.js';
import { answers, cluster, nodes } from './cluster.js';
import * as health from './conditions.js';
import { activeFaults } from './faults.js';
import { duration } from './format.js';
import { linkTo } from './nodes.js';
import { documents, reports } from './storage.js';
import { authorization } from './token.js';

const STATES = {
  STREAMING: 'streaming',
  CATCHING_UP: 'catching up',
  RETRYING: 'retrying',
  LEAVING: 'leaving',
  OTHER_CLUSTER: 'of another cluster',
  DIVERGED: 'diverged',
};
const REASONS = {
  NO_QUORUM: 'no quorum',
  NOT_ACTIVE: 'not active',
  DISK_FULL: 'disk full',
  DISK_FAILED: 'disk failed',
};
/** The header says that appends wait only once the page has seen one take this many ms. */
const LONG_WAIT = 2000;
const SVG = 'http://www.w3.org/2000/svg';

let known = new Map();

const MEANINGS = { epoch: 'the period in which one master leads', committed: 'a majority has all entries up to this one' };

function fact(name, value) {
  return h('div', { class: name }, h('dt', { title: MEANINGS[name] }, name), h('dd', {}, value));
}

/** Says what the active master lacks to finish an append with w=majority; null if the page has seen no long wait. */
function whyAppendsWait({ node, quorum, delayMs = 0, committedSequence, nodes: secondaries = [] }) {
  if (quorum.available < quorum.majority) return 'no majority can store them';
  if (cluster.waitMs < LONG_WAIT) return null;
  if (2 * delayMs >= cluster.waitMs) return `${node} delays each by ${delayMs / 1000} s`;
  const entry = committedSequence + 1;
  const lacking = secondaries.filter(({ voting, lastSequence }) => voting && lastSequence < entry).map((one) => one.node);
  if (quorum.copies - lacking.length >= quorum.majority) return `no majority has fsynced entry ${entry}`;
  return `entry ${entry} is missing on ${lacking.length > 2 ? `${lacking.length} secondaries` : lacking.join(' and ')}`;
}

/** Says whether an append with w=majority can finish now: [tone, text]. */
function appendState() {
  const { lead, isSettled, isInDoubt } = cluster;
  const unknown = ['mute', '○ waiting for fresh facts'];
  if (!lead) return isSettled ? ['bad', '✕ read-only: no master leads'] : unknown;
  if (lead.mode !== 'READ_WRITE') return ['bad', `✕ read-only: ${REASONS[lead.modeReason] ?? lead.modeReason}`];
  if (lead.problems.some(({ kind, severity }) => kind === 'FAULT_INJECTED' && severity === 'CRITICAL')) return ['bad', '✕ appends fail: injected fault'];
  if (!isInDoubt) return ['ok', '● takes appends'];
  const why = whyAppendsWait(lead);
  return why ? ['bad', `✕ appends wait: ${why}`] : unknown;
}

/** Only the active master knows how many copies answer. Without one, the header marks the last figures as old. */
function copies() {
  const { lead, lastLead, ledAt } = cluster;
  const { quorum, node } = lead ?? lastLead ?? {};
  if (!quorum) return null;
  return fact('copies', lead
    ? `${quorum.available} of ${quorum.copies} answer, majority ${quorum.majority}`
    : h('span', { class: 'mute' }, `old: ${quorum.available} of ${quorum.copies} answered ${node} ${duration(performance.now() - ledAt)} ago`));
}

function facts() {
  const { own, lead, connected } = cluster;
  if (!connected) return [fact('state', h('strong', { class: 'bad' }, `✕ ${own.node} does not answer`))];
  if (own.role === 'MASTER' && own !== lead) {
    return [fact('state', h('strong', { class: 'bad' }, `✕ no longer leads: ${lead.node} does`)), fact('epoch', String(own.epoch))];
  }
  const of = lead ?? own;
  const [tone, state] = appendState();
  return [
    fact('state', h('strong', { class: tone }, state)),
    fact('epoch', String(of.epoch)),
    copies(),
    fact('committed', String(of.committedSequence)),
    lead?.archive && fact('archived', archived(lead.archive)),
  ];
}

function archived({ archivedSequence, lagMs, lastError }) {
  const state = `${archivedSequence ?? '–'}, ${Math.ceil((lagMs ?? 0) / 1000)} s behind`;
  return lastError ? h('strong', { class: 'bad' }, `✕ ${state}: ${lastError}`) : state;
}

/** Says what the loss of this node would cost now. */
function atRisk({ lost, answered, readOnly }) {
  const entries = lost.map(({ from, to }) => (from === to ? `entry ${from}` : `entries ${from}–${to}`)).join(', ');
  return h('p', { class: `risk ${entries ? 'bad' : 'mute'}` }, 'If lost now: ',
    entries ? `${entries} gone (${answered} acknowledged)` : 'no entry gone',
    readOnly ? ', appends stop' : ', appends go on with w=majority');
}

const stateOf = (node) => health.stateOf?.(node, documents())
  ?? { sign: '○', word: node.status.toLowerCase(), tone: node.status === 'HEALTHY' ? 'ok' : 'warn' };

/** Explains a split brain in words, one sentence for each master that another one has replaced. */
function splitBrain(all) {
  const lead = all.find((node) => node.role === 'MASTER' && !node.deposed);
  return all.filter((node) => node.deposed).map((node) => {
    const answering = node.links.filter(({ status }) => status === 'HEALTHY').map(({ id }) => id);
    const who = answering.length === 0 ? 'No secondary answers' : `Only ${answering.join(' and ')} ${answering.length === 1 ? 'answers' : 'answer'}`;
    return h('p', {}, h('strong', {}, `${node.id} believes that it leads`), `, but a majority has elected ${lead.id} after it. `,
      h('span', { class: 'who' }, `${who} ${node.id}. `), node.mode === 'READ_WRITE' ? `Entries that ${node.id} appends now will be lost.` : `${node.id} rejects appends.`);
  });
}

function card(node) {
  const sickness = health.conditions().filter((one) => one.node === node.id);
  const { sign, word, tone } = stateOf(node);
  const role = node.role.toLowerCase();
  const faults = activeFaults(node.id);
  const { delayMs, startDelayMs } = [cluster.own, ...answers(), reports.get(node.id)].find((one) => one?.node === node.id) ?? {};
  const isUnknown = node.role === 'STANDBY' && node.last === undefined; // it may have been the master
  // an operator can register any URL, and the page there would ask for the token
  const isTrusted = node.role !== 'SECONDARY' || node.status === 'HEALTHY' || !authorization().Authorization;
  return h('li', { class: `node ${role} ${tone}`, 'data-node': node.id },
    h('div', { class: 'node-head' },
      node.url && !node.self && isTrusted
        ? h('a', { class: 'node-name', ...linkTo(node), title: `The dashboard of ${node.id}` }, node.id)
        : h('span', { class: 'node-name' }, node.id),
      h('span', { class: 'role' }, node.voting === false ? 'learner' : isUnknown ? 'role unknown' : node.deposed ? 'old master' : role)),
    node.role === 'STANDBY' && !isUnknown && h('p', { class: 'role' }, 'appends do not wait for it'),
    h('p', { class: `node-status ${tone}` }, h('span', { 'aria-hidden': 'true' }, `${sign} `), word,
      node.state && !['STREAMING', 'CANNOT_STORE'].includes(node.state) && node.status === 'HEALTHY' && STATES[node.state] !== word && ` · ${STATES[node.state]}`,
      node.mode === 'READ_ONLY' && !['NOT_ACTIVE', 'NO_QUORUM'].includes(node.reason) && REASONS[node.reason] !== word && ` · ${REASONS[node.reason] ?? 'read-only'}`),
    sickness.map((one) => h('p', { class: `condition ${one.tone}` },
      h('strong', {}, one.word), h('span', {}, ` for ${duration(one.sinceMs)}: ${one.detail}`))),
    h('dl', { class: 'numbers' },
      fact('last', node.last === undefined ? '–' : String(node.last)),
      node.role !== 'MASTER' ? fact('lag', node.lag === undefined ? '–' : h('span', { class: node.lag > 0 && 'lagging' }, String(node.lag))) : null,
      node.epoch !== undefined && node.role !== 'SECONDARY' ? fact('epoch', String(node.epoch)) : null,
      node.version ? fact('version', node.version) : null),
    faults && h('p', { class: 'injected' }, `Fault: ${faults}`),
    delayMs > 0 && (delayMs === startDelayMs || !faults)
      && h('p', { class: 'injected' }, `Delays every entry by ${delayMs / 1000} s${delayMs === startDelayMs ? ' (a setting)' : ''}`),
    node.risk ? atRisk(node.risk) : null,
    node.self ? h('span', { class: 'here' }, 'you are here') : null);
}

function line(frame, from, to, { id, tone }) {
  const beside = to.left > from.right;
  const [x1, y1] = beside
    ? [from.right - frame.left, from.top + from.height / 2 - frame.top]
    : [from.left + 14 - frame.left, from.bottom - frame.top];
  const [x2, y2] = [to.left - frame.left, to.top + to.height / 2 - frame.top];
  const middle = (x1 + x2) / 2;
  const path = document.createElementNS(SVG, 'path');
  path.setAttribute('d', beside
    ? `M${x1},${y1} C${middle},${y1} ${middle},${y2} ${x2},${y2}`
    : `M${x1},${y1} V${y2} H${x2}`);
  path.setAttribute('class', `link ${tone}`);
  path.dataset.to = id;
  return path;
}

/** Draws the lines from the card of each master to the cards of the secondaries. */
function links(root, all) {
  const svg = root.querySelector('svg');
  const frame = root.getBoundingClientRect();
  svg.setAttribute('viewBox', `0 0 ${frame.width} ${frame.height}`);
  const lines = [];
  const well = new Set(all.filter((node) => stateOf(node).tone === 'ok').map(({ id }) => id));
  const boxOf = (id) => root.querySelector(`[data-node="${CSS.escape(id)}"]`)?.getBoundingClientRect();
  for (const master of all) {
    const from = boxOf(master.id);
    for (const { id, tone } of master.links ?? []) {
      const to = boxOf(id);
      if (to) lines.push(line(frame, from, to, { id, tone: tone === 'ok' && !well.has(id) ? 'warn' : tone }));
    }
  }
  svg.replaceChildren(...lines);
}

/** Moves a dot from the master to a secondary, to show that the master sent it an entry. */
export function run(id) {
  if (calm()) return;
  const link = byId('picture').querySelector(`path[data-to="${CSS.escape(id)}"]`);
  if (!link) return;
  const dot = document.createElementNS(SVG, 'circle');
  dot.setAttribute('r', '4');
  dot.setAttribute('class', 'dot');
  link.after(dot);
  const length = link.getTotalLength();
  const began = performance.now();
  const step = (now) => {
    const share = Math.min(1, (now - began) / 600);
    const point = link.getPointAtLength(length * share);
    dot.setAttribute('cx', point.x);
    dot.setAttribute('cy', point.y);
    if (share < 1 && dot.isConnected) requestAnimationFrame(step);
    else dot.remove();
  };
  requestAnimationFrame(step);
}

function announce(all) {
  for (const node of all) {
    const before = known.get(node.id);
    if (before && before !== node.status && node.status !== 'UNKNOWN') say(`${node.id} ${node.status === 'HEALTHY' ? 'answers' : stateOf(node).word}`);
  }
  known = new Map(all.map((node) => [node.id, node.status]));
}

export function draw() {
  const { own, connected, denied } = cluster;
  document.body.classList.toggle('denied', denied !== null);
  if (denied !== null) {
    byId('banner').hidden = false;
    byId('banner').textContent = `This token may not see Replication and Storage (${denied}). Press Token to use another.`;
  }
  if (!own) return;
  const all = nodes();
  byId('self').textContent = own.node;
  show(byId('facts'), ...facts());
  const root = byId('picture');
  if (!root.firstChild) {
    const svg = document.createElementNS(SVG, 'svg');
    svg.setAttribute('aria-hidden', 'true');
    root.append(svg, h('ul', { class: 'leaders' }), h('ul', { class: 'followers' }));
    new ResizeObserver(() => links(root, nodes())).observe(root);
  }
  show(root.querySelector('.leaders'), ...all.filter((node) => node.role !== 'SECONDARY').map(card));
  show(root.querySelector('.followers'), ...all.filter((node) => node.role === 'SECONDARY').map(card));
  const split = splitBrain(all);
  byId('split').hidden = split.length === 0;
  show(byId('split'), ...split);
  links(root, all);
  announce(all);
  const banner = byId('banner');
  banner.hidden = connected;
  banner.textContent = connected ? '' : `${own.node} does not answer, so the facts on this page are old. In Replication, click the name of another node for its page.`;
  document.body.classList.toggle('stale', !connected);
}
