package io.replog.cli.scenario;

import io.replog.client.Append;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Describes steps and their expectations in the output of {@code replog scenario}. */
final class StepText {
  private StepText() {}

  static String of(Step step) {
    return switch (step) {
      case Step.Say say -> say.headline();
      case Step.ControlProcess process ->
          process.action().name().toLowerCase(java.util.Locale.ROOT)
              + " "
              + String.join(", ", process.nodes());
      case Step.InjectFault fault -> String.join(", ", fault.nodes()) + " " + of(fault.fault());
      case Step.Heal heal ->
          "heal " + (heal.nodes().isEmpty() ? "all" : String.join(", ", heal.nodes()));
      case Step.Wait wait -> "wait " + ScenarioReporter.seconds(wait.length());
      case Step.Post post -> "append " + body(post.append()) + " to " + post.to();
      case Step.Waits waits -> waits.name() + " is still waiting";
      case Step.Answered answered -> answered.name() + " is answered";
      case Step.ReadMessages lists -> "read " + String.join(", ", lists.nodes());
      case Step.Status status -> "status of " + status.node();
      case Step.Equal equal -> "equal logs";
      case Step.Logged logged -> "log of " + logged.node();
      case Step.Write write -> "a client writes " + write.name();
      case Step.Written written -> "acknowledged messages of " + written.name();
    };
  }

  static String of(Step.Fault fault) {
    return switch (fault) {
      case Step.Delay delay ->
          "takes " + ScenarioReporter.seconds(delay.length()) + " to store a message";
      case Step.Errors errors ->
          "fails for %s of the requests, %s"
              .formatted(
                  errors.share() == 1 ? "all" : errors.share(),
                  errors.after() ? "after storing the entries" : "before storing the entries");
      case Step.Drop drop -> "drops messages with probability " + drop.share();
      case Step.DiskFull() -> "has a full disk";
      case Step.FsyncDelay delay ->
          "takes " + ScenarioReporter.seconds(delay.length()) + " for each fsync";
      case Step.Partition partition ->
          "is partitioned from "
              + (partition.from().isEmpty()
                  ? "all other nodes"
                  : String.join(", ", partition.from()));
    };
  }

  /** Describes the request of an append: the JSON body and the idempotency key. */
  static String body(Append append) {
    return append.json() + (append.key() == null ? "" : " key " + append.key());
  }

  static String of(ExpectedResponse expected) {
    List<String> words = new ArrayList<>();
    words.add(
        "status "
            + expected.statuses().stream()
                .map(status -> status == AppendResult.NONE ? "none" : status.toString())
                .collect(Collectors.joining(" or ")));
    if (expected.problem() != null) {
      words.add("problem " + expected.problem());
    }
    if (expected.sequence() != null) {
      words.add("sequence " + expected.sequence());
    }
    if (expected.replayed() != null) {
      words.add(expected.replayed() ? "replayed" : "not replayed");
    }
    if (expected.copies() != null) {
      words.add(expected.copies() + " copies");
    }
    if (!expected.on().isEmpty()) {
      words.add("on " + String.join(", ", expected.on()));
    }
    if (expected.atLeast() != null) {
      words.add("after at least " + ScenarioReporter.seconds(expected.atLeast()));
    }
    words.add("within " + ScenarioReporter.seconds(expected.within()));
    return String.join(", ", words);
  }

  static String of(Step.ExpectedMessages expected) {
    List<String> words = new ArrayList<>();
    if (expected.messages() != null) {
      words.add(expected.messages().toString());
    }
    if (expected.beginningOf() != null) {
      words.add("a beginning of " + expected.beginningOf());
    }
    if (!expected.contains().isEmpty()) {
      words.add("with " + expected.contains());
    }
    if (!expected.without().isEmpty()) {
      words.add("without " + expected.without());
    }
    return words.isEmpty() ? "a list" : String.join(", ", words);
  }

  static String facts(Map<String, String> facts) {
    return facts.entrySet().stream()
        .map(
            fact ->
                fact.getKey().equals(StatusFact.VOTING.word)
                    ? fact.getValue() + " healthy secondaries"
                    : fact.getKey() + " " + fact.getValue())
        .collect(Collectors.joining(", "));
  }
}
