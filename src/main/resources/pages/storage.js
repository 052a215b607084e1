// @ts-check
// The view Storage: each node's disk, what holds the oldest entry, compaction, the archive and erasures.
// It also polls GET /cluster of the other nodes, because only a node itself knows its disk, its limits and its delay.
import { byId, h, short } from './dom.js';
import { cluster, nodes, onCluster } from './cluster.js';
import * as health from './conditions.js';
import { count, duration, number, size } from './format.js';
import { ask, pause, Refused, seen } from './nodes.js';
import { link, onArrival, view } from './views.js';
import { cell, empty, figures, meter, note, status, table, update } from './widgets.js';

/** @import { Archive, ClusterDocument, Compaction, Oldest } from './documents.js' */
/** @import { Member } from './conditions.js' */

const EVERY = 2000;
const LONGEST_TEXT = 2000;
const MIN_FREE_BYTES = 256 * 2 ** 20;
/** The other reasons that hold the oldest entry also occur in normal operation. */
const LASTING_HOLDS = ['STREAM', 'SECONDARY'];

/**
 * Id of another node -> its GET /cluster, why it has not answered, or null without a current answer.
 * @type {Map<string, ClusterDocument | Refused | null>}
 */
export const reports = new Map();

const changes = new EventTarget();

/** @param {() => void} listener */
export const onReport = (listener) => changes.addEventListener('change', listener);

/** cluster.js polls the masters, and a silent node would hold one of the browser's six connections. */
const reachableSecondaries = () => nodes().filter(({ role, status, self }) => role === 'SECONDARY' && status === 'HEALTHY' && !self).map(({ id }) => id);

/** The documents of the secondaries that answer. */
export const documents = () => reachableSecondaries().map((id) => reports.get(id))
  .filter(/** @returns {report is ClusterDocument} */ (report) => Boolean(report) && !(report instanceof Refused));

export const areAllAsked = () => reachableSecondaries().every((id) => reports.get(id));

/**
 * Each node has a loop of its own, so that a slow node delays no other.
 * @param {string} id
 */
async function follow(id) {
  reports.set(id, null);
  while (nodes().some((node) => node.id === id)) {
    await seen();
    const isWanted = view() === 'storage' || reachableSecondaries().includes(id);
    try {
      reports.set(id, isWanted ? (await ask(id, 'cluster')).body : null);
    } catch (failure) {
      if (failure instanceof Refused) reports.set(id, failure.status === 401 ? null : failure);
      else reportError(failure);
    }
    if (isWanted) changes.dispatchEvent(new Event('change'));
    await pause(isWanted ? EVERY : EVERY / 10);
  }
  reports.delete(id);
}

/** @param {string} clause */
const sentence = (clause) => `${short(clause, LONGEST_TEXT).replace(/\.$/, '')}.`;

/** @param {...string} texts */
const paragraph = (...texts) => h('p', {}, ...texts);

/** @param {...(string | Node)} texts */
const hint = (...texts) => h('p', { class: 'hint' }, ...texts);

/** The disks that near their reserve for deletions, by node. */
const lowDisks = () => new Map([cluster.own, cluster.lead].flatMap((one) => one?.streams?.lowDisks ?? []).map((disk) => [disk.node, disk]));

/**
 * A disk is in order only if its node's card is green too.
 * @type {(member: Member, answer: ClusterDocument | Refused | null | undefined) => HTMLElement[]}
 */
