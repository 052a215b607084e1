package io.replog.node.compaction;

import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.stream.Liveness;
import io.replog.core.stream.StreamEntry;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SegmentedLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Estimates from samples how many bytes of each segment and kept file are dead. An estimate only
 * chooses steps; {@link StepBuilder} judges each entry. One background thread at a time.
 */
final class Survey {
  private static final int SAMPLES_PER_SEGMENT = 128;

  /** Later segments count as live. A log that long is compacted anyway. */
  private static final int MAX_SEGMENTS = 2 * StepPlanner.LONG_LOG_SEGMENTS;

  private static final int NEW_SEGMENTS_PER_ROUND = 8;
  private static final int FILES_PER_ROUND = 64;

  /** A segment from the boundary on, up to the sequence {@code end}. */
  record Stretch(long end, long bytes, long deadBytes) {}

  /**
   * @param stream null unless the sample has hit an append or its part
   */
  record Hit(long sequence, boolean isMessage, @Nullable String stream, long n, long bytes) {}

  private record Judged(long applied, double deadShare) {}

  private final SegmentedLog log;
  private final StepFiles kept;
  private final Map<SealedSegment, List<Hit>> hits = new HashMap<>();
  private final Map<Catalog.File, Judged> judged = new HashMap<>();
  private final List<Stretch> stretches = new ArrayList<>();
  private TailSamples tailSamples = new TailSamples(0);
  private Stretch tail = new Stretch(0, 0, 0);
  private long messagesFrom;
  private boolean isComplete;
  private boolean hasLackedFiles;

  Survey(SegmentedLog log, StepFiles kept) {
    this.log = log;
    this.kept = kept;
  }

  /** Renews a bounded part of the estimates, the oldest first. */
  void update(Situation now, Liveness liveness) {
    messagesFrom = now.catalog().messagesFrom().sequence();
    hits.keySet().retainAll(new HashSet<>(now.segments()));
    List<SealedSegment> unsampled =
        now.segments().stream()
            .limit(MAX_SEGMENTS)
            .filter(segment -> !hits.containsKey(segment))
            .toList();
    unsampled.stream()
        .limit(NEW_SEGMENTS_PER_ROUND)
        .forEach(segment -> hits.put(segment, sample(segment)));
    stretches.clear();
    now.segments().forEach(segment -> stretches.add(judge(segment, now.boundary(), liveness)));

    long tailFrom = now.segments().isEmpty() ? now.boundary() : now.segments().getLast().last() + 1;
    if (tailSamples.first() != tailFrom) {
      tailSamples = new TailSamples(tailFrom);
    }
    if (unsampled.isEmpty()) { // while whole segments arrive, their successor is not worth a read
      tailSamples.readUpTo(log, now.applied());
    }
    long deadHits = tailSamples.hits().stream().filter(hit -> isDead(hit, liveness)).count();
    tail =
        new Stretch(
            now.applied() + 1,
            tailSamples.bytes(),
            tailSamples.bytes() * deadHits / Math.max(1, tailSamples.hits().size()));

    if (hasLackedFiles && now.missing().isEmpty()) {
      judged.clear(); // a fork's appends have counted as live if its links led to a missing file
    }
    hasLackedFiles = !now.missing().isEmpty();
    judged.keySet().retainAll(new HashSet<>(now.catalog().localFiles()));
    List<Catalog.File> outdated =
        now.catalog().localFiles().stream()
            .filter(
                file ->
                    file.streamBytes() > 0
                        && now.mayRead(file)
                        && judged(file).applied() < now.applied())
            .sorted(Comparator.comparingLong(file -> judged(file).applied()))
            .toList();
    outdated.stream()
        .limit(FILES_PER_ROUND)
        .forEach(file -> judged.put(file, new Judged(now.applied(), deadShare(file, liveness))));
    isComplete = unsampled.isEmpty() && outdated.size() <= FILES_PER_ROUND;
  }

  /** Returns whether another update on the same log would change nothing. */
  boolean isComplete() {
    return isComplete;
  }

  List<Stretch> stretches() {
    return stretches;
  }

  /** Returns the entries after the last sealed segment. Only operators need this estimate. */
  Stretch tail() {
    return tail;
  }

  long deadBytes(Catalog.File file) {
    long ofMessages = file.last() < messagesFrom ? file.messageBytes() : 0;
    double entryBytes = ofMessages + judged(file).deadShare() * file.streamBytes();
    return Math.round(file.bytes() * entryBytes / (file.messageBytes() + file.streamBytes()));
  }

  private Judged judged(Catalog.File file) {
    return judged.getOrDefault(file, new Judged(0, 0));
  }

  private double deadShare(Catalog.File file, Liveness liveness) {
    return kept.readLocal(file, KeptFile::samples).stream()
        .mapToInt(
            sample ->
                liveness.isLive(
                        sample.stream(),
                        sample.n(),
                        sample.bytes(),
                        sample.sequence(),
                        messagesFrom)
                    ? 0
                    : 1)
        .average()
        .orElse(0);
  }

  private Stretch judge(SealedSegment segment, long boundary, Liveness liveness) {
    long passed = 0;
    long dead = 0;
    for (Hit hit : hits.getOrDefault(segment, List.of())) {
      if (hit.sequence() < boundary) {
        passed++;
      } else if (isDead(hit, liveness)) {
        dead++;
      }
    }
    return new Stretch(
        segment.last() + 1,
        segment.end() - segment.end() * passed / SAMPLES_PER_SEGMENT,
        segment.end() * dead / SAMPLES_PER_SEGMENT);
  }

  private boolean isDead(Hit hit, Liveness liveness) {
    String stream = hit.stream();
    return stream == null
        ? !hit.isMessage()
        : !liveness.isLive(stream, hit.n(), hit.bytes(), hit.sequence(), messagesFrom);
  }

  /** Takes a random byte of each equal share: a fixed stride could always meet the same stream. */
  private List<Hit> sample(SealedSegment segment) {
    long bytes = (long) segment.end() - SegmentHeader.BYTES;
    SplittableRandom random = new SplittableRandom(segment.first());
    long[] wanted =
        LongStream.range(0, SAMPLES_PER_SEGMENT)
            .map(i -> (i * bytes + random.nextLong(bytes)) / SAMPLES_PER_SEGMENT)
            .toArray();
    List<Hit> found = new ArrayList<>();
    FrameWalk frames = FrameWalk.of(log, segment.first(), segment.last() + 1);
    for (long position = 0;
        found.size() < wanted.length && frames.next();
        position += frames.header().size()) {
      while (found.size() < wanted.length
          && wanted[found.size()] < position + frames.header().size()) {
        found.add(hit(frames, wanted[found.size()] - position));
      }
    }
    return found;
  }

  static Hit hit(FrameWalk frame, long offset) {
    List<Entry> entries = frame.streamEntries();
    long left = offset;
    for (Entry entry : entries) {
      left -= entry.payload().length + Hash.BYTES;
      if (left < 0 || entry.sequence() == frame.header().lastSequence()) {
        StreamEntry decoded = StreamEntry.decode(entry.sequence(), entry.payload());
        if (decoded instanceof StreamEntry.Append append) {
          return new Hit(entry.sequence(), false, append.name(), append.end().n(), append.bytes());
        }
        if (!(decoded instanceof StreamEntry.Part)) {
          break;
        }
      }
    }
    return new Hit(frame.header().firstSequence(), entries.isEmpty(), null, 0, 0);
  }
}
