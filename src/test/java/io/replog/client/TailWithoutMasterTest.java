package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.ReplogClientTest.RecordingListener;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node says in a tail's comment that it has no master. */
@Timeout(60)
class TailWithoutMasterTest {
  private static final String EVENTS = "text/event-stream";
  private static final String OK = ": ok\n\n";
  private static final String NO_MASTER = ": no master\n\n";

  @AutoClose private final StubNode cutOff = node();
  @AutoClose private final StubNode healthy = node();

  private final RecordingListener listener = new RecordingListener(2);

  @Test
  void theClientWarnsAndContinuesAtTheNextNode() throws ClientException {
    cutOff.answers(200, EVENTS, OK + event(1) + ":\n\n" + NO_MASTER);
    healthy.answers(200, EVENTS, OK + event(2));

    tail(Failover.to(healthy.url()));

    assertThat(listener.events).containsExactly("1-aaaaaaaa", "disconnected", "2-aaaaaaaa");
    assertThat(healthy.requests().getLast().line()).contains("after=1-aaaaaaaa");
  }

  @Test
  void theClientWarnsOnceInEachOutage() throws ClientException {
    cutOff.answers(200, EVENTS, OK + NO_MASTER);
    cutOff.answers(200, EVENTS, OK + NO_MASTER);
    cutOff.answers(200, EVENTS, OK + event(1) + NO_MASTER);
    cutOff.answers(200, EVENTS, OK + event(2));

    tail(Failover.DEFAULT);

    assertThat(listener.events)
        .containsExactly("disconnected", "1-aaaaaaaa", "disconnected", "2-aaaaaaaa");
  }

  private void tail(Failover failover) throws ClientException {
    try (var client = new ReplogClient(cutOff.url(), Limits.DEFAULT, Credentials.NONE, failover)) {
      client.tail(1, "majority", listener);
    }
  }

  private static StubNode node() {
    return new StubNode()
        .answersTo("/cluster", 200, "application/json", "{\"node\":\"m\",\"role\":\"MASTER\"}");
  }

  private static String event(int sequence) {
    return "data: {\"sequence\":%1$d,\"message\":\"m\",\"cursor\":\"%1$d-aaaaaaaa\"}\n\n"
        .formatted(sequence);
  }
}
