package io.replog.sim.compaction;

import io.replog.core.Entry;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.core.stream.ReadCache;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.StreamApi;
import io.replog.sim.harness.SimArchive;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.streams.StreamText;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptFileException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Follows the committed log, and applies the {@link ForgettingChecks} at each cut, read and
 * erasure. {@code docs/internals/erasure.md} lists the properties.
 */
public final class ForgettingInvariants {
  /** What the run has met, in words. */
  public final Set<String> met = new TreeSet<>();

  private final SimClock clock;
  private final ForgettingModel model;
  private final ForgettingClients clients;
  private final ForgettingChecks checks;
  private final SimArchive archive;
  private final Supplier<List<SimNode>> erasedNodes;
  private final Map<SimNode, ReadCache> caches = new HashMap<>();
  private final Map<Long, Long> sealedNanos = new HashMap<>();

  /**
   * The master of a seal logs these words after it, for example because they wait for the fence.
   */
  private final Map<Long, Set<String>> waitingAtSeal = new HashMap<>();

  private Erasure erasure = Erasure.NONE;

  /**
   * @param archive null if the cluster has none
   * @param erasedNodes returns the nodes that an erasure must have reached when it ends
   */
  public ForgettingInvariants(
      SimClock clock,
      ForgettingClients clients,
      ForgettingChecks checks,
      SimArchive archive,
      Supplier<List<SimNode>> erasedNodes) {
    this.clock = clock;
    this.model = checks.model();
    this.clients = clients;
    this.checks = checks;
    this.archive = archive;
    this.erasedNodes = erasedNodes;
  }

  public Erasure erasure() {
    return erasure;
  }

  void beginEra() {
    erasure = Erasure.NONE;
    archive.inForce = null;
  }

  public void started(SimNode node) {
    ReadCache cache = new ReadCache(() -> 1 << 20, node.node().log()::firstSequence);
    caches.put(node, cache);
    node.node()
        .streams()
        .onChange(
            new StreamApi.Listener() {
              @Override
              public void changed(StreamTable.Applied change) {
                cache.changed(change);
              }

              @Override
              public void reset() {
                cache.reset();
              }
            });
    if (archive != null) {
      archive.attach(node);
    }
  }

  /** Takes the next committed entry, which the model has already. */
  public void onCommitted(Entry entry) {
    List<StreamText> dropped = model.cutBy(entry);
    if (!dropped.isEmpty()) {
      met.add(clients.checkCut(entry, dropped) ? "cut" : "cut by age");
    }
    CatalogEntry keep = CatalogEntry.decode(entry.payload());
    if (keep != null && keep.next() == null && "".equals(entry.key())) {
      onKeep(keep);
    }
  }

  /** Reads streams on a node, if it has applied all committed entries. */
  public void checkReads(SimNode node, Collection<String> names) {
    if (!node.up() || node.node().streams().appliedSequence() != model.committed.size()) {
      return;
    }
    node.read(
        () -> {
          try {
            var log = checks.wholeLog(node.directory());
            names.stream()
                .filter(model.now()::containsKey)
                .forEach(
                    name ->
                        checks.checkReads(
                            node.node().streams().row(name),
                            model.now().get(name),
                            caches.get(node),
                            log));
            met.add("read");
          } catch (KeptFileException stillFetching) {
            met.add("file missing");
          }
        });
  }

  /** Call when the clients have stopped for longer than any cap on age. */
  public void checkAges() {
    model
        .now()
        .forEach(
            (name, stream) -> {
              if (stream.caps().get(2) > 0 && !stream.bodies().isEmpty()) {
                throw new Violation("F2", name + " keeps " + stream.bodies() + " beyond their age");
              }
            });
  }

  private void onKeep(CatalogEntry keep) {
    if (archive != null && keep.catalog() != null) {
      Catalog before = archive.inForce;
      Catalog catalog = Catalog.decode(keep.catalog(), archive.require("/offer/" + keep.catalog()));
      archive.inForce = catalog;
      if (before != null && catalog.start() < before.start()) {
        met.add("packs compacted");
      } else if (before != null
          && catalog.files().stream()
              .anyMatch(
                  file -> file.last() < catalog.localFrom() && !before.files().contains(file))) {
        met.add("archived file rewritten");
      }
    }
    sealedNanos.put(keep.sequence(), clock.nowNanos());
    waitingAtSeal.put(keep.sequence(), clients.wordsWaitingIn(keep.epoch()));
    if (keep.erasure().compacted() > erasure.compacted()) {
      searchReads(_ -> false); // fills the caches
    }
    long seal = keep.erasure().erased();
    if (seal > erasure.erased()) {
      met.add(
          model.committed.get((int) seal - 1).epoch() == keep.epoch()
              ? "erased"
              : "erased by a later master");
      checkErased(seal);
    }
    erasure = keep.erasure();
  }

  /** Searches a disk for the data of a complete erasure. */
  public void checkErased(SimNode node, long seal) {
    checks.search(node, erasedBy(seal));
  }

  private Predicate<String> erasedBy(long seal) {
    Set<String> allowed = model.wordsThatOutlive(seal);
    allowed.addAll(waitingAtSeal.get(seal));
    return word -> !allowed.contains(word) && clients.sentNanos(word) < sealedNanos.get(seal);
  }

  private void checkErased(long seal) {
    Predicate<String> isErased = erasedBy(seal);
    erasedNodes.get().forEach(node -> checks.search(node, isErased));
    searchReads(isErased);
    if (archive != null) {
      archive.store.objects.forEach((key, bytes) -> checks.search(key, bytes, isErased));
      checks.checkRestore(1);
    }
  }

  private void searchReads(Predicate<String> isErased) {
    for (SimNode node : erasedNodes.get()) {
      if (node.up()) {
        node.read(() -> checks.searchReads(node, isErased));
      }
    }
  }
}
