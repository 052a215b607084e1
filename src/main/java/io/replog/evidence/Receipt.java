package io.replog.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.json.JsonValues;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * A proof that an entry is certified: a quorum of the nodes in a key ring has attested it. Anybody
 * with the ring can check a receipt offline. Two valid receipts for one sequence always contain the
 * same entry, unless more than {@link KeyRing#maxFaulty} nodes of the ring lie.
 *
 * <p>A receipt contains everything that the entry's hash covers, so it proves the content of the
 * message. A parsed receipt is not trustworthy before {@link #verify} has checked it.
 *
 * @param sequence from 1
 * @param epoch the epoch of the master that first appended the entry, from 1
 * @param timestamp the timestamp of the entry, in milliseconds since 1970 UTC
 * @param key the idempotency key, or null
 * @param message the text of the entry
 * @param previousHash the hash chain's value before the entry
 * @param hash the hash chain's value after the entry, which the nodes attest
 * @param ring the digest of the ring with which the receipt was created
 * @param quorum the quorum of that ring
 * @param votes the attestations, sorted by node id
 */
public record Receipt(
    UUID cluster,
    long sequence,
    long epoch,
    long timestamp,
    @Nullable String key,
    String message,
    Hash previousHash,
    Hash hash,
    Hash ring,
    int quorum,
    List<Vote> votes)
    implements SignedEvidence {
  /** The value of the JSON member {@code type}. */
  public static final String TYPE = "receipt";

  private static final Set<String> MEMBERS =
      Set.of(
          "type",
          "cluster",
          "sequence",
          "epoch",
          "timestamp",
          "key",
          "message",
          "previousHash",
          "hash",
          "ring",
          "quorum",
          "attestations");

  private static final int MAX_VOTES = 10 * KeyRing.MAX;

  /**
   * The attestation of one node. Its other values are those of the receipt.
   *
   * @param signature the signature of the {@link Attestation}; it may be wrong
   */
  public record Vote(String node, Signature signature) {}

  public Receipt {
    votes = votes.stream().sorted(Comparator.comparing(Vote::node)).toList();
  }

  /**
   * The result of {@link #verify}.
   *
   * @param needed the number of attestations that are needed
   * @param attested the nodes with a valid attestation, sorted; empty if the hash does not match
   *     the entry
   * @param discarded the attestations that do not count, with the reason
   * @param faults the reasons why the receipt is not valid, as text; empty if it is valid
   */
  public record Verdict(
      int needed, List<String> attested, List<String> discarded, List<String> faults) {}

  /**
   * Creates a receipt.
   *
   * @param previous the hash chain's value before the entry
   * @param attestations attestations of this entry; this method does not check them
   */
  public static Receipt of(
      UUID cluster,
      Entry entry,
      Hash previous,
      KeyRing ring,
      Collection<Signed<Attestation>> attestations) {
    return new Receipt(
        cluster,
        entry.sequence(),
        entry.epoch(),
        entry.timestamp(),
        entry.key(),
        entry.message(),
        previous,
        entry.hash(),
        ring.digest(),
        ring.quorum(),
        attestations.stream()
            .map(one -> new Vote(one.statement().node(), one.signature()))
            .toList());
  }

  static Receipt of(UntrustedJson text) throws BadEvidenceException {
    if (!text.text("type").equals(TYPE)) {
      throw new BadEvidenceException("member type must be '" + TYPE + "'");
    }
    text.allowOnly(MEMBERS);
    if ("".equals(text.textOrNull("key"))) {
      throw new BadEvidenceException("member key must not be empty");
    }
    List<Vote> votes = new ArrayList<>();
    for (UntrustedJson vote : text.objects("attestations", MAX_VOTES)) {
      vote.allowOnly(Set.of("node", "signature"));
      votes.add(new Vote(vote.node("node"), vote.signature("signature")));
    }
    return new Receipt(
        text.uuid("cluster"),
        text.number("sequence", 1),
        text.number("epoch", 1),
        text.number("timestamp", 0),
        text.textOrNull("key"),
        text.text("message"),
        text.hash("previousHash"),
        text.hash("hash"),
        text.hash("ring"),
        (int) Math.min(text.number("quorum", 1), Integer.MAX_VALUE),
        votes);
  }

  /** Returns one JSON object on one line. */
  @Override
  public String toJson() {
    return JsonValues.write(this::write);
  }

  /** Writes the JSON object as part of a larger document. */
  public void write(JsonGenerator json) {
    json.writeStartObject();
    json.writeStringProperty("type", TYPE);
    json.writeStringProperty("cluster", cluster.toString());
    json.writeNumberProperty("sequence", sequence);
    json.writeNumberProperty("epoch", epoch);
    json.writeNumberProperty("timestamp", timestamp);
    if (key != null) {
      json.writeStringProperty("key", key);
    }
    json.writeStringProperty("message", message);
    json.writeStringProperty("previousHash", previousHash.toString());
    json.writeStringProperty("hash", hash.toString());
    json.writeStringProperty("ring", ring.toString());
    json.writeNumberProperty("quorum", quorum);
    json.writeArrayPropertyStart("attestations");
    for (Vote vote : votes) {
      json.writeStartObject();
      json.writeStringProperty("node", vote.node());
      json.writeStringProperty("signature", vote.signature().toString());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  /** Checks the hash, the ring and all signatures of the receipt. */
  public Verdict verify(KeyRing trusted) {
    List<String> faults = new ArrayList<>();
    boolean hashMatches = hash.equals(computeHash());
    if (!hashMatches) {
      faults.add(
          "the hash does not match the entry: sequence, epoch, timestamp, key, message,"
              + " previousHash or hash was changed");
    }
    if (!trusted.digest().equals(ring)) {
      faults.add("made with ring %s, but checked with ring %s".formatted(ring, trusted.digest()));
    }
    if (!trusted.toleratesFaults()) {
      faults.add(
          "a ring of %d nodes proves nothing; at least %d are needed to tolerate a lying node"
              .formatted(trusted.size(), KeyRing.MIN_NODES));
    }
    if (quorum != trusted.quorum()) {
      faults.add(
          "the quorum in the receipt is %d; the quorum of %d nodes is %d"
              .formatted(quorum, trusted.size(), trusted.quorum()));
    }
    List<String> discarded = new ArrayList<>();
    List<String> attested = hashMatches ? attested(trusted, discarded) : List.of();
    if (hashMatches && attested.size() < trusted.quorum()) {
      faults.add(
          "%d of %d attestations that are needed are good"
              .formatted(attested.size(), trusted.quorum()));
    }
    return new Verdict(trusted.quorum(), attested, List.copyOf(discarded), List.copyOf(faults));
  }

  private List<String> attested(KeyRing trusted, List<String> discarded) {
    Set<String> seen = new HashSet<>();
    List<String> attested = new ArrayList<>();
    for (Vote vote : votes) {
      String why =
          switch (trusted.check(new Signed<>(attestation(vote.node()), vote.signature()))) {
            case GOOD -> seen.add(vote.node()) ? null : "is listed twice";
            case UNKNOWN_NODE -> "is not in the ring";
            case BAD_SIGNATURE -> "has not signed this";
          };
      if (why == null) {
        attested.add(vote.node());
      } else {
        discarded.add(vote.node() + " " + why);
      }
    }
    return List.copyOf(attested);
  }

  /** Returns the attestation that this node must have signed. */
  public Attestation attestation(String node) {
    return new Attestation(node, cluster, sequence, epoch, hash);
  }

  private Hash computeHash() {
    byte[] keyBytes = key == null ? null : key.getBytes(UTF_8);
    return new HashChain()
        .next(previousHash, sequence, epoch, timestamp, keyBytes, message.getBytes(UTF_8));
  }
}
