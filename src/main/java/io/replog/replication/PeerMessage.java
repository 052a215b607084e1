package io.replog.replication;

import io.replog.core.ArchiveState;
import io.replog.core.Condition;
import io.replog.core.EpochClock;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.Membership;
import io.replog.evidence.Attestation;
import io.replog.evidence.Equivocation;
import io.replog.evidence.LogHead;
import io.replog.evidence.Signed;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages between a master node (active or standby) and a secondary. */
public sealed interface PeerMessage {

  /** A message from a master or standby to a secondary. */
  sealed interface ToSecondary extends PeerMessage {}

  /** A message from a secondary to a master or standby. */
  sealed interface FromSecondary extends PeerMessage {}

  /**
   * A message with signed statements. Any node may send it to any other, also a secondary to a
   * secondary, because the receiver checks only the signatures (protocol, <i>Evidence against a
   * lying node</i>).
   */
  sealed interface GossipMessage extends ToSecondary, FromSecondary {}

  /**
   * Identifies the master that has sent a message. A secondary follows only the highest epoch that
   * it has promised, and in this epoch only one store.
   *
   * @param clusterId the cluster
   * @param epoch the master's epoch
   * @param store id of the master's store
   */
  record Mastership(UUID clusterId, long epoch, UUID store) {}

  /**
   * Introduces the sender and asks for the secondary's status. It is the first message on a link.
   * Standbys also repeat it as a heartbeat. It needs no promised epoch.
   *
   * <p>The secondary forwards it to the other master-capable nodes of the cluster. They have no
   * links between them, and so learn of each other.
   *
   * @param clusterId null while the sender does not belong to a cluster
   */
  record StatusRequest(String node, UUID store, String url, @Nullable UUID clusterId)
      implements ToSecondary, FromSecondary {}

  /**
   * Asks for a vote: the promise to follow this epoch (protocol, <i>Becoming master</i>, step 1).
   *
   * @param preVote true to ask only whether the secondary would grant the vote; the secondary then
   *     stores nothing
   */
  record VoteRequest(Mastership mastership, boolean preVote) implements ToSecondary {}

  /**
   * Makes the secondary's log equal to the master's (protocol, <i>Becoming master</i>, step 4). The
   * secondary keeps the common entries, truncates the rest and then receives the missing entries.
   * Its log is reconciled once the entry at {@code endSequence} is on its disk.
   *
   * <p>The secondary ignores the message if its log does not end at {@code basedOnSequence}. So a
   * late or duplicate message has no effect.
   *
   * @param basedOnSequence last sequence of the secondary's log, as the master knows it
   * @param basedOnHash hash of that entry
   * @param commonSequence last entry that both logs contain
   * @param commonHash hash of that entry
   * @param endSequence last sequence of the log that the master has adopted
   * @param endHash hash of that entry
   * @param membership configurations in force
   * @param newStart null, or the new start of the secondary's log if the secondary must discard all
   *     its entries. This happens if its log ends before the master's trimmed log starts, or
   *     differs there. {@code commonSequence} is then the last trimmed sequence, or the end of the
   *     secondary's log if the master has had that entry of the secondary's log epoch.
   */
  record ReconcileLog(
      Mastership mastership,
      long basedOnSequence,
      Hash basedOnHash,
      long commonSequence,
      Hash commonHash,
      long endSequence,
      Hash endHash,
      Membership membership,
      @Nullable LogStart newStart)
      implements ToSecondary {}

  /**
   * Sends entries in order.
   *
   * @param previousSequence sequence of the entry before the first one in the message
   * @param previousHash hash of that entry
   * @param committedSequence the master's committed sequence
   * @param storedAwaited whether an append waits for entries that are stored but not yet on disk.
   *     If false, the secondary sends a single acknowledgement after the fsync.
   * @param frames whole frames as in the log, read-only, at least one
   */
  record Replicate(
      Mastership mastership,
      long previousSequence,
      Hash previousHash,
      long committedSequence,
      boolean storedAwaited,
      ByteBuffer frames)
      implements ToSecondary {}

  /**
   * Sent at a fixed interval, and also when the committed sequence has increased and there are no
   * entries to send it with.
   *
   * @param round number that the secondary repeats in its acknowledgement. A linearizable read uses
   *     it to find acknowledgements that were sent after the read began.
   * @param url the master's URL
   * @param keepFrom the secondary may trim committed entries below this sequence
   */
  record Heartbeat(
      Mastership mastership,
      String node,
      String url,
      long committedSequence,
      long round,
      long keepFrom)
      implements ToSecondary {}

