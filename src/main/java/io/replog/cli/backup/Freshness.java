package io.replog.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.Failure;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;

/**
 * The entry that an export must reach to be current: the cluster had committed no later one when
 * the export began. The bound is a sequence, so it still holds if a failover or a load balancer
 * sends later requests to a node that lags.
 *
 * @param view of a node that has committed this entry
 */
record Freshness(long sequence, ClusterView view) {
  private static final Duration TO_CATCH_UP = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** Any prefix would do; this one keeps the list short. */
  private static final String NO_STREAMS = "__export/";

  private static final String ADVICE =
      "Repeat the command while a master leads. To export a lone survivor as it is, add"
          + " --allow-stale";

  /**
   * Lets a majority confirm the committed sequence, and waits until the node has it.
   *
   * @param view what the node has just told
   */
  static Freshness confirm(ReplogClient client, ClusterView view) throws ClientException {
    long sequence;
    try {
      sequence =
          view.role().equals("SECONDARY")
              ? askSecondary(client)
              : client.log().showEntries().startOfLast(1, "linearizable");
    } catch (ProblemException e) {
      if (e.problem().status() == 401 || e.problem().status() == 403) {
        throw e;
      }
      throw new CommandFailedException(
          "cannot confirm that %s is current: %s%n%s"
              .formatted(view.node(), Failure.text(e), ADVICE));
    }
    var freshness = new Freshness(sequence, view);
    long deadline = System.nanoTime() + TO_CATCH_UP.toNanos();
    while (committed(freshness.view) < sequence && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      freshness = new Freshness(sequence, client.cluster());
    }
    freshness.require(committed(freshness.view));
    return freshness;
  }

  /** Fails unless an export that ends with this entry is current. */
  void require(long last) {
    if (last < sequence) {
      throw new CommandFailedException(
          "the node is not current: it has committed entries up to %d, and the master up to %d%n%s"
              .formatted(last, sequence, ADVICE));
    }
  }

  /**
   * A secondary rejects linearizable reads, but relays requests to a master by its id. Behind a
   * load balancer, the secondary that names the master may follow a deposed one. So that master
   * must itself confirm with a majority that it leads, which it does before it lists its pools.
   */
  private static long askSecondary(ReplogClient client) throws ClientException {
    var _ = client.findStream(NO_STREAMS, _ -> true); // waits out a takeover
    ClusterView view = client.cluster();
    String master = view.active() == null ? null : view.active().node();
    if (master == null) {
      throw new CommandFailedException(
          "%s knows of no active master%n%s".formatted(view.node(), ADVICE));
    }
    String url = client.currentUrl().toString().replaceFirst("/+$", "");
    try (ReplogClient relay =
        client.at(URI.create(url + "/nodes/" + URLEncoder.encode(master, UTF_8)))) {
      ClusterView before = relay.cluster();
      var _ = relay.pools().list();
      ClusterView after = relay.cluster();
      // a standby would have forwarded the request for the pools
      if (!before.role().equals("MASTER")
          || !after.role().equals("MASTER")
          || !Objects.equals(before.epoch(), after.epoch())) {
        throw new CommandFailedException(
            "%s follows %s, which has lost its role%n%s".formatted(view.node(), master, ADVICE));
      }
      return committed(after);
    }
  }

  static long committed(ClusterView view) {
    return requireNonNullElse(view.committedSequence(), 0L);
  }
}
