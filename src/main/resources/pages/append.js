// The form that appends messages, and the list of the latest appends with their results.
import { byId, h, ms, option, say, setOption, short, show } from './dom.js';
import { cluster, copiesOf, leader, nodes, onCluster } from './cluster.js';
import { mayChange } from './confirm.js';
import { ask, json, linkTo, pause, seen } from './nodes.js';
import { open, refresh } from './timeline.js';

const KEPT = 6;
/** So many appends may hold a connection. All tabs of a browser share six connections to a node, and the page needs the others. */
const MOST_CONNECTIONS = 2;
/** An append keeps its connection for so many ms: if the page has found its entry, and otherwise. */
const [HELD_WITH_ENTRY, HELD_WITHOUT_ENTRY] = [300, 3000];
const COPIES_EVERY = 500;
/** After so many ms, the page stops waiting for an append that has neither a connection nor an entry. */
const LONGEST_SEARCH = 30_000;
// an example fits into one line of a projector's log
const COLORS = ['red', 'blue', 'gold', 'pink', 'gray', 'teal', 'tan'];
const ANIMALS = ['fox', 'owl', 'cat', 'bee', 'elk', 'hen', 'yak', 'ant'];

const attempts = [];
/** The appends that hold a connection, the oldest first. */
const connected = new Set();
/** Each message tells the other tabs that this one sends an append. */
const tabs = new BroadcastChannel('replog-appends');
/** Resolves when the newest append has its connection. */
let turn = Promise.resolve();
let number = 0;
let examples = Math.floor(Math.random() * COLORS.length * ANIMALS.length);

/** Returns the text of the next example; this page returns the same text after 56 examples. */
function example() {
  examples++;
  return `${COLORS[examples % COLORS.length]} ${ANIMALS[examples % ANIMALS.length]}`;
}

function newKey() {
  const bytes = crypto.getRandomValues(new Uint8Array(8));
  return `dashboard-${[...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')}`;
}

/** Reads the next part of the log, and looks for the entry with the idempotency key of a waiting append. */
async function search(attempt) {
  try {
    const { body } = await ask(leader(), `messages?from=${attempt.searchFrom}&limit=100&show=messages`, { headers: { Accept: 'application/x-ndjson' } });
    for (const entry of body) {
      attempt.searchFrom = entry.sequence + 1;
      if (entry.key === attempt.key) found(attempt, entry);
    }
  } catch {
    await pause(300); // the caller tries again
  }
}

/** Finds the sequence of an append while it holds a connection. */
async function find(attempt) {
  attempt.searchFrom = (cluster.lead?.lastSequence ?? 0) + 1;
  while (connected.has(attempt) && attempt.sequence === null) {
    await search(attempt);
    await pause(100);
  }
}

function found(attempt, { sequence, epoch }) {
  if (attempt.sequence !== null) return;
  Object.assign(attempt, { sequence, epoch, checkedIn: epoch });
  if (attempts[0] === attempt) open(sequence, attempt);
  draw();
}

/**
 * Asks a new master whether its log has the entries of these appends. An entry keeps the epoch in
 * which it was first written.
 */
async function findRolledBack({ lead }) {
  for (const attempt of attempts) {
    const { sequence, epoch, checkedIn } = attempt;
    if (!lead || sequence === null || checkedIn >= lead.epoch) continue;
    attempt.checkedIn = lead.epoch;
    try {
      attempt.rolledBack = (await ask(lead.node, `messages/${sequence}`)).body.epoch !== epoch;
    } catch (refused) {
      attempt.rolledBack = refused.status === 404;
      if (refused.status === 0 || refused.status >= 500) attempt.checkedIn = checkedIn; // ask again at the next change
    }
    if (attempt.rolledBack) say(`entry ${sequence} was lost`);
    draw();
    refresh(attempt);
  }
}

/** The append of a message with the options of the form. */
function chosenAppend(message, key) {
  const timeout = byId('timeout').value.trim();
  const w = document.querySelector('input[name=w]:checked').value;
  return { message, key, w, j: byId('j').checked, timeoutMs: timeout === '' ? null : Number(timeout) };
}

/** Whether the log may have the message of an append without a result. */
const isOpen = ({ state, status }) => state === 'left' || (state === 'refused' && [0, 500, 502, 504].includes(status));

