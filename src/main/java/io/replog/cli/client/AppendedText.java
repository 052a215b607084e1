package io.replog.cli.client;

import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.Appended;
import io.replog.client.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Describes the result of an append, or what the append still waits for, in the output of {@code
 * replog append} and {@code replog client}.
 */
final class AppendedText {
  private AppendedText() {}

  /**
   * Returns the sequence, epoch, and the nodes that have the message, each with its latency. The
   * sequence comes first so that scripts can parse it.
   */
  static String describe(Appended appended) {
    return appended.lastSequence() + afterSequence(appended);
  }

  /** Returns the part of {@link #describe} that the messages of a batch share. */
  static String afterSequence(Appended appended) {
    String copies =
        appended.copies().stream()
            .filter(copy -> appended.journal() ? copy.durable() : copy.stored())
            .map(AppendedText::copy)
            .collect(Collectors.joining(", "));
    return " (epoch %d)%s%s"
        .formatted(
            appended.epoch(),
            copies.isEmpty() ? "" : " on " + copies,
            appended.replayed() ? ", appended by an earlier request" : "");
  }

  /** Explains an HTTP status 202. */
  static String describeTimeout(Appended appended) {
    return "the write concern was not met in time; message %d is in the log and replication continues: see GET /messages/%d"
        .formatted(appended.lastSequence(), appended.lastSequence());
  }

  /**
   * Describes an append that waits for its write concern: which nodes have the entry, which do not,
   * and why.
   *
   * @param view the cluster as the master sees it
   */
  static String describeWait(Appended entry, ClusterView view) {
    List<String> have = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (Appended.Copy copy : entry.copies()) {
      if (entry.journal() ? copy.durable() : copy.stored()) {
        have.add(name(copy));
      } else {
        missing.add(name(copy) + " (" + whyMissing(copy, view) + ")");
      }
    }
    return "Entry %d is in the log%s. Still waiting for %s.%nCtrl-C stops waiting; the message stays in the log.%s"
        .formatted(
            entry.lastSequence(),
            have.isEmpty() ? "" : ", on " + String.join(", ", have),
            missing.isEmpty() ? "its write concern" : String.join(", ", missing),
            entry.committed() ? " An append with w=majority would not wait." : "");
  }

  private static String whyMissing(Appended.Copy copy, ClusterView view) {
    if (copy.stored()) {
      return "has not synced it to its disk yet";
    }
    for (ClusterView.NodeView node : view.nodes()) {
      if (node.node().equals(copy.node())) {
        return "HEALTHY".equals(node.status())
            ? "CATCHING_UP".equals(node.state()) ? "is catching up" : "has not stored it yet"
            : "does not answer";
      }
    }
    return "has not stored it yet";
  }

  private static String copy(Appended.Copy copy) {
    Double ms = copy.ms();
    return ms == null ? name(copy) : String.format(Locale.ROOT, "%s %.1f ms", name(copy), ms);
  }

  private static String name(Appended.Copy copy) {
    return TerminalWriter.escapeLineFeeds(copy.node());
  }
}