function diskState(member, answer) {
  const { id } = member;
  const { word, tone: nodeTone, whyUnknown } = health.stateOf?.(member, documents()) ?? { word: 'not known', tone: 'mute' };
  /** @type {(tone: 'ok' | 'warn' | 'bad' | 'mute', text: string, why?: string) => HTMLElement} */
  const line = (tone, text, why) => h('div', {}, status(tone, text), why && h('div', { class: 'mark' }, why));
  const absent = cluster.lead?.storage.leftBehind?.find(({ node }) => node === id);
  const behind = absent ? [line('warn', 'left behind', `The other nodes free their disks without it. It will have to copy up to ${size(absent.bytesToCopy)}.`)] : [];
  const isRefusedAlone = answer instanceof Refused && member.status === 'HEALTHY';
  if (whyUnknown && !isRefusedAlone) return [line('mute', 'not known', sentence(whyUnknown)), ...behind];
  if (!answer) return [line('mute', 'loading …'), ...behind];
  if (answer instanceof Refused) return [line('bad', 'does not answer', short(answer.message, 200)), ...behind];
  const low = lowDisks().get(id) ?? answer.streams?.lowDisks?.find(({ node }) => node === id);
  const hasFailed = answer.modeReason === 'DISK_FAILED';
  const isFull = answer.conditions.some(({ node, condition }) => node === id && condition === 'DISK_FULL')
    || (answer.modeReason === 'DISK_FULL' && !low)
    || cluster.lead?.nodes?.some(({ node, state }) => node === id && state === 'CANNOT_STORE');
  const reserve = low && `It keeps ${size(low.reserveBytes)} for deletions of streams.`;
  const { missingFiles = 0, lostFiles = 0, backfill } = answer.compaction ?? {};
  const space = hasFailed ? line('bad', 'failed') : isFull ? line('bad', 'full', reserve) : low && line('warn', 'nearly full', reserve);
  const isSameAsSpace = space && /^(disk (full|failed)|short of disk space)/.test(word);
  const problems = [
    nodeTone !== 'ok' && !isSameAsSpace && line(nodeTone, word),
    space,
    isShortOfSpace(answer) && isFilledByOthers(answer) && line('warn', `other files take ${size(answer.storage.otherBytes ?? 0)}`),
    ...behind,
    backfill && line(backfill.hasSource && nodeTone === 'ok' ? 'ok' : 'warn', `${size(backfill.bytes)} of kept files still to fetch`,
      backfill.awaitedBy ? `They hold up ${short(backfill.awaitedBy, 200)}.` : 'The master reads them from the secondaries meanwhile.'),
    !backfill && missingFiles > 0 && line('warn', `${count(missingFiles, 'kept file')} still to fetch`),
    lostFiles > 0 && line('warn', `${count(lostFiles, 'kept file')} given up`),
  ].filter((one) => one instanceof HTMLElement);
  return problems.length > 0 ? problems : [line('ok', 'in order')];
}

/** @param {Member} member */
function diskRow(member) {
  const { id, role, self } = member;
  const answer = self ? cluster.own : reports.get(id);
  const { logBytes, keptBytes = 0, freeBytes, reserveBytes = 0 } = (answer instanceof Refused ? null : answer?.storage) ?? {};
  const used = (logBytes ?? 0) + keptBytes;
  const isKnown = logBytes !== undefined;
  return h('tr', { 'data-disk': id },
    h('th', { scope: 'row' }, h('strong', {}, id), h('div', { class: 'mark' }, role.toLowerCase())),
    cell('log', isKnown ? size(logBytes) : '–'),
    cell('kept files', isKnown ? size(keptBytes) : '–'),
    cell('free', freeBytes === undefined ? '–' : size(freeBytes)),
    h('td', {}, freeBytes !== undefined && usage(used, freeBytes, reserveBytes)),
    h('td', {}, diskState(member, answer)));
}

/**
 * A bar of the room that replog can have, with the reserve marked at its end.
 * @type {(used: number, free: number, reserve: number) => HTMLElement[]}
 */
function usage(used, free, reserve) {
  const room = used + free;
  const bar = meter([used], room);
  bar.classList.toggle('full', free <= reserve);
  if (reserve > 0) bar.append(h('i', { class: 'reserve', style: { width: `${Math.min(100, (100 * reserve) / Math.max(1, room)).toFixed(1)}%` } }));
  return [bar, h('div', { class: 'mark' }, `${share(used, room)} of the room for replog`, reserve > 0 && '; the reserve is hatched')];
}

/** @param {ClusterDocument | Refused | null} answer */
function isFilledByOthers(answer) {
  const { logBytes = 0, keptBytes = 0, otherBytes = 0 } = (answer instanceof Refused ? null : answer?.storage) ?? {};
  return otherBytes > logBytes + keptBytes;
}

/** @type {(part: number, whole: number) => string} */
const share = (part, whole) => (100 * part < whole ? 'under 1 %' : `${Math.round((100 * part) / Math.max(1, whole))} %`);

/**
 * Space is also short if the node's data fills four fifths of the room that it can have.
 * @param {ClusterDocument | Refused | null} answer
 */
function isShortOfSpace(answer) {
  if (!answer || answer instanceof Refused) return false;
  const { logBytes, keptBytes, freeBytes = Infinity } = answer.storage;
  return answer.modeReason === 'DISK_FULL' || Boolean(answer.streams?.lowDisks?.length)
    || freeBytes < Math.max(MIN_FREE_BYTES, (logBytes + keptBytes) / 4);
}

/**
 * A healthy cluster shows the remedy only on request, as `replog status` does.
 * @param {Oldest} hold
 */
