package io.replog.cli.keys;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.Spelling;
import io.replog.evidence.BadEvidenceException;
import io.replog.evidence.BadKeyException;
import io.replog.evidence.Equivocation;
import io.replog.evidence.KeyRing;
import io.replog.evidence.Receipt;
import io.replog.evidence.SignedEvidence;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog verify-receipt}. */
@Command(
    name = "verify-receipt",
    description =
        "Verifies the signatures of a receipt of an entry, or of a proof that a node has signed"
            + " contradictory statements. Needs no running node.",
    footer = {
      "",
      "A lying node can answer with the valid receipt of another entry. So say which entry"
          + " you expect, with --message or --sequence. If several clusters share their keys, also"
          + " give --cluster.",
      "",
      "With --output json, the document has type (receipt or equivocation), holds and"
          + " faults[]. That of a receipt also has cluster, sequence, epoch, message, hash,"
          + " needed, attested[] and discarded[]. That of a proof also has node, epoch and kind.",
      "",
      "Exit codes: 0 valid, 1 not valid, or not a receipt or proof, 2 invalid usage, or a file or"
          + " key cannot be read."
    })
public final class VerifyReceiptCommand extends ReplogCommand {
  private static final String STANDARD_INPUT = "-";
  private static final int LONGEST = 32 << 20;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "FILE|-",
      description =
          "The response of GET /messages/N/receipt; with --proof, an item of 'evidence' in the"
              + " response of GET /cluster. Default: the standard input.")
  private String file = STANDARD_INPUT;

  @Option(
      names = "--keys",
      paramLabel = "DIR",
      required = true,
      description = "The directory with the public keys NODE.pub of all nodes.")
  private @Nullable Path keys;

  @Option(
      names = "--message",
      paramLabel = "TEXT",
      description = "The message that the receipt must belong to.")
  private @Nullable String message;

  @Option(
      names = "--sequence",
      paramLabel = "N",
      description = "The sequence that the receipt must belong to.")
  private @Nullable Long sequence;

  @Option(
      names = "--cluster",
      paramLabel = "ID",
      description = "The id of the cluster that the receipt must belong to.")
  private @Nullable UUID cluster;

  @Option(
      names = "--proof",
      description = "Verify a proof that a node has lied, instead of a receipt.")
  private boolean expectsProof;

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default); json: the result as one JSON document.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() {
    PrintWriter out = escapingOut();
    PrintWriter err = escapingErr();
    if (expectsProof && (message != null || sequence != null || cluster != null)) {
      throw usageError(
          "--message, --sequence and --cluster are only valid for a receipt, not with --proof");
    }
    try {
      KeyRing ring = KeyRing.read(Objects.requireNonNull(keys));
      EvidenceFindings findings = findings(SignedEvidence.parse(text()), ring);
      if (output == OutputFormat.json) {
        out.println(findings.json());
      } else {
        findings.print(out, err);
      }
      return findings.holds() ? ExitCodes.DONE : ExitCodes.FAILED;
    } catch (BadEvidenceException e) {
      throw new CommandFailedException(name() + " is not a receipt or proof: " + e.getMessage());
    } catch (BadKeyException e) {
      err.println("replog: " + e.getMessage());
      return ExitCodes.USAGE;
    } catch (IOException e) {
      err.println("replog: cannot read " + name() + ": " + e);
      return ExitCodes.USAGE;
    }
  }

  private EvidenceFindings findings(SignedEvidence evidence, KeyRing ring) {
    // one node can sign a valid proof alone, so a proof must never pass for a receipt
    return switch (evidence) {
      case Receipt receipt when !expectsProof ->
          EvidenceFindings.of(receipt, ring, message, sequence, cluster);
      case Equivocation proof when expectsProof -> EvidenceFindings.of(proof, ring);
      case Receipt _ ->
          throw new CommandFailedException(
              name() + " is a receipt, not a proof; leave out --proof");
      case Equivocation _ ->
          throw new CommandFailedException(
              name() + " is a proof, not a receipt; verify it with --proof");
    };
  }

  private String text() throws IOException, BadEvidenceException {
    byte[] bytes;
    try (InputStream in =
        file.equals(STANDARD_INPUT) ? System.in : Files.newInputStream(Path.of(file))) {
      bytes = in.readNBytes(LONGEST + 1);
    }
    if (bytes.length > LONGEST) {
      throw new BadEvidenceException("more than " + LONGEST + " bytes");
    }
    try {
      return Spelling.text(bytes);
    } catch (CharacterCodingException e) {
      throw new BadEvidenceException("not UTF-8", e);
    }
  }

  private String name() {
    return file.equals(STANDARD_INPUT) ? "the standard input" : file;
  }
}
