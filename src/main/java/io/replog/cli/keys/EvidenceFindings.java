package io.replog.cli.keys;

import io.replog.cli.terminal.JsonText;
import io.replog.evidence.Attestation;
import io.replog.evidence.Equivocation;
import io.replog.evidence.KeyRing;
import io.replog.evidence.LogHead;
import io.replog.evidence.Receipt;
import io.replog.evidence.Signed;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Result of {@code replog verify-receipt} for a receipt, or for a proof that a node has signed
 * contradictory statements.
 *
 * @param type type of the evidence, as in its JSON
 * @param lines content of the evidence for the text output
 * @param facts content of the evidence for the JSON output: strings, numbers and lists of strings
 * @param faults reasons why the evidence is not valid; empty if it is
 * @param conclusion what the evidence proves if it is valid
 */
record EvidenceFindings(
    String type,
    List<String> lines,
    Map<String, Object> facts,
    List<String> faults,
    String conclusion) {
  private static final int LONGEST_SHOWN = 200;

  /**
   * Verifies a receipt.
   *
   * @param message the expected message, null to accept any
   * @param sequence the expected sequence, null to accept any
   * @param cluster the expected cluster id, null to accept any
   */
  static EvidenceFindings of(
      Receipt receipt,
      KeyRing ring,
      @Nullable String message,
      @Nullable Long sequence,
      @Nullable UUID cluster) {
    Receipt.Verdict verdict = receipt.verify(ring);
    List<String> faults = new ArrayList<>(verdict.faults());
    if (message != null && !message.equals(receipt.message())) {
      faults.add("the receipt belongs to another message than the given one");
    }
    if (sequence != null && sequence != receipt.sequence()) {
      faults.add(
          "the receipt belongs to entry %d, not to %d".formatted(receipt.sequence(), sequence));
    }
    if (cluster != null && !cluster.equals(receipt.cluster())) {
      faults.add(
          "the receipt belongs to cluster %s, not to %s".formatted(receipt.cluster(), cluster));
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "entry %d of epoch %d in cluster %s, %s"
            .formatted(
                receipt.sequence(),
                receipt.epoch(),
                receipt.cluster(),
                Instant.ofEpochMilli(receipt.timestamp())));
    lines.add("message " + shown(receipt.message()));
    lines.add("hash " + receipt.hash());
    verdict.attested().forEach(node -> lines.add("attested by " + node));
    verdict.discarded().forEach(why -> lines.add("ignored: " + why));
    Map<String, Object> facts = new TreeMap<>();
    facts.put("cluster", receipt.cluster().toString());
    facts.put("sequence", receipt.sequence());
    facts.put("epoch", receipt.epoch());
    facts.put("message", receipt.message());
    facts.put("hash", receipt.hash().toString());
    facts.put("needed", (long) verdict.needed());
    facts.put("attested", verdict.attested());
    facts.put("discarded", verdict.discarded());
    return new EvidenceFindings(
        Receipt.TYPE,
        lines,
        facts,
        faults,
        "The receipt is valid: %d of %d nodes attest the entry, %d are required"
            .formatted(verdict.attested().size(), ring.size(), verdict.needed()));
  }

  /** Verifies a proof that a node has signed contradictory statements. */
  static EvidenceFindings of(Equivocation proof, KeyRing ring) {
    Map<String, Object> facts = new TreeMap<>();
    facts.put("node", proof.node());
    facts.put("epoch", proof.epoch());
    facts.put("kind", proof.kind().text());
    return new EvidenceFindings(
        Equivocation.TYPE,
        List.of("first: " + describe(proof.first()), "second: " + describe(proof.second())),
        facts,
        proof.faults(ring),
        "The proof is valid: " + proof.node() + " has signed two contradictory statements");
  }

  private static String describe(Signed<?> signed) {
    String kind =
        switch (signed.statement()) {
          case LogHead head -> "head %d of epoch %d:".formatted(head.number(), head.epoch());
          case Attestation attestation -> "attestation, epoch %d:".formatted(attestation.epoch());
        };
    return "%s %s entry %d has hash %s"
        .formatted(
            signed.statement().node(),
            kind,
            signed.statement().sequence(),
            signed.statement().hash());
  }

  /** Returns the text on one line, without control characters, shortened to 200 characters. */
  private static String shown(String text) {
    String line = text.replaceAll("[\\p{Cntrl}\\p{Cf}]+", " ");
    int end = Math.min(line.length(), LONGEST_SHOWN);
    return end == line.length() ? line : line.substring(0, end) + "…";
  }

  boolean holds() {
    return faults.isEmpty();
  }

  void print(PrintWriter out, PrintWriter err) {
    lines.forEach(out::println);
    if (holds()) {
      out.println(conclusion);
      return;
    }
    out.flush();
    faults.forEach(fault -> err.println("replog: " + fault));
    err.println(
        "replog: the %s is not valid".formatted(type.equals(Receipt.TYPE) ? type : "proof"));
  }

  String json() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("type", type);
    json.put("holds", holds());
    json.putAll(facts);
    json.put("faults", faults);
    return JsonText.of(json);
  }
}
