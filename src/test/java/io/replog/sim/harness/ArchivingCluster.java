package io.replog.sim.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedLog;
import io.replog.archive.MemoryStore;
import io.replog.archive.ObjectStore;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.node.api.MasterApi.TrimResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;

/**
 * Two masters and two secondaries with a small retention. Only the masters have the setting of the
 * archive. Whenever a master's retention removes entries, this class reads them from the store as
 * it was at that master's last request.
 */
public final class ArchivingCluster implements SimNode.Watcher {
  public static final String NONE = "none";

  public final SplittableRandom random;
  public final SimClock clock = new SimClock(Trace.ifFollowed());
  public final MemoryStore store = new MemoryStore();
  public final SimCluster cluster;

  /** The setting of each master at its next start; null if it has none. */
  public final Map<SimNode, String> urls = new HashMap<>();

  /** What the retention has removed although the store lacked it. */
  public final List<String> violations = new ArrayList<>();

  /** The store as the masters see it from their next start on. */
  public ObjectStore port = store;

  public Duration interval = Duration.ofMillis(300);
  public int packBytes = 1500;

  /** Whether the masters only read the archive from their next start on. */
  public boolean isReadOnly;

  /** While true, the upload threads are stuck in a request. */
  public boolean isSilent;

  private final Map<SimNode, MemoryStore> lastSeen = new HashMap<>();
  private final Map<SimNode, Long> firsts = new HashMap<>();
  private long released = 1;
  private boolean hasTrimmedOnRequest;

  public ArchivingCluster(long seed) {
    random = new SplittableRandom(seed);
    store.reportsMd5 = seed % 2 == 0;
    cluster =
        new SimCluster(
            new SimCluster.Shape(2, 2, true, 1, NetworkConditions.FINE, 1_000_000, 2000L),
            clock,
            Trace.ifFollowed(),
            random.split(),
            this,
            PlantedPortBug.NONE);
    cluster.masters().forEach(master -> urls.put(master, "memory:/orders"));
  }

  @Override
  public void started(SimNode node) {
    firsts.put(node, node.node().log().firstSequence());
    String url = urls.get(node);
    if (NONE.equals(url)) {
      node.node().archiveNote().giveUp();
    } else if (url != null) {
      var options = new Archive.Options(url, port, interval, packBytes, uploadThread(node));
      node.node()
          .requireArchive(
              new Archive(
                  isReadOnly ? options.readOnly() : options,
                  node.node().log(),
                  node.directory()::state,
                  Runnable::run));
    }
  }

  private Executor uploadThread(SimNode node) {
    long downs = node.downs();
    Deque<Runnable> tasks = new ArrayDeque<>();
    return task -> {
      tasks.add(task);
      runLater(node, downs, tasks);
    };
  }

  private void runLater(SimNode node, long downs, Deque<Runnable> tasks) {
    clock.in(
        1_000_000 + random.nextLong(200_000_000L),
        node.id(),
        "upload",
        null,
        () -> {
          if (isSilent) {
            runLater(node, downs, tasks);
          } else if (node.downs() == downs) {
            tasks.remove().run();
            lastSeen.put(node, store.copy());
          }
        });
  }

  @Override
  public void afterTurn(SimNode node) {
    long first = node.node().log().firstSequence();
    long was = firsts.getOrDefault(node, first);
    firsts.put(node, first);
    if (first > was && node.activeEpoch() > 0) {
      released = Math.max(released, first);
      try {
        ArchivedLog seen =
            new ArchivedCluster(lastSeen.getOrDefault(node, new MemoryStore()), null)
                .era(null)
                .log();
        if (seen.first() < first) {
          var _ = seen.verify(Math.max(was, seen.first()), first - 1, _ -> {});
        }
      } catch (ArchiveException e) {
        violations.add("%s removed %d to %d: %s".formatted(node.id(), was, first - 1, e));
      }
    } else if (first > released && first > was && !hasTrimmedOnRequest) {
      violations.add("%s removed entries up to %d on its own".formatted(node.id(), first - 1));
    }
  }

  @Override
  public void crashed(SimNode node) {
    throw new AssertionError(node.id() + " crashed");
  }

  /** Starts the nodes and appends until the retention has removed entries. */
  public ArchivingCluster start() {
    cluster.start();
    load(25);
    assertThat(first()).isGreaterThan(1);
    return this;
  }

  public void load(int seconds) {
    for (int i = 0; i < 5 * seconds; i++) {
      append(1);
      clock.run(Duration.ofMillis(200));
    }
  }

  /** Sends requests to the active master, if there is one, and lets no time pass. */
  public void append(int requests) {
    for (int i = 0; i < requests; i++) {
      var request =
          new AppendRequest(
              Collections.nCopies(1 + random.nextInt(3), new byte[random.nextInt(90)]),
              new WriteConcern.Majority(),
              true,
              null,
              null,
              null);
      leader().ifPresent(node -> node.node().append(request, _ -> {}));
    }
  }

  public SimNode active() {
    assertThat(clock.until(Duration.ofSeconds(60), () -> leader().isPresent())).isTrue();
    return leader().orElseThrow();
  }

  public SimNode standby() {
    SimNode active = active();
    return cluster.masters().stream().filter(node -> node != active).findFirst().orElseThrow();
  }

  /** Lets the standby lead, and starts the former master again. */
  public void takeOver() {
    SimNode old = active();
    old.kill();
    var _ = active();
    old.start();
    clock.run(Duration.ofSeconds(2));
  }

  /** Restarts both masters with another setting. */
  public void restartWith(String url) {
    cluster.masters().forEach(SimNode::kill);
    cluster.masters().forEach(master -> urls.put(master, url));
    cluster.masters().forEach(SimNode::start);
    var _ = active();
  }

  public TrimResult trim(long before) {
    hasTrimmedOnRequest = true;
    List<TrimResult> results = new ArrayList<>();
    active().node().trim(before, results::add);
    assertThat(clock.until(Duration.ofSeconds(44), () -> !results.isEmpty())).isTrue();
    return results.getFirst();
  }

  /** Returns where the active master's log begins. */
  public long first() {
    return active().node().log().firstSequence();
  }

  public Archive.Status status() {
    return Archive.Status.of(active().node().archive(), active().node().archiveNote());
  }

  public ArchivedLog archived() {
    return new ArchivedCluster(store, null).era(null).log();
  }

  public List<String> keys(String kind) {
    return store.objects.keySet().stream().filter(key -> key.contains("/" + kind + "/")).toList();
  }

  /** Waits until the retention has gone on, and reads the archive from a sequence to the end. */
  public void assertHealthyFrom(long from) {
    long was = first();
    load(25);
    clock.run(Duration.ofSeconds(3));
    assertThat(status().lastError()).isNull();
    assertThat(first()).isGreaterThan(was);
    assertThat(archived().verify(from, active().committed(), _ -> {}).hashBefore())
        .isEqualTo(active().node().log().lastHash());
    assertThat(violations).isEmpty();
  }

  /** Appends for a while, and finds the error, but no trim. */
  public void assertHeld(String error) {
    long was = first();
    load(25);
    assertThat(status().lastError()).contains(error);
    assertThat(first()).isEqualTo(was);
    assertThat(violations).isEmpty();
  }

  private Optional<SimNode> leader() {
    return cluster.masters().stream().filter(node -> node.activeEpoch() > 0).findFirst();
  }
}
