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
  private long compacted;

  public KnownSeals(LongSupplier eraOfNode) {
    this.eraOfNode = eraOfNode;
  }

  /** Takes the newest committed offer or keep, before its sequence counts as applied. */
  public synchronized void onApplied(CatalogEntry entry) {
    if (era != Era.of(entry.epoch())) {
      era = Era.of(entry.epoch());
      withoutCatalog.clear();
    }
    compacted = entry.erasure().compacted();
    if (entry.erasure().needsSteps()) {
      withoutCatalog.add(entry.erasure().compacting());
    }
  }

  /** Readers now get the catalog of an entry with this state of the erasures. */
  public synchronized void onCatalogServed(Erasure erasure) {
    withoutCatalog.headSet(erasure.compacted(), true).clear();
  }

  /** Returns the seal to which the master raises the archive's floor, or has raised it; else 0. */
  public synchronized long compacted() {
    return era == eraOfNode.getAsLong() ? compacted : 0;
  }

  /** Returns whether readers still lack the final catalog of a seal up to this sequence. */
  synchronized boolean lacksFinalCatalog(long upTo) {
    return era == eraOfNode.getAsLong() && withoutCatalog.floor(upTo) != null;
  }
}
