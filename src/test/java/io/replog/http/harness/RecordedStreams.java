package io.replog.http.harness;

import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.history.ReadExecutor;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/**
 * The empty table of a {@link FakeNode}. It keeps the writes, and gives each the outcome that the
 * test has chosen.
 */
public final class RecordedStreams implements StreamApi {
  final List<Listener> listeners = new CopyOnWriteArrayList<>();
  public volatile Hold hold;
  public final BlockingQueue<String> renewed = new LinkedBlockingQueue<>();
  public final List<StreamRequest> requests = new CopyOnWriteArrayList<>();
  public volatile CompletableFuture<StreamOutcome> outcome =
      CompletableFuture.completedFuture(new StreamOutcome.NotFound());

  /** The outcomes of shared writes by their streams, where they differ from {@link #outcome}. */
  public final Map<String, StreamOutcome> outcomes = new ConcurrentHashMap<>();

  public void answer(StreamOutcome next) {
    outcome = CompletableFuture.completedFuture(next);
  }

  @Override
  public Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    // a test that has the answer finds the request, and one that finds it may choose the next
    // outcome
    CompletableFuture<StreamOutcome> chosen = outcome;
    requests.add(request);
    var _ = chosen.thenAccept(onResult);
    onTaken.run();
    return () -> {};
  }

  @Override
  public Cancellable writeAll(
      List<StreamRequest> writes,
      Consumer<List<StreamOutcome>> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    CompletableFuture<StreamOutcome> chosen = outcome;
    requests.addAll(writes);
    var _ =
        chosen.thenAccept(
            one ->
                onResult.accept(
                    writes.stream()
                        .map(write -> outcomes.getOrDefault(write.name(), one))
                        .toList()));
    onTaken.run();
    return () -> {};
  }

  @Override
  public Cancellable lookUp(String name, long atLeast, Consumer<Lookup> onResult) {
    onResult.accept(new Lookup(null, atLeast));
    return () -> {};
  }

  @Override
  public Cancellable await(long atLeast, Runnable onApplied) {
    onApplied.run();
    return () -> {};
  }

  @Override
  public StreamRow row(String name) {
    return null;
  }

  @Override
  public StreamTable.Snapshot snapshot() {
    return new StreamTable(0).snapshot();
  }

  @Override
  public Stats stats() {
    return new Stats(0, 0, 0, 1 << 20, hold, List.of());
  }

  @Override
  public long appliedSequence() {
    return 0;
  }

  @Override
  public Cancellable onChange(Listener listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  @Override
  public void renew(String name) {
    renewed.add(name);
  }

  @Override
  public Cancellable followClosely() {
    return () -> {};
  }
}
