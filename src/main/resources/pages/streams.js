// The named streams: a list with their sizes and their readers' lag, and the newest appends of one of them.
import { byId, h, short, show } from './dom.js';
import { cluster, onCluster } from './cluster.js';
import { ask, askForBytes, pause, seen } from './nodes.js';

const PAGE = 10;
const LIST_EVERY = 1000;
const LIVE_EVERY = 500;
/** How much of the shown stream the page keeps: appends at first, then characters. */
const LAST = 20;
const KEPT = 20_000;
/** After this many incomplete pages in a row, the page skips to the newest appends. */
const MOST_BEHIND = 4;

/** The value of `after` for each page before the shown one, and for that one. */
let pages = [''];
let next = null;
/** The shown stream: {name, offset, text, state, behind, decoder, skipped, isStale}; null if there is none. */
let live = null;
/** Ends the pause of the list. */
let wake = () => {};

const count = (number, noun) => `${number.toLocaleString('en')} ${noun}${number === 1 ? '' : 's'}`;
const pathOf = (name) => `v1/stream/${name.split('/').map(encodeURIComponent).join('/')}`;

function size(bytes) {
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return unit === 0 ? `${bytes} B` : `${(bytes / 1024 ** unit).toFixed(1)} ${'KMGT'[unit - 1]}iB`;
}

function readers(all = []) {
  const slowest = all.toSorted((one, other) => other.lag - one.lag).slice(0, 3);
  return [
    ...slowest.map(({ name, lag, behindRetention }) =>
      h('div', {}, short(name, 30), ' ', h('span', { class: lag > 0 || behindRetention ? 'mark warn' : 'mark' },
        behindRetention ? 'has missed appends' : lag > 0 ? `${lag.toLocaleString('en')} behind` : 'up to date'))),
    all.length > slowest.length && h('div', { class: 'mark' }, `and ${all.length - slowest.length} more`),
  ];
}

function row(stream, index) {
  return h('tr', {},
    h('th', { scope: 'row' },
      h('button', {
        type: 'button', class: 'sequence', id: `stream-${index}`, 'data-stream': stream.name,
        'aria-pressed': String(stream.name === live?.name),
      }, short(stream.name, 80)),
      h('div', { class: 'mark' }, short(stream.contentType, 40), stream.closed && ', closed',
        stream.skipped > 0 && `, ${count(stream.skipped, 'append')} forgotten`)),
    h('td', { class: 'number' }, (stream.appends - (stream.skipped ?? 0)).toLocaleString('en')),
    h('td', { class: 'number' }, size(stream.remainingBytes ?? stream.bytes)),
    h('td', {}, readers(stream.readers)));
}

function table(streams) {
  if (streams.length === 0) return h('p', { class: 'empty' }, 'No stream on this page has this prefix.');
  const heads = ['stream', 'appends', 'size', 'readers'];
  return h('table', {},
    h('thead', {}, h('tr', {}, heads.map((head) => h('th', { scope: 'col' }, head)))),
    h('tbody', {}, streams.map(row)));
}

/** Reads the shown stream anew once it has forgotten appends. */
function forgetWith(listed) {
  if (listed && listed.skipped !== live.skipped) Object.assign(live, { skipped: listed.skipped, isStale: true });
}

/** A listing scans the node's whole table, so the page asks only after a change, and seldom if that is slow. */
async function followList() {
  let listed = null;
  for (;;) {
    await seen();
    const began = performance.now();
    const query = new URLSearchParams({ limit: PAGE });
    if (byId('stream-prefix').value) query.set('prefix', byId('stream-prefix').value);
    if (pages.at(-1)) query.set('after', pages.at(-1));
    const wanted = JSON.stringify([`${query}`, cluster.own?.committedSequence, cluster.own?.streams?.count, live?.name]);
    let isWoken = false;
    wake = () => { isWoken = true; };
    if (wanted !== listed && cluster.connected && !byId('streams-panel').hidden) {
      try {
        const { body } = await ask(null, `v1/streams?${query}`);
        next = body.next ?? null;
        listed = wanted;
        show(byId('streams'), table(body.streams));
        forgetWith(body.streams.find(({ name }) => name === live?.name));
      } catch (refused) {
        next = null;
        show(byId('streams'), h('p', { class: 'empty' }, `No list: ${refused.message}`));
      }
      byId('streams-before').disabled = pages.length === 1;
      byId('streams-next').disabled = next === null;
    }
    if (isWoken) continue;
    await new Promise((done) => {
      wake = done;
      setTimeout(done, Math.max(LIST_EVERY, 10 * (performance.now() - began)));
    });
  }
}

