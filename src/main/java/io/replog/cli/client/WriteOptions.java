package io.replog.cli.client;

import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.SettingType;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code append} and {@code bench} that say when an append is answered. */
public final class WriteOptions {
  /** The write concerns that a shell completes. */
  public static final class WriteConcerns implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("1", "2", "majority", "all", "certified").iterator();
    }
  }

  @Option(
      names = "-w",
      paramLabel = "N|majority|all|certified",
      completionCandidates = WriteConcerns.class,
      description =
          "Write concern: how many nodes must have the message before an append is answered, the"
              + " master included. Default: the cluster's setting (all, unless configured).")
  public @Nullable String w;

  @Option(
      names = {"-j", "--journal"},
      paramLabel = "true|false",
      arity = "1",
      description =
          "Whether a node must have the message on disk (fsync) to count for -w. With false, the"
              + " power cut of one machine can lose a message with -w majority. Default: the"
              + " cluster's setting.")
  public @Nullable Boolean journal;

  @Option(
      names = "--timeout",
      paramLabel = "MS",
      description = "How long to wait for the write concern. Default: no limit.")
  public @Nullable Long timeoutMs;

  /** Rejects invalid values, and gives {@link #w} the spelling of the API. */
  public void check(ReplogCommand command) {
    if (w != null) {
      SettingType<String> type = SettingType.copiesOr("majority", "all", "certified");
      w =
          type.read(w)
              .orElseThrow(
                  () -> command.usageError("-w is '" + w + "'; it must be " + type.allowed()));
    }
    if (timeoutMs != null && timeoutMs < 0) {
      throw command.usageError(
          "--timeout is " + timeoutMs + "; it must be whole milliseconds, 0 or more");
    }
  }
}
