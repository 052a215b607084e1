package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.trust.TestIdentities;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ChangingCredentialsTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String VIEW = "{\"node\":\"m\",\"role\":\"MASTER\"}";
  private static final Limits ONCE =
      new Limits(Duration.ofSeconds(30), Duration.ofSeconds(30), Duration.ZERO, 1);

  @AutoClose private final StubNode node = new StubNode();
  @TempDir private Path directory;

  @Test
  void aRefusedRequestIsSentAgainWithTheNewToken() throws Exception {
    Path file = Files.writeString(directory.resolve("token"), "old");
    try (var client =
        new ReplogClient(node.url(), ONCE, () -> Credentials.read(file, null), null)) {
      Files.writeString(file, "# since May\r\nnew\r\n", UTF_16);
      node.answers(401, PROBLEM, "{}").answers(200, JSON, VIEW).answers(200, JSON, VIEW);
      client.cluster();
      client.cluster();

      node.answers(401, PROBLEM, "{}");
      assertThatThrownBy(client::cluster)
          .isInstanceOfSatisfying(
              ProblemException.class, e -> assertThat(e.problem().status()).isEqualTo(401));
    }
    assertThat(tokens()).containsExactly("Bearer old", "Bearer new", "Bearer new", "Bearer new");
  }

  @Test
  void aWriteWhoseTokenCannotBeRenewedNamesTheFileAndIsNotInDoubt() throws Exception {
    Path file = Files.writeString(directory.resolve("token"), "old");
    try (var client = new ReplogClient(node.url(), () -> Credentials.read(file, null))) {
      Files.writeString(file, "app append hidden");
      node.answers(401, PROBLEM, "{}");

      assertThatThrownBy(() -> client.append(Append.of("a")))
          .isInstanceOfSatisfying(
              UnreachableException.class, e -> assertThat(e.isOutcomeUnknown()).isFalse())
          .hasMessageContainingAll("401", file + " must contain only one token")
          .hasMessageNotContaining("hidden");
    }
  }

  @Test
  void aNodeThatMayNotGetTheTokenGetsNoNewOneEither() {
    var token = new AtomicReference<>("old");
    URI secure = URI.create("https://" + node.url().getAuthority());
    try (var client = new ReplogClient(secure, () -> new Credentials(token.get(), null));
        var plain = client.at(node.url());
        var unproven = client.atUnproven(node.url())) {
      token.set("new");
      for (ReplogClient other : List.of(plain, unproven)) {
        node.answers(401, PROBLEM, "{}");
        assertThatThrownBy(other::cluster).isInstanceOf(ProblemException.class);
      }
    }
    assertThat(tokens()).containsExactly("", "");
  }

  @Test
  void aFailedHandshakeMakesTheClientReadItsAuthoritiesAgain() throws Exception {
    Path file = Files.writeString(directory.resolve("ca.pem"), TestIdentities.authorityPem("old"));
    var server = TestIdentities.server("new", VIEW);
    URI url = URI.create("https://127.0.0.1:" + server.getAddress().getPort());
    try (var client = new ReplogClient(url, ONCE, () -> Credentials.read(null, file), null)) {
      assertThatThrownBy(client::cluster).hasMessageContaining("certification path");

      Files.writeString(file, "");
      assertThatThrownBy(client::cluster)
          .hasMessageContainingAll("certification path", file + ": must contain a certificate");

      Files.writeString(
          file, TestIdentities.authorityPem("old") + TestIdentities.authorityPem("new"));
      assertThat(client.cluster().node()).isEqualTo("m");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void aWaitingCallReportsEachNewCause() throws ClientException {
    List<String> reports = new ArrayList<>();
    var listener =
        new OutageListener() {
          @Override
          public void onOutage(ClientException cause) {
            reports.add("outage " + cause.status());
          }

          @Override
          public void onNewCause(ClientException cause) {
            reports.add("cause " + cause.status());
          }

          @Override
          public void onOutageEnd() {
            reports.add("end");
          }
        };
    node.answers(503, PROBLEM, "{}", Map.of("Retry-After", "1"));
    List.of(503, 503, 500, 500).forEach(status -> node.answers(status, PROBLEM, "{}"));
    node.answers(200, "text/plain", "7");

    try (var client = new ReplogClient(node.url())) {
      client.stream("s", Failover.DEFAULT, listener).position("r");
    }

    assertThat(reports).containsExactly("outage 503", "cause 500", "end");
  }

  @Test
  void causesThatTakeTurnsAreReportedOnceAMinuteAndALastingOneOnlyOnce() {
    var causes = new OutageCauses();
    var refused = new UnreachableException(URI.create("https://a:1"), "refused", new Exception());
    var elsewhere = new UnreachableException(URI.create("https://b:2"), "refused", new Exception());
    var untrusted = new LostAnswerException(URI.create("https://a:1"), "certificate", null);
    long minute = Duration.ofMinutes(1).toNanos();

    assertThat(
            List.of(
                causes.onFailure(refused, 0),
                causes.onFailure(elsewhere, 1),
                causes.onFailure(untrusted, 2),
                causes.onFailure(refused, 3),
                causes.onFailure(untrusted, 4),
                causes.onFailure(refused, minute),
                causes.onFailure(refused, 9 * minute)))
        .map(Enum::name)
        .containsExactly("OUTAGE", "NONE", "CAUSE", "NONE", "NONE", "CAUSE", "NONE");
    assertThat(List.of(causes.end(), causes.end())).containsExactly(true, false);
  }

  private List<String> tokens() {
    return node.requests().stream().map(request -> request.header("Authorization")).toList();
  }
}
