package io.replog.sim;

import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.FrameChecker;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.Membership;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.NodeProbe;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Checks compaction against the committed log. It knows from the entries' text which of them each
 * stream reads, and looks at the disks as a power failure would leave them.
 */
final class KeptInvariants {
  /** The entries of each append of a stream, also of the inherited ones. */
  private record Read(List<List<Entry>> appends, boolean isTrimmedWithLog) {}

  /** What a node's last check has seen. */
  private record Seen(
      SimDisk disk,
      UUID store,
      long epoch,
      Membership membership,
      CatalogEntry saved,
      long changes,
      long first) {}

  private final CommittedLog log;
  private final EntryAges ages;
  private final Map<String, Read> live = new TreeMap<>();
  private final List<Entry> parts = new ArrayList<>();
  private final List<Entry> messages = new ArrayList<>();
  private final Map<Hash, byte[]> intactCopies = new HashMap<>();
  private final Map<SimNode, Seen> seen = new LinkedHashMap<>();

  private final Map<Long, Long> diedAt = new HashMap<>();
  private final FileHolders holders = new FileHolders();
  private final GivenUpFiles givenUp = new GivenUpFiles(intactCopies::get);
  private final Set<Hash> listedFiles = new LinkedHashSet<>();
  private final boolean leavesBehind;
  private long checked;
  private long frameEnd;
  private CatalogEntry keep;
  private Catalog catalog;
  private long steps;
  private long newestEpoch;
  private SimNode leader;
  private Membership seats = Membership.FOUNDING;
  private boolean mayGiveUp = true;

  KeptInvariants(CommittedLog log, EntryAges ages, boolean leavesBehind) {
    this.leavesBehind = leavesBehind;
    this.log = log;
    this.ages = ages;
  }

  /** The run has neither retention nor trims. */
  void keepAllMessages() {
    mayGiveUp = false;
  }

  /** The operator gives up a file that has live entries. */
  void acceptLoss() {
    live.replaceAll((_, read) -> new Read(new ArrayList<>(), read.isTrimmedWithLog()));
    messages.clear();
  }

  /** A cap will drop the appends that a stream has now. */
  void acceptLossOf(String stream) {
    live.computeIfPresent(
        stream, (_, read) -> new Read(new ArrayList<>(), read.isTrimmedWithLog()));
  }

  FileHolders holders() {
    return holders;
  }

  long steps() {
    return steps;
  }

  /** Returns the committed catalog, or null. */
  Catalog catalog() {
    return catalog;
  }

  /** Returns whether kept files stand in for a trimmed entry. */
  boolean covers(long sequence) {
    return catalog != null && catalog.covers(sequence);
  }

  /**
   * Returns the live entries that belong on the disks: neither given up, nor left to the archive.
   */
  List<Entry> onDisks() {
    if (catalog == null) {
      return List.of();
    }
    return liveEntries().stream()
        .filter(
            entry -> {
              Catalog.File file = catalog.fileOf(entry.sequence());
              return file == null
                  ? entry.sequence() >= catalog.boundary().sequence()
                  : file.last() >= catalog.localFrom() && !keep.lost().contains(file.name());
            })
        .toList();
  }

  /** Returns the files of any committed catalog that a disk has intact. */
  List<Hash> filesOn(SimDisk disk) {
    return listedFiles.stream()
        .filter(name -> Arrays.equals(disk.onMedium(KeptDirectory.path(name)), intactCopy(name)))
        .toList();
  }

  byte[] intactCopy(Hash name) {
    return intactCopies.get(name);
  }

