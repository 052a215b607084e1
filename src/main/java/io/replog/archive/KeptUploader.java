package io.replog.archive;

import static java.util.Objects.requireNonNull;

import io.replog.core.DamagedFrameException;
import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the kept files, catalogs and {@link CatalogMarker}s of the active master to the store, for
 * an {@link UploadSession}. It uploads again what the store has lost and the master still has, and
 * reports the other files. It makes no request in a cluster without compaction.
 *
 * <p>On the upload thread only, unless a method says otherwise.
 */
final class KeptUploader {
  private static final Logger LOG = LoggerFactory.getLogger(KeptUploader.class);
  private static final int FILES_PER_ROUND = 16;

  /** Further keeps lose their markers, which makes a restore to their time read more packs. */
  private static final int MAX_UNMARKED = 1000;

  private final EraDirectory directory;
  private final KeptObjects objects;
  private final KeptDirectory local;
  private final SegmentedLog log;
  private final Queue<CatalogEntry> unmarked = new ArrayBlockingQueue<>(MAX_UNMARKED);
  private volatile @Nullable CatalogEntry newest;
  private volatile @Nullable CatalogEntry newestKeep;
  private volatile @Nullable CatalogEntry complete;
  private volatile List<Hash> toGiveUp = List.of();

  /** The catalogs of the newest entry that the store has. */
  private final Map<Hash, Catalog> catalogs = new HashMap<>();

  private final Set<Catalog.File> damaged = new HashSet<>();
  private final Set<Catalog.File> confirmed = new HashSet<>();
  private @Nullable Map<String, EraDirectory> listed;
  private @Nullable CatalogEntry marked;
  private List<Catalog.File> missing = List.of();
  private long samples;
  private boolean mayGiveUp;

  KeptUploader(EraDirectory directory, KeptDirectory local, SegmentedLog log) {
    this.directory = directory;
    this.objects = new KeptObjects(() -> directory);
    this.local = local;
    this.log = log;
    this.samples = log.lastSequence();
  }

  /** Takes a committed offer or keep. On the node's thread. */
  void follow(CatalogEntry entry) {
    if (entry.next() == null && entry.isNewerThan(newestKeep)) {
      var _ = unmarked.offer(entry);
      newestKeep = entry;
    }
    if (entry.isNewerThan(newest)) {
      newest = entry;
    }
  }

  /** Returns whether the store has an entry's last catalog with its files. From any thread. */
  boolean has(CatalogEntry entry) {
    return entry.equals(complete);
  }

  /** Returns the files that the nodes have left to the archive, and that it lacks. */
  List<Catalog.File> missing() {
    return missing;
  }

  /** Returns the missing files that an operator has agreed to lose. From any thread. */
  List<Hash> toGiveUp() {
    return toGiveUp;
  }

  /** Looks for an operator's consent to the loss of the missing files. */
  void readConsent() {
    mayGiveUp = directory.hasKeptFiles() && Consent.GIVE_UP_FILES.isGiven(directory);
  }

  /**
   * Applies the consent to the result of the last {@link #upload}. The consent stays in the store
   * until the log has recorded every loss, so the next master goes on.
   */
  void followConsent() {
    CatalogEntry entry = newest;
    if (!mayGiveUp || entry == null || !catalogs.containsKey(entry.catalog())) {
      toGiveUp = List.of();
      return;
    }
    toGiveUp =
        missing.stream()
            .filter(file -> !listed().containsKey(KeptObjects.nameOf(file)))
            .map(Catalog.File::name)
            .filter(name -> !local.has(name))
            .toList();
    if (toGiveUp.isEmpty()) {
      Consent.GIVE_UP_FILES.useUp(directory);
      mayGiveUp = false;
    }
  }

  /** Makes the next call list the files. */
  void listAgain() {
    listed = null;
    complete = null;
  }

  /** Makes the next call also check the catalogs and the newest marker. */
  void forgetStore() {
    listAgain();
    marked = null;
    catalogs.clear();
  }

