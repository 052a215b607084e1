package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.DiskSpace;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells the {@link KeptFetcher} which missing file is next, and when. Catalogs come first, and then
 * the files that something waits for. A master fetches the others once it has copied the log's
 * tail. While nothing needs them, it rests as long as each file took, because the volumes also
 * serve the fsyncs of appends. On the node's thread only.
 */
public final class Backfill {
  /** The oldest streams lie in the missing files, so their deletion frees nothing on this disk. */
  public static final String REMEDY_WITHOUT_ROOM =
      "enlarge it, let a master with a larger disk lead, or delete the newest streams, whose files"
          + " this master fetches first";

  /** Whoever waits repeats {@link #hurry} at every heartbeat. */
  private static final int HEARTBEATS_OF_HURRY = 4;

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final LocalHistory history;
  private final KeptInventory inventory;
  private final Map<Hash, MissingFile> missing;
  private final FileSources sources;
  private final BooleanSupplier mayRest;
  private final Runnable onRested;
  private final Set<Hash> wanted = new LinkedHashSet<>();
  private @Nullable String awaitedBy;
  private int heartbeatsOfHurry;
  private long restUntilNanos;
  private boolean hasCopiedTail;
  private long lastSequenceAtHeartbeat = -1;
  private boolean waitsForRoom;

  /**
   * @param mayRest whether the other nodes have the files, and need none from this node
   */
  Backfill(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      LocalHistory history,
      KeptInventory inventory,
      FileSources sources,
      BooleanSupplier mayRest,
      Runnable onRested) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.history = history;
    this.inventory = inventory;
    this.missing = inventory.missing();
    this.sources = sources;
    this.mayRest = mayRest;
    this.onRested = onRested;
    this.restUntilNanos = loop.nanoTime();
  }

  /**
   * Ends the rests for a few heartbeats, because something waits for all files.
   *
   * @param what such as "an erasure", for operators
   */
  public void hurry(String what) {
    awaitedBy = what;
    heartbeatsOfHurry = HEARTBEATS_OF_HURRY;
  }

  /** Fetches these files before the others, and without a rest. */
  public void want(Collection<Hash> names) {
    names.stream().filter(missing::containsKey).forEach(wanted::add);
  }

  /** Returns what waits for all files, or null. */
  @Nullable String awaitedBy() {
    return awaitedBy;
  }

  /** Called at every heartbeat of a master-capable node. */
  void tick() {
    if (heartbeatsOfHurry > 0 && --heartbeatsOfHurry == 0) {
      awaitedBy = null;
    }
    CatalogEntry entry = history.catalogEntries().saved();
    hasCopiedTail |= entry != null && localLog.lastSequence() == lastSequenceAtHeartbeat;
    lastSequenceAtHeartbeat = localLog.lastSequence();
    wanted.removeIf(name -> !missing.containsKey(name));
    want(missingFilesOfWindow());
  }

  /** Returns the file to fetch now, or null. */
  @Nullable MissingFile next(Set<Hash> tried) {
    CatalogEntry entry = history.catalogEntries().saved();
    if (entry == null) {
      return null;
    }
    hasCopiedTail |= !sources.hasPeerAfter(entry.sequence());
    long room = room(entry);
    waitsForRoom = false;
    MissingFile urgent =
        Stream.concat(
                Stream.concat(
                    entry.catalogs().stream(), Stream.ofNullable(history.kept().lastMissed())),
                wanted.stream())
            .filter(name -> missing.containsKey(name) && !tried.contains(name))
            .map(missing::get)
            .filter(file -> fits(file, room))
            .findFirst()
            .orElse(null);
    boolean mustWait = inventory.isOfMaster() && (!hasCopiedTail || (isResting() && isCalm()));
    return urgent != null || mustWait
        ? urgent
        : missing.values().stream()
            .filter(file -> !tried.contains(file.name()) && fits(file, room))
            .findFirst()
            .orElse(null);
  }

  /** Returns whether {@link #next} has passed over a file to spare the reserve. */
  boolean waitsForRoom() {
    return waitsForRoom;
  }

  /**
   * Returns how much a master's backfill may take without the reserve, which deletions and their
   * steps need. The reserve is open to a standby that frees its previous files afterwards. It is
   * also open if all files then fit, and steps or other nodes wait for them.
   */
  private long room(CatalogEntry entry) {
    boolean isBackfill =
        inventory.isOfMaster()
            && Objects.equals(inventory.servedName(), entry.catalog())
            && sources.hasCompletePeer(); // otherwise only requests can tell which files are lost
    Long free = isBackfill ? localLog.space().measure() : null;
    if (free == null || (inventory.missingBytes() < free && !mayRest.getAsBoolean())) {
      return Long.MAX_VALUE;
    }
    return free
        - DiskSpace.reserveBytes(localLog.log().segmentBytes(), localLog.streams().memoryBytes());
  }

  /** A wanted file may use one segment of the reserve. The other one is for its rewrite. */
  private boolean fits(MissingFile file, long room) {
    boolean fits =
        file.bytes() <= room
            || (wanted.contains(file.name())
                && file.bytes() - localLog.log().segmentBytes() <= room)
            || file.isCatalog()
            || !file.isInForce()
            || history.kept().directory().wasDamaged(file.name());
    waitsForRoom |= !fits;
    return fits;
  }

  /** Returns whether a file that has failed must not wait until all others have had their turn. */
  boolean isUrgent(Hash name) {
    MissingFile file = missing.get(name);
    return file != null
        && (file.isCatalog() || wanted.contains(name) || name.equals(history.kept().lastMissed()));
  }

  void onFetched(Hash name, Duration took) {
    wanted.remove(name);
    if (!missing.isEmpty() && !isResting() && isCalm()) {
      restUntilNanos = loop.nanoTime() + took.toNanos();
      var _ = loop.schedule(took, onRested);
    }
  }

  /**
   * Returns the missing files that may have keys of the deduplication window. Only an erasure moves
   * keys there, and its seal then stays in the log. A new master rejects keyed appends without
   * them.
   */
  List<Hash> missingFilesOfWindow() {
    CatalogEntry entry = history.catalogEntries().saved();
    ServedCatalog catalog = history.kept().published();
    List<Hash> names = new ArrayList<>();
    if (entry == null
        || catalog == null
        || missing.isEmpty()
        || entry.erasure().requested() < localLog.log().firstSequence()) {
      return names;
    }
    long bytes = 0;
    for (Catalog.File file : catalog.localFiles().reversed()) {
      if (localLog.lastSequence() - file.last() >= config.appends().deduplicationEntries()
          || bytes >= config.appends().deduplicationBytes()) {
        break;
      }
      bytes += file.messageBytes();
      if (file.messages() > 0 && missing.containsKey(file.name())) {
        names.add(file.name());
      }
    }
    return names;
  }

  private boolean isResting() {
    return loop.nanoTime() - restUntilNanos < 0;
  }

  /** A standby that still serves its previous catalog cannot trim its log. */
  private boolean isCalm() {
    CatalogEntry entry = history.catalogEntries().saved();
    return awaitedBy == null
        && entry != null
        && Objects.equals(inventory.servedName(), entry.catalog())
        && mayRest.getAsBoolean();
  }
}