  void check(SimNode node, long nowNanos) {
    if (!node.knowsKeptFiles()
        && (node.state().usesKeptFiles() || (keep != null && node.activeEpoch() > keep.epoch()))) {
      throw new Violation("C5", node.id() + " of an earlier release takes part after the fence");
    }

    if (!node.state().usesKeptFiles()) {
      return;
    }
    Seen now =
        new Seen(
            node.disk(),
            node.state().store(),
            node.activeEpoch(),
            node.state().membership(),
            NodeProbe.savedCatalogEntry(node.node()),
            node.node().kept().directory().changes(),
            node.node().log().firstSequence());
    Seen before = seen.put(node, now);
    long stepsBefore = steps;
    if (!now.equals(before)) {
      copyFiles(node.disk());
    }
    while (checked < log.last()) {
      onCommitted(log.at(++checked), nowNanos);
    }
    if (steps > stepsBefore) {
      holders.onKept(keep, node.mirror().last());
    }
    if (now.equals(before) && steps == stepsBefore) {
      return;
    }
    if (keep != null) {
      givenUp.check(node, keep.lost());
    }
    boolean replaysEntry = now.saved() == null && node.disk().hasBadSector("kept/current");
    if (before != null && before.disk() == now.disk() && !node.wasHarmed() && !replaysEntry) {
      checkChange(node, before, now);
    }
    if (now.epoch() >= Math.max(1, newestEpoch)) {
      newestEpoch = now.epoch();
      seats = now.membership();
      leader = node;
      holders.onMembership(seats);
    }
    List<FileHolders.Holder> all = new ArrayList<>();
    seen.forEach(
        (other, state) -> {
          if (!other.master() && other.disk() == state.disk()) {
            all.add(new FileHolders.Holder(other.id(), state.store(), missingAt(other) == null));
            if (!leavesBehind && QuorumOracle.seated(seats, state.store())) {
              requireFiles(other, "has a seat");
            }
          }
        });
    holders.check(all, leader != null && !leader.wasHarmed() && missingAt(leader) == null);
  }

  /** Checks a disk after the faults and the steps have ended. */
  void checkBound(SimNode node, long windowEntries) {
    long liveBytes = 0;
    long windowBytes = 0;
    for (Entry entry : liveEntries()) {
      liveBytes += entry.payload().length + 100;
    }
    for (long at = Math.max(1, log.last() - windowEntries); at <= log.last(); at++) {
      windowBytes += log.at(at).payload().length + 200;
    }
    // so small files and segments have headers and indexes that real ones can neglect
    long files = catalog == null ? 0 : catalog.localFiles().size();
    long bound =
        liveBytes * 3 / 2
            + 6 * 2048
            + 4 * node.node().streams().stats().memoryBytes()
            + windowBytes
            + 600 * files;
    long used = usedBytes(node);
    if (used > bound || files > 3 + liveBytes / 128) {
      throw new Violation(
          "C4",
          "%s uses %d bytes and %d files for %d live bytes: %s"
              .formatted(node.id(), used, files, liveBytes, node.node().compaction()));
    }
    requireFiles(node, "has caught up");
    if (!node.node().compaction().missing().isEmpty()) {
      throw new Violation("C2", node.id() + " does not repair " + node.node().compaction());
    }
    if (!node.wasHarmed()) {
      LogReading.checkHistory(node, messages);
    }
  }

  /** Returns the size of a node's segments and kept files. */
  static long usedBytes(SimNode node) {
    return node.disk().paths().stream()
        .filter(path -> path.contains("/"))
        .mapToLong(path -> node.disk().content(path).length)
        .sum();
  }

  private void checkChange(SimNode node, Seen before, Seen now) {
    if (before.saved() != null && before.saved().isNewerThan(now.saved())) {
      throw new Violation(
          "C3", node.id() + " returns from " + before.saved() + " to " + now.saved());
    }
    if (now.saved() != null
        && now.saved().sequence()
            > Math.min(log.last(), node.node().log().mark().durableSequence())) {
      throw new Violation(
          "C3", node.id() + " obeys " + now.saved() + ", which a crash could take from its log");
    }
    if (catalog != null && now.first() > catalog.boundary().sequence()) {
      throw new Violation("C1", node.id() + " has trimmed beyond the boundary, to " + now.first());
    }
    if (now.epoch() > 0
        && now.epoch() == before.epoch()
        && now.epoch() >= newestEpoch
        && now.membership().newest().seats().size() < before.membership().newest().seats().size()) {
      requireFiles(node, "removes a seat");
    }
  }

  private void requireFiles(SimNode node, String because) {
    Hash name = missingAt(node);
    if (name != null) {
      throw new Violation("C2", node.id() + " " + because + " without " + name + " of " + keep);
    }
  }

  /** Returns a file of the committed catalog that a disk without faults lacks, or null. */
  private Hash missingAt(SimNode node) {
    if (catalog != null && !node.wasHarmed()) {
      for (Hash name :
          Stream.concat(
                  Stream.of(keep.catalog()), catalog.localFiles().stream().map(Catalog.File::name))
              .toList()) {
        if (!keep.lost().contains(name)
            && !Arrays.equals(
                node.disk().onMedium(KeptDirectory.path(name)), intactCopies.get(name))) {
          return name;
        }
      }
    }
    return null;
  }