/** Ends the request of an append soon. Its message stays in the log. */
async function disconnect(attempt) {
  const heldMs = () => (attempt.sequence === null ? HELD_WITHOUT_ENTRY : HELD_WITH_ENTRY);
  while (connected.has(attempt) && performance.now() - attempt.sentAt < heldMs()) await pause(20);
  if (connected.delete(attempt)) attempt.request.abort();
}

/** Waits until an append may be sent. It takes the connection of the oldest one if necessary. */
function connect(attempt) {
  turn = turn.then(async () => {
    tabs.postMessage(null);
    if (connected.size >= MOST_CONNECTIONS) await disconnect(connected.values().next().value);
    attempt.sentAt = performance.now();
    connected.add(attempt);
  });
  return turn;
}

/** Ends the wait of an append that has given up its connection, if the master's record of the entry allows it. */
async function checkCopies(attempt) {
  try {
    const { body } = await ask(leader(), `messages/${attempt.sequence}`);
    const isVoter = ({ node }) => nodes().find(({ id }) => id === node)?.voting !== false;
    const copies = (body.copies ?? []).filter(isVoter).filter((copy) => (attempt.j ? copy.durable : copy.stored)).length;
    if (body.epoch !== attempt.epoch) endWait(attempt, 'left');
    else if (copies >= (copiesOf(attempt.w) ?? Infinity)) endWait(attempt, 'met');
  } catch (refused) {
    if (refused.status >= 400 && refused.status < 500) endWait(attempt, 'left'); // else the next round asks again
  }
}

/** One loop serves all appends that wait without a connection. */
async function followCopies() {
  for (;;) {
    await seen();
    for (const attempt of attempts.filter((one) => one.state === 'waiting' && one.request.signal.aborted)) {
      if (attempt.sequence === null) await search(attempt);
      if (attempt.sequence !== null) await checkCopies(attempt);
      const limitMs = Math.min(attempt.timeoutMs ?? Infinity, attempt.sequence === null ? LONGEST_SEARCH : Infinity);
      // the number of copies does not tell whether a write concern such as "certified" is met
      if (performance.now() - attempt.sentAt > limitMs || Number.isNaN(copiesOf(attempt.w))) endWait(attempt, 'left');
    }
    await pause(COPIES_EVERY);
  }
}

/** Ends an append without a response, in the state "met" or "left". */
function endWait(attempt, state) {
  if (attempt?.state !== 'waiting') return;
  Object.assign(attempt, { state, took: performance.now() - attempt.began });
  attempt.request.abort();
  const fate = attempt.sequence === null ? 'the log may lack the message' : 'the message stays in the log';
  say(state === 'met' ? `entry ${attempt.sequence} has its copies` : `no longer waiting; ${fate}`);
  draw();
  refresh(attempt);
}

/** Resolves to the attempt once its request has ended. */
async function send({ message, key, w, j, timeoutMs }) {
  const attempt = {
    number: ++number, message, key, w, j, timeoutMs,
    began: performance.now(), state: 'waiting', sequence: null, status: null, took: null, why: null, rolledBack: false, request: new AbortController(),
    isRepetition: false, sentAt: null, searchFrom: null,
  };
  attempts.unshift(attempt);
  while (attempts.length > KEPT && attempts.at(-1).state !== 'waiting') attempts.pop();
  draw();
  await connect(attempt);
  find(attempt);
  const request = json('POST', {
    message, w: /^\d+$/.test(w) ? Number(w) : w, j: attempt.j, ...(attempt.timeoutMs === null ? {} : { timeoutMs: attempt.timeoutMs }),
  });
  // the node reads the header as UTF-8, and fetch takes one character for each byte
  request.headers['Idempotency-Key'] = Array.from(new TextEncoder().encode(key), (byte) => String.fromCharCode(byte)).join('');
  try {
    const { status, headers, body } = await ask(null, 'messages', { ...request, signal: attempt.request.signal });
    attempt.took = performance.now() - attempt.began;
    attempt.state = 'answered';
    attempt.status = status;
    attempt.isRepetition = headers?.get('Idempotent-Replayed') === 'true';
    found(attempt, body);
    if (attempt.isRepetition) say(`a repetition of entry ${body.sequence}; the master has appended nothing`);
    else say(status === 201 ? `entry ${body.sequence} answered after ${ms(attempt.took)}` : `entry ${body.sequence} is in the log; w was not met in time`);
  } catch (refused) {
    if (refused.name !== 'AbortError') {
      Object.assign(attempt, { state: 'refused', took: performance.now() - attempt.began, status: refused.status ?? null, why: refused.message });
      if (refused.name === 'unknown-outcome' && refused.problem.sequence) found(attempt, refused.problem);
      say(`refused: ${refused.message}`);
    }
  }
  connected.delete(attempt);
  draw();
  refresh(attempt);
  return attempt;
}

