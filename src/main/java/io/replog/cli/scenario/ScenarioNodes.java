package io.replog.cli.scenario;

import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.Credentials;
import io.replog.client.Faults;
import io.replog.client.Limits;
import io.replog.client.LogRecord;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Gives {@link ScenarioRunner} and {@link ScenarioAssertions} access to the nodes: finds nodes by
 * their names in the script, keeps HTTP clients for each, and injects and removes faults.
 */
final class ScenarioNodes implements AutoCloseable {
  /** Short timeouts for queries, so that a node that hangs does not block the scenario. */
  private static final Limits QUERY_LIMITS =
      new Limits(Duration.ofSeconds(2), Duration.ofSeconds(3), Duration.ofSeconds(3), 1);

  /** Timeouts for appends, without retries. The script limits the time for the write concern. */
  private static final Limits APPEND_LIMITS =
      new Limits(Duration.ofSeconds(2), Duration.ofSeconds(3), Duration.ofSeconds(10), 1);

  private final ScenarioCluster cluster;
  private final Credentials credentials;
  private final Map<URI, ReplogClient> queryClients = new LinkedHashMap<>();
  private final Map<URI, ReplogClient> appendClients = new LinkedHashMap<>();

  /** Injected faults by node id. */
  private final Map<String, Faults> broken = new LinkedHashMap<>();

  ScenarioNodes(ScenarioCluster cluster, Credentials credentials) {
    this.cluster = cluster;
    this.credentials = credentials;
  }

  List<ScenarioCluster.Member> members() throws ClientException {
    return cluster.members();
  }

  List<ScenarioCluster.Member> masters() throws ClientException {
    return members().stream().filter(ScenarioCluster.Member::isMaster).toList();
  }

  /**
   * Returns the node with this name in the script ({@code master}, {@code sub1} or a node id).
   * Returns null if it does not exist, or if no master is active.
   */
  ScenarioCluster.@Nullable Member find(String name) throws ClientException {
    if (name.equals("master")) {
      return active();
    }
    List<ScenarioCluster.Member> members = members();
    if (name.matches("sub[1-9]")) {
      int place = name.charAt(3) - '1';
      List<ScenarioCluster.Member> secondaries =
          members.stream().filter(m -> !m.isMaster()).toList();
      return place < secondaries.size() ? secondaries.get(place) : null;
    }
    return members.stream().filter(member -> member.id().equals(name)).findFirst().orElse(null);
  }

  /** Like {@link #find}, but fails if there is no such node. */
  ScenarioCluster.Member get(String name) throws ClientException, StepFailedException {
    ScenarioCluster.Member member = find(name);
    if (member == null) {
      throw new StepFailedException(
          name.equals("master") ? "an active master" : "a node " + name, "not found");
    }
    return member;
  }

  /** Returns the node with role MASTER and the highest epoch, null if there is none. */
  private ScenarioCluster.@Nullable Member active() throws ClientException {
    ScenarioCluster.Member active = null;
    long highest = -1;
    for (ScenarioCluster.Member master : masters()) {
      ClusterView view;
      try {
        view = queryClient(master).cluster();
      } catch (ClientException e) {
        continue; // a master that does not respond cannot be active
      }
      Long epoch = view.epoch();
      if (view.role().equals("MASTER") && epoch != null && epoch > highest) {
        active = master;
        highest = epoch;
      }
    }
    return active;
  }

  /** Returns the client for requests that the node answers immediately. */
  synchronized ReplogClient queryClient(ScenarioCluster.Member member) {
    return queryClients.computeIfAbsent(
        member.url(), url -> new ReplogClient(url, QUERY_LIMITS, credentials));
  }

  /** Returns the client for appends. It does not retry. */
  synchronized ReplogClient appendClient(ScenarioCluster.Member member) {
    return appendClients.computeIfAbsent(
        member.url(), url -> new ReplogClient(url, APPEND_LIMITS, credentials));
  }

  /** Returns all messages on a node after the given sequence. */
  List<String> messages(ScenarioCluster.Member member, long above, @Nullable String concern)
      throws ClientException {
    List<String> messages = new ArrayList<>();
    queryClient(member)
        .read(
            new Read(above + 1, null, concern == null ? "local" : concern),
            (LogRecord entry) -> messages.add(entry.message()));
    return messages;
  }

  /** Injects a fault. Earlier faults of other kinds stay active on the node. */
  void injectFault(ScenarioCluster.Member member, Step.Fault fault)
      throws ClientException, StepFailedException {
    Faults before = broken.getOrDefault(member.id(), Faults.INITIAL);
    Faults after =
        switch (fault) {
          case Step.Delay delay -> before.withDelay(delay.length());
          case Step.Errors errors -> before.withErrors(errors.share(), errors.after());
          case Step.Drop drop -> before.withDrop(drop.share());
          case Step.DiskFull() -> before.withDiskFull(true);
          case Step.FsyncDelay delay -> before.withFsyncDelay(delay.length());
          case Step.Partition partition -> before.withPartitionedFrom(cutFrom(member, partition));
        };
    broken.put(member.id(), after); // before the request, because its response may be lost
    queryClient(member).setFaults(after);
  }

  private Set<String> cutFrom(ScenarioCluster.Member member, Step.Partition partition)
      throws ClientException, StepFailedException {
    Set<String> cut = new TreeSet<>();
    if (partition.from().isEmpty()) {
      members().stream().map(ScenarioCluster.Member::id).forEach(cut::add);
    }
    for (String name : partition.from()) {
      cut.add(get(name).id());
    }
    cut.remove(member.id());
    return cut;
  }

  /** Removes all faults of a node, if the scenario has injected any. */
  void heal(ScenarioCluster.Member member) throws ClientException {
    if (broken.containsKey(member.id())) {
      queryClient(member).clearFaults();
      forgetFaults(member.id());
    }
  }

  /** Called when a node's process was replaced; the new process has no faults. */
  void forgetFaults(String id) {
    broken.remove(id);
  }

  /**
   * Removes the faults of all nodes. Returns the ids of the nodes that did not respond and may
   * still have faults.
   */
  List<String> healAll() {
    List<String> unhealed = new ArrayList<>();
    for (String id : List.copyOf(broken.keySet())) {
      try {
        ScenarioCluster.Member member = find(id);
        if (member != null) {
          heal(member);
        }
      } catch (ClientException e) {
        unhealed.add(id);
      }
    }
    return unhealed;
  }

  @Override
  public synchronized void close() {
    queryClients.values().forEach(ReplogClient::close);
    appendClients.values().forEach(ReplogClient::close);
  }
}
