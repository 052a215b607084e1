package io.replog.cli.scenario;

import io.replog.client.ClusterView;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Values of a node's {@code GET /cluster} that the step {@code status} of a scenario can check. */
enum StatusFact {
  ROLE("role"),
  MODE("mode"),
  MODE_REASON("modeReason"),
  ACTIVE("active"),
  EPOCH("epoch"),
  AVAILABLE("available"),
  /** Number of healthy secondaries that vote, counted in the list of nodes. */
  VOTING("voting"),
  /** The first condition of the node itself, or {@code NONE}. */
  CONDITION("condition");

  final String word;

  StatusFact(String word) {
    this.word = word;
  }

  /** Returns the possible values; an empty list if any text is possible. */
  List<String> possible() {
    return switch (this) {
      case ROLE -> List.of("MASTER", "STANDBY", "SECONDARY");
      case MODE -> List.of("READ_WRITE", "READ_ONLY");
      case MODE_REASON ->
          List.of("NO_QUORUM", "NOT_ACTIVE", "DISK_FULL", "DISK_FAILED", "LOG_DAMAGED");
      case CONDITION ->
          List.of("NONE", "DISK_FULL", "DISK_FAILED", "DISK_STALLED", "DISK_SLOW", "SLOW");
      case ACTIVE, EPOCH, AVAILABLE, VOTING -> List.of();
    };
  }

  /** Returns the value as text, {@code -} if the response does not contain it. */
  String of(ClusterView view) {
    Object value = read(view);
    return value == null ? "-" : value.toString();
  }

  private @Nullable Object read(ClusterView view) {
    ClusterView.Active active = view.active();
    ClusterView.Quorum quorum = view.quorum();
    return switch (this) {
      case ROLE -> view.role();
      case MODE -> view.mode();
      case MODE_REASON -> view.modeReason();
      case ACTIVE -> active == null ? null : active.node();
      case EPOCH -> view.epoch();
      case AVAILABLE -> quorum == null ? null : quorum.available();
      case VOTING -> view.nodes().stream().filter(StatusFact::isHealthyVoter).count();
      case CONDITION ->
          view.conditions().stream()
              .filter(one -> one.node().equals(view.node()))
              .map(ClusterView.Condition::condition)
              .findFirst()
              .orElse("NONE");
    };
  }

  static Optional<StatusFact> named(String word) {
    return Arrays.stream(values()).filter(fact -> fact.word.equals(word)).findFirst();
  }

  static List<String> words() {
    return Arrays.stream(values()).map(fact -> fact.word).toList();
  }

  private static boolean isHealthyVoter(ClusterView.NodeView node) {
    return Boolean.TRUE.equals(node.voting()) && "HEALTHY".equals(node.status());
  }
}
