package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.trust.TestIdentities;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

@Tag("slow")
class ChangingAuthorityTest {
  @Test
  void theArchiveReadsItsAuthoritiesAgainAfterAFailedHandshake(@TempDir Path directory)
      throws Exception {
    Path file = Files.writeString(directory.resolve("ca.pem"), TestIdentities.authorityPem("old"));
    var server = TestIdentities.server("new", "");
    URI url = URI.create("https://127.0.0.1:" + server.getAddress().getPort());
    var request =
        HttpExecuteRequest.builder()
            .request(SdkHttpRequest.builder().method(SdkHttpMethod.GET).uri(url).build())
            .build();
    try (var client = new JdkHttpService(Map.of("AWS_CA_BUNDLE", "" + file)).build()) {
      Files.delete(file);
      assertThatThrownBy(() -> client.prepareRequest(request).call())
          .hasMessageContainingAll("PKIX", file + " is not readable");

      Files.writeString(file, TestIdentities.authorityPem("new"));
      assertThatThrownBy(() -> client.prepareRequest(request).call()).hasMessageContaining("PKIX");

      assertThat(client.prepareRequest(request).call().httpResponse().statusCode()).isEqualTo(200);
    } finally {
      server.stop(0);
    }
  }
}
