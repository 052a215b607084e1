package io.replog.http.read;

import static java.util.Objects.requireNonNull;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.history.CursorSearch;
import io.replog.history.EntryReader;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node;
import io.replog.node.read.ReadQuery;
import io.replog.storage.log.RollbackFile.Truncation;
import io.replog.storage.log.SegmentedLog;
import jakarta.inject.Singleton;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the log contains the entry of a reader's cursor, so that the reader can continue
 * after that entry. {@code MessagesController} does this for each request with a cursor, and {@code
 * TailSource} when it continues a live stream. The result is {@link Location.Truncated} only if one
 * of these holds:
 *
 * <ul>
 *   <li>The entry after the reader's entry has been trimmed, and the reader may have missed
 *       something.
 *   <li>Another entry is committed at the same sequence.
 *   <li>This node has rolled the entry back, and an entry of a later epoch is committed. Epochs
 *       never decrease along a log, so the truncated entry cannot follow the committed one.
 *   <li>This node is the active master, and a quorum confirmed this after the request arrived. The
 *       log then has every committed entry.
 *   <li>This node has sent the entry on the same live stream, and has rolled it back since.
 * </ul>
 *
 * Otherwise the node may just be behind, and the result is {@link Location.Unknown}.
 */
@Singleton
public final class CursorLocator {
  private final Node node;
  private final ReadableLog entries;
  private final ReadBarrier barrier;

  CursorLocator(Node node, ReadableLog entries, ReadBarrier barrier) {
    this.barrier = barrier;
    this.node = node;
    this.entries = entries;
  }

  /** The result of looking up a cursor. */
  public sealed interface Location {
    /** The log contains the reader's entry. */
    record Found(long sequence, Hash hash) implements Location {}

    /** The hash of the entry is gone, but a reader of messages misses nothing after it. */
    record Unchecked(long sequence) implements Location {}

    /**
     * The reader cannot continue after its entry, because that entry was truncated or the next one
     * was trimmed.
     *
     * @param problem the response for a reader that cannot continue
     * @param common last position known to be both in this log and in what the reader has read;
     *     null if there is none or it has been trimmed
     */
    record Truncated(Problem problem, @Nullable Found common) implements Location {}

    /** This node cannot tell yet whether the entry is in the log. */
    record Unknown(Problem problem) implements Location {}
  }

  /**
   * Looks up a cursor on a reader thread. If this node cannot tell, it tries to confirm with a
   * quorum that it is the active master and looks again.
   */
  public CompletableFuture<Location> locate(
      Cursor cursor, ReadQuery query, ClientConnection client) {
    return lookUp(cursor, false, query, client)
        .thenCompose(
            location ->
                location instanceof Location.Unknown
                    ? locateAsMaster(cursor, query, client)
                    : CompletableFuture.completedFuture(location))
        .thenCompose(location -> withCommonMessage(location, query, client));
  }

  /** Looks up, on a reader thread, the cursor of an entry that this node has sent to the client. */
  public CompletableFuture<Location> locateSent(
      Cursor cursor, ReadQuery query, ClientConnection client) {
    return lookUp(cursor, true, query, client)
        .thenCompose(location -> withCommonMessage(location, query, client));
  }

  /**
   * Moves the common position back to a message if the reader skips the entries of streams.
   * Compaction would make the cursor of such an entry useless.
   */
  private CompletableFuture<Location> withCommonMessage(
      Location location, ReadQuery query, ClientConnection client) {
    if (!query.showsMessages()
        || !(location instanceof Location.Truncated(Problem problem, Location.Found common))
        || common == null) {
      return CompletableFuture.completedFuture(location);
    }
    long upTo = common.sequence();
    EntryReader reader =
        entries.entries(upTo + 1, common.hash(), EntryReader.SINGLE_READ_BYTES).onlyMessages();
    return entries
        .run(
            new CursorSearch(node.wholeLog(), reader, upTo, node.watermarks().committedSequence()),
            client)
        .thenCompose(
            _ -> {
              Cursor message = requireNonNull(reader.position(upTo));
              return lookUp(message, true, query, client)
                  .thenApply(
                      found ->
                          found instanceof Location.Found earlier
                              ? new Location.Truncated(
                                  problem.with("commonCursor", message), earlier)
                              : location);
            });
  }

