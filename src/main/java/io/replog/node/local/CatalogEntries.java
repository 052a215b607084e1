package io.replog.node.local;

import io.replog.core.Era;
import io.replog.core.Frame;
import io.replog.core.NodeState;
import io.replog.core.stream.CatalogEntry;
import io.replog.history.KnownSeals;
import io.replog.storage.DataDirectory;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.ServedCatalog;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest offer or keep that a {@link LocalLog} has applied, and the one that the node has saved
 * and obeys. A replay meets older ones, which have no effect. On the node's thread only.
 */
public final class CatalogEntries {
  private static final Logger LOG = LoggerFactory.getLogger(CatalogEntries.class);

  private final DataDirectory directory;
  private final KnownSeals seals;
  private final long forgottenUpTo;
  private @Nullable CatalogEntry applied;
  private @Nullable CatalogEntry saved;

  public CatalogEntries(DataDirectory directory) {
    this.directory = directory;
    this.seals =
        new KnownSeals(
            () -> Era.of(Math.max(directory.state().logEpoch(), directory.log().lastEpoch())));
    try {
      saved = directory.kept().directory().readCurrent();
    } catch (KeptFileException e) {
      LOG.warn("replaying the whole log to find the catalog reason={}", e.getMessage());
    }
    if (saved != null) {
      apply(saved);
    }
    forgottenUpTo = needsReplay() ? directory.log().lastSequence() : 0;
  }

  /**
   * Returns whether the node may have obeyed a later entry before it lost {@code kept/current}. Its
   * saved commit mark can lag behind that entry, whose files must stay.
   */
  public boolean mayHaveForgottenAfter(long sequence) {
    return sequence < Math.min(forgottenUpTo, directory.log().lastSequence());
  }

  /** From any thread. */
  public KnownSeals seals() {
    return seals;
  }

  /** Returns the newest committed entry that this node knows. */
  public @Nullable CatalogEntry applied() {
    return applied;
  }

  /** Returns the entry in {@code kept/current}. It is committed, and was durable in this log. */
  public @Nullable CatalogEntry saved() {
    return saved;
  }

  /** Returns whether a restart would know the newest entry without a replay. */
  public boolean isSaved() {
    return Objects.equals(applied, saved);
  }

  public void onSaved(CatalogEntry entry) {
    saved = entry;
  }

  /** Returns whether {@code kept/current} may be lost, so that a replay must find the entry. */
  boolean needsReplay() {
    return saved == null && directory.state().usesKeptFiles();
  }

  /** Saves format 2 before the log needs kept files, even if no peer has told of them. */
  void beforeAppend(List<Frame> frames) {
    for (Frame frame : frames) {
      NodeState state = directory.state();
      if (!state.usesKeptFiles() && CatalogEntry.of(frame, state.clusterId()) != null) {
        directory.saveState(state.withKeptFiles());
      }
    }
  }

  void onApplied(Frame frame) {
    CatalogEntry entry = CatalogEntry.of(frame, directory.state().clusterId());
    if (entry != null && entry.isNewerThan(applied)) {
      apply(entry);
    }
  }

  private void apply(CatalogEntry entry) {
    applied = entry;
    seals.onApplied(entry);
  }

  /** Returns how far this node may trim its log: to the boundary that its readers know. */
  long keepFrom() {
    ServedCatalog catalog = directory.kept().published();
    if (catalog != null) {
      return catalog.boundary().sequence();
    }
    return directory.state().usesKeptFiles() ? 1 : Long.MAX_VALUE;
  }
}
