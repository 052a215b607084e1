package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.replog.client.NamedStream.AppendOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CommitTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String UNKNOWN = "{\"type\":\"urn:replog:problem:unknown-outcome\"}";
  private static final String NOT_FOUND = "{\"type\":\"urn:replog:problem:not-found\"";
  private static final byte[] ONE = "1".getBytes(UTF_8);
  private static final Write ORDER =
      Write.append("order", AppendOptions.NONE.withCreate(true), JSON, ONE);
  private static final Write STOCK = Write.append("stock", JSON, ONE);

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  @Test
  void aRepetitionHasTheSameKeyOnAStreamThatExists() throws ClientException {
    node.answers(504, PROBLEM, UNKNOWN)
        .answers(200, JSON, "{\"repeated\":true,\"results\":[{\"status\":204},{\"status\":204}]}");

    assertThat(client.commit(List.of(ORDER, STOCK))).containsExactly("", "");

    assertThat(bodies()).hasSize(2).containsOnly(bodies().getFirst());
    assertThat(bodies().getFirst())
        .containsOnlyOnce("producer")
        .containsPattern("create.*stock.*replog:");
  }

  @Test
  void aRepetitionNeverCreatesTheStreamOfItsKey() {
    node.answers(504, PROBLEM, UNKNOWN)
        .answers(404, PROBLEM, NOT_FOUND + ",\"failed\":[{\"index\":0,\"status\":404}]}");

    assertThat(failureOf(ORDER).isOutcomeUnknown()).isTrue();
    assertThat(bodies().getFirst()).contains("create");
    assertThat(bodies().getLast()).doesNotContain("create");
  }

  @Test
  void anOldMasterIsNotTakenForAMissingStream() {
    node.answers(404, PROBLEM, NOT_FOUND + "}");

    ClientException failure = failureOf(STOCK);

    assertThat(failure.getLocalizedMessage()).contains("needs a master of 0.13.0");
    assertThat(failure.status()).isEqualTo(501);
    assertThat(failure.isOutcomeUnknown()).isFalse();
  }

  @Test
  void aFinishWithAKnownKeyStillStoresThePosition() throws ClientException {
    leasesAPage()
        .answers(200, JSON, "{\"repeated\":true,\"results\":[{\"status\":204},{\"status\":204}]}")
        .answers(204, JSON, "");

    finishAndIgnoreFailures(Write.append("stock", AppendOptions.NONE.withKey("k"), JSON, ONE));

    assertThat(node.requests().getLast().line()).isEqualTo("PUT /v1/readers/r/job");
  }

  @Test
  void aFinishInDoubtFailsTheJobAlthoughItsHandlerIgnoresThat() throws ClientException {
    node.answersTo("/v1/leases/r/job", 204, JSON, "");
    leasesAPage()
        .answers(504, PROBLEM, UNKNOWN)
        .answers(404, PROBLEM, NOT_FOUND + ",\"failed\":[{\"index\":0,\"status\":404}]}");

    assertThat(finishAndIgnoreFailures(STOCK))
        .singleElement()
        .matches(ClientException::isOutcomeUnknown);

    assertThat(bodies().getLast()).contains("fail", "the outcome of finish is unknown");
    assertThat(node.requests()).noneMatch(request -> request.line().startsWith("PUT"));
  }

  private StubNode leasesAPage() {
    return node.answers(
        200,
        JSON,
        "{\"name\":\"job\",\"from\":\"1\",\"next\":\"2\",\"lease\":\"L\",\"status\":200,\"messages\":[1]}");
  }

  private List<ClientException> finishAndIgnoreFailures(Write write) throws ClientException {
    List<ClientException> failures = new ArrayList<>();
    client.work(
        "r",
        "job",
        Claim.Options.DEFAULT,
        claim -> {
          try {
            claim.finish(List.of(write));
          } catch (ClientException e) {
            failures.add(e);
          }
          return Claim.Result.DONE_AND_STOP;
        });
    return failures;
  }

  private ClientException failureOf(Write write) {
    return catchThrowableOfType(ClientException.class, () -> client.commit(List.of(write)));
  }

  private List<String> bodies() {
    return node.requests().stream().map(StubNode.Request::body).toList();
  }
}
