package io.replog.storage.kept;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Cursor;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.storage.SimDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Seeded properties of the readers of kept files and catalogs. */
class KeptFileTest {
  private static final int SEEDS = 60;

  /** A random file with all that it should contain. */
  private static final class Written {
    final Map<Long, String> appends = new TreeMap<>();
    final Map<Long, Entry> messages = new TreeMap<>();
    final Catalog.File file;
    final byte[] bytes;

    Written(RandomGenerator random, long first) throws DamagedFrameException {
      var out = new ByteArrayOutputStream();
      var writer = new KeptFileWriter(out::writeBytes, 32 << random.nextInt(8));
      Hash hash = LogStart.ORIGIN.hashBefore();
      long next = first;
      for (int left = random.nextInt(60); left > 0 || writer.bytes() == 0; left--) {
        List<byte[]> payloads =
            Stream.generate(
                    () -> ("p" + random.nextInt(99)).repeat(random.nextInt(70)).getBytes(UTF_8))
                .limit(1 + random.nextInt(3))
                .toList();
        Frame frame = FrameCodec.encode(new HashChain(), hash, next, 1, 1000, null, payloads);
        int kind = random.nextInt(5);
        if (kind < 2) {
          ByteBuffer copy = ByteBuffer.allocate(frame.size()).put(frame.bytes().duplicate()).flip();
          writer.addMessages(hash, FrameCodec.header(copy.duplicate()), copy);
          frame.entries().forEach(entry -> messages.put(entry.sequence(), entry));
        } else if (kind < 4) {
          writer.addAppend(
              "é" + random.nextInt(4),
              left,
              left,
              frame.entries().stream()
                  .map(entry -> new KeptEntry(entry.sequence(), entry.payload()))
                  .toList());
          frame.entries().forEach(entry -> appends.put(entry.sequence(), entry.message()));
        }
        hash = frame.last().hash();
        next = frame.last().sequence() + 1;
      }
      file = writer.finish(new LogStart(next, hash, 1, 1000), 5, next);
      bytes = out.toByteArray();
    }

    Catalog catalog() {
      return new Catalog(1, file.end(), LogStart.ORIGIN, 1, 5, List.of(file));
    }

    KeptLog on(byte[] content) throws IOException {
      SimDisk disk = new SimDisk("disk");
      disk.put(KeptDirectory.path(file.name()), content);
      KeptLog kept = new KeptLog(new KeptDirectory(disk), file.end()::sequence);
      kept.publish(catalog());
      return kept;
    }

    void check(KeptLog kept, long sequence) throws DamagedFrameException {
      byte[] payload = kept.lookup(true).payloadAt(sequence);
      assertThat(payload == null ? null : new String(payload, UTF_8))
          .isEqualTo(appends.get(sequence));
      KeptFile.Run run = kept.read(file, true, open -> open.runFrom(sequence));
      Entry next =
          messages.values().stream()
              .filter(entry -> entry.sequence() >= sequence)
              .findFirst()
              .orElse(null);
      assertThat(run == null).isEqualTo(next == null);
      if (run != null) {
        var chain = new FrameChecker(run.frames().firstSequence() - 1, run.hashBefore());
        assertThat(chain.all(run.frames().bytes()))
            .flatMap(Frame::entries)
            .contains(next)
            .isSubsetOf(messages.values());
      }
    }
  }

