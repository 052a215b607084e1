package io.replog.history;

import io.replog.core.Era;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * The seals that a node knows of, for {@link HistoryStart}. An erasure raises the archive's floor
 * to its seal. Only the seals of the node's present era count. Thread-safe.
 */
public final class KnownSeals {
  private final LongSupplier eraOfNode;
  private final NavigableSet<Long> withoutCatalog = new TreeSet<>();
  private long era;
  private Erasure erasure = Erasure.NONE;

  public KnownSeals(LongSupplier eraOfNode) {
    this.eraOfNode = eraOfNode;
  }

  /** Takes the newest committed offer or keep, before its sequence counts as applied. */
  public synchronized void onApplied(CatalogEntry entry) {
    if (era != Era.of(entry.epoch())) {
      era = Era.of(entry.epoch());
      withoutCatalog.clear();
    }
    erasure = entry.erasure();
    if (erasure.needsSteps()) {
      withoutCatalog.add(erasure.compacting());
    }
  }

  /** Readers now get the catalog of an entry with this state of the erasures. */
  public synchronized void onCatalogServed(Erasure served) {
    withoutCatalog.headSet(served.compacted(), true).clear();
  }

  /** Returns the seal to which the master raises the archive's floor, or has raised it; else 0. */
  synchronized long compacted() {
    return era == eraOfNode.getAsLong() ? erasure.compacted() : 0;
  }

  /** Returns the seal of the last complete erasure, or 0. */
  synchronized long erased() {
    return era == eraOfNode.getAsLong() ? erasure.erased() : 0;
  }

  /** Returns whether readers still lack the final catalog of a seal up to this sequence. */
  synchronized boolean lacksFinalCatalog(long upTo) {
    return era == eraOfNode.getAsLong() && withoutCatalog.floor(upTo) != null;
  }
}
