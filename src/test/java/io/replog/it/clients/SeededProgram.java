package io.replog.it.clients;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Lets a seed choose the steps of a {@link ClientProgram}, and compares each batch with a model of
 * the stream. A producer must fail, and store nothing, if the stream lacks one of its confirmed
 * values. Otherwise it must go on.
 */
final class SeededProgram {
  private static final int RESTORES = 2;
  private static final int STEPS_BETWEEN_RESTARTS = 14;
  private static final List<String> STEPS =
      List.of("send", "send", "send", "send", "append", "foreign", "forget", "cut", "remove");

  /**
   * A stream in the model.
   *
   * @param values also those that a cut has taken
   */
  private record Model(List<String> values, int cut, boolean hasTtl) {
    Model with(String value) {
      List<String> more = new ArrayList<>(values);
      more.add(value);
      return new Model(more, cut, hasTtl);
    }
  }

  private final ClientProgram program;
  private final boolean hasCreate;
  private final SplittableRandom random;
  private final Set<String> outcomes;
  private final List<String> history = new ArrayList<>();
  private final List<String> confirmed = new ArrayList<>();
  private @Nullable Model stream;
  private boolean hasProducer;
  private int sent;

  /** The stream may not know the client's last number, so a lost response leaves a doubt. */
  private boolean mayBeForgotten;

  private String lastLoss = "";

  /**
   * @param outcomes gets each kind of loss at which a producer has stopped
   */
  SeededProgram(ClientProgram program, boolean hasCreate, long seed, Set<String> outcomes) {
    this.program = program;
    this.hasCreate = hasCreate;
    this.random = new SplittableRandom(seed);
    this.outcomes = outcomes;
  }

  void run() throws IOException {
    for (int round = 0; round < RESTORES; round++) {
      takeSteps();
      Model backup = stream;
      take("backup");
      takeSteps();
      take("restore");
      lose("restore", backup);
    }
    takeSteps();
  }

  private void takeSteps() throws IOException {
    for (int count = 0; count < STEPS_BETWEEN_RESTARTS; count++) {
      String step = STEPS.get(random.nextInt(STEPS.size()));
      Model before = stream;
      if (step.equals("send") && (before != null || !confirmed.isEmpty())) {
        send();
      } else if (before == null) {
        // a restore must not bring back a stream that nobody keeps from expiring
        boolean hasTtl = history.stream().filter("restore"::equals).count() == RESTORES;
        take(hasTtl ? "create with ttl" : "create");
        stream = new Model(List.of(), 0, hasTtl);
      } else if (step.equals("remove")) {
        String how = before.hasTtl ? "expire" : "delete";
        take(how);
        lose(how, null);
      } else if (step.equals("forget")) {
        take(step);
        mayBeForgotten = true;
      } else if (step.equals("cut")) {
        take(step);
        stream = new Model(before.values, before.values.size(), before.hasTtl);
      } else {
        take(step);
        stream = before.with(step.equals("append") ? "own" : step);
      }
    }
  }

  private void send() throws IOException {
    if (!hasProducer) {
      take(hasCreate ? "producer with create" : "producer");
    }
    boolean losesResponse = random.nextInt(4) == 0;
    if (losesResponse) {
      take("lose response");
    }
    String value = "" + sent++;
    history.add("send " + value);
    Json error = program.take("send 1");
    boolean isInDoubt = losesResponse && mayBeForgotten;

    if (isLost()) {
      assertThat(error).as("the failure after %s", history).isNotNull();
      assertThat(requireNonNull(error).text("name"))
          .as("%s after %s", error, history)
          .matches("NotFoundError|GoneError" + (isInDoubt ? "|OutcomeUnknownError" : ""));
      outcomes.add(lastLoss);
    } else if (error == null) {
      stream = requireNonNull(stream).with(value);
      confirmed.add(value);

      mayBeForgotten = false;
    } else {
      assertThat(isInDoubt && error.text("name").equals("OutcomeUnknownError"))
          .as("%s after %s", error, history)
          .isTrue();
    }
    assertThat(program.values())
        .as("the stream after %s", history)
        .isEqualTo(stream == null ? null : stream.values.subList(stream.cut, stream.values.size()));
    hasProducer = error == null;
    if (!hasProducer) {
      confirmed.clear();
    }
  }

  private void lose(String how, @Nullable Model rest) {
    lastLoss = isLost() ? lastLoss : how;
    stream = rest;
    mayBeForgotten = true;
  }

  private boolean isLost() {
    return !confirmed.isEmpty() && (stream == null || !stream.values.containsAll(confirmed));
  }

  private void take(String step) throws IOException {
    history.add(step);
    assertThat(program.take(step)).as("the last step of %s", history).isNull();
  }
}
