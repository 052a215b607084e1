package io.replog.cli.scenario;

import static java.util.Objects.requireNonNull;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.Credentials;
import io.replog.client.ReplogClient;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The running cluster that the user of {@code replog scenario} chose with {@code --url}. Requests
 * the list of its nodes only once, at the beginning.
 */
final class ExistingCluster implements ScenarioCluster {
  private final List<Member> members;
  private final @Nullable String active;
  private volatile boolean closed;

  private ExistingCluster(List<Member> members, @Nullable String active) {
    this.members = members;
    this.active = active;
  }

  /**
   * Requests the nodes of the cluster.
   *
   * @param urls URLs of all masters, or of any node if the cluster has only one master
   */
  static ExistingCluster at(List<URI> urls) throws ClientException {
    Map<String, Member> masters = new LinkedHashMap<>();
    Map<String, Member> secondaries = new LinkedHashMap<>();
    String leader = null;
    for (URI url : urls) {
      ClusterView view = view(url);
      if (!view.role().equals("SECONDARY")) {
        masters.put(view.node(), new Member(view.node(), url, true));
      }
      ClusterView.Active active = view.active();
      if (active != null && active.node() != null && active.url() != null) {
        leader = active.node();
        URI activeUrl = URI.create(active.url());
        requireTls(url, activeUrl);
        masters.putIfAbsent(active.node(), new Member(active.node(), activeUrl, true));
        ClusterView all = view.node().equals(active.node()) ? view : view(activeUrl);
        for (ClusterView.NodeView node : all.nodes()) {
          if (node.url() != null) {
            requireTls(url, URI.create(node.url()));
            requireProof(node, ConnectionOptions.credentialsFromEnvironment());
            secondaries.put(node.node(), new Member(node.node(), URI.create(node.url()), false));
          }
        }
      }
    }
    if (masters.isEmpty() || secondaries.isEmpty()) {
      throw new CommandFailedException(
          urls.getFirst() + " knows no active master with secondaries; see ./replog status");
    }
    return new ExistingCluster(
        java.util.stream.Stream.concat(masters.values().stream(), secondaries.values().stream())
            .toList(),
        leader);
  }

  /**
   * Exchanges the names of {@code master-0} and the active master in a script, because scripts
   * expect that {@code master-0} leads at the beginning.
   */
  String adapt(String script) {
    return active == null || !active.matches("master-[1-4]")
        ? script
        : Pattern.compile("master-0|" + active)
            .matcher(script)
            .replaceAll(name -> name.group().equals(active) ? "master-0" : active);
  }

  /** Rejects a node to which the scenario would send a token in plain text. */
  static void requireTls(URI given, URI other) {
    if ("https".equals(given.getScheme()) && !"https".equals(other.getScheme())) {
      throw new CommandFailedException(
          "%s uses TLS, but the node at %s does not: a scenario would send the token in plain text"
              .formatted(given, other));
    }
  }

  /** Rejects a secondary that may be an impostor, because an operator can register any URL. */
  static void requireProof(ClusterView.NodeView node, Credentials credentials) {
    if (!"HEALTHY".equals(node.status())
        && !credentials.equals(credentials.forUnproven(URI.create(requireNonNull(node.url()))))) {
      throw new CommandFailedException(
          "the master reaches no node at %s: a scenario would send the token to an unproven address"
              .formatted(node.url()));
    }
  }

  private static ClusterView view(URI url) throws ClientException {
    try (ReplogClient client =
        new ReplogClient(url, ConnectionOptions.credentialsFromEnvironment())) {
      return client.cluster();
    }
  }

  @Override
  public List<Member> members() {
    return members;
  }

  @Override
  public Optional<Processes> processes() {
    return Optional.empty();
  }

  /** Called when the user interrupts the scenario. */
  void end() {
    closed = true;
  }

  @Override
  public boolean isClosed() {
    return closed;
  }
}
