package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.archive.ErasableObjects.Deletion;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.storage.kept.Catalog;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The list of an erasure with its seal at entry 100, whose steps have ended at entry 120. */
class ErasableObjectsTest {
  private static final Erasure ERASURE = new Erasure(100, 100, 100, 120, 0, 0, 0);
  private static final Hash HASH = LogStart.ORIGIN.hashBefore();
  private static final LogStart SEAL = new LogStart(100, HASH, 1, 0);

  private final MemoryStore store = new MemoryStore();
  private final EraDirectory earlier = new EraDirectory(store, SourceLog.CLUSTER, 0);
  private final EraDirectory own = new EraDirectory(store, SourceLog.CLUSTER, 1);
  private final Catalog.File live = file(1);
  private final Catalog.File replaced = file(2);
  private final Hash inForce = catalog(own, live);
  private List<Hash> lost = List.of();
  private List<Catalog.File> inUse = List.of();

  @Test
  void markersAndCatalogsGoFirstThenTailsAndPacksAndTheKeptFilesLast() {
    Hash old = catalog(own, replaced);
    String marker = marker(own, 119, old);
    String pack = object(own, EraDirectory.PACK, 1, 89).key();
    String tail = object(own, EraDirectory.TAIL, 90, 99).key();
    String file = stored(own, replaced);
    marker(own, 120, inForce);
    stored(own, live);
    object(own, EraDirectory.PACK, 100, 130);
    object(own, EraDirectory.DAMAGED, 1, 89);
    Set<String> before = Set.copyOf(store.objects.keySet());

    assertThat(list(10))
        .isEqualTo(deletions(marker, own.key(KeptObjects.CATALOGS + old), tail, pack, file));
    assertThat(list(3)).isEqualTo(list(10).subList(0, 3));
    assertThat(store.objects.keySet()).isEqualTo(before);
  }

  @Test
  void aPackThatReachesTheSealIsListedWithItsName() {
    ObjectName pack = object(own, EraDirectory.PACK, 99, 100);

    assertThat(list(10)).containsExactly(new Deletion(pack.key(), pack));
  }

  @Test
  void aCatalogGoesAfterItsLastMarkerUnlessARemainingMarkerNamesIt() {
    Hash old = catalog(own, replaced);
    String first = marker(own, 50, old);
    String second = marker(own, 60, old);
    String third = marker(own, 110, inForce);
    marker(own, 120, inForce);

    assertThat(list(10))
        .isEqualTo(deletions(first, second, own.key(KeptObjects.CATALOGS + old), third));
  }

  @Test
  void aFileStaysIfARemainingMarkerOrTheMasterNamesItOrASuccessorMayHaveBuiltIt() {
    Catalog.File offered = file(3);
    inUse = List.of(offered);
    marker(own, 120, catalog(own, replaced));
    marker(own, 130, inForce);
    stored(own, replaced);
    stored(own, offered);
    put(own.key(KeptObjects.FILES + ObjectName.number(120) + "-" + HASH));
    String unnamed = put(own.key(KeptObjects.FILES + ObjectName.number(119) + "-" + HASH));

    assertThat(list(10)).isEqualTo(deletions(unnamed));
  }

  @Test
  void aGivenUpFileGoesAlthoughTheCatalogNamesIt() {
    String file = stored(own, live);
    assertThat(list(10)).isEmpty();

    lost = List.of(live.name());
    assertThat(list(10)).isEqualTo(deletions(file));
  }

  @Test
  void anEarlierEraKeepsOnlyTheNamedFilesWhateverItsSequencesSay() {
    Hash old = catalog(earlier, replaced);
    String marker = marker(earlier, 500, old);
    String pack = object(earlier, EraDirectory.PACK, 200, 300).key();
    String file = put(earlier.key(KeptObjects.FILES + ObjectName.number(400) + "-" + HASH));
    stored(earlier, live);

    assertThat(list(10))
        .isEqualTo(deletions(marker, earlier.key(KeptObjects.CATALOGS + old), pack, file));
  }

  private List<Deletion> list(int limit) {
    CatalogEntry keep =
        new CatalogEntry(SourceLog.CLUSTER, 1, 130, inForce, null, lost, ERASURE, 0, List.of());
    return new ErasableObjects(own, List.of(earlier, own), ERASURE).list(keep, inUse, limit);
  }

  private static List<Deletion> deletions(String... keys) {
    return Stream.of(keys).map(Deletion::new).toList();
  }

  private static Catalog.File file(int number) {
    Hash name = HashChain.ofContent(new byte[] {(byte) number});
    return new Catalog.File(name, 1, 1, SEAL, 0, 0, 1, 0, 0, 110);
  }

  private Hash catalog(EraDirectory era, Catalog.File file) {
    byte[] bytes = new Catalog(1, SEAL, LogStart.ORIGIN, 1, 0, List.of(file)).encode();
    Hash name = HashChain.ofContent(bytes);
    store.objects.put(era.key(KeptObjects.CATALOGS + name), bytes);
    return name;
  }

  private ObjectName object(EraDirectory era, String kind, long first, long last) {
    ObjectName name = new ObjectName(era.key(kind), first, last, HASH);
    put(name.key());
    return name;
  }

  private String marker(EraDirectory era, long at, Hash catalog) {
    return put(new CatalogMarker(era, at, catalog).key());
  }

  private String stored(EraDirectory era, Catalog.File file) {
    return put(era.key(KeptObjects.nameOf(file)));
  }

  private String put(String key) {
    store.objects.put(key, new byte[0]);
    return key;
  }
}