  @Test
  void aFileReturnsWhatWasWrittenAndNothingElse() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      Written written = new Written(new SplittableRandom(seed), 1L << seed);
      KeptLog kept = written.on(written.bytes);
      for (long at = 1L << seed; at <= written.file.last(); at++) {
        written.check(kept, at);
      }
      KeptFile file = KeptFile.of(written.file.name(), written.bytes);
      assertThat(file.streamEntries())
          .map(KeptEntry::sequence)
          .containsExactlyElementsOf(written.appends.keySet());
      assertThat(file.samples())
          .map(KeptFile.Sample::sequence)
          .isSubsetOf(written.appends.keySet());
      assertThat(written.file.messages()).isEqualTo(written.messages.size());
      assertThat(kept.directory().check(written.file.name(), false)).isTrue();
    }
  }

  @Tag("slow")
  @Test
  void aDamagedFileGivesTheRightAnswerOrIsReported() throws Exception {
    for (int seed = 0; seed < 4 * SEEDS; seed++) {
      var random = new SplittableRandom(seed);
      Written written = new Written(random, 1);
      KeptLog kept = written.on(damage(written.bytes, random));
      for (long at = 1; at <= written.file.last(); at++) {
        try {
          written.check(kept, at);
        } catch (KeptFileException reported) {
          assertThat(kept.directory().has(written.file.name())).isFalse();
        }
      }
      assertThat(kept.directory().check(written.file.name(), false)).as("seed " + seed).isFalse();
    }
  }

  @Test
  void aCatalogIsReadWholeOrRefused() throws Exception {
    for (int seed = 0; seed < 4 * SEEDS; seed++) {
      var random = new SplittableRandom(seed);
      Catalog catalog = new Written(random, 1 + seed).catalog();
      Hash name = HashChain.ofContent(catalog.encode());
      assertThat(Catalog.decode(name, catalog.encode())).isEqualTo(catalog);
      byte[] other = damage(catalog.encode(), random);
      assertThatThrownBy(() -> Catalog.decode(name, other)).isInstanceOf(KeptFileException.class);
      try {
        assertThat(Catalog.decode(HashChain.ofContent(other), other).encode()).isEqualTo(other);
      } catch (KeptFileException refused) {
        assertThat(refused).hasMessageMatching(".*(malformed|newer release)");
      }
    }
  }

  @Test
  void aCatalogNamesTheLastGivenUpMessageOrALaterPosition() {
    Hash hash = HashChain.ofContent(new byte[1]);
    LogStart place = new LogStart(1L << 40, hash, 3, 4);
    Cursor beforePlace = Cursor.of(place.before(), hash);
    Cursor near = new Cursor(place.before() - 1, -2);
    Cursor far = new Cursor(place.before() - Integer.MAX_VALUE + 1, 5);

    for (Cursor message : List.of(beforePlace, near, far)) {
      assertThat(lastGivenUp(Catalog.givingUpBefore(place, message))).isEqualTo(message);
    }
    assertThat(lastGivenUp(place)).isEqualTo(beforePlace);
    assertThat(lastGivenUp(Catalog.givingUpBefore(place, new Cursor(7, 5))))
        .isEqualTo(new Cursor(far.sequence() - 1, 0));
  }

  private static Cursor lastGivenUp(LogStart messagesFrom) {
    byte[] bytes = new Catalog(1, messagesFrom, messagesFrom, 1, 0, List.of()).encode();
    return Catalog.decode(HashChain.ofContent(bytes), bytes).lastGivenUpMessage();
  }

  @Test
  void aLogThatBeginsAfterTheCatalogIsUnavailableAndNotTrimmed() throws Exception {
    KeptLog kept = new KeptLog(new KeptDirectory(new SimDisk("disk")), () -> 5000);
    assertThat(kept.lookup(false).covers(7)).isFalse();
    for (Catalog catalog : Arrays.asList(null, new Written(new SplittableRandom(1), 1).catalog())) {
      kept.expectCatalog(true);
      if (catalog != null) {
        kept.publish(catalog);
      }
      assertThatThrownBy(() -> kept.lookup(false).covers(7)).isInstanceOf(KeptFileException.class);
      assertThat(kept.firstSequence()).isOne();
    }
  }

  @Test
  void aReplayOfOneOfManyStreamsReadsWholeBlocks() throws IOException {
    var out = new ByteArrayOutputStream();
    var writer = new KeptFileWriter(out::writeBytes, KeptFileWriter.BLOCK_BYTES);
    for (int sequence = 1; sequence <= 10_000; sequence++) {
      var entry = new KeptEntry(sequence, new byte[160]);
      writer.addAppend("s" + sequence % 10, 1 + sequence / 10, sequence, List.of(entry));
    }
    Catalog.File file =
        writer.finish(new LogStart(10_001, LogStart.ORIGIN.hashBefore(), 1, 1), 1, 1);
    SimDisk disk = new SimDisk("disk");
    disk.put(KeptDirectory.path(file.name()), out.toByteArray());
    KeptLog kept = new KeptLog(new KeptDirectory(disk), file.end()::sequence);
    kept.publish(new Catalog(1, file.end(), LogStart.ORIGIN, 1, 1, List.of(file)));
    AtomicInteger reads = new AtomicInteger();
    disk.onOpen(_ -> reads.incrementAndGet()); // each read opens the file

    KeptLookup lookup = kept.lookup(false);
    for (int sequence = 10_000; sequence > 0; sequence -= 10) {
      assertThat(lookup.payloadAt(sequence)).hasSize(160);
    }

    assertThat(reads.get()).isBetween(1, 10);
  }

  @Test
  void theSavedEntryIsReadWholeOrRefused() throws Exception {
    SimDisk disk = new SimDisk("disk");
    Hash hash = HashChain.ofContent(new byte[1]);
    var entry =
        new CatalogEntry(
            new UUID(1, 2),
            3,
            4,
            hash,
            hash,
            List.of(hash, hash),
            new Erasure(4, 3, 1, 2, 1, 6, 5),
            2,
            List.of(new CatalogEntry.EpochEnd(1, 1), new CatalogEntry.EpochEnd(2, 3)));
    KeptDirectory directory = KeptDirectory.recover(disk);
    directory.saveCurrent(entry);
    assertThat(new KeptDirectory(disk.afterPowerFailure()).readCurrent()).isEqualTo(entry);
    byte[] saved = disk.content("kept/current");
    for (int seed = 0; seed < SEEDS; seed++) {
      disk.put("kept/current", damage(saved, new SplittableRandom(seed)));
      assertThatThrownBy(directory::readCurrent).isInstanceOf(KeptFileException.class);
    }
  }

  @Test
  void versionOneOfBothFormatsNeverChanges() throws Exception {
    Written written = new Written(new SplittableRandom(3), 1);
    assertThat(written.messages).isNotEmpty();
    assertThat(written.appends).isNotEmpty();
    assertThat(HashChain.ofContent(List.of(written.bytes, written.catalog().encode())))
        .hasToString("a4e7aeae56b6e1d124250154e9d6e7fde8e664d2cbe8c5f8e1bdb810042d7683");
  }

  @Test
  void anImportedKeepHasNoEffect() {
    var keep =
        new CatalogEntry(new UUID(1, 2), 3, 4, null, null, List.of(), Erasure.NONE, 0, List.of());
    assertThat(CatalogEntry.of(frame(keep, 3, 4, ""), keep.cluster())).isEqualTo(keep);
    assertThat(CatalogEntry.of(frame(keep, 3, 4, ""), new UUID(1, 3))).isNull();
    assertThat(CatalogEntry.of(frame(keep, 5, 4, ""), keep.cluster())).isNull();
    assertThat(CatalogEntry.of(frame(keep, 3, 9, ""), keep.cluster())).isNull();
    assertThat(CatalogEntry.of(frame(keep, 3, 4, null), keep.cluster())).isNull();
  }

  private static Frame frame(CatalogEntry entry, long epoch, long sequence, String key) {
    return FrameCodec.encode(
        new HashChain(),
        LogStart.ORIGIN.hashBefore(),
        sequence,
        epoch,
        0,
        key,
        List.of(entry.encode()));
  }

  private static byte[] damage(byte[] bytes, RandomGenerator random) {
    int at = random.nextInt(bytes.length);
    return switch (random.nextInt(6)) {
      case 0 -> Arrays.copyOf(bytes, at);
      case 1 -> Arrays.copyOf(bytes, bytes.length + 1 + at);
      case 2 -> Arrays.copyOfRange(bytes, at + 1, bytes.length);
      default -> {
        byte[] flipped = bytes.clone();
        flipped[at] ^= (byte) (1 << random.nextInt(8));
        yield flipped;
      }
    };
  }
}
