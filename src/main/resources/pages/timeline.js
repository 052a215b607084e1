// The timeline of one entry: when each node received, stored and fsynced it. The active master keeps
// these events in memory for its newest entries.
import { byId, entryText, h, ms, say, short, show } from './dom.js';
import { cluster, copiesOf, leader, nodes } from './cluster.js';
import { isOfStream } from './logs.js';
import { ask, pause } from './nodes.js';
import { run } from './picture.js';
import { whenShown } from './views.js';

const SIGNS = { appended: '◆', sent: '▸', stored: '○', durable: '●', retried: '↻' };
const STEPS = [0, 1, 3, 10, 30, 100, 300, 1000, 3000, 10_000, 30_000, 100_000, 300_000, 1e6, 3e6, 1e7];
const QUICK = 120;
const SLOW = 1000;
const NEWEST_EVERY = 500;
/** How many characters of the entry the headline has. */
const QUOTED = 60;
const HEADS = [['appended', 'sequenced'], ['sent', 'sent'], ['stored', 'stored: readers see it'],
  ['durable', 'durable: on its disk'], ['retried', 'sent again']];

/**
 * The shown entry: {sequence, attempt, chosen, record, failed, lost, isFrozen, began, sent, failure}. attempt is null
 * unless this page appended the entry; chosen is false if the page shows the newest entry by itself;
 * lost tells that the log of a new master does not have the entry; isFrozen, that only this page
 * still has its times, which therefore get no further events. failure is a later append of this page that was refused.
 */
let shown = null;
/** The last entry of the active master when this page last looked. */
let newest = 0;
/** The width of a label's character at most, in percent of the axis as it was last drawn. */
let characterWidth = 1;

/** Shows an entry, and updates it until it is durable on every node. */
export function open(sequence, attempt = null, chosen = true) {
  shown = { sequence, attempt, chosen, record: null, failed: null, lost: false, isFrozen: false, began: attempt?.began ?? null, sent: new Set() };
  if (chosen) draw();
  follow(shown);
}

/** Shows the newest entry while the user has chosen none, so that appends of others are seen too. */
function openNewest() {
  if (document.hidden || !cluster.lead) return;
  const before = newest;
  newest = cluster.lead.lastSequence;
  // the log of a new master may be shorter; then the page keeps showing the entry that was lost
  if (newest > before && !shown?.chosen) open(newest, null, false);
}

/** Redraws the timeline if it shows this append, or the result of an earlier one that the user could take for this one's. */
export function refresh(attempt) {
  if (attempt.state === 'refused' && attempt.number > shown?.attempt?.number) shown.failure = attempt;
  if (shown?.attempt === attempt || shown?.failure === attempt) draw();
}

const finished = ({ isFrozen, record }) => (isFrozen ? record.committed : record?.copies?.every((copy) => copy.durable));

async function follow(one) {
  let quiet = 0;
  while (shown === one && !one.lost) {
    await whenShown('replication');
    const isNewMaster = cluster.lead?.epoch > one.record?.epoch;
    try {
      // only the master that appended the entry knows its times, even if another master leads by now
      const isOwn = !one.record && one.attempt && cluster.own?.role === 'MASTER';
      const { body } = await ask(isOwn ? cluster.own.node : leader(), `messages/${one.sequence}`);
      body.isOfStream = body.hash === one.record?.hash ? one.record?.isOfStream : !one.attempt && await isOfStream(leader(), body);
      const before = one.record?.timeline?.length ?? -1;
      // a new master does not know the times of entries that an earlier master sent
      one.isFrozen = !body.timeline?.length && before > 0;
      if (one.isFrozen) Object.assign(body, { timeline: one.record.timeline, copies: body.copies ?? one.record.copies });
      one.lost = one.attempt ? body.epoch !== one.attempt.epoch : isNewMaster && body.epoch !== one.record.epoch;
      if (!one.lost) one.record = body;
      one.failed = null;
      quiet = before === (body.timeline?.length ?? 0) ? quiet + 1 : 0;
      for (const event of body.timeline ?? []) {
        if (event.event === 'sent' && !one.sent.has(event.node)) {
          one.sent.add(event.node);
          if (one.attempt || !one.chosen) run(event.node);
        }
      }
    } catch (refused) {
      one.failed = refused.message;
      one.lost = isNewMaster && refused.status === 404;
    }
    if (shown !== one) return;
    draw();
    if (finished(one) && one.attempt?.state !== 'waiting') {
      if (one.attempt && !one.isFrozen) say(`entry ${one.sequence} is on the disk of every node`);
      return;
    }
    await pause(quiet > 30 || one.failed ? SLOW : QUICK);
  }
}

