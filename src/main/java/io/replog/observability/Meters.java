package io.replog.observability;

/**
 * Names of the meters and their tags. {@code GET /prometheus} shows them with underscores, counters
 * with {@code _total}, and times in seconds with {@code _seconds}. docs/operate/monitoring.md
 * describes them.
 */
public final class Meters {
  public static final String LAST_SEQUENCE = "replog.last.sequence";
  public static final String DURABLE_SEQUENCE = "replog.durable.sequence";
  public static final String COMMITTED_SEQUENCE = "replog.committed.sequence";
  public static final String EPOCH = "replog.epoch";
  public static final String NETWORK_BUFFERS = "replog.network.buffers.bytes";
  public static final String ROLE = "replog.role";
  public static final String WRITABLE = "replog.writable";
  public static final String DISK_WRITABLE = "replog.disk.writable";
  public static final String CONDITION = "replog.condition";
  public static final String READY = "replog.ready";
  public static final String CERTIFICATE_EXPIRY = "replog.certificate.expiry.seconds";
  public static final String CERTIFICATE_EXPIRING = "replog.certificate.expiring";
  public static final String COPIES = "replog.copies";
  public static final String COPIES_MAJORITY = "replog.copies.majority";
  public static final String COPIES_AVAILABLE = "replog.copies.available";

  public static final String SECONDARY_STATUS = "replog.secondary.status";
  public static final String SECONDARY_VOTING = "replog.secondary.voting";
  public static final String SECONDARY_LAST_SEQUENCE = "replog.secondary.last.sequence";
  public static final String SECONDARY_LAG = "replog.secondary.lag";
  public static final String STANDBY_LAG = "replog.standby.lag";
  public static final String SECONDARY_LAST_CONTACT = "replog.secondary.last.contact.seconds";
  public static final String SECONDARY_LEFT_BEHIND = "replog.secondary.left.behind";
  public static final String SECONDARY_TO_COPY = "replog.secondary.to.copy.bytes";
  public static final String SECONDARY_IN_FLIGHT = "replog.secondary.in.flight.bytes";

  public static final String APPEND = "replog.append";
  public static final String APPEND_REFUSALS = "replog.append.refusals";
  public static final String APPEND_MESSAGES = "replog.append.messages";
  public static final String APPEND_BYTES = "replog.append.bytes";
  public static final String APPENDS_WAITING = "replog.appends.waiting";

  public static final String HTTP_RESPONSES = "replog.http.responses";
  public static final String HTTP_RESPONSE = "replog.http.response";
  public static final String HTTP_ABORTED = "replog.http.aborted.responses";
  public static final String LIMIT_USED = "replog.limit.used.ratio";
  public static final String LIMIT_EXCEEDED = "replog.limit.exceeded";

  public static final String LOG_BYTES = "replog.log.bytes";
  public static final String KEPT_BYTES = "replog.kept.bytes";
  public static final String DISK_FREE = "replog.disk.free.bytes";
  public static final String DISK_EVICTION = "replog.disk.eviction.bytes";
  public static final String DISCOVERY_DOWN = "replog.discovery.down";
  public static final String LOG_HELD = "replog.log.held";
  public static final String LOG_SYNC = "replog.log.sync";
  public static final String CLOCK_OFFSET = "replog.clock.offset.seconds";
  public static final String TAKEOVERS = "replog.takeovers";
  public static final String BAD_SIGNATURES = "replog.bad.signatures";
  public static final String ROLLED_BACK = "replog.rolled.back.entries";

