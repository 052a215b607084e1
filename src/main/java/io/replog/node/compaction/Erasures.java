package io.replog.node.compaction;

import static java.util.Objects.requireNonNullElse;

import io.replog.archive.Archive;
import io.replog.core.Era;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.CompactionApi.EraseResult;
import io.replog.node.local.ArchiveLifecycle;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.node.retention.Obstacle;
import io.replog.node.retention.Retention;
import io.replog.node.stream.AnchorMover;
import io.replog.replication.PeerMessage.DiskReport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads the erasures for the {@link Compactor}, which records each of their stages in a keep: the
 * seal, the end of the {@link ErasureSteps}, and the proof that the disks and then the archive have
 * deleted the rest. On the node's thread only.
 */
final class Erasures {
  private static final Logger LOG = LoggerFactory.getLogger(Erasures.class);
  private static final Duration SEAL_TIMEOUT = Duration.ofSeconds(8);

  /** A seal cancels the running step, so requests during an erasure wait, and share one. */
  private static final Duration SEAL_INTERVAL = Duration.ofSeconds(6);

  /** What the next keep has to say, and who learns whether it is committed. */
  record Change(Erasure erasure, Consumer<Boolean> onResult) {}

  private record Request(long deadlineNanos, Consumer<EraseResult> onResult) {}

  private final MasterContext context;
  private final LocalLog localLog;
  private final long era;
  private final Holders holders;
  private final AnchorMover anchors;

  private final ErasureSteps steps;
  private final Retention retention;
  private final long ledSinceMillis;
  private final ArrayDeque<Request> requests = new ArrayDeque<>();
  private @Nullable String undeleted;
  private long nextSealNanos;

  Erasures(
      MasterContext context,
      long epoch,
      Holders holders,
      AnchorMover anchors,
      ErasureSteps steps,
      Retention retention) {
    this.context = context;
    this.localLog = context.localLog();
    this.era = Era.of(epoch);
    this.holders = holders;
    this.anchors = anchors;

    this.steps = steps;
    this.retention = retention;

    this.ledSinceMillis = context.loop().currentTimeMillis();
    this.nextSealNanos = context.loop().nanoTime();
  }

  Erasure current() {
    return CatalogEntry.erasureIn(era, context.history().catalogEntries().saved());
  }

  /** Returns the seal that steps have to work on, or 0. */
  long sealToReach() {
    return context.config().mayCompact() && current().needsSteps() ? current().compacting() : 0;
  }

  void request(Consumer<EraseResult> onResult) {
    requests.add(new Request(context.loop().nanoTime() + SEAL_TIMEOUT.toNanos(), onResult));
  }

  boolean isRequested() {
    return !requests.isEmpty();
  }

  void refuseOverdue(@Nullable String why) {
    while (!requests.isEmpty()
        && context.loop().nanoTime() - requests.getFirst().deadlineNanos() >= 0) {
      requests
          .removeFirst()
          .onResult()
          .accept(
              new EraseResult.TryAgain(requireNonNullElse(why, "the master still reads its log")));
    }
  }

  void end() {
    while (!requests.isEmpty()) {
      requests
          .removeFirst()
          .onResult()
          .accept(new EraseResult.TryAgain("this master has lost its role"));
    }
  }

  /**
   * Does what is due, and returns what a keep has to record now, or null.
   *
   * @param sequence the sequence that this keep would get
   * @param hasOffer whether it would withdraw an offer, which only a seal is worth
   */
  @Nullable Change advance(long sequence, boolean hasOffer) {
    Erasure now = current();
    retention.letKeysMoveBefore(sealToReach());
    long nanos = context.loop().nanoTime();
    boolean isSealDue = now.requested() == now.erased() || nanos - nextSealNanos >= 0;
    if (!requests.isEmpty() && isSealDue && anchors.maySeal()) {
      nextSealNanos = nanos + SEAL_INTERVAL.toNanos();
      List<Request> served = List.copyOf(requests);
      return new Change(
          now.afterSeal(sequence, context.loop().currentTimeMillis()),
          isCommitted ->
              served.stream()
                  .filter(requests::remove)
                  .forEach(
                      request ->
                          request
                              .onResult()
                              .accept(
                                  isCommitted
                                      ? new EraseResult.Sealed(sequence)
                                      : new EraseResult.TryAgain(
                                          "no majority has confirmed the seal"))));
    }
    if (!context.config().mayCompact() || hasOffer) {
      return null;
    }
    undeleted = now.compacted() == 0 ? null : delete(now);
    if (now.needsDeletions() && undeleted == null) {
      LOG.info("erased the stream data that was dead at the seal sequence={}", now.compacted());
      return new Change(now.afterDeletions(context.loop().currentTimeMillis()), _ -> {});
    }
    return now.needsSteps() && steps.isDone(now.compacting())
        ? new Change(now.afterSteps(sequence), _ -> {})
        : null;
  }

  /** Trims the log without waiting for the next round of retention. It may append anchors. */
  void trim() {
    if (localLog.log().firstSequence() < current().compacted()) {
      retention.tick();
    }
  }

  /**
   * @param heldBy what holds all steps, or null
   */
  CompactionApi.ErasureProgress progress(@Nullable String heldBy) {
    Erasure now = current();
    if (now.equals(Erasure.NONE)) {
      return new CompactionApi.ErasureProgress(
          0, 0, null, List.of(), List.of(), null, 0, ledSinceMillis);
    }
    List<String> checked = new ArrayList<>();
    List<String> unchecked = new ArrayList<>();
    for (DiskReport disk : holders.disks(era, now.erased())) {
      (now.erased() > 0 && disk.hasErased(era, now.erased()) ? checked : unchecked)
          .add(disk.node());
    }
    Archive archive = context.history().archive();
    return new CompactionApi.ErasureProgress(
        now.requested(),
        now.erased(),
        now.requested() == now.erased() ? null : waitsFor(now, heldBy),
        checked,
        unchecked,
        archive == null ? null : archive.status().url(),
        now.requested() == now.erased() ? 0 : orLedSince(now.pendingSinceMillis()),
        orLedSince(now.erasedAtMillis()));
  }

  /** A stored keep may lack the times. */
  private long orLedSince(long millis) {
    return millis == 0 ? ledSinceMillis : millis;
  }

  /** The archive comes last, because a former master may upload until it has reported. */
  private @Nullable String delete(Erasure now) {
    Obstacle ofDisks = now.needsDeletions() ? holders.unerased(era, now.compacted()) : null;
    if (ofDisks != null) {
      return ofDisks.text();
    }
    ArchiveLifecycle archive = context.history().archiveLifecycle();
    if (!archive.isUploading()) {
      return null;
    }
    return archive.erase(now, retention.steps().goals().messagesFrom());
  }

  private String waitsFor(Erasure now, @Nullable String heldBy) {
    Archive archive = context.history().archive();
    String archiveError = archive == null ? null : archive.status().lastError();
    if (!context.config().mayCompact()) {
      return "replog.compaction.enabled is false; remove this setting";
    }
    if (archiveError != null) {
      return "the archive fails: " + archiveError;
    }
    if (now.needsDeletions()) {
      return requireNonNullElse(
          undeleted, requireNonNullElse(heldBy, "the nodes delete their files"));
    }

    return requireNonNullElse(heldBy, steps.describe(now.compacting()));
  }
}
