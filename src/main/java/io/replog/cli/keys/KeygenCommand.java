package io.replog.cli.keys;

import io.replog.cli.access.KeyFiles;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.evidence.BadKeyException;
import io.replog.evidence.KeyRing;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog keygen}. */
@Command(
    name = "keygen",
    description =
        "Generates the keys with which nodes sign their statements: a private key NODE.key for each"
            + " node, and the public keys ring/NODE.pub for all nodes and for verify-receipt.",
    footer = {
      "",
      "To give the nodes of a cluster keys:",
      "1. Run this command on a machine that you trust, with the ids of masters, standbys"
          + " and secondaries. A receipt needs signatures of about two thirds of these nodes, so"
          + " leave out a node that is often down.",
      "2. Copy the directory 'ring' to every node, and name it in REPLOG_EVIDENCE_RING.",
      "3. Give each node only its own NODE.key, and name that file in"
          + " REPLOG_EVIDENCE_KEY_FILE.",
      "4. Delete the private keys on the machine where you created them.",
      "5. Restart one node after the other.",
      "6. Keep the ring where you check receipts. Never change it, because receipts of two"
          + " rings may contradict each other.",
      "",
      "A node without a key stores copies as usual, so secondaries that you add later need"
          + " no key. If a node's key was stolen, take that node out.",
      "",
      "If the command is interrupted, also by a power cut, run it again to complete the" + " keys."
    })
public final class KeygenCommand extends ReplogCommand {
  @Option(
      names = "--out",
      paramLabel = "DIR",
      required = true,
      description = "The directory for the keys. Existing files are never overwritten.")
  private @Nullable Path out;

  @Parameters(arity = "1..*", paramLabel = "NODE", description = "The ids of the nodes.")
  private List<String> nodes = new ArrayList<>();

  @Override
  public Integer call() {
    Path directory = Objects.requireNonNull(out);
    if (new LinkedHashSet<>(nodes).size() < nodes.size()) {
      throw usageError("each NODE must be given only once");
    }
    KeyFiles files = new KeyFiles(directory);
    PrintWriter text = out();
    try {
      files.generate(nodes);
      KeyRing ring = KeyRing.read(files.publicKeyDirectory());
      nodes.forEach(
          node -> text.println(files.privateKey(node) + "  private key, only for " + node));
      text.printf(
          "%s  public keys, for all nodes and for verify-receipt%n", files.publicKeyDirectory());
      text.printf("digest of the public keys: %s%n%s%n", ring.digest(), tolerance(ring));
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    } catch (FileAlreadyExistsException e) {
      throw new CommandFailedException(
          ("cannot write the keys: %s exists. Use the existing keys; or, if they are empty or no"
                  + " node uses them, delete them or choose another directory")
              .formatted(e.getFile()));
    } catch (IOException e) {
      throw new CommandFailedException("cannot write the keys: " + e);
    } catch (BadKeyException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()));
    }
    return ExitCodes.DONE;
  }

  private static String tolerance(KeyRing ring) {
    return ring.toleratesFaults()
        ? ("%d nodes tolerate %d faulty (Byzantine); a receipt requires attestations of %d"
                + " nodes")
            .formatted(ring.size(), ring.maxFaulty(), ring.quorum())
        : "%d nodes cannot issue receipts; at least %d are required"
            .formatted(ring.size(), KeyRing.MIN_NODES);
  }
}
