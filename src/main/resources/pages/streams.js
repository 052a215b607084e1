// The view Streams: totals, a list with their sizes and their readers' lag, and the appends of one of them.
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
const CUT = 'The text is cut at its beginning. Press Older for more.';

/** The value of `after` for each page before the shown one, and for that one. */
let pages = [''];
let next = null;
/**
 * The shown stream; null if there is none. It has {name, offset, text, isCut, state, behind, skipped, isStale, time}, and for
 * its older appends {type, pieces, note, isPaused, isLoading}.
 */
let live = null;
/** Ends the pause of the list. */
let wake = () => {};

function readers(all = []) {
  const slowest = all.toSorted((one, other) => other.lag - one.lag).slice(0, 3);
  return [
    ...slowest.map(({ name, lag, behindRetention }) =>
      h('div', {}, short(name, Infinity), ' ', h('span', { class: lag > 0 || behindRetention ? 'mark warn' : 'mark' },
        behindRetention ? 'has missed appends' : lag > 0 ? `${lag.toLocaleString('en')} behind` : 'up to date'))),
    all.length > slowest.length && h('div', { class: 'mark' }, `and ${all.length - slowest.length} more`),
  ];
}

function row(stream) {
  const isChosen = stream.name === live?.name;
  return h('tr', { class: isChosen && 'chosen' },
    h('th', { scope: 'row' },
      link({ view: 'streams', prefix: option('prefix') ?? undefined, stream: stream.name },
        { 'data-stream': stream.name, 'aria-current': isChosen && 'true' }, short(stream.name, Infinity)),
      h('div', { class: 'mark' }, short(stream.contentType, 200), stream.closed && ', closed',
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

/** A narrow screen has the panel below the list. */
const reveal = () => byId('stream-panel').scrollIntoView({ block: 'nearest' });

async function followStream(one) {
  for (let isFirst = true; live === one; isFirst = false) {
    await seen();
    if (!one.isPaused) await readNewer(one);
    if (live === one) drawLive();
    if (live === one && isFirst) reveal(); // the panel has grown by its buttons
    await pause(one.state === 'live' ? LIVE_EVERY : 10 * LIVE_EVERY);
  }
}

async function readNewer(one) {
  const isNew = one.offset === null || one.behind > MOST_BEHIND || one.isStale;
  one.isStale = false;
  try {
    const { headers, bytes } = await askForBytes(`v1/stream/${encodedName(one.name)}?${isNew ? `last=${LAST}` : `offset=${one.offset}`}`);
    if (one.isPaused) {
      one.isStale ||= isNew;
      return;
    }
    if (isNew) Object.assign(one, { text: '', behind: 0, pieces: [], note: '' });
    one.type = headers.get('Content-Type') ?? '';
    const end = headers.get('Stream-Next-Offset');
    const hasNews = isNew || end !== one.offset;
    if (hasNews) {
      keep(one, { start: headers.get('Replog-Start-Offset'), bytes, length: textOf(one.type, bytes, KEPT, new TextDecoder()).length });
      showLast(one, KEPT);
    }
    one.offset = end;
    one.behind = headers.has('Stream-Up-To-Date') ? 0 : one.behind + 1;
    one.state = headers.has('Stream-Closed') ? 'closed' : 'live';
    if (hasNews) one.time = await lastTime(one.name);
  } catch (refused) {
    one.state = refused.message;
    one.offset = null;
  }
}

/** Returns the time of a stream's last append; undefined if there is none, or if it has no time. */
async function lastTime(name) {
  const { body } = await ask(null, `v1/stream/${encodedName(name)}?last=1&show=appends`);
  return body.appends[0]?.time;
}

/** Keeps the responses from which the shown text comes, so that older text can join it without a gap. */
function keep(one, piece) {
  one.pieces.push(piece);
  let length = one.pieces.reduce((sum, each) => sum + each.length, 0);
  while (length - one.pieces[0].length >= KEPT) {
    length -= one.pieces.shift().length;
    one.note = '';
  }
}

/** Joins the pieces, because two of them may share the bytes of a character. Each piece of JSON is an array of its own. */
function partsOf({ type, pieces }) {
  if (/^application\/json\s*(;|$)/i.test(type)) return pieces.map(({ bytes }) => bytes);
  const joined = new Uint8Array(pieces.reduce((sum, { bytes }) => sum + bytes.length, 0));
  let at = 0;
  for (const { bytes } of pieces) {
    joined.set(bytes, at);
    at += bytes.length;
  }
  return [joined];
}

/** Takes so many of the last characters of the pieces. */
function showLast(one, length) {
  const whole = partsOf(one).map((bytes) => textOf(one.type, bytes, length, new TextDecoder())).join('');
  one.text = whole.slice(-length).replace(/^\p{Surrogate}/u, '');
  one.isCut = whole.length > length;
}

/**
 * Reads the page before the oldest piece.
 * @returns {Promise<string | null>} why it has added no piece; null if it has added one
 */
async function readOlder({ name, pieces }) {
  const before = pieces[0].start;
  try {
    const { headers, bytes } = await askForBytes(`v1/stream/${encodedName(name)}?last=${LAST}&before=${before}`);
    const start = headers.get('Replog-Start-Offset');
    if (start === headers.get('Stream-Next-Offset')) return 'The stream has no older appends.';
    pieces.unshift({ start, bytes, length: 0 });
    return null;
  } catch (refused) {
    return refused.problem?.resumeOffset ? 'The stream has forgotten its older appends.' : `Loading older appends failed: ${refused.message}`;
  }
}

/** Adds older text above the shown one. The page then stops following, because new text would displace the older. */
async function showOlder(one) {
  if (one.isLoading) return;
  const wasPaused = one.isPaused;
  Object.assign(one, { isLoading: true, isPaused: true, note: 'Loading older appends …' });
  drawLive();
  const obstacle = one.isCut ? null : await readOlder(one);
  if (obstacle === null) showLast(one, one.text.length + Math.max(KEPT, one.text.length));
  Object.assign(one, { isLoading: false, isPaused: wasPaused || obstacle === null, note: obstacle ?? 'Scroll up for the older appends.' });
  if (live === one) drawLive();
}

function drawLive() {
  const text = byId('stream-text');
  text.hidden = live === null;
  byId('stream-pager').hidden = !live?.pieces;
  byId('stream-follow').hidden = !live?.isPaused;
  const note = byId('stream-note');
  const said = [live?.note, live?.isCut && CUT].filter(Boolean).join(' ');
  if (note.textContent !== said) note.textContent = said;
  text.classList.toggle('cut', Boolean(live?.isCut));
  show(byId('stream-state'), ...(live === null ? [h('span', { class: 'mute' }, 'Choose a stream to follow its content.')]
    : [h('strong', {}, short(live.name, Infinity)), ' ', h('span', { class: 'mark' }, live.isPaused ? 'paused' : live.state,
      live.time && `, last append at ${live.time}`)]));
  const shown = short(live?.text ?? '', Infinity);
  if (text.textContent === shown) return;
  const fromEnd = text.scrollHeight - text.scrollTop;
  const isAtEnd = fromEnd - text.clientHeight < 8;
  text.textContent = shown;
  if (live?.isPaused) text.scrollTop = text.scrollHeight - fromEnd;
  else if (isAtEnd) text.scrollTop = text.scrollHeight;
}

/** Shows the newest appends of a stream, or with null none. */
function choose(name) {
  live = name === null ? null : { name, offset: null, text: '', state: 'loading …', behind: 0 };
  drawLive();
  wake();
  if (live) followStream(live);
}

/** Shows the prefix and the stream that the address names. */
function arrive() {
  const isHere = view() === 'streams';
  const name = isHere ? option('stream') : null;
  if (isHere && byId('stream-prefix').value !== (option('prefix') ?? '')) {
    byId('stream-prefix').value = option('prefix') ?? '';
    turnTo(['']);
  }
  if (name !== (live?.name ?? null)) choose(name);
  if (live) reveal();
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

/** This module creates the buttons, because during an upgrade the page may come from a version that lacks them. */
function addPager() {
  const followAgain = () => {
    byId('stream-text').focus(); // the button disappears
    choose(live.name);
  };
  byId('stream-text').before(h('div', { class: 'buttons pager', id: 'stream-pager' },
    h('button', { type: 'button', class: 'quiet', id: 'stream-older', onclick: () => showOlder(live) }, 'Older'),
    h('button', { type: 'button', class: 'quiet', id: 'stream-follow', onclick: followAgain }, 'Follow again'),
    h('span', { class: 'hint', id: 'stream-note', role: 'status' })));
}

export function start() {
  byId('stream-prefix').addEventListener('input', () => {
    setOption('prefix', byId('stream-prefix').value || null);
    turnTo(['']);
  });
  byId('streams-next').addEventListener('click', () => next !== null && turnTo([...pages, next]));
  byId('streams-before').addEventListener('click', () => pages.length > 1 && turnTo(pages.slice(0, -1)));
  addPager();
  onCluster(drawSummary);
  onArrival(arrive);
  drawLive();
  followList();
}
