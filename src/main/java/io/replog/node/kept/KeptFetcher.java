package io.replog.node.kept;

import io.replog.archive.Archive;
import io.replog.core.Hash;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptRequest;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the missing files, one at a time. It asks each peer, and then the archive. A file gets
 * its name only after its hashes are checked. On the node's thread only.
 */
final class KeptFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(KeptFetcher.class);
  private static final int ARCHIVE_CHUNK_BYTES = 1 << 20;
  private static final Duration LAST_RESORT_PAUSE = Duration.ofSeconds(10);

  /**
   * @param sources the peers that are left; the first has been asked
   */
  private record Transfer(
      MissingFile wanted,
      KeptDirectory.Draft draft,
      ArrayDeque<KeptPeer> sources,
      long beganNanos) {}

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final LocalHistory history;
  private final KeptDirectory directory;
  private final Map<Hash, MissingFile> missing;
  private final KeptInventory inventory;
  private final FileSources sources;
  private final Backfill backfill;
  private final Function<Hash, @Nullable String> whyNotLost;
  private final Runnable onChange;
  private final BackgroundJob job;
  private final ChunkRequests requests;
  private final ChunkTimeout timeout;

  /** The files that have failed in this round. They must not hold the others back. */
  private final Set<Hash> tried = new HashSet<>();

  /** The peers whose last answer for a missing file was that they lack it too. */
  private final Map<Hash, Set<String>> lackingAt = new HashMap<>();

  private final Map<Hash, Long> lastResortNanos = new HashMap<>();
  private @Nullable Transfer transfer;

  /** The file of the last transfer. */
  private @Nullable Hash current;

  private int rounds;
  private boolean needsRoom;
  private boolean isPostponed;

  /** The remedy for a loss changes as seats come and go, so it is worded when somebody asks. */
  private @Nullable Supplier<String> problem;

  /**
   * @param whyNotLost says who may still have a file that no peer has sent, or returns null
   */
  KeptFetcher(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      LocalHistory history,
      KeptInventory inventory,
      FileSources sources,
      Backfill backfill,
      Function<Hash, @Nullable String> whyNotLost,
      Runnable onChange) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.history = history;
    this.directory = history.kept().directory();
    this.missing = inventory.missing();
    this.inventory = inventory;
    this.sources = sources;
    this.backfill = backfill;
    this.whyNotLost = whyNotLost;
    this.onChange = onChange;
    this.job = new BackgroundJob(loop);
    this.requests = new ChunkRequests(config, loop);
    this.timeout = new ChunkTimeout(loop, config.replication().requestTimeout());
  }

  boolean isIdle() {
    return transfer == null && !job.isRunning();
  }

  boolean needsRoom() {
    return needsRoom;
  }

  /** Returns why a file is still missing, or null. */
  @Nullable String problem() {
    return problem == null ? null : problem.get();
  }

  /** Returns whether each of these peers has answered that it lacks a missing file. */
  boolean isLackedBy(Set<String> nodes, Hash name) {
    return lackingAt.getOrDefault(name, Set.of()).containsAll(nodes);
  }

  /** Forgets which files a peer has denied having, because it may have fetched them since. */
  void forgetDenialsOf(String node) {
    lackingAt.values().forEach(nodes -> nodes.remove(node));
  }

  /** Called at every heartbeat, and when a peer may have got a file. */
  void tick() {
    lackingAt.keySet().retainAll(missing.keySet());
    lastResortNanos.values().removeIf(at -> loop.nanoTime() - at >= LAST_RESORT_PAUSE.toNanos());
    Transfer now = transfer;
    if (now != null && timeout.isOver()) {
      askNextSource(now);
    } else if (tried.removeIf(
        name -> isIdle() || (!name.equals(current) && backfill.isUrgent(name)))) {
      rounds++;
    }
  }

  void setPostponed(boolean postponed) {
    isPostponed = postponed;
  }

  /** Begins the next transfer, unless one runs. */
  void advance() {
    if (missing.isEmpty()) {
      problem = null;
      needsRoom = false;
    } else if (isIdle() && !isPostponed) {
      MissingFile next = backfill.next(tried);
      if (next != null) {
        begin(next);
      } else if (backfill.waitsForRoom()) {
        fail(
            "its disk has no room for the missing kept files beside the reserve; "
                + Backfill.REMEDY_WITHOUT_ROOM);
      }
    }
  }

  void onPartReceived(String node) {
    if (transfer != null && transfer.sources().getFirst().node().equals(node)) {
      timeout.onPartReceived();
    }
  }

  void onChunk(String node, KeptChunk chunk) {
    Transfer now = transfer;
    if (now == null
        || !now.sources().getFirst().node().equals(node)
        || !chunk.name().equals(now.wanted().name())
        || chunk.position() != now.draft().size()) {
      return;
    }
    Set<String> lacking = lackingAt.computeIfAbsent(chunk.name(), _ -> new HashSet<>());
    if (!now.wanted().mayHave(chunk.fileBytes()) || !chunk.bytes().hasRemaining()) {
      lacking.add(node);
      if (chunk.fileBytes() > 0) {
        now.sources().getFirst().link().accept(new KeptRequest(chunk.name(), 0, true));
      }
      askNextSource(now);
      return;
    }
    lacking.remove(node);
    try {
      requireRoom(now.draft().size() == 0 ? chunk.fileBytes() : 0);
      now.draft().write(chunk.bytes());
    } catch (StorageException e) {
      end(now);
      fail(String.valueOf(e.getMessage()));
      return;
    }
    timeout.restart();
    requests.onChunk(now.sources().getFirst(), now.wanted(), now.draft().size(), chunk.fileBytes());
    if (now.draft().size() >= chunk.fileBytes()) {
      install(now);
    }
  }

  private void begin(MissingFile wanted) {
    tried.add(wanted.name());
    current = wanted.name();
    transfer =
        new Transfer(
            wanted,
            directory.draft(),
            new ArrayDeque<>(sources.inOrderFor(wanted.name(), rounds)),
            loop.nanoTime());
    request(transfer);
  }

  /** All copies are equal, so the next source continues where the last one stopped. */
  private void askNextSource(Transfer now) {
    now.sources().removeFirst();
    request(now);
  }

  private void request(Transfer now) {
    MissingFile wanted = now.wanted();
    if (!now.sources().isEmpty()) {
      timeout.restart();
      requests.begin(now.sources().getFirst(), wanted, now.draft().size());
      return;
    }
    end(now);
    if (wanted.isInForce()
        && missing.containsKey(wanted.name())
        && lastResortNanos.putIfAbsent(wanted.name(), loop.nanoTime()) == null) {
      Archive archive = history.archive();
      job.run(
          archive == null ? loop::executeInBackground : archive.readers(),
          () -> recoverWithoutPeers(wanted),
          isFound -> {
            problem = isFound ? null : () -> describeLoss(wanted);
            onChange.run();
          },
          this::fail);
    }
  }

  private void install(Transfer done) {
    transfer = null;
    Hash name = done.wanted().name();
    job.run(
        () -> {
          try (KeptDirectory.Draft draft = done.draft()) {
            draft.checkAndInstall(name, done.wanted().isCatalog());
            return true;
          }
        },
        _ -> {
          problem = null;
          tried.remove(name);
          inventory.onFetched(name);
          backfill.onFetched(name, Duration.ofNanos(loop.nanoTime() - done.beganNanos()));
          onChange.run();
        },
        why -> {
          done.sources().getFirst().link().accept(new KeptRequest(name, 0, true));
          fail(why);
        });
  }

  /** Off the node's thread. The own copy may be intact after all: a read can fail by chance. */
  private boolean recoverWithoutPeers(MissingFile wanted) {
    ServedCatalog inMemory = wanted.isCatalog() ? history.kept().published() : null;
    if (inMemory != null && inMemory.name().equals(wanted.name())) {
      return directory.has(inMemory.saveIn(directory));
    }
    Catalog spare = wanted.isCatalog() ? directory.readSpare(wanted.name()) : null;
    if (spare != null) {
      LOG.info("repairing the catalog from its second copy node={}", config.id());
      return directory.has(directory.save(spare));
    }
    KeptLog.Remote archive = history.kept().remote();
    if (directory.check(wanted.name(), wanted.isCatalog()) || archive == null) {
      return directory.has(wanted.name());
    }
    try (KeptDirectory.Draft draft = directory.draft()) {
      Catalog.File file = wanted.file();
      if (file == null) {
        draft.write(archive.catalog(wanted.name()));
      } else {
        KeptFile.Source source = archive.source(file);
        for (long at = 0; at < file.bytes(); at += ARCHIVE_CHUNK_BYTES) {
          draft.write(source.read(at, (int) Math.min(ARCHIVE_CHUNK_BYTES, file.bytes() - at)));
        }
      }
      draft.checkAndInstall(wanted.name(), wanted.isCatalog());
      return true;
    } catch (IOException e) {
      throw StorageException.of("the archive's " + KeptDirectory.path(wanted.name()), e);
    }
  }

  private String describeLoss(MissingFile wanted) {
    String hope = whyNotLost.apply(wanted.name());
    if (hope != null) {
      return hope;
    }
    String remedy;
    if (!wanted.isCatalog()) {
      remedy = "run 'replog give-up-file --all --accept-data-loss'";
    } else if (history.archiveNote().hasArchive()) {
      remedy = "bring back the archive, which has this catalog too, or end the archive";
    } else {
      remedy =
          "rebuild this catalog with 'replog give-up-file "
              + wanted.name()
              + " --accept-data-loss'";
    }
    return "no reachable node has %s; start a node that has it, or %s"
        .formatted(KeptDirectory.path(wanted.name()), remedy);
  }

  /** A file that fills the disk would stop the log too. */
  private void requireRoom(long bytes) {
    long lacking = bytes == 0 ? 0 : bytes + bytes / 16 - localLog.usableBytes();
    needsRoom = lacking > 0;
    if (needsRoom) {
      throw new StorageException(
          KeptDirectory.NAME,
          "its disk lacks " + lacking + " bytes for a kept file; enlarge it",
          null);
    }
  }

  private void end(Transfer ended) {
    transfer = null;
    ended.draft().close();
  }

  private void fail(String why) {
    if (problem == null) {
      LOG.warn("cannot fetch a kept file node={} why={}", config.id(), why);
    }
    problem = () -> why;
  }
}