/** Shows JSON one value a line and as it was written, text as it is, and other bytes in hexadecimal. */
function textOf(one, type, bytes) {
  if (/^application\/json\s*(;|$)/i.test(type)) {
    let depth = 0;
    return one.decoder.decode(bytes).replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},]/g, (token) => {
      if (token === '[' || token === '{') return depth++ === 0 ? '' : token;
      if (token === ']' || token === '}') return --depth === 0 ? '\n' : token;
      return token === ',' && depth === 1 ? '\n' : token;
    }).replace(/^\n$/, '');
  }
  if (/^text\/|json|xml/i.test(type)) return one.decoder.decode(bytes, { stream: true });
  return Array.from(bytes.subarray(-KEPT), (byte) => `${byte.toString(16).padStart(2, '0')} `).join('');
}

async function followStream(one) {
  while (live === one) {
    await seen();
    try {
      const isNew = one.offset === null || one.behind > MOST_BEHIND || one.isStale;
      one.isStale = false;
      const { headers, bytes } = await askForBytes(`${pathOf(one.name)}?${isNew ? `last=${LAST}` : `offset=${one.offset}`}`);
      if (isNew) Object.assign(one, { text: '', behind: 0, decoder: new TextDecoder() });
      one.text = (one.text + textOf(one, headers.get('Content-Type') ?? '', bytes)).slice(-KEPT);
      one.offset = headers.get('Stream-Next-Offset');
      one.behind = headers.has('Stream-Up-To-Date') ? 0 : one.behind + 1;
      one.state = headers.has('Stream-Closed') ? 'closed' : 'live';
    } catch (refused) {
      one.state = refused.message;
      one.offset = null;
    }
    if (live === one) drawLive();
    await pause(one.state === 'live' ? LIVE_EVERY : 10 * LIVE_EVERY);
  }
}

function drawLive() {
  const text = byId('stream-text');
  text.hidden = live === null;
  show(byId('stream-state'), ...(live === null ? ['Choose a stream to see its newest appends.']
    : [h('strong', {}, short(live.name, 80)), ' ', h('span', { class: 'mark' }, live.state)]));
  const shown = short(live?.text ?? '', 8 * KEPT);
  if (text.textContent === shown) return;
  const isAtEnd = text.scrollHeight - text.scrollTop - text.clientHeight < 8;
  text.textContent = shown;
  if (isAtEnd) text.scrollTop = text.scrollHeight;
}

function choose(name) {
  live = name === live?.name ? null : { name, offset: null, text: '', state: 'loading …', behind: 0 };
  drawLive();
  wake();
  if (live) followStream(live);
}

function turnTo(chosen) {
  pages = chosen;
  next = null;
  wake();
}

function drawSummary() {
  const own = cluster.own?.streams;
  const hold = cluster.lead?.streams?.retentionHeldBy;
  // once shown, the panel stays, so that the deletion of the last stream moves nothing
  if (own) byId('streams-panel').hidden = false;
  show(byId('streams-summary'),
    own ? `${count(own.count, 'stream')}, using ${size(own.memoryBytes)} of ${size(own.memoryLimitBytes)} of memory` : 'No streams');
  byId('streams-hold').hidden = !hold;
  if (hold) show(byId('streams-hold'), 'Retention waits: the stream ', h('strong', {}, short(hold.stream, 80)), ` needs the log from entry ${hold.sequence} on. The setting replog.compaction.enabled ends that.`);
}

function drawCompaction() {
  const { state, liveBytes, deadBytes, heldBy, erasureWaitsFor } = cluster.lead?.compaction ?? {};
  const line = byId('compaction');
  line.hidden = !state;
  if (!state) return;
  byId('streams-panel').hidden = false;
  line.className = heldBy ? 'warn' : 'hint';
  show(line, `Compaction is ${state}: ${size(liveBytes)} live, ${size(deadBytes)} dead.${heldBy ? ` It waits: ${heldBy}.` : ''}`,
    erasureWaitsFor ? ` An erasure runs: ${erasureWaitsFor}.` : '');
}

export function start() {
  byId('streams').addEventListener('click', (event) => {
    const button = event.target.closest('[data-stream]');
    if (button) choose(button.dataset.stream);
  });
  byId('stream-prefix').addEventListener('input', () => turnTo(['']));
  byId('streams-next').addEventListener('click', () => next !== null && turnTo([...pages, next]));
  byId('streams-before').addEventListener('click', () => pages.length > 1 && turnTo(pages.slice(0, -1)));
  onCluster(drawSummary);
  onCluster(drawCompaction);
  drawLive();
  followList();
}