/** Groups the events by node. The master comes first, and secondary-2 before secondary-10. */
function lanes(record) {
  const byNode = new Map(record.copies.map((copy) => [copy.node, { copy, events: [] }]));
  for (const event of record.timeline) {
    if (event.ms === undefined) continue;
    if (!byNode.has(event.node)) byNode.set(event.node, { copy: null, events: [] });
    byNode.get(event.node).events.push(event);
  }
  const [master, ...others] = byNode;
  return new Map([master, ...others.sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))].filter(Boolean));
}

const isLost = (one) => one.lost || one.attempt?.rolledBack;

const isDown = (id) => nodes().some((node) => node.id === id && node.status === 'UNHEALTHY');

const time = (lane, kind) => lane.events.find((event) => event.event === kind)?.ms;

/** The time at which this many nodes had stored the entry (durably with j); undefined before that. */
function metAt(byNode, copies, j) {
  const times = [...byNode.values()].map((lane) => time(lane, j ? 'durable' : 'stored')).filter((at) => at !== undefined);
  return times.sort((a, b) => a - b)[copies - 1];
}

/**
 * The time and label of the response to the append. at is null while the time is unknown; the result
 * is null if this page did not append the entry, if the page has no response with its entry, if the append has
 * repeated an earlier one, or if a later one was refused.
 */
function answerOf(one, byNode) {
  const attempt = one.attempt;
  if (!attempt || ['refused', 'met'].includes(attempt.state) || attempt.isRepetition || (one.failure && attempt.state !== 'waiting')) return null;
  const copies = copiesOf(attempt.w);
  const known = copies === null ? undefined : metAt(byNode, copies, attempt.j);
  // a secondary that reconnects gets a later time for entries that it had
  const met = attempt.took !== null && known > attempt.took ? undefined : known;
  const limit = attempt.timeoutMs;
  if (met !== undefined && (limit === null || met <= limit || attempt.status === 201)) return { at: met, text: `answer ${attempt.status ?? ''}`.trim(), copies };
  if (attempt.status === 202 && limit !== null) return { at: limit, text: 'answer 202', copies };
  return { at: null, copies };
}

function scale(end) {
  if (byId('linear').checked) return (at) => (100 * Math.min(at, end)) / end;
  const whole = Math.log1p(end / 0.4);
  return (at) => (100 * Math.log1p(Math.min(at, end) / 0.4)) / whole;
}

function ticks(end, x) {
  const linear = byId('linear').checked;
  const step = STEPS.find((one) => one > 0 && end / one <= 5) ?? STEPS.at(-1);
  const at = linear ? Array.from({ length: Math.floor(end / step) + 1 }, (_, i) => i * step) : STEPS.filter((one) => one <= end);
  const kept = [];
  let free = 0;
  for (const one of at) {
    const text = one === 0 ? '0' : ms(one).replace('.0', '');
    const half = ((text.length + 1) * characterWidth) / 2;
    if (one > 0 && (x(one) - half < free || x(one) + half > 100 + 2 * characterWidth)) continue;
    free = x(one) + half;
    kept.push(h('span', { class: 'tick', style: { left: `${x(one)}%` } }, text));
  }
  return kept;
}

/** The label of the write concerns from first to last. Near the end of the axis, it stands left of its line. */
function concernLabel(first, last, at) {
  const text = first === last ? `w=${last}` : `w=${first}${last === first + 1 ? ',' : '–'}${last}`;
  const width = (text.length + 1.5) * characterWidth;
  const isLate = at + width > 100;
  return { first, text, at, isLate, left: isLate ? at - width : at, right: isLate ? at : at + width };
}

/** Marks when each write concern was met. Labels that would overlap become one, at the later time. */
function concerns(byNode, j, x) {
  const labels = [];
  for (let n = 1; metAt(byNode, n, j) !== undefined; n++) {
    let label = concernLabel(n, n, x(metAt(byNode, n, j)));
    while (labels.length > 0 && labels.at(-1).right > label.left) label = concernLabel(labels.pop().first, n, label.at);
    labels.push(label);
  }
  return labels.map(({ text, at, isLate }) => h('span', { class: isLate ? 'would late' : 'would', style: { left: `${at}%` } }, text));
}

/** Draws again if the axis or its type has another size than the labels were placed for. */
function fitLabels() {
  const tick = byId('timeline').querySelector('.tick');
  if (!tick?.parentElement.clientWidth) return;
  const before = characterWidth;
  characterWidth = (62 * Number.parseFloat(getComputedStyle(tick).fontSize)) / tick.parentElement.clientWidth;
  if (characterWidth !== before) draw();
}

function mark(event, x) {
  if (!SIGNS[event.event]) return null;
  return h('span', {
    class: `event ${event.event}`, style: { left: `${x(event.ms)}%` }, title: `${event.event} at ${ms(event.ms)}`,
  }, SIGNS[event.event]);
}

