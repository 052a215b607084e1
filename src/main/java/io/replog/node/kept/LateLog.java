package io.replog.node.kept;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.DiskSpace;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptRequest;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.EarlierSegments;
import io.replog.storage.log.LogRead;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a log that begins after the boundary. A master can trim and die before the secondaries
 * hear of it, and its successor then begins compaction at an earlier start. The node copies the
 * entries in between from a peer, and prepends them to its log, so it discards nothing.
 *
 * <p>It requests the file {@link #NAME}, with a sequence as the position. On the node's thread
 * only.
 */
final class LateLog {
  static final Hash NAME = HashChain.ofContent("the entries of the log".getBytes(UTF_8));

  private static final Logger LOG = LoggerFactory.getLogger(LateLog.class);
  private static final Duration RETRY = Duration.ofSeconds(5);

  /**
   * @param sources the peers that are left; the first has been asked
   */
  private record Copy(EarlierSegments segments, ArrayDeque<KeptPeer> sources) {}

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final CatalogEntries entries;
  private final KeptInventory inventory;
  private final FileSources sources;
  private final BooleanSupplier isLeading;
  private final Runnable onChange;
  private final BackgroundJob job;
  private final ChunkTimeout timeout;
  private @Nullable Copy copy;
  private @Nullable String problem;
  private long retryNanos;
  private int attempts;

  LateLog(
      NodeConfig config,
      NodeLoop loop,
      LocalLog localLog,
      CatalogEntries entries,
      KeptInventory inventory,
      FileSources sources,
      BooleanSupplier isLeading,
      Runnable onChange) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.entries = entries;
    this.inventory = inventory;
    this.sources = sources;
    this.isLeading = isLeading;
    this.onChange = onChange;
    this.job = new BackgroundJob(loop);
    this.timeout = new ChunkTimeout(loop, config.replication().requestTimeout());
    this.retryNanos = loop.nanoTime();
  }

  boolean isCopying() {
    return copy != null;
  }

  /** Returns why the last copy has failed, or null. */
  @Nullable String problem() {
    return problem;
  }

  /** Does the next thing that is due. */
  void advance() {
    Copy now = copy;
    if (job.isRunning()) {
      return;
    }
    LogStart boundary = boundaryBeforeLog();
    if (now == null) {
      if (boundary != null && localLog.failure() == null && loop.nanoTime() - retryNanos >= 0) {
        begin(boundary);
      }
    } else if (!now.segments().start().equals(boundary)
        || !now.segments().end().equals(localLog.start())) {
      abandon(now);
    } else if (now.segments().isComplete()) {
      prepend(now);
    } else if (timeout.isOver()) {
      askNextSource(now);
    }
  }

  /** Answers a peer. The peer checks the hash chain, so any entries will do. */
  KeptChunk chunk(KeptRequest request) {
    long from = request.position();
    ByteBuffer frames = ByteBuffer.allocate(0);
    try {
      if (localLog.log().cursor(from).next(config.batchBytes(), localLog.lastSequence())
          instanceof LogRead.Frames read) {
        frames = read.bytes();
      }
    } catch (DamagedLogException e) {
      throw e; // begins the repair
    } catch (StorageException e) {
      LOG.warn("cannot send entries node={} reason={}", config.id(), e.getMessage());
    }
    return new KeptChunk(NAME, from, frames.remaining(), frames);
  }

  void onPartReceived(String node) {
    if (copy != null && copy.sources().getFirst().node().equals(node)) {
      timeout.onPartReceived();
    }
  }

  void onChunk(String node, KeptChunk chunk) {
    Copy now = copy;
    if (now == null
        || job.isRunning()
        || now.segments().isComplete()
        || !now.sources().getFirst().node().equals(node)
        || chunk.position() != now.segments().nextSequence()) {
      return;
    }
    if (!chunk.bytes().hasRemaining()) {
      askNextSource(now);
    } else if (!hasRoomFor(chunk.bytes().remaining())) {
      fail(now, "the disk has no room for them; enlarge it");
    } else {
      ByteBuffer frames = ByteBuffer.allocate(chunk.bytes().remaining());
      frames.put(chunk.bytes().duplicate()).flip();
      job.run(
          () -> {
            now.segments().append(frames);
            return now.segments().isComplete();
          },
          isComplete -> {
            if (!isComplete) {
              request(now);
            }
            advance();
          },
          why -> fail(now, why));
    }
  }

  private @Nullable LogStart boundaryBeforeLog() {
    CatalogEntry entry = entries.saved();
    Hash name = entry == null ? null : entry.catalog();
    Catalog catalog = name == null ? null : inventory.catalog(name);
    return catalog == null || catalog.boundary().sequence() >= localLog.log().firstSequence()
        ? null
        : catalog.boundary();
  }

  /** A restarted log also begins after the boundary, but only until it reaches the newest keep. */
  private void begin(LogStart boundary) {
    long obeyed = Objects.requireNonNull(entries.saved()).sequence();
    List<KeptPeer> peers =
        sources.inOrderFor(NAME, attempts).stream()
            .filter(peer -> peer.status().sequence() == obeyed)
            .filter(peer -> peer.status().firstSequence() <= boundary.sequence())
            .toList();
    if (!peers.isEmpty() && entries.isSaved() && !sources.hasPeerAfter(obeyed)) {
      copy = new Copy(new EarlierSegments(localLog.log(), boundary), new ArrayDeque<>(peers));
      request(copy);
    }
  }

  private void askNextSource(Copy now) {
    if (now.sources().size() == 1) {
      fail(now, "no peer has sent them");
    } else {
      now.sources().removeFirst();
      request(now);
    }
  }

  private void request(Copy now) {
    timeout.restart();
    var request = new KeptRequest(NAME, now.segments().nextSequence(), false);
    now.sources().getFirst().link().accept(request);
  }

  /**
   * The active master may use the reserve, because only its steps free room, and they wait for the
   * copy. It spares a little, because a full disk would stop its log.
   */
  private boolean hasRoomFor(long bytes) {
    Long free = localLog.space().measure();
    long segmentBytes = localLog.log().segmentBytes();
    long spared =
        isLeading.getAsBoolean()
            ? segmentBytes / 8
            : DiskSpace.reserveBytes(segmentBytes, localLog.streams().memoryBytes());
    return free == null || free - bytes >= spared;
  }

  /** After a failure, only a recovery can tell whether the files belong to the log. */
  private void prepend(Copy done) {
    if (localLog.postponesUpkeep()) {
      return;
    }
    copy = null;
    try {
      localLog.log().prepend(done.segments());
      problem = null;
    } catch (StorageException e) {
      warn(String.valueOf(e.getMessage()));
    }
    loop.execute(onChange);
  }

  private void fail(Copy failed, String why) {
    warn(why);
    attempts++;
    retryNanos = loop.nanoTime() + RETRY.toNanos();
    abandon(failed);
  }

  private void abandon(Copy ended) {
    copy = null;
    job.run(
        () -> {
          ended.segments().delete();
          return true;
        },
        _ -> {},
        this::warn);
  }

  private void warn(String why) {
    if (!why.equals(problem)) {
      LOG.warn(
          "cannot copy the entries between the kept files and the log node={} why={}",
          config.id(),
          why);
    }
    problem = why;
  }
}
