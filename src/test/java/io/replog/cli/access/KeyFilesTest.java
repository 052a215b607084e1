package io.replog.cli.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.cli.terminal.CommandFailedException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyFilesTest {
  private static final int ROOT = 0;
  private static final int ANOTHER_USER = 65534;

  @TempDir Path directory;

  /** The files appear in this order, and a power cut may come after any of them. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void completesTheKeysOfAnInterruptedRun(int written) throws IOException {
    List<String> nodes = List.of("a", "b");
    List<String> order = List.of("a.key", "ring/a.pub", "b.key", "ring/b.pub");
    KeyFiles files = new KeyFiles(directory);
    files.generate(nodes);
    String first = Files.readString(files.privateKey("a"));
    for (String lost : order.subList(written, order.size())) {
      Files.move(
          directory.resolve(lost),
          directory.resolve(lost).resolveSibling("." + Path.of(lost).getFileName() + ".tmp"));
    }
    Files.write(directory.resolve(".unfinished"), nodes);

    files.generateOrCheck(nodes);

    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("a.key", "b.key", "ring");
    assertThat(files.publicKeyDirectory().toFile().list()).hasSize(2);
    assertThat(Files.readString(files.privateKey("a")).equals(first)).isEqualTo(written >= 2);
  }

  @Test
  void anInterruptedRunExcusesOnlyItsOwnNodes() throws IOException {
    KeyFiles files = new KeyFiles(directory);
    Files.write(directory.resolve(".unfinished"), List.of("a"));
    Files.writeString(files.privateKey("b"), "mine");

    assertThatThrownBy(() -> files.generate(List.of("a", "b")))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThat(files.privateKey("b")).hasContent("mine");
  }

  @Test
  void generatesKeysBesideAnEmptyRing() throws IOException {
    KeyFiles files = new KeyFiles(directory);
    Files.createDirectory(files.publicKeyDirectory());
    files.generateOrCheck(List.of("a"));
    assertThat(files.privateKey("a")).isNotEmptyFile();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.key", "ring/a.pub"})
  void namesTheRemedyForAKeyThatIsEmptyOrGone(String name) throws IOException {
    List<String> nodes = List.of("a", "b");
    KeyFiles files = new KeyFiles(directory);
    files.generate(nodes);
    String remedy = "put back a copy of " + directory + ". Or move that directory aside";

    Files.writeString(directory.resolve(name), "");
    assertThatThrownBy(() -> files.generateOrCheck(nodes))
        .isInstanceOf(CommandFailedException.class)
        .hasMessageContainingAll(name, remedy);
    Files.delete(directory.resolve(name));
    assertThatThrownBy(() -> files.generateOrCheck(nodes))
        .isInstanceOf(CommandFailedException.class)
        .hasMessageContaining(remedy);
  }

  @Test
  void refusesDirectoryOfAnotherUser() throws IOException {
    KeyFiles files = new KeyFiles(directory);
    files.generateOrCheck(List.of("a", "b"));
    assumeTrue(
        Files.getAttribute(directory, "unix:uid").equals(ROOT), "only root can change an owner");
    Files.setAttribute(directory, "unix:uid", ANOTHER_USER);

    assertThatThrownBy(() -> files.generateOrCheck(List.of("a", "b")))
        .isInstanceOf(CommandFailedException.class)
        .hasMessageContaining("belongs to another user");
    assertThatThrownBy(() -> files.generate(List.of("c")))
        .hasMessageContaining("belongs to another user");
    assertThat(files.privateKey("c")).doesNotExist();
  }
}
