package io.replog.trust;

import static io.replog.trust.TestJwt.SECRET;
import static io.replog.trust.TestJwt.sign;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.replog.trust.SignedTokens.RejectedException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class SignedTokensTest {
  private static final Instant NOW = Instant.ofEpochSecond(1000);
  private static final String OTHER = "another secret of thirty-two characters";
  private static final String READ = "'replog':{'read':['chats/4','users/änn/']}";
  private static final String VALID = "{'exp':1001," + READ + "}";
  private static final SignedTokens TOKENS = SignedTokens.parse(OTHER + "\n" + SECRET);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'exp':1000.5",
        "'exp':9.1e4",
        "'exp':1001,'nbf':1060,'aud':'replog'",
        "'exp':1001,'aud':['app','replog'],'sub':42,'iat':'now','nbf':null"
      })
  void aValidTokenReachesExactNamesAndPrefixes(String claims) throws RejectedException {
    Scope scope = TOKENS.verify(sign("{" + claims + "," + READ + "}"), NOW);

    assertThat(List.of("chats/4", "users/änn/a", "users/änn/a/b")).allMatch(scope::reaches);
    assertThat(List.of("chats/42", "chats/4/a", "chats", "users/änn", "users/änna/a"))
        .noneMatch(scope::reaches);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {READ}                                      | needs exp
          {'exp':'1001',READ}                         | needs exp as a number
          {'exp':1000,READ}                           | has expired
          {'exp':-1e300,READ}                         | has expired
          {'exp':91001,READ}                          | not milliseconds
          {'exp':18446744073709552617,READ}           | not milliseconds
          {'exp':1001,'nbf':1061,READ}                | not valid yet
          {'exp':1001,'nbf':[],READ}                  | needs nbf
          {'exp':1001,'aud':'app',READ}               | aud
          {'exp':1001,'aud':[],READ}                  | aud
          {'exp':1001}                                | array replog.read
          {'exp':1001,'replog.read':['a']}            | array replog.read
          {'exp':1001,'replog':{'read':'a'}}          | array replog.read
          {'exp':1001,'replog':{'read':['a','']}}     | replog.read[1]
          {'exp':1001,'replog':{'read':['/']}}        | replog.read[0]
          {'exp':1001,'replog':{'read':['a/*']}}      | replog.read[0]
          {'exp':1001,'replog':{'read':[null]}}       | replog.read[0]
          {'exp':1001,READ,READ}                      | not a JWT
          [1]                                         | not a JWT
          null                                        | not a JWT
          """)
  void invalidClaimsAreRejectedWithTheirCause(String claims, String cause) {
    assertRejected(sign(claims.replace("READ", READ)), cause);
  }

  @ParameterizedTest
  @ValueSource(strings = {"HS256", "HS384", "HS512"})
  void eachHashWorksWithAShortAndALongSecret(String alg) throws RejectedException {
    String longSecret = SECRET.repeat(2);
    SignedTokens tokens = SignedTokens.parse(OTHER + "\n" + longSecret);
    String header = "{'alg':'" + alg + "'}";

    for (String secret : List.of(OTHER, longSecret)) {
      assertThat(tokens.verify(sign(header, VALID, secret), NOW).read()).hasSize(2);
    }
    assertRejected(sign(header, VALID, longSecret), "wrong signature");
    assertRejected(sign(header, VALID, SECRET).replaceFirst("[^.]*$", ""), "wrong signature");
  }

  @Test
  void theLogAndTheRejectionSayThatASecretIsAComment() {
    String hidden = "#" + SECRET;
    var log = new ListAppender<ILoggingEvent>();
    var logger = (Logger) LoggerFactory.getLogger(SignedTokens.class);
    log.start();
    logger.addAppender(log);
    try {
      SignedTokens.parse("# the secret of the chat\n" + "#".repeat(40) + "\n" + SECRET);
      SignedTokens.parse(OTHER + "\n" + hidden);
      assertThatThrownBy(
              () -> SignedTokens.parse(hidden).verify(sign("{'alg':'HS256'}", VALID, hidden), NOW))
          .hasMessageContainingAll("has no secret", "must not begin with #");
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .noneMatch(line -> line.contains(SECRET))
        .satisfiesExactly(
            line -> assertThat(line).contains("looks like a secret"),
            line -> assertThat(line).contains("has no secret"));
  }

  @Test
  void theRestOfAWrappedSecretIsNamedByItsLine() {
    String wrapped = "a".repeat(64) + "\n" + "b".repeat(22) + "==\n";

    assertThatThrownBy(() -> SignedTokens.parse(wrapped))
        .hasMessageStartingWith("line 2 has 24 characters, but each line is one secret");
    assertThatThrownBy(() -> ClusterAuthority.secrets("# new\n\n" + wrapped))
        .hasMessageStartingWith("line 4 has 24 characters, but each line is one secret");
    assertThatThrownBy(() -> SignedTokens.parse("a passphrase with #1 in the middle of it"))
        .hasMessageStartingWith("line 1 has 17 characters before its comment");
  }

  @Test
  void onlyAnHmacWithAKnownSecretIsAccepted() {
    for (String alg :
        List.of("'none'", "'HS1'", "'RS256'", "null", "[".repeat(2000) + "]".repeat(2000))) {
      assertRejected(sign("{'alg':" + alg + "}", VALID, SECRET), "HS256");
    }
    assertRejected(TestJwt.part("{'alg':'none'}") + "." + TestJwt.part(VALID) + ".", "HS256");
    assertRejected(sign(VALID).replaceFirst("[^.]*$", ""), "wrong signature");
    assertRejected(sign("{'alg':'HS256'}", VALID, SECRET + "\n"), "wrong signature");
    assertRejected(sign("{'alg':'HS256','crit':['x']}", VALID, SECRET), "crit");
    assertRejected(sign(VALID) + ".a.b", "not a JWT");
    assertRejected(sign(VALID + " ".repeat(5000)), "6144");
  }

  @Test
  void aDamagedTokenIsRejected() {
    var random = new Random(1);
    String valid = sign(VALID);
    for (int i = 0; i < 3000; i++) {
      var damaged = new StringBuilder(valid);
      int at = random.nextInt(valid.lastIndexOf('.'));
      damaged.setCharAt(at, (char) ((valid.charAt(at) + 1 + random.nextInt(255)) % 256));
      assertRejected(damaged.toString(), "the signed token");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void anyEditorMaySaveTheSecret(String charset, @TempDir Path directory) throws Exception {
    Path path = directory.resolve("secret");
    Files.writeString(path, "\uFEFF" + SECRET + "  # new\r\n\r\n", Charset.forName(charset));
    CredentialFile file = CredentialFile.read(path, SignedTokens.MAX_FILE_BYTES);

    assertThat(file.parse(SignedTokens::parse).verify(sign(VALID), NOW).read()).hasSize(2);
    assertThatThrownBy(() -> TOKENS.distinctFrom(file))
        .hasMessageContaining("must differ from the cluster secret");
  }

  @Test
  void anInvalidFileIsRejectedButStillRevokes() throws RejectedException {
    assertThatThrownBy(() -> SignedTokens.parse("\n")).hasMessageContaining("1 to 4");
    assertThatThrownBy(() -> SignedTokens.parse((OTHER + "\n").repeat(5)))
        .hasMessageContaining("not 5");
    assertThatThrownBy(() -> SignedTokens.parse("short")).hasMessageContaining("32 characters");
    assertThatThrownBy(() -> SignedTokens.parse("-----BEGIN PUBLIC KEY----- " + SECRET))
        .hasMessageContaining("PEM");

    Scope.Signed token = TOKENS.verify(sign(VALID), NOW);
    assertThat(TOKENS.retainListed("short\n" + SECRET).hasKeyOf(token)).isTrue();
    assertThat(TOKENS.retainListed("short\n" + OTHER).hasKeyOf(token)).isFalse();
  }

  private static void assertRejected(String token, String cause) {
    assertThatThrownBy(() -> TOKENS.verify(token, NOW))
        .isInstanceOf(RejectedException.class)
        .hasNoCause()
        .hasMessageContaining(cause)
        .hasMessageNotContaining(token.substring(0, 10));
  }
}