/** Says why the form sends nothing. */
const obstacle = h('p', { class: 'bad', id: 'append-obstacle', role: 'alert', hidden: true });

function showObstacle(text) {
  obstacle.hidden = text === '';
  obstacle.textContent = text;
}

function obstacleTo(message, key) {
  if (!cluster.own) return 'The node has not answered yet.';
  if (cluster.own.role === 'SECONDARY') return 'A secondary takes no appends. Open the page of a master.';
  if (message === '') return 'Type a message first.';
  return /\p{Cc}/u.test(key) ? 'A key cannot have control characters.' : '';
}

const isInForm = ({ message, key }) => byId('message').value === message && ['', key].includes(byId('key').value);

function fillForm(message, key) {
  byId('message').value = message;
  byId('key').value = key;
}

/** Empties the form for the next message. A refused one returns, with its key if the log may have it. */
async function submit() {
  const [message, key] = [byId('message').value, byId('key').value.trim()];
  showObstacle(obstacleTo(message, key));
  if (!obstacle.hidden || !mayChange()) return;
  fillForm('', '');
  const attempt = await send(chosenAppend(message, key || newKey()));
  if (attempt.state === 'refused' && isInForm({ message: '', key: '' })) fillForm(message, isOpen(attempt) ? attempt.key : key);
}

/** The key stays the same, so the log gets the message once. */
async function repeat(earlier) {
  const attempt = await send(earlier);
  if (attempt.state === 'answered' && isInForm(attempt)) fillForm('', '');
}

function repeatOffer(attempt) {
  const mayHelp = isOpen(attempt) || attempt.rolledBack || (attempt.state === 'refused' && attempt.status >= 500);
  return mayHelp && h('span', { class: 'repeat' },
    h('button', { type: 'button', class: 'quiet', id: `repeat-${attempt.number}`, 'data-repeat': attempt.number }, 'Repeat'),
    h('span', { class: 'hint' }, ' with the key ', h('code', {}, short(attempt.key, Infinity))));
}

function answer(attempt) {
  const asked = `w=${attempt.w}`;
  const about = attempt.sequence === null ? null
    : h('button', { type: 'button', class: 'sequence', id: `answer-${attempt.number}`, 'data-open': attempt.number, 'aria-label': `Timeline of entry ${attempt.sequence}` }, String(attempt.sequence));
  const result = {
    waiting: () => [h('span', { class: 'warn' }, '◌ waits '), h('span', { 'data-live': '', class: 'live' }, ms(performance.now() - attempt.began)), ' ',
      h('button', { type: 'button', class: 'quiet', id: `stop-${attempt.number}`, 'data-stop': attempt.number }, 'Stop waiting')],
    answered: () => attempt.status === 201
      ? [h('span', { class: 'ok' }, '✓ 201'), attempt.isRepetition ? ' a repetition, no new entry' : ` after ${ms(attempt.took)}`]
      : [h('span', { class: 'warn' }, '! 202'), attempt.isRepetition && ' a repetition,', ' w not met in time'],
    met: () => [h('span', { class: 'ok' }, '✓ has its copies'), ` after ${ms(attempt.took)}`],
    left: () => [h('span', { class: 'warn' }, 'no longer waiting')],
    refused: () => [h('span', { class: 'bad' }, `✕ ${attempt.status || 'no answer'}`), ` ${attempt.why}`],
    rolledBack: () => [h('span', { class: 'bad' }, '✕ lost'), attempt.status ? ` after the answer ${attempt.status}` : null],
  }[attempt.rolledBack ? 'rolledBack' : attempt.state]();
  return h('li', { class: `${attempt.state}${attempt.past ? ' past' : ''}` }, about, h('span', { class: 'text' }, short(attempt.message, 40)), h('span', { class: 'asked' }, asked), h('span', { class: 'result' }, result), repeatOffer(attempt));
}

