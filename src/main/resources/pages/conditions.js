// @ts-check
// The problems of the cluster, and the state of each node that follows from them. The header, the cards and Storage all show these.
// During an upgrade, this module may come from version 0.13, which exports only conditions. So other modules import it as a namespace.
import { answers, cluster, nodes } from './cluster.js';

/** @import { ClusterDocument, Condition, Problem } from './documents.js' */
/** @import { Tone } from './widgets.js' */
/** @typedef {Condition & {word: string, tone: 'bad' | 'warn'}} ShownCondition */
/** @typedef {{id: string, role: string, status: string, self: boolean, state?: string, reason?: string, last?: number, deposed?: boolean}} Member */
/** @typedef {{sign: string, word: string, tone: Tone, whyUnknown?: string}} State */

/** A node with one of these stores nothing durably. With any other, it is only slow. */
const STOPS_WORK = ['DISK_FULL', 'DISK_FAILED', 'DISK_STALLED'];
/** What a problem says about a node, by its kind. Any other kind shows as its name. */
const WORDS = new Map([
  ['APPENDS_WAIT', 'answers, but is behind'],
  ['STORES_NOTHING', 'answers, but is behind'],
  ['FAULT_INJECTED', 'injected fault'],
  ['DISK_SPACE', 'short of disk space'],
  ['DISKS_LOST', 'has lost its data'],
  ['LIMIT_NEAR', 'at or near a limit'],
  ['OTHER_CLUSTER', 'of another cluster'],
  ['OLD_PEER', 'too old a version'],
]);

/** @param {string} name */
const wordsOf = (name) => name.toLowerCase().replaceAll('_', ' ');

/**
 * Each condition that this node or a master reports, once, and the severe ones first.
 * @returns {ShownCondition[]}
 */
export function conditions() {
  /** @type {ClusterDocument[]} */
  const documents = cluster.connected && cluster.own ? [...answers(), cluster.own] : [];
  /** @type {Map<string, ShownCondition>} */
  const found = new Map();
  for (const one of documents.flatMap((answer) => answer.conditions)) {
    const word = wordsOf(one.condition);
    found.set(`${one.node} ${word}`, { ...one, word, tone: STOPS_WORK.includes(one.condition) ? 'bad' : 'warn' });
  }
  return [...found.values()].toSorted((one, other) => one.tone.localeCompare(other.tone));
}

/**
 * No secondary lists that it lacks a master.
 * @returns {Problem | null}
 */
function mastersAway() {
  const { own, lead, isSettled } = cluster;
  if (own?.role !== 'SECONDARY' || lead !== null || !isSettled) return null;
  const away = nodes().filter(({ role }) => role !== 'SECONDARY').map(({ id }) => id);
  const names = new Intl.ListFormat('en').format(away);
  return {
    kind: 'NO_MASTER',
    severity: 'CRITICAL',
    nodes: [],
    summary: away.length === 0 ? 'No master leads' : `No master leads: ${names} ${away.length === 1 ? 'is' : 'are'} away`,
    cause: `${own.node} reaches no active master, and without one no other node`,
    remedy: 'start the masters that are down. If one runs, open its page, which says why it does not lead',
    view: 'replication',
    runbook: 'docs/operate/troubleshooting.md#no-master-leads',
  };
}

/** @type {(known: Problem, other: Problem) => boolean} */
const covers = (known, other) => known.kind === other.kind && other.nodes.every((node) => known.nodes.includes(node));

/**
 * The active master's list, and what each other node adds about itself.
 * `replog status` joins the lists in the same way, in ProblemLines.
 * @param {ClusterDocument[]} secondaries the documents of the other secondaries that answer
 * @returns {Problem[]}
 */
export function problems(secondaries) {
  const { own, lead } = cluster;
  if (!own) return [];
  const found = [mastersAway(), ...(lead ?? own).problems].filter((one) => one !== null);
  /** @type {ClusterDocument[]} */
  const others = [own, ...answers(), ...secondaries];
  for (const { node, problems: listed } of others) {
    found.push(...listed.filter((one) => (lead === null || one.nodes.join() === node) && !found.some((known) => covers(known, one))));
  }
  return found;
}

/** @returns {State} */
function unknown() {
  const whyUnknown = cluster.connected ? mastersAway()?.summary ?? 'The page has no fresh facts' : `${cluster.own?.node} does not answer`;
  return { sign: '○', word: 'not known here', tone: 'mute', whyUnknown };
}

/** @type {(word: string) => State} */
const down = (word) => ({ sign: '✕', word, tone: 'bad' });

/** @type {(word: string, tone: Tone) => State} */
const impaired = (word, tone) => ({ sign: '◐', word, tone });

/**
 * A node is green only if the page has its fresh document, and no problem names it.
 * @param {Member} node
 * @param {ClusterDocument[]} secondaries the documents of the other secondaries that answer
 * @returns {State}
 */
export function stateOf({ id, role, status, self, state, reason, last, deposed }, secondaries) {
  if (status === 'UNKNOWN') return unknown();
  if (!cluster.connected) return { ...unknown(), ...down('does not answer') };
  if (deposed) return down('replaced');
  if (role === 'MASTER' && reason === 'NO_QUORUM') return down('no majority answers it');
  if (status === 'UNHEALTHY') return down(role === 'STANDBY' && last !== undefined ? 'cut off from the secondaries' : 'does not answer');
  if (status !== 'HEALTHY') return impaired('answer is late', 'warn');
  const condition = conditions().find(({ node }) => node === id);
  if (condition) return impaired(condition.word, condition.tone);
  if (state === 'CANNOT_STORE') return impaired('disk full or failed', 'warn');
  const naming = problems(secondaries).filter((one) => one.nodes.includes(id));
  const { kind, severity } = naming.find((one) => one.severity === 'CRITICAL') ?? naming[0] ?? {};
  if (kind) {
    const word = role === 'MASTER' && kind === 'APPENDS_WAIT' ? 'holds appends back' : WORDS.get(kind) ?? wordsOf(kind);
    return impaired(word, severity === 'CRITICAL' ? 'bad' : 'warn');
  }
  const hasReported = self || [...answers(), ...secondaries].some(({ node }) => node === id);
  return hasReported ? { sign: '●', word: 'healthy', tone: 'ok' } : unknown();
}
