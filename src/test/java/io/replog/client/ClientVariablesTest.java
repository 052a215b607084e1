package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ClientVariablesTest {
  @AutoClose private final StubNode first = new StubNode();
  @AutoClose private final StubNode second = new StubNode();

  @Test
  void theClientTriesEachUrlWithATokenOf6KiB(@TempDir Path directory) throws Exception {
    String token = "t".repeat(6 << 10);
    Path file = Files.writeString(directory.resolve("token"), token + "\r\n");
    String urls = " " + first.url() + "/, " + second.url().getAuthority() + "\r";
    for (String direct : List.of("", token.replace('t', 'd'))) {
      first.answers(421, "application/problem+json", "{}");
      second.answers(201, "application/json", "{\"sequence\":1}");
      try (ReplogClient client =
          new ClientVariables(
                  Map.of(
                      "REPLOG_URL", urls, "REPLOG_TOKEN", direct, "REPLOG_TOKEN_FILE", "" + file))
              .client()) {
        client.append(Append.of("m"));
      }
      assertThat(second.requests().getLast().header("Authorization"))
          .isEqualTo("Bearer " + (direct.isEmpty() ? token : direct));
    }
    assertThatThrownBy(() -> new Credentials(token + "t", null)).hasMessageContaining("6144");
  }

  @Test
  void aMissingUrlHasADefaultAndAWrongOneIsRefused() {
    try (ReplogClient client = new ClientVariables(Map.of()).client()) {
      assertThat(client.url()).hasToString("http://localhost:8080");
    }
    for (String bad :
        List.of(
            ",", "/log", "http:/a", "https//a", "ftp://a", "u:secret@a", "a?b", "a:x", "\"a\"")) {
      assertThatThrownBy(() -> new ClientVariables(Map.of("REPLOG_URL", bad)).client())
          .as(bad)
          .hasMessageContaining("REPLOG_URL")
          .hasMessageNotContaining("secret");
    }
  }
}