  /**
   * Sends the configurations in force. The secondary acknowledges them only when it has every entry
   * before them.
   */
  record Configure(Mastership mastership, Membership membership) implements ToSecondary {}

  /** Asks for the hash at a sequence. It needs no promised epoch. */
  record HashRequest(long sequence) implements ToSecondary {}

  /**
   * Asks for frames from a sequence on. It needs no promised epoch. A standby uses it to follow the
   * log, and a candidate to adopt a longer log. A request that continues a response acknowledges
   * it, and the secondary may then send further responses ahead.
   */
  record FetchRequest(long fromSequence) implements ToSecondary {}

  /**
   * Begins a copy like a first {@link FetchRequest}. At the end of its log, the secondary then
   * sends new entries and commits unasked, for as long as the standby acknowledges them.
   *
   * @param isRenewal true if a copy that waits at this sequence may go on, so that no part is sent
   *     twice
   * @param hasReaders whether readers of streams have lately waited on the standby
   */
  record Subscribe(long fromSequence, boolean isRenewal, boolean hasReaders)
      implements ToSecondary {}

  /**
   * How many committed entries a standby lacks. It tells its source at every heartbeat, and that
   * secondary tells the other masters.
   */
  record StandbyLag(String node, long entries) implements ToSecondary, FromSecondary {}

  /**
   * The master is shutting down, or is sick. The receivers may elect a new master without waiting
   * for the election timeout.
   */
  record StepDown(Mastership mastership) implements ToSecondary {}

  /**
   * The store has lost data or a promise that it had acknowledged. It must take a new store id, and
   * counts for quorums again after the master has reconciled its log (protocol, <i>Losing a
   * disk</i>).
   *
   * @param oldStore id of the store that has lost data, so that a late message does not affect its
   *     successor
   */
  record ResetStoreId(Mastership mastership, UUID oldStore, String why) implements ToSecondary {}

  /**
   * Answers {@link LeaveRequest}.
   *
   * @param mayStop false while the cluster still needs the secondary, until it is removed from the
   *     configuration
   * @param why the reason in one line
   */
  record LeaveResponse(Mastership mastership, boolean mayStop, String why) implements ToSecondary {}

  /**
   * Asks the secondary to sign that it has the committed entry of a log head. The master repeats it
   * with every heartbeat until enough secondaries have signed.
   *
   * @param head log head signed by the master in its current epoch
   */
  record CertifyRequest(Mastership mastership, Signed<LogHead> head) implements ToSecondary {}

  /**
   * Status of a node's log and store.
   *
   * @param start start of the log
   */
  record ReplicaStatus(
      String node,
      UUID store,
      @Nullable UUID clusterId,
      long promisedEpoch,
      @Nullable UUID promisedTo,
      long logEpoch,
      @Nullable UUID logEpochStore,
      LogStart start,
      long lastSequence,
      Hash lastHash,
      long durableSequence,
      long committedSequence,
      Hash committedHash,
      Membership membership,
      @Nullable String activeNode,
      @Nullable String activeUrl) {}

  /**
   * Answers {@link StatusRequest}. A secondary also sends it instead of the expected answer if its
   * log is not reconciled in the master's epoch yet.
   */
  record StatusResponse(ReplicaStatus status) implements FromSecondary {}

  /**
   * Answers {@link VoteRequest}.
   *
   * @param granted whether the secondary has granted the vote; for a pre-vote, whether it would
   * @param reason why the vote was not granted, in one line
   */
  record VoteResponse(
      long epoch, boolean preVote, boolean granted, String reason, ReplicaStatus status)
      implements FromSecondary {}

