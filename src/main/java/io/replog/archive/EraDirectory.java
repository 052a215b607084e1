package io.replog.archive;

import io.replog.core.DamagedFrameException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * The objects of one era of one cluster. Asks the store at each call.
 *
 * @param version returns the {@link Envelope}'s version for a new pack, tail or mark
 */
record EraDirectory(ObjectStore store, UUID cluster, long era, IntSupplier version) {
  static final String PACK = "pack/";
  static final String TAIL = "tail/";
  static final int PAGE = 1000;
  private static final String FLOOR = "floor/";
  private static final String GAP = "gap/";
  static final String DAMAGED = "damaged/";
  private static final String ORIGIN = "origin";

  @SuppressWarnings("UnnecessaryLambda") // one instance, so that equal directories are equal
  private static final IntSupplier PLAIN = () -> Envelope.PLAIN;

  EraDirectory(ObjectStore store, UUID cluster, long era) {
    this(store, cluster, era, PLAIN);
  }

  /** Returns the eras of a cluster, the oldest first. */
  static List<EraDirectory> all(ObjectStore store, UUID cluster) {
    return store.list(cluster + "/", "", Integer.MAX_VALUE).stream()
        .filter(name -> name.matches(ObjectName.NUMBER + "/"))
        .map(name -> new EraDirectory(store, cluster, Long.parseLong(name.replace("/", ""))))
        // a failed first upload may leave an empty directory
        .filter(era -> !store.list(era.key(""), "", PAGE).isEmpty())
        .toList();
  }

  String key(String name) {
    return cluster + "/" + ObjectName.number(era) + "/" + name;
  }

  /** Returns whether the uploader of this directory has switched compaction on. */
  boolean hasKeptFiles() {
    return version.getAsInt() == Envelope.WITH_KEPT_FILES;
  }

  Optional<Origin> findOrigin() {
    return Optional.ofNullable(store.read(key(ORIGIN), 0, Envelope.MAX_BYTES))
        .map(bytes -> Origin.decode(key(ORIGIN), bytes));
  }

  Origin origin() {
    Origin origin =
        findOrigin()
            .orElseThrow(
                () -> new ArchiveException.Damaged("the archive has no object " + key(ORIGIN)));
    if (origin.parent() >= era) {
      throw new ArchiveException.Damaged(key(ORIGIN), "its parent is not an earlier era");
    }
    return origin;
  }

  boolean create(Origin origin) {
    return store.create(key(ORIGIN), origin.encode());
  }

  /** Returns the first sequence that no trim of this era has given up. */
  long floor() {
    return store.list(key(FLOOR), "", Integer.MAX_VALUE).stream()
        .filter(name -> name.matches(ObjectName.NUMBER))
        .mapToLong(Long::parseLong)
        .max()
        .orElse(1);
  }

  void raiseFloor(long sequence) {
    mark(key(FLOOR + ObjectName.number(sequence)));
  }

  /** Stores an object without content, unless it exists. */
  void mark(String key) {
    var _ = store.create(key, Envelope.wrap(version.getAsInt(), 0, _ -> {}));
  }

  /** Stores a pack or tail. Replaces an object of its name that has other bytes. */
  ObjectName put(String kind, FrameRun frames) throws DamagedFrameException {
    ObjectName name =
        new ObjectName(
            key(kind), frames.start().sequence(), frames.end().before(), frames.end().hashBefore());
    ByteBuffer index = ObjectIndex.encode(frames, version.getAsInt());
    if (!store.create(name.key(), index, frames.bytes())
        && StoredObject.fetch(store, name, frames.size()).filter(StoredObject::isWhole).isEmpty()) {
      store.delete(name.key());
      if (!store.create(name.key(), index, frames.bytes())) {
        throw new ArchiveException("cannot replace the damaged object " + name.key());
      }
    }
    return name;
  }

  /** Saves the bytes of a damaged object where no reader looks. */
  void keepDamaged(ObjectName name, ByteBuffer bytes) {
    String key = new ObjectName(key(DAMAGED), name.first(), name.last(), name.lastHash()).key();
    var _ = store.create(key, bytes);
  }

  /** Deletes the unfinished uploads that may have entries. See {@link ObjectStore#settle}. */
  void settle() {
    List.of(PACK, TAIL, KeptObjects.FILES, DAMAGED).forEach(kind -> store.settle(key(kind)));
  }

  void accept(Gap gap) {
    String range = ObjectName.number(gap.last()) + "-" + ObjectName.number(gap.first());
    mark(key(GAP + range));
  }

  /** Returns the ranges that operators have given up. They may overlap, or be filled by now. */
  List<Gap> accepted() {
    return store.list(key(GAP), "", Integer.MAX_VALUE).stream()
        .filter(name -> name.matches(ObjectName.NUMBER + "-" + ObjectName.NUMBER))
        .map(name -> name.split("-", 2))
        .map(range -> new Gap(Long.parseLong(range[1]), Long.parseLong(range[0]), true))
        .toList();
  }

  /** Marks the gaps that lie within accepted ranges. */
  List<Gap> markAccepted(List<Gap> gaps) {
    List<Gap> ranges = gaps.isEmpty() ? List.of() : accepted();
    return gaps.stream()
        .map(
            gap ->
                new Gap(
                    gap.first(),
                    gap.last(),
                    ranges.stream()
                        .anyMatch(range -> range.has(gap.first()) && range.has(gap.last()))))
        .toList();
  }

  /** Lists, a page at a time, the packs or tails that end at or after a sequence. */
  Stream<ObjectName> objects(String kind, long from) {
    String directory = key(kind);
    return Stream.iterate(
            store.list(directory, ObjectName.number(from), PAGE),
            page -> !page.isEmpty(),
            page -> page.size() < PAGE ? List.of() : store.list(directory, page.getLast(), PAGE))
        .flatMap(List::stream)
        .flatMap(name -> ObjectName.parse(directory, name).stream());
  }

  /** Lists both kinds. Tails come first, because a new pack may replace them meanwhile. */
  Stream<ObjectName> objects(long from) {
    return Stream.of(TAIL, PACK).flatMap(kind -> objects(kind, from));
  }

  /** Returns the first sequence at or after {@code from} that none of the objects has. */
  static long firstMissing(Stream<ObjectName> objects, long from) {
    long next = from;
    for (ObjectName name : objects.sorted(Comparator.comparingLong(ObjectName::first)).toList()) {
      next = name.has(next) ? name.last() + 1 : next;
    }
    return next;
  }
}
