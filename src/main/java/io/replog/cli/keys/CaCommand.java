package io.replog.cli.keys;

import io.replog.cli.access.SecurityFiles;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.AccessProperty;
import io.replog.config.InvalidSettingException;
import io.replog.config.NodeKind;
import io.replog.config.Settings;
import io.replog.trust.BadTrustFileException;
import java.nio.file.Path;
import java.util.Collections;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code replog ca}. */
@Command(
    name = "ca",
    description =
        "Prints the certificate of the authority that the nodes derive from their shared secret, as"
            + " PEM. Use it for --ca-file, REPLOG_TLS_CA_FILE and curl --cacert.",
    footer = {
      "",
      "Nodes accept each other whether their secret files begin with a byte-order mark or"
          + " not. But if a node's file has the mark, that node's clients need a certificate that"
          + " was made from a file with the mark."
    })
public final class CaCommand extends ReplogCommand {
  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      description = "The file with the nodes' shared secret. Default: REPLOG_CLUSTER_SECRET_FILE.")
  private @Nullable String secretFile;

  @Override
  public Integer call() {
    Path file =
        Settings.of(
                NodeKind.MASTER, Collections.singletonMap(AccessProperty.SECRET_FILE, secretFile))
            .find(AccessProperty.SECRET_FILE)
            .orElseThrow(
                () ->
                    new InvalidSettingException(
                        "the secret file is missing: use --secret-file, or set"
                            + " REPLOG_CLUSTER_SECRET_FILE"));
    try {
      String pem = SecurityFiles.authorityPem(file);
      out().print(pem);
      out().flush();
      return ExitCodes.DONE;
    } catch (BadTrustFileException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()));
    }
  }
}
