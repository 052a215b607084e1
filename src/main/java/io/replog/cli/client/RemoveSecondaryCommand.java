package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.BackfillStatus;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.CompactionStatus;
import io.replog.client.ReplogClient;
import io.replog.config.SettingType;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog remove-secondary}. */
@Command(
    name = "remove-secondary",
    description =
        "Takes a secondary out of the cluster. Ask the active master. If the masters were started"
            + " with a list of --secondaries, change the list of each master first; otherwise a"
            + " restarted master adds the secondary again. Exits with 0 once the secondary has"
            + " left.",
    footer = {
      "",
      "The removal needs a majority of the other nodes. While a new master still fetches"
          + " kept files, it also waits if too few of the other secondaries have them all. Each"
          + " running standby sees the removal, and then drops the secondary from its own list."
          + " Until the masters have restarted with the new list, 'replog status' names the"
          + " secondary in a line that begins with Dropped.",
      "",
      "If the command exits with 1 after --wait, the removal still goes on. But only the"
          + " active master remembers the request. So repeat the command if that master restarts,"
          + " or if another one takes over.",
      "",
      "On Kubernetes, scale the secondaries down instead. The master refuses the removal"
          + " with 409 while the StatefulSet wants that secondary."
    })
public final class RemoveSecondaryCommand extends ReplogCommand {
  private static final String GOES_ON =
      "The removal goes on. Repeat the command if the master restarts, or another takes over";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final SettingType<Duration> WAIT =
      SettingType.duration(Duration.ZERO, Duration.ofDays(30));

  @Parameters(paramLabel = "ID", description = "The node id of the secondary.")
  private String id = "";

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      description = "How long to wait until the secondary has left. Default: 1m.")
  private String patience = "1m";

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Override
  public Integer call() throws ClientException {
    long deadline = System.nanoTime() + WAIT.require("--wait", patience).toNanos();
    try (ReplogClient client = node.client()) {
      client.removeSecondary(id);
      for (String why = obstacle(client); why != null; why = obstacle(client)) {
        if (System.nanoTime() - deadline >= 0) {
          throw new CommandFailedException(
              "%s has not left yet: %s%n  %s"
                  .formatted(id, TerminalWriter.escapeLineFeeds(why), GOES_ON));
        }
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (ClientException e) {
      if (!e.isOutcomeUnknown()) {
        throw e;
      }
      throw new CommandFailedException(
          Failure.text(e)
              + "\n  The removal may go on nevertheless. 'replog status' then shows LEAVING");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailedException("interrupted\n  " + GOES_ON);
    }
    escapingOut().println(id + " leaves. It has no seat any more, so stop its process now.");
    return ExitCodes.DONE;
  }

  /** Returns why the secondary is still a member, or null. */
  private @Nullable String obstacle(ReplogClient client) {
    try {
      ClusterView view = client.cluster();
      String active = view.active() == null ? null : view.active().node();
      if (active == null) {
        return "no master leads";
      }
      if (!active.equals(view.node())) {
        view = client.clusterOf(active);
      }
      // a secondary that still runs may register again, and is then listed without a seat
      boolean isLeaving =
          view.nodes().stream()
              .anyMatch(other -> other.node().equals(id) && "LEAVING".equals(other.state()));
      if (!isLeaving && !view.seats().contains(id)) {
        return null;
      }
      CompactionStatus compaction = view.compaction();
      BackfillStatus backfill = compaction == null ? null : compaction.backfill();
      return compaction != null
              && compaction.missingFiles() > 0
              && (backfill == null || backfill.awaitedBy() != null)
          ? "the master first needs all kept files; 'replog status' says what it lacks"
          : "the change needs a majority of the nodes before it, and one of the nodes after it";
    } catch (ClientException e) {
      return "no master answers: " + e.getMessage();
    }
  }
}
