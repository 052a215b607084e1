package io.replog.evidence;

import io.replog.core.Hash;
import io.replog.json.JsonValues;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JsonGenerator;

/**
 * A proof that a node lied: two statements that contradict each other, both signed by that node.
 * Anybody with its public key can check the proof.
 *
 * @param first the statement whose bytes sort first, so two statements always make the same proof
 */
public record Equivocation(Signed<?> first, Signed<?> second) implements SignedEvidence {
  /** The value of the JSON member {@code type}. */
  public static final String TYPE = "equivocation";

  /** The kind of the two statements. */
  public enum Kind {
    /** Two heads of one epoch, see {@link LogHead}. */
    HEADS,
    /** Two attestations of one sequence, see {@link Attestation}. */
    ATTESTATIONS;

    /** The name in JSON. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * @throws IllegalArgumentException if the two do not contradict each other
   */
  public Equivocation {
    if (!contradict(first.statement(), second.statement())) {
      throw new IllegalArgumentException("the two statements do not contradict each other");
    }
    if (Arrays.compareUnsigned(first.statement().bytes(), second.statement().bytes()) > 0) {
      Signed<?> later = first;
      first = second;
      second = later;
    }
  }

  /**
   * Creates a proof if the two statements contradict each other. This method does not check the
   * signatures.
   */
  public static Optional<Equivocation> of(Signed<?> one, Signed<?> other) {
    return contradict(one.statement(), other.statement())
        ? Optional.of(new Equivocation(one, other))
        : Optional.empty();
  }

  private static boolean contradict(Statement one, Statement other) {
    return switch (one) {
      case LogHead head -> other instanceof LogHead second && head.contradicts(second);
      case Attestation said -> other instanceof Attestation second && said.contradicts(second);
    };
  }

  /** The id of the node that lied. */
  public String node() {
    return first.statement().node();
  }

  public Kind kind() {
    return switch (first.statement()) {
      case LogHead _ -> Kind.HEADS;
      case Attestation _ -> Kind.ATTESTATIONS;
    };
  }

  /** The epoch in the first statement. */
  public long epoch() {
    return first.statement().epoch();
  }

  /**
   * Returns the reasons why the proof is not valid with this ring, as text. Returns an empty list
   * if it is valid.
   */
  public List<String> faults(KeyRing ring) {
    List<String> faults = new ArrayList<>();
    check("first", first, ring, faults);
    check("second", second, ring, faults);
    return List.copyOf(faults);
  }

  private static void check(String name, Signed<?> signed, KeyRing ring, List<String> faults) {
    String node = signed.statement().node();
    switch (ring.check(signed)) {
      case GOOD -> {}
      case UNKNOWN_NODE -> faults.add("%s: %s is not in the ring".formatted(name, node));
      case BAD_SIGNATURE -> faults.add("%s: %s has not signed this".formatted(name, node));
    }
  }

  /** Returns whether the proof is valid with this ring. */
  public boolean isValid(KeyRing ring) {
    return faults(ring).isEmpty();
  }

  /**
   * Parses the output of {@link #toJson}. The member {@code type} is optional, because larger
   * documents omit it.
   *
   * @throws BadEvidenceException if the text is not a valid proof
   */
  public static Equivocation parse(String json) throws BadEvidenceException {
    return of(UntrustedJson.read(json));
  }

  static Equivocation of(UntrustedJson text) throws BadEvidenceException {
    if (text.has("type") && !text.text("type").equals(TYPE)) {
      throw new BadEvidenceException("member type must be '" + TYPE + "'");
    }
    Kind kind = null;
    for (Kind one : Kind.values()) {
      kind = one.text().equals(text.text("kind")) ? one : kind;
    }
    if (kind == null) {
      throw new BadEvidenceException("member kind must be 'heads' or 'attestations'");
    }
    String node = text.node("node");
    Signed<?> first = statement(kind, node, text.object("first"));
    Signed<?> second = statement(kind, node, text.object("second"));
    Equivocation read =
        of(first, second)
            .orElseThrow(
                () -> new BadEvidenceException("its two statements do not contradict each other"));
    if (text.number("epoch", 1) != read.epoch()) {
      throw new BadEvidenceException("member epoch must be that of the statements");
    }
    text.allowOnly(Set.of("type", "node", "epoch", "kind", "first", "second"));
    return read;
  }

  private static Signed<?> statement(Kind kind, String node, UntrustedJson text)
      throws BadEvidenceException {
    var cluster = text.uuid("cluster");
    long epoch = text.number("epoch", 1);
    long sequence = text.number("sequence", 1);
    Hash hash = text.hash("hash");
    Statement statement =
        switch (kind) {
          case HEADS -> new LogHead(node, cluster, epoch, text.number("number", 1), sequence, hash);
          case ATTESTATIONS -> new Attestation(node, cluster, sequence, epoch, hash);
        };
    return new Signed<>(statement, text.signature("signature"));
  }

  /**
   * Returns one JSON object on one line. The two statements omit the node id, which is a member of
   * the object itself.
   */
  @Override
  public String toJson() {
    return JsonValues.write(this::write);
  }

  /** Writes the JSON object as part of a larger document. */
  public void write(JsonGenerator json) {
    json.writeStartObject();
    json.writeStringProperty("type", TYPE);
    json.writeStringProperty("node", node());
    json.writeNumberProperty("epoch", epoch());
    json.writeStringProperty("kind", kind().text());
    json.writeName("first");
    write(json, first);
    json.writeName("second");
    write(json, second);
    json.writeEndObject();
  }

  private static void write(JsonGenerator json, Signed<?> signed) {
    Statement statement = signed.statement();
    json.writeStartObject();
    json.writeStringProperty("cluster", statement.cluster().toString());
    json.writeNumberProperty("epoch", statement.epoch());
    if (statement instanceof LogHead head) {
      json.writeNumberProperty("number", head.number());
    }
    json.writeNumberProperty("sequence", statement.sequence());
    json.writeStringProperty("hash", statement.hash().toString());
    json.writeStringProperty("signature", signed.signature().toString());
    json.writeEndObject();
  }
}
