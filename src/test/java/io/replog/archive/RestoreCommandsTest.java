package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.archive.StreamMarkers.Marker;
import io.replog.cli.Commands;
import io.replog.core.Era;
import io.replog.core.FrameCodec;
import io.replog.core.HashChain;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.recovery.OfflineLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Command;

/**
 * What {@code restore}, {@code recover} and {@code archive} make of gaps, damage, eras and clocks.
 * Batch n has the entries 2n - 1 and 2n and the time 10n ms; a pack has four batches.
 */
class RestoreCommandsTest {
  @TempDir Path directory;
  private ObjectStore store;

  @BeforeEach
  void place() {
    store = new DirectoryStore(directory.resolve("archive"));
  }

  @Test
  void theDryRunNoticesAGapAndEachWayOutWorks() throws IOException {
    SourceLog source = new SourceLog(store).fill(20);
    Files.delete(pack(source, 1));

    for (String command :
        List.of("restore URL DIR", "restore URL DIR --accept-data-loss", "archive verify URL")) {
      assertThat(replog(1, command))
          .contains("lacks entries 9 to 16", "--to-sequence 8", "--from 17");
    }
    assertThat(directory.resolve("data")).doesNotExist();
    assertThat(replog(1, "restore URL DIR --newest 1MiB")).contains("--from 17");
    assertThat(replog(1, "restore URL DIR --to-time 60")).contains("lacks entries 9 to 16");
    assertThat(replog(0, "archive verify URL --to-sequence 8")).contains("1 to 8 are intact");
    assertThat(replog(0, "archive verify URL --to-time 30")).contains("1 to 6 are intact");
    assertThat(replog(0, "archive verify URL --from 17 --to-time 100"))
        .contains("17 to 20 are intact", "Warning: the archive lacks entries 9 to 16");
  }

  @Test
  void aCompactedLogIsRestoredWithAllFilesOrOnlyOnRequest() throws IOException {
    CompactedLog master = new CompactedLog(new SourceLog(store));
    master.addFile();
    master.addFile();
    assertThat(replog(0, "archive verify URL")).contains("2 kept files", "1 to 10 are intact");
    assertThat(replog(1, "restore URL DIR --from 10")).contains("entries 1 to 10", "no effect");

    Path second = file(master.keyOfFile(1));
    Files.delete(second);
    assertThat(replog(1, "restore URL DIR")).contains("with entries 4 to 8", "--skip-lost-files");
    Files.writeString(second, "damaged");
    assertThat(replog(1, "archive verify URL")).contains("is damaged");
    assertThat(replog(1, "restore URL DIR --accept-data-loss")).contains("is damaged");
    assertThat(directory.resolve("data/state")).doesNotExist();

    assertThat(replog(0, "restore URL DIR --accept-data-loss --skip-lost-files"))
        .contains("Warning", "Restored entries 1 to 10");
    assertThat(directory.resolve("data/kept/" + master.catalog.files().getFirst().name())).exists();
  }

  /** Like an erasure, the trim and the pruning leave no entry before the newest boundary. */
  @Test
  void aPointThatIsGoneNamesTheEarliestOneThatRemains() {
    CompactedLog master = new CompactedLog(new SourceLog(store));
    master.addFile();
    master.replaceLastFile();
    long floor = master.catalog.boundary().sequence();
    master.source.append(500, "after the step").upload();
    master.trim(floor);
    new ArchivedCluster(store, null).prune(false, store::delete);
    ArchivedEra era = new ArchivedCluster(store, null).era(null);
    long earliest = ArchivedCatalog.earliestEnd(era.log());
    Instant time = era.timeOf(earliest).orElseThrow();

    for (String point :
        List.of("--to-time 10", "--to-time " + time.minusMillis(1), "--to-sequence 1")) {
      assertThat(replog(1, "restore URL DIR --accept-data-loss " + point))
          .contains("the earliest point that remains is entry %d, of %s".formatted(earliest, time));
    }
    assertThat(replog(1, "restore URL DIR --to-sequence " + (earliest - 1)))
        .contains("entry " + earliest);
    assertThat(replog(0, "restore URL DIR --accept-data-loss --to-time " + time))
        .contains("Restored entries 1 to");
  }

