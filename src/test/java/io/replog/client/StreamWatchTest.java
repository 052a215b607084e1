package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.StreamChange.Deleted;
import io.replog.client.StreamChange.Synced;
import io.replog.client.StreamChange.Updated;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class StreamWatchTest {
  private static final String EVENTS = "text/event-stream";
  private static final String PROBLEM = "application/problem+json";
  private static final String SYNCED = "event: synced\ndata:{}\n\n";

  /** The listener ends the watch at this stream. */
  private static final String END = stream("end", 0, 0);

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());
  private final List<String> changes = new ArrayList<>();

  @Test
  void aReconnectionGivesOnlyTheDifferences() throws ClientException {
    String same = stream("same", 1, 1);
    String first = same + stream("grown", 2, 1) + stream("gone", 3, 1) + stream("again", 4, 1);
    node.answers(200, EVENTS, ": ok\n\n" + first + same + deleted("never seen") + SYNCED);
    node.answers(503, PROBLEM, "{}").answers(502, "text/html", "a proxy");
    // a list that lacks its end proves no deletion
    node.answers(200, EVENTS, stream("grown", 2, 2));
    node.answers(
        200,
        EVENTS,
        same + stream("grown", 2, 2) + stream("again", 5, 1) + SYNCED + deleted("same") + END);

    client.watch("", this::note);

    assertThat(String.join(", ", changes))
        .isEqualTo(
            "same 1, grown 1, gone 1, again 1, synced, grown 2, deleted again, again 1,"
                + " deleted gone, deleted same");
  }

  @Test
  void aResponseThatIsCutInsideAnEventGivesNothingOfIt() throws ClientException {
    for (String event : List.of(deleted("a"), SYNCED)) {
      for (int missing : new int[] {1, 2, 3, 9, event.length() - 3}) {
        String cut = event.substring(0, event.length() - missing);
        changes.clear();
        node.answers(200, EVENTS, stream("a", 1, 1) + cut);
        node.answers(200, EVENTS, cut).breaksOffAfter(200, EVENTS, cut);
        node.answers(200, EVENTS, stream("a", 1, 1) + SYNCED + END);

        client.watch("", this::note);

        assertThat(changes).as(cut).containsExactly("a 1", "synced");
      }
    }
  }

  @Test
  void theWatchRenewsItsToken() throws ClientException {
    AtomicInteger tokens = new AtomicInteger();
    node.answers(200, EVENTS, SYNCED).answers(401, PROBLEM, "{}").answers(200, EVENTS, END);
    try (var renewing =
        new ReplogClient(
            node.url(), () -> new Credentials("token-" + tokens.incrementAndGet(), null))) {
      renewing.watch("a b/", this::note);
    }
    assertThat(node.requests().getLast().header("Authorization")).isEqualTo("Bearer token-2");
    assertThat(node.requests().getLast().line()).endsWith("?prefix=a%20b%2F&live=sse");
  }

  @Test
  void aRefusalOrAStrangeEventEndsTheWatch() {
    assertThatThrownBy(() -> client.watch("chat", this::note)).hasMessageContaining("end with /");

    node.answers(403, PROBLEM, "{}");
    assertThatThrownBy(() -> client.watch("", this::note))
        .isInstanceOfSatisfying(
            ProblemException.class, e -> assertThat(e.problem().status()).isEqualTo(403));

    node.answers(200, EVENTS, "event: stream\ndata:{}\n\n");
    assertThatThrownBy(() -> client.watch("", this::note)).isInstanceOf(BadAnswerException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anInterruptOrACloseEndsAnIdleWatch(boolean interrupts) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ReplogClient idle = new ReplogClient(urlOf(server));
      CountDownLatch synced = new CountDownLatch(1);
      var watch =
          new FutureTask<>(
              () -> {
                idle.watch(
                    "",
                    _ -> {
                      synced.countDown();
                      return true;
                    });
                return true;
              });
      Thread thread = Thread.startVirtualThread(watch);
      try (idle;
          Socket _ = answerAndFallSilent(server, SYNCED)) {
        synced.await();
        Runnable end = interrupts ? thread::interrupt : idle::close;
        end.run();
        assertThatThrownBy(watch::get).hasCauseInstanceOf(LostAnswerException.class);
      }
    }
  }

  @Test
  @Tag("slow") // the client waits for three heartbeats
  void theWatchLeavesASilentConnection() throws Exception {
    node.answers(200, EVENTS, SYNCED + END);
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ReplogClient both = new ReplogClient(urlOf(server))) {
      var watch =
          new FutureTask<>(
              () -> {
                both.watch("", Failover.to(node.url()), new OutageListener() {}, this::note);
                return changes;
              });
      Thread.startVirtualThread(watch);
      try (Socket _ = answerAndFallSilent(server, stream("a", 1, 1) + SYNCED)) {
        assertThat(watch.get()).containsExactly("a 1", "synced", "deleted a");
      }
    }
  }

  private static URI urlOf(ServerSocket server) {
    return URI.create("http://127.0.0.1:" + server.getLocalPort());
  }

  private static Socket answerAndFallSilent(ServerSocket server, String events) throws Exception {
    Socket connection = server.accept();
    assertThat(connection.getInputStream().read()).isEqualTo('G');
    String response = "HTTP/1.1 200 OK\r\nContent-Type: " + EVENTS + "\r\n\r\n" + events;
    connection.getOutputStream().write(response.getBytes(UTF_8));
    return connection;
  }

  private boolean note(StreamChange change) {
    String text =
        switch (change) {
          case Updated(ListedStream stream, _, _) -> stream.name() + " " + stream.offset();
          case Deleted(String name) -> "deleted " + name;
          case Synced() -> "synced";
        };
    return !text.startsWith("end ") && changes.add(text);
  }

  private static String stream(String name, int id, int offset) {
    return "event: stream\ndata:{\"name\":\"%s\",\"id\":\"%d\",\"offset\":\"%d\"}\n\n"
        .formatted(name, id, offset);
  }

  private static String deleted(String name) {
    return "event: deleted\ndata:{\"name\":\"" + name + "\"}\n\n";
  }
}
