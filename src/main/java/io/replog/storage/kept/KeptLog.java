package io.replog.storage.kept;

import io.replog.core.Hash;
import io.replog.core.stream.Prefixes;
import io.replog.storage.kept.KeptMessages.Copies;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The kept files as readers see them. The node publishes a catalog here before it deletes the files
 * of the previous one, and before it trims its log to the new boundary. So a reader asks the log
 * first, and this class second. Thread-safe.
 */
public final class KeptLog {
  private static final int CACHE_BYTES = 8 << 20;

  /** Enough for two files. The garbage collector takes this cache when the heap runs short. */
  private static final long SCAN_CACHE_BYTES =
      Math.min(40 << 20, Runtime.getRuntime().maxMemory() / 9);

  /** The kept files in the archive. Its calls block, and may throw the archive's exceptions. */
  public interface Remote {
    KeptFile.Source source(Catalog.File file);

    /** Returns the bytes of a catalog, unchecked. */
    byte[] catalog(Hash name) throws IOException;
  }

  /** The kept files on the secondaries, for a master that lacks some. */
  public interface Secondaries {
    /** Returns whether the file belongs on the secondaries' disks. Does not block. */
    boolean shouldHave(Catalog.File file);

    /**
     * Returns the bytes of a file, unchecked. Its reads block. They throw {@link
     * NoSuchFileException} if every secondary lacks the file, and otherwise {@link
     * NoAnswerException}.
     */
    KeptFile.Source source(Catalog.File file);

    /** Returns the threads that may wait for the secondaries; null while no file is missing. */
    @Nullable Executor readers();

    /** Blocks until the catalog has arrived, or the time is up. */
    void awaitCatalog();
  }

  /** No peer has sent a part of a file in time. One of them may have it. */
  public static final class NoAnswerException extends IOException {
    private static final long serialVersionUID = 1;

    public NoAnswerException() {
      super("no other node has sent it");
    }
  }

  /** Ends a read that has to begin again on threads that may wait for another machine. */
  public static final class NeedsArchive extends RuntimeException {
    private static final long serialVersionUID = 1;

    NeedsArchive() {
      super(null, null, false, false);
    }
  }

  /**
   * @param isExpected whether the cluster has a catalog, or may have one
   */
  private record View(@Nullable ServedCatalog catalog, boolean isExpected) {}

  private final KeptDirectory directory;
  private final LongSupplier logStart;
  private final KeptCache cache = new KeptCache(CACHE_BYTES);
  private volatile SoftReference<@Nullable KeptCache> scanCache = new SoftReference<>(null);
  private volatile View view = new View(null, false);
  private volatile @Nullable Remote remote;
  private volatile @Nullable Secondaries secondaries;
  private volatile @Nullable Hash lastMissed;
  private volatile boolean mayGetCatalog;
  private volatile boolean isFilling;

  /**
   * @param logStart returns the first sequence of the node's log
   */
  public KeptLog(KeptDirectory directory, LongSupplier logStart) {
    this.directory = directory;
    this.logStart = logStart;
  }

  public KeptDirectory directory() {
    return directory;
  }

  public @Nullable Remote remote() {
    return remote;
  }

  public void setRemote(@Nullable Remote archive) {
    remote = archive;
  }

  /** Lets a master's reads use the secondaries' files. */
  public void setSecondaries(Secondaries others) {
    secondaries = others;
  }

  /** See {@link Secondaries#readers}. */
  public @Nullable Executor secondaryReaders() {
    Secondaries others = secondaries;
    return others == null ? null : others.readers();
  }

  /** Sets the catalog for all later reads. */
  public void publish(Catalog catalog) {
    view = new View(new ServedCatalog(catalog), true);
  }

  /** Sets whether the cluster may have a catalog, even if this node has none. */
  public void expectCatalog(boolean isExpected) {
    ServedCatalog served = published();
    view = new View(served, isExpected || served != null);
  }

  /**
   * Sets what is only yet to come if this node lacks it, and so is no damage.
   *
   * @param catalog false once the node has asked its peers in vain
   * @param files whether the node still fetches its first set of files
   */
  public void setYetToCome(boolean catalog, boolean files) {
    mayGetCatalog = catalog;
    isFilling = files;
  }

  /** Returns whether a file that this disk lacks is only yet to come. */
  public boolean isFilling() {
    return isFilling;
  }

  /** Returns whether {@link #awaitCatalog} would block. Only a master's readers wait. */
  public boolean awaitsCatalog() {
    return secondaries != null && mayGetCatalog && lacksCatalog(logStart.getAsLong(), view);
  }

  /** Waits briefly for a catalog that is on its way. Call it only where a read may use peers. */
  public void awaitCatalog() {
    Secondaries others = secondaries;
    if (others != null && awaitsCatalog()) {
      others.awaitCatalog();
    }
  }

  /** Returns the published catalog, even if it does not reach the log. */
  public @Nullable ServedCatalog published() {
    return view.catalog();
  }

  /**
   * Returns the catalog for the entries before the log; null if the cluster has none.
   *
   * @throws KeptFileException if this node does not have it yet
   */
  public @Nullable ServedCatalog catalog() {
    long first = logStart.getAsLong();
    View now = view;
    if (lacksCatalog(first, now)) {
      throw new KeptFileException(
          "this node still fetches the catalog of the entries before " + first,
          mayGetCatalog ? new NoAnswerException() : null);
    }
    return now.catalog();
  }

