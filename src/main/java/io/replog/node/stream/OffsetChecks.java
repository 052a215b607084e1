package io.replog.node.stream;

import io.replog.core.Refusal;
import io.replog.core.stream.Offset;
import io.replog.core.stream.OffsetCheck;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.history.Reach;
import io.replog.history.ReadExecutor;
import io.replog.history.WholeLog;
import io.replog.node.local.NodeLoop;
import io.replog.node.stream.OffsetReader.Result;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of the {@link OffsetReader}s of {@link StreamWrites}. A request without a body
 * can make the master copy an append of 8 MiB several times, so each {@link Reach} has few places.
 * The limit of waiting appends bounds the queues. On the node's thread only.
 */
final class OffsetChecks {
  /** As many as there may be leases. Beyond them, a position is checked in the log. */
  private static final int MAX_KNOWN = 10_000;

  private record Known(String name, int streamId, Offset offset) {}

  private final LinkedHashSet<Known> known = new LinkedHashSet<>();
  private final WholeLog log;
  private final NodeLoop loop;
  private final Map<Reach, Queue> queues = new EnumMap<>(Reach.class);

  OffsetChecks(WholeLog log, NodeLoop loop) {
    this.log = log;
    this.loop = loop;
  }

  /** The checks of one reach, in order of arrival. */
  private static final class Queue {
    private final Reach reach;
    private final LinkedHashSet<Check> waiting = new LinkedHashSet<>();
    private int running;

    Queue(Reach reach) {
      this.reach = reach;
    }

    void startNext() {
      while (running < places() && !waiting.isEmpty()) {
        running++;
        waiting.removeFirst().read(this);
      }
    }

    /** Returns how many checks may have their data in memory at a time. */
    private int places() {
      return switch (reach) {
        case SHORT, OLD -> 16;
        case ARCHIVE -> 2;
        case LONG, LONG_OLD, LONG_ARCHIVE -> 1;
      };
    }

    void release() {
      running--;
      startNext();
    }
  }

  /** Receives a check, and runs {@code onDone} once nothing needs its data any more. */
  interface Listener {
    void onChecked(OffsetCheck check, Runnable onDone);
  }

  /** The check of one request. */
  final class Check {
    private final OffsetReader reader;
    private final boolean isFork;
    private final Listener listener;
    private final Consumer<Refusal> onFailure;
    private @Nullable Queue queue;
    private boolean isCancelled;

    private Check(OffsetReader reader, Listener listener, Consumer<Refusal> onFailure) {
      this.reader = reader;
      this.isFork = reader.action() instanceof StreamRequest.Create;
      this.listener = listener;
      this.onFailure = onFailure;
    }

    /** Call it once the entries of the source are committed. */
    void start() {
      enter(reader.firstReach());
    }

    /** A read that has begun keeps its place until it ends. */
    void cancel() {
      isCancelled = true;
      if (queue != null) {
        queue.waiting.remove(this);
      }
    }

    private void enter(Reach reach) {
      if (!isCancelled) {
        queue = queues.computeIfAbsent(reach, Queue::new);
        queue.waiting.add(this);
        queue.startNext();
      }
    }

    private void read(Queue place) {
      reader.start(place.reach, result -> loop.execute(() -> onRead(result, place)));
    }

    /** A long fork keeps its place until its commit, so forks cannot outrun the replication. */
    private void onRead(Result result, Queue place) {
      boolean keepsPlace = result instanceof Result.Checked && isFork && place.reach.isLong();
      switch (result) {
        case Result.Checked(OffsetCheck check) ->
            listener.onChecked(check, keepsPlace ? place::release : () -> {});
        case Result.Failed(String why) -> onFailure.accept(new Refusal.NotActive(why));
        case Result.Needs(Reach reach) -> enter(reach);
      }
      if (!keepsPlace) {
        place.release();
      }
    }
  }

  /** Notes that a stream has an offset. Its end needs no check anyway. */
  void remember(StreamRow row, Offset offset) {
    if (!offset.equals(row.end())) {
      known.addLast(new Known(row.name(), row.id(), offset));
      if (known.size() > MAX_KNOWN) {
        known.removeFirst();
      }
    }
  }

  /** Returns whether a request stores a position at a remembered offset, and forgets that. */
  boolean takeKnown(StreamRow row, StreamRequest request) {
    return request.action() instanceof StreamRequest.StoreReader(_, Offset offset, _)
        && offset != null
        && known.remove(new Known(row.name(), row.id(), offset));
  }

  Check prepare(
      StreamRow source,
      StreamRequest.Action action,
      ReadExecutor readers,
      Listener listener,
      Consumer<Refusal> onFailure) {
    return new Check(
        new OffsetReader(log, source.forReads(), action, readers), listener, onFailure);
  }
}
