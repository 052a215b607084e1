package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Plays the cases of {@code client-outcomes.json}, as the clients of the other languages do. */
@Tag("slow")
class OutcomeTableTest {
  @TestFactory
  Stream<DynamicTest> cases() throws IOException {
    Json table = Json.read(Files.readString(Path.of("src/test/resources/client-outcomes.json")));
    return table.objects("cases").stream()
        .filter(one -> one.bool("browser") == null)
        .flatMap(
            one ->
                callsOf(one)
                    .map(
                        call ->
                            DynamicTest.dynamicTest(
                                call + ", " + one.text("name"), () -> play(table, one, call))));
  }

  /** A case of an append applies to a producer too, unless it needs epochs. */
  private static Stream<String> callsOf(Json one) {
    return one.text("call").equals("append") && !one.isTrue("hasEpochs")
        ? Stream.of("append", "produce")
        : Stream.of(one.text("call"));
  }

  private static void play(Json table, Json expected, String call) throws Exception {
    Long requests = expected.number("requests");
    List<String> attempts = expected.texts("attempts");
    Json answers = table.object("answers");
    String lookup = expected.text("lookup");
    // the patience of an unanswered append includes its first attempt
    long shortMillis = "unknown".equals(expected.text("error")) ? 3000 : 100;
    Duration patience = requests == null ? Duration.ofMillis(shortMillis) : Duration.ofMinutes(1);
    try (Script script =
            new Script(
                attempts.stream().map(answers::object).toList(),
                lookup == null ? null : answers.object(lookup));
        ReplogClient client = new ReplogClient(script.url("/one"))) {
      List<URI> others = expected.number("urls") == null ? List.of() : List.of(script.url("/two"));
      NamedStream stream = client.stream("a", new Failover(patience, others));
      ClientException failure = null;
      try {
        call(call, stream);
      } catch (ClientException e) {
        failure = e;
      }

      assertThat(failure == null ? null : kindOf(failure))
          .as("%s", failure)
          .isEqualTo(expected.text("error"));
      if (expected.text("text") != null) {
        assertThat(failure.getLocalizedMessage()).contains(expected.text("text"));
      }
      if (requests != null) {
        assertThat(script.requests).hasValue(requests.intValue());
      } else if (!attempts.contains("refused")) {
        assertThat(script.requests).hasValueGreaterThan(1);
      }
    }
  }

  private static void call(String call, NamedStream stream) throws Exception {
    switch (call) {
      case "append" -> stream.append("application/json", "1".getBytes(UTF_8));
      case "produce" -> {
        try (var producer = stream.producer("application/json")) {
          var _ = producer.send("1".getBytes(UTF_8));
        }
      }
      case "delete" -> stream.delete();
      case "read" -> assertThat(stream.pageAt("-1").jsonValues()).containsExactly("1");
      case "last" -> assertThat(stream.history().last(2).appends()).isNotEmpty();
      case "limit" -> assertThat(stream.history().after("-1", 2).appends()).isNotEmpty();
      case "info" -> stream.info();
      case "fork" -> stream.fork("b");
      case "keep" -> stream.setLifetime(Lifetime.UNLIMITED);
      case "setLifetime" -> stream.setLifetime(new Lifetime(Duration.ofMinutes(1), null));
      case "zeroTtl" -> stream.setLifetime(new Lifetime(Duration.ZERO, null));
      case "pastExpiry" -> stream.setLifetime(new Lifetime(null, Instant.EPOCH));
      default -> throw new AssertionError(call);
    }
  }

  static String kindOf(ClientException failure) {
    if (failure.isOutcomeUnknown()) {
      return "unknown";
    }
    return switch (failure) {
      case StreamClosedException _ -> "closed";
      case UnreachableException _, LostAnswerException _ -> "unavailable";
      case BadAnswerException _ -> "other";
      case ProblemException refused ->
          switch (refused.problem().status()) {
            case 404 -> "not-found";
            case 410 -> "gone";
            case 412 -> "offset-mismatch";
            case 421, 429, 503 -> "unavailable";
            default -> "other";
          };
    };
  }

  /** Gives each request the next answer, and repeats the last one. */
  private static final class Script implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final AtomicInteger requests = new AtomicInteger();
    private final List<Json> answers;

    /** Null, or the answer to each HEAD and GET. */
    private final Json lookup;

    Script(List<Json> answers, Json lookup) throws IOException {
      this.lookup = lookup;
      this.answers = answers;
      closeIfRefusing();
      Thread.startVirtualThread(this::serve);
    }

    URI url(String path) {
      return URI.create("http://127.0.0.1:" + listener.getLocalPort() + path);
    }

    private void serve() {
      while (!listener.isClosed()) {
        try (Socket socket = listener.accept()) {
          String head = RawRequest.read(socket.getInputStream()).head();
          boolean isLookup =
              lookup != null && (head.startsWith("GET ") || head.startsWith("HEAD "));
          Json answer = isLookup ? lookup : answer(requests.getAndIncrement());
          closeIfRefusing();
          socket.getOutputStream().write(response(answer).getBytes(UTF_8));
        } catch (IOException _) {
          // the client or the test has left
        }
      }
    }

    private Json answer(int index) {
      return answers.get(Math.min(index, answers.size() - 1));
    }

    private void closeIfRefusing() throws IOException {
      if ("refuse".equals(answer(requests.get()).text("failure"))) {
        listener.close();
      }
    }

    private static String response(Json answer) {
      String body = answer.text("body");
      if (body == null) {
        return "";
      }
      StringBuilder head =
          new StringBuilder("HTTP/1.1 " + answer.number("status") + " Scripted\r\n");
      answer
          .object("headers")
          .members()
          .forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
      head.append("Content-Length: " + body.length() + "\r\nConnection: close\r\n\r\n");
      return head + (answer.text("failure") == null ? body : body.substring(0, body.length() / 2));
    }

    @Override
    public void close() throws IOException {
      listener.close();
    }
  }
}
