package io.replog.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OtherReplicasTest {
  @Test
  void theFileWithTheMastersUrlIsReplacedAndALinkIsNotFollowed(@TempDir Path directory)
      throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    OtherReplicas.noteMaster(data, "http://the-former-master:8080");
    OtherReplicas.noteMaster(data, "http://m:8080");
    assertThat(data.resolve("last-master")).hasContent("http://m:8080\n");

    Path outside = Files.move(data.resolve("last-master"), directory.resolve("outside"));
    Files.createSymbolicLink(data.resolve("last-master"), outside);
    OtherReplicas.noteMaster(data, "http://another:8080");
    assertThat(outside).hasContent("http://m:8080\n");
  }
}