  public static final String SCRUB_BYTES = "replog.scrub.bytes";
  public static final String SCRUB_LAST_ROUND = "replog.scrub.last.round.seconds";
  public static final String STREAMS = "replog.streams";
  public static final String STREAMS_MEMORY = "replog.streams.memory.bytes";
  public static final String STREAMS_MEMORY_LIMIT = "replog.streams.memory.limit.bytes";
  public static final String STREAMS_APPLIED = "replog.streams.applied.sequence";
  public static final String STREAMS_CACHE = "replog.streams.cache.bytes";
  public static final String STREAMS_CACHE_LIMIT = "replog.streams.cache.limit.bytes";
  public static final String STREAMS_CACHE_HITS = "replog.streams.cache.hits";
  public static final String STREAMS_CACHE_MISSES = "replog.streams.cache.misses";
  public static final String STREAM_APPENDS = "replog.stream.appends";
  public static final String STREAM_BYTES = "replog.stream.appended.bytes";
  public static final String FEED_CHANGES = "replog.feed.changes";
  public static final String FEED_REQUESTS = "replog.feed.requests.open";
  public static final String STREAMS_DISK_FREE = "replog.streams.disk.free.bytes";
  public static final String STREAMS_DISK_RESERVE = "replog.streams.disk.reserve.bytes";
  public static final String STREAMS_DISK_WARNING = "replog.streams.disk.warning.bytes";
  public static final String CLAIMS = "replog.claims";
  public static final String CLAIMS_EXPIRED = "replog.claims.expired";
  public static final String CLAIMS_QUEUED = "replog.claims.queued.streams";
  public static final String POOL_STREAMS = "replog.pool.backlog.streams";
  public static final String POOL_APPENDS = "replog.pool.backlog.appends";
  public static final String POOL_FAILING = "replog.pool.failing.streams";
  public static final String POOL_DEFERRED = "replog.pool.deferred.streams";
  public static final String POOL_PARKED = "replog.pool.parked.streams";
  public static final String POOL_DROPPED = "replog.pool.dropped.appends";
  public static final String POOL_OLDEST_WAIT = "replog.pool.oldest.wait.seconds";
  public static final String STREAM_HOLD = "replog.stream.holds.retention";
  public static final String COMPACTION_STATE = "replog.compaction.state";
  public static final String COMPACTION_BOUNDARY = "replog.compaction.boundary";
  public static final String COMPACTION_LIVE = "replog.compaction.live.bytes";
  public static final String COMPACTION_DEAD = "replog.compaction.dead.bytes";
  public static final String COMPACTION_STEPS = "replog.compaction.steps";
  public static final String COMPACTION_REFUSED = "replog.compaction.refused.steps";
  public static final String COMPACTION_HELD = "replog.compaction.held";
  public static final String COMPACTION_BACKFILL = "replog.compaction.backfill.bytes";
  public static final String COMPACTION_MISSING = "replog.compaction.missing.files";
  public static final String ERASURE_REQUESTED = "replog.erasure.requested";
  public static final String ERASURE_COMPLETED = "replog.erasure.completed";
  public static final String ERASURE_PENDING_AGE = "replog.erasure.pending.age.seconds";
  public static final String ERASURE_COMPLETED_AGE = "replog.erasure.completed.age.seconds";
  public static final String ARCHIVE_SEQUENCE = "replog.archive.sequence";
  public static final String ARCHIVE_LAG = "replog.archive.lag.seconds";
  public static final String ARCHIVE_MISSING = "replog.archive.missing.entries";
  public static final String ARCHIVE_ERROR = "replog.archive.error";
  public static final String ARCHIVE_FAILURES = "replog.archive.failures";
  public static final String DAMAGE_FOUND = "replog.damage.found";
  public static final String DAMAGE_REPAIRED = "replog.damage.repaired";

  /** Tag: the node id of the secondary. */
  public static final String STREAM = "stream";

  public static final String HELD_BY = "held_by";

  public static final String READER = "reader";
  public static final String PREFIX = "prefix";

  public static final String SECONDARY = "secondary";

  /**
   * Tag: {@code MASTER}, {@code STANDBY} or {@code SECONDARY}. The current role has the value 1.
   */
  public static final String ROLE_TAG = "role";

  /** Tag: the kind of a condition, such as {@code DISK_STALLED}. */
  public static final String CONDITION_TAG = "condition";

  /**
   * Tag: {@code HEALTHY}, {@code SUSPECTED} or {@code UNHEALTHY}. The current status has the value
   * 1.
   */
  public static final String STATUS = "status";

  /** Tag: the result of an append. */
  public static final String OUTCOME = "outcome";

  /** Tag: the reason for which an append was rejected, or for which the oldest entry stays. */
  public static final String REASON = "reason";

  /** Tag: the kind of a request, from a fixed set. */
  public static final String ROUTE = "route";

  /** Tag: the status of a response. */
  public static final String CODE = "code";

  /** Tag: the name of a problem type; empty for a success. */
  public static final String PROBLEM = "problem";

  /** Tag: the name of a limit, such as {@code connections}. */
  public static final String LIMIT = "limit";

  private Meters() {}
}
