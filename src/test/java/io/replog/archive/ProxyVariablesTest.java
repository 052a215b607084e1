package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Only chooses proxies: no test here resolves a name or connects. */
class ProxyVariablesTest {
  private static final URI STORE = URI.create("https://s3.corp.example/bucket");

  @Test
  void eachSchemeHasItsVariableAndLowerCaseWins() {
    var proxies =
        new ProxyVariables(
            Map.of(
                "https_proxy",
                " gate:3128 ",
                "HTTPS_PROXY",
                "other:1",
                "HTTP_PROXY",
                "http://plain/"));
    assertThat(proxies.select(STORE)).containsExactly(proxy("gate", 3128));
    assertThat(proxies.select(URI.create("http://store/bucket")))
        .containsExactly(proxy("plain", 80));
    assertThat(proxies.authorization(STORE)).isEmpty();
    assertThat(new ProxyVariables(Map.of("HTTP_PROXY", "plain:1")).select(STORE))
        .containsExactly(Proxy.NO_PROXY);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          s3.corp.example      | *                      | true
          s3.corp.example      | a, Corp.Example        | true
          s3.corp.example      | .corp.example          | true
          s3.corp.example      | *.corp.example         | true
          s3.corp.example      | s3.corp.example:443    | true
          s3.corp.example:9000 | s3.corp.example:443    | false
          s3.corp.example      | orp.example,,          | false
          s3.corp.example      | ''                     | false
          192.0.2.7:9000       | 192.0.2.7              | true
          192.0.2.7            | 192.0.2.0/29           | true
          192.0.2.8            | 192.0.2.0/29,::/0      | false
          [::1]:9000           | ::1                    | true
          [fd12::1]            | fd00::/8               | true
          [ff02::1]            | fd00::/8,0.0.0.0/0     | false
          192.0.2.7            | 192.0.2.7/33,a.b/8     | false
          """)
  void noProxyExemptsDomainsAddressesAndNetworks(String server, String exempt, boolean isDirect) {
    var proxies = new ProxyVariables(Map.of("HTTPS_PROXY", "me:pw@gate:1", "NO_PROXY", exempt));
    URI target = URI.create("https://" + server);
    assertThat(proxies.select(target))
        .containsExactly(isDirect ? Proxy.NO_PROXY : proxy("gate", 1));
    assertThat(proxies.authorization(target).isEmpty()).isEqualTo(isDirect);
    assertThat(proxies.describe(target))
        .isEqualTo(server + (isDirect ? "" : " through the proxy gate"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "socks5://me:secret@gate:1",
        "me:secret word@gate",
        "me:secret@gate:99999",
        "http://"
      })
  void namesAWrongVariableButNotItsPassword(String value) {
    assertThatThrownBy(() -> new ProxyVariables(Map.of("HTTPS_PROXY", value)).select(STORE))
        .hasMessageStartingWith("HTTPS_PROXY must be http://HOST:PORT")
        .hasMessageNotContaining("secret")
        .hasNoCause();
  }

  private static Proxy proxy(String host, int port) {
    return new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(host, port));
  }
}
