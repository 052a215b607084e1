package io.replog.node.evidence;

import io.replog.evidence.Attestation;
import io.replog.evidence.Equivocation;
import io.replog.evidence.KeyRing;
import io.replog.evidence.LogHead;
import io.replog.evidence.Signed;
import io.replog.node.local.LocalLog;
import io.replog.replication.PeerMessage.GossipMessage;
import io.replog.replication.PeerMessage.Heads;
import io.replog.replication.PeerMessage.ReportEquivocation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects nodes that sign contradicting statements (equivocation; protocol, <i>Evidence against a
 * lying node</i>). Every node passes the signed statements that it receives to this class, which
 * checks their signatures, caches the newest, and makes a proof of every contradiction. The
 * detector also forwards the heads that masters have signed, so that a master cannot show different
 * histories to nodes that are in contact.
 *
 * <p>Inactive without a ring. Use on the node's thread only, except for {@link #proofs} and {@link
 * #badSignatures}.
 */
public final class EquivocationDetector {
  private static final Logger LOG = LoggerFactory.getLogger(EquivocationDetector.class);

  /** Maximum checks of heads and proofs between two heartbeats. */
  private static final int HEADS_PER_NODE = 2 * Heads.MAX;

  private static final int HEADS_IN_TOTAL = 3 * Heads.MAX;

  /** Maximum checks of attestations between two heartbeats. */
  private static final int ATTESTATIONS_PER_NODE = 96;

  private static final int ATTESTATIONS_IN_TOTAL = 384;

  /** Heartbeats between two broadcasts of all proofs, for nodes that missed the first one. */
  private static final int PROOF_REPEAT_TICKS = 20;

  /** Distributes and applies the detector's results. */
  public interface Listener {
    /** Sends a message to every connected node. */
    void broadcast(GossipMessage message);

    /** Called once for each node that is proven to have signed contradicting statements. */
    void onEquivocation(String liar);
  }

  private final String node;
  private final @Nullable KeyRing ring;
  private final LocalLog localLog;
  private final SignedStatementCache statementCache = new SignedStatementCache();
  private final EquivocationProofs proofs;
  private final Deque<Signed<LogHead>> headsToForward = new ArrayDeque<>();
  private final Set<String> warned = new HashSet<>();
  private final Listener listener;
  private final AtomicLong badSignatures = new AtomicLong();
  private final SignatureCheckQuota headQuota =
      new SignatureCheckQuota(HEADS_PER_NODE, HEADS_IN_TOTAL);
  private final SignatureCheckQuota attestationQuota =
      new SignatureCheckQuota(ATTESTATIONS_PER_NODE, ATTESTATIONS_IN_TOTAL);
  private int ticks;
  private long contradictedEpoch;

  public EquivocationDetector(
      String node,
      @Nullable KeyRing ring,
      LocalLog localLog,
      EquivocationProofs proofs,
      Listener listener) {
    this.node = node;
    this.ring = ring;
    this.localLog = localLog;
    this.proofs = proofs;
    this.listener = listener;
  }

  /** The proofs that this node holds. May be called from any thread. */
  public List<Equivocation> proofs() {
    return proofs.all();
  }

  /**
   * Number of received statements whose signature the ring does not confirm. May be called from any
   * thread.
   */
  public long badSignatures() {
    return badSignatures.get();
  }

  /**
   * Returns whether there is a proof that a node has signed contradicting statements; false for
   * null.
   */
  public boolean hasProofAgainst(@Nullable String peer) {
    return proofs.hasProofAgainst(peer);
  }

  /**
   * Handles heads or a proof that another node forwarded. If this node has a proof against the
   * master that signed a head, it replies with the proof: the sender still obeys that master, and
   * this node may know no address of the sender.
   *
   * @param from the sender's id, as the sender states it
   * @param reply sends a message to the sender
   */
  public void onGossip(
      @Nullable String from, GossipMessage message, Consumer<GossipMessage> reply) {
    switch (message) {
      case Heads(List<Signed<LogHead>> batch) -> {
        batch.forEach(head -> onHead(from, head));
        proofs.all().stream()
            .filter(proof -> batch.stream().anyMatch(head -> isBy(proof.node(), head)))
            .forEach(proof -> reply.accept(new ReportEquivocation(proof)));
      }
      case ReportEquivocation(Equivocation proof) -> {
        boolean isNew =
            isOurs(proof.first().statement().cluster()) && !hasProofAgainst(proof.node());
        if (isNew && headQuota.tryAcquire(from)) {
          addProof(proof);
        }
      }
    }
  }

