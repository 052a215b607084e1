// A table with the newest entries of every node's log, one column a node.
import { byId, entryText, h, show, STREAM_PREFIX } from './dom.js';
import { cluster, leader, nodes, onCluster } from './cluster.js';
import { ask, isSelf, pause } from './nodes.js';
import { authorization } from './token.js';
import { whenShown } from './views.js';

const ROWS = 12;
const EVERY = 250;
/** The characters that one response should have. The relay of /nodes/... rejects one above 4 MiB. */
const PAGE_LENGTH = 2 ** 20;
/** Time in ms after which the page has read an entry from every node that has it. */
const NEW = 1500;

/** Node id -> {entries: Map(sequence -> text), ofStreams: Set(sequence), last, committed, failed} */
const logs = new Map();
/** The header with which the page has read these logs. Another role gets other texts for the entries of streams. */
let readWith = authorization().Authorization;
const seenAt = new Map();
/** Draws the table again when no entry is new any more. */
let timer = null;
let open = () => {};

export function onOpen(listener) {
  open = listener;
}

/** The highest sequence that any node returned. */
const newest = () => Math.max(0, ...[...logs.values()].map((log) => log.last ?? 0));

/** The next request's start: after the last entry read, or the last ROWS entries if more are missing. */
function position({ next, last, cursor }) {
  if (last - next >= ROWS) return `from=${last - ROWS + 1}&`;
  return cursor === null ? `from=${Math.min(next, last + 1)}&` : `after=${cursor}&`;
}

/** The sequence at which a request with this position starts. */
function startOf(at) {
  const [name, value] = at.split('=');
  return at === '' ? 1 : Number.parseInt(value, 10) + (name === 'after' ? 1 : 0);
}

function keepOnly(log, first, last) {
  for (const sequence of log.entries.keys()) if (sequence < first || sequence > last) log.entries.delete(sequence);
  for (const sequence of log.ofStreams) if (!log.entries.has(sequence)) log.ofStreams.delete(sequence);
}

/** Below the role operate, the entry of a stream has an empty text. */
const mayBeRaw = (text) => text === '' || text.startsWith(STREAM_PREFIX);

/** Finds the entries of streams in a list: they are those that the node leaves out of its messages. */
async function markStreams(id, log, { from, messages, sequences, last }) {
  if (!messages.some(mayBeRaw)) return;
  if (sequences.at(-1) > last - 3 * ROWS) { // older ones are not kept, and their next message may be far
    // for the cursor of an empty JSON list, the node would search its whole log
    const { body } = await ask(id, `messages?from=${from}&limit=${messages.length}&show=messages`, { headers: { Accept: 'application/x-ndjson' } });
    for (const sequence of sequences) log.ofStreams[body.some((one) => one.sequence === sequence) ? 'delete' : 'add'](sequence);
  }
}

async function follow(id) {
  const log = { entries: new Map(), ofStreams: new Set(), last: null, committed: 0, failed: null };
  logs.set(id, log);
  let at = ''; // empty: from the first entry, whose sequence is above 1 in a trimmed log
  let limit = ROWS;
  while (logs.get(id) === log && nodes().some((node) => node.id === id)) {
    await whenShown('replication');
    try {
      const { body } = await ask(id, `messages?${at}limit=${limit}&sparse=true&show=entries`);
      await markStreams(id, log, body);
      const before = log.last;
      for (const [entry, time] of seenAt) {
        if (performance.now() - time > NEW) seenAt.delete(entry);
      }
      body.messages.forEach((text, i) => {
        const sequence = body.sequences?.[i] ?? body.from + i;
        log.entries.set(sequence, text);
        if (before !== null) seenAt.set(`${id} ${sequence}`, performance.now());
      });
      at = position(body);
      log.last = body.last;
      log.committed = body.committed;
      log.failed = null;
      keepOnly(log, log.last - 3 * ROWS + 1, log.last);
      if (before !== body.last || body.messages.length > 0) draw();
      // the relay of /nodes/... limits a token's bytes a second, and all nodes share this limit
      const length = body.messages.reduce((sum, text) => sum + text.length, 0);
      if (length > 0) limit = Math.max(1, Math.min(ROWS, 2 * limit, Math.floor((PAGE_LENGTH * body.messages.length) / length)));
      if (!isSelf(id) && length > 32_768) await pause((length * nodes().length) / 4096);
      if (body.next <= body.last) continue;
      await pause(Math.max(EVERY, 60 * nodes().length));
    } catch (refused) {
      if (refused.name === 'trimmed') {
        at = `from=${refused.problem.firstSequence}&`;
        continue;
      }
      if (at.startsWith('after=') && ['log-truncated', 'behind'].includes(refused.name)) {
        // this node truncated entries that the page shows
        const common = refused.problem.commonCursor;
        keepOnly(log, 0, common === undefined ? 0 : Number.parseInt(common, 10));
        at = common === undefined ? '' : `after=${common}&`;
        continue;
      }
      const { status, last } = nodes().find((node) => node.id === id) ?? {};
      // the node answers, but the relay cannot take the response: ask for one entry, and skip it if that fails too
      const isTooLong = status === 'HEALTHY' && refused.status === 502 && refused.message.includes('above 4 MiB');
      if (limit > 1 ? isTooLong || refused.name === 'overloaded' : isTooLong && startOf(at) <= last) {
        at = `from=${Math.max(startOf(at) + (limit === 1 ? 1 : 0), (last ?? 0) - ROWS + 1)}&`;
        limit = 1;
        await pause(EVERY);
        continue;
      }
      const was = log.failed;
      if (refused.status !== 401 && (refused.status !== 0 || isSelf(id))) log.failed = refused.problem?.detail ?? 'no answer';
      if (was === null) draw();
      // the newest entries do not need the oldest kept file
      if (at === '' && refused.status !== 0 && last > ROWS) at = `from=${last - ROWS + 1}&`;
      // a node that the master cannot reach may still respond to this page: retry it less often
      await pause(status === 'HEALTHY' ? 500 : 2000);
    }
  }
  if (logs.get(id) === log) logs.delete(id);
  draw();
}