function remedy({ remedy: text, stuck, reason }) {
  if (!text) return null;
  if (stuck || LASTING_HOLDS.includes(reason) || [cluster.own, cluster.lead, ...reports.values()].some((one) => isShortOfSpace(one) && !isFilledByOthers(one))) {
    return h('p', {}, h('strong', {}, 'Remedy:'), ` ${sentence(text)}`);
  }
  const open = byId('oldest').querySelector('details[open]') !== null;
  return h('details', { open }, h('summary', {}, 'How to free space'), paragraph(sentence(text[0].toUpperCase() + text.slice(1))));
}

/** @param {ClusterDocument} lead */
function oldest(lead) {
  if (lead.lastSequence === 0) return [paragraph('The log is empty.')];
  const hold = lead.storage.oldest;
  if (!hold) {
    return [paragraph(`The log begins at entry ${number(lead.firstSequence)}.`),
      hint('The master has not found out yet what holds this entry.')];
  }
  const stream = lead.streams?.retentionHeldBy?.stream;
  const [entry, why] = [`Entry ${number(hold.sequence)} stays on the disks`, `because ${sentence(hold.heldBy)}`];
  return [
    hold.stuck ? note('warn', entry, why) : h('p', {}, h('strong', {}, entry), ` ${why}`),
    remedy(hold),
    stream !== undefined && hint(link({ view: 'streams', prefix: stream, stream }, {}, `Show the stream ${short(stream, Infinity)}`)),
  ];
}

/** @param {Partial<Compaction>} progress */
function compaction({ state, liveBytes = 0, deadBytes = 0, heldBy } = {}) {
  if (state === undefined) {
    return [paragraph('Compaction has not begun, so the master does not count live and dead bytes.'),
      hint('It begins with the first stream, unless ', h('code', {}, 'replog.compaction.enabled'), ' is false.')];
  }
  return [
    figures([
      ['state', state],
      [[h('span', { class: 'key' }), 'live'], size(liveBytes)],
      [[h('span', { class: 'key other' }), 'dead'], size(deadBytes)],
    ]),
    meter([liveBytes, deadBytes], liveBytes + deadBytes),
    heldBy !== undefined && note('warn', 'Compaction waits:', sentence(heldBy)),
    hint('Both figures are estimates. Dead bytes belong to deleted streams and to dropped appends.'),
  ];
}

/** @param {Archive | undefined} state */
function archive(state) {
  if (!state) {
    return [paragraph('The cluster has no archive.'), hint('With ', h('code', {}, 'replog.archive.url'), ', the master copies the log to object storage.')];
  }
  const { url, firstSequence, archivedSequence, lagMs, lastError, gaps = [] } = state;
  const ranges = gaps.map(({ from, to }) => (from === to ? number(from) : `${number(from)} to ${number(to)}`));
  return [
    figures([
      ['from entry', firstSequence === undefined ? '–' : number(firstSequence)],
      ['up to entry', archivedSequence === undefined ? '–' : number(archivedSequence)],
      ['behind', lagMs === undefined ? '–' : duration(lagMs)],
    ]),
    lastError !== undefined && note('bad', 'Problem:', sentence(lastError)),
    ranges.length > 0 && note('warn', 'Missing entries:', sentence(ranges.join('; '))),
    hint(h('code', {}, short(url, 200))),
  ];
}

/** @param {Partial<Compaction>} progress */
function erasure({ erasedBefore, erasureWaitsFor } = {}) {
  return [
    erasureWaitsFor !== undefined && note('warn', 'An erasure runs:', sentence(erasureWaitsFor)),
    erasedBefore ? paragraph(`The stream data that was dead at entry ${number(erasedBefore)} is erased.`)
      : erasureWaitsFor === undefined && paragraph('No erasure has run.'),
    hint(h('code', {}, 'replog erase'), ' removes deleted streams from every disk and from the archive.'),
  ];
}

function draw() {
  if (view() !== 'storage') return;
  const { own, lead, isSettled } = cluster;
  const all = nodes();
  update(byId('disks'), own ? table(['node', '#log', '#kept files', '#free', 'used', 'state'], all.map(diskRow)) : empty('Loading …'));
  const unknown = () => h('p', { class: 'mute' }, isSettled ? 'Unknown, because no master leads now.' : 'Loading …');
  update(byId('oldest'), lead ? oldest(lead) : unknown());
  update(byId('compaction'), lead ? compaction(lead.compaction) : unknown());
  update(byId('archive'), lead ? archive(lead.archive) : unknown());
  update(byId('erasure'), lead ? erasure(lead.compaction) : unknown());
}

export function start() {
  onCluster(() => {
    for (const { id } of nodes()) if (id !== cluster.own?.node && !reports.has(id)) follow(id);
  });
  onCluster(draw);
  onReport(draw);
  onArrival(draw);
}
