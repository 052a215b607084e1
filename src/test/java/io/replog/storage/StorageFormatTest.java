package io.replog.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Configuration;
import io.replog.core.Frame;
import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.storage.log.Checksum;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.GroupCommit;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.UnsupportedFormatException;
import io.replog.storage.recovery.LogVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/**
 * Checks that the code, a data directory written by the first release, and {@code
 * docs/internals/storage-format.md} agree.
 */
class StorageFormatTest {
  private static final Path FIXTURE = Path.of("src/test/resources/storage-format-1");
  private static final Path TEXT = Path.of("docs/internals/storage-format.md");
  private static final UUID STORE = UUID.fromString("50000000-0000-4000-8000-000000000002");
  private static final UUID MASTER = UUID.fromString("50000000-0000-4000-8000-000000000001");
  private static final List<String> FILES =
      List.of(
          "log/00000000000000000001.index",
          "log/00000000000000000001.log",
          "log/00000000000000000005.log",
          "mark",
          "state");

  private FrameSource source = new FrameSource();

  /** Writes five entries in three frames and two segments. */
  private SimDisk written() {
    source = new FrameSource();
    SimDisk disk = new SimDisk("data");
    LogOptions options = new LogOptions(300, 0, 0, 1);
    try (DataDirectory directory = DataDirectory.open(disk, "secondary-0", () -> STORE, options)) {
      Seat seat = new Seat("secondary-0", STORE, "http://127.0.0.1:8081");
      Configuration configuration =
          new Configuration(1, 1, List.of(seat, new Seat("secondary-1", null, "")));
      directory.saveState(
          directory
              .state()
              .withCluster(FrameSource.CLUSTER)
              .withPromise(1, MASTER)
              .withLogEpoch(1, MASTER)
              .withMembership(new Membership(configuration, null)));
      GroupCommit commit = directory.groupCommit(Runnable::run, result -> {});
      directory.log().append(source.next("first"));
      directory.log().append(source.keyed("order-17", "second", "", "fourth ü"));
      commit.saveMark(1, source.frames().getFirst().last().hash());
      commit.request();
      directory.log().append(source.next("fifth"));
    }
    return disk;
  }

  @Test
  void currentCodeWritesTheFixture() throws IOException {
    SimDisk disk = written();
    if (Boolean.getBoolean("replog.writeFormat")) {
      for (String file : FILES) {
        Path path = FIXTURE.resolve(file);
        Files.createDirectories(path.resolveSibling("."));
        Files.write(path, disk.content(file));
      }
      Files.writeString(TEXT, withDumps(Files.readString(TEXT), disk));
    }
    assertThat(disk.paths()).contains(FILES.toArray(new String[0]));
    for (String file : FILES) {
      assertThat(dump(disk.content(file)))
          .as(file)
          .isEqualTo(dump(Files.readAllBytes(FIXTURE.resolve(file))));
    }
  }

  @Test
  void currentCodeReadsTheFixture() throws IOException {
    written();
    SimDisk disk = new SimDisk("data");
    disk.createDirectory("log");
    for (String file : FILES) {
      disk.put(file, Files.readAllBytes(FIXTURE.resolve(file)));
    }
    assertThat(LogVerifier.verify(disk).damages()).isEmpty();
    try (DataDirectory directory =
        DataDirectory.open(disk, "secondary-0", () -> STORE, LogOptions.DEFAULT)) {
      assertThat(directory.lostTail()).isNull();
      assertThat(directory.state().promisedTo()).isEqualTo(MASTER);
      assertThat(directory.state().membership().votes(STORE)).isTrue();
      assertThat(directory.log().lastHash()).isEqualTo(source.lastHash());
      assertThat(directory.log().mark().committedSequence()).isEqualTo(1);
      for (Frame frame : source.frames()) {
        assertThat(directory.log().frameAt(frame.first().sequence())).contains(frame);
      }
    }
  }

