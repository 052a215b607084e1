package io.replog.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ProducerTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final int COUNT = 400;

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void everyItemArrivesOnceAndInOrderOverLostAnswersAndTakeovers(long seed) throws Exception {
    List<String> items = IntStream.range(0, 2 * COUNT).mapToObj(String::valueOf).toList();
    SplittableRandom random = new SplittableRandom(seed);
    try (FlakyCluster cluster = new FlakyCluster(seed, 0.4);
        ReplogClient flaky = new ReplogClient(cluster.url(0))) {
      Failover failover = Failover.to(cluster.url(1));
      List<CompletableFuture<Appended>> results = new ArrayList<>();
      try (var messages = flaky.producer(Producer.Options.DEFAULT.withFailover(failover));
          var values = flaky.stream("s", failover).producer(JSON)) {
        for (int i = 0; i < items.size(); i++) {
          if (i < COUNT) {
            results.add(messages.send(items.get(i)));
          } else {
            var _ = values.send(items.get(i).getBytes(UTF_8));
          }
          if (i == COUNT - 1 || random.nextInt(25) == 0) {
            messages.flush();
            values.flush();
          }
        }
      }

      synchronized (cluster) {
        assertThat(cluster.log).isEqualTo(items);
        assertThat(cluster.batches).isLessThan(COUNT);
        assertThat(cluster.seen).hasSizeGreaterThan(4);
      }
      for (int i = 0; i < COUNT; i++) {
        assertThat(results.get(i).getNow(null).lastSequence()).isEqualTo(i + 1);
      }
    }
  }

  @Test
  void closingTheClientGivesUpAfterOnePatienceAndEndsTheThreadsOfItsProducers() throws Exception {
    node.answersOnce(new CompletableFuture<>(), 201, JSON, "{\"sequence\":1}");
    var before = Thread.getAllStackTraces().keySet();
    Failover brief = new Failover(Duration.ofMillis(50), List.of());
    var impatient = new ReplogClient(node.url(), Limits.DEFAULT, Credentials.NONE, brief);
    var idle = impatient.stream("s").producer(JSON);
    var busy = impatient.producer();
    var unsent = busy.send("m");
    List<Thread> threads =
        Thread.getAllStackTraces().keySet().stream()
            .filter(one -> one.getName().equals("replog-producer") && !before.contains(one))
            .toList();

    assertThatThrownBy(impatient::close)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("the last 1 of a producer's 1 items may be lost");

    assertThat(threads).hasSizeGreaterThanOrEqualTo(2);
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(unsent).isCompletedExceptionally();
    assertThatThrownBy(busy::close).isInstanceOf(LostAnswerException.class);
    assertThatThrownBy(() -> idle.send(new byte[] {'1'})).hasMessageContaining("client is closed");
    idle.close();
    impatient.close();
  }

  @Test
  void anInterruptEndsTheFlushOfAClosingClient() throws Exception {
    node.answersOnce(new CompletableFuture<>(), 201, JSON, "{\"sequence\":1}");
    var _ = client.producer().send("m");

    Thread.currentThread().interrupt();
    assertThatThrownBy(client::close).hasMessageContaining("may be lost");
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void aCallbackClosesTheClientWithoutAWait() throws Exception {
    CompletableFuture<Void> due = new CompletableFuture<>();
    node.answersOnce(due, 201, JSON, "{\"sequence\":1}");
    var producer = client.producer();
    var closed = producer.send("a").thenRun(client::close);
    var unsent = producer.send("b".repeat(600_000)); // too long to share a batch
    due.complete(null);

    assertThatThrownBy(closed::get).hasMessageContaining("the last 1 of a producer's 2 items");
    assertThatThrownBy(unsent::get).hasMessageContaining("client is closed");
  }

  @Test
  void closingTheClientThrowsAFailureThatNoCallHasThrown() throws Exception {
    node.answers(507, PROBLEM, "{\"title\":\"No room\"}");
    var result = client.producer().send("a");
    assertThatThrownBy(result::get).hasMessageContaining("No room");

    assertThatThrownBy(client::close).hasCauseInstanceOf(ProblemException.class);
  }

  @Test
  void aFullBufferPushesBackAndWhatWaitedFormsOneBatch() throws Exception {
    CompletableFuture<Void> due = new CompletableFuture<>();
    node.answersOnce(due, 201, JSON, "{\"sequence\":1}");
    node.answers(201, JSON, "{\"firstSequence\":2,\"lastSequence\":3}");
    node.answers(201, JSON, "{\"sequence\":4}");
    try (var producer =
        client.producer(new Producer.Options("all", null, null, 3 * 65, Failover.DEFAULT))) {
      var _ = producer.send("a");
      while (node.requests().isEmpty()) {
        Thread.sleep(1);
      }
      var _ = producer.send("b");
      var third = producer.send("c");
      var fourth = new FutureTask<>(() -> producer.send("d".repeat(100)));
      Thread sender = Thread.ofPlatform().start(fourth);
      while (sender.getState() != Thread.State.WAITING && sender.isAlive()) {
        Thread.sleep(1);
      }
      assertThat(fourth).isNotDone();
      due.complete(null);
      assertThat(third.get().lastSequence()).isEqualTo(3);
      assertThat(fourth.get().get().lastSequence()).isEqualTo(4);
    }
    assertThat(node.requests().get(1).body()).contains("[\"b\",\"c\"]", "\"w\":\"all\"");
  }

  @Test
  void aRejectedBatchFailsAllLaterItemsAndSaysIfItMayBeInTheLog() throws Exception {
    CompletableFuture<Void> due = new CompletableFuture<>();
    node.answersOnce(due, 504, PROBLEM, "{}").answers(507, PROBLEM, "{\"title\":\"No room\"}");
    var producer = client.producer();
    var first = producer.send("a");
    var second = producer.send("b".repeat(600_000)); // too long to share a batch
    due.complete(null);

    assertThatThrownBy(producer::flush)
        .isInstanceOf(LostAnswerException.class)
        .hasMessageContaining("No room");
    assertThat(List.of(first, second)).allMatch(CompletableFuture::isCompletedExceptionally);
    assertThatThrownBy(() -> producer.send("c")).isInstanceOf(LostAnswerException.class);
    producer.close();
    assertThat(node.requests()).hasSize(2);
    assertThat(producer.failedBatch())
        .isEqualTo(new Producer.Batch(node.requests().getFirst().header("Idempotency-key"), 1));
  }

  @Test
  void closeReportsAWrongUrlAtOnceAndALastingFailureAfterThePatience() throws Exception {
    URI nobody;
    try (StubNode gone = new StubNode()) {
      nobody = gone.url();
    }
    try (ReplogClient wrong = new ReplogClient(nobody)) {
      var producer = wrong.producer();
      var _ = producer.send("a");
      assertThatThrownBy(producer::close).isInstanceOf(UnreachableException.class);
    }
    node.answersTo("/messages", 503, PROBLEM, "{}");
    var producer =
        client.producer(
            Producer.Options.DEFAULT.withFailover(new Failover(Duration.ofMillis(50), List.of())));
    var _ = producer.send("a");
    assertThatThrownBy(producer::close).isInstanceOf(ProblemException.class);
  }

  @Test
  void aForgottenProducerBeginsAgainUnlessItsBatchMayBeInTheStream() throws Exception {
    Map<String, String> end = Map.of("Stream-Next-Offset", "1");
    Map<String, String> forgotten = Map.of("Producer-Expected-Seq", "0");
    node.answers(200, JSON, "{}", end).answers(409, PROBLEM, "{}", forgotten);
    node.answers(200, JSON, "[]", end); // the stream still has the confirmed offset
    node.answers(200, JSON, "{}", end).answers(200, JSON, "[]", end).answers(504, PROBLEM, "{}");
    node.answers(409, PROBLEM, "{}", forgotten);
    node.answers(200, JSON, "[]", Map.of("Stream-Next-Offset", "2")); // the stream has grown
    var producer = client.stream("s").producer("a/b");
    for (int i = 0; i < 2; i++) {
      assertThat(producer.send(new byte[1]).get()).isEqualTo("1");
    }
    var _ = producer.send(new byte[1]);

    assertThatThrownBy(producer::close).isInstanceOf(LostAnswerException.class);
    assertThat(node.requests())
        .map(request -> request.header("Producer-seq"))
        .containsExactly("0", "1", "", "0", "", "1", "1", "");
  }

  @Test
  void anItemThatWouldSpoilItsBatchIsRejectedAlone() throws Exception {
    try (var values = client.stream("s").producer("Application/JSON; charset=utf-8");
        var bytes = client.stream("s").producer("a/b");
        var messages = client.producer()) {
      for (String bad :
          List.of("", "1,2", "1],[2", "{} {}", "{\"a\":", "\"open", "\ufeff1", "\"\\ud8\"")) {
        assertThatThrownBy(() -> values.send(bad.getBytes(UTF_8)))
            .as(bad)
            .isInstanceOf(IllegalArgumentException.class);
      }
      assertThatThrownBy(() -> bytes.send(new byte[0])).hasMessageContaining("one byte");
      assertThatThrownBy(() -> bytes.send(new byte[9 << 20]))
          .isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> values.send(("1" + " ".repeat((8 << 20) - 2)).getBytes(UTF_8)))
          .hasMessageContaining("8 MiB");
      assertThatThrownBy(() -> messages.send("é".repeat(600_000))).hasMessageContaining("1 MiB");
    }
    assertThat(node.requests()).isEmpty();
  }

  @Test
  void aWorkerStoresItsPositionAfterItsWorkAndNoticesAnotherOne() {
    node.answers(200, "text/plain", "-1");
    node.answers(200, JSON, "[[1,2] , \"a\\\",]\\\\\"]", Map.of("Stream-Next-Offset", "1"));
    node.answers(504, PROBLEM, "{}").answers(412, PROBLEM, "{}").answers(200, "text/plain", "1");
    node.answers(200, JSON, "[{\"b\":[]}]", Map.of("Stream-Next-Offset", "2"));
    node.answers(412, PROBLEM, "{\"title\":\"Moved\"}").answers(200, "text/plain", "7");
    List<String> values = new ArrayList<>();

    assertThatThrownBy(
            () -> client.stream("a b/c").work("r/1", page -> values.addAll(page.jsonValues())))
        .hasMessage("Moved");
    assertThat(values).containsExactly("[1,2]", "\"a\\\",]\\\\\"", "{\"b\":[]}");
    StubNode.Request stored = node.requests().get(6);
    assertThat(stored.line() + " " + stored.header("If-match") + " " + stored.body())
        .isEqualTo("PUT /v1/readers/r%2F1/a%20b/c 1 2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void aProducerDoesNotWritePastAppendsThatItsStreamHasLost(String expected) throws Exception {
    node.answers(200, JSON, "{}", Map.of("Stream-Next-Offset", "6"));
    node.answers(200, JSON, "{}", Map.of("Stream-Next-Offset", "7"));
    node.answers(409, PROBLEM, "{}", Map.of("Producer-Expected-Seq", expected))
        .answers(410, PROBLEM, "{}");
    var producer = client.stream("s").producer("a/b");
    producer.send(new byte[1]).get();
    producer.send(new byte[1]).get();
    var _ = producer.send(new byte[1]);

    assertThatThrownBy(producer::close).hasMessageContaining("lost confirmed appends");
    assertThat(node.requests().getLast().line()).isEqualTo("GET /v1/stream/s?offset=7");
  }

  @Test
  void aCapDoesNotHideThatTheStreamRemembersAnEarlierNumber() throws Exception {
    var producer = producerWithOneBatch();
    node.answers(200, JSON, "{}", Map.of("Stream-Next-Offset", "7"));
    producer.send(new byte[1]).get();
    node.answers(409, PROBLEM, "{}", Map.of("Producer-Expected-Seq", "1"));
    node.answers(410, PROBLEM, "{\"resumeOffset\":\"8\"}");
    var _ = producer.send(new byte[1]);

    assertThatThrownBy(producer::close).hasMessageContaining("lost confirmed appends");
  }

  @Test
  void afterALostAnswerAForgottenProducerGoesOnIfTheStreamHasNotGrown() throws Exception {
    try (var producer = producerWithOneBatch()) {
      node.answers(504, PROBLEM, "{}");
      node.answers(409, PROBLEM, "{}", Map.of("Producer-Expected-Seq", "0"));
      node.answers(200, JSON, "[]", Map.of("Stream-Next-Offset", "6"));
      node.answers(200, JSON, "{}", Map.of("Stream-Next-Offset", "7"));
      node.answers(200, JSON, "[]", Map.of("Stream-Next-Offset", "7"));

      assertThat(producer.send(new byte[1]).get()).isEqualTo("7");
    }
  }

  @Test
  void onlyAProducerThatGivesUpWithinFiveMinutesMarksItsId() throws Exception {
    Duration limit = Duration.ofMinutes(5);
    for (NamedStream stream :
        List.of(
            client.stream("s"),
            client.stream("s", new Failover(limit, List.of())),
            client.stream("s", new Failover(limit.plusMillis(1), List.of())),
            client.stream("s", Failover.DEFAULT, new OutageListener() {}))) {
      node.answers(200, JSON, "{}", Map.of("Stream-Next-Offset", "6"));
      try (var producer = stream.producer("a/b")) {
        producer.send(new byte[1]).get();
      }
    }

    assertThat(node.requests())
        .map(one -> one.header("Producer-id"))
        .doesNotHaveDuplicates()
        .map(id -> id.matches("replog:[0-9a-f]{32}"))
        .containsExactly(true, true, false, false);
  }

  /** Returns a producer whose stream ends at the offset 6. */
  private Producer<byte[], String> producerWithOneBatch() throws Exception {
    node.answers(200, JSON, "{}", Map.of("Stream-Next-Offset", "6"));
    var producer = client.stream("s").producer("a/b");
    producer.send(new byte[1]).get();
    return producer;
  }

  /** After a restore, the log is shorter, or other writers have filled it again. */
  @ParameterizedTest
  @ValueSource(ints = {6, 60})
  void aProducerOfMessagesPassesATakeoverButReportsARestore(int sequence) throws Exception {
    String entry = "{\"sequence\":%d,\"epoch\":%d,\"committed\":true,\"message\":\"m\"}";
    node.answersTo("/cluster", 403, PROBLEM, "{}"); // so only the check after an append can tell
    node.answers(201, JSON, entry.formatted(5, 1)).answers(201, JSON, entry.formatted(6, 2));
    node.answers(200, "application/x-ndjson", entry.formatted(5, 1));
    node.answers(201, JSON, entry.formatted(sequence, 9));
    node.answers(200, "application/x-ndjson", entry.formatted(6, 9));
    var producer = client.producer();
    producer.send("a").get();
    producer.send("b").get();
    var _ = producer.send("c");

    assertThatThrownBy(producer::close)
        .hasMessageContaining("lost confirmed messages")
        .matches(e -> HoleCheck.isHole((ClientException) e));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{\"sequence\":5,\"epoch\":9,\"message\":\"of another writer\"}"})
  void aProducerOfMessagesWritesNothingPastARestore(String entryAfterRestore) throws Exception {
    String cluster = "{\"node\":\"m\",\"role\":\"MASTER\",\"epoch\":%d}";
    node.answersTo("/cluster", 200, JSON, cluster.formatted(1));
    node.answers(201, JSON, "{\"sequence\":5,\"epoch\":1,\"committed\":true}");
    CompletableFuture<Void> restored = new CompletableFuture<>();
    node.answersOnce(restored, 503, PROBLEM, "{}");
    node.answers(200, "application/x-ndjson", entryAfterRestore);
    var producer = client.producer();
    producer.send("a").get();
    var _ = producer.send("b");
    while (node.requests().stream().noneMatch(request -> request.body().contains("\"b\""))) {
      Thread.sleep(1);
    }
    node.answersTo("/cluster", 200, JSON, cluster.formatted(9));
    restored.complete(null);

    assertThatThrownBy(producer::close)
        .hasMessageContaining("sequence 5, as after a restore; the next batch was not appended")
        .matches(e -> HoleCheck.isHole((ClientException) e));
    assertThat(node.requests()).filteredOn(request -> request.line().startsWith("POST")).hasSize(2);
  }

  /** A program whose callback ends it. */
  static final class ExitInCallback {
    public static void main(String[] args) throws Exception {
      var producer = new ReplogClient(URI.create(args[0])).stream("s").producer("a/b");
      var _ = producer.send(new byte[1]).thenRun(() -> System.exit(7));
      System.out.println();
      Thread.sleep(Long.MAX_VALUE);
    }
  }

  @Test
  void anExitInACallbackNeitherWaitsForItsOwnBatchNorCallsItLost() throws Exception {
    CompletableFuture<Void> hasCallback = new CompletableFuture<>();
    node.answersOnce(hasCallback, 503, PROBLEM, "{}");
    node.answers(200, JSON, "{}", Map.of("Stream-Next-Offset", "1"));
    String java = "" + Path.of(System.getProperty("java.home"), "bin", "java");
    Process program =
        new ProcessBuilder(
                java,
                "-cp",
                System.getProperty("java.class.path"),
                ExitInCallback.class.getName(),
                "" + node.url())
            .start();
    try {
      assertThat(program.getInputStream().read()).isNotNegative();
      hasCallback.complete(null);

      assertThat(program.waitFor(19, TimeUnit.SECONDS))
          .as("ends before the 20 s of a flush")
          .isTrue();
      assertThat(program.exitValue()).isEqualTo(7);
      assertThat(program.getErrorStream()).asString(ISO_8859_1).doesNotContain("replog:");
    } finally {
      program.destroyForcibly();
    }
  }

  @Test
  void anEmptyOffsetDoesNotTurnTheConditionOff() {
    assertThatThrownBy(() -> client.stream("s").appendAt("", "a/b", new byte[1]))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(node.requests()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"; charset=ISO-8859-1", ";a=b;Charset=\"latin-1\"", "; charset=cp1252; a=b"})
  void aPageHasTheCharsetOfItsStream(String parameters) {
    var page =
        new StreamPage("Müller".getBytes(ISO_8859_1), "text/plain" + parameters, "1", true, false);
    assertThat(page.text()).isEqualTo("Müller");
  }
}
