package io.replog.sim.seeds;

import io.replog.sim.compaction.CompactionFaults;
import io.replog.sim.compaction.ForgettingClients;
import io.replog.sim.health.LivenessPhase;
import io.replog.sim.membership.OperatorRun;
import io.replog.sim.replication.JumpRun;
import io.replog.sim.retention.IdleRun;
import io.replog.sim.retention.WeeksRun;
import io.replog.sim.security.ByzantineRun;

/** A kind of fault or operation in a run. */
public enum Hazard {
  /** Crashes, power failures and pauses; lost, repeated and late messages; one-way partitions. */
  FAULTS,
  /** Full disks and failed fsyncs. */
  FAILING_DISKS,
  /** Lost disks, flipped bits, and disks that are restored from an old copy. */
  LOST_DISKS,
  /** Seats stay vacant for seconds, while the master fails. Needs {@link #LOST_DISKS}. */
  VACANCIES,
  /** Starts skip old segments, which get damage. The nodes check and repair them. */
  OLD_DAMAGE,
  /** Secondaries leave and join. */
  MEMBERS,
  /** Frequent changes of members, masters and disks, more than a cluster has to survive. */
  CHURN,
  /**
   * The faults of {@code PUT /faults}: delays, errors, dropped messages, partitions, a full disk.
   */
  INJECTED_FAULTS,
  /** Orderly stops of nodes. */
  STOPS,
  /** Trims of the log, by request and by retention. */
  TRIMS,
  /**
   * Wall clocks jump, while the log keeps entries and keys for some seconds only. No other reason
   * trims the log.
   */
  CLOCKS,
  /**
   * Sequences of faults that wait for a certain state of the cluster. They replace most random
   * faults.
   */
  TRIGGERED_FAULTS,
  /** Clients of named streams, beside those of messages. */
  STREAMS,
  /** Clients change the lifetimes of their streams, beside live reads. */
  LIFETIMES,
  /** Clients watch prefixes. */
  WATCHES,
  /** A client imports batches whose messages have keys. */
  KEYED_IMPORTS,
  /** The clients of {@link #STREAMS} send many writes in one request. */
  SHARED_WRITES,
  /** Workers fail, defer and park jobs, some of which have a TTL. */
  JOBS,
  /** Clients commit transfers between streams, and the effects of jobs with their positions. */
  COMMITS,
  /** Consumers read the feed, and are sometimes away for long. */
  FEEDS,
  /** Outages and pauses that are longer than a TTL, in a {@link MishapRun}. */
  OUTAGES,
  /** Small disks of unequal sizes that streams fill, in a {@link MishapRun}. */
  SMALL_DISKS,
  /** Routine commands to an orchestrator, in an {@link OperatorRun}. */
  OPERATOR,

  /** Compaction is on, and with faults sometimes off again. */
  COMPACTION,
  /** Masters get empty disks, and fetch only the kept files that something waits for. */
  ROLLOUTS,
  /**
   * Trims, removals and replaced secondaries, while the master of {@link #ROLLOUTS} lacks files.
   */
  COMMANDS,
  /** Secondaries stay away for so long that retention and compaction go on without them. */
  ABSENCES,

  /** A master gets only some kept files, so it serves an older catalog when it takes over. */
  LAGGING_FILES,
  /** The {@link CompactionFaults}, which only the swarm has apart from {@link #COMPACTION}. */
  FAILING_STEPS,
  /** Compaction is off at first. */
  LATE_COMPACTION,

  /** Marks a profile of the {@link Swarm}, which has {@link ForgettingClients}. */
  SWARM,
  /** These clients cut streams. */
  CUTS,
  /** These clients cap streams by appends, bytes and age. */
  CAPS,
  /** These clients fork streams, and forks. */
  FORKS,
  /** These clients give streams a TTL. */
  EXPIRY,
  /** These clients append as idempotent producers. */
  PRODUCERS,
  /** An operator asks for erasures. */
  ERASURES,
  /** The cluster has an archive. */
  ARCHIVE,
  /** The archive fails for seconds, and loses responses. Needs {@link #ARCHIVE}. */
  ARCHIVE_OUTAGES,

  /** A {@link LivenessPhase}: the nodes outside its core stay dead, paused or cut off. */
  LASTING_FAULTS,
  /** Most secondaries outside the core stay sick instead: they answer, but cannot do their work. */
  SICK_SECONDARIES,
  /** Most masters outside the core keep a full or hanging disk instead. */
  SICK_MASTERS,
  /** The fsyncs of the core take up to a second; beside sick masters only in half of the runs. */
  SLOW_CORE,

  /** As many lying nodes as the ring of keys tolerates, in a {@link ByzantineRun}. */
  LYING_NODES,

  /** A wall clock jumps beside busy clients and slow secondaries, in a {@link JumpRun}. */
  JUMPS,
  /** Nobody writes for days, in an {@link IdleRun}. */
  IDLE,
  /** Daily restarts, sleeps and wrong clocks in a {@link WeeksRun}. */
  WEEKS
}
