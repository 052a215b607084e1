package io.replog.server;

import static java.util.Objects.requireNonNull;

import io.replog.cluster.kubernetes.ClusterObjects;
import io.replog.cluster.kubernetes.ClusterObjects.Event;
import io.replog.cluster.kubernetes.ClusterObjects.Pod;
import io.replog.config.NodeSettings;
import io.replog.core.NodeRole;
import io.replog.node.MasterNode;
import io.replog.node.api.ClusterView;
import io.replog.node.api.CompactionApi;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells Kubernetes what a master knows: Events, which master leads, whether it runs a backfill,
 * which authorities clients must trust, and which other nodes are silent, so that the Services drop
 * a dead machine at once. It also tells the master on which machines the nodes run. It has its own
 * thread, and no append waits for it.
 */
final class KubernetesReporter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KubernetesReporter.class);
  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration REFRESH = Duration.ofSeconds(2);

  /** Repairs labels, annotations and authorities that somebody else has changed. */
  private static final Duration REPUBLISH = Duration.ofSeconds(10);

  /**
   * Masters that write the cluster record at once get a conflict, and must not wait long. After any
   * other failure, such as 403 or 429, a master waits for {@link #REPUBLISH}.
   */
  private static final Duration RETRY_RECORD = Duration.ofMillis(500);

  private static final Duration NO_MASTER_AFTER = Duration.ofSeconds(30);

  /** While the API server is absent, later Events are dropped. */
  private static final int MAX_UNSENT = 64;

  /** The node id that the chart gives to a master without standbys. */
  private static final String SINGLE_MASTER = "master-0";

  private static final String SERVICE = "service";
  private static final String RECORD = "cluster record";

  private record Unsent(Event event, Instant at) {}

  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("kubernetes-reporter").daemon(true).factory());
  private final Queue<Unsent> unsent = new ArrayBlockingQueue<>(MAX_UNSENT);
  private final MasterNode node;
  private final NodeSettings settings;
  private final NodeSettings.Kubernetes names;
  private final ClusterObjects objects;
  private final Supplier<String> authorities;
  private volatile List<Pod> masters = List.of();
  private volatile boolean hasReadySecondary;

  /** On the node's thread only. */
  private ClusterView previous;

  // On the reporter's thread only
  private Set<String> silent = Set.of();
  private long refreshedAtNanos = System.nanoTime();
  private long ledAtNanos = refreshedAtNanos;
  private long standbyAtNanos = refreshedAtNanos;
  private long publishedAtNanos = refreshedAtNanos - REPUBLISH.toNanos();
  private boolean wasLeading;
  private boolean wasBackfilling;
  private long annotatedAtNanos = refreshedAtNanos;
  private boolean hasConflict;

  /** Whether this master has had all kept files since it last became ready. */
  private boolean hasHadAllFiles;

  /** With several masters, the node id is the name of the pod. A single master may not label. */
  private boolean isNamedAfterPod;

  private boolean hasReportedNoMaster;
  private final Set<String> failing = new HashSet<>();

  /**
   * @param authorities returns the certificates that clients of TLS must trust, as PEM
   */
  KubernetesReporter(MasterNode node, NodeSettings settings, Supplier<String> authorities) {
    this.authorities = authorities;
    this.node = node;
    this.settings = settings;
    this.names = requireNonNull(settings.kubernetes());
    this.objects = new ClusterObjects(names);
    this.previous = node.cluster();
  }

  /** Call it before the node's thread starts. */
  void start() {
    var _ = node.onClusterChange(this::onChange);
    var _ = thread.scheduleWithFixedDelay(this::tick, 0, TICK.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Returns whether the client Service led to another pod at the last look. */
  boolean hasOtherReadyMaster() {
    return masters.stream().anyMatch(pod -> pod.isReady() && !isSelf(pod));
  }

  /**
   * Returns whether another master and a secondary are ready. Without secondaries every master is
   * cut off, and all would leave the Service at once.
   */
  boolean doOthersServe() {
    return hasReadySecondary && hasOtherReadyMaster();
  }

  @Override
  public void close() {
    thread.shutdown();
  }

  private void onChange() {
    ClusterView now = node.cluster();
    ViewEvents.between(previous, now).forEach(this::report);
    previous = now;
  }

  private void report(Event event) {
    if (!unsent.offer(new Unsent(event, Instant.now()))) {
      LOG.debug("dropped {}", event);
    }
  }

  private void tick() {
    ClusterView view = node.cluster();
    reportNoMaster(view);
    if (view.role() != NodeRole.MASTER) {
      standbyAtNanos = System.nanoTime();
    }
    Set<String> before = silent;
    silent = silentMasters(view);
    if (!before.containsAll(silent) || System.nanoTime() - refreshedAtNanos > REFRESH.toNanos()) {
      attempt(SERVICE, this::updateService);
      attempt("service for reads", this::updateReadService);
      attempt("machines", this::locateNodes);
      attempt("events", this::sendEvents);
      refreshedAtNanos = System.nanoTime();
    }
    publish();
  }

  private void publish() {
    boolean leads = node.cluster().role() == NodeRole.MASTER;
    boolean isBackfilling = isBackfilling(leads);
    boolean isNew =
        !isNamedAfterPod && masters.stream().anyMatch(pod -> pod.name().equals(node.id()));
    isNamedAfterPod |= isNew;
    if (!isNew
        && leads == wasLeading
        && isBackfilling == wasBackfilling
        && System.nanoTime() - publishedAtNanos < REPUBLISH.toNanos()) {
      if (hasConflict && System.nanoTime() - annotatedAtNanos > RETRY_RECORD.toNanos()) {
        annotateRecord(leads, isBackfilling);
      }
      return;
    }
    annotateRecord(leads, isBackfilling);
    if (isNamedAfterPod) {
      attempt("role labels", () -> labelRoles(leads));
    }
    if (leads && settings.trust().scheme().equals("https")) {
      attempt(
          "authorities",
          () -> objects.publishAuthorities(names.clientService() + "-trust", authorities.get()));
    }
    wasLeading = leads;
    wasBackfilling = isBackfilling;
    publishedAtNanos = System.nanoTime();
  }

  /**
   * A standby's backfill ends when it first has all kept files. Afterwards it lacks the file of
   * each new step for a moment, but the active master has that file.
   */
  private boolean isBackfilling(boolean leads) {
    boolean isReady = node.isReady();
    CompactionApi.Status compaction = node.compaction();
    if (compaction == null) {
      return false;
    }
    boolean fetches = compaction.backfill() != null;
    boolean lacksFiles = fetches || !compaction.missing().isEmpty();
    hasHadAllFiles = isReady && (hasHadAllFiles || !lacksFiles);
    return hasHadAllFiles ? leads && fetches : lacksFiles;
  }

  private void annotateRecord(boolean leads, boolean isBackfilling) {
    hasConflict = false;
    attempt(
        RECORD,
        () -> {
          try {
            objects.annotateRecord(node.id(), leads, isBackfilling, this::isGone);
          } catch (ClusterObjects.ConflictException e) {
            hasConflict = true;
            throw e;
          }
        });
    annotatedAtNanos = System.nanoTime();
  }

  /** Only a current list of the pods shows that one is gone. A single master's id names no pod. */
  private boolean isGone(String master) {
    return !failing.contains(SERVICE)
        && !master.equals(SINGLE_MASTER)
        && masters.stream().anyMatch(this::isSelf)
        && masters.stream().noneMatch(pod -> pod.name().equals(master));
  }

  /** A master with a quorum also labels the others, since a dead one cannot. */
  private void labelRoles(boolean leads) throws IOException {
    objects.labelRole(node.id(), leads);
    for (Pod pod : masters) {
      if (leads && node.cluster().readWrite() && !pod.name().equals(node.id())) {
        objects.labelRole(pod.name(), false);
      }
    }
  }

  /** If the quorum is lost together with the active master, only a standby can tell. */
  private void reportNoMaster(ClusterView view) {
    if (view.active() != null) {
      ledAtNanos = System.nanoTime();
      hasReportedNoMaster = false;
    } else if (!hasReportedNoMaster && System.nanoTime() - ledAtNanos > NO_MASTER_AFTER.toNanos()) {
      hasReportedNoMaster = true;
      report(new Event(true, "NoMaster", view.node() + " cannot lead: " + view.readOnlyDetail()));
    }
  }

  private SilentPods silentPods(ClusterView view) {
    return new SilentPods(
        view, settings.detection(), Duration.ofNanos(System.nanoTime() - standbyAtNanos));
  }

  private Set<String> silentMasters(ClusterView view) {
    return silentPods(view).masters(node.silentPredecessor());
  }

  private void updateService() throws IOException {
    masters = objects.pods(requireNonNull(names.clientService()));
    if (masters.stream().noneMatch(pod -> pod.isReady() && isSelf(pod))) {
      return; // never empty the Service
    }
    for (Pod pod : masters) {
      // with several masters, the node id is the name of the pod
      if (pod.isReady() && silentMasters(node.cluster()).contains(pod.name())) {
        String why = "no secondary hears %s on %s".formatted(pod.name(), pod.machine());
        markNotReady(pod, new Event(true, "MasterSilent", why));
        LOG.info("took a silent master out of the Service master={}", pod.name());
      }
    }
  }

  /** A single master has no right to patch pods. */
  private void updateReadService() throws IOException {
    if (!isNamedAfterPod || silentPods(node.cluster()).secondaries().isEmpty()) {
      return;
    }
    List<Pod> ready = readySecondaries();
    Set<String> silentNow = silentPods(node.cluster()).secondaries();
    List<Pod> dead = ready.stream().filter(pod -> silentNow.contains(secondaryOf(pod))).toList();
    if (dead.size() == ready.size()) {
      return; // never empty the Service
    }
    for (Pod pod : dead) {
      String why = "%s does not hear %s on %s".formatted(node.id(), pod.name(), pod.machine());
      markNotReady(pod, new Event(true, "SecondarySilent", why));
      LOG.info("took a silent secondary out of the Service secondary={}", pod.name());
    }
  }

  private void markNotReady(Pod pod, Event why) throws IOException {
    objects.markNotReady(pod.name(), why);
    report(why);
  }

  private void locateNodes() throws IOException {
    Map<String, String> machines = new HashMap<>();
    masters.forEach(pod -> machines.put(isSelf(pod) ? node.id() : pod.name(), pod.machine()));
    for (Pod pod : objects.pods(names.service())) {
      machines.put(secondaryOf(pod), pod.machine());
    }
    node.machines(machines);
    hasReadySecondary = !node.isReady() && !readySecondaries().isEmpty();
  }

  /** Asks the chart's Service for reads, because the headless one calls every pod ready. */
  private List<Pod> readySecondaries() throws IOException {
    return objects.pods(names.clientService() + "-read").stream().filter(Pod::isReady).toList();
  }

  private String secondaryOf(Pod pod) {
    return pod.name().replace(names.statefulSet(), "secondary");
  }

  private void sendEvents() throws IOException {
    for (Unsent next = unsent.peek(); next != null; next = unsent.peek()) {
      objects.report(next.event(), next.at());
      unsent.remove();
    }
  }

  private boolean isSelf(Pod pod) {
    return pod.isHostOf(settings.advertise());
  }

  @FunctionalInterface
  private interface Task {
    void run() throws IOException;
  }

  /** Warns once until the task succeeds again. */
  private void attempt(String name, Task task) {
    try {
      task.run();
      failing.remove(name);
    } catch (IOException | RuntimeException e) {
      if (failing.add(name)) {
        LOG.warn("a call to Kubernetes for the {} failed, retrying why={}", name, e.toString());
      }
    }
  }
}
