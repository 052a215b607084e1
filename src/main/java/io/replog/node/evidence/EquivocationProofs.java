package io.replog.node.evidence;

import io.replog.evidence.BadEvidenceException;
import io.replog.evidence.Equivocation;
import io.replog.evidence.KeyRing;
import io.replog.storage.ProofFiles;
import io.replog.storage.disk.StorageException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the proofs that {@link EquivocationDetector} has against nodes that signed contradicting
 * statements. The proofs are on disk, so that a restarted node still distrusts these nodes. One
 * proof for each node is enough, which limits their number to the size of the ring. Use on the
 * node's thread only, except for {@link #all}.
 */
public final class EquivocationProofs {
  private static final Logger LOG = LoggerFactory.getLogger(EquivocationProofs.class);

  private final String node;
  private final @Nullable KeyRing ring;
  private final ProofFiles files;
  private final Map<String, Equivocation> byNode = new TreeMap<>();
  private volatile List<Equivocation> all = List.of();

  /**
   * Reads the stored proofs. Without a ring no proof can be checked, and none is read.
   *
   * @param node this node's id
   */
  public EquivocationProofs(String node, @Nullable KeyRing ring, ProofFiles files) {
    this.node = node;
    this.ring = ring;
    this.files = files;
    if (ring != null) {
      files.read().forEach((file, text) -> read(ring, file, text));
    }
  }

  private void read(KeyRing trusted, String file, String text) {
    try {
      Equivocation proof = Equivocation.parse(text);
      if (proof.isValid(trusted)) {
        put(proof);
        return;
      }
      LOG.warn(
          "ignoring an invalid proof node={} file={} why={}", node, file, proof.faults(trusted));
    } catch (BadEvidenceException e) {
      LOG.warn("ignoring an invalid proof node={} file={} why={}", node, file, e.getMessage());
    }
  }

  private void put(Equivocation proof) {
    byNode.put(proof.node(), proof);
    all = List.copyOf(byNode.values());
  }

  /** All proofs, ordered by node id. May be called from any thread. */
  List<Equivocation> all() {
    return all;
  }

  /** Returns whether there is a proof against a node; false for null. */
  boolean hasProofAgainst(@Nullable String liar) {
    return liar != null && byNode.containsKey(liar);
  }

  /**
   * Checks and stores a proof.
   *
   * @return whether the proof is valid and the first one against its node
   */
  boolean add(Equivocation proof) {
    if (ring == null || hasProofAgainst(proof.node()) || !proof.isValid(ring)) {
      return false;
    }
    put(proof);
    String file;
    try {
      file = files.write(proof.node(), proof.toJson());
    } catch (StorageException e) {
      // the proof holds until this node restarts, and again after another node has repeated it
      LOG.warn("cannot store a proof node={} reason={}", node, e.getMessage());
      file = "none";
    }
    LOG.error(
        "a node has lied node={} liar={} epoch={} what={} file={}: no node obeys it any more"
            + " (docs/operate/troubleshooting.md#a-node-was-caught-lying)",
        node,
        proof.node(),
        proof.epoch(),
        proof.kind().text(),
        file);
    return true;
  }
}