  @Test
  void aFileOfALaterReleaseIsRejectedWithAClearMessage() {
    byte[] state = written().content("state");
    int checksum = new String(state, UTF_8).indexOf("crc32c=");
    String later = new String(state, 0, checksum, UTF_8).replace("format=1", "format=3");
    byte[] covered = later.getBytes(UTF_8);
    later += "crc32c=%08x\n".formatted(Checksum.of(covered, 0, covered.length));
    refused("state", later.getBytes(UTF_8));
    refused("mark", ofVersion2(written().content("mark"), 0, MarkFile.SLOT_BYTES));
    refused(
        "mark", ofVersion2(written().content("mark"), MarkFile.SLOT_DISTANCE, MarkFile.SLOT_BYTES));
    for (String segment : List.of(LogFiles.segment(1), LogFiles.segment(5))) {
      refused(segment, ofVersion2(written().content(segment), 0, SegmentHeader.BYTES));
    }
  }

  @Test
  void aDamagedVersionIsNotTakenForALaterRelease() {
    SimDisk disk = written();
    String state = new String(disk.content("state"), UTF_8).replace("format=1", "format=5");
    disk.put("state", state.getBytes(UTF_8));
    assertThatThrownBy(() -> DataDirectory.open(disk, null, () -> STORE, LogOptions.DEFAULT))
        .isInstanceOf(DamagedFileException.class)
        .hasMessageContaining("wrong checksum");
  }

  /** Changes the format version in a header or slot to 2 and updates its checksum. */
  private static byte[] ofVersion2(byte[] content, int from, int length) {
    byte[] piece = Arrays.copyOfRange(content, from, from + length);
    ByteBuffer bytes = ByteBuffer.wrap(piece).putInt(8, 2);
    int covered = length - Integer.BYTES;
    bytes.putInt(covered, Checksum.of(piece, 0, covered));
    System.arraycopy(piece, 0, content, from, length);
    return content;
  }

  private void refused(String file, byte[] content) {
    SimDisk disk = written();
    int known = file.equals("state") ? 2 : 1;
    disk.put(file, content);
    for (ThrowingCallable reading :
        List.<ThrowingCallable>of(
            () -> LogVerifier.verify(disk),
            () -> DataDirectory.open(disk, null, () -> STORE, LogOptions.DEFAULT))) {
      assertThatThrownBy(reading)
          .isInstanceOf(UnsupportedFormatException.class)
          .hasMessage(
              ("data/%s has format version %d, and this release of replog reads up to version %d;"
                      + " use a newer release")
                  .formatted(file, known + 1, known));
    }
  }

  @Test
  void theDocumentShowsTheFixture() throws IOException {
    String text = Files.readString(TEXT);
    assertThat(withDumps(text, written())).isEqualTo(text);
  }

  /** Inserts the dump of each file after the comment that names the file. */
  private static String withDumps(String text, SimDisk disk) {
    String result = text;
    for (String file : FILES) {
      String comment = "<!-- dump " + file + " -->\n";
      int at = result.indexOf(comment);
      assertThat(at).as(comment).isPositive();
      int from = at + comment.length();
      int to = from;
      if (result.startsWith("```\n", from)) {
        to = result.indexOf("```\n", from + 4) + 4;
      }
      byte[] content = disk.content(file);
      String shown = file.equals("state") ? new String(content, UTF_8) : dump(content);
      result = result.substring(0, from) + "```\n" + shown + "```\n" + result.substring(to);
    }
    return result;
  }

  /** Formats bytes like {@code hexdump -C}. A star replaces repeated lines. */
  private static String dump(byte[] bytes) {
    StringBuilder out = new StringBuilder();
    String before = "";
    boolean starred = false;
    for (int at = 0; at < bytes.length; at += 16) {
      StringBuilder hex = new StringBuilder();
      StringBuilder text = new StringBuilder();
      for (int i = at; i < at + 16; i++) {
        hex.append(i % 8 == 0 ? " " : "");
        hex.append(i < bytes.length ? "%02x ".formatted(bytes[i]) : "   ");
        if (i < bytes.length) {
          text.append(bytes[i] >= ' ' && bytes[i] < 127 ? (char) bytes[i] : '.');
        }
      }
      String line = hex + " |" + text + "|";
      if (line.equals(before)) {
        out.append(starred ? "" : "*\n");
        starred = true;
      } else {
        out.append("%08x ".formatted(at)).append(line).append('\n');
        starred = false;
      }
      before = line;
    }
    return out.append("%08x\n".formatted(bytes.length)).toString();
  }
}
