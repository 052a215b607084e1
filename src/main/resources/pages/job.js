// @ts-check
// One unfinished stream of a pool: its error, the append at its position, and the buttons that retry, run and skip it.
import { byId, h, option, say, short } from './dom.js';
import { leader } from './cluster.js';
import { duration, encodedName, number, textOf, valueLines } from './format.js';
import { ask, askForBytes, json, Refused } from './nodes.js';
import { refresh } from './pools.js';
import { link } from './views.js';
import { confirmed, empty, figures, note, status, update } from './widgets.js';

/** @import { Behind } from './documents.js' */
/** @import { ChosenPool } from './pools.js' */

const MOST_CHARACTERS = 20_000;
const LONGEST_WAIT = 30_000;
/** A page of JSON ends with this member. Within a string its quotes would be escaped. */
const MESSAGES = ',"messages":';

/** @type {ChosenPool | null} */
let pool = null;
/**
 * The append at the position of the shown stream. key names that position; text is null until the append is read;
 * whole is set once the user has asked for all of a long text.
 * @type {{key: string, text: string | null, whole?: string, problem: string | null, isLoading: boolean}}
 */
let append = { key: '', text: null, problem: null, isLoading: false };
/** The pool and the stream to which the shown result of a retry or a skip belongs. */
let resultOf = '';
/**
 * The value of holdOf that the shown success has ended; null unless the result is a success.
 * @type {string | null}
 */
let endedHold = null;
let resultAt = 0;
let isBusy = false;

const shownStream = () => pool?.behind.find(({ name }) => name === option('stream'));
const place = () => JSON.stringify([option('reader'), option('prefix'), option('stream')]);

/**
 * Identifies what keeps the workers from a stream. It is empty while nothing does.
 * @param {Behind | undefined} stream
 */
const holdOf = (stream) => (stream && ['failing', 'parked', 'deferred', 'gone'].includes(stream.state)
  ? JSON.stringify([stream.state, stream.from, stream.attempt]) : '');

/** @param {unknown} failure */
const messageOf = (failure) => short(failure instanceof Error ? failure.message : String(failure), 400);

/** @param {Behind} stream */
export function stateOf({ state, error }) {
  if (state === 'gone') return status('bad', 'append gone');
  if (state === 'failing' || state === 'parked') return status('bad', state);
  if (state === 'running') return error === undefined ? status('ok', 'running') : status('warn', 'trying again');
  return status('mute', state);
}

/**
 * A deferred job does not wait for a worker. The master knows the age of a parked job only if it has parked the job itself.
 * @param {Behind} stream
 */
export const waitOf = ({ state, sinceMs }) => (state === 'deferred' || (state === 'parked' && sinceMs === 0) ? '–' : duration(sinceMs));

/** @param {Behind} stream */
async function readAppend({ name, from }) {
  const request = { ...json('POST', { streams: { [name]: from } }), signal: AbortSignal.timeout(LONGEST_WAIT) };
  const body = new TextDecoder().decode((await askForBytes('v1/poll?wait=0&limit=1', request)).bytes);
  const [page] = JSON.parse(body).pages;
  if (page?.status !== 200) throw new Error(page?.detail ?? 'the stream has no append at this position');
  if (page.messages) return valueLines(body.slice(body.indexOf(MESSAGES) + MESSAGES.length, -'}]}'.length));
  const bytes = Uint8Array.from(atob(page.base64), (byte) => byte.charCodeAt(0));
  return textOf(page.contentType, bytes, bytes.length, new TextDecoder());
}

/**
 * Reads the append once for each position, and again after a failure.
 * @param {Behind} stream
 */
async function loadAppend(stream) {
  const key = JSON.stringify([stream.name, stream.from, stream.state === 'gone']);
  if (key !== append.key) append = { key, text: null, problem: null, isLoading: false };
  const one = append;
  if (one.isLoading || one.text !== null) return;
  one.isLoading = true;
  try {
    one.text = await readAppend(stream);
  } catch (failure) {
    one.problem = messageOf(failure);
  }
  one.isLoading = false;
  if (one === append) drawStream();
}

