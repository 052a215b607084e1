package io.replog.sim;

import io.replog.core.Hash;
import io.replog.evidence.KeyRing;
import io.replog.evidence.LogHead;
import io.replog.replication.PeerMessage.CertifyRequest;
import io.replog.storage.log.SegmentedLog;

/** Bugs of honest nodes that let lying nodes break a safety property. */
final class ByzantineBugs {
  private ByzantineBugs() {}

  /** A receipt needs only {@code 2f} signatures in a ring of the smallest size. */
  static final class QuorumTooSmall implements PlantedPortBug {
    @Override
    public int quorum(KeyRing ring) {
      return ring.quorum() - 1;
    }
  }

  /** A secondary attests entries on its disk that are not committed. */
  static final class AttestBeforeCommitted implements PlantedPortBug {
    @Override
    public boolean attestsWithoutCheck(SimNode node, CertifyRequest certify) {
      if (!node.up()) {
        return false;
      }
      LogHead head = certify.head().statement();
      SegmentedLog log = node.directory().log();
      boolean durable = head.sequence() <= log.mark().durableSequence();
      return durable && log.hashAt(head.sequence()).filter(head.hash()::equals).isPresent();
    }
  }

  /** A secondary attests the master's hash without a comparison with its own log. */
  static final class AttestWithoutOwnHash implements PlantedPortBug {
    @Override
    public boolean attestsWithoutCheck(SimNode node, CertifyRequest certify) {
      if (!node.up()) {
        return false;
      }
      LogHead head = certify.head().statement();
      SegmentedLog log = node.directory().log();
      boolean present = head.sequence() <= log.savedMark().committedSequence();
      Hash own = present ? log.hashAt(head.sequence()).orElse(null) : null;
      return own != null;
    }
  }
}
