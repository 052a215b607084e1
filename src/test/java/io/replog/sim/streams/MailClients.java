package io.replog.sim.streams;

import io.replog.core.Entry;
import io.replog.core.stream.Call;
import io.replog.core.stream.Commit;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.Violation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends mails, which are appends that create their streams, and repeats each while a worker deletes
 * these streams. It checks that the log has each mail once.
 */
final class MailClients {
  static final String PREFIX = TransferInvariants.PREFIX + "mail-";

  private static final int ATTEMPTS = 3;

  private final RandomGenerator random;
  private final LongSupplier millis;
  private final BiConsumer<StreamRequest, Consumer<StreamOutcome>> master;
  private final BiConsumer<Long, Runnable> later;
  private final Consumer<String> count;
  private final Set<String> stored = new HashSet<>();
  private int mails;

  /**
   * @param master sends a request, and passes its outcome on after {@link #onCommitted}
   * @param later runs a task within so many milliseconds
   */
  MailClients(
      RandomGenerator random,
      LongSupplier millis,
      BiConsumer<StreamRequest, Consumer<StreamOutcome>> master,
      BiConsumer<Long, Runnable> later,
      Consumer<String> count) {
    this.random = random;
    this.millis = millis;
    this.master = master;
    this.later = later;
    this.count = count;
  }

  void sendMail() {
    int mail = mails++;
    attempt(mail, PREFIX + mail, random.nextBoolean(), millis.getAsLong(), 1);
  }

  /** Takes the next committed entry. */
  void onCommitted(Entry entry) {
    StreamText text = ForgettingModel.concerns(entry) ? StreamText.of(entry) : null;
    if (text != null
        && text.is("append")
        && text.name().startsWith(PREFIX)
        && !stored.add(text.body())) {
      throw new Violation("T3", text + " was stored before");
    }
  }

  private void attempt(int mail, String name, boolean isCommit, long sinceMillis, int number) {
    @Nullable Long age = number == 1 ? null : millis.getAsLong() - sinceMillis;
    Call call = new Call("%032x".formatted(mail), age);
    var append = StreamRequests.creating(new Producer("mail" + mail, 0, 0), "mail" + mail, call);
    var write = new StreamRequest(name, append, null, null);
    master.accept(
        isCommit ? Commit.of(List.of(write)) : write,
        outcome -> {
          StreamOutcome result =
              outcome instanceof StreamOutcome.Committed done ? done.results().getFirst() : outcome;
          if (result instanceof StreamOutcome.Appended
              || result instanceof StreamOutcome.Repeated) {
            if (!stored.contains("mail" + mail)) {
              throw new Violation("T3", "the log lacks the acknowledged mail" + mail);
            }
            count.accept(
                result instanceof StreamOutcome.Repeated ? "mail of a deleted stream" : "mail");
            master.accept(new StreamRequest(name, new StreamRequest.Delete(), null, null), _ -> {});
          }
        });
    if (number < ATTEMPTS) {
      later.accept(3000L, () -> attempt(mail, name, isCommit, sinceMillis, number + 1));
    }
  }
}
