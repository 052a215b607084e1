package io.replog.node.master;

import io.replog.core.Hash;
import io.replog.core.PrefixSearch;
import io.replog.node.api.MasterApi.VerifyReport;
import io.replog.node.api.MasterApi.VerifyReport.NodeReport;
import io.replog.node.local.NodeConfig;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares the log of every secondary with the master's at the committed sequence, for {@code GET
 * /cluster/verify} and regularly to find diverged secondaries. If the hashes differ, a binary
 * search finds the first difference. One comparison runs at a time. Requests that arrive during a
 * comparison share the next one, since the current one may show an older state.
 *
 * <p>On the node's thread only.
 */
final class LogComparison {
  /** The comparison with one node. The report is null until it is finished. */
  private static final class Comparison {
    private @Nullable PrefixSearch search;
    private @Nullable Hash hash;
    private @Nullable NodeReport report;
  }

  private final MasterContext context;
  private final Replicators replicators;
  private final List<Consumer<@Nullable VerifyReport>> waiting = new ArrayList<>();
  private final List<Consumer<@Nullable VerifyReport>> nextWaiting = new ArrayList<>();
  private final Map<PeerSession, Comparison> comparisons = new LinkedHashMap<>();

  /** The secondaries whose logs were reconciled when the current comparison began. */
  private List<SecondaryReplicator> reconciled = List.of();

  private long sequence;

  /** A search reads frames on the threads of two nodes, so each heartbeat allows only one. */
  private boolean hasSearched;

  /**
   * Heartbeats until a node without a response counts as unanswered. Heartbeats are counted instead
   * of time: while this process is suspended, it cannot receive responses, and the other nodes are
   * not to blame.
   */
  private long heartbeatsLeft;

  LogComparison(MasterContext context, Replicators replicators) {
    this.context = context;
    this.replicators = replicators;
  }

  /**
   * Starts a comparison and marks the secondaries whose logs differ as diverged. A diverged
   * secondary does not count for any quorum.
   */
  void markDivergedSecondaries() {
    request(this::markDiverged);
  }

  private void markDiverged(@Nullable VerifyReport report) {
    if (report == null) {
      return;
    }
    for (NodeReport node : report.nodes()) {
      Long difference = node.firstDifference();
      // a secondary without a hash was behind, and may have caught up since
      if (node.hash() != null && difference != null) {
        replicators.stream()
            .filter(reconciled::contains)
            .filter(replicator -> replicator.node().equals(node.node()) && replicator.isStreaming())
            .filter(replicator -> replicator.progress().stored() >= report.sequence())
            .forEach(
                replicator ->
                    replicator.markDiverged(
                        "its hashes differ from sequence " + difference + " on"));
      }
    }
  }

  void request(Consumer<@Nullable VerifyReport> onResult) {
    nextWaiting.add(onResult);
    beginNext();
  }

  private void beginNext() {
    if (hasSearched || !waiting.isEmpty() || nextWaiting.isEmpty()) {
      return;
    }
    waiting.addAll(nextWaiting);
    nextWaiting.clear();
    sequence = context.localLog().committedSequence();
    NodeConfig config = context.config();
    heartbeatsLeft = 1 + config.detection().unhealthy().dividedBy(config.detection().heartbeat());
    comparisons.clear();
    reconciled = replicators.stream().filter(SecondaryReplicator::isStreaming).toList();
    for (PeerSession session : context.secondaries().all()) {
      comparisons.put(session, new Comparison());
      if (session.hasReported()) {
        session.send(new HashRequest(sequence));
      } else {
        reportUnanswered(session);
      }
    }
    finishIfComplete();
  }

  void onResponse(PeerSession session, HashResponse answer) {
    Comparison node = comparisons.get(session);
    if (waiting.isEmpty() || node == null || node.report != null) {
      return;
    }
    Hash theirs = answer.hash();
    boolean equal = theirs != null && context.localLog().contains(answer.sequence(), theirs);
    if (answer.trimmed() || context.localLog().isHashTrimmed(answer.sequence())) {
      // The entry was trimmed during this comparison: the next one compares what is left.
      reportUnanswered(session);
      finishIfComplete();
      return;
    }
    PrefixSearch search = node.search;
    if (search == null && answer.sequence() == sequence) {
      node.hash = theirs;
      if (equal) {
        node.report = new NodeReport(session.node(), true, String.valueOf(theirs), null);
      } else {
        long low = Math.max(answer.firstSequence(), context.localLog().log().firstSequence()) - 1;
        advance(session, node, new PrefixSearch(Math.min(low, sequence - 1), sequence - 1));
      }
    } else if (search != null && answer.sequence() == search.probe()) {
      advance(session, node, search.after(answer.sequence(), equal));
    }
    finishIfComplete();
  }

  private void advance(PeerSession session, Comparison node, PrefixSearch search) {
    node.search = search;
    hasSearched = true;
    if (search.done()) {
      Hash hash = node.hash;
      node.report =
          new NodeReport(
              session.node(), false, hash == null ? null : hash.toString(), search.low() + 1);
    } else {
      session.send(new HashRequest(search.probe()));
    }
  }

  /**
   * Called at every heartbeat. Reports the nodes without a response as unanswered once their time
   * is over.
   */
  void tick() {
    if (!waiting.isEmpty() && --heartbeatsLeft <= 0) {
      comparisons.forEach(
          (session, node) -> {
            if (node.report == null) {
              reportUnanswered(session);
            }
          });
      finishIfComplete();
    }
    hasSearched = false;
    beginNext();
  }

  void failPending() {
    List<Consumer<@Nullable VerifyReport>> requests = new ArrayList<>(waiting);
    requests.addAll(nextWaiting);
    waiting.clear();
    nextWaiting.clear();
    requests.forEach(onResult -> onResult.accept(null));
  }

  private void reportUnanswered(PeerSession session) {
    Comparison node = comparisons.get(session);
    if (node != null) {
      node.report = new NodeReport(session.node(), null, null, null);
    }
  }

  private void finishIfComplete() {
    if (waiting.isEmpty() || comparisons.values().stream().anyMatch(node -> node.report == null)) {
      return;
    }
    List<NodeReport> nodes = new ArrayList<>();
    comparisons.values().forEach(node -> addReport(nodes, node));
    boolean equal = nodes.stream().allMatch(node -> Boolean.TRUE.equals(node.equal()));
    VerifyReport report = new VerifyReport(sequence, equal, List.copyOf(nodes));
    List<Consumer<@Nullable VerifyReport>> answers = List.copyOf(waiting);
    waiting.clear();
    answers.forEach(onResult -> onResult.accept(report));
    beginNext();
  }

  private static void addReport(List<NodeReport> nodes, Comparison node) {
    NodeReport report = node.report;
    if (report != null) {
      nodes.add(report);
    }
  }
}
