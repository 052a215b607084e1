package io.replog.node.deduplication;

import io.replog.core.DamagedFrameException;
import io.replog.core.Deduplicator;
import io.replog.core.ElapsedTime;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.LogStart;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.kept.BackgroundJob;
import io.replog.node.membership.MasterContext;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds to a new master's {@link DeduplicationWindow} the messages that an erasure has moved to kept
 * files. It reads one file at a time, the newest first, until the window is full. The master leads
 * meanwhile, because it may have to fetch these files first.
 *
 * <p>The dead entries between the messages are gone, so their bytes do not count, and neither does
 * all their time. A key can therefore stay longer than under the previous master, but never
 * shorter.
 *
 * <p>On the node's thread only, except for the reading of a file.
 */
final class KeptKeys {
  private static final Logger LOG = LoggerFactory.getLogger(KeptKeys.class);
  private static final Duration RETRY = Duration.ofMillis(200);

  /** What the window needs of one frame. */
  private record Message(
      long sequence, long epoch, long timestamp, int bytes, @Nullable FrameIdentities keys) {}

  private final MasterContext context;
  private final Deduplicator deduplicator;
  private final Runnable flush;
  private final BackgroundJob job;

  /** Walks backwards from the log's first entry, so its results are negative. */
  private final ElapsedTime time;

  /** The window has all messages from this sequence on. */
  private long before;

  private long bytesBefore;
  private @Nullable String waitsFor = "it still reads its log";
  private boolean hasWarned;
  private boolean hasEnded;

  /**
   * Prepares the reading for a window that has the whole log.
   *
   * @param time has only the first entry of that log
   * @param before no later message of a kept file is in the window
   * @param flush writes the appends of this turn to the log
   */
  KeptKeys(
      MasterContext context,
      Deduplicator deduplicator,
      LogStart start,
      ElapsedTime time,
      long before,
      Runnable flush) {
    this.context = context;
    this.deduplicator = deduplicator;
    this.before = before;
    this.flush = flush;
    this.job = new BackgroundJob(context.loop());
    this.time = time;
    if (!reachesBackTo(start)) {
      waitsFor = null;
    }
  }

  /** Returns why the window may still lack keys, or null once it has all. */
  @Nullable String waitsFor() {
    return waitsFor;
  }

  void end() {
    hasEnded = true;
  }

  /** Reads the next file, and goes on by itself until it is done. */
  void advance() {
    if (hasEnded || waitsFor == null) {
      return;
    }
    if (!context.localLog().streams().advance()) {
      retry("it still reads its log");
      return;
    }
    CatalogEntry entry = context.history().catalogEntries().applied();
    ServedCatalog catalog = context.history().kept().published();
    if (entry == null || entry.catalog() == null) {
      waitsFor = null;
    } else if (catalog == null || catalog.boundary().sequence() < before) {
      retry("it lacks the catalog " + entry.catalog());
    } else {
      readNextFile(entry, catalog);
    }
  }

  /** No step gives up a message of the window, or leaves its file to the archive. */
  private void readNextFile(CatalogEntry entry, ServedCatalog catalog) {
    flush.run();
    for (Catalog.File file : catalog.localFiles().reversed()) {
      if (file.first() >= before) {
        continue;
      }
      if (file.last() < catalog.messagesFrom().sequence()
          || (file.last() < before && !reachesBackTo(file.end()))) {
        break;
      }
      if (file.messages() > 0 && !entry.lost().contains(file.name())) {
        if (context.history().kept().directory().has(file.name())) {
          waitsFor = "it still reads its kept files";
        }
        job.run(
            () -> context.history().kept().readLocal(file, this::messagesIn),
            messages -> onRead(file, messages),
            why -> onMissing(file, why));
        return;
      }
    }
    waitsFor = null;
  }

  /** Runs in the background. */
  private List<Message> messagesIn(KeptFile file) {
    List<Message> messages = new ArrayList<>();
    file.forEachRun(
        run -> {
          try {
            for (Frame frame : FrameCodec.decodeAll(run.frames().bytes())) {
              Entry first = frame.first();
              messages.add(
                  new Message(
                      first.sequence(),
                      first.epoch(),
                      first.timestamp(),
                      frame.size(),
                      FrameIdentities.of(frame, context.config().deduplicateByContent())));
            }
          } catch (DamagedFrameException e) {
            throw new IllegalStateException("a frame with a valid hash cannot be parsed", e);
          }
        });
    return messages;
  }

  private void onRead(Catalog.File file, List<Message> messages) {
    if (hasEnded) {
      return;
    }
    flush.run(); // a frame that the disk refuses must not have pushed a key out
    for (Message message : messages.reversed()) {
      if (message.sequence() < before && !remember(message)) {
        waitsFor = null;
        return;
      }
    }
    before = Math.min(before, file.first());
    advance();
  }

  /** Returns false if the window ends after this message. */
  private boolean remember(Message message) {
    long millisBefore = -time.upTo(message.epoch(), message.timestamp());
    if (!deduplicator.reachesBackTo(message.sequence(), millisBefore, bytesBefore)) {
      return false;
    }
    FrameIdentities keys = message.keys();
    if (keys != null) {
      for (String identity : keys.identities()) {
        deduplicator.rememberOlder(identity, keys.append(), millisBefore, bytesBefore);
      }
    }
    bytesBefore += message.bytes();
    return true;
  }

  /** Walks back to a place, and returns whether the entry before it is in the window. */
  private boolean reachesBackTo(LogStart place) {
    before = Math.min(before, place.sequence());
    long millisBefore = -time.upTo(place.epochBefore(), place.timestampBefore());
    return deduplicator.reachesBackTo(before - 1, millisBefore, bytesBefore);
  }

  private void onMissing(Catalog.File file, String why) {
    if (!hasWarned) {
      hasWarned = true;
      LOG.warn(
          "appends with a new idempotency key wait for a kept file node={} why={}",
          context.config().id(),
          why);
    }
    retry("it lacks the kept file " + file.name());
  }

  private void retry(String why) {
    waitsFor = why;
    var _ = context.loop().schedule(RETRY, this::advance);
  }
}
