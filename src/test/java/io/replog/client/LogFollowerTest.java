package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The follower receives five entries. Then the node trims three entries and truncates its log. */
@Timeout(60)
class LogFollowerTest implements TailListener {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String EVENTS = "text/event-stream";

  @AutoClose private final StubNode node = new StubNode();

  @AutoClose
  private final ReplogClient client =
      new ReplogClient(node.url(), Limits.DEFAULT, Credentials.NONE);

  private final List<String> notices = new ArrayList<>();

  @BeforeEach
  void trimAndTruncate() {
    node.answersTo("/cluster", 200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\"}");
    StringBuilder events = new StringBuilder();
    for (int i = 1; i <= 5; i++) {
      events.append(
          "data: {\"sequence\":%d,\"message\":\"old\",\"cursor\":\"%d-aaaaaaaa\"}\n\n"
              .formatted(i, i));
      node.answersTo("/hash/" + i, i <= 3 ? 410 : 404, PROBLEM, "{}");
    }
    node.answers(200, EVENTS, events.toString());
    node.answers(409, PROBLEM, "{\"type\":\"urn:replog:problem:log-truncated\"}");
    node.answers(200, EVENTS, "data: {\"sequence\":5,\"message\":\"new\"}\n\n");
  }

  @Test
  void theSearchForACommonEntrySkipsTrimmedEntries() throws ClientException {
    node.answersTo("/hash/4", 200, JSON, "{\"hash\":\"aaaaaaaa\"}");

    client.tail(1, "local", this);

    assertThat(notices).containsExactly("rolled back 5 to 5");
    assertThat(node.requests().getLast().line()).contains("after=4-aaaaaaaa");
  }

  @Test
  void aTrimmedEntryDoesNotCountAsCommon() {
    assertThatThrownBy(() -> client.tail(1, "local", this))
        .isInstanceOfSatisfying(
            ProblemException.class, e -> assertThat(e.problem().name()).isEqualTo("log-truncated"));
  }

  @Override
  public boolean onEntry(LogRecord entry) {
    return entry.message().equals("old");
  }

  @Override
  public void onDisconnected(ClientException reason) {
    notices.add("disconnected");
  }

  @Override
  public void onRolledBack(long first, long last) {
    notices.add("rolled back " + first + " to " + last);
  }

  @Override
  public void onOtherCluster() {
    notices.add("other cluster");
  }
}
