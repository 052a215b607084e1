package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.replog.client.NamedStream.AppendOptions;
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
    assertThat(bodies().getFirst()).containsOnlyOnce("key").containsPattern("create.*stock.*key");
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

  private ClientException failureOf(Write write) {
    return catchThrowableOfType(ClientException.class, () -> client.commit(List.of(write)));
  }

  private List<String> bodies() {
    return node.requests().stream().map(StubNode.Request::body).toList();
  }
}
