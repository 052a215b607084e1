package io.replog.cli.recover;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cli.Commands;
import io.replog.core.Frame;
import io.replog.storage.DataDirectory;
import io.replog.storage.FrameSource;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.recovery.LogRepair;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OfflineRepairTest {
  private final FrameSource source = new FrameSource();
  @TempDir private Path root;
  private Path data;
  private Path other;
  private byte[] intact;

  @BeforeEach
  void writeTwoCopies() throws IOException {
    IntStream.range(0, 20).forEach(i -> source.next("message " + i + "x".repeat(100)));
    data = write("data", source.frames(), LogOptions.DEFAULT);
    other = write("other", source.frames(), LogOptions.DEFAULT);
    intact = Files.readAllBytes(segment(data));
  }

  @Test
  void twoCopiesWithDamageInTheSameFileRepairEachOther() throws IOException {
    flip(data, 5, 12, 18);
    flip(other, 1, 4, 6, 19);
    byte[] state = Files.readAllBytes(data.resolve(LogFiles.STATE));
    byte[] damaged = Files.readAllBytes(segment(other));
    assertThat(replog(1, "recover", data))
        .contains("replog verify " + data + " --repair-from OTHER");

    assertThat(repair(0, data, other))
        .contains("repaired " + segment(data), "The log is intact")
        .doesNotContain("vote");

    assertThat(segment(data)).hasBinaryContent(intact);
    assertThat(data.resolve(LogFiles.STATE)).hasBinaryContent(state);
    assertThat(segment(other)).hasBinaryContent(damaged);
    assertThat(replog(0, "verify", other, "--repair-from", data, "--output", "json"))
        .contains("\"whole\":true", "\"repaired\":[\"" + segment(other) + "\"]");
    assertThat(segment(other)).hasBinaryContent(intact);
    assertThat(repair(0, data, other)).doesNotContain("repaired " + root);
  }

  @Test
  void damageInTheLastFrameCostsTheVote() throws IOException {
    flip(data, 20);
    UUID store = LogRepair.state(new FileDisk(data)).store();

    assertThat(repair(0, data, other)).contains("has lost its vote", "'replog recover'");

    assertThat(segment(data)).hasBinaryContent(intact);
    assertThat(LogRepair.state(new FileDisk(data)).store()).isNotEqualTo(store);
    flip(other, 3, 20);
    assertThat(replog(0, "verify", other, "--repair-from", data, "--output", "json"))
        .contains("\"lostVote\":true");
  }

  @Test
  void aMissingFileComesFromACopyWithOtherSegmentsAndADamagedState() throws IOException {
    Path small = write("small", source.frames(), LogOptions.DEFAULT.withSegmentBytes(1000));
    Files.writeString(small.resolve(LogFiles.STATE), "garbage");
    Files.delete(segment(data));
    repair(0, data, small);
    assertThat(segment(data)).hasBinaryContent(intact);
  }

  @Test
  void aCopyThatLacksTheEntryOrHasAnotherOneChangesNothing() throws IOException {
    flip(data, 20);
    flip(other, 20);
    byte[] damaged = Files.readAllBytes(segment(data));
    source.cutAfter(19);
    source.next("of a later master");
    Path forked = write("forked", source.frames(), LogOptions.DEFAULT);

    assertThat(repair(1, data, other)).contains("entry 20 cannot be repaired: no other replica");
    assertThat(repair(1, data, forked)).contains("its hash differs from the durable mark");

    assertThat(segment(data)).hasBinaryContent(damaged);
    assertThat(data.resolve(LogFiles.rebuiltSegment(1))).doesNotExist();
  }

  @Test
  void aDirectoryWithoutAValidMarkIsOnlyASource() throws IOException {
    flip(data, 5);
    flip(other, 9);
    byte[] damaged = Files.readAllBytes(segment(data));
    Files.writeString(data.resolve(LogFiles.MARK), "garbage");
    assertThat(repair(1, data, other)).contains(data + " has no valid mark");
    Files.delete(data.resolve(LogFiles.MARK));
    assertThat(repair(1, data, other)).contains(data + " has no valid mark");
    assertThat(segment(data)).hasBinaryContent(damaged);

    repair(0, other, data);
    assertThat(segment(other)).hasBinaryContent(intact);
  }

  @Test
  void wrongDirectoriesAreNamed() throws IOException {
    Path empty = Files.createDirectory(root.resolve("empty"));
    assertThat(replog(2, "verify", "--repair-from", other)).contains("--repair-from needs DIR");
    assertThat(repair(1, data, data)).contains("the directory of another node");
    assertThat(repair(1, data, empty)).contains(empty + " is not a data directory");
    assertThat(repair(1, empty, data)).contains(empty + " has no log of a cluster");
    assertThat(empty).isEmptyDirectory();
    try (DataDirectory foreign = open(empty, LogOptions.DEFAULT)) {
      foreign.saveState(foreign.state().withCluster(UUID.randomUUID()));
    }
    assertThat(repair(1, data, empty)).contains("does not belong to the cluster of " + data);
    try (DataDirectory _ = open(other, LogOptions.DEFAULT)) {
      assertThat(repair(1, data, other)).contains("is in use");
      assertThat(repair(1, other, data)).contains("is in use");
    }
  }

  private Path write(String name, List<Frame> frames, LogOptions options) {
    try (DataDirectory directory = open(root.resolve(name), options)) {
      directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
      directory.log().append(frames);
    }
    return root.resolve(name);
  }

  private static DataDirectory open(Path directory, LogOptions options) {
    return DataDirectory.open(new FileDisk(directory), "node", UUID::randomUUID, options);
  }

  private static Path segment(Path directory) {
    return directory.resolve(LogFiles.segment(1));
  }

  private void flip(Path directory, int... entries) throws IOException {
    byte[] bytes = Files.readAllBytes(segment(directory));
    for (int entry : entries) {
      int before = source.frames().stream().limit(entry - 1).mapToInt(Frame::size).sum();
      bytes[SegmentHeader.BYTES + before + 50] ^= 1;
    }
    Files.write(segment(directory), bytes);
  }

  private static String repair(int exitCode, Path directory, Path from) {
    return replog(exitCode, "verify", directory, "--repair-from", from);
  }

  private static String replog(int exitCode, Object... words) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    int code =
        Commands.commandLine(new RecoverCommandTest.Top(), (_, _) -> 0)
            .setOut(out)
            .setErr(out)
            .execute(Stream.of(words).map(String::valueOf).toArray(String[]::new));
    assertThat(code).as("%s", text).isEqualTo(exitCode);
    return text.toString();
  }
}
