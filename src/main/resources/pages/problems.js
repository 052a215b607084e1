// @ts-check
// Joins the lists of problems that the nodes make. `replog status` joins them in the same way, in ProblemLines.
import { answers, cluster } from './cluster.js';
import { documents } from './reports.js';

/** @import { ClusterDocument, Problem } from './documents.js' */

/** @type {(problem: Problem) => 'bad' | 'warn'} */
export const toneOf = ({ severity }) => (severity === 'CRITICAL' ? 'bad' : 'warn');

/** @type {(known: Problem, other: Problem) => boolean} */
const covers = (known, other) => known.kind === other.kind && other.nodes.every((node) => known.nodes.includes(node));

/**
 * The active master's list, and what each other node adds about itself. Null if that master's release makes no list.
 * @returns {Problem[] | null}
 */
export function problems() {
  const { own, lead } = cluster;
  const first = (lead ?? own)?.problems;
  if (!own || !first) return null;
  const found = [...first];
  /** @type {ClusterDocument[]} */
  const others = [own, ...answers(), ...documents()];
  for (const { node, problems: listed = [] } of others) {
    found.push(...listed.filter((one) => (lead === null || one.nodes.join() === node) && !found.some((known) => covers(known, one))));
  }
  return found;
}
