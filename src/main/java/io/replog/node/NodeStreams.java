package io.replog.node;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.history.ReadExecutor;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import io.replog.node.local.DeferredCancellation;
import io.replog.node.local.StreamApplier;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The {@link StreamApi} of a {@link LocalNode}. It passes each call to the node's thread. */
record NodeStreams(LocalNode node) implements StreamApi {
  @Override
  public Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    return node.write(request, onResult, via, onTaken, readers);
  }

  @Override
  public Cancellable writeAll(
      List<StreamRequest> requests,
      Consumer<List<StreamOutcome>> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    return node.writeAll(requests, onResult, via, onTaken, readers);
  }

  @Override
  public Cancellable lookUp(String name, long atLeast, Consumer<Lookup> onResult) {
    return await(atLeast, () -> onResult.accept(new Lookup(row(name), appliedSequence())));
  }

  @Override
  public Cancellable await(long atLeast, Runnable onApplied) {
    DeferredCancellation handle = new DeferredCancellation();
    node.loop.execute(
        () -> {
          handle.attach(applier().await(atLeast, onApplied));
          node.onReaderWaits();
        });
    return handle;
  }

  @Override
  public @Nullable StreamRow row(String name) {
    return applier().row(name);
  }

  @Override
  public StreamTable.Snapshot snapshot() {
    return applier().snapshot();
  }

  @Override
  public Stats stats() {
    return applier().stats(node.config.streams().memoryBytes(), node.localLog.space().disks());
  }

  @Override
  public long memoryBytes() {
    return applier().memoryBytes();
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
  public void spare(Predicate<String> isLeased) {
    node.spare(isLeased);
  }

  @Override
  public boolean isBeingDeleted(StreamRow row) {
    return node.isBeingDeleted(row);
  }

  @Override
  public void onOffsetRead(StreamRow row, Offset offset) {
    node.onOffsetRead(row, offset);
  }

  @Override
  public void renew(String name) {
    node.renew(name);
  }

  @Override
  public Cancellable followClosely() {
    return await(Long.MAX_VALUE, () -> {});
  }

  private StreamApplier applier() {
    return node.localLog.streams();
  }
}
