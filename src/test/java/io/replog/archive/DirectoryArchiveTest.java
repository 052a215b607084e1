package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cli.Commands;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Command;

/** The contract for a directory, and the commands on it. */
class DirectoryArchiveTest extends ArchiveContract {
  @TempDir Path directory;

  @Override
  ObjectStore store() {
    return new DirectoryStore(directory.resolve("the archive"));
  }

  /** The umask may take further permissions. */
  @Test
  void onlyTheOwnerAndItsGroupMayReadTheArchive() throws IOException {
    var umask = Files.getPosixFilePermissions(Files.createDirectory(directory.resolve("plain")));
    new SourceLog(store()).fill(9);

    try (Stream<Path> tree = Files.walk(directory.resolve("the archive"))) {
      List<Path> paths = tree.toList();
      assertThat(paths).anyMatch(Files::isRegularFile);
      for (Path path : paths) {
        var wanted =
            PosixFilePermissions.fromString(Files.isDirectory(path) ? "rwxr-x---" : "rw-r-----");
        assertThat(Files.getPosixFilePermissions(path))
            .as("%s", path)
            .containsExactlyInAnyOrderElementsOf(wanted.stream().filter(umask::contains).toList());
      }
    }
  }

  @Test
  void restoreNeedsConsentAndNeverTouchesOtherData() throws IOException {
    Path data = directory.resolve("data");
    assertThat(replog(1, "restore URL DIR --accept-data-loss")).contains("there is no archive");
    SourceLog source = new SourceLog(store()).fill(9);
    assertThat(replog(1, "restore URL DIR")).contains("entries 1 to 18", "--accept-data-loss");
    assertThat(data).doesNotExist();

    Files.createDirectories(data.resolve("lost+found"));
    Path foreign = Files.writeString(data.resolve("log"), "mine");
    assertThat(replog(1, "restore URL DIR --accept-data-loss --if-empty"))
        .contains("is not empty: it has 'log'");
    assertThat(foreign).hasContent("mine");
    Files.delete(foreign);

    assertThat(replog(1, "restore URL DIR --accept-data-loss --expect-hash " + "0".repeat(64)))
        .contains("has the hash " + source.log.lastHash());
    assertThat(
            replog(
                0,
                "restore URL DIR --accept-data-loss --if-empty --to-time 1970-01-01T00:00:00.050Z"))
        .contains("Restored entries 1 to 10");
    assertThat(replog(1, "restore URL DIR --accept-data-loss"))
        .contains("is not empty", "it is complete: start the master");
    assertThat(replog(0, "restore URL DIR --accept-data-loss --if-empty"))
        .contains("nothing was restored");
    assertThat(replog(0, "verify DIR")).contains(source.log.hashAt(10).orElseThrow().toString());
  }

  @Test
  void verifyAndPruneSayWhatTheyFind() {
    new SourceLog(store()).fill(9).upload().raiseFloor(11);

    assertThat(replog(0, "archive prune URL --dry-run")).contains("Objects to delete: 1");
    assertThat(replog(0, "archive prune URL")).contains("Objects deleted: 1");
    assertThat(replog(0, "archive verify URL --newest 1MiB --to-sequence 17"))
        .contains("entries 11 to 16 are intact");
    assertThat(replog(1, "archive verify URL --to-sequence 19")).contains("from 11 to 18");
    assertThat(replog(1, "archive verify URL --era 7")).contains("no era 7");
    assertThat(replog(2, "archive verify URL --to-time soon")).contains("--to-time is 'soon'");
    assertThat(replog(2, "archive verify file://relative")).contains("file:///DIRECTORY");
    store().create(new UUID(1, 1) + "/x", ByteBuffer.allocate(1));
    assertThat(replog(1, "archive verify URL")).contains("choose one with --cluster");
    assertThat(replog(0, "archive verify URL --cluster " + SourceLog.CLUSTER)).contains("intact");
  }

  @Test
  void pruneDeletesTheUploadsThatACrashHasLeftUnfinished() throws IOException {
    new SourceLog(store()).fill(9).upload();
    EraDirectory era = EraDirectory.all(store(), SourceLog.CLUSTER).getFirst();
    List<Path> hidden = new ArrayList<>();
    for (String kind : List.of("pack", "tail", "kept", "damaged")) {
      Path place = Files.createDirectories(directory.resolve("the archive/" + era.key(kind)));
      hidden.add(Files.writeString(place.resolve(".upload-1"), "trimmed"));
    }

    replog(0, "archive prune URL --dry-run");
    assertThat(hidden).allMatch(Files::exists);
    assertThat(replog(0, "archive prune URL")).contains("Objects deleted: 0");
    assertThat(hidden).noneMatch(Files::exists);
  }

  @Test
  void noCommandChangesAReadOnlyArchive() {
    new SourceLog(store()).fill(9).upload().raiseFloor(11);

    System.setProperty("replog.archive.read-only", "true");
    try {
      assertThat(replog(1, "archive prune URL")).contains("read-only is true");
      assertThat(replog(1, "archive begin URL --cluster " + SourceLog.CLUSTER))
          .contains("read-only is true");
      assertThat(replog(0, "archive prune URL --dry-run")).contains("Objects to delete: 1");
      assertThat(replog(0, "restore URL DIR --accept-data-loss")).contains("Restored entries");
    } finally {
      System.clearProperty("replog.archive.read-only");
    }
  }

  @Test
  void ignoresTheDirectoryOfAnEraWhoseFirstUploadFailed() throws IOException {
    new SourceLog(store()).fill(2);
    String era = new EraDirectory(store(), SourceLog.CLUSTER, 5).key("");
    Path unused = Files.createDirectory(directory.resolve("the archive").resolve(era));
    Files.createFile(unused.resolve(".upload-1"));

    assertThat(replog(0, "restore URL DIR --accept-data-loss")).contains("Restored entries 1 to 4");
    assertThat(replog(0, "archive prune URL")).contains("Objects deleted: 0");
  }

  @Command(name = "replog")
  static final class Top {}

  private String replog(int exitCode, String line) {
    Map<String, String> places =
        Map.of("URL", "file://" + directory + "/the archive", "DIR", directory + "/data");
    String[] arguments =
        Stream.of(line.split(" "))
            .map(word -> places.getOrDefault(word, word))
            .toArray(String[]::new);
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    int code =
        Commands.commandLine(new Top(), (_, _) -> 0, arguments)
            .setOut(out)
            .setErr(out)
            .execute(arguments);
    assertThat(code).as("%s", text).isEqualTo(exitCode);
    return text.toString();
  }

  @Test
  void settlingDeletesOnlyUnfinishedUploads(@TempDir Path place) throws IOException {
    ObjectStore files = ObjectStore.of(place.toUri());
    assertThat(files.create("pack/whole", ByteBuffer.allocate(1))).isTrue();
    Files.writeString(place.resolve("pack/.upload-1"), "secret");
    files.settle("pack/");
    files.settle("tail/");
    assertThat(place.resolve("pack").toFile().list()).containsExactly("whole");
  }
}
