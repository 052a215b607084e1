package io.replog.server;

import io.micronaut.context.ApplicationContext;
import io.micronaut.runtime.server.EmbeddedServer;
import io.replog.config.InvalidSettingException;
import io.replog.config.NodeKind;
import io.replog.config.NodeSettings;
import io.replog.config.PortProbe;
import io.replog.config.Release;
import io.replog.config.Settings;
import io.replog.core.NodeRole;
import io.replog.evidence.BadKeyException;
import io.replog.http.access.TokenRevocation;
import io.replog.node.MasterNode;
import io.replog.node.SecondaryNode;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Faults;
import io.replog.node.api.Node;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.local.BootstrapMode;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeThread;
import io.replog.observability.LogLines;
import io.replog.repair.HttpRepairEnvironment;
import io.replog.repair.LogScrubber;
import io.replog.repair.OtherReplicas;
import io.replog.repair.RepairEnvironment;
import io.replog.repair.RepairSettings;
import io.replog.repair.StartupRepair;
import io.replog.replication.http.HttpPeerTransport;
import io.replog.replication.http.OldPeers;
import io.replog.replication.http.ReplicationEndpoint;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.DirectoryLockLostException;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogOptions;
import io.replog.storage.recovery.OldSegments;
import io.replog.trust.BadTrustFileException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one node as a process. It opens the data directory, creates the node, its transport and the
 * HTTP server, and stops them in the right order. A {@link ProcessLifecycle} adds the steps that
 * depend on where the process runs.
 */
public final class NodeServer {
  private static final Logger LOG = LoggerFactory.getLogger(NodeServer.class);
  private static final int BATCH_BYTES = 256 << 10;
  private static final Duration GRACE = Duration.ofSeconds(5);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(3);
  private static final int FAILED = 1;
  private static final int USAGE = 2;

  private final NodeSettings settings;
  private final RepairSettings repairSettings;
  private final Disk disk;
  private final CountDownLatch ended = new CountDownLatch(1);
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final NodeTrust trust;
  private final ProcessLifecycle lifecycle;
  private @Nullable String notedMaster;

  /** Null until the data directory is open. */
  private volatile @Nullable Node created;

  private volatile boolean damaged;

  private NodeServer(
      NodeSettings settings, RepairSettings repairSettings, NodeTrust trust, Disk disk) {
    this.repairSettings = repairSettings;
    this.settings = settings;
    this.trust = trust;
    this.disk = disk;
    NodeSettings.Kubernetes kubernetes = settings.kubernetes();
    this.lifecycle =
        kubernetes == null
            ? new StandaloneLifecycle()
            : new KubernetesLifecycle(settings, kubernetes, trust);
  }

  /**
   * Runs a node until the process is asked to stop. Returns the exit code.
   *
   * @param disks creates the disk of a data directory
   */
  public static int run(Settings all, Function<Path, Disk> disks) {
    EventLoops.configureBuffers();
    NodeSettings settings;
    NodeTrust trust;
    try {
      all.warnings().forEach(LOG::warn);
      settings = all.node();
      LogLines.setLevel(settings.diagnostics().logLevel());
      trust = new NodeTrust(settings);
    } catch (InvalidSettingException | BadTrustFileException e) {
      System.err.println(e.getMessage());
      return USAGE;
    }
    RepairSettings repairs = RepairSettings.of(all, settings.storage());
    return new NodeServer(settings, repairs, trust, disks.apply(settings.data())).run();
  }

