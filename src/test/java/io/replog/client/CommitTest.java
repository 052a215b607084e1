package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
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
  private static final Write STOCK = Write.append("stock", JSON, ONE);

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  @Test
  void aMissingRouteIsNotTakenForAMissingStream() {
    node.answers(404, PROBLEM, NOT_FOUND + "}");

    ClientException failure = failureOf(STOCK);

    assertThat(failure.getLocalizedMessage()).contains("must pass POST /v1/writes");
    assertThat(failure.status()).isEqualTo(501);
    assertThat(failure.isOutcomeUnknown()).isFalse();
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

  @Test
  void aRefusedFinishTellsAFailedConditionFromALostJob() throws ClientException {
    node.answersTo("/v1/readers/r/job", 204, JSON, "");
    String refusal = "{\"type\":\"urn:replog:problem:precondition-failed\",\"failed\":[%s]}";
    leasesAPage().answers(412, PROBLEM, refusal.formatted("{\"index\":0}"));
    var mismatch = (CommitRefusedException) finishAndIgnoreFailures(STOCK).getFirst();
    leasesAPage().answers(412, PROBLEM, refusal.formatted("{\"index\":0},{\"index\":1}"));
    var lost = (CommitRefusedException) finishAndIgnoreFailures(STOCK).getFirst();

    assertThat(List.of(mismatch.isOffsetMismatch(), mismatch.isJobLost()))
        .containsExactly(true, false);
    assertThat(List.of(lost.isOffsetMismatch(), lost.isJobLost())).containsExactly(false, true);
  }

  @Test
  void eachCommitThatMayCreateItsStreamBeginsAnEpoch() throws ClientException {
    node.answersTo("/v1/writes", 200, JSON, "{\"results\":[{\"status\":200}]}");
    var creating = NamedStream.AppendOptions.NONE.withCreate(true);

    client.commit(List.of(Write.append("stock", creating, JSON, ONE)));
    client.commit(List.of(Write.append("stock", creating, JSON, ONE)));
    client.commit(List.of(STOCK));

    assertThat(commits())
        .map(write -> write.object("producer").number("seq"))
        .containsExactly(0L, 0L, 1L);
  }

  @Test
  void threadsThatCommitToOneStreamShareAtMost256Producers() throws Exception {
    var due = new CompletableFuture<Void>();
    node.computes(
        _ -> {
          due.join();
          return new StubNode.Response(200, JSON, "{\"results\":[{\"status\":200}]}", Map.of());
        });
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<List<String>>> commits =
          Stream.generate(() -> threads.submit(() -> client.commit(List.of(STOCK))))
              .limit(300)
              .toList();
      await().forever().until(() -> commits().size() >= 256);
      due.complete(null);
      for (var commit : commits) {
        commit.get();
      }
    }

    assertThat(commits().stream().map(write -> write.object("producer").text("id")).distinct())
        .hasSize(256);
  }

  @Test
  void aWriteClosesOnACondition() throws ClientException {
    node.answers(200, JSON, "{\"results\":[{\"status\":204,\"offset\":\"7\"}]}");

    assertThat(client.commit(List.of(Write.closeAt("s", "7")))).containsExactly("7");

    assertThat(bodies().getFirst()).contains("{\"stream\":\"s\",\"at\":\"7\",\"close\":true}");
    assertThatThrownBy(Write.expect("s", "7")::andClose).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> Write.expect("s", "")).hasMessageContaining("the offset is empty");
  }

  private List<Json> commits() {
    return node.requests().stream()
        .filter(request -> request.line().equals("POST /v1/writes"))
        .map(request -> SharedWritesTest.writesOf(request).getFirst())
        .toList();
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
