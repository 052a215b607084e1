package io.replog.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.Append;
import io.replog.client.Appended;
import io.replog.client.ClientException;
import io.replog.client.ReplogClient;
import io.replog.client.StubNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AppendProgressTest {
  private static final String JSON = "application/json";

  @AutoClose private final StubNode node = new StubNode();
  private final StringWriter err = new StringWriter();

  @Tag("slow")
  @Test
  void aLongAppendPrintsWhatItWaitsFor() throws Exception {
    CompletableFuture<Void> copied = new CompletableFuture<>();
    node.answers(
            202,
            JSON,
            """
            {"sequence":8,"j":true,"committed":true,"copies":[
             {"node":"master-0","stored":true,"durable":true},
             {"node":"secondary-0","stored":true,"durable":false},
             {"node":"secondary-1","stored":false,"durable":false}]}\
            """)
        .answersOnce(copied, 201, JSON, "{\"sequence\":8}")
        .answersTo(
            "/cluster",
            200,
            JSON,
            """
            {"node":"master-0","role":"MASTER","nodes":[
             {"node":"secondary-0","status":"HEALTHY","state":"STREAMING"},
             {"node":"secondary-1","status":"UNHEALTHY","state":"RETRYING"}]}\
            """);
    PrintWriter terminal = new PrintWriter(err, true);

    try (ReplogClient client = new ReplogClient(node.url())) {
      CompletableFuture<Appended> answer =
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  return AppendProgress.append(
                      client, Append.of("m").withKey("k"), terminal, Duration.ofSeconds(3));
                } catch (ClientException e) {
                  throw new IllegalStateException(e);
                }
              });
      Awaitility.await().until(() -> err.toString().contains("Ctrl-C"));
      Awaitility.await().until(() -> err.toString().contains(" s  waiting for the answer"));
      copied.complete(null);
      assertThat(answer.get().lastSequence()).isEqualTo(8);
    }

    assertThat(err.toString().lines().filter(line -> !line.endsWith("waiting for the answer")))
        .containsExactly(
            "Entry 8 is in the log, on master-0. Still waiting for secondary-0 (has not synced it"
                + " to its disk yet), secondary-1 (does not answer).",
            "Ctrl-C stops waiting; the message stays in the log. An append with w=majority would"
                + " not wait.");
    assertThat(node.requests().get(1).body()).contains("\"expectedSequence\":8");
    assertThat(node.requests().get(1).header("Idempotency-key")).isEqualTo("k");
  }

  @Test
  void aRefusalAfterAWaitLeavesTheOutcomeUnknown() {
    node.answersTo("/cluster", 403, "application/problem+json", "{}")
        .answers(202, JSON, "{\"sequence\":8}")
        .answers(507, "application/problem+json", "{}")
        .answers(507, "application/problem+json", "{}");
    try (ReplogClient client = new ReplogClient(node.url())) {
      assertThatThrownBy(
              () ->
                  AppendProgress.append(
                      client, Append.of("m").withKey("k"), new PrintWriter(err), Duration.ZERO))
          .hasMessageContainingAll("outcome is unknown", "sequence 8");
    }
  }

  @Test
  void theReportAppendsNothingWhileARefusedAppendPauses() throws ClientException {
    node.answers(503, "application/problem+json", "{}", Map.of("Retry-After", "4"))
        .answers(201, JSON, "{\"sequence\":8}");
    try (ReplogClient client = new ReplogClient(node.url())) {
      AppendProgress.append(
          client, Append.of("m").withKey("k"), new PrintWriter(err), Duration.ofSeconds(3));
    }
    assertThat(node.requests())
        .hasSize(2)
        .noneMatch(sent -> sent.body().contains("\"timeoutMs\":0"));
  }
}