  /**
   * Acknowledges the entries that a secondary has in its log.
   *
   * @param epoch epoch of the master to which the secondary responds
   * @param store id of the secondary's store
   * @param logEpoch the secondary's log epoch. If it is below {@code epoch}, the log is still being
   *     reconciled, and the sequences show only the progress and do not count for quorums.
   * @param receivedSequence highest contiguous sequence received, including entries that wait for
   *     an artificial delay
   * @param storedSequence highest contiguous sequence in the log
   * @param storedHash hash of that entry
   * @param durableSequence highest sequence on disk
   * @param configurationEpoch epoch of the newest configuration on the secondary's disk
   * @param configurationVersion version of that configuration
   * @param round round of the newest heartbeat that the secondary has received
   * @param writable whether the store can accept entries: the disk is neither full nor failed
   */
  record Acknowledge(
      long epoch,
      UUID store,
      long logEpoch,
      long receivedSequence,
      long storedSequence,
      Hash storedHash,
      long durableSequence,
      long configurationEpoch,
      long configurationVersion,
      long round,
      boolean writable)
      implements FromSecondary {}

  /**
   * Rejects a message because the secondary has promised a higher epoch, or this epoch to another
   * store. The sender is no longer the master.
   */
  record Fenced(long promisedEpoch, @Nullable UUID promisedTo) implements FromSecondary {}

  /** Rejects a message because the sender belongs to another cluster. */
  record WrongCluster(UUID clusterId) implements FromSecondary {}

  /** Reports that the secondary's log differs from the master's in committed entries. */
  record Diverged(long epoch, long sequence, String detail) implements FromSecondary {}

  /**
   * Answers {@link HashRequest}.
   *
   * @param hash null if the log does not contain the sequence
   * @param firstSequence first sequence of the log. Hashes before {@code firstSequence - 1} are no
   *     longer known.
   */
  record HashResponse(long sequence, @Nullable Hash hash, long firstSequence)
      implements FromSecondary {
    /**
     * Returns whether the hash is unknown because the entry was trimmed. Then the response does not
     * mean that the logs differ.
     */
    public boolean trimmed() {
      return sequence < firstSequence - 1;
    }
  }

  /**
   * Answers {@link FetchRequest}.
   *
   * @param frames whole frames from the requested sequence on; empty if the log ends before it or
   *     if the entries were trimmed
   */
  record FetchResponse(long fromSequence, ByteBuffer frames, ReplicaStatus status)
      implements FromSecondary {}

  /**
   * Reports that the secondary could not store entries, because of a full disk or an injected
   * fault. The master sends them again after a backoff.
   */
  record DeliveryFailed(long epoch, String why) implements FromSecondary {}

  /**
   * Asks whether a secondary that shuts down may stop. The secondary repeats it until the answer is
   * yes.
   */
  record LeaveRequest(String node, UUID store) implements FromSecondary {}

  /**
   * Answers {@link CertifyRequest} with the secondary's signed attestation. The secondary sends it
   * on all its links.
   */
  record Attest(Signed<Attestation> attestation) implements FromSecondary {}

  /**
   * Log heads that the sender has seen. The receiver compares them with those that it knows, to
   * find a master that has signed two different logs.
   *
   * @param heads at most {@value #MAX}
   */
  record Heads(List<Signed<LogHead>> heads) implements GossipMessage {
    /** Maximum number of log heads in a message. */
    public static final int MAX = 64;

    public Heads {
      if (heads.size() > MAX) {
        throw new IllegalArgumentException(
            heads.size() + " log heads in a message, the limit is " + MAX);
      }
      heads = List.copyOf(heads);
    }
  }

  /** Sends the proof that a node has signed two contradicting statements. */
  record ReportEquivocation(Equivocation proof) implements GossipMessage {}

  /**
   * The active master sends its state of the archive at every heartbeat, and a secondary sends its
   * own after each {@link StatusResponse} that a node has asked for.
   */
  record ArchiveReport(ArchiveState state) implements ToSecondary, FromSecondary {}

  /**
   * How long the epochs have lasted beyond their last entries. The active master sends it after
   * each reading, and a secondary before its vote.
   */
  record ClockReport(UUID clusterId, List<EpochClock> clocks)
      implements ToSecondary, FromSecondary {}

  /**
   * The room on a secondary's disk. The secondary sends it to every master at the interval of
   * heartbeats.
   *
   * @param lastSequence the end of the secondary's log at the measurement
   * @param segmentBytes the size of the secondary's segments
   */
  record FreeSpace(long usableBytes, long lastSequence, long segmentBytes)
      implements FromSecondary {}

