package io.replog.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerHandshakeTest {
  private static final String HELLO = "02000001ff";
  private static final String TWO_CERTIFICATES = "0b00000c000009000001aa000002bbcc";

  private final PeerHandshake peer = new PeerHandshake(true);

  private boolean accepts(String messages) {
    String record = "160303%04x%s".formatted(messages.length() / 2, messages);
    return peer.accept(ByteBuffer.wrap(HexFormat.of().parseHex(record)));
  }

  @Test
  void theChainIsReturnedOnceWhenItsLastByteHasArrived() throws CertificateException {
    for (String next : (HELLO + TWO_CERTIFICATES).split("(?<=\\G..)", 21)) {
      assertThat(peer.takeChain()).isEmpty();
      assertThat(accepts(next)).isTrue();
    }
    assertThat(peer.takeChain()).map(HexFormat.of()::formatHex).containsExactly("aa", "bbcc");
    assertThat(peer.takeChain()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "ServerKeyExchange, 0c000000, true",
    "a second Certificate, 0b000003000000, false",
    "an OCSP response, 16000000, false"
  })
  void noMessageCarriesCertificatesPastTheFilter(String name, String message, boolean isAccepted) {
    assertThat(accepts(HELLO + TWO_CERTIFICATES + message)).as(name).isEqualTo(isAccepted);
  }

  @Test
  void aTruncatedListIsRejected() {
    assertThat(accepts(HELLO + "0b000007000004000002aa")).isTrue();
    assertThatThrownBy(peer::takeChain).isInstanceOf(CertificateException.class);
  }

  @Test
  void onlyAServerHelloMayFollowAHelloRetryRequest() {
    String retry =
        "1603030026020000220303cf21ad74e59a6111be1d8c021e65b891c2a211167abb8c5e079e09e2c8a8339c";
    String changeCipher = "140303000101";
    String hello = "160303000402000000";
    String keyExchange = "16030300040c000000";
    String both = "1603030008020000000c000000";

    assertThat(acceptsAll(retry + changeCipher + hello)).isTrue();
    assertThat(acceptsAll(retry + hello + changeCipher + keyExchange)).isFalse();
    assertThat(acceptsAll(retry + changeCipher + both)).isFalse();
  }

  private static boolean acceptsAll(String records) {
    return new PeerHandshake(false).accept(ByteBuffer.wrap(HexFormat.of().parseHex(records)));
  }
}
