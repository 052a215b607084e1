package io.replog.node.master;

import io.replog.core.DamagedFrameException;
import io.replog.core.Era;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.NodeState;
import io.replog.core.PrefixSearch;
import io.replog.node.local.LastCopy;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.FetchRequest;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.replication.PeerMessage.VoteResponse;
import io.replog.storage.disk.StorageException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a candidate's log equal to the best log among its own and the voters' logs (protocol,
 * <i>Becoming master</i>, step 3). It finds the common prefix, truncates the local log after that,
 * fetches the missing entries, and fsyncs them. {@link #begin} is called once. It ends with one
 * call of {@link Takeover#adopted}, {@link Takeover#failed} or {@link Takeover#diverged}.
 *
 * <p>On the node's thread only.
 */
final class LogAdoption {
  private static final Logger LOG = LoggerFactory.getLogger(LogAdoption.class);

  private sealed interface Step {
    /** Searches for the common prefix with the store that has the best log. */
    record Comparing(PeerSession session, ReplicaStatus best, PrefixSearch search)
        implements Step {}

    /** Fetches that store's entries after the common prefix. */
    record Fetching(PeerSession session, ReplicaStatus best) implements Step {}

    /** Waits for the fsync of the adopted log. */
    record Storing() implements Step {}
  }

  private final MasterContext context;
  private final Mastership mastership;
  private final Collection<VoteResponse> grants;
  private final Takeover takeover;
  private final SourcePace pace;
  private @Nullable Step step;
  private long adoptedEpoch;
  private long partsReceived;

  /**
   * @param grants the first quorum of votes, the earliest first; later votes do not count
   */
  LogAdoption(
      MasterContext context,
      Mastership mastership,
      Collection<VoteResponse> grants,
      Takeover takeover) {
    this.context = context;
    this.mastership = mastership;
    this.grants = grants;
    this.takeover = takeover;
    this.pace = new SourcePace(context.config().batchBytes());
  }

  void begin() {
    LocalLog localLog = context.localLog();
    NodeState own = context.state();
    ReplicaStatus best = null;
    long bestEpoch = own.logEpoch();
    long bestLast = localLog.lastSequence();
    for (VoteResponse vote : grants) {
      ReplicaStatus status = vote.status();
      boolean better =
          status.logEpoch() > bestEpoch
              || (status.logEpoch() == bestEpoch && status.lastSequence() > bestLast);
      if (better) {
        best = status;
        bestEpoch = status.logEpoch();
        bestLast = status.lastSequence();
      }
    }
    adoptedEpoch = bestEpoch;
    if (best == null) {
      fsyncAdoptedLog();
      return;
    }
    ReplicaStatus theirs = best;
    var session = context.secondaries().byStore(theirs.store()).filter(PeerSession::hasReported);
    if (session.isEmpty()) {
      takeover.failed("the store with the best log disconnected: " + theirs.node());
      return;
    }
    partsReceived = session.get().partsReceived();
    LOG.info(
        "adopting a log node={} epoch={} from={} lastSequence={} ownLastSequence={}",
        own.node(),
        mastership.epoch(),
        theirs.node(),
        bestLast,
        localLog.lastSequence());
    // Trimmed entries cannot be compared. The lower bound of the search is one below the first
    // entry that both logs can compare. A result at that bound means that they have no entry in
    // common.
    long lowest = Math.max(localLog.start().before(), theirs.start().before());
    long low = lowest == 0 ? 0 : lowest - 1;
    long high = Math.min(localLog.lastSequence(), theirs.lastSequence());
    PrefixSearch search = PrefixSearch.fromEnd(low, high, localLog.committedSequence());
    // the vote has brought two hashes, which may spare the round trips
    search = compared(search, theirs.lastSequence(), theirs.lastHash());
    search = compared(search, theirs.committedSequence(), theirs.committedHash());
    compare(new Step.Comparing(session.get(), theirs, search));
  }

  private PrefixSearch compared(PrefixSearch search, long sequence, Hash theirs) {
    return search.isOpen(sequence)
        ? search.after(sequence, context.localLog().contains(sequence, theirs))
        : search;
  }

  /**
   * Called at every heartbeat. Repeats an unanswered request for a hash. While entries are fetched,
   * it requests the hash of the last one: if that answer arrives first, the entries were lost.
   */
  void tick() {
    if (step instanceof Step.Comparing comparing) {
      comparing.session().send(new HashRequest(comparing.search().probe()));
    } else if (step instanceof Step.Fetching fetching) {
      fetching.session().send(new HashRequest(context.localLog().lastSequence()));
      if (fetching.session().partsReceived() != partsReceived) {
        partsReceived = fetching.session().partsReceived();
        takeover.progressed();
      }
    }
    boolean isSlow = pace.isSlowAtHeartbeat();
    if (isSlow && step instanceof Step.Comparing comparing) {
      takeover.onSlowSource(comparing.best());
    } else if (isSlow && step instanceof Step.Fetching fetching) {
      takeover.onSlowSource(fetching.best());
    }
  }

  /** Called when a store has answered with the hash of an entry. */
  void onHashResponse(PeerSession session, HashResponse answer) {
    if (step instanceof Step.Fetching fetching
        && session == fetching.session()
        && answer.sequence() == context.localLog().lastSequence()) {
      fetchMore(session, fetching.best());
      return;
    }
    if (step instanceof Step.Comparing comparing
        && session == comparing.session()
        && answer.sequence() == comparing.search().probe()) {
      if (answer.trimmed()) {
        takeover.failed(session.node() + " no longer has the log that it granted with");
        return;
      }
      pace.onReceived(context.config().batchBytes()); // a search gets one answer in a round trip
      Hash theirs = answer.hash();
      boolean equal = theirs != null && context.localLog().contains(answer.sequence(), theirs);
      compare(
          new Step.Comparing(
              session, comparing.best(), comparing.search().after(answer.sequence(), equal)));
    }
  }

  /**
   * Called when a store has answered with entries. Requests the next ones first, so that the store
   * reads and sends them while this node checks and writes these.
   */
  void onFetchResponse(PeerSession session, FetchResponse fetched) {
    LocalLog localLog = context.localLog();
    if (!(step instanceof Step.Fetching fetching)
        || session != fetching.session()
        || fetched.fromSequence() != localLog.lastSequence() + 1) {
      return;
    }
    pace.onReceived(fetched.frames().remaining());
    long lastWanted = fetching.best().lastSequence();
    FrameChecker checker = new FrameChecker(localLog.lastSequence(), localLog.lastHash());
    List<Frame> frames;
    try {
      frames = FrameCodec.decodeAll(fetched.frames());
      if (!frames.isEmpty() && frames.getLast().last().sequence() < lastWanted) {
        session.send(new FetchRequest(frames.getLast().last().sequence() + 1));
      }
      for (Frame frame : frames) {
        checker.check(frame);
      }
    } catch (DamagedFrameException e) {
      takeover.failed("damaged entries from " + session.node() + ": " + e.getMessage());
      return;
    }
    if (frames.isEmpty()) {
      takeover.failed(session.node() + " no longer has the log that it granted with");
      return;
    }
    takeover.progressed();
    try {
      localLog.append(frames);
    } catch (StorageException e) {
      takeover.failed("cannot store: ", e);
      return;
    }
    // The local log is a prefix of the log that this status describes. With the commit, the streams
    // get these frames from memory, and need no replay after the takeover.
    localLog.commit(fetched.status().committedSequence());
    if (localLog.lastSequence() >= lastWanted) {
      fetchMore(session, fetching.best());
    }
  }

  void onDisconnected(PeerSession session) {
    boolean adoptedFrom =
        (step instanceof Step.Comparing comparing && comparing.session() == session)
            || (step instanceof Step.Fetching fetching && fetching.session() == session);
    if (adoptedFrom) {
      takeover.failed("the store with the best log disconnected: " + session.node());
    }
  }

  /** Called after each fsync of the local log, even after a failed one. */
  void onDurableAdvanced() {
    LocalLog localLog = context.localLog();
    if (step instanceof Step.Storing
        && localLog.durableSequence() >= localLog.lastSequence()
        && localLog.failure() == null) {
      takeover.adopted();
    }
  }

  private void compare(Step.Comparing comparing) {
    step = comparing;
    takeover.progressed();
    if (!comparing.search().done()) {
      comparing.session().send(new HashRequest(comparing.search().probe()));
      return;
    }
    LocalLog localLog = context.localLog();
    long common = comparing.search().low();
    ReplicaStatus best = comparing.best();
    boolean nothingInCommon = common < best.start().before();
    if (nothingInCommon
        && best.start()
            .mayReplace(localLog.newestEpoch(), localLog.committedSequence(), best.logEpoch())) {
      restartAtStartOf(comparing.session(), best);
      return;
    }
    if (common < localLog.committedSequence() || nothingInCommon) {
      takeover.diverged(
          "the best log lacks entries that are committed here, after entry " + common);
      return;
    }
    try {
      if (!localLog.mayTruncateAfter(common)) {
        takeover.failed(best.node() + " has only a part of a batch, up to " + common);
        return;
      }
      localLog.truncateAfter(common, "adopting the log of " + comparing.best().node());
    } catch (StorageException e) {
      takeover.failed("cannot truncate: ", e);
      return;
    }
    step = new Step.Fetching(comparing.session(), comparing.best());
    fetchMore(comparing.session(), comparing.best());
  }

  /**
   * Replaces the local log: the best log starts after its end, or contradicts it there. No
   * committed entry is lost, since every entry before the start of the best log was committed.
   */
  private void restartAtStartOf(PeerSession session, ReplicaStatus best) {
    if (LastCopy.awaitsStatus(context.localLog(), context.kept().peerStatuses())) {
      takeover.failed("no peer has reported its kept files yet");
      return;
    }
    try {
      context
          .localLog()
          .restartAt(
              best.start(),
              false,
              context.kept().peerStatuses(),
              "adopting the log of " + best.node());
    } catch (StorageException e) {
      takeover.failed("cannot restart the log: ", e);
      return;
    }
    step = new Step.Fetching(session, best);
    fetchMore(session, best);
  }

  private void fetchMore(PeerSession session, ReplicaStatus best) {
    LocalLog localLog = context.localLog();
    if (localLog.lastSequence() < best.lastSequence()) {
      session.send(new FetchRequest(localLog.lastSequence() + 1));
    } else if (localLog.contains(best.lastSequence(), best.lastHash())) {
      fsyncAdoptedLog();
    } else {
      takeover.failed(best.node() + " no longer has the log that it granted with");
    }
  }

  private void fsyncAdoptedLog() {
    String missing = missingCommitted();
    if (missing != null) {
      takeover.diverged(missing);
      return;
    }
    step = new Step.Storing();
    takeover.progressed();
    context.localLog().requestFsync();
    onDurableAdvanced();
  }

  /**
   * Returns an error if the adopted log lacks an entry that a voter knows as committed, else null.
   * Voters of an earlier era are ignored: the operator gave up their entries by forcing a
   * configuration.
   */
  private @Nullable String missingCommitted() {
    for (VoteResponse vote : grants) {
      ReplicaStatus status = vote.status();
      boolean ofEarlierEra = Era.of(status.logEpoch()) < Era.of(adoptedEpoch);
      // Entries before the start were committed too. An era has only one committed log, so they
      // include this one.
      boolean trimmed = context.localLog().isHashTrimmed(status.committedSequence());
      if (!ofEarlierEra
          && !trimmed
          && !context.localLog().contains(status.committedSequence(), status.committedHash())) {
        return "the best log lacks entry "
            + status.committedSequence()
            + ", which is committed at "
            + status.node();
      }
    }
    return null;
  }
}