  /**
   * Asks the active master for a read index. It also shows that the store still obeyed this master
   * after its reads had arrived. A master that cannot confirm the reads does not respond.
   *
   * @param id number that the response repeats; the secondary uses it only once on a link
   * @param epoch the secondary's promised epoch, which is also its log epoch
   * @param store id of the secondary's store
   */
  record ReadIndexRequest(long id, long epoch, UUID store) implements FromSecondary {}

  /**
   * Answers {@link ReadIndexRequest}, on the link of the request.
   *
   * @param committedSequence the master's committed sequence when the request arrived
   */
  record ReadIndexResponse(Mastership mastership, long id, long committedSequence)
      implements ToSecondary {}

  /**
   * Whether a node can work. A node sends it at every heartbeat while it has something to report,
   * and a master also while another master has. A secondary forwards the reports of masters to the
   * other masters.
   *
   * @param serial rises while the node's process runs, because reports take several ways
   * @param fsyncMillis how long its next fsync is likely to take
   * @param lateMillis for how much of the last seconds this master has missed its best secondary
   * @param copiedSequence how far this standby has the committed log on disk; -1 unless the node
   *     could take over
   * @param isLow whether its disk is low on space
   * @param slowHandovers how many handovers for slowness this master knows of
   * @param restedMillis the time since the last of them
   */
  record HealthReport(
      String node,
      long serial,
      List<Condition> conditions,
      long fsyncMillis,
      long lateMillis,
      long copiedSequence,
      boolean isLow,
      long slowHandovers,
      long restedMillis)
      implements ToSecondary, FromSecondary {}

  /** A message about kept files. Hashes name them, so it needs no promised epoch. */
  sealed interface KeptMessage extends ToSecondary, FromSecondary {}

  /**
   * How far a node follows compaction. Sent at every heartbeat and after each change.
   *
   * @param isFenced whether it has saved the format of a directory with kept files
   * @param oldMaster unused, and null; it keeps its place in the encoding
   * @param firstSequence the beginning of its log
   * @param hasCatalog whether it knows of a catalog in force
   * @param knowsOfNoCatalog whether it would know of one, and does not
   * @param sequence the offer or keep that it has saved, or 0
   * @param catalog that entry's catalog in force, once all its files are durable there
   * @param next the same for the offered catalog
   * @param missingFiles what it lacks of the catalog in force
   * @param problem why it makes no progress, in one line
   * @param erasedBefore the seal of the last erasure that it knows as complete
   * @param masters the disks of the master-capable nodes that it knows of
   */
  record KeptStatus(
      UUID clusterId,
      UUID store,
      boolean isFenced,
      @Nullable String oldMaster,
      long firstSequence,
      boolean hasCatalog,
      boolean knowsOfNoCatalog,
      long sequence,
      @Nullable Hash catalog,
      @Nullable Hash next,
      long missingFiles,
      @Nullable String problem,
      long erasedBefore,
      DiskReport disk,
      List<DiskReport> masters)
      implements KeptMessage {
    /** Returns whether the node has a catalog with all its files. */
    public boolean has(Hash name) {
      return name.equals(catalog) || name.equals(next);
    }

    public boolean reportsSameFilesAs(KeptStatus other) {
      return store.equals(other.store)
          && sequence == other.sequence
          && Objects.equals(catalog, other.catalog)
          && Objects.equals(next, other.next)
          && missingFiles == other.missingFiles;
    }
  }

  /**
   * How far a node has erased its disk.
   *
   * @param erasedBefore a seal of this era, or 0
   * @param hasDeparted whether the node has been silent for so long that no erasure waits for it
   */
  record DiskReport(
      String node, long era, long erasedBefore, boolean hasDeparted, @Nullable String problem) {
    public static final int MAX_MASTERS = 100;

    public boolean hasErased(long ofEra, long seal) {
      return era == ofEra && erasedBefore >= seal;
    }

    public DiskReport asDeparted() {
      return new DiskReport(node, era, erasedBefore, true, null);
    }
  }

  /**
   * Asks for the bytes of a kept file or a catalog from a position on.
   *
   * @param isSuspect true to ask instead that the peer checks its copy, which has arrived damaged
   */
  record KeptRequest(Hash name, long position, boolean isSuspect) implements KeptMessage {}

  /**
   * Answers {@link KeptRequest}.
   *
   * @param fileBytes the length of the whole file; 0 if the node lacks it
   */
  record KeptChunk(Hash name, long position, long fileBytes, ByteBuffer bytes)
      implements KeptMessage {}
}
