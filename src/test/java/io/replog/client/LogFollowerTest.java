package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.ReplogClientTest.RecordingListener;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The follower receives five entries. Then the node trims three entries and truncates its log. */
@Timeout(60)
class LogFollowerTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String EVENTS = "text/event-stream";

  @AutoClose private final StubNode node = new StubNode();

  @AutoClose
  private final ReplogClient client =
      new ReplogClient(node.url(), Limits.DEFAULT, Credentials.NONE);

  private final RecordingListener listener = new RecordingListener(6);

  @BeforeEach
  void trimAndTruncate() {
    node.answersTo("/cluster", 200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\"}");
    StringBuilder events = new StringBuilder();
    for (int i = 1; i <= 5; i++) {
      events.append(event(i, "aaaaaaaa"));
      node.answersTo("/hash/" + i, i <= 3 ? 410 : 404, PROBLEM, "{}");
    }
    node.answers(200, EVENTS, events.toString());
    node.answers(409, PROBLEM, "{\"type\":\"urn:replog:problem:log-truncated\"}");
    node.answers(200, EVENTS, event(5, "bbbbbbbb") + event(6, "bbbbbbbb"));
  }

  private static String event(int sequence, String hash) {
    return "data: {\"sequence\":%d,\"message\":\"m\",\"cursor\":\"%d-%s\"}\n\n"
        .formatted(sequence, sequence, hash);
  }

  @Test
  void theSearchForACommonEntrySkipsTrimmedEntries() throws ClientException {
    node.answersTo("/hash/4", 200, JSON, "{\"hash\":\"aaaaaaaa\"}");

    client.tail(1, "local", listener);

    assertThat(listener.events)
        .endsWith("5-aaaaaaaa", "rolled back 5 to 5", "5-bbbbbbbb", "6-bbbbbbbb");
    assertThat(node.requests().getLast().line()).contains("after=4-aaaaaaaa");
  }

  @Test
  void aTrimmedEntryDoesNotCountAsCommon() {
    assertThatThrownBy(() -> client.tail(1, "local", listener))
        .isInstanceOfSatisfying(
            ProblemException.class, e -> assertThat(e.problem().name()).isEqualTo("log-truncated"));
  }
}