function bar(kind, from, to, x) {
  return h('span', { class: `bar ${kind}`, style: { left: `${x(from)}%`, width: `${Math.max(0.3, x(to) - x(from))}%` } });
}

function laneOf(id, lane, master, end, x, one) {
  const sent = id === master ? time(lane, 'appended') : time(lane, 'sent');
  const stored = time(lane, 'stored');
  const durable = time(lane, 'durable');
  const bars = [];
  if (stored === undefined && !lane.copy?.stored) {
    if (sent !== undefined) bars.push(bar('going', sent, end, x));
  } else if (stored !== undefined) {
    if (sent !== undefined) bars.push(bar('going', sent, stored, x));
    bars.push(bar('stored', stored, durable ?? end, x));
    if (durable !== undefined) bars.push(bar('durable', durable, end, x));
  }
  const retries = lane.events.filter((event) => event.event === 'retried').length;
  const parts = [];
  if (id === master && sent === stored && stored !== undefined) parts.push('sequenced');
  else if (stored !== undefined) parts.push(`stored ${ms(stored)}`);
  if (durable !== undefined) parts.push(`durable ${ms(durable)}`);
  if (parts.length === 0) {
    parts.push(lane.copy?.durable ? 'durable, time not remembered' : lane.copy?.stored ? 'stored, time not remembered'
      : isLost(one) ? 'never got it' : one.isFrozen ? 'time not remembered' : isDown(id) ? 'does not answer' : sent === undefined ? 'not sent yet' : 'on the way');
  }
  if (retries > 0) parts.push(retries === 1 ? 'sent again once' : `sent again ${retries} times`);
  return h('li', { class: 'lane', 'data-lane': id },
    h('span', { class: 'lane-name' }, id),
    h('div', { class: 'track', 'aria-hidden': 'true' }, bars, lane.events.filter((event) => id !== master || event.event !== 'stored').map((event) => mark(event, x))),
    h('span', { class: 'lane-text' }, parts.map((part) => h('span', {}, part))));
}

function headline(one, answer) {
  const { attempt, record } = one;
  const text = [h('strong', {}, `Entry ${one.sequence}`), ' ', h('q', {}, entryText(record.message ?? '', record.isOfStream, QUOTED))];
  if (attempt) {
    const asked = `w=${attempt.w}${attempt.j ? '' : ', without j'}${attempt.timeoutMs === null ? '' : `, at most ${ms(attempt.timeoutMs)}`}`;
    text.push(h('span', { class: 'asked' }, asked));
  }
  if (isLost(one)) {
    text.push(h('span', { class: 'verdict bad' }, `✕ lost${attempt?.status ? ` after the answer ${attempt.status}` : ''}: the log of ${leader() ?? 'the new master'} does not have it`));
  } else if (attempt) {
    if (attempt.state === 'waiting') {
      const have = (record.copies ?? []).filter((copy) => (attempt.j ? copy.durable : copy.stored)).length;
      text.push(h('span', { class: 'verdict warn' }, `◌ waits: ${have} of ${answer?.copies ?? '?'} copies`));
    } else if (one.failure) {
      text.push(h('span', { class: 'verdict bad' }, `✕ a later append got ${one.failure.status || 'no answer'}`));
    } else if (attempt.state === 'met') {
      text.push(h('span', { class: 'verdict ok' }, `✓ has its copies after ${ms(attempt.took)}`));
    } else if (attempt.isRepetition) {
      text.push(h('span', { class: `verdict ${attempt.status === 201 ? 'ok' : 'warn'}` },
        `↻ answered ${attempt.status} as a repetition: the times are those of the first append`));
    } else if (attempt.state === 'answered') {
      text.push(h('span', { class: `verdict ${attempt.status === 201 ? 'ok' : 'warn'}` },
        attempt.status === 201 ? `✓ 201 reached this page after ${ms(attempt.took)}` : `! answered 202: in the log, w not met in time`));
    } else {
      const ending = attempt.state === 'left' ? 'no longer waiting' : attempt.status ? `answered ${attempt.status}` : 'no answer';
      const fate = record.committed ? `committed in the log of ${leader() ?? 'the master'}` : 'not committed yet';
      text.push(h('span', { class: 'verdict warn' }, `! ${ending}: ${fate}`));
    }
  }
  return h('p', { class: 'headline' }, text);
}

function events(record) {
  return h('details', { class: 'events', id: 'events' },
    h('summary', {}, `All ${record.timeline.length} events as a table`),
    h('table', {},
      h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'ms'), h('th', { scope: 'col' }, 'node'), h('th', { scope: 'col' }, 'event'))),
      h('tbody', {}, record.timeline.map((event) => h('tr', {},
        h('td', { class: 'number' }, event.ms === undefined ? '' : event.ms.toFixed(3)), h('td', {}, event.node), h('td', {}, event.event === 'appended' ? 'sequenced' : event.event))))));
}

