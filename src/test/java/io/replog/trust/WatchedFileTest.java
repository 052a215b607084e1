package io.replog.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class WatchedFileTest {
  @TempDir Path directory;

  private WatchedFile<Tokens> watched(Path file) {
    return new WatchedFile<>(file, 200, Tokens::parse);
  }

  @Test
  void aFileThatFailsTheCheckIsNotLoaded(@TempDir Path shared) throws IOException {
    Path planted = Files.writeString(shared.resolve("number"), "1");
    WatchedFile<Integer> number = new WatchedFile<>(planted, 10, Integer::valueOf);
    Files.writeString(planted, "2");

    assertThat(
            number.reloadIfChanged(
                path -> {
                  throw new BadTrustFileException("another user owns " + path);
                }))
        .isFalse();
    assertThat(number.get()).isOne();

    Path genuine = Files.writeString(shared.resolve("genuine"), "3");
    assertThat(
            number.reloadIfChanged(
                path -> assertThat(genuine.toFile().renameTo(path.toFile())).isTrue()))
        .as("a file that was swapped before the check")
        .isFalse();
    assertThatThrownBy(() -> number.verify(_ -> {})).hasMessageContaining("changed during");
    assertThat(number.get()).isOne();
  }

  @Test
  void keepsTheOldValueWhileTheFileIsInvalid() throws IOException {
    Path file = Files.writeString(directory.resolve("tokens"), "a read 0123456789abcdef");
    WatchedFile<Tokens> tokens = watched(file);
    for (String broken : new String[] {"", "a read", "#".repeat(201)}) {
      Files.writeString(file, broken);
      assertThat(tokens.reloadIfChanged(_ -> {})).isFalse();
      assertThat(tokens.get().holder("0123456789abcdef")).isNotNull();
    }
    Files.delete(file);
    assertThat(tokens.reloadIfChanged(_ -> {})).isFalse();
    assertThat(tokens.get().holder("0123456789abcdef")).isNotNull();

    Files.writeString(file, "a read fedcba9876543210");
    assertThat(tokens.reloadIfChanged(_ -> {})).isTrue();
    assertThat(tokens.get().holder("0123456789abcdef")).isNull();
    assertThat(tokens.get().holder("fedcba9876543210")).isNotNull();
    assertThat(tokens.reloadIfChanged(_ -> {})).isFalse();
  }

  @Test
  void aFileThatStaysInvalidRevokesTokensButAddsNone() throws IOException {
    String kept = "kept read 0123456789abcdef\n";
    String valid = kept + "gone read fedcba9876543210 # a comment\nup read 1111111111111111";
    Path file = Files.writeString(directory.resolve("tokens"), valid);
    WatchedFile<Tokens> tokens = watched(file).revoking(Tokens::retainListed);

    Files.writeString(file, kept + "new read 0000000000000000\nup operate 1111111111111111\ntypo");
    assertRevokesAfterTheLastCheck(tokens);
    assertThat(tokens.get().size()).isOne();
    assertThat(tokens.get().holder("0123456789abcdef")).isNotNull();

    Files.delete(file);
    assertRevokesAfterTheLastCheck(tokens);
    assertThat(tokens.get().size()).isZero();

    Files.writeString(file, valid);
    assertThat(tokens.reloadIfChanged(_ -> {})).isTrue();
    assertThat(tokens.get().size()).isEqualTo(3);

    Files.writeString(file, valid + " ".repeat(200)); // too long to be read
    assertRevokesAfterTheLastCheck(tokens);
    assertThat(tokens.get().size()).isZero();
  }

  private static void assertRevokesAfterTheLastCheck(WatchedFile<Tokens> tokens) {
    for (int check = 1; check <= WatchedFile.CHECKS_BEFORE_REVOCATION; check++) {
      assertThat(tokens.reloadIfChanged(_ -> {}))
          .isEqualTo(check == WatchedFile.CHECKS_BEFORE_REVOCATION);
    }
  }

  @Test
  void anUnexpectedErrorOfTheParserDoesNotEndTheReloading() throws IOException {
    Path file = Files.writeString(directory.resolve("number"), "1");
    WatchedFile<Integer> number = new WatchedFile<>(file, 10, Integer::valueOf);
    Files.writeString(file, "x");
    assertThat(number.reloadIfChanged(_ -> {})).isFalse();
    Files.writeString(file, "2");
    assertThat(number.reloadIfChanged(_ -> {})).isTrue();
  }

  @Test
  void logsEachInvalidContentOnce() throws IOException {
    Path file = Files.writeString(directory.resolve("tokens"), "a read 0123456789abcdef");
    WatchedFile<Tokens> tokens = watched(file);
    Logger logger = (Logger) LoggerFactory.getLogger(WatchedFile.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.setLevel(Level.ERROR); // the level of the other tests may be higher
    logger.addAppender(log);
    for (String broken : new String[] {"a read", "a read", "b read", "b read"}) {
      Files.writeString(file, broken);
      assertThat(tokens.reloadIfChanged(_ -> {})).isFalse();
    }
    logger.detachAppender(log);
    logger.setLevel(null);
    // other tests may log meanwhile
    assertThat(log.list.stream().filter(e -> e.getFormattedMessage().contains(file.toString())))
        .hasSize(2);
  }

  @Test
  void aPipeDoesNotBlock() throws Exception {
    Path file = Files.writeString(directory.resolve("tokens"), "a read 0123456789abcdef");
    WatchedFile<Tokens> tokens = watched(file);
    Files.delete(file);
    assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor()).isZero();
    assertThat(tokens.reloadIfChanged(_ -> {})).isFalse();
  }

  @Test
  void detectsAReplacedLink() throws IOException {
    Files.writeString(directory.resolve("one"), "a read 0123456789abcdef");
    Files.writeString(directory.resolve("two"), "a read fedcba9876543210");
    Path link = directory.resolve("tokens");
    Files.createSymbolicLink(link, directory.resolve("one"));
    WatchedFile<Tokens> tokens = watched(link);

    Files.delete(link);
    Files.createSymbolicLink(link, directory.resolve("two"));

    assertThat(tokens.reloadIfChanged(_ -> {})).isTrue();
    assertThat(tokens.get().holder("fedcba9876543210")).isNotNull();
  }

  @Test
  void rejectsAMissingFileAtTheStart() {
    assertThatThrownBy(() -> watched(directory.resolve("none")))
        .isInstanceOf(BadTrustFileException.class)
        .hasMessageContaining("none");
  }
}
