// @ts-check
// The types of the JSON documents that the views read. /openapi.yml describes their members. Browsers never load this file.

/**
 * @typedef {object} ClusterDocument GET /cluster.
 * @property {string} node
 * @property {string} [version]
 * @property {{node: string, version?: string}[]} [links]
 * @property {string} role
 * @property {string} mode
 * @property {string} [modeReason]
 * @property {number} firstSequence
 * @property {number} lastSequence
 * @property {{node: string, status: string, state: string}[]} [nodes]
 * @property {{logBytes: number, keptBytes: number, otherBytes?: number, freeBytes?: number, reserveBytes?: number, oldest?: Oldest, leftBehind?: {node: string, bytesToCopy: number}[]}} storage
 * @property {{retentionHeldBy?: {stream: string, sequence: number}, lowDisks?: LowDisk[]}} [streams]
 * @property {Condition[]} conditions
 * @property {Problem[]} problems
 * @property {number} [delayMs]
 * @property {number} [startDelayMs]
 * @property {string[]} [missingRoles]
 * @property {{node: string}} [active]
 * @property {Compaction} [compaction]
 * @property {Archive} [archive]
 */

/** @typedef {{sequence: number, reason: string, heldBy: string, remedy: string, stuck: boolean}} Oldest */

/** @typedef {{node: string, condition: string, sinceMs: number, detail: string}} Condition */

/** @typedef {{kind: string, severity: string, nodes: string[], summary: string, cause: string, remedy: string, view: string, runbook: string}} Problem */

/** @typedef {{node: string, freeBytes: number, reserveBytes: number}} LowDisk */

/**
 * @typedef {object} Compaction
 * @property {string} [state]
 * @property {number} [liveBytes]
 * @property {number} [deadBytes]
 * @property {string} [heldBy]
 * @property {number} missingFiles
 * @property {number} lostFiles
 * @property {{bytes: number, hasSource: boolean, awaitedBy?: string}} [backfill]
 * @property {number} [erasedBefore]
 * @property {string} [erasureWaitsFor]
 */

/**
 * @typedef {object} Archive
 * @property {string} url
 * @property {number} [firstSequence]
 * @property {number} [archivedSequence]
 * @property {number} [lagMs]
 * @property {string} [lastError]
 * @property {{from: number, to: number}[]} [gaps]
 */

/**
 * @typedef {object} Pool An item of GET /v1/pools.
 * @property {string} reader
 * @property {string} prefix
 * @property {number} streams
 * @property {number} appends
 * @property {number} running
 * @property {number} failing
 * @property {number} deferred
 * @property {number} parked
 * @property {number} dropped
 * @property {number} idleWorkers
 * @property {number} oldestWaitMs
 */

/** @typedef {{reader: string, prefix: string, streams: number}} Unclaimed A reader that is behind without a pool, in GET /v1/pools. */

/**
 * @typedef {object} Behind An unfinished stream, in GET /v1/pools/READER.
 * @property {string} name
 * @property {string} from
 * @property {number} lag
 * @property {string} state
 * @property {number} [attempt]
 * @property {string} [error]
 * @property {boolean} [failedAlone]
 * @property {number} sinceMs
 * @property {number} [retryInMs]
 */

export {};