/** Has the text of an entry that the headline shortens. It stays outside the timeline, which is drawn many times a second. */
const whole = h('details', { class: 'events', id: 'whole-entry', hidden: true },
  h('summary', {}, 'The whole entry'), h('pre', { role: 'group', 'aria-label': 'The whole entry', tabindex: 0 }));
let wholeText = '';

function drawWhole() {
  const text = shown?.record?.message ?? '';
  whole.hidden = text.length <= QUOTED;
  if (!whole.open || text === wholeText) return;
  wholeText = text;
  whole.lastChild.textContent = short(text, Infinity);
}

export function draw() {
  const root = byId('timeline');
  const one = shown;
  drawWhole();
  if (one?.attempt?.rolledBack && !one.record?.timeline?.length) {
    show(root, headline({ ...one, record: { message: one.attempt.message } }, null));
    return;
  }
  if (one === null || (!one.chosen && !one.record?.timeline?.length)) {
    if (root.querySelector('.chart')) return; // after a takeover, keep the last append of the earlier master
    show(root, h('p', { class: 'empty' }, 'Send an example, or choose an entry of the log: its way across the nodes is drawn here, while it happens.'));
    return;
  }
  if (one.failed && !one.record) {
    show(root, h('p', { class: 'empty' }, `Entry ${one.sequence}: ${one.failed}`));
    return;
  }
  if (!one.record) {
    show(root, h('p', { class: 'empty' }, `Entry ${one.sequence} …`));
    return;
  }
  if (one.attempt && !one.record.timeline?.length) {
    show(root, headline(one, null), h('p', { class: 'empty' }, 'The active master does not remember the times of this entry.'));
    return;
  }
  if (!one.record.timeline || one.record.timeline.length === 0) {
    show(root, h('p', { class: 'empty' }, `Entry ${one.sequence} `, h('q', {}, entryText(one.record.message ?? '', one.record.isOfStream, QUOTED)),
      ': only the master that is active now remembers times, and only of its newest entries.'));
    return;
  }
  const byNode = lanes(one.record);
  const latest = Math.max(1, ...[...byNode.values()].flatMap((lane) => lane.events.map((event) => event.ms)));
  const began = one.record.timeline.find((event) => event.event === 'appended')?.at;
  const answer = answerOf(one, byNode);
  let end = latest * 1.12;
  if (!finished(one) && !one.isFrozen) {
    const now = one.began !== null && !one.attempt.isRepetition ? performance.now() - one.began : began === undefined ? 0 : Date.now() - began;
    end = Math.max(end, now);
  }
  if (answer?.at) end = Math.max(end, answer.at * 1.12);
  const x = scale(end);
  const master = one.record.timeline.find((event) => event.event === 'appended')?.node ?? leader();
  const opened = root.querySelector('details')?.open;
  const wouldAnswer = concerns(byNode, one.attempt?.j ?? true, x);
  const flag = answer && answer.at !== null
    ? h('span', { class: 'flag', style: { left: `${x(answer.at)}%` } },
      // shift the label to the left in proportion, so that it stays within the axis
      h('span', { style: { transform: `translateX(-${x(answer.at)}%)` } },
        `${answer.text} · w=${one.attempt.w} · sent after ${ms(answer.at)}`)) : null;
  show(root,
    headline(one, answer),
    h('div', { class: 'chart' },
      h('div', { class: 'overlay', 'aria-hidden': 'true' }, wouldAnswer, flag),
      h('ol', { class: 'lanes' }, [...byNode].map(([id, lane]) => laneOf(id, lane, master, end, x, one))),
      h('div', { class: 'axis', 'aria-hidden': 'true' }, ticks(end, x))),
    h('ul', { class: 'legend' }, HEADS.map(([kind, text]) => h('li', {}, h('span', { class: `sign ${kind}`, 'aria-hidden': 'true' }, SIGNS[kind]), ` ${text}`)), h('li', {}, h('code', {}, 'w=2'), ' enough copies for w=2')),
    events(one.record));
  if (opened) root.querySelector('details').open = true;
  fitLabels();
}

export function start() {
  byId('timeline').after(whole);
  whole.addEventListener('toggle', () => {
    if (whole.open && shown) shown.chosen = true; // or the next append would replace the text
    drawWhole();
  });
  byId('linear').addEventListener('change', draw);
  new ResizeObserver(() => requestAnimationFrame(fitLabels)).observe(byId('timeline'));
  setInterval(openNewest, NEWEST_EVERY);
  draw();
}
