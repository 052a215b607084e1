package io.replog.archive;

import io.replog.archive.ArchivedLog.Part;
import io.replog.core.DamagedFrameException;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at what the store really has, for an {@link Uploader}. It uploads again what is missing or
 * damaged and still in the local log, and keeps a list of the other gaps.
 *
 * <p>On the upload thread only.
 */
final class Inspector {
  private static final Logger LOG = LoggerFactory.getLogger(Inspector.class);

  /** The packs of 256 GiB. The inspector downloads a pack whose MD5 it has not kept. */
  private static final int MAX_MD5S = 32_768;

  private final EraDirectory directory;
  private final Origin origin;
  private final SegmentedLog log;
  private final int packBytes;

  /** Of the packs that this uploader has written, by their last sequence. */
  private final NavigableMap<Long, String> md5s = new TreeMap<>();

  private List<Part> parts = List.of();
  private List<Gap> gaps = List.of();
  private long first;
  private long listedObjects;
  private long nextSample;

  /**
   * @param seed chooses the object that the first survey downloads
   */
  Inspector(EraDirectory directory, Origin origin, SegmentedLog log, int packBytes, long seed) {
    this.directory = directory;
    this.origin = origin;
    this.log = log;
    this.packBytes = packBytes;
    this.first = Math.max(origin.first(), directory.floor());
    this.nextSample = first + Math.floorMod(seed, Math.max(1, log.lastSequence() - first));
  }

  /** Returns the first sequence that the archive must have. */
  long first() {
    return first;
  }

  /** Returns the gaps that nobody has filled or accepted, as of the last survey. */
  List<Gap> gaps() {
    return gaps;
  }

  /** Returns how many pages the last survey has listed. */
  long pages() {
    return 1 + listedObjects / EraDirectory.PAGE;
  }

  void onFloorRaised(long sequence) {
    first = sequence;
  }

  void onPackWritten(ObjectName name, ByteBuffer... content) {
    md5s.headMap(log.firstSequence() - 1).clear();
    if (md5s.size() < MAX_MD5S) {
      md5s.put(name.last(), md5(content));
    }
  }

  /** Fails if the store no longer has the archive that the uploader began with. */
  void checkOrigin() {
    checkOrigin(directory.origin());
  }

  /**
   * Lists the whole archive up to a sequence, and fills its gaps as far as the local log can. Also
   * downloads and checks one object, the next one each time.
   */
  void survey(long archived) throws DamagedFrameException {
    Optional<ObjectName> sample = list(archived);
    nextSample = sample.map(name -> name.last() + 1).orElse(first);
    if (sample.isPresent() && !isIntact(sample.get())) {
      var _ = list(archived);
    }
  }

  /** Like {@link #survey}, without the download. */
  void findGaps(long archived) throws DamagedFrameException {
    var _ = list(archived);
  }

  /** Returns the object that is next to be downloaded. */
  private Optional<ObjectName> list(long archived) throws DamagedFrameException {
    ArchivedLog stored = new ArchivedLog(directory);
    checkOrigin(stored.origin());
    first = stored.first();
    parts = stored.parts();
    long local = log.firstSequence();
    AtomicReference<@Nullable ObjectName> sample = new AtomicReference<>();
    listedObjects = 0;
    List<Gap> found =
        stored.gaps(
            first,
            archived,
            name -> {
              listedObjects++;
              ObjectName best = sample.get();
              if (name.last() >= nextSample && (best == null || name.last() < best.last())) {
                sample.set(name);
              }
            });
    List<Gap> open = new ArrayList<>();
    for (Gap gap : found) {
      if (gap.last() >= local) {
        fill(stored.partOf(gap.last()), Math.max(gap.first(), local), gap.last());
      }
      if (gap.first() < local && !gap.isAccepted()) {
        open.add(new Gap(gap.first(), Math.min(gap.last(), local - 1), false));
      }
    }
    gaps = List.copyOf(open);
    return Optional.ofNullable(sample.get());
  }

  /**
   * Makes sure that the store has, now, intact packs with the local entries below a sequence. If
   * they do not continue the entries before them, {@link #gaps} says so afterwards. Tails are no
   * evidence, because they get deleted.
   */
  void confirm(long before, long archived, long committed) throws DamagedFrameException {
    if (parts.isEmpty()) {
      survey(archived);
    }
    if (!inspect(before, archived, committed)) {
      survey(archived);
      if (!inspect(before, archived, committed)) {
        throw new ArchiveException("the archive's store does not keep what this master uploads");
      }
    }
  }