export function draw() {
  show(byId('answers'), attempts.length === 0 ? h('li', { class: 'empty' }, 'None yet.') : attempts.slice(0, KEPT).map(answer));
}

/** The write concern that the user has chosen; null: the cluster's default. */
let chosen = option('w');

/** Offers a write concern for each possible number of copies, "majority" and "all". */
function choices() {
  const master = cluster.lead ?? cluster.lastLead;
  const copies = master?.quorum?.copies ?? (/^[1-9]$/.test(chosen) ? Number(chosen) : 1);
  const root = byId('w');
  const preset = String(master?.appendDefaults?.w ?? 'all');
  const values = [...new Set([...Array.from({ length: Math.min(copies, 7) }, (_, i) => String(i + 1)), 'majority', 'all', preset])];
  if (root.dataset.values === values.join() + preset) return;
  root.dataset.values = values.join() + preset;
  const checked = values.includes(chosen) ? chosen : preset;
  root.replaceChildren(...values.map((value) => h('label', {},
    h('input', { type: 'radio', name: 'w', value, checked: value === checked }), h('span', {}, value))));
}

function availability() {
  const mayAppend = cluster.own && cluster.own.role !== 'SECONDARY';
  const lacksRole = cluster.own?.missingRoles?.includes('append') ?? false;
  for (const control of byId('append').elements) control.disabled = lacksRole || (!mayAppend && control.localName === 'button');
  const hint = byId('append-hint');
  hint.hidden = (mayAppend && !lacksRole) || !cluster.own;
  if (hint.hidden) return;
  const active = cluster.own.active;
  if (mayAppend) show(hint, 'Appends need a token with the role append. Press Token to use another.');
  else show(hint, 'This node copies and does not take appends. ', active ? h('a', linkTo(active), `Open ${active.node}`) : 'No master is known now.');
}

let accepts = false;

/** Marks the earlier rejections as past when this page's node accepts appends again. */
function markPast({ own, lead, connected }) {
  const before = accepts;
  accepts = connected && lead?.mode === 'READ_WRITE' && own.active?.node === lead.node;
  if (before || !accepts) return;
  for (const attempt of attempts) attempt.past = attempt.state === 'refused';
  draw();
}

export function start() {
  byId('message').after(obstacle);
  byId('append').addEventListener('input', () => showObstacle(''));
  byId('append').addEventListener('submit', (event) => {
    event.preventDefault();
    submit();
  });
  // the first click of a double click has emptied the form
  byId('send').addEventListener('click', (event) => event.detail > 1 && event.preventDefault());
  byId('message').addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && !event.shiftKey && !event.isComposing) {
      event.preventDefault();
      if (!event.repeat) byId('append').requestSubmit();
    }
  });
  byId('w').addEventListener('change', (event) => {
    chosen = event.target.value;
    setOption('w', chosen);
  });
  byId('example').addEventListener('click', () => mayChange() && send(chosenAppend(example(), newKey())));
  byId('answers').addEventListener('click', (event) => {
    const of = (name) => attempts.find((attempt) => String(attempt.number) === event.target.dataset[name]);
    if (event.target.dataset.stop) endWait(of('stop'), 'left');
    if (event.target.dataset.repeat && mayChange()) repeat(of('repeat'));
    const attempt = event.target.dataset.open ? of('open') : null;
    if (!attempt) return;
    open(attempt.sequence, attempt);
    byId('timeline').scrollIntoView({ block: 'nearest' });
  });
  onCluster(() => {
    choices();
    availability();
    findRolledBack(cluster);
    markPast(cluster);
  });
  setInterval(() => {
    for (const attempt of attempts.filter((one) => one.state === 'waiting')) {
      const live = byId(`stop-${attempt.number}`)?.parentElement.querySelector('.live');
      if (live) live.textContent = ms(performance.now() - attempt.began);
    }
  }, 200);
  tabs.onmessage = () => connected.forEach(disconnect);
  followCopies();
  choices();
  draw();
}
