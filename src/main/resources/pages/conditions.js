// @ts-check
// The conditions of sick nodes, in the words of the nodes' cards.
import { answers, cluster } from './cluster.js';

/** @import { ClusterDocument, Condition } from './documents.js' */
/** @typedef {Condition & {word: string, tone: 'bad' | 'warn'}} ShownCondition */

/** A node with one of these stores nothing durably. With any other, it is only slow. */
const STOPS_WORK = ['DISK_FULL', 'DISK_FAILED', 'DISK_STALLED'];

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
    const word = one.condition.toLowerCase().replaceAll('_', ' ');
    found.set(`${one.node} ${word}`, { ...one, word, tone: STOPS_WORK.includes(one.condition) ? 'bad' : 'warn' });
  }
  return [...found.values()].toSorted((one, other) => one.tone.localeCompare(other.tone));
}
