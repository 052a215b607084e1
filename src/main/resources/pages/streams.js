// The view Streams: totals, a list with their sizes and their readers' lag, and the newest appends of one of them.
import { byId, h, option, setOption, short, show } from './dom.js';
import { cluster, onCluster } from './cluster.js';
import { count, encodedName, number, size, textOf } from './format.js';
import { ask, askForBytes, pause, seen } from './nodes.js';
import { link, onArrival, view, whenShown } from './views.js';
import { cell, empty, figures, table, update } from './widgets.js';

const PAGE = 10;
const LIST_EVERY = 1000;
const SLOWEST = 10_000;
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

function readers(all = []) {
  const slowest = all.toSorted((one, other) => other.lag - one.lag).slice(0, 3);
  return [
    ...slowest.map(({ name, lag, behindRetention }) =>
      h('div', {}, short(name, 30), ' ', h('span', { class: lag > 0 || behindRetention ? 'mark warn' : 'mark' },
        behindRetention ? 'has missed appends' : lag > 0 ? `${lag.toLocaleString('en')} behind` : 'up to date'))),
    all.length > slowest.length && h('div', { class: 'mark' }, `and ${all.length - slowest.length} more`),
  ];
}

function row(stream) {
  const isChosen = stream.name === live?.name;
  return h('tr', { class: isChosen && 'chosen' },
    h('th', { scope: 'row' },
      link({ view: 'streams', prefix: option('prefix') ?? undefined, stream: stream.name },
        { 'data-stream': stream.name, 'aria-current': isChosen && 'true' }, short(stream.name, 80)),
      h('div', { class: 'mark' }, short(stream.contentType, 40), stream.closed && ', closed',
        stream.skipped > 0 && `, ${count(stream.skipped, 'append')} forgotten`)),
    cell('appends', number(stream.appends - (stream.skipped ?? 0))),
    cell('size', size(stream.remainingBytes ?? stream.bytes)),
    h('td', {}, readers(stream.readers)));
}

function list(streams) {
  if (streams.length > 0) return table(['stream', '#appends', '#size', 'readers'], streams.map(row));
  if (option('prefix') || pages.length > 1) return empty('No stream on this page has this prefix.');
  return empty('There is no stream yet. This request creates one:', h('code', {}, 'PUT /v1/stream/chat/42'));
}

/** Reads the shown stream anew once it has forgotten appends. */
function forgetWith(listed) {
  if (listed && listed.skipped !== live.skipped) Object.assign(live, { skipped: listed.skipped, isStale: true });
}

/** The page asks for a listing only after a change, and seldom if that is slow. */
async function followList() {
  let listed = null;
  for (;;) {
    await whenShown('streams');
    const began = performance.now();
    const query = new URLSearchParams({ limit: PAGE });
    if (byId('stream-prefix').value) query.set('prefix', byId('stream-prefix').value);
    if (pages.at(-1)) query.set('after', pages.at(-1));
    const wanted = JSON.stringify([`${query}`, cluster.own?.committedSequence, cluster.own?.streams?.count, live?.name, location.search]);
    let isWoken = false;
    wake = () => { isWoken = true; };
    if (cluster.denied !== null || (wanted !== listed && cluster.connected)) {
      try {
        const { body } = await ask(null, `v1/streams?${query}`);
        next = body.next ?? null;
        listed = wanted;
        update(byId('streams'), list(body.streams));
        forgetWith(body.streams.find(({ name }) => name === live?.name));
      } catch (refused) {
        next = null;
        listed = null;
        update(byId('streams'), empty(`No list: ${refused.message}`));
      }
      byId('streams-pager').hidden = pages.length === 1 && next === null;
      byId('streams-page').textContent = `page ${pages.length}`;
      byId('streams-before').disabled = pages.length === 1;
      byId('streams-next').disabled = next === null;
    }
    if (isWoken) continue;
    await new Promise((done) => {
      wake = done;
      setTimeout(done, cluster.own || cluster.denied ? Math.min(SLOWEST, Math.max(LIST_EVERY, 10 * (performance.now() - began))) : 50);
    });
  }
}

async function followStream(one) {
  while (live === one) {
    await seen();
    try {
      const isNew = one.offset === null || one.behind > MOST_BEHIND || one.isStale;
      one.isStale = false;
      const { headers, bytes } = await askForBytes(`v1/stream/${encodedName(one.name)}?${isNew ? `last=${LAST}` : `offset=${one.offset}`}`);
      if (isNew) Object.assign(one, { text: '', behind: 0, decoder: new TextDecoder() });
      one.text = (one.text + textOf(headers.get('Content-Type') ?? '', bytes, KEPT, one.decoder)).slice(-KEPT);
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
  show(byId('stream-state'), ...(live === null ? [h('span', { class: 'mute' }, 'Choose a stream to follow its content.')]
    : [h('strong', {}, short(live.name, 80)), ' ', h('span', { class: 'mark' }, live.state)]));
  const shown = short(live?.text ?? '', 8 * KEPT);
  if (text.textContent === shown) return;
  const isAtEnd = text.scrollHeight - text.scrollTop - text.clientHeight < 8;
  text.textContent = shown;
  if (isAtEnd) text.scrollTop = text.scrollHeight;
}

/** Shows the prefix and the stream that the address names. */
function arrive() {
  const isHere = view() === 'streams';
  const name = isHere ? option('stream') : null;
  if (isHere && byId('stream-prefix').value !== (option('prefix') ?? '')) {
    byId('stream-prefix').value = option('prefix') ?? '';
    turnTo(['']);
  }
  if (name === (live?.name ?? null)) return;
  live = name === null ? null : { name, offset: null, text: '', state: 'loading …', behind: 0 };
  drawLive();
  wake();
  if (!live) return;
  followStream(live);
  byId('h-stream').scrollIntoView({ block: 'nearest' });
}

function turnTo(chosen) {
  pages = chosen;
  next = null;
  wake();
}

function drawSummary() {
  const { own, lead, denied } = cluster;
  byId('streams-summary').parentElement.hidden = denied !== null;
  if (!own) return;
  const { count: all = 0, memoryBytes = 0, memoryLimitBytes } = own.streams ?? {};
  const liveBytes = lead?.compaction?.liveBytes;
  update(byId('streams-summary'), figures([
    ['streams', number(all)],
    ['memory for their names and state', size(memoryBytes), memoryLimitBytes && `of ${size(memoryLimitBytes)}`],
    liveBytes !== undefined && ['live data', size(liveBytes), 'with messages'],
    own.storage && [`log on ${own.node}`, size(own.storage.logBytes + own.storage.keptBytes), 'with messages'],
  ]));
}

export function start() {
  byId('stream-prefix').addEventListener('input', () => {
    setOption('prefix', byId('stream-prefix').value || null);
    turnTo(['']);
  });
  byId('streams-next').addEventListener('click', () => next !== null && turnTo([...pages, next]));
  byId('streams-before').addEventListener('click', () => pages.length > 1 && turnTo(pages.slice(0, -1)));
  onCluster(drawSummary);
  onArrival(arrive);
  drawLive();
  followList();
}
