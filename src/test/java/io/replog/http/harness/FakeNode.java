package io.replog.http.harness;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveNote;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Copy;
import io.replog.core.AppendRequest;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.evidence.Equivocation;
import io.replog.history.HistoryStart;
import io.replog.history.WholeLog;
import io.replog.node.api.ClusterView;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.Faults;
import io.replog.node.api.MasterApi;
import io.replog.node.api.Node;
import io.replog.node.api.NodeStats;
import io.replog.node.api.StreamApi;
import io.replog.node.local.NodeThread;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.RollbackFile;
import io.replog.storage.log.SegmentedLog;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A node whose results the test controls, with a real log in a directory. Like a real node, it runs
 * callbacks on its own thread.
 */
public final class FakeNode implements Node, AutoCloseable {
  public static final UUID CLUSTER = UUID.fromString("6f1c5a3e-0000-4000-8000-000000000001");

  private final DataDirectory directory;
  private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1);
  private final Thread worker = CompletableFuture.supplyAsync(Thread::currentThread, thread).join();
  private volatile Throwable fatal;
  final NodeThread loop = new NodeThread(thread, System::nanoTime, broken -> fatal = broken);
  private final HashChain chain = new HashChain();
  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();
  private final List<Runnable> advance = new CopyOnWriteArrayList<>();
  private final List<Runnable> clusterChange = new CopyOnWriteArrayList<>();
  private final List<String> manualEntries = new CopyOnWriteArrayList<>();
  private final Map<Field, Object> defaults = new HashMap<>();
  private int defaultListeners;
  private Hash hash;
  private long epoch = 1;
  private volatile long committed;

  public final CountedReads reads = new CountedReads();
  public final List<AppendRequest> appends = new CopyOnWriteArrayList<>();
  public volatile Refusal.@Nullable Overloaded overloaded;
  public volatile Function<AppendRequest, AppendOutcome> outcome = this::append;
  public volatile StreamApi streams = new RecordedStreams();
  public volatile boolean answers = true;
  public volatile boolean ready = true;
  public volatile boolean alive = true;

  /** Linearizable reads wait for this. */
  public volatile CompletableFuture<?> confirmation = CompletableFuture.completedFuture(true);

  public volatile ReadPermit permit = new ReadPermit.Granted(0);
  public volatile RegistrationResult registration = new RegistrationResult.Added();
  public volatile RegistrationResult deregistration = new RegistrationResult.Leaving();
  public volatile Duration receiptPatience = Duration.ZERO;
  public volatile ReceiptResult receipting = new MasterApi.NotMaster(null);
  public volatile List<Equivocation> evidence;
  public volatile TrimResult trimming = new TrimResult.Done(1, null, null);
  public volatile VerifyReport report;
  private volatile Archive archive;
  public volatile CompactionApi.Status compaction;
  public volatile GiveUpResult giveUpResult = GiveUpResult.Plain.NOT_MASTER;
  public volatile Usage storage = new Usage(0, 0, 0, null, 0, null, List.of());
  private final ArchiveNote archiveNote = new ArchiveNote(new SimDisk("note"));
  public volatile EntryTimeline trace;
  public volatile boolean acceptsManualEntries;
  public volatile ClusterView view = view(NodeRole.MASTER, List.of());
  public volatile NodeStats numbers = new NodeStats(0, 0, Map.of(), 0, 0, 0, 0, 0);
  public volatile Faults faults = Faults.NONE;
  public volatile Faults initialFaults = Faults.NONE;

  public FakeNode(Path root) {
    directory =
        DataDirectory.open(
            reads.over(new FileDisk(root)), "master-0", UUID::randomUUID, LogOptions.DEFAULT);
    hash = HashChain.origin(CLUSTER);
    directory.log().setOrigin(hash);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    loop.start();
  }

  /** Runs a task on the node's thread, and waits for it. */
  public void run(Runnable task) {
    CompletableFuture.runAsync(task, Thread.currentThread().equals(worker) ? Runnable::run : thread)
        .join();
  }

  public static ClusterView view(NodeRole role, List<ClusterView.Secondary> nodes) {
    boolean master = role == NodeRole.MASTER;
    return view(
        role,
        master ? null : ClusterView.ReadOnlyReason.NOT_ACTIVE,
        new ClusterView.Active("master-0", "http://127.0.0.1:8080"),
        master ? new ClusterView.Quorum(3, 2, 3) : null,
        Membership.FOUNDING,
        nodes);
  }

  public static ClusterView view(
      NodeRole role,
      ClusterView.@Nullable ReadOnlyReason reason,
      ClusterView.Active active,
      ClusterView.@Nullable Quorum quorum,
      Membership membership,
      List<ClusterView.Secondary> nodes) {
    return new ClusterView(
        role == NodeRole.SECONDARY ? null : CLUSTER,
        "master-0",
        role,
        reason,
        null,
        3,
        7,
        42,
        41,
        active,
        quorum,
        membership,
        nodes,
        new ClusterView.Deduplication(1000, 4096, 60_000),
        List.of(),
        null,
        null,
        List.of());
  }

  /** Appends and commits messages as one batch. */
  public synchronized Appended append(String... messages) {
    List<byte[]> payloads = new ArrayList<>();
    for (String message : messages) {
      payloads.add(message.getBytes(java.nio.charset.StandardCharsets.UTF_8));
    }
    return append(
        new AppendRequest(
            payloads, new io.replog.core.WriteConcern.Copies(1), true, null, null, null));
  }

  /** Appends and commits one message with an idempotency key. */
  public void appendWithKey(String message, String key) {
    append(
        new AppendRequest(
            List.of(message.getBytes(java.nio.charset.StandardCharsets.UTF_8)),
            new io.replog.core.WriteConcern.Copies(1),
            true,
            null,
            null,
            key));
  }

  /** Appends and commits one frame of stream entries. */
  public void appendToStream(String... entries) {
    append(
        new AppendRequest(
            java.util.stream.Stream.of(entries)
                .map(text -> text.getBytes(java.nio.charset.StandardCharsets.UTF_8))
                .toList(),
            new io.replog.core.WriteConcern.Copies(1),
            true,
            null,
            null,
            ""));
  }

  /** Appends a message without committing it. */
  public synchronized void appendUncommitted(String message) {
    long before = committed;
    append(message);
    committed = before;
    advanced();
  }

  public synchronized Appended append(AppendRequest request) {
    long first = log().lastSequence() + 1;
    var frame =
        FrameCodec.encode(
            chain, hash, first, epoch, 1000 + first, request.key(), request.payloads());
    log().append(frame);
    hash = frame.last().hash();
    committed = log().lastSequence();
    advanced();
    return new Appended(
        first,
        log().lastSequence(),
        epoch,
        request.concern(),
        request.journal(),
        true,
        true,
        false,
        List.of(new Copy("master-0", true, true, 0.4), new Copy("secondary-0", true, false, -1)));
  }

  /** Restarts the log after a sequence, as if the entries before had been trimmed. */
  public synchronized void beginAfter(long sequence, Hash hashBefore) {
    log().restartAt(new LogStart(sequence + 1, hashBefore, 1, 1));
    hash = hashBefore;
    committed = sequence;
    advanced();
  }

  /** Truncates the log, as a secondary does when another master takes over. */
  public synchronized void cutAfter(long sequence) {
    RollbackFile.write(directory.log(), sequence + 1, System.currentTimeMillis());
    log().truncateAfter(sequence);
    hash = log().lastHash();
    committed = Math.min(committed, sequence);
    epoch++;
    advanced();
  }

  /** Resets the log to its empty state. The same messages get the same hashes again. */
  public synchronized void forgetAll() {
    log().truncateAfter(0);
    hash = log().lastHash();
    committed = 0;
    advanced();
  }

  /** Remembers the state to which {@link #reset} returns: that of every volatile field. */
  void rememberDefaults() {
    defaultListeners = listeners();
    for (Field field : FakeNode.class.getDeclaredFields()) {
      if (Modifier.isVolatile(field.getModifiers())) {
        try {
          defaults.put(field, field.get(this));
        } catch (IllegalAccessException e) {
          throw new LinkageError(field.getName(), e);
        }
      }
    }
  }

  /** Empties the log, and restores the results. Returns false after a change that lasts. */
  synchronized boolean reset() {
    boolean isIdle = waiters.isEmpty() && listeners() == defaultListeners && fatal == null;
    boolean hasPlainLog = log().firstSequence() == 1 && epoch == 1 && archive == null;
    if (!isIdle || !hasPlainLog || !(streams instanceof RecordedStreams)) {
      return false;
    }
    forgetAll();
    appends.clear();
    manualEntries.clear();
    for (var saved : defaults.entrySet()) {
      try {
        saved.getKey().set(this, saved.getValue());
      } catch (IllegalAccessException e) {
        throw new LinkageError(saved.getKey().getName(), e);
      }
    }
    streams = new RecordedStreams();
    changeCluster(view);
    return true;
  }

  public void changeCluster(ClusterView next) {
    view = next;
    clusterChange.forEach(thread::execute);
  }

  /** Returns the number of waiting appends. */
  public int waiting() {
    return waiters.size();
  }

  /** Returns the number of listeners for new entries. */
  public int listeners() {
    return advance.size();
  }

  public int clusterListeners() {
    return clusterChange.size();
  }

  public void answerWaiters(AppendOutcome outcome) {
    waiters.forEach(waiter -> thread.execute(() -> waiter.onResult.accept(outcome)));
    waiters.clear();
  }

  void addManualEntry(String message) {
    manualEntries.add(message);
    advanced();
  }

  private void advanced() {
    advance.forEach(thread::execute);
  }

  @Override
  public String id() {
    return "master-0";
  }

  @Override
  public NodeRole role() {
    return view.role();
  }

  @Override
  public Usage storage() {
    return storage;
  }

  @Override
  public CompactionApi.Status compaction() {
    return compaction;
  }

  @Override
  public void giveUpFile(Hash name, Consumer<GiveUpResult> onResult) {
    onResult.accept(giveUpResult);
  }

  @Override
  public Archive archive() {
    return archive;
  }

  @Override
  public ArchiveNote archiveNote() {
    return archiveNote;
  }

  @Override
  public void requireArchive(Archive configured) {
    archiveNote.require();
    archive = configured;
  }

  @Override
  public WholeLog wholeLog() {
    return new WholeLog(
        log(),
        kept(),
        HistoryStart.certain(log(), kept(), this::archive, () -> archiveNote.hasArchive()),
        () -> CLUSTER);
  }

  @Override
  public KeptLog kept() {
    return directory.kept();
  }

  @Override
  public SegmentedLog log() {
    return directory.log();
  }

  @Override
  public void onDamage(Consumer<DamagedLogException> listener) {
    directory.log().sealedSegments().onDamage(listener);
  }

  @Override
  public void withdraw(Runnable out) {
    thread.execute(out);
  }

  @Override
  public void rejoin(BooleanSupplier first) {
    thread.execute(
        () -> {
          var _ = first.getAsBoolean();
        });
  }

  @Override
  public Watermarks watermarks() {
    return new Watermarks(log().lastSequence(), committed);
  }

  @Override
  public List<ClusterView.Link> links() {
    return List.of(
        new ClusterView.Link("secondary-0", "0.13.0"), new ClusterView.Link("secondary-1", "?"));
  }

  @Override
  public ClusterView cluster() {
    return view;
  }

  @Override
  public void cluster(Consumer<ClusterView> onResult) {
    onResult.accept(cluster());
  }

  @Override
  public Cancellable onAdvance(Runnable changed) {
    advance.add(changed);
    return () -> advance.remove(changed);
  }

  @Override
  public Cancellable onClusterChange(Runnable changed) {
    clusterChange.add(changed);
    return () -> clusterChange.remove(changed);
  }

  @Override
  public Refusal.@Nullable Overloaded overloaded() {
    return overloaded;
  }

  @Override
  public Cancellable append(
      AppendRequest request, Consumer<AppendOutcome> onResult, Executor via, Runnable onTaken) {
    onTaken.run();
    appends.add(request);
    Waiter waiter = new Waiter(onResult);
    if (!answers) {
      waiters.add(waiter);
      return () -> {
        if (waiters.remove(waiter)) {
          onResult.accept(
              new Appended(
                  1,
                  1,
                  epoch,
                  request.concern(),
                  request.journal(),
                  false,
                  false,
                  false,
                  List.of()));
        }
      };
    }
    via.execute(() -> thread.execute(() -> onResult.accept(outcome.apply(request))));
    return () -> {};
  }

  @Override
  public void readIndex(Consumer<ReadPermit> onResult) {
    var _ =
        confirmation.thenRunAsync(
            () ->
                onResult.accept(
                    permit instanceof ReadPermit.Granted(long least)
                        ? new ReadPermit.Granted(Math.max(least, committed))
                        : permit),
            thread);
  }

  @Override
  public void verify(Consumer<VerifyReport> onResult) {
    thread.execute(() -> onResult.accept(report));
  }

  @Override
  public void timeline(long sequence, Consumer<EntryTimeline> onResult) {
    thread.execute(() -> onResult.accept(trace));
  }

  @Override
  public Cancellable receipt(
      long sequence, String token, Duration patience, Consumer<ReceiptResult> onResult) {
    receiptPatience = patience;
    thread.execute(() -> onResult.accept(receipting));
    return () -> {};
  }

  @Override
  public List<Equivocation> evidence() {
    return evidence;
  }

  @Override
  public void register(String id, String url, Consumer<RegistrationResult> onResult) {
    thread.execute(() -> onResult.accept(registration));
  }

  @Override
  public void trim(long before, Consumer<TrimResult> onResult) {
    thread.execute(() -> onResult.accept(trimming));
  }

  @Override
  public void deregister(String id, Consumer<RegistrationResult> onResult) {
    thread.execute(() -> onResult.accept(deregistration));
  }

  @Override
  public void appendManually(long sequence, byte[] payload, Consumer<ManualAppendResult> onResult) {
    boolean contradicts =
        sequence <= manualEntries.size()
            && !manualEntries
                .get((int) sequence - 1)
                .equals(new String(payload, java.nio.charset.StandardCharsets.UTF_8));
    if (acceptsManualEntries && sequence == manualEntries.size() + 1) {
      addManualEntry(new String(payload, java.nio.charset.StandardCharsets.UTF_8));
    }
    ManualAppendResult result =
        !acceptsManualEntries
            ? new ManualAppendResult.NotAllowed()
            : contradicts
                ? new ManualAppendResult.Contradicts(sequence)
                : new ManualAppendResult.Taken(manualEntries.size());
    thread.execute(() -> onResult.accept(result));
  }

  @Override
  public NodeStats stats() {
    return numbers;
  }

  @Override
  public List<String> manualEntries() {
    return manualEntries;
  }

  @Override
  public StreamApi streams() {
    return streams;
  }

  @Override
  public Faults faults() {
    return faults;
  }

  @Override
  public void setFaults(Faults next) {
    faults = next;
  }

  @Override
  public Faults initialFaults() {
    return initialFaults;
  }

  @Override
  public PeerLinkHandler acceptLink(PeerLink link) {
    return null;
  }

  @Override
  public boolean isAlive() {
    return alive;
  }

  @Override
  public boolean isReady() {
    return ready;
  }

  @Override
  public void handOver(Duration grace) {}

  @Override
  public void stop(Duration grace) {
    close();
  }

  @Override
  public void close() {
    loop.close();
    thread.shutdown();
    directory.close();
    // a static field of a test class keeps this node until the JVM ends
    appends.clear();
    streams = new RecordedStreams();
    // the server's threads have ended before, unlike those of a real node
    if (fatal != null && !(fatal instanceof RejectedExecutionException)) {
      throw new AssertionError("a task has broken the node's thread", fatal);
    }
  }

  /** A waiting append. Not a record, because two waiters must never be equal. */
  private static final class Waiter {
    private final Consumer<AppendOutcome> onResult;

    Waiter(Consumer<AppendOutcome> onResult) {
      this.onResult = onResult;
    }
  }
}
