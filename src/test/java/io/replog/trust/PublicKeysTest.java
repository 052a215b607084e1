package io.replog.trust;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.tls.CredentialText;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No text that an identity provider publishes becomes the secret of signed tokens. */
class PublicKeysTest {
  /** What stands before the numbers of an RSA key of 2048 bits in its X.509 form. */
  private static final int BYTES_BEFORE_PKCS1 = 24;

  @ParameterizedTest
  @ValueSource(strings = {"RSA", "EC", "Ed25519", "Ed448", "ML-DSA-44"})
  void aKeyIsRefusedInEveryEncoding(String algorithm) throws GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance(algorithm);
    if (algorithm.equals("RSA")) {
      generator.initialize(2048);
    }
    KeyPair pair = generator.generateKeyPair();
    byte[] key = pair.getPublic().getEncoded();

    assertRefused(key);
    if (algorithm.equals("RSA")) {
      assertRefused(Arrays.copyOfRange(key, BYTES_BEFORE_PKCS1, key.length));
    }
    assertThat(PublicKeys.isIn(base64(pair.getPrivate().getEncoded()))).isFalse();
  }

  @Test
  void aCertificateIsRefusedInEveryEncoding() throws GeneralSecurityException {
    assertRefused(new ClusterAuthority("s".repeat(32)).certificate().getEncoded());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"keys\":[{\"kty\":\"RSA\",\"kid\":\"1\",\"n\":\"0vx7agoebGcQSuuPiLJXZptN\",\"e\":\"AQAB\"}]}",
        "{\n  \"crv\": \"P-256\",\n  \"kty\": \"EC\",\n  \"x\": \"f83OJ3D2xF1Bg8vub9tLe1gH\"\n}",
        "\"{\\\"kty\\\":\\\"OKP\\\",\\\"crv\\\":\\\"Ed25519\\\",\\\"x\\\":\\\"11qYAYKxCrfVS\\\"}\"",
        "https://login.example.org/realms/app/protocol/openid-connect/certs",
        "login.example.org/.well-known/jwks.json",
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"
            + " ann@laptop",
        "---- BEGIN SSH2 PUBLIC KEY ----\nComment: a key that PuTTY has saved",
        "-----BEGIN PUBLIC KEY-----\\nand the rest in one line\\n-----END PUBLIC KEY-----",
        "<RSAKeyValue><Modulus>0vx7agoebGcQ</Modulus><Exponent>AQAB</Exponent></RSAKeyValue>"
      })
  void aPublishedTextIsRefusedAlsoInBase64(String text) {
    assertRefused(text);
    assertRefused(base64(text.getBytes(UTF_8)));
  }

  @Test
  void noUsualSecretIsTakenForAKey() {
    List<String> secrets =
        new ArrayList<>(
            List.of(
                "MIIB is how this long passphrase happens to begin",
                "{a generated password: with \"quotes\" & a brace}",
                TestJwt.SECRET + " # see https://wiki.example.org/secrets"));
    var random = new Random(1);
    for (int i = 0; i < 1000; i++) {
      byte[] bytes = new byte[24 + i % 50];
      random.nextBytes(bytes);
      bytes[0] = i % 2 == 0 ? 0x30 : bytes[0]; // as DER begins
      secrets.addAll(List.of(base64(bytes), HexFormat.of().formatHex(bytes)));
    }

    assertThat(secrets).allSatisfy(secret -> assertThat(SignedTokens.parse(secret)).isNotNull());
  }

  private static void assertRefused(byte[] der) {
    List.of(
            base64(der),
            Base64.getUrlEncoder().withoutPadding().encodeToString(der),
            Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der),
            "PUBLIC_KEY=\"" + base64(der) + "\"",
            TestJwt.SECRET + "\n" + base64(der),
            base64(base64(der).getBytes(UTF_8)),
            HexFormat.of().withUpperCase().formatHex(der),
            CredentialText.visible(new String(der, UTF_8)))
        .forEach(PublicKeysTest::assertRefused);
  }

  private static void assertRefused(String text) {
    assertThatThrownBy(() -> SignedTokens.parse(text), "%s", text)
        .isInstanceOf(BadTrustFileException.class)
        .hasMessageContaining("replog needs a shared secret");
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}
