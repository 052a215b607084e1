package io.replog.server;

import static java.util.Objects.requireNonNull;

import io.micronaut.context.ApplicationContext;
import io.micronaut.context.ApplicationContextBuilder;
import io.micronaut.context.RuntimeBeanDefinition;
import io.micronaut.context.env.PropertySource;
import io.micronaut.context.env.yaml.YamlPropertySourceLoader;
import io.micronaut.runtime.Micronaut;
import io.micronaut.runtime.server.EmbeddedServer;
import io.replog.cluster.SelfRegistration;
import io.replog.cluster.kubernetes.KubernetesCluster;
import io.replog.config.InvalidSettingException;
import io.replog.config.NodeKind;
import io.replog.config.NodeSettings;
import io.replog.config.Release;
import io.replog.config.Settings;
import io.replog.core.NodeRole;
import io.replog.evidence.BadKeyException;
import io.replog.http.access.TokenRevocation;
import io.replog.http.admin.ServiceReadiness;
import io.replog.http.connection.ConnectionDrain;
import io.replog.http.connection.ConnectionRelay;
import io.replog.http.response.OpenResponses;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.settings.HttpSettings;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.node.MasterNode;
import io.replog.node.SecondaryNode;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Faults;
import io.replog.node.api.Node;
import io.replog.node.evidence.EvidenceKeys;
import io.replog.node.local.BootstrapMode;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeThread;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.repair.LogScrubber;
import io.replog.repair.OtherReplicas;
import io.replog.repair.StartupRepair;
import io.replog.replication.http.HttpPeerTransport;
import io.replog.replication.http.ReplicationEndpoint;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.DirectoryLockLostException;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogOptions;
import io.replog.trust.BadTrustFileException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.Security;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
 * HTTP server, and stops them in the right order.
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
  private final Disk disk;
  private final CountDownLatch ended = new CountDownLatch(1);
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final @Nullable KubernetesCluster kubernetes;
  private final NodeTrust trust;
  private final DirectoryHandover handover;
  private @Nullable String notedMaster;

  // Both are null unless this node is a master behind a Kubernetes Service
  private final @Nullable ServiceReadiness readiness;
  private volatile @Nullable KubernetesReporter reporter;

  /** Null until the data directory is open. */
  private volatile @Nullable Node created;

  private volatile boolean damaged;

  private NodeServer(NodeSettings settings, NodeTrust trust, Disk disk) {
    this.settings = settings;
    this.trust = trust;
    this.disk = disk;
    NodeSettings.Kubernetes where = settings.kubernetes();
    this.kubernetes =
        where != null && settings.kind() == NodeKind.MASTER ? new KubernetesCluster(where) : null;
    this.handover =
        new DirectoryHandover(
            settings.data(),
            where == null ? Duration.ZERO : where.replacedWithin(),
            settings.advertise());
    this.readiness =
        where == null || where.clientService() == null
            ? null
            : new ServiceReadiness(
                System::nanoTime, () -> reporter != null && reporter.doOthersServe());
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
      trust = new NodeTrust(settings);
    } catch (InvalidSettingException | BadTrustFileException e) {
      System.err.println(e.getMessage());
      return USAGE;
    }
    return new NodeServer(settings, trust, disks.apply(settings.data())).run();
  }

  private int run() {
    try {
      checkPort();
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
    HttpPeerTransport transport =
        new HttpPeerTransport(
            loops.node(),
            trust.tls(),
            CONNECT_TIMEOUT,
            OPEN_TIMEOUT,
            HttpPeerTransport.DEFAULT_QUEUE_LIMIT_BYTES);
    ReplicationEndpoint endpoint =
        new ReplicationEndpoint(HttpPeerTransport.DEFAULT_QUEUE_LIMIT_BYTES);
    // most of the start comes before the data directory, which an earlier process may still use
    ApplicationContext context = context(endpoint, loops);
    EmbeddedServer server = context.getBean(EmbeddedServer.class);
    DataDirectory directory;
    try {
      directory = handover.open(this::openDirectory);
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
    Node node = node(directory, thread, syncThread, transport, keys);
    ArchiveSetup.apply(settings.archive(), directory, node);
    created = node;
    joinService(context, node, knowsMembers);
    try {
      server.start();
    } catch (RuntimeException e) {
      System.err.println(cannotListen(e));
      directory.close();
      return FAILED;
    }
    LogScrubber scrubber =
        new LogScrubber(node, disk, trust.peers(), settings, this::stopForDamage);
    Node.Cancellable masterSubscription = node.onClusterChange(() -> noteMaster(node));
    // start the node only now: a node that cannot listen must not create a cluster or take over
    thread.start();
    scrubber.start();
    if (kubernetes != null && node instanceof MasterNode master) {
      kubernetes.start(context, master, knowsMembers);
    }
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  scrubber.close();
                  stop(context, node, syncThread, transport, endpoint, loops);
                },
                "orderly-stop"));
    SupervisorWatch.start(settings.supervisedBy());
    DirectMemoryWatch.start(loops, this::onFatalError);
    trust.watch(
        () -> {
          context.findBean(TokenRevocation.class).ifPresent(TokenRevocation::closeRevoked);
          transport.closeRevoked();
        });
    trust.onStarted(settings);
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

  private void joinService(ApplicationContext context, Node node, boolean hasLog) {
    if (readiness == null || !(node instanceof MasterNode master)) {
      return;
    }
    if (hasLog) {
      readiness.onStartedWithLog();
    }
    InetSocketAddress predecessor = handover.predecessor();
    if (predecessor != null) {
      context.getBean(ConnectionDrain.class).expectRelay(predecessor.getAddress());
    }
    reporter = new KubernetesReporter(master, settings);
    reporter.start();
  }

  /**
   * Fails if the port is in use, before the data directory is formatted, so that the user sees only
   * this error.
   */
  private void checkPort() throws IOException {
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(new InetSocketAddress(settings.host(), settings.port()));
    }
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
    try {
      return DataDirectory.open(disk, wanted, role, UUID::randomUUID, options);
    } catch (DamagedLogException damage) {
      if (!new StartupRepair(settings, trust.peers(), disk, options).repair(damage)) {
        throw damage;
      }
    }
    return DataDirectory.open(disk, wanted, role, UUID::randomUUID, options);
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
            clusterEnvironment(),
            keys)
        : new SecondaryNode(config, directory, thread, syncThread, transport, random, faults, keys);
  }

  private ClusterEnvironment clusterEnvironment() {
    return kubernetes == null
        ? ClusterEnvironment.NONE
        : new ClusterEnvironment(kubernetes.records(), kubernetes.members());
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
        settings.retention(),
        settings.streams());
  }

  private BootstrapMode bootstrap(String id) {
    // in Kubernetes, the cluster record decides which master begins the log
    boolean founder = kubernetes != null || id.equals("master-0");
    if (settings.join() || !founder) {
      return BootstrapMode.JOIN;
    }
    return settings.newCluster() ? BootstrapMode.FORCED : BootstrapMode.QUORUM;
  }

  /** Starts the context. Its beans that need the node must not be created before the node. */
  private ApplicationContext context(ReplicationEndpoint endpoint, EventLoops loops) {
    ApplicationContextBuilder builder =
        Micronaut.build(new String[0])
            .banner(false)
            .deduceEnvironment(false)
            .enableDefaultPropertySources(false)
            .propertySources(frameworkSettings())
            .beanDefinitions(RuntimeBeanDefinition.of(Node.class, () -> requireNonNull(created)))
            .singletons(
                new HttpSettings(
                    settings.appends(),
                    settings.faultsEnabled(),
                    settings.diagnostics().tracingEndpoint(),
                    ProcessLimits.check(settings.limits()),
                    allowedHosts(),
                    readiness == null ? ProxyTimeouts.DEFAULT : ProxyTimeouts.BEHIND_SERVICE,
                    settings.streams()),
                endpoint);
    Optional.ofNullable(readiness).ifPresent(builder::singletons);
    registration().ifPresent(builder::singletons);
    trust.singletons().forEach(builder::singletons);
    Map<String, Object> properties = new LinkedHashMap<>();
    properties.put("micronaut.server.host", settings.host());
    properties.put("micronaut.server.port", settings.port());
    properties.putAll(trust.properties());
    properties.putAll(loops.properties());
    if (kubernetes != null) {
      builder.environments(KubernetesCluster.ENVIRONMENT);
      properties.putAll(kubernetes.properties());
    }
    ApplicationContext context = builder.properties(properties).build();
    loops.registerIn(context);
    return context.start();
  }

  /**
   * Reads the framework's settings from the jar. By default Micronaut would also read {@code
   * config/application.yml} in the working directory, where another user of the machine could have
   * put settings that write files.
   */
  private static PropertySource frameworkSettings() {
    try (InputStream in = NodeServer.class.getResourceAsStream("/application.yml")) {
      return PropertySource.of(
          "application", new YamlPropertySourceLoader().read("application.yml", in));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Restricts the {@code Host} header. On a loopback address this protects against DNS rebinding: a
   * web page from any site could otherwise reach the node through a local browser.
   */
  private AllowedHosts allowedHosts() {
    InetAddress bound = new InetSocketAddress(settings.host(), settings.port()).getAddress();
    return new AllowedHosts(
        !settings.hosts().isEmpty() || (bound != null && bound.isLoopbackAddress()),
        settings.hosts(),
        settings.host(),
        settings.advertise(),
        settings.origins());
  }

  private Optional<SelfRegistration.Target> registration() {
    URI master = settings.master();
    return master == null || settings.kind() != NodeKind.SECONDARY
        ? Optional.empty()
        : Optional.of(
            new SelfRegistration.Target(
                master,
                () -> requireNonNull(created).id(),
                settings.advertise(),
                () -> created instanceof SecondaryNode secondary && secondary.wantsRegistration()));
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
    NodeSettings.Kubernetes where = settings.kubernetes();
    if (where != null && node instanceof SecondaryNode secondary && !damaged) {
      secondary.leave(where.leaveWithin());
    }
    boolean hasStopped = !damaged && handOverClients(context, node);
    if (!hasStopped) {
      node.handOver(GRACE);
    }
    endpoint.close();
    // stop the server first: requests that it still answers need the node
    context.stop();
    if (!hasStopped) {
      node.stop(GRACE);
    }
    if (reporter != null) {
      reporter.close();
    }
    transport.close();
    loops.close();
    if (kubernetes != null) {
      kubernetes.close();
    }
    syncThread.shutdown();
    Optional.ofNullable(node.archive()).ifPresent(archive -> archive.awaitUploads(GRACE));
    ended.countDown();
  }

  /** Serves until a successor can. Returns whether the node had to stop for that. */
  private boolean handOverClients(ApplicationContext context, Node node) {
    if (reporter == null || !(node instanceof MasterNode master)) {
      handover.awaitRequest();
      return false;
    }
    var clients = new ClientHandover(master, context.getBean(ConnectionDrain.class));
    if (clients.hasOtherMaster()) {
      clients.toOtherMaster();
      return false;
    }
    handover.awaitRequest();
    InetSocketAddress successor = handover.answerRequest();
    if (successor == null) {
      return false;
    }
    clients.toNewPod(
        new ConnectionRelay(successor, settings.limits().connections()),
        context.getBean(OpenResponses.class),
        () -> {
          node.handOver(GRACE);
          node.stop(GRACE);
        },
        reporter::hasOtherReadyMaster);
    return true;
  }

  /**
   * The log has damage that cannot be repaired while the node runs. Stops the process in order; the
   * node has already withdrawn from all quorums.
   */
  private void stopForDamage(DamagedLogException damage, String why) {
    LOG.error(
        "the node stops: {}; not repaired: {}. The next start asks the other nodes again",
        damage.getMessage(),
        why);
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
