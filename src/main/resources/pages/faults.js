// Fault injection for every node. The panel is shown only if the node of this page enables faults.
import { byId, h, say, show } from './dom.js';
import { answers, cluster, leader, nodes, onCluster } from './cluster.js';
import { mayChange } from './confirm.js';
import { ask, isSelf, json, pause, seen } from './nodes.js';
import { reports } from './storage.js';

const SHARES = [0, 0.1, 0.3, 0.5, 1];
const NEEDS_ROLE = 'Faults need a token with the role operate.';

/** Node id -> its active faults, null if the node did not return them. */
const inForce = new Map();
let enabled = false;
let changed = () => {};
/** Node id -> the delay with which the node has started. The page keeps it, because it gets no report of a node that is cut off. */
const startDelays = new Map();
const roleNote = h('p', { class: 'warn', id: 'faults-role', hidden: true }, NEEDS_ROLE);

const lacksRole = () => cluster.own?.missingRoles?.includes('operate') ?? false;

/** The delay with which a node has started is a setting, and no fault. */
function startDelayOf(id) {
  const report = [cluster.own, ...answers(), reports.get(id)].find((one) => one?.node === id);
  if (report) startDelays.set(id, report.startDelayMs);
  return startDelays.get(id);
}

/** Names the active faults of a node; empty if there are none, or if the node did not return them. */
export function activeFaults(id) {
  const { delayMs, drop, errorRate, partitionedFrom, diskFull, fsyncDelayMs } = inForce.get(id) ?? { partitionedFrom: [] };
  return [
    delayMs !== startDelayOf(id) && delayMs > 0 && `delay ${delayMs / 1000} s`,
    drop > 0 && `${Math.round(drop * 100)} % of messages lost`,
    errorRate > 0 && `${Math.round(errorRate * 100)} % errors`,
    partitionedFrom.length > 0 && `cut off${partitionedFrom.length === nodes().length - 1 ? '' : ` from ${partitionedFrom.join(', ')}`}`,
    diskFull && 'disk full',
    fsyncDelayMs > 0 && `fsync delay ${fsyncDelayMs / 1000} s`,
  ].filter(Boolean).join(', ');
}

async function put(id, faults) {
  try {
    const { body } = await ask(id, 'faults', json('PUT', faults));
    inForce.set(id, body);
    say(`faults of ${id} are in force`);
  } catch (refused) {
    say(`faults of ${id} not changed: ${refused.message}`);
    fill(id, null);
    byId(`problem-${id}`)?.replaceChildren(refused.message);
    return;
  }
  fill(id);
}

async function reset(id) {
  try {
    await ask(id, 'faults', { method: 'DELETE' });
    inForce.set(id, (await ask(id, 'faults')).body);
    say(`no faults on ${id} any more`);
  } catch (refused) {
    byId(`problem-${id}`)?.replaceChildren(refused.message);
    return;
  }
  fill(id);
}

function read(card) {
  const of = (name) => card.querySelector(`[name=${name}]`);
  const millis = (name) => Math.max(0, Math.min(3_600_000, Math.round(Number(of(name).value) || 0)));
  return {
    delayMs: millis('delayMs'),
    errorRate: Number(of('errorRate').value),
    errorPhase: of('errorPhase').value,
    drop: Number(of('drop').value),
    partitionedFrom: [...card.querySelectorAll('[name=partitionedFrom]:checked')].map((box) => box.value),
    diskFull: of('diskFull').checked,
    fsyncDelayMs: millis('fsyncDelayMs'),
  };
}

/** Shows a node's active faults in its card. Leaves the field `edited` unchanged. */
function fill(id, edited = document.activeElement) {
  drawQuick();
  changed();
  const card = byId('faults').querySelector(`[data-faults="${CSS.escape(id)}"]`);
  const faults = inForce.get(id);
  if (!card) return;
  drawState(card);
  if (!faults) return;
  byId(`problem-${id}`).replaceChildren();
  for (const name of ['delayMs', 'errorRate', 'errorPhase', 'drop', 'fsyncDelayMs']) {
    const field = card.querySelector(`[name=${name}]`);
    if (field === edited) continue;
    const value = String(faults[name] ?? 0);
    if (field.tagName === 'SELECT' && ![...field.options].some((option) => option.value === value)) {
      field.append(h('option', { value }, name === 'errorPhase' ? value : `${Math.round(faults[name] * 100)} %`));
    }
    field.value = value;
  }
  card.querySelector('[name=diskFull]').checked = faults.diskFull;
  for (const box of card.querySelectorAll('[name=partitionedFrom]')) box.checked = faults.partitionedFrom.includes(box.value);
}

function drawState(card) {
  const id = card.dataset.faults;
  const faults = inForce.get(id);
  card.disabled = !faults || lacksRole();
  if (!faults) return;
  const active = activeFaults(id) !== '';
  card.classList.toggle('active', active);
  show(card.querySelector('.fault-state'), active ? '! in force' : faults.delayMs > 0 ? 'none; the delay is a setting' : 'none');
}

function select(name, id, label, options) {
  const field = `${name}-${id}`;
  return h('div', {}, h('label', { for: field }, label), h('select', { id: field, name }, options.map(([value, text]) => h('option', { value }, text))));
}

function delay(name, id, label) {
  const field = `${name}-${id}`;
  return h('div', {}, h('label', { for: field }, label), h('input', { id: field, name, type: 'number', min: 0, max: 3600000, step: 'any', inputmode: 'numeric', value: 0 }));
}

