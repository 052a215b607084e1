package io.replog.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What needs no power cut; {@code PowerCutFilesIT} tests the rest. */
class DurableFilesTest {
  @TempDir Path directory;

  @Test
  void createKeepsAnExistingFile() throws IOException {
    Path file = directory.resolve("file");
    assertThat(DurableFiles.create(file, DurableFiles.text("first"))).isTrue();
    assertThat(DurableFiles.create(file, DurableFiles.text("second"))).isFalse();

    assertThat(file).hasContent("first");
    assertThat(directory.toFile().list()).containsExactly("file");
  }

  @Test
  void createBeginsAgainIfSomebodyDeletesItsUnfinishedFile() throws IOException {
    Path file = directory.resolve("file");
    AtomicInteger calls = new AtomicInteger();
    boolean isNew =
        DurableFiles.create(
            file,
            channel -> {
              DurableFiles.text("whole").writeTo(channel);
              if (calls.incrementAndGet() == 1) {
                DurableFiles.deleteUnfinished(directory);
              }
            });

    assertThat(isNew).isTrue();
    assertThat(calls).hasValue(2);
    assertThat(file).hasContent("whole");
  }

  @Test
  void aFailedCreationLeavesNothing() {
    assertThatThrownBy(
            () ->
                DurableFiles.create(
                    directory.resolve("file"),
                    _ -> {
                      throw new IOException("the disk is full");
                    }))
        .hasMessage("the disk is full");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void replaceRemovesWhatACrashHasLeftAndDoesNotInheritItsMode() throws IOException {
    Path file = Files.writeString(directory.resolve("key"), "old");
    Files.writeString(directory.resolve(".key.tmp"), "half of a longer text");

    DurableFiles.replace(file, "new", DurableFiles.OWNER_ONLY);

    assertThat(file).hasContent("new");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(directory.toFile().list()).containsExactly("key");
  }

  @Test
  void deleteAcceptsAMissingFileAndAMissingDirectory() throws IOException {
    DurableFiles.delete(directory.resolve("missing"));
    DurableFiles.delete(directory.resolve("missing/file"));
    assertThat(directory).isEmptyDirectory();
  }
}