/** @type {(label: string, text: string, kind?: string) => HTMLElement} */
const block = (label, text, kind) => h('pre', { class: kind, role: 'group', 'aria-label': label, tabindex: 0 }, text);

function appendBlock() {
  if (append.text !== null) return block('Content of the append', append.whole ?? short(append.text, MOST_CHARACTERS), 'content');
  return h('p', { class: 'mute' }, append.problem === null ? 'Loading …' : `The append cannot be shown: ${append.problem}.`);
}

function cutNote() {
  const isCut = append.text !== null && append.whole === undefined && short(append.text, MOST_CHARACTERS).endsWith('…');
  return h('p', { class: 'hint', hidden: !isCut }, 'The append is cut. ', h('button', { type: 'button', id: 'job-whole', class: 'quiet' }, 'Show all'));
}

/** @param {Behind} stream */
const mayBeGood = ({ failedAlone, state }) => !failedAlone && state !== 'gone';

/** @param {Behind} stream */
function advice(stream) {
  if (stream.state === 'parked' && mayBeGood(stream)) return 'This job holds back its stream until you retry it. A later append may have caused the error. ';
  if (stream.state === 'parked') return 'This job holds back its stream until you retry or skip it. ';
  if (stream.state === 'deferred') return 'A worker has deferred this job. It returns by itself. ';
  return mayBeGood(stream) && (stream.error === undefined
    ? 'You can skip this append once it has failed alone. '
    : 'A later append or another job may have caused the error. You can skip this append once it has failed alone. ');
}

/** @param {Behind} stream */
function details(stream) {
  const { name, lag, attempt, error, failedAlone, retryInMs, state } = stream;
  const hasFailed = error !== undefined || state === 'failing';
  const isDeferred = state === 'deferred';
  return [
    figures([
      ['state', stateOf(stream)],
      ['backlog', number(lag)],
      ['waits', waitOf(stream)],
      ['attempt', attempt ? number(attempt) : '–'],
      [isDeferred ? 'due' : 'next attempt', retryInMs === undefined ? '–' : `in ${duration(retryInMs)}`],
    ]),
    h('div', {}, error !== undefined && [h('h3', {}, 'Last error'), block('Last error', short(error || 'The worker gave no reason.', Infinity), 'error')]),
    h('h3', {}, failedAlone ? 'The append that fails' : `The next append${mayBeGood(stream) && !isDeferred ? ', which may be a good one' : ''}`),
    appendBlock(),
    cutNote(),
    h('p', { class: 'hint' }, advice(stream), link({ view: 'streams', prefix: name, stream: name }, {}, 'Show the stream')),
    h('div', { class: 'buttons' },
      h('button', { type: 'button', id: 'retry', disabled: isBusy || !(hasFailed || isDeferred) }, isDeferred ? 'Run now …' : 'Retry now …'),
      h('button', { type: 'button', id: 'skip', class: 'second danger', disabled: isBusy || mayBeGood(stream) }, 'Skip …')),
  ];
}

function drawStream() {
  const name = option('stream');
  const stream = shownStream();
  byId('job-panel').hidden = pool === null || (name === null && pool.behind.length === 0);
  // a success says that the workers go on, so it disappears when they stop again
  // a job that is parked or deferred again can have the same position and attempt as before
  const isHeldAgain = (pool?.askedAt ?? 0) > resultAt && (stream?.state === 'parked' || stream?.state === 'deferred');
  if (endedHold !== null && (isHeldAgain || holdOf(stream) !== endedHold)) {
    if (holdOf(stream) !== '') resultOf = '';
    endedHold = '';
  }
  if (resultOf !== place()) update(byId('job-result'));
  update(byId('h-job'), name === null ? 'Retry or skip' : short(name, Infinity));
  if (stream) update(byId('job'), details(stream));
  else if (name === null) update(byId('job'), empty('Choose a stream to read its error and its next append.'));
  else if (pool?.askedFor !== name) update(byId('job'), empty('Loading …'));
  else update(byId('job'), empty('The pool has nothing left to do in this stream.'));
}

