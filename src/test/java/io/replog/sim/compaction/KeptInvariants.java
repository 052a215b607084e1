package io.replog.sim.compaction;

import io.replog.core.Configuration;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.FrameChecker;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.NodeProbe;
import io.replog.sim.harness.LogReading;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.CommittedLog;
import io.replog.sim.replication.QuorumOracle;
import io.replog.sim.retention.EntryAges;
import io.replog.sim.streams.StreamText;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.ServedCatalogs;
import io.replog.storage.log.SealedSegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Checks compaction against the committed log. It knows from the entries' text which of them each
 * stream reads, and looks at the disks as a power failure would leave them.
 */
public final class KeptInvariants {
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
      long first,
      boolean isReady) {}

  /** A master that was paused, or got a late message, may trust a report for this long. */
  private static final long REPORT_NANOS = 15_000_000_000L;

  /** A standby trusts a report for a minute more. */
  private static final long STANDBYS_REPORT_NANOS = REPORT_NANOS + 60_000_000_000L;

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
  private final Map<SimNode, List<Hash>> missing = new HashMap<>();
  private final Map<String, Long> withoutFiles = new TreeMap<>();

  /** The stream of each append and part. */
  private final Map<Long, String> streamAt = new HashMap<>();

  /**
   * The stores of a proposal that a new master has revived, until they have all files. The masters
   * in between did not know that proposal, so their keeps did not wait for these stores.
   */
  private final Set<UUID> revived = new HashSet<>();

  private final Set<String> forks = new HashSet<>();
  private final boolean leavesBehind;
  private long offeredNanos;
  private boolean hasLedWithoutFiles;

  /**
   * The latest start of a log before its node's fence. The first catalog may begin earlier, and
   * {@link #checkStart} demands that the logs then grow back.
   */
  private long unfencedStart;

  /** Where each node's log may begin, whatever the boundary is. */
  private final Map<SimNode, Long> allowedStarts = new HashMap<>();

  private long checked;
  private long frameEnd;
  private CatalogEntry keep;
  private Catalog catalog;
  private long steps;
  private long newestEpoch;
  private SimNode leader;
  private Membership seats = Membership.FOUNDING;
  private boolean mayGiveUp = true;
  private LongPredicate isPacked = _ -> false;

  public KeptInvariants(CommittedLog log, EntryAges ages, boolean leavesBehind) {
    this.leavesBehind = leavesBehind;
    this.log = log;
    this.ages = ages;
  }

  /** The run has neither retention nor trims. */
  public void keepAllMessages() {
    mayGiveUp = false;
  }

  /** The run has an archive, whose packs may have the entries from before the first catalog. */
  public void usePacks(LongPredicate hasEntry) {
    isPacked = hasEntry;
  }

  /** The operator gives up a file that has live entries. */
  void acceptLoss() {
    live.replaceAll((_, read) -> new Read(new ArrayList<>(), read.isTrimmedWithLog()));
    messages.clear();
  }

  /** A cap will drop the appends that a stream has now. */
  public void acceptLossOf(String stream) {
    live.computeIfPresent(
        stream, (_, read) -> new Read(new ArrayList<>(), read.isTrimmedWithLog()));
  }

  public FileHolders holders() {
    return holders;
  }

  public long steps() {
    return steps;
  }

  /** Returns how often masters have done each thing while they lacked files. */
  public Map<String, Long> withoutFiles() {
    return withoutFiles;
  }

  /** Returns the committed catalog, or null. */
  public Catalog catalog() {
    return catalog;
  }

  /** Returns whether kept files stand in for a trimmed entry. */
  public boolean covers(long sequence) {
    return catalog != null && catalog.covers(sequence);
  }

  /** Returns whether kept files or the archive's packs stand in for a trimmed entry. */
  public boolean isBeyondLog(long sequence) {
    return covers(sequence) || isPacked.test(sequence);
  }

  /**
   * Returns the live entries that belong on the disks: neither given up, nor left to the archive.
   */
  public List<Entry> onDisks() {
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
  public List<Hash> filesOn(SimDisk disk) {
    return listedFiles.stream()
        .filter(name -> Arrays.equals(disk.onMedium(KeptDirectory.path(name)), intactCopy(name)))
        .toList();
  }

  public byte[] intactCopy(Hash name) {
    return intactCopies.get(name);
  }

  public void check(SimNode node, long nowNanos) {

    noteStart(node);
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
            node.node().log().firstSequence(),
            node.master() && NodeProbe.isReadyWithItsFiles(node.node()));
    Seen before = seen.put(node, now);
    long stepsBefore = steps;
    Catalog catalogBefore = catalog;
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
      if (node == leader && !missing.getOrDefault(node, List.of()).isEmpty()) {
        holders.check(secondaries()); // the master may no longer hear a secondary
      }
      return;
    }
    for (SimNode other : steps > stepsBefore ? seen.keySet() : Set.of(node)) {
      missing.put(other, missingAt(other));
    }
    if (keep != null && keep.epoch() == now.epoch() && !catalog.equals(catalogBefore)) {
      checkKeep(node, catalogBefore);
    }
    if (now.isReady() && now.epoch() == 0 && (before == null || !before.isReady())) {
      checkReadyStandby(node, nowNanos);
    }
    if (keep != null) {
      givenUp.check(node, keep.lost());
    }
    boolean replaysEntry = now.saved() == null && node.disk().hasBadSector("kept/current");
    if (before != null && before.disk() == now.disk() && !node.wasHarmed() && !replaysEntry) {
      checkChange(node, before, now, nowNanos);
    }
    if (now.epoch() >= Math.max(1, newestEpoch)) {
      Configuration open = now.membership().proposed();
      if (now.epoch() > newestEpoch && open != null) {
        open.seats().stream()
            .map(Seat::store)
            .filter(store -> store != null && !QuorumOracle.seated(seats, store))
            .forEach(revived::add);
      }
      newestEpoch = now.epoch();
      seats = now.membership();
      leader = node;
      holders.onMembership(seats);
      hasLedWithoutFiles |= !missing.get(node).isEmpty();
    }
    seen.forEach(
        (other, state) -> {
          if (missing.get(other).isEmpty()) {
            revived.remove(state.store());
          } else if (other.disk() == state.disk()
              && !leavesBehind
              && !revived.contains(state.store())
              && QuorumOracle.seated(seats, state.store())) {
            requireFiles(other, "has a seat");
          }
        });
    holders.check(secondaries());
  }

  /** A fenced log gets a later start only if it restarts from another log, and never by a trim. */
  private void noteStart(SimNode node) {
    long first = node.node().log().firstSequence();
    Seen before = seen.get(node);
    if (!node.state().usesKeptFiles() || before == null) {
      unfencedStart = Math.max(unfencedStart, first);
    }
    boolean mayHaveRestarted =
        !node.state().usesKeptFiles()
            || before == null
            || before.disk() != node.disk()
            || node.mirror().wasReread();
    allowedStarts.put(
        node, Math.min(first, mayHaveRestarted ? unfencedStart : allowedStarts.get(node)));
  }

  /** Checks after the faults that no entries are missing between the kept files and a log. */
  public void checkStart(SimNode node) {
    long first = node.node().log().firstSequence();
    if (catalog != null && first > catalog.boundary().sequence()) {
      throw new Violation(
          "C1",
          "the log of %s begins with %d, after the boundary %d"
              .formatted(node.id(), first, catalog.boundary().sequence()));
    }
  }

  /** Checks a master after the faults and the steps have ended, while it may still lack files. */
  public void checkTail(SimNode master, long windowEntries) {
    if (!master.up()) {
      return;
    }
    checkStart(master);
    // The spared end begins with a whole segment, and one frame of anchors can be longer than 2048.
    long oldest =
        master.node().log().view().sealedSegmentsBefore(Long.MAX_VALUE).stream()
            .mapToLong(SealedSegment::end)
            .findFirst()
            .orElse(0);
    long bound =
        Math.max(oldest, 2048)
            + 6 * 2048
            + 4 * master.node().streams().stats().memoryBytes()
            + windowBytes(windowEntries);
    if (master.node().storage().logBytes() > bound) {
      throw new Violation(
          "C13", "%s has a long log: %s".formatted(master.id(), master.node().compaction()));
    }
    if (!master.wasHarmed()) {
      master.read(() -> LogReading.checkHistory(master, messages));
    }
    countIfWithoutFiles(master, "last reads");
  }

  /** Checks a disk after the faults and the steps have ended. */
  public void checkBound(SimNode node, long windowEntries) {
    checkStart(node);
    long liveBytes = 0;
    for (Entry entry : liveEntries()) {
      liveBytes += entry.payload().length + 100;
    }
    // so small files and segments have headers and indexes that real ones can neglect
    long files = catalog == null ? 0 : catalog.localFiles().size();
    long bound =
        liveBytes * 3 / 2
            + 6 * 2048
            + 4 * node.node().streams().stats().memoryBytes()
            + windowBytes(windowEntries)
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
  public static long usedBytes(SimNode node) {
    return node.disk().paths().stream()
        .filter(path -> path.contains("/"))
        .mapToLong(path -> node.disk().content(path).length)
        .sum();
  }

  private long windowBytes(long windowEntries) {
    long bytes = 0;
    for (long at = Math.max(1, log.last() - windowEntries); at <= log.last(); at++) {
      bytes += log.at(at).payload().length + 200;
    }
    return bytes;
  }

  private List<FileHolders.Holder> secondaries() {
    return seen.keySet().stream()
        .filter(node -> !node.master() && node.disk() == seen.get(node).disk())
        .map(
            node ->
                new FileHolders.Holder(
                    node.id(),
                    seen.get(node).store(),
                    missing.get(node).isEmpty(),
                    lacksOnlyLostFiles(missing.get(node))))
        .toList();
  }

  /**
   * The master compares the numbers of missing files. That proves nothing once the network has made
   * its peers deny a file that they have, which no real peer does.
   */
  private boolean lacksOnlyLostFiles(List<Hash> lacked) {
    return lacked.stream().allMatch(this::isLostForMaster)
        || (leader.wasDeniedFiles() && !missing.get(leader).isEmpty());
  }

  /** Returns whether the master lacks a file, and may find it on no secondary that it hears. */
  private boolean isLostForMaster(Hash name) {
    if (leader == null || leader.wasHarmed()) {
      return true;
    }
    return leader.up()
        && missing.get(leader).contains(name)
        && (leader.wasDeniedFiles()
            || seen.keySet().stream()
                .filter(node -> !node.master() && !node.wasHarmed())
                .filter(node -> !missing.get(node).contains(name))
                .allMatch(
                    node ->
                        NodeProbe.reportedCatalogEntry(
                                leader.node(), node.id(), seen.get(node).store())
                            == null));
  }

  private void checkKeep(SimNode master, Catalog before) {
    if (keep.rebuiltAt() != keep.sequence()) {
      FileMajorities.require(
          master,
          seen.keySet(),
          QuorumOracle.inForce(master.state().membership()),
          node -> missing.get(node).isEmpty(),
          offeredNanos,
          "keeps " + keep.sequence());
    }
    boolean isRewrite =
        before != null
            && before.boundary().equals(catalog.boundary())
            && !before.files().containsAll(catalog.files());
    countIfWithoutFiles(master, isRewrite ? "rewrite" : "keep");
  }

  private void checkReadyStandby(SimNode standby, long nowNanos) {
    Catalog served = ServedCatalogs.of(standby.node().kept());
    if (served == null || standby.wasHarmed()) {
      return;
    }
    Hash name = HashChain.ofContent(served.encode());
    if (!missingAt(standby, name, served).isEmpty() && !hasAppliedCatalog(standby)) {
      FileMajorities.require(
          standby,
          seen.keySet(),
          QuorumOracle.inForce(NodeProbe.newestMembership(standby.node())),
          node -> holders.hasHad(node.id(), name) || missingAt(node, name, served).isEmpty(),
          nowNanos - STANDBYS_REPORT_NANOS,
          "becomes ready");
      countIfWithoutFiles(standby, "ready");
    }
  }

  /** A rewrite may have replaced the last missing files. Readers get its catalog a turn later. */
  private boolean hasAppliedCatalog(SimNode standby) {
    Hash name = NodeProbe.appliedCatalog(standby.node());
    String path = KeptDirectory.path(name);
    return standby.disk().exists(path)
        && missingAt(standby, name, Catalog.decode(name, standby.disk().content(path))).isEmpty();
  }

  private void checkRemoval(SimNode master, Configuration was, Configuration is, long nowNanos) {
    if (is.seats().size() < was.seats().size()) {
      FileMajorities.require(
          master,
          seen.keySet(),
          List.of(is),
          node -> missing.get(node).isEmpty(),
          nowNanos - REPORT_NANOS,
          "removes a seat");
      countIfWithoutFiles(master, "removal");
    }
  }

  private void countIfWithoutFiles(SimNode master, String what) {
    if (!missingAt(master).isEmpty()) {
      withoutFiles.merge(what + " without files", 1L, Long::sum);
    }
  }

  private void checkChange(SimNode node, Seen before, Seen now, long nowNanos) {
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
    if (catalog != null
        && now.first() > Math.max(allowedStarts.get(node), catalog.boundary().sequence())) {
      throw new Violation("C1", node.id() + " has trimmed beyond the boundary, to " + now.first());
    }
    if (now.epoch() > 0 && now.epoch() == before.epoch() && now.epoch() >= newestEpoch) {
      checkRemoval(node, before.membership().newest(), now.membership().newest(), nowNanos);
      checkRemoval(node, before.membership().committed(), now.membership().committed(), nowNanos);
    }
  }

  private void requireFiles(SimNode node, String because) {
    List<Hash> names = missingAt(node);
    if (!names.isEmpty()) {
      throw new Violation("C2", node.id() + " " + because + " without " + names + " of " + keep);
    }
  }

  /** Returns the files of the committed catalog that a disk without faults lacks. */
  private List<Hash> missingAt(SimNode node) {
    return catalog == null ? List.of() : missingAt(node, keep.catalog(), catalog);
  }

  private List<Hash> missingAt(SimNode node, Hash name, Catalog listing) {
    return Stream.concat(Stream.of(name), listing.localFiles().stream().map(Catalog.File::name))
        .filter(file -> !node.wasHarmed() && !keep.lost().contains(file))
        .filter(
            file ->
                !Arrays.equals(
                    node.disk().onMedium(KeptDirectory.path(file)), intactCopies.get(file)))
        .toList();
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
    if (ForgettingModel.concerns(entry)) {
      onForgetting(text);
    } else if (text.is("create")) {
      List<List<Entry>> inherited =
          text.has("fork")
              ? live.get(text.fields().get("fork").split(",", -1)[0])
                  .appends()
                  .subList(0, Integer.parseInt(text.fields().get("n")))
              : List.of();
      if (text.has("fork")) {
        forks.add(text.name());
      }
      live.put(text.name(), new Read(new ArrayList<>(inherited), text.has("retention")));
    } else if (text.is("part")) {
      parts.add(entry);
    } else if (text.is("append")) {
      parts.add(entry);
      live.get(text.name()).appends().add(List.copyOf(parts));
      parts.forEach(part -> streamAt.put(part.sequence(), text.name()));
      parts.clear();
    } else if (text.is("delete") || text.has("gone")) {
      Set<Entry> before = liveEntries();
      live.remove(text.name());
      before.removeAll(liveEntries());
      before.forEach(dead -> diedAt.put(dead.sequence(), frameEnd));
    } else if (text.is("offer")) {
      offeredNanos = nowNanos;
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

  private void onForgetting(StreamText text) {
    long sequence = text.entry().sequence();
    if (text.has("fork")) {
      forks.add(text.name());
    }
    streamAt.put(sequence, text.name());
    Set<Entry> dead = log.forgetting().liveAt(sequence - 1);
    dead.removeAll(log.forgetting().liveAt(sequence));
    dead.forEach(entry -> diedAt.put(entry.sequence(), frameEnd));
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
        if (diedAt.getOrDefault(entry.sequence(), Long.MAX_VALUE) <= file.builtAt()
            && !mayBeUndecided(entry.sequence())) {
          throw new Violation("C4", "a step has copied the dead entry " + entry.sequence());
        }
      }
      for (KeptEntry entry : open.streamEntries()) {
        if (diedAt.getOrDefault(entry.sequence(), Long.MAX_VALUE) < keep.erasure().compacted()
            && !keep.lost().contains(file.name())) {
          throw new Violation("E1", "an erasure has left the dead entry " + entry.sequence());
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

  /** Only the links of a fork tell its appends from those of an earlier stream with its name. */
  private boolean mayBeUndecided(long sequence) {
    return hasLedWithoutFiles && forks.contains(streamAt.get(sequence));
  }

  private Set<Entry> liveEntries() {
    long from = catalog == null ? 1 : catalog.messagesFrom().sequence();
    Set<Entry> all = new LinkedHashSet<>(messages);
    all.removeIf(entry -> entry.sequence() < from);
    all.addAll(log.forgetting().liveAt(checked));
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