  /** Returns false if a repair was needed. */
  private boolean inspect(long before, long archived, long committed) throws DamagedFrameException {
    long from = Math.max(first, log.firstSequence());
    boolean isConnected = from == first;
    boolean isComplete = true;
    for (Part part : parts) {
      long low = Math.max(from, part.first());
      long high = Math.min(before - 1, part.last());
      List<ObjectName> intact = new ArrayList<>();
      for (var pack : low <= high ? packs(part, low, high) : List.<Listed>of()) {
        ObjectName name = pack.name;
        // a later master may have written entries that this one cannot judge
        if (name.last() <= committed || name.last() > part.last()) {
          if (name.last() <= part.last()) {
            requireSame(log, name.last(), name.lastHash(), part.directory());
          }
          if (name.last() < low || pack.md5.equals(md5s.get(name.last())) || isIntact(name)) {
            intact.add(name);
            isConnected |= name.has(from - 1) && part.first() < from;
          }
        }
      }
      for (Gap gap : Gap.in(intact.stream(), low, high)) {
        checkOrigin();
        fill(part, gap.first(), gap.last());
        isComplete = false;
      }
    }
    if (isComplete && !isConnected) {
      survey(archived);
    }
    return isComplete;
  }

  private record Listed(ObjectName name, String md5) {}

  /** Lists the packs that have entries from {@code low - 1} to {@code high}. */
  private static List<Listed> packs(Part part, long low, long high) {
    String key = part.directory().key(EraDirectory.PACK);
    List<Listed> packs = new ArrayList<>();
    for (String after = ObjectName.number(low - 1); ; ) {
      SequencedMap<String, String> page =
          part.directory().store().listWithMd5(key, after, EraDirectory.PAGE);
      page.forEach(
          (name, md5) ->
              ObjectName.parse(key, name)
                  .filter(pack -> pack.first() <= high)
                  .ifPresent(pack -> packs.add(new Listed(pack, md5))));
      if (page.size() < EraDirectory.PAGE
          || page.lastEntry().getKey().compareTo(ObjectName.number(high)) > 0) {
        return packs;
      }
      after = page.lastEntry().getKey();
    }
  }

  /**
   * Downloads an object. Removes it if it is damaged, so that readers avoid it and the listing
   * shows the loss. If the local log lacks some of its entries, first saves its bytes and, as new
   * packs, its intact frames.
   */
  private boolean isIntact(ObjectName name) throws DamagedFrameException {
    ObjectStore store = directory.store();
    Optional<StoredObject> found = StoredObject.fetch(store, name, packBytes);
    if (found.isEmpty() || found.get().isWhole()) {
      return found.isPresent();
    }
    StoredObject damaged = found.get();
    if (!Optional.of(damaged.bytes())
        .equals(StoredObject.fetch(store, name, packBytes).map(StoredObject::bytes))) {
      throw new ArchiveException("two downloads of " + name.key() + " differ");
    }
    checkOrigin();
    LOG.warn("removing a damaged object from the archive key={}", name.key());
    Part part =
        parts.stream()
            .filter(one -> name.key().startsWith(one.directory().key("")))
            .toList()
            .get(0);
    if (name.first() < log.firstSequence() || name.last() > part.last()) {
      part.directory().keepDamaged(name, damaged.bytes());
      for (FrameRun frames : damaged.intact()) {
        var _ = part.directory().put(EraDirectory.PACK, frames);
      }
    }
    store.delete(name.key());
    return false;
  }

  private void fill(Part part, long from, long last) throws DamagedFrameException {
    LOG.info("uploading entries that the archive lacks from={} to={}", from, last);
    LogStart start = Uploader.startOfFrame(log, from);
    LogCursor cursor = log.cursor(start.sequence());
    long frameEnd = log.frameAt(last).map(frame -> frame.last().sequence()).orElse(last);
    while (start.sequence() <= last) {
      ByteBuffer frames = Uploader.frames(cursor.next(packBytes, frameEnd));
      FrameRun run = new FrameRun(start, FrameRun.checkChain(start, frames), frames);
      var _ = part.directory().put(EraDirectory.PACK, run);
      start = run.end();
    }
  }

  private void checkOrigin(Origin found) {
    if (!found.equals(origin)) {
      throw new ArchiveException(
          "another archive has taken the place of " + directory.key("") + " in the store");
    }
  }

  /** Fails if the local log has another hash at a sequence. */
  static void requireSame(SegmentedLog log, long sequence, Hash hash, EraDirectory directory) {
    if (!log.hashAt(sequence).orElse(hash).equals(hash)) {
      throw new ArchiveException(
          "entry %d in %s differs from the local log; give this cluster another replog.archive.url"
              .formatted(sequence, directory.key("")));
    }
  }

  static String md5(ByteBuffer... content) {
    try {
      MessageDigest md5 = MessageDigest.getInstance("MD5");
      Stream.of(content).forEach(part -> md5.update(part.slice()));
      return HexFormat.of().formatHex(md5.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has MD5", e);
    }
  }
}