function cardOf(node, others) {
  const shares = SHARES.map((share) => [String(share), share === 0 ? 'none' : `${share * 100} %`]);
  return h('fieldset', { class: 'fault-card', 'data-faults': node.id, 'data-others': others.join(), onchange: (event) => put(node.id, read(event.currentTarget)) },
    h('legend', {}, node.id, ' ', h('span', { class: 'fault-state' })),
    h('div', { class: 'pair' },
      delay('delayMs', node.id, 'Delay, ms'),
      delay('fsyncDelayMs', node.id, 'Fsync delay, ms')),
    h('div', { class: 'pair' },
      select('errorRate', node.id, 'Errors', shares),
      select('errorPhase', node.id, 'Errors occur', [['before', 'before storing'], ['after', 'after storing']])),
    select('drop', node.id, 'Messages lost', shares),
    h('div', { class: 'boxes', role: 'group', 'aria-label': `${node.id} is cut off from` },
      h('span', { class: 'boxes-name', 'aria-hidden': 'true' }, 'Cut off from'),
      others.map((other) => h('label', { class: 'check' }, h('input', { type: 'checkbox', name: 'partitionedFrom', value: other }), ` ${other}`))),
    h('div', { class: 'fault-foot' },
      h('label', { class: 'check' }, h('input', { type: 'checkbox', name: 'diskFull' }), ' disk full'),
      h('button', { type: 'button', class: 'quiet', onclick: () => reset(node.id) }, h('span', {}, 'End faults'), h('span', { class: 'unseen' }, ` of ${node.id}`))),
    h('p', { class: 'hint bad', id: `problem-${node.id}` }));
}

function draw() {
  byId('faults-panel').hidden = !enabled;
  if (!enabled) return;
  const all = nodes();
  const root = byId('faults');
  for (const node of all) {
    const others = all.map((one) => one.id).filter((id) => id !== node.id);
    const old = root.querySelector(`[data-faults="${CSS.escape(node.id)}"]`);
    if (old && old.dataset.others === others.join()) continue;
    const card = cardOf(node, others);
    if (old) old.replaceWith(card);
    else root.append(card);
    fill(node.id);
  }
  for (const card of [...root.children]) {
    if (all.some((node) => node.id === card.dataset.faults)) drawState(card);
    else card.remove();
  }
  if (roleNote.hidden === lacksRole()) drawQuick();
  roleNote.hidden = !lacksRole();
}

/** The faults that Present mode offers: a name, whether it is in force, and what to change. */
const QUICK = [
  ['Cut off', (faults) => faults.partitionedFrom.length > 0, (on, others) => ({ partitionedFrom: on ? others : [] })],
  ['Slow', (faults, startDelayMs) => faults.delayMs > startDelayMs, (on, _, startDelayMs) => ({ delayMs: startDelayMs + (on ? 2000 : 0) })],
  ['Disk full', (faults) => faults.diskFull, (on) => ({ diskFull: on })],
];

/** The node that the user has chosen in Present mode, or null. */
let chosen = null;

/** Draws the buttons of Present mode for the chosen node; else for one that is cut off, or the active master. */
function drawQuick() {
  const ids = nodes().map((node) => node.id);
  const faulty = ids.filter((one) => activeFaults(one) !== '');
  const id = ids.includes(chosen) ? chosen : ids.find((one) => inForce.get(one)?.partitionedFrom.length > 0) ?? leader() ?? ids[0];
  const faults = inForce.get(id);
  byId('quick').hidden = !enabled;
  show(byId('quick'),
    h('label', { for: 'quick-node' }, 'Faults of'),
    h('select', {
      id: 'quick-node',
      onchange: (event) => {
        chosen = event.target.value;
        drawQuick();
      },
    }, ids.map((one) => h('option', { value: one, selected: one === id }, one))),
    QUICK.map(([name, isOn, change], i) => {
      const startDelayMs = startDelayOf(id) ?? 0;
      const on = Boolean(faults && isOn(faults, startDelayMs));
      return h('button', {
        type: 'button', class: 'second', id: `quick-${i}`, disabled: !faults || lacksRole(), 'aria-pressed': String(on),
        onclick: () => put(id, { ...inForce.get(id), ...change(!on, ids.filter((other) => other !== id), startDelayMs) }),
      }, name);
    }),
    h('button', { type: 'button', class: 'second', id: 'quick-end', disabled: faulty.length === 0 || lacksRole(), onclick: () => mayChange() && ids.forEach(reset) }, 'End faults'),
    lacksRole() && h('span', { class: 'warn' }, NEEDS_ROLE));
}

async function follow() {
  for (;;) {
    await seen();
    for (const node of nodes().sort((a, b) => Number(b.self) - Number(a.self))) {
      try {
        inForce.set(node.id, (await ask(node.id, 'faults')).body);
        enabled = enabled || isSelf(node.id);
      } catch (refused) {
        inForce.set(node.id, null);
        if (isSelf(node.id) && refused.status === 404 && !refused.problem.node) return; // faults are disabled until this node restarts
      }
      draw();
      fill(node.id);
    }
    await pause(nodes().length === 0 ? 100 : 2500);
  }
}

/** Follows the faults of all nodes, and calls the listener after each answer. */
export function start(listener) {
  changed = listener;
  byId('faults').before(roleNote);
  onCluster(draw);
  follow();
}
