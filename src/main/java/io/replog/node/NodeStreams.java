package io.replog.node;

import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import io.replog.node.local.DeferredCancellation;
import io.replog.node.local.StreamApplier;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The {@link StreamApi} of a {@link LocalNode}. It passes each call to the node's thread. */
record NodeStreams(LocalNode node) implements StreamApi {
  @Override
  public Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      Executor readers) {
    return node.write(request, onResult, via, onTaken, readers);
  }

  @Override
  public Cancellable lookUp(String name, long atLeast, Consumer<Lookup> onResult) {
    Runnable answer = () -> onResult.accept(new Lookup(applier().row(name), appliedSequence()));
    return startWaiting(() -> applier().await(atLeast, answer));
  }

  @Override
  public Cancellable list(long atLeast, Consumer<Listing> onResult) {
    Runnable answer = () -> onResult.accept(new Listing(applier().snapshot(), appliedSequence()));
    return startWaiting(() -> applier().await(atLeast, answer));
  }

  @Override
  public Stats stats() {
    return applier().stats(node.config.streams().memoryBytes());
  }

  @Override
  public long appliedSequence() {
    return applier().appliedSequence();
  }

  @Override
  public Cancellable onChange(Listener listener) {
    return applier().subscribe(listener);
  }

  @Override
  public void renew(String name) {
    node.renew(name);
  }

  @Override
  public Cancellable followClosely() {
    return startWaiting(() -> applier().await(Long.MAX_VALUE, () -> {}));
  }

  private Cancellable startWaiting(Supplier<Cancellable> wait) {
    DeferredCancellation handle = new DeferredCancellation();
    node.loop.execute(
        () -> {
          handle.attach(wait.get());
          node.onReaderWaits();
        });
    return handle;
  }

  private StreamApplier applier() {
    return node.localLog.streams();
  }
}
