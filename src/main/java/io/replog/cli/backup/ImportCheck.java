package io.replog.cli.backup;

import static java.util.Objects.requireNonNullElse;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.core.stream.StreamName;
import java.io.PrintWriter;
import java.util.List;

/** Tells what a cluster really has when {@link ImportCommand} ends, with or without success. */
final class ImportCheck {
  private static final int MAX_NAMES = 10;

  private ImportCheck() {}

  /** Fails if the cluster has deleted appends of a stream of the file, and warns of messages. */
  static void requireStreams(
      ReplogClient client, ClusterView view, ImportSource source, PrintWriter err)
      throws ClientException {
    long first = firstReadable(client, view);
    List<String> damaged = source.streamsBefore(first);
    if (!damaged.isEmpty()) {
      throw new CommandFailedException(
          ("the cluster has deleted the entries before %d during the import, so %d streams lack"
                  + " appends, among them %s. Import again into an empty cluster, and set"
                  + " replog.retention.bytes and replog.retention.age only afterwards")
              .formatted(
                  first,
                  damaged.size(),
                  String.join(
                      ", ", damaged.stream().limit(MAX_NAMES).map(StreamName::toPath).toList())));
    }
    if (first > 1) {
      err.println(
          "Warning: the cluster's retention has already deleted the messages before entry "
              + first);
    }
  }

  /** Explains why the cluster's log does not end with the last imported entry. */
  static CommandFailedException overtaken(long imported, long lastInLog) {
    return new CommandFailedException(
        lastInLog < imported
            ? "a restart or a change of master has dropped the entries after %d; repeat the command to continue"
                .formatted(lastInLog)
            : ("imported up to entry %d. Then another client or a step of compaction has appended"
                    + " to the cluster, so this import cannot continue. Import again into an empty"
                    + " cluster without clients, and start its masters with"
                    + " replog.streams.enabled=false")
                .formatted(imported));
  }

  private static long firstReadable(ReplogClient client, ClusterView view) throws ClientException {
    long first = requireNonNullElse(view.firstSequence(), 1L);
    if (first == 1 || view.archive() == null) {
      return first;
    }
    try {
      client.log().showEntries().read(new Read(1, 1L, "local"), _ -> {});
      return 1;
    } catch (ProblemException e) {
      if (e.problem().status() != 410) {
        throw e;
      }
      String served = e.problem().facts().getOrDefault("firstSequence", "");
      return served.matches("\\d{1,18}") ? Long.parseLong(served) : first;
    }
  }
}