  /** A file is intact when it first appears. */
  private void copyFiles(SimDisk disk) {
    for (String path : disk.paths()) {
      if (path.startsWith("kept/") && path.length() == 69) {
        intactCopies.computeIfAbsent(Hash.parse(path.substring(5)), _ -> disk.content(path));
      }
    }
  }

  private void onCommitted(Entry entry, long nowNanos) {
    if (entry.sequence() > frameEnd && !"".equals(entry.key())) {
      messages.add(entry);
      return;
    }
    StreamText text = StreamText.of(entry);
    frameEnd =
        Math.max(
            frameEnd,
            entry.sequence() + Long.parseLong(text.fields().getOrDefault("entries", "1")) - 1);
    if (text.is("create")) {
      List<List<Entry>> inherited =
          text.has("fork")
              ? live.get(text.fields().get("fork").split(",", -1)[0])
                  .appends()
                  .subList(0, Integer.parseInt(text.fields().get("n")))
              : List.of();
      live.put(text.name(), new Read(new ArrayList<>(inherited), text.has("retention")));
    } else if (text.is("part")) {
      parts.add(entry);
    } else if (text.is("append")) {
      parts.add(entry);
      live.get(text.name()).appends().add(List.copyOf(parts));
      parts.clear();
    } else if (text.is("delete") || text.has("gone")) {
      Set<Entry> before = liveEntries();
      live.remove(text.name());
      before.removeAll(liveEntries());
      before.forEach(dead -> diedAt.put(dead.sequence(), frameEnd));
    } else if (text.is("keep") && text.has("catalog")) {
      List<Hash> lostBefore = keep == null ? List.of() : keep.lost();
      keep = CatalogEntry.decode(entry.payload());
      catalog = Catalog.decode(keep.catalog(), intactCopies.get(keep.catalog()));
      for (Catalog.File file : catalog.localFiles()) {
        listedFiles.add(file.name());
        if (keep.lost().contains(file.name()) && !lostBefore.contains(file.name())) {
          givenUp.onGivenUp(file.name(), seated());
        }
      }
      steps++;
      checkCatalog(nowNanos);
    }
  }

  private List<SimNode> seated() {
    return seen.keySet().stream()
        .filter(node -> QuorumOracle.seated(seats, seen.get(node).store()))
        .toList();
  }

  private void checkCatalog(long nowNanos) {
    LogStart from = catalog.messagesFrom();
    if (from.sequence() > catalog.start()
        && !(mayGiveUp && ages.mayBeTrimmed(log.at(from.before()), nowNanos))) {
      throw new Violation("C1", "nothing allows to give up the messages before " + from);
    }
    Map<Long, byte[]> found = new HashMap<>();
    for (Catalog.File file : catalog.files()) {
      KeptFile open = KeptFile.of(file.name(), intactCopies.get(file.name()));
      open.streamEntries().forEach(entry -> found.put(entry.sequence(), entry.payload()));
      for (KeptEntry entry : mayGiveUp ? List.<KeptEntry>of() : open.streamEntries()) {
        if (diedAt.getOrDefault(entry.sequence(), Long.MAX_VALUE) <= file.builtAt()) {
          throw new Violation("C4", "a step has copied the dead entry " + entry.sequence());
        }
      }
      open.forEachRun(
          run -> {
            try {
              new FrameChecker(run.frames().firstSequence() - 1, run.hashBefore())
                  .all(run.frames().bytes())
                  .forEach(
                      frame ->
                          frame
                              .entries()
                              .forEach(entry -> found.put(entry.sequence(), entry.payload())));
            } catch (DamagedFrameException e) {
              throw new Violation("C1", "a run of " + file + " is no part of the chain", e);
            }
          });
    }
    for (Entry entry : liveEntries()) {
      if (covers(entry.sequence())
          && !Arrays.equals(found.get(entry.sequence()), entry.payload())) {
        throw new Violation(
            "C1",
            "the keep %d drops %d: %s"
                .formatted(keep.sequence(), entry.sequence(), entry.message()));
      }
    }
  }

  private Set<Entry> liveEntries() {
    long from = catalog == null ? 1 : catalog.messagesFrom().sequence();
    Set<Entry> all = new LinkedHashSet<>(messages);
    all.removeIf(entry -> entry.sequence() < from);
    live.values()
        .forEach(
            read ->
                read.appends().stream()
                    .flatMap(List::stream)
                    .filter(entry -> !read.isTrimmedWithLog() || entry.sequence() >= from)
                    .forEach(all::add));
    return all;
  }
}