  @Test
  void aTimeBeforeTheFirstEntryNamesThatEntry() {
    new SourceLog(store).fill(3);
    assertThat(replog(1, "restore URL DIR --to-time 5"))
        .contains("the earliest point that remains is entry 1, of 1970-01-01T00:00:00.010Z");
  }

  @Test
  void verifyFindsBadKeptFilesAndRecoverFetchesThemOrRefuses() throws IOException {
    CompactedLog master = new CompactedLog(new SourceLog(store));
    master.addFile();
    master.addFile();
    replog(0, "restore URL DIR --accept-data-loss");
    assertThat(replog(0, "verify DIR")).contains("2 kept files before entry 9, 0 of them");

    Path kept = directory.resolve("data/kept");
    Path first = kept.resolve(master.catalog.files().getFirst().name().toString());
    Files.writeString(first, "damaged");
    Files.delete(kept.resolve(master.catalog.files().getLast().name().toString()));
    assertThat(replog(1, "verify DIR")).contains("is damaged", "is missing", "the node fetches");
    assertThat(replog(1, "recover DIR --archive none --accept-data-loss"))
        .contains("entries 1 to 3 in kept/", "entries 4 to 8 in kept/", "refused");

    Files.delete(kept.resolve("current"));
    Files.delete(kept.resolve(master.newest.catalog().toString()));
    assertThat(replog(1, "verify DIR")).contains("the catalog kept/");
    assertThat(replog(1, "recover DIR --archive URL")).contains("fetches first: 2");
    assertThat(first).hasContent("damaged");

    byte[] state = Files.readAllBytes(directory.resolve("data/state"));
    Files.writeString(file(master.keyOfFile(1)), "damaged");
    assertThat(replog(1, "recover DIR --archive URL --accept-data-loss"))
        .contains("would lose entries 4 to 8");
    assertThat(directory.resolve("data/state")).hasBinaryContent(state);
    assertThat(replog(0, "recover DIR --archive URL --accept-data-loss --even-if-behind"))
        .contains("loses entries 4 to 8");
    master.tick();
    replog(0, "recover DIR --archive URL --accept-data-loss");
    replog(0, "verify DIR");
  }

  @Test
  void recoverRefusesALogThatEndsBeforeItsCatalog() throws IOException {
    CompactedLog master = new CompactedLog(new SourceLog(store));
    master.addFile();
    replog(0, "restore URL DIR --accept-data-loss");
    master.keep(master.catalog);
    new KeptDirectory(new FileDisk(directory.resolve("data"))).saveCurrent(master.newest);

    assertThat(replog(1, "recover DIR --archive none --accept-data-loss"))
        .contains("need the log up to entry 6, but it ends with entry 5", "refused");
  }

  @Test
  void anAcceptedGapStaysVisibleAndStillStopsARestore() throws IOException {
    SourceLog source = new SourceLog(store).fill(20);
    assertThat(replog(0, "archive accept-gaps URL")).contains("no open gap");
    Files.delete(pack(source, 1));

    assertThat(replog(1, "archive accept-gaps URL")).contains("lacks entries 9 to 16");
    assertThat(replog(0, "archive list URL"))
        .contains("entries 9 to 16")
        .doesNotContain("accepted");
    replog(0, "archive accept-gaps URL --accept-data-loss");
    assertThat(replog(0, "archive list URL")).contains("entries 9 to 16 (accepted)");
    assertThat(replog(1, "restore URL DIR")).contains("--from 17");
    assertThat(replog(2, "archive begin URL")).contains("give --cluster");
  }

  @Test
  void theDryRunNamesTheEntryThatTheRestoreEndsWith() {
    new SourceLog(store).fill(9);

    assertThat(replog(1, "restore URL DIR --to-sequence 7"))
        .contains("entries 1 to 6.", "The last entry is of 1970-01-01T00:00:00.030Z");
    assertThat(replog(1, "restore URL DIR --expect-hash " + "0".repeat(64)))
        .contains("entry 18 has the hash");
  }