  private static boolean lacksCatalog(long first, View view) {
    ServedCatalog catalog = view.catalog();
    return view.isExpected() && first > (catalog == null ? 1 : catalog.boundary().sequence());
  }

  /** Returns the first sequence of the log or of a kept file; 1 while the catalog is unknown. */
  public long firstSequence() {
    long first = logStart.getAsLong();
    try {
      ServedCatalog catalog = catalog();
      return catalog == null || catalog.files().isEmpty()
          ? first
          : Math.min(first, catalog.files().getFirst().first());
    } catch (KeptFileException unknown) {
      return 1;
    }
  }

  /** Runs a read of a catalog's files, and again on the next catalog if a step has replaced one. */
  <T extends @Nullable Object> T retrying(ServedCatalog catalog, Function<ServedCatalog, T> read) {
    try {
      return read.apply(catalog);
    } catch (KeptFileException e) {
      ServedCatalog next = catalog();
      if (next == null || next.equals(catalog)) {
        throw e;
      }
      return retrying(next, read);
    }
  }

  /**
   * Reads each block of a file from the first of its {@link FileCopies} that has it intact.
   *
   * @throws NeedsArchive unless the local copy suffices or the read may use other machines
   */
  public <T extends @Nullable Object> T read(
      Catalog.File file, boolean mayUseArchive, Function<KeptFile, T> read) {
    return read.apply(new KeptFile(file.name(), file.bytes(), copies(file, mayUseArchive), cache));
  }

  /**
   * Like {@link #read}, for the stream entries of some prefixes in the order of the log. Each page
   * of such a read needs most blocks of the file again, so these reads have a cache of their own.
   */
  public KeptMatches matches(
      Catalog.File file, boolean mayUseArchive, Prefixes prefixes, long from, long upTo) {
    KeptCache blocks = scanCache.get();
    if (blocks == null) {
      blocks = new KeptCache(SCAN_CACHE_BYTES);
      scanCache = new SoftReference<>(blocks);
    }
    return new KeptFile(file.name(), file.bytes(), copies(file, mayUseArchive), blocks)
        .matches(prefixes, from, upTo);
  }

  /** Returns whether a read may find a file on a secondary or in the archive. */
  public boolean mayBeElsewhere(Catalog.File file) {
    Secondaries others = secondaries;
    return remote != null || (others != null && others.shouldHave(file));
  }

  /** Returns the unchecked bytes of a file from wherever they are. Its reads may block. */
  public FileCopies copies(Catalog.File file) {
    return copies(file, true);
  }

  /** Reads from the local copy of a file, and reports damage for repair. */
  public <T extends @Nullable Object> T readLocal(Catalog.File file, Function<KeptFile, T> read) {
    try {
      return read.apply(
          new KeptFile(file.name(), file.bytes(), directory.source(file.name()), cache));
    } catch (KeptFileException e) {
      if (e.file().equals(KeptDirectory.path(file.name()))) {
        onLocalFailure(file, e);
      }
      throw e;
    }
  }

  /** Returns the file that a reader has missed last, which the node fetches first. */
  public @Nullable Hash lastMissed() {
    return lastMissed;
  }

  /** Returns whether the cluster has a catalog, or may have one. */
  public boolean isExpected() {
    return view.isExpected();
  }

  /** Runs a read of the kept messages as in {@link #retrying}; empty without a catalog. */
  public <T> Optional<T> messages(Copies copies, Function<KeptMessages, Optional<T>> read) {
    if (copies != Copies.DISK) {
      awaitCatalog();
    }
    ServedCatalog catalog = catalog();
    return catalog == null
        ? Optional.empty()
        : retrying(catalog, now -> read.apply(new KeptMessages(this, now, copies)));
  }

  /** Returns a message of the files that belong on this node's disk. */
  public Optional<KeptMessages.Message> localMessage(long sequence) {
    return messages(Copies.DISK, kept -> kept.messageAt(sequence));
  }

  /** Returns whether {@link #localMessage} may find one before a sequence. Reads no file. */
  public boolean mayHaveLocalMessagesBefore(long sequence) {
    try {
      return messages(Copies.DISK, kept -> Optional.of(kept.mayHaveBefore(sequence))).orElse(false);
    } catch (KeptFileException unknownCatalog) {
      return true;
    }
  }

  /** Returns a lookup for the entries of one read of a stream. */
  public KeptLookup lookup(boolean mayUseArchive) {
    return lookup(mayUseArchive, null);
  }

  /**
   * Like {@link #lookup(boolean)}, for a step of compaction.
   *
   * @param fixed the only catalog that the lookup reads; null to follow the published one
   */
  public KeptLookup lookup(boolean mayUseArchive, @Nullable Catalog fixed) {
    return new KeptLookup(this, mayUseArchive, fixed);
  }

  /** Like {@link #read}, without the archive. */
  <T extends @Nullable Object> T readFromNodes(Catalog.File file, Function<KeptFile, T> read) {
    var copies = new FileCopies(this, file, secondaries, null, true);
    return read.apply(new KeptFile(file.name(), file.bytes(), copies, cache));
  }

  void onLocalFailure(Catalog.File file, KeptFileException failure) {
    directory.markDamaged(file.name(), failure);
    lastMissed = file.name();
  }

  private FileCopies copies(Catalog.File file, boolean mayUseOtherMachines) {
    return new FileCopies(this, file, secondaries, remote, mayUseOtherMachines);
  }
}
