package io.replog.archive;

import io.replog.core.Hash;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongBinaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One era as a command found it. An {@link ArchivedCluster} compares its eras with each other, so
 * damage in one must not hide the others: this class collects it in {@link #damage}. Not
 * thread-safe.
 */
public final class ArchivedEra {
  /** This many of the newest objects are tried for the time of the era's end. */
  private static final int NEWEST = 100;

  private final EraDirectory directory;
  private final Set<String> damage = new LinkedHashSet<>();
  private final @Nullable ArchivedLog log;
  private final List<ObjectName> newest;

  ArchivedEra(EraDirectory directory) {
    this.directory = directory;
    log = unlessDamaged(() -> new ArchivedLog(directory)).orElse(null);
    newest =
        directory
            .objects(0)
            .sorted(Comparator.comparingLong(ObjectName::last).reversed())
            .limit(NEWEST)
            .toList();
  }

  public long number() {
    return directory.era();
  }

  /** Returns whether the era's origin is intact. Without it, the era has no {@link #log}. */
  public boolean isReadable() {
    return log != null;
  }

  public ArchivedLog log() {
    if (log == null) {
      throw new ArchiveException.Damaged(String.join("; ", damage));
    }
    return log;
  }

  /** Returns the missing and damaged objects that the calls so far have met. */
  public List<String> damage() {
    return List.copyOf(damage);
  }

  /** Returns the era that has the entries before {@link #ownFirst}; null if there is none. */
  public @Nullable Long parent() {
    long parent = log().origin().parent();
    return parent == Origin.NO_PARENT ? null : parent;
  }

  /** Returns the first sequence in the era's own objects. */
  public long ownFirst() {
    return log().origin().ownFirst();
  }

  /** Returns when the era's first master began to upload, by that master's clock. */
  public Instant created() {
    return Instant.ofEpochMilli(log().origin().createdMillis());
  }

  public long last() {
    return newest.isEmpty() ? ownFirst() - 1 : newest.getFirst().last();
  }

  public Hash lastHash() {
    return newest.isEmpty() ? log().origin().hashBefore() : newest.getFirst().lastHash();
  }

  /** Returns the entries that no trim has given up and the listing lacks. */
  public List<Gap> gaps() {
    return log().gaps(log().first(), last());
  }

  /** Returns the ranges of the kept files that no node can upload again, and the listing lacks. */
  public List<Gap> lostFiles() {
    return unlessDamaged(() -> ArchivedCatalog.lostFiles(log(), last())).orElse(List.of()).stream()
        .map(file -> new Gap(file.first(), file.last(), false))
        .toList();
  }

  /** Lets the active master give up all {@link #lostFiles}. */
  public void acceptLostFiles() {
    Consent.GIVE_UP_FILES.give(directory.store(), directory.cluster());
  }

  /** Returns the timestamp of an entry; empty if its object is missing or damaged. */
  public Optional<Instant> timeOf(long sequence) {
    return unlessDamaged(() -> Instant.ofEpochMilli(log().startAt(sequence + 1).timestampBefore()));
  }

  /**
   * Returns the sequence before the first entry after a time. A gap counts as older.
   *
   * @throws ArchiveException if a later entry is not after that time. A master's clock was wrong
   *     then, and only the operator can tell which one
   */
  public long lastBy(Instant time) {
    long millis = time.toEpochMilli();
    List<Gap> gaps = gaps();
    List<Long> candidates = new ArrayList<>();
    try {
      long from = log().first();
      do {
        long later = firstAfter(millis, from, gaps);
        candidates.add(later - 1);
        from = firstUpTo(millis, later, gaps);
      } while (from <= last());
    } catch (ArchiveException.Damaged e) {
      throw new ArchiveException(
          "cannot find the time in era %d: %s; give --to-sequence instead"
              .formatted(number(), e.getMessage()),
          e);
    }
    if (candidates.size() > 1) {
      throw new ArchiveException(
          "the timestamps of era %d pass %s more than once, because a master's clock was wrong;"
                  .formatted(number(), time)
              + " choose with "
              + candidates.stream()
                  .filter(sequence -> sequence >= log().first())
                  .map(this::describeCandidate)
                  .collect(Collectors.joining(" or ")));
    }
    return candidates.getFirst();
  }

  /** Names the earliest entry with which a restore can end, and its time. */
  public String describeEarliestPoint() {
    if (last() < log().first()) {
      return "no point remains";
    }
    long sequence = ArchivedCatalog.earliestEnd(log());
    return "the earliest point that remains is entry "
        + sequence
        + timeOf(sequence).map(time -> ", of " + time).orElse("");
  }

  private long firstAfter(long millis, long from, List<Gap> gaps) {
    return search(from, gaps, (low, high) -> log().firstSince(millis + 1, low, high));
  }

  /** Damage after the wanted time must not prevent a restore, so it is only a warning. */
  private long firstUpTo(long millis, long from, List<Gap> gaps) {
    return search(
        from,
        gaps,
        (low, high) -> unlessDamaged(() -> log().firstUpTo(millis, low, high)).orElse(high + 1));
  }

  /** Searches the ranges between the gaps. Without a match, a search returns its end plus one. */
  private long search(long from, List<Gap> gaps, LongBinaryOperator inRange) {
    long low = from;
    for (Gap gap : gaps) {
      if (gap.last() >= low) {
        long found = inRange.applyAsLong(low, gap.first() - 1);
        if (found < gap.first()) {
          return found;
        }
        low = gap.last() + 1;
      }
    }
    return inRange.applyAsLong(low, last());
  }

  private String describeCandidate(long sequence) {
    String next =
        sequence == last()
            ? "the last entry"
            : timeOf(sequence + 1)
                .map(time -> "before an entry of " + time)
                .orElse("before damage");
    return "--to-sequence %d (%s%s)"
        .formatted(sequence, timeOf(sequence).map(time -> "of " + time + ", ").orElse(""), next);
  }

  /** Returns the time of the newest own entry with an intact header, or else {@link #created}. */
  Instant lastUsed() {
    for (ObjectName name : newest) {
      Optional<Long> millis =
          unlessDamaged(() -> log().blockOf(name.last()).end().timestampBefore());
      if (millis.isPresent()) {
        return Instant.ofEpochMilli(millis.get());
      }
    }
    return created();
  }

  /** Returns whether this era is known to have an entry, and so all entries before it. */
  boolean has(long sequence, Hash hash) {
    if (sequence == ownFirst() - 1) {
      return hash.equals(log().origin().hashBefore());
    }
    return sequence >= log().first()
        && sequence <= last()
        && hashAt(sequence).equals(Optional.of(hash));
  }

  Optional<Hash> hashAt(long sequence) {
    return unlessDamaged(() -> log().startAt(sequence + 1).hashBefore());
  }

  /** Returns the sequence up to which both eras read the same objects. */
  long lastSharedWith(ArchivedEra other) {
    long shared = 0;
    for (ArchivedLog.Part mine : log().parts()) {
      for (ArchivedLog.Part theirs : other.log().parts()) {
        if (mine.directory().era() == theirs.directory().era()) {
          shared = Math.max(shared, Math.min(mine.last(), theirs.last()));
        }
      }
    }
    return shared;
  }

  private <T> Optional<T> unlessDamaged(Supplier<T> reader) {
    try {
      return Optional.of(reader.get());
    } catch (ArchiveException.Damaged e) {
      damage.add(String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }
}
