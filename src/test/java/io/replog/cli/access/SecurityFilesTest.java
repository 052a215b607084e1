package io.replog.cli.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecurityFilesTest {
  @TempDir Path data;

  @Test
  void createsPrivateFilesOnce() throws IOException {
    SecurityFiles files = new SecurityFiles(data.resolve("security"));
    files.createMissing();
    String token = Files.readString(files.tokenFile());
    files.createMissing();

    assertThat(Files.readString(files.tokenFile())).isEqualTo(token);
    assertThat(Files.readString(files.tokensFile())).isEqualTo("admin operate " + token);
    assertThat(Files.getPosixFilePermissions(files.directory()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void replacesADeletedTokenInAllFiles() throws IOException {
    SecurityFiles files = new SecurityFiles(data.resolve("security"));
    files.createMissing();
    Files.delete(files.tokenFile());
    files.createMissing();

    assertThat(Files.readString(files.tokensFile()))
        .isEqualTo("admin operate " + Files.readString(files.tokenFile()));
  }

  @ParameterizedTest
  @CsvSource({"0", "44"})
  void namesTheRemedyForSecretsThatAPowerCutHasEmptied(int zeros) throws IOException {
    SecurityFiles files = new SecurityFiles(data.resolve("security"));
    files.createMissing();
    for (String name : files.directory().toFile().list()) {
      Files.write(files.directory().resolve(name), new byte[zeros]);
    }
    List<Path> secrets = List.of(files.secretFile(), files.tokenFile(), files.tokensFile());

    assertThatThrownBy(files::createMissing)
        .hasMessageContainingAll(
            "%s, %s, %s".formatted(secrets.get(0), secrets.get(1), secrets.get(2)),
            "delete them and repeat the command");

    for (Path secret : secrets) {
      Files.delete(secret);
    }
    files.createMissing();
    assertThat(Files.readString(files.authorizationFile()))
        .isEqualTo("Authorization: Bearer " + Files.readString(files.tokenFile()));
    assertThat(Files.readString(files.authorityFile())).contains("BEGIN CERTIFICATE");
  }

  @Test
  void writesAnEmptyHeaderFileAgain() throws IOException {
    SecurityFiles files = new SecurityFiles(data.resolve("security"));
    files.createMissing();
    String header = Files.readString(files.authorizationFile());
    Files.writeString(files.authorizationFile(), "");
    files.createMissing();

    assertThat(Files.readString(files.authorizationFile())).isEqualTo(header);
  }

  /** Another user could rename a directory on the way, and put other tokens in its place. */
  @ParameterizedTest
  @CsvSource({"755, 777, false", "755, 775, false", "755, 1777, true", "700, 777, true"})
  void rejectsADirectoryThatOthersCanReplace(String outer, String inner, boolean isAccepted)
      throws IOException {
    assumeTrue(Files.getAttribute(data, "unix:uid").equals(0), "only root can choose any group");
    Path shared = Files.createDirectory(data.resolve("shared"));
    Files.setAttribute(shared, "unix:gid", 65_534);
    Files.setAttribute(shared, "unix:mode", Integer.parseInt(inner, 8));
    Files.setAttribute(data, "unix:mode", Integer.parseInt(outer, 8));
    SecurityFiles files = new SecurityFiles(shared.resolve("data/security"));

    if (isAccepted) {
      files.createMissing();
    } else {
      assertThatThrownBy(files::createMissing).hasMessageContaining(shared + " or may write");
    }
    assertThat(files.exist()).isEqualTo(isAccepted);
  }

  /** The sticky bit does not keep another user from planting a link under a new name. */
  @ParameterizedTest
  @CsvSource({"1777, 0", "755, 65534"})
  void rejectsADataDirectoryInWhichOthersCanCreateFiles(String mode, int owner) throws IOException {
    assumeTrue(Files.getAttribute(data, "unix:uid").equals(0), "only root can change an owner");
    Path directory = data.resolve("new/data");
    SecurityFiles.checkPrivate(directory);
    assertThat(Files.getPosixFilePermissions(directory))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));

    Files.setAttribute(directory, "unix:uid", owner);
    Files.setAttribute(directory, "unix:mode", Integer.parseInt(mode, 8));

    assertThatThrownBy(() -> SecurityFiles.checkPrivate(directory))
        .hasMessageContaining("another user owns " + directory);
  }

  @Test
  void aPathThatLeavesAPrivateDirectoryIsCheckedAgain() throws IOException {
    assumeTrue(
        Files.getPosixFilePermissions(data.getParent())
            .contains(PosixFilePermission.OTHERS_EXECUTE));
    Files.setAttribute(data, "unix:mode", 0755);
    Path home = Files.setAttribute(Files.createDirectory(data.resolve("home")), "unix:mode", 0700);
    Files.setAttribute(Files.createDirectory(data.resolve("shared")), "unix:mode", 0777);

    assertThatThrownBy(() -> SecurityFiles.checkPrivate(home.resolve("../shared/log")))
        .hasMessageContaining("shared or may write to it");
    SecurityFiles.checkPrivate(home.resolve("../home/log"));
  }

  @Test
  void rejectsALinkThatLeadsThroughADirectoryOfAnotherUser() throws IOException {
    assumeTrue(Files.getAttribute(data, "unix:uid").equals(0), "only root can change an owner");
    Path foreign = Files.createDirectory(data.resolve("foreign"));
    Files.setAttribute(foreign, "unix:uid", 65_534);
    Path hop = Files.createSymbolicLink(foreign.resolve("hop"), data);
    Path link = Files.createSymbolicLink(data.resolve("link"), hop);

    assertThatThrownBy(new SecurityFiles(link.resolve("security"))::createMissing)
        .hasMessageContaining("another user owns " + foreign);
  }

  /** Another user could have written an access token into such a directory. */
  @Test
  void rejectsDirectoryWritableByOthers() throws IOException {
    SecurityFiles files = new SecurityFiles(data.resolve("security"));
    Files.createDirectory(files.directory());
    Files.setPosixFilePermissions(files.directory(), PosixFilePermissions.fromString("rwxrwxrwx"));

    assertThatThrownBy(files::createMissing).hasMessageContaining("mode 700");
    assertThat(files.secretFile()).doesNotExist();
  }
}