  /**
   * Handles a received head.
   *
   * @param from the sender's id, as the sender states it
   * @return whether the head is signed by its node, and there is no proof against that node
   */
  boolean onHead(@Nullable String from, Signed<LogHead> head) {
    // after a proof against a node, its other statements need not be checked or forwarded
    if (!isOurs(head.statement().cluster()) || hasProofAgainst(head.statement().node())) {
      return false;
    }
    if (statementCache.contains(head)) {
      return true;
    }
    if (!headQuota.tryAcquire(from) || !hasValidSignature(head)) {
      return false;
    }
    headsToForward.addLast(head);
    addIfProof(statementCache.remember(head));
    return true;
  }

  /** Caches a head that this node has signed and sends itself. */
  public void onOwnHead(Signed<LogHead> head) {
    addIfProof(statementCache.remember(head));
  }

  /**
   * Checks a received attestation.
   *
   * @param from the sender's id
   * @return whether the attestation counts: it is signed by its node, and there is no proof against
   *     that node
   */
  public boolean isValidAttestation(@Nullable String from, Signed<Attestation> attestation) {
    if (!isOurs(attestation.statement().cluster())
        || hasProofAgainst(attestation.statement().node())) {
      return false;
    }
    if (!statementCache.contains(attestation)) {
      if (!attestationQuota.tryAcquire(from) || !hasValidSignature(attestation)) {
        return false;
      }
      addIfProof(statementCache.remember(attestation));
    }
    return !hasProofAgainst(attestation.statement().node());
  }

  /**
   * Called at every heartbeat. Forwards the heads that were received since the last one; the quota
   * limits their number.
   */
  public void tick() {
    headQuota.reset();
    attestationQuota.reset();
    // A comparison reads a whole frame, and the hash of the highest head covers all earlier
    // entries.
    headsToForward.stream()
        .map(Signed::statement)
        .filter(this::isComparable)
        .max(Comparator.comparingLong(LogHead::sequence))
        .ifPresent(this::compareWithLog);
    while (!headsToForward.isEmpty()) {
      List<Signed<LogHead>> batch = new ArrayList<>();
      while (batch.size() < Heads.MAX && !headsToForward.isEmpty()) {
        batch.add(headsToForward.removeFirst());
      }
      listener.broadcast(new Heads(batch));
    }
    if (++ticks % PROOF_REPEAT_TICKS == 0) {
      proofs.all().forEach(proof -> listener.broadcast(new ReportEquivocation(proof)));
    }
  }

  private static boolean isBy(String node, Signed<LogHead> head) {
    return head.statement().node().equals(node);
  }

  private boolean isOurs(UUID cluster) {
    return ring != null && cluster.equals(localLog.state().clusterId());
  }

  private boolean hasValidSignature(Signed<?> signed) {
    KeyRing trusted = ring;
    if (trusted == null) {
      return false;
    }
    KeyRing.Check check = trusted.check(signed);
    if (check == KeyRing.Check.GOOD) {
      return true;
    }
    badSignatures.incrementAndGet();
    if (warned.size() < KeyRing.MAX && warned.add(signed.statement().node())) {
      LOG.warn(
          "ignoring a bad signature node={} peer={} reason={}",
          node,
          signed.statement().node(),
          check);
    }
    return false;
  }

  private void addIfProof(@Nullable Equivocation proof) {
    if (proof != null) {
      addProof(proof);
    }
  }

  private void addProof(Equivocation proof) {
    if (proofs.add(proof)) {
      listener.broadcast(new ReportEquivocation(proof));
      listener.onEquivocation(proof.node());
    }
  }

  private boolean isComparable(LogHead head) {
    return localLog.isReconciledWithMaster()
        && head.epoch() == localLog.state().logEpoch()
        && head.sequence() <= localLog.durableSequence()
        && !localLog.isHashTrimmed(head.sequence());
  }

  /**
   * Compares a head of this log's epoch with the entry in this log. A different hash means that the
   * master has two histories. It is not a proof, since no node has signed the entry that is here.
   * But the head is forwarded, and another node may have a signed head that contradicts it.
   */
  private void compareWithLog(LogHead head) {
    if (!localLog.hashAt(head.sequence()).equals(head.hash()) && head.epoch() > contradictedEpoch) {
      contradictedEpoch = head.epoch();
      LOG.error(
          "a head contradicts this log node={} liar={} epoch={} sequence={}",
          node,
          head.node(),
          head.epoch(),
          head.sequence());
    }
  }
}