  @Test
  void listShowsErasRangesTimesAndInheritedGaps() throws IOException {
    SourceLog old = new SourceLog(store).fill(20);
    long era = continued("--to-sequence 20", 1000).directory.era();
    Files.delete(pack(old, 1));

    assertThat(replog(0, "archive list URL"))
        .isEqualToNormalizingNewlines(
            """
            Cluster c0000000-0000-4000-8000-000000000001
              era 0: replaced
                began    1970-01-01T00:00:00.010Z
                entries  1 to 40
                times    1970-01-01T00:00:00.010Z to 1970-01-01T00:00:00.200Z
                gaps     entries 9 to 16
              era %d: current
                began    1970-01-01T00:00:01Z, after entry 20 of era 0
                entries  1 to 21
                times    1970-01-01T00:00:00.010Z to 1970-01-01T00:00:01Z
                gaps     entries 9 to 16
            """
                .formatted(era));
    assertThat(replog(0, "archive list URL --output json"))
        .contains("\"state\":\"current\"", "\"lastSequence\":21", "\"first\":9");
  }

  @Test
  void aTimeIsLookedUpInTheEraThatWasInUseThen() {
    new SourceLog(store).fill(3);
    long second = continued("--to-time 10", 1000).fill(1).directory.era();

    assertThat(replog(1, "restore URL DIR --to-time 20 --accept-data-loss"))
        .contains("up to 4", "choose with --era 0 or --era " + second);
    assertThat(replog(0, "archive verify URL --to-time 15")).contains("entries 1 to 2 ");
    assertThat(replog(0, "archive verify URL --to-time 20 --era " + second)).contains("1 to 2 ");
    assertThat(replog(1, "restore URL DIR --to-sequence 6")).contains("give --era 0");

    // a sibling, and then a grandparent
    long third = continued("--era 0 --to-time 20", 2000).directory.era();
    assertThat(replog(1, "restore URL DIR --to-time 1500"))
        .contains("choose with --era %d or --era %d".formatted(second, third));
    continued("--from 1", 3000).upload().raiseFloor(5);
    assertThat(replog(1, "restore URL DIR --to-time 30")).contains("choose with --era 0");
    assertThat(replog(1, "restore URL DIR --to-time 10")).contains("choose with --era 0");
    assertThat(replog(0, "archive verify URL --to-time 2500")).contains("entries 5 to 5 ");
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 500, 100_000})
  void aTimeThatTheTimestampsPassTwiceIsRefusedWithItsCandidates(int packBytes) {
    SourceLog source = new SourceLog(store);
    source.packBytes = packBytes;
    source.fill(10).epoch++;
    source.append(1_000_000, "a year ahead").fill(20).epoch++;
    source.append(2_000_000, "still ahead").fill(3).epoch++;
    source.append(200, "right again").fill(10);

    assertThat(replog(1, "restore URL DIR --to-time 250 --accept-data-loss"))
        .contains("more than once", "--to-sequence 20 (", "or --to-sequence 79 (");
    assertThat(replog(1, "restore URL DIR --to-time 1500000"))
        .contains("--to-sequence 61 (", "--to-sequence 89 (", "the last entry");
    assertThat(directory.resolve("data")).doesNotExist();
    assertThat(replog(0, "archive verify URL --to-time 50")).contains("1 to 10 are intact");
    assertThat(replog(0, "archive verify URL --to-time 3000000")).contains("1 to 89 are intact");
  }

  @Test
  void damageAfterATimeDoesNotPreventItsRestore() throws IOException {
    SourceLog source = new SourceLog(store).fill(20);
    source.epoch++;
    source.fill(12);
    Files.write(pack(source, 5), new byte[0]);

    assertThat(replog(0, "archive verify URL --to-time 30"))
        .contains("1 to 6 are intact", "Warning");
  }

  @Test
  void aWrongClockDoesNotMakeAnEraCompeteWithOneThatHasAllItsEntries() {
    SourceLog old = new SourceLog(store).append(5000, "a");
    old.upload();
    continued("--from 1", 4000);
    continued("--from 1", 3000).upload().raiseFloor(3);
    assertThat(replog(0, "archive verify URL")).contains("entries 3 to 3 ");

    old.append(5001, "side by side").upload();
    assertThat(replog(1, "archive verify URL")).contains("or a clock was wrong", "--era");
    assertThat(replog(0, "archive list URL")).contains("era 0: competing");
  }

  @Test
  void damageInAnOldEraBlocksNeitherRestoreNorPrune() throws IOException {
    SourceLog old = new SourceLog(store).fill(20);
    continued("--to-sequence 20", 1000).upload().raiseFloor(11);
    for (ObjectName name : old.directory.objects(25).toList()) {
      Files.write(file(name.key()), new byte[0]);
    }

    assertThat(replog(0, "archive verify URL"))
        .contains("11 to 21 are intact", "Warning: in era 0");
    assertThat(replog(0, "archive list URL")).contains("to unknown", "it has no header");
    assertThat(replog(0, "archive prune URL --dry-run")).contains("to delete: 1", "Warning");
    assertThat(replog(0, "archive verify URL --to-time 70")).contains("11 to 14 are intact");
    assertThat(replog(1, "archive verify URL --to-time 190")).contains("--era 0 or");

    Files.write(file(old.directory.key("origin")), new byte[0]);
    assertThat(replog(0, "archive list URL")).contains("era 0: unreadable");
    assertThat(replog(0, "archive prune URL")).contains("deleted: 1");
    assertThat(replog(0, "restore URL DIR --accept-data-loss")).contains("entries 11 to 21");
  }

  @Test
  void pruneSparesWhatAnEraWithoutAnOriginMayNeed() throws IOException {
    new SourceLog(store).fill(20);
    Path origin = file(continued("--from 1", 1000).directory.key("origin"));
    SourceLog newest = continued("--era 0 --to-sequence 30", 2000);
    newest.upload().raiseFloor(20);
    Files.delete(origin);

    assertThat(replog(0, "archive prune URL")).contains("deleted: 0", "until its origin is back");
    Files.delete(file(newest.directory.key("origin")));
    assertThat(replog(1, "restore URL DIR")).contains("put that object back", "--era");
  }

  @Test
  void aWrongUrlGetsASuggestion() {
    SourceLog source = new SourceLog(store).fill(1);

    for (String inside : List.of(SourceLog.CLUSTER.toString(), source.directory.key("tail/"))) {
      assertThat(replog(1, "archive verify URL/" + inside))
          .contains("give file://%s/archive with --cluster".formatted(directory));
    }
    assertThat(replog(1, "archive list " + directory)).contains("Below this URL lie archive/");
  }

  @Test
  void recoverRefusesACopyThatLacksArchivedEntries() throws IOException {
    SourceLog source = new SourceLog(store, new FileDisk(directory.resolve("live"))).fill(5);
    Path behind = copy("behind");
    Path forked = copy("forked");
    source.fill(5).append(500, "not archived");
    Path ahead = copy("ahead");
    SourceLog fork = new SourceLog(new MemoryStore(), new FileDisk(forked));
    fork.epoch++;
    fork.fill(9);
    Path longer = copy(forked, "longer");

    String recover = "recover --archive URL --accept-data-loss ";
    assertThat(replog(1, recover + behind))
        .contains("entries up to 20 in era 0, and this log ends with entry 10", "replog restore");
    assertThat(replog(1, recover + longer)).contains("this log differs from them");
    assertThat(replog(1, "recover --archive URL --output json " + ahead))
        .contains("NOT_BETTER", "\"refusals\":[]");

    long era = continued("--from 1", 1000).directory.era();
    assertThat(replog(1, recover + ahead)).contains("in era " + era);
    replog(0, recover + ahead + " --even-if-behind");
    assertThat(Era.of(OfflineLog.read(new FileDisk(ahead)).state().logEpoch())).isGreaterThan(era);
  }

  @Test
  void recoverRefusesWhileItCannotSeeTheArchive() throws IOException {
    new SourceLog(new MemoryStore(), new FileDisk(directory.resolve("live"))).fill(1);
    Path copy = copy("copy");
    Files.createFile(copy.resolve("needs-archive"));

    String recover = "recover --accept-data-loss " + copy;
    assertThat(replog(1, recover)).contains("name it with --archive");
    assertThat(replog(1, recover + " --archive URL")).contains("has nothing of this cluster");
    Files.createFile(directory.resolve("archive"));
    assertThat(replog(1, recover + " --archive URL")).contains("cannot be read");
    replog(0, recover + " --archive none");
  }

  @Test
  void aPartialRestoreBeginsWhereTheStreamsOfItsEndBegin() throws IOException {
    SourceLog source = new SourceLog(store).fill(8);
    assertThat(store.list(source.directory.key("streams/"), "", 9)).isEmpty();
    assertThat(replog(0, "archive verify URL --from 13")).contains("entries 13 to 16 ");
    source.upload().markers().update(new Marker(16, 5));
    source.fill(8).upload().markers().update(new Marker(32, 21));
    source.fill(8);

    assertThat(replog(0, "archive verify URL --from 45"))
        .contains("entries 21 to 48 ", "Streams need the entries from 21 on");
    assertThat(replog(0, "archive verify URL --from 11")).contains("entries 11 to 48 ");
    assertThat(replog(0, "archive verify URL --from 29 --to-sequence 30")).contains("s 5 to 30 ");
    assertThat(replog(0, "archive verify URL --from 13 --to-sequence 14")).contains("s 1 to 14 ");

    // the second marker belongs to a history that the new era has left
    SourceLog next = continued("--to-sequence 30", 1000).fill(4);
    assertThat(replog(0, "archive verify URL --from 38")).contains("entries 5 to 39 ");
    Files.delete(pack(source, 1));
    assertThat(replog(0, "archive verify URL --from 38"))
        .contains("entries 17 to 39 ", "Streams that began earlier are lost");
    next.upload().raiseFloor(25);
    assertThat(replog(0, "archive verify URL")).contains("Streams that began earlier are lost");

    next.upload().markers().update(new Marker(31, 29));
    next.upload().raiseFloor(27);
    next.upload().markers().update(new Marker(33, 32));
    next.upload().raiseFloor(36);
    assertThat(replog(0, "archive prune URL"))
        .contains("31-00000000000000000029")
        .doesNotContain("33-00000000000000000032");
  }

  @Test
  void aMasterThatHasNotAppliedAStreamYetMarksItAnyway() {
    SourceLog source = new SourceLog(store).fill(8);
    source.log.append(
        FrameCodec.encode(
            new HashChain(), source.log.lastHash(), 17, 1, 90, "", List.of(new byte[1])));
    source.fill(1);

    assertThat(replog(0, "archive verify URL --from 18")).contains("entries 1 to 19 ");
  }

  /** Restores, and begins the new era with one entry of a time. */
  private SourceLog continued(String options, long millis) {
    Path data = directory.resolve("data-" + millis);
    replog(0, "restore URL %s --accept-data-loss %s".formatted(data, options));
    SourceLog log = new SourceLog(store, new FileDisk(data)).append(millis, "of " + millis);
    log.upload();
    return log;
  }

  private Path pack(SourceLog source, int index) {
    return file(source.directory.objects(EraDirectory.PACK, 0).toList().get(index).key());
  }

  private Path file(String key) {
    return directory.resolve("archive").resolve(key);
  }

  private Path copy(String name) throws IOException {
    return copy(directory.resolve("live"), name);
  }

  private Path copy(Path from, String name) throws IOException {
    Path to = directory.resolve(name);
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
    return to;
  }

  @Command(name = "replog")
  static final class Top {}

  private String replog(int exitCode, String line) {
    String[] arguments =
        line.replace(" URL", " file://" + directory + "/archive")
            .replace(" DIR", " " + directory + "/data")
            .split(" ", -1);
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    int code =
        Commands.commandLine(new Top(), (_, _) -> 0, arguments)
            .setOut(out)
            .setErr(out)
            .execute(arguments);
    assertThat(code).as("%s: %s", line, text).isEqualTo(exitCode);
    return text.toString();
  }
}