  /** Uploads what the store lacks. Returns false if files are left for the next round. */
  boolean upload(Inspector inspector) {
    CatalogEntry entry = newest;
    if (entry == null) {
      return true;
    }
    mark(inspector);
    if (has(entry)) {
      return true;
    }
    catalogs.keySet().retainAll(entry.catalogs());
    entry.catalogs().forEach(name -> uploadCatalog(name, inspector));
    List<Catalog.File> due =
        entry.catalogs().stream()
            .flatMap(name -> lacking(entry, name).stream())
            .filter(file -> local.has(file.name()))
            .distinct()
            .toList();
    due.stream().limit(FILES_PER_ROUND).forEach(file -> uploadFile(file, inspector));
    Catalog offered = catalogs.get(entry.next());
    // an erasure builds files of which the store will have the only copy
    due.stream()
        .limit(FILES_PER_ROUND)
        .filter(file -> offered != null && file.last() < offered.localFrom())
        .forEach(this::download);
    Catalog inForce = catalogs.get(entry.catalog());
    // this master may still fetch the other files from a node
    missing =
        inForce == null
            ? List.of()
            : lacking(entry, entry.catalog()).stream()
                .filter(file -> file.last() < inForce.localFrom())
                .toList();
    if (entry.catalogs().isEmpty() || isStored(entry, entry.catalogs().getLast())) {
      complete = entry;
    }
    return due.size() <= FILES_PER_ROUND;
  }

  /** Downloads and checks one file: a damaged one, which may be repaired, or else the next one. */
  void checkSample(Inspector inspector) {
    CatalogEntry entry = newest;
    Catalog catalog = entry == null ? null : catalogs.get(entry.catalog());
    if (entry == null || catalog == null) {
      return;
    }
    List<Catalog.File> all = needed(entry, catalog);
    List<Catalog.File> suspects = all.stream().filter(damaged::contains).toList();
    List<Catalog.File> files = suspects.isEmpty() ? all : suspects;
    if (!files.isEmpty()) {
      Catalog.File file = files.get(Math.floorMod(samples++, files.size()));
      if (listed().containsKey(KeptObjects.nameOf(file))) {
        var _ = download(file);
        var _ = upload(inspector);
      }
    }
  }

  /**
   * Returns whether the store has intact copies of the local files that end before a sequence. The
   * answer is also false while files are left to check or to upload.
   */
  boolean confirm(Catalog catalog, long before) {
    CatalogEntry entry = newest;
    List<Catalog.File> files =
        catalog.localFiles().stream()
            .filter(file -> file.last() < before)
            .filter(file -> entry == null || !entry.lost().contains(file.name()))
            .toList();
    listAgain();
    confirmed.retainAll(Set.copyOf(files));
    confirmed.removeIf(file -> !isStored(file));
    for (Catalog.File file :
        files.stream()
            .filter(file -> isStored(file) && !confirmed.contains(file))
            .limit(FILES_PER_ROUND)
            .toList()) {
      if (hasLocalMd5(file) || download(file)) {
        confirmed.add(file);
      }
    }
    boolean isConfirmed = confirmed.size() == files.size();
    if (isConfirmed) {
      confirmed.clear();
    }
    return isConfirmed;
  }

  /**
   * Returns how far the floor may rise toward a sequence: a restore of the newest keep needs the
   * packs from its boundary on. Fails unless the store has all that replaces the earlier packs.
   */
  long limitFloor(long wanted, Uploader packs) throws DamagedFrameException {
    CatalogEntry entry = newest;
    if (entry == null || entry.catalog() == null) {
      return wanted;
    }
    forgetStore();
    var _ = upload(packs.inspector());
    CatalogEntry keep = marked;
    if (keep != null) {
      packs.upload(keep.sequence(), keep.sequence());
    }
    if (keep == null || packs.archived() < keep.sequence() || !isStored(keep, keep.catalog())) {
      throw new ArchiveException("the archive does not have all kept files of the newest catalog");
    }
    return Math.min(wanted, requireNonNull(catalogs.get(keep.catalog())).boundary().sequence());
  }

  /** Returns the newest keep that has a marker, if the listing has all its files now; else null. */
  @Nullable CatalogEntry storedKeep(Inspector inspector) {
    forgetStore();
    var _ = upload(inspector);
    return marked != null && isStored(marked, marked.catalog()) ? marked : null;
  }

  /** Returns whether the store's copy is intact. The next round replaces one that is not. */
  boolean isIntact(Catalog.File file) {
    return isStored(file) && (hasLocalMd5(file) || download(file));
  }

  /** Returns the files of the newest entry. */
  List<Catalog.File> namedFiles() {
    return catalogs.values().stream().flatMap(catalog -> catalog.files().stream()).toList();
  }

  /** A marker precedes its files, so that no restore takes the packs alone for the whole log. */
  private void mark(Inspector inspector) {
    for (CatalogEntry keep; (keep = unmarked.peek()) != null; unmarked.remove()) {
      mark(keep, inspector);
    }
    CatalogEntry keep = newestKeep;
    if (keep != null) {
      mark(keep, inspector);
    }
  }

