package io.replog.node.master;

import io.replog.core.Refusal;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.history.ReadExecutor;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.DeferredCancellation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the writes of one request to the master, each as if it had come alone, and collects their
 * outcomes. They take one place in the {@link RequestQueue}. A write waits for an earlier one to
 * its stream that {@link StreamRequest#mayBeOvertaken}, so the writes to one stream keep their
 * order.
 *
 * <p>One thread at a time uses it: the caller's until the queue has the request, and then the
 * node's.
 */
public final class SharedWrites {
  private record Write(int index, StreamRequest request, DeferredCancellation handle) {}

  private final RequestQueue queue;
  private final Supplier<Phase> phase;
  private final ReadExecutor readers;
  private final Consumer<List<StreamOutcome>> onResult;
  private final List<DeferredCancellation> handles = new ArrayList<>();
  private final @Nullable StreamOutcome[] outcomes;
  private final ArrayDeque<Write> unsent = new ArrayDeque<>();

  /** The streams of the unanswered writes that later ones could overtake. */
  private final Set<String> blocked = new HashSet<>();

  private int unanswered;

  /**
   * @param requests at least one
   */
  public SharedWrites(
      RequestQueue queue,
      Supplier<Phase> phase,
      List<StreamRequest> requests,
      ReadExecutor readers,
      Consumer<List<StreamOutcome>> onResult) {
    this.queue = queue;
    this.phase = phase;
    this.readers = readers;
    this.onResult = onResult;
    this.outcomes = new @Nullable StreamOutcome[requests.size()];
    this.unanswered = requests.size();
    for (StreamRequest request : requests) {
      handles.add(new DeferredCancellation());
      unsent.add(new Write(unsent.size(), request, handles.getLast()));
    }
  }

  /** Queues the writes, like {@link RequestQueue#enqueue}. */
  public Cancellable start(Executor via, Runnable onTaken) {
    var _ = queue.enqueue(_ -> sendAll(), this::refuseUnsent, via, onTaken);
    return () -> handles.forEach(DeferredCancellation::close);
  }

  /** A write stays among the unsent ones until the master has it, in case the disk fails. */
  private Cancellable sendAll() {
    Set<String> passed = new HashSet<>(blocked);
    for (int left = unsent.size(); left > 0; left--) {
      Write write = unsent.getFirst();
      String name = write.request().name();
      if (passed.contains(name)) {
        unsent.add(write);
      } else {
        int index = write.index(); // the callback must not keep the body in memory
        boolean blocks = write.request().mayBeOvertaken();
        if (blocks) {
          passed.add(name);
          blocked.add(name);
        }
        Consumer<StreamOutcome> onOutcome = outcome -> finish(index, outcome, blocks ? name : null);
        write.handle().attach(phase.get().write(write.request(), onOutcome, readers));
      }
      unsent.removeFirst();
    }
    return () -> {};
  }

  private void refuseUnsent(Refusal why) {
    while (!unsent.isEmpty()) {
      record(unsent.removeFirst().index(), StreamOutcome.refused(why));
    }
  }

  private void finish(int index, StreamOutcome outcome, @Nullable String unblocked) {
    record(index, outcome);
    if (unblocked != null) {
      blocked.remove(unblocked);
      if (hasWriteAfter(index, unblocked)) {
        queue.resume(this::sendAll, this::refuseUnsent);
      }
    }
  }

  private boolean hasWriteAfter(int index, String name) {
    return unsent.stream()
        .anyMatch(write -> write.index() > index && write.request().name().equals(name));
  }

  private void record(int index, StreamOutcome outcome) {
    if (outcomes[index] == null) {
      outcomes[index] = outcome;
      if (--unanswered == 0) {
        onResult.accept(Arrays.stream(outcomes).map(Objects::requireNonNull).toList());
      }
    }
  }
}