/** Finds out whether a record of a node belongs to a named stream or to compaction. */
export async function isOfStream(id, { sequence, key, message }) {
  if (key !== undefined || !mayBeRaw(message)) return key === '';
  const log = { ofStreams: new Set() };
  await markStreams(id, log, { from: sequence, messages: [message], sequences: [sequence], last: sequence });
  return log.ofStreams.has(sequence);
}

/** Whether the page has not read this log yet. */
const isLoading = (log) => !log || (log.last === null && !log.failed);

/** A failed read says nothing about a node that the page has no way to reach. */
const silenceOf = ({ status }) => (status === 'UNKNOWN' ? 'not known' : 'does not answer');

function cell(node, sequence) {
  const log = logs.get(node.id);
  const text = log?.entries.get(sequence);
  if (text !== undefined) {
    const fresh = performance.now() - (seenAt.get(`${node.id} ${sequence}`) ?? -9e9) < 900;
    const led = logs.get(leader())?.entries.get(sequence);
    const differs = led !== undefined && led !== text;
    return h('td', { class: `has${fresh ? ' fresh' : ''}${differs ? ' differs' : ''}` },
      h('div', { class: 'text' }, differs && 'differs: ', text === '' && !log.ofStreams.has(sequence) ? h('em', {}, 'empty') : entryText(text, log.ofStreams.has(sequence), 80)));
  }
  if (log?.failed) return h('td', { class: node.status === 'UNKNOWN' ? 'mute' : 'silent' }, silenceOf(node));
  if (isLoading(log)) return h('td', { class: 'has' }, 'loading …');
  if (sequence <= log.last) return h('td', { class: 'has' }, '…');
  const led = logs.get(leader());
  // an entry that the active master lacks is in the log of an earlier master only, and stays there;
  // a new one may only be missing on this page, which reads the logs one after the other
  const isNew = nodes().some(({ id }) => performance.now() - (seenAt.get(`${id} ${sequence}`) ?? -9e9) < NEW);
  if (isNew && !timer) {
    timer = setTimeout(() => {
      timer = null;
      draw();
    }, NEW);
  }
  const never = !isNew && !isLoading(led) && !led.failed && sequence > led.last;
  return h('td', { class: 'lacks' }, never ? 'does not have it' : 'not yet');
}

export function draw() {
  if (readWith !== authorization().Authorization) logs.clear();
  readWith = authorization().Authorization;
  const all = nodes();
  const last = newest();
  const committed = Math.max(cluster.lead?.committedSequence ?? 0, ...[...logs.values()].map((log) => log.committed));
  const rows = [];
  for (let sequence = last; sequence > Math.max(0, last - ROWS); sequence--) {
    const done = sequence <= committed;
    rows.push(h('tr', { 'data-sequence': sequence },
      h('th', { scope: 'row' },
        h('button', {
          type: 'button', class: 'sequence', id: `open-${sequence}`, 'data-open': sequence,
          'aria-label': `Timeline of entry ${sequence}`,
        }, String(sequence)),
        h('span', { class: done ? 'mark ok' : 'mark warn' }, done ? 'committed' : 'not committed')),
      all.map((node) => cell(node, sequence))));
  }
  const table = h('table', {},
    h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'entry'),
      all.map((node) => {
        const log = logs.get(node.id);
        const state = log?.failed ? silenceOf(node) : log?.last == null ? '' : `up to ${log.last}`;
        return h('th', { scope: 'col' }, node.id, h('span', { class: 'mark' }, state));
      }))),
    h('tbody', {}, rows));
  const loading = all.length === 0 || all.some((node) => isLoading(logs.get(node.id)));
  show(byId('logs'), last > 0 ? table : h('p', { class: 'empty' }, loading ? 'Loading …' : 'The log is empty. Send an example.'));
}

export function start() {
  byId('logs').addEventListener('click', (event) => {
    const button = event.target.closest('[data-open]');
    if (button) open(Number(button.dataset.open));
  });
  onCluster(() => {
    for (const { id } of nodes()) if (!logs.has(id)) follow(id);
    draw();
  });
}
