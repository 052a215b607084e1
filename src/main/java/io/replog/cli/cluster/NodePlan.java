package io.replog.cli.cluster;

import io.replog.cli.access.KeyFiles;
import io.replog.config.ClusterSettings;
import io.replog.config.CompactionMode;
import io.replog.config.HostNames;
import io.replog.config.NodeKind;
import io.replog.config.PortProbe;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Command line, port and log file of one node of a local cluster. {@link NodeProcess} starts the
 * node from this plan.
 *
 * @param log file that receives the output of the process
 * @param arguments arguments of {@code replog}, beginning with {@code master} or {@code secondary}
 */
public record NodePlan(
    String id, NodeKind kind, int port, URI url, Path log, List<String> arguments) {

  /**
   * Returns the plans for all nodes of a cluster. The masters get the first ports, the secondaries
   * the following ones.
   */
  public static List<NodePlan> of(ClusterSettings settings, Path data) {
    List<String> secondaries = new ArrayList<>();
    for (int i = 0; i < settings.secondaries(); i++) {
      secondaries.add(url(settings, settings.port() + settings.masters() + i).toString());
    }
    List<String> declared =
        secondaries.isEmpty() ? List.of() : List.of("--secondaries", String.join(",", secondaries));
    List<NodePlan> nodes = new ArrayList<>();
    for (int i = 0; i < settings.masters(); i++) {
      nodes.add(node(settings, data, NodeKind.MASTER, i, settings.port() + i, declared));
    }
    // A secondary with a damaged log asks the master for the entries, before the master can contact
    // it.
    String master = url(settings, settings.port()).toString();
    for (int i = 0; i < settings.secondaries(); i++) {
      List<String> further = new ArrayList<>(List.of("--master", master));
      Duration delay = settings.delays().get(i);
      if (!delay.isZero()) {
        further.addAll(List.of("--delay", Long.toString(delay.toMillis())));
      }
      int port = settings.port() + settings.masters() + i;
      nodes.add(node(settings, data, NodeKind.SECONDARY, i, port, further));
    }
    return List.copyOf(nodes);
  }

  /** Returns this plan with the node's signing key. */
  NodePlan withKeys(KeyFiles keys) {
    List<String> all = new ArrayList<>(arguments);
    all.addAll(List.of("--evidence-ring", keys.publicKeyDirectory().toString()));
    all.addAll(List.of("--evidence-key", keys.privateKey(id).toString()));
    return new NodePlan(id, kind, port, url, log, List.copyOf(all));
  }

  private static NodePlan node(
      ClusterSettings settings,
      Path data,
      NodeKind kind,
      int number,
      int port,
      List<String> further) {
    String id = kind.command() + "-" + number;
    List<String> arguments = new ArrayList<>(List.of(kind.command()));
    arguments.addAll(List.of("--port", Integer.toString(port)));
    arguments.addAll(List.of("--data", data.resolve(id).toString()));
    arguments.addAll(List.of("--id", id));
    if (!settings.host().equals("127.0.0.1")) {
      arguments.addAll(List.of("--host", settings.host()));
    }
    if (kind == NodeKind.MASTER && settings.compaction() != CompactionMode.WITH_STREAMS) {
      arguments.add(
          settings.compaction() == CompactionMode.OFF ? "--compaction=false" : "--compaction");
    }
    arguments.addAll(further);
    return new NodePlan(
        id, kind, port, url(settings, port), data.resolve(id + ".log"), List.copyOf(arguments));
  }

  /** Returns the URL of the node on this machine. */
  private static URI url(ClusterSettings settings, int port) {
    String host = settings.host();
    boolean isIpv6 = host.contains(":");
    if (HostNames.isWildcard(host)) {
      host = isIpv6 ? "::1" : "127.0.0.1";
    }
    return URI.create(settings.scheme() + "://" + (isIpv6 ? "[" + host + "]" : host) + ":" + port);
  }

  /** Returns why a node could not listen on this port; empty if it can. Port 0 checks the host. */
  public static Optional<String> listenError(String host, int port) {
    try {
      PortProbe.check(host, port);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