/** @param {ChosenPool | null} chosen */
export function draw(chosen) {
  pool = chosen;
  const stream = shownStream();
  if (stream) loadAppend(stream);
  else append = { key: '', text: null, problem: null, isLoading: false }; // a new stream can get its name, and begins at -1 too
  drawStream();
}

/** Moves to the panel, which a narrow screen has below the list. */
export function reveal() {
  byId('job-panel').focus({ preventScroll: true });
  byId('job-panel').scrollIntoView({ block: 'nearest' });
}

/** @type {(action: 'retry' | 'skip', reader: string, stream: Behind) => Promise<boolean>} */
function question(action, reader, stream) {
  const { name, state } = stream;
  const [who, what] = [short(reader, Infinity), short(name, Infinity)];
  if (action === 'retry' && state === 'deferred') {
    const text = [h('p', {}, `The job is due in ${duration(stream.retryInMs ?? 0)}. The next free worker of ${who} gets it now instead.`), appendBlock()];
    return confirmed({ title: `Run ${what} now?`, text, action: 'Run', isFinal: true });
  }
  if (action === 'retry') {
    const change = state === 'parked' ? 'The job gets all its attempts back' : 'The pause ends';
    const text = [h('p', {}, `${change}, and the next free worker of ${who} gets the stream again.`)];
    return confirmed({ title: `Retry ${what} now?`, text, action: 'Retry', isFinal: false });
  }
  const text = state === 'gone'
    ? [h('p', {}, `The stream no longer has the appends at the position of ${who}. The workers go on with the oldest append that remains.`)]
    : [h('p', {}, `The workers of ${who} go on after this append, and do not handle it. It stays in the stream for other readers.`), appendBlock()];
  return confirmed({ title: state === 'gone' ? `Skip the lost appends of ${what}?` : `Skip one append of ${what}?`, text, action: 'Skip', isFinal: true });
}

/** @type {(action: 'retry' | 'skip', reader: string, stream: Behind) => Promise<HTMLElement>} */
async function send(action, reader, { name, from, state }) {
  // A retry must not start a job that a worker has deferred meanwhile.
  const guard = action === 'retry' && state !== 'deferred' && { onlyFailed: true };
  try {
    const request = { ...json('POST', { action, from, ...guard }), signal: AbortSignal.timeout(LONGEST_WAIT) };
    await ask(leader(), `v1/leases/${encodeURIComponent(reader)}/${encodedName(name)}`, request);
    return action === 'skip'
      ? note('ok', 'Skipped.', 'The workers go on with the next append.')
      : note('ok', state === 'deferred' ? 'The job is due.' : 'Retried.', 'The next free worker gets the stream.');
  } catch (failure) {
    const code = failure instanceof Refused ? failure.status : null;
    if (code === 412) return note('warn', 'Nothing was changed.', 'The position has moved since you looked at the stream.');
    const isOpen = code !== null && [0, 500, 502, 504].includes(code);
    return note('bad', isOpen ? 'The result is unknown:' : 'Nothing was changed:', `${messageOf(failure)}.`);
  }
}

/**
 * Sends the position that the user saw before the question, so the master skips no other append.
 * @param {'retry' | 'skip'} action
 */
async function act(action) {
  const [reader, stream, at] = [pool?.reader, shownStream(), place()];
  if (reader === undefined || !stream || !await question(action, reader, stream)) return;
  isBusy = true;
  reveal();
  drawStream();
  const result = await send(action, reader, stream);
  isBusy = false;
  resultOf = at;
  resultAt = performance.now();
  endedHold = result.classList.contains('ok') ? holdOf(stream) : null;
  say(result.textContent);
  update(byId('job-result'), result);
  drawStream();
  refresh();
}

export function start() {
  byId('job').addEventListener('click', ({ target }) => {
    if (target instanceof HTMLButtonElement && (target.id === 'retry' || target.id === 'skip')) act(target.id);
    if (target === byId('job-whole')) {
      append.whole = short(append.text, Infinity);
      /** @type {HTMLElement} */ (byId('job').querySelector('.content')).focus(); // the button disappears
      drawStream();
    }
  });
}
