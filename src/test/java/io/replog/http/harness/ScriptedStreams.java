package io.replog.http.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.core.stream.Floor;
import io.replog.core.stream.Offset;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.StreamTable.Applied;
import io.replog.history.ReadExecutor;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** The streams of a {@link FakeNode} for tests of reads. The test writes them to the log itself. */
public final class ScriptedStreams implements StreamApi {
  public volatile long tableBytes;

  record Waiting(String name, long atLeast, Consumer<Lookup> onResult) {}

  public final List<String> renewed = new CopyOnWriteArrayList<>();
  public final AtomicInteger followed = new AtomicInteger();
  public final AtomicInteger decoded = new AtomicInteger();
  public final List<Waiting> waiting = new CopyOnWriteArrayList<>();

  /** If true, the node has applied nothing until the next lookup. */
  public volatile boolean isInReplay;

  /** If true, the node may store positions, as a skip does. */
  public volatile boolean storesPositions;

  private final List<Listener> listeners;
  private final StreamTable rows = new StreamTable(1);
  private final FakeNode node;
  private int ids;

  /** The applied sequence while the listeners get the changes of a frame; otherwise -1. */
  private volatile long appliedBeforeFrame = -1;

  public ScriptedStreams(FakeNode node) {
    this.node = node;
    // the server has subscribed at its start
    this.listeners =
        node.streams instanceof RecordedStreams first
            ? first.listeners
            : new CopyOnWriteArrayList<>();
    node.streams = this;
  }

  public void create(String name, String contentType) {
    create(name, StreamSettings.of(contentType));
  }

  public void create(String name, StreamSettings settings) {
    change(frame -> frame.create(StreamRow.of(name, ++ids, settings, null, 0)));
  }

  /** Returns the offset after the text. */
  public String append(String name, String text) {
    return append(name, text.getBytes(UTF_8));
  }

  public String append(String name, byte[] data) {
    String[] end = {null};
    node.run(
        () -> {
          StreamRow row = rows.get(name);
          apply(frame -> frame.append(row, StreamBody.of(data, row.isJson()), RowChange.NONE));
          end[0] = rows.get(name).end().toString();
        });
    return end[0];
  }

  public void close(String name) {
    change(frame -> frame.update(rows.get(name), new RowChange(true, null, null, 0, null)));
  }

  public void store(String name, String reader, String offset) {
    var position = new StreamRow.Reader(reader, Offset.parse(offset));
    change(frame -> frame.update(rows.get(name), new RowChange(false, null, null, 0, position)));
  }

  /** Tells the listeners that the node has discarded its table. */
  public void reset() {
    node.run(() -> listeners.forEach(Listener::reset));
  }

  public void cutAtEnd(String name) {
    change(
        frame -> {
          StreamRow row = rows.get(name);
          frame.update(row, RowChange.cutAt(new Floor(row.end().n(), row.tail().bytes()), 0));
        });
  }

  public void delete(String name) {
    change(frame -> frame.delete(name));
  }

  /** Appends and applies one frame. */
  public void change(Consumer<StreamFrame> entries) {
    node.run(() -> apply(entries));
  }

  private synchronized void apply(Consumer<StreamFrame> entries) {
    StreamFrame frame = new StreamFrame(appliedSequence() + 1);
    entries.accept(frame);
    appliedBeforeFrame = appliedSequence();
    var _ =
        node.outcome.apply(
            new AppendRequest(
                frame.payloads(), new WriteConcern.Copies(1), true, null, null, StreamEntry.KEY));
    for (Applied change : rows.apply(node.log().frameAt(appliedBeforeFrame + 1).orElseThrow())) {
      listeners.forEach(listener -> listener.changed(change));
    }
    appliedBeforeFrame = -1;
    answerLookups();
  }

  private void answerLookups() {
    for (Waiting lookup : List.copyOf(waiting)) {
      if (lookup.atLeast() <= appliedSequence() && waiting.remove(lookup)) {
        lookup.onResult().accept(new Lookup(rows.get(lookup.name()), appliedSequence()));
      }
    }
  }

  @Override
  public synchronized Cancellable lookUp(String name, long atLeast, Consumer<Lookup> onResult) {
    Waiting lookup = new Waiting(name, atLeast, onResult);
    isInReplay = false;
    waiting.add(lookup);
    answerLookups();
    return () -> waiting.remove(lookup);
  }

  @Override
  public Stats stats() {
    return new Stats(0, tableBytes, 0, 1 << 20, null, List.of());
  }

  @Override
  public Cancellable await(long atLeast, Runnable onApplied) {
    return lookUp("", atLeast, _ -> onApplied.run());
  }

  @Override
  public synchronized StreamRow row(String name) {
    decoded.incrementAndGet();
    return rows.get(name);
  }

  @Override
  public synchronized StreamTable.Snapshot snapshot() {
    return rows.snapshot();
  }

  @Override
  public long appliedSequence() {
    long before = appliedBeforeFrame;
    return isInReplay ? 0 : before >= 0 ? before : node.log().lastSequence();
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
    followed.incrementAndGet();
    return followed::decrementAndGet;
  }

  @Override
  public Cancellable writeAll(
      List<StreamRequest> writes,
      Consumer<List<StreamOutcome>> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    throw new AssertionError("a read has written " + writes);
  }

  @Override
  public Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers) {
    StreamRow row = rows.get(request.name());
    StreamRow.Reader stored =
        switch (request.action()) {
          case StreamRequest.StoreReader position when storesPositions ->
              new StreamRow.Reader(position.reader(), position.offset());
          case StreamRequest.StoreJob job ->
              new StreamRow.Reader(
                  job.reader(),
                  row.position(job.reader()),
                  job.change().apply(row.job(job.reader())));
          default -> throw new AssertionError("a read has written " + request);
        };
    apply(frame -> frame.update(row, new RowChange(false, null, null, 0, stored)));
    via.execute(() -> onResult.accept(new StreamOutcome.ReaderStored()));
    return () -> {};
  }
}