  private CompletableFuture<Location> locateAsMaster(
      Cursor cursor, ReadQuery query, ClientConnection client) {
    CompletableFuture<ReadPermit> pending = new CompletableFuture<>();
    barrier.readIndex(client, pending::complete);
    return pending.thenCompose(
        permit -> lookUp(cursor, permit instanceof ReadPermit.Granted, query, client));
  }

  /** A reader without a common position learns where it can begin again. */
  private CompletableFuture<Location> lookUp(
      Cursor cursor, boolean isComplete, ReadQuery query, ClientConnection client) {
    return entries
        .lookUp(cursor.sequence(), client, () -> locate(cursor, isComplete, query))
        .thenCompose(
            location ->
                location instanceof Location.Truncated(Problem problem, Location.Found common)
                        && common == null
                        && problem.kind() == Kind.LOG_TRUNCATED
                    ? entries
                        .firstSequence(client)
                        .thenApply(
                            first ->
                                new Location.Truncated(problem.with("firstSequence", first), null))
                    : CompletableFuture.completedFuture(location));
  }

  /**
   * Looks up a cursor. Reads the disk.
   *
   * @param isComplete true if this log is known to have had the entry or to have every committed
   *     entry, so that an entry that it lacks has been truncated
   */
  private Location locate(Cursor cursor, boolean isComplete, ReadQuery query) {
    SegmentedLog log = node.log();
    long sequence = cursor.sequence();
    // read before the hash: an uncommitted entry may be replaced by a committed one in between
    long committed = node.watermarks().committedSequence();
    Hash hash = query.showsMessages() ? node.wholeLog().messages().rememberedHash(sequence) : null;
    if (hash != null && cursor.isOf(hash)) {
      return new Location.Found(sequence, hash);
    }
    try {
      hash = entries.hashAt(sequence, sequence + 1).orElse(null);
    } catch (ProblemException beforeLog) {
      return query.showsMessages()
              && beforeLog.problem().kind() == Kind.TRIMMED
              && entries.missesNoMessageAfter(cursor)
          ? new Location.Unchecked(sequence)
          : new Location.Truncated(beforeLog.problem(), null);
    }
    if (hash != null && cursor.isOf(hash)) {
      return new Location.Found(sequence, hash);
    }
    if (isComplete
        || (hash != null && sequence <= committed)
        || log.truncationOf(cursor)
            .filter(cut -> cut.epoch() < log.epochAt(committed))
            .isPresent()) {
      return truncated(cursor);
    }
    return new Location.Unknown(behind(cursor, committed));
  }

  private Location truncated(Cursor cursor) {
    Location.Found common = lastCommonPosition(cursor);
    Problem problem =
        new Problem(
                Kind.LOG_TRUNCATED,
                cursor.sequence() == 0
                    ? "this is the log of another cluster"
                    : "entry %d was rolled back, or this is the log of another cluster"
                        .formatted(cursor.sequence()))
            .with("cursor", cursor);
    return new Location.Truncated(
        common == null
            ? problem
            : problem.with("commonCursor", Cursor.of(common.sequence(), common.hash())),
        common);
  }

  /**
   * Returns the last position known to be both in this log and in what the reader has read. If this
   * node rolled the reader's entry back, that is where it truncated its log. For an entry that this
   * node never had, it is the beginning of the log.
   */
  private Location.@Nullable Found lastCommonPosition(Cursor cursor) {
    SegmentedLog log = node.log();
    Optional<Cursor> before = log.truncationOf(cursor).map(Truncation::after);
    while (before.isPresent()) {
      Cursor last = before.get();
      Optional<Hash> hash = log.hashAt(last.sequence()).filter(last::isOf);
      if (hash.isPresent()) {
        return new Location.Found(last.sequence(), hash.get());
      }
      before = log.truncationOf(last).map(Truncation::after);
    }
    return log.firstSequence() > 1
        ? null
        : log.hashAt(0).map(hash -> new Location.Found(0, hash)).orElse(null);
  }

  private Problem behind(Cursor cursor, long committed) {
    Problem problem =
        new Problem(
                Kind.BEHIND,
                "this node knows the log up to entry %d and cannot tell yet whether entry %d is in it"
                    .formatted(committed, cursor.sequence()))
            .with("cursor", cursor)
            .with("committed", committed);
    var active = node.cluster().active();
    return active == null ? problem : problem.with("active", active.url());
  }
}