  private void mark(CatalogEntry keep, Inspector inspector) {
    Hash catalog = keep.catalog();
    if (catalog != null && keep.isNewerThan(marked) && isInLog(keep)) {
      inspector.checkOrigin();
      directory.mark(new CatalogMarker(directory, keep.sequence(), catalog).key());
      marked = keep;
    }
  }

  /**
   * After a recovery, a node may obey a keep that its shorter log lacks. A saved keep may lack
   * fields that its entry has, so only the places are compared.
   */
  private boolean isInLog(CatalogEntry keep) {
    return log.frameAt(keep.sequence())
        .map(frame -> CatalogEntry.of(frame, keep.cluster()))
        .filter(found -> found.epoch() == keep.epoch() && found.sequence() == keep.sequence())
        .isPresent();
  }

  private void uploadCatalog(Hash name, Inspector inspector) {
    if (catalogs.containsKey(name) || !local.has(name)) {
      return;
    }
    Catalog catalog;
    try {
      catalog = local.readCatalog(name);
    } catch (KeptFileException e) {
      local.markDamaged(name, e);
      return;
    }
    inspector.checkOrigin();
    put(directory.key(KeptObjects.CATALOGS + name), catalog.encode());
    catalogs.put(name, catalog);
  }

  private void uploadFile(Catalog.File file, Inspector inspector) {
    Optional<byte[]> bytes = readLocal(file);
    if (bytes.isPresent()) {
      String name = KeptObjects.nameOf(file);
      EraDirectory era = listed().getOrDefault(name, directory); // replaces a damaged copy
      inspector.checkOrigin();
      put(era.key(name), bytes.get());
      listed().put(name, era);
      damaged.remove(file);
    }
  }

  private void put(String key, byte[] bytes) {
    ObjectStore store = directory.store();
    if (!store.create(key, ByteBuffer.wrap(bytes))
        && !Arrays.equals(bytes, store.read(key, 0, bytes.length + 1))) {
      LOG.warn("replacing a damaged object in the archive key={}", key);
      store.delete(key);
      if (!store.create(key, ByteBuffer.wrap(bytes))) {
        throw new ArchiveException("cannot replace the damaged object " + key);
      }
    }
  }

  /** Returns the checked bytes; empty if the local file needs repair, or a step has deleted it. */
  private Optional<byte[]> readLocal(Catalog.File file) {
    try {
      byte[] bytes = local.source(file.name()).read(0, Math.toIntExact(file.bytes()));
      KeptFile.of(file.name(), bytes).verify();
      return Optional.of(bytes);
    } catch (IOException e) {
      local.markDamaged(file.name(), StorageException.of(KeptDirectory.path(file.name()), e));
    } catch (KeptFileException e) {
      local.markDamaged(file.name(), e);
    }
    return Optional.empty();
  }

  private boolean hasLocalMd5(Catalog.File file) {
    String name = KeptObjects.nameOf(file);
    String files = requireNonNull(listed().get(name)).key(KeptObjects.FILES);
    String md5 =
        directory
            .store()
            .listWithMd5(files, ObjectName.number(file.builtAt()), FILES_PER_ROUND)
            .getOrDefault(name.substring(KeptObjects.FILES.length()), "");
    return !md5.isEmpty()
        && readLocal(file)
            .filter(bytes -> md5.equals(Inspector.md5(ByteBuffer.wrap(bytes))))
            .isPresent();
  }

  /** Returns whether the store's copy is intact, and remembers that. */
  private boolean download(Catalog.File file) {
    Optional<String> damage = objects.damageOf(file);
    if (damage.isPresent() ? damaged.add(file) : damaged.remove(file)) {
      damage.ifPresent(
          why -> LOG.warn("the archive's copy of a kept file needs repair why={}", why));
      complete = null;
    }
    return damage.isEmpty();
  }

  private boolean isStored(CatalogEntry entry, @Nullable Hash catalog) {
    return catalogs.containsKey(catalog) && lacking(entry, catalog).isEmpty();
  }

  private boolean isStored(Catalog.File file) {
    return listed().containsKey(KeptObjects.nameOf(file)) && !damaged.contains(file);
  }

  private List<Catalog.File> lacking(CatalogEntry entry, @Nullable Hash name) {
    Catalog catalog = catalogs.get(name);
    return catalog == null
        ? List.of()
        : needed(entry, catalog).stream().filter(file -> !isStored(file)).toList();
  }

  private static List<Catalog.File> needed(CatalogEntry entry, Catalog catalog) {
    return catalog.files().stream().filter(file -> !entry.lost().contains(file.name())).toList();
  }

  private Map<String, EraDirectory> listed() {
    if (listed == null) {
      listed = objects.list();
    }
    return listed;
  }
}
