// @ts-check
// Polls GET /cluster of the other nodes. Only a node itself knows its disk, its limits and its delay.
import { cluster, nodes, onCluster } from './cluster.js';
import { ask, pause, Refused, seen } from './nodes.js';
import { view } from './views.js';

/** @import { ClusterDocument } from './documents.js' */

const EVERY = 2000;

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
      if (failure instanceof Refused) reports.set(id, failure);
      else reportError(failure);
    }
    if (isWanted) changes.dispatchEvent(new Event('change'));
    await pause(isWanted ? EVERY : EVERY / 10);
  }
  reports.delete(id);
}

export function start() {
  onCluster(() => {
    for (const { id } of nodes()) if (id !== cluster.own?.node && !reports.has(id)) follow(id);
  });
}
