// @ts-check
// Finds the problems of a cluster whose master runs release 0.9.0 or earlier, and so lists none.
import { cluster, nodes } from './cluster.js';
import { conditions } from './conditions.js';
import { REASONS, STATES } from './picture.js';
import { holdOf, LASTING_HOLDS, lowDisks } from './storage.js';

/** @import { ClusterDocument } from './documents.js' */
/** @import { Finding } from './stuck.js' */

/** A secondary in one of these states does not catch up by itself. */
const BLOCKED = ['CANNOT_STORE', 'OTHER_CLUSTER', 'DIVERGED'];

/** @type {(words: Record<string, string>, key?: string) => string} */
const wordFor = (words, key = '') => words[key] ?? key.toLowerCase().replaceAll('_', ' ');

/** @type {(lead: ClusterDocument | null) => Finding[]} */
function ofReplication(lead) {
  const place = { view: 'replication' };
  if (lead === null) return [['bad', 'No master leads', place]];
  const absent = nodes().filter((node) => node.status === 'UNHEALTHY' && !node.deposed);
  const explained = conditions().filter(({ tone }) => tone === 'bad').map(({ node }) => node);
  const blocked = (lead.nodes ?? []).filter((node) => node.status !== 'UNHEALTHY' && BLOCKED.includes(node.state) && !explained.includes(node.node));
  return [
    lead.mode !== 'READ_WRITE' && ['bad', `Appends have stopped: ${wordFor(REASONS, lead.modeReason)}`, place],
    absent.length > 0 && ['warn', absent.length === 1 ? `${absent[0].id} does not answer` : `${absent.length} nodes do not answer`, place],
    blocked.length > 0 && ['warn', blocked.length === 1 ? `${blocked[0].node}: ${wordFor(STATES, blocked[0].state)}` : `${blocked.length} nodes store nothing`, place],
  ];
}

/** @returns {Finding} */
function ofSickNodes() {
  const all = conditions();
  const sick = new Set(all.map(({ node }) => node)).size;
  return sick > 0 && [all[0].tone, sick === 1 ? `${all[0].node}: ${all[0].word}` : `${sick} nodes are sick`, { view: 'replication' }];
}

/** @returns {Finding[]} */
function ofStorage() {
  const place = { view: 'storage' };
  const { compaction, archive } = cluster.lead ?? {};
  const low = [...lowDisks().keys()];
  return [
    low.length > 0 && ['bad', low.length === 1 ? `The disk of ${low[0]} is nearly full` : `${low.length} disks are nearly full`, place],
    archive?.lastError !== undefined && ['bad', 'The archive has a problem', place],
    Boolean(compaction?.missingFiles) && ['warn', 'Kept files are missing', place],
    compaction?.heldBy !== undefined && ['warn', 'Compaction waits', place],
    compaction?.erasureWaitsFor !== undefined && ['warn', 'An erasure is unfinished', place],
    LASTING_HOLDS.includes(holdOf(cluster.lead)?.reason ?? '') && ['warn', 'Retention waits', place],
  ];
}

export const ofOlderMaster = () => [...ofReplication(cluster.lead), ofSickNodes(), ...ofStorage()];