  private int run() {
    try {
      // This check precedes the formatting of the data directory, so the user sees only its error.
      PortProbe.check(settings.host(), settings.port());
      trust.requirePrivateFiles(settings);
    } catch (IOException | BadTrustFileException e) {
      System.err.println(e instanceof IOException ? cannotListen(e) : e.getMessage());
      return FAILED;
    }
    EventLoops loops = new EventLoops(Runtime.getRuntime().availableProcessors());
    NodeThread thread = new NodeThread(loops.node(), System::nanoTime, this::onFatalError);
    ExecutorService syncThread =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform()
                .name("log-sync")
                .daemon(true)
                .uncaughtExceptionHandler((_, cause) -> onFatalError(cause))
                .factory());
    // A restarted pod has the same name but a new address. By default the JVM caches the old
    // address for 30 s, and for 10 s that the name has none.
    Security.setProperty("networkaddress.cache.ttl", "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    OldPeers oldPeers = new OldPeers(System::nanoTime);
    HttpPeerTransport transport =
        new HttpPeerTransport(
            loops.node(),
            trust.tls(),
            CONNECT_TIMEOUT,
            OPEN_TIMEOUT,
            HttpPeerTransport.DEFAULT_QUEUE_LIMIT_BYTES,
            oldPeers);
    ReplicationEndpoint endpoint =
        new ReplicationEndpoint(HttpPeerTransport.DEFAULT_QUEUE_LIMIT_BYTES, oldPeers);
    // most of the start comes before the data directory, which an earlier process may still use
    ApplicationContext context =
        new HttpSetup(settings, thread, () -> created).start(trust, lifecycle, endpoint, loops);
    EmbeddedServer server = context.getBean(EmbeddedServer.class);
    DataDirectory directory;
    try {
      directory = lifecycle.open(this::openDirectory);
    } catch (StorageException | DirectoryLockLostException e) {
      System.err.println(e.getMessage());
      return FAILED;
    }
    ProcessLimits.checkDisk(settings);
    trust.onOpened(directory);
    EvidenceKeys keys;
    try {
      keys = trust.keys(directory.state().node());
    } catch (BadKeyException e) {
      System.err.println(e.getMessage());
      directory.close();
      return USAGE;
    }
    boolean knowsMembers = directory.state().membership().newest().version() > 0;
    Node node;
    try {
      node = node(directory, thread, syncThread, transport, keys);
    } catch (DamagedFileException e) {
      System.err.println(e.getMessage());
      directory.close();
      return FAILED;
    }
    ArchiveSetup.apply(settings.archive(), directory, node);
    created = node;
    HttpSetup.shareHeap(context, node);
    lifecycle.onCreated(context, node, knowsMembers);
    try {
      server.start();
    } catch (RuntimeException e) {
      System.err.println(cannotListen(e));
      directory.close();
      return FAILED;
    }
    LogScrubber scrubber =
        new LogScrubber(node, directory, repairEnvironment(), repairSettings, this::stopForDamage);
    Node.Cancellable masterSubscription = node.onClusterChange(() -> noteMaster(node));
    trust.onStarted(settings); // its markers are durable before the node stores an entry
    // start the node only now: a node that cannot listen must not create a cluster or take over
    thread.start();
    thread.execute(() -> CopyProgress.watch(node, thread));
    scrubber.start();
    lifecycle.onStarted(context, node, knowsMembers);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  scrubber.close();
                  stop(context, node, syncThread, transport, endpoint, loops);
                  if (!damaged
                      && settings.kubernetes() != null
                      && settings.kubernetes().exitsWithZero()) {
                    Runtime.getRuntime().halt(0); // only halt can replace the exit code of a signal
                  }
                },
                "orderly-stop"));
    SupervisorWatch.start(settings.supervisedBy());
    DirectMemoryWatch.start(loops, this::onFatalError);
    trust.watch(
        () -> {
          context.findBean(TokenRevocation.class).ifPresent(TokenRevocation::closeRevoked);
          transport.closeRevoked();
        });
    LOG.info(
        "listening node={} role={} url={} data={} version={}",
        node.id(),
        settings.kind(),
        settings.advertise(),
        settings.data(),
        Release.version());
    await();
    masterSubscription.close();
    return 0;
  }

  private String cannotListen(Exception e) {
    return ("cannot listen on %s:%d: %s; stop the program that uses the port, or choose another"
            + " --port or --host")
        .formatted(settings.host(), settings.port(), rootMessage(e));
  }

  private DataDirectory openDirectory() {
    String id = settings.id();
    boolean formatted = Files.exists(settings.data().resolve("state"));
    String wanted = id == null && !formatted ? settings.defaultId() : id;
    NodeRole role = settings.kind() == NodeKind.MASTER ? NodeRole.MASTER : NodeRole.SECONDARY;
    LogOptions options =
        LogOptions.DEFAULT.withSegmentBytes(Math.toIntExact(settings.segmentBytes()));
    return new StartupRepair(settings.kind(), repairSettings, repairEnvironment(), disk, options)
        .open(chosen -> DataDirectory.open(disk, wanted, role, UUID::randomUUID, chosen));
  }

  private RepairEnvironment repairEnvironment() {
    return new HttpRepairEnvironment(settings, trust.peers());
  }

  /** Stores the active master's URL for a later start that finds damage. */
  private void noteMaster(Node node) {
    ClusterView.Active active = node.cluster().active();
    if (active != null && !active.url().equals(notedMaster)) {
      notedMaster = active.url();
      OtherReplicas.noteMaster(settings.data(), active.url());
    }
  }

  private Node node(
      DataDirectory directory,
      NodeThread thread,
      ExecutorService syncThread,
      HttpPeerTransport transport,
      EvidenceKeys keys) {
    NodeConfig config = config(directory.state().node());
    Faults faults = Faults.delayed(settings.delay());
    if (settings.delay().isPositive()) {
      LOG.warn(
          "this node delays every entry node={} delayMs={} why=DELAY_MS, --delay or another form"
              + " of replog.delay is set",
          config.id(),
          settings.delay().toMillis());
    }
    RandomGenerator random =
        RandomGeneratorFactory.<RandomGenerator>of("L64X128MixRandom")
            .create(new SecureRandom().nextLong());
    return settings.kind() == NodeKind.MASTER
        ? new MasterNode(
            config,
            directory,
            thread,
            syncThread,
            transport,
            random,
            faults,
            lifecycle.clusterEnvironment(),
            keys)
        : new SecondaryNode(config, directory, thread, syncThread, transport, random, faults, keys);
  }

  private NodeConfig config(String id) {
    List<URI> declared = settings.secondaries();
    return new NodeConfig(
        id,
        settings.advertise().toString(),
        BATCH_BYTES,
        declared == null ? List.of() : declared.stream().map(URI::toString).toList(),
        bootstrap(id),
        settings.detection(),
        settings.replication(),
        settings.appends(),
        settings.diagnostics().appendLog(),
        settings.retention(),
        settings.streams(),
        settings.compaction(),
        settings.home());
  }

  private BootstrapMode bootstrap(String id) {
    if (settings.join() || !lifecycle.mayBeginLog(id)) {
      return BootstrapMode.JOIN;
    }
    return settings.newCluster() ? BootstrapMode.FORCED : BootstrapMode.QUORUM;
  }

  private void stop(
      ApplicationContext context,
      Node node,
      ExecutorService syncThread,
      HttpPeerTransport transport,
      ReplicationEndpoint endpoint,
      EventLoops loops) {
    if (!stopping.compareAndSet(false, true)) {
      return;
    }
    LOG.info("stopping node={}", node.id());
    if (!damaged) {
      lifecycle.leave(node);
    }
    Runnable stopNode =
        () -> {
          node.handOver(GRACE);
          node.stop(GRACE);
        };
    boolean hasStopped = !damaged && lifecycle.handOverClients(context, node, stopNode);
    if (!hasStopped) {
      node.handOver(GRACE);
    }
    endpoint.close();
    // stop the server first: requests that it still answers need the node
    context.stop();
    if (!hasStopped) {
      node.stop(GRACE);
    }
    lifecycle.onNodeStopped();
    transport.close();
    loops.close();
    lifecycle.close();
    syncThread.shutdown();
    Optional.ofNullable(node.archive()).ifPresent(archive -> archive.awaitUploads(GRACE));
    ended.countDown();
  }

  /**
   * The log has damage that cannot be repaired while the node runs. Stops the process in order; the
   * node has already withdrawn from all quorums.
   */
  private void stopForDamage(DamagedLogException damage, String why) {
    LOG.error(
        "the node stops: {}; not repaired: {}. The next start asks the other nodes again. {}",
        damage.getMessage(),
        why,
        DamagedLogException.remedy(disk));
    damaged = true;
    System.exit(FAILED);
  }

  /**
   * Halts the process at once after an exception that the node did not handle. Continuing with a
   * broken invariant could damage data.
   */
  private synchronized void onFatalError(Throwable cause) {
    if (cause instanceof DirectoryLockLostException lost) {
      LOG.error("the node stops: {}", lost.getMessage());
      Runtime.getRuntime().halt(FAILED);
    }
    if (cause instanceof DamagedLogException damage) {
      LOG.error("the node stops: {}. The next start repairs the log", damage.getMessage());
      OldSegments.distrust(disk, damage);
      Runtime.getRuntime().halt(FAILED);
    }
    String why = cause instanceof OutOfMemoryError ? cause.getMessage() : "an invariant is broken";
    LOG.error("the node stops: {}", why, cause);
    Runtime.getRuntime().halt(FAILED);
  }

  private void await() {
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static @Nullable String rootMessage(Throwable e) {
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root.getMessage();
  }
}
