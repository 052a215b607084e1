package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.StubNode.Request;
import io.replog.client.StubNode.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The stub answers each write by the name of its stream, in a plain and in a shared request. */
@Timeout(120)
class SharedWritesTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String SHARED = "POST /v1/writes";
  private static final byte[] VALUE = "1".getBytes(UTF_8);
  private static final int CALLERS = 32;

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  private final List<String> stored = new CopyOnWriteArrayList<>();

  private final Set<String> refusedOnce = ConcurrentHashMap.newKeySet();
  private volatile Function<Request, Response> route = this::results;

  private interface Caller {
    void call(int index) throws Exception;
  }

  @BeforeEach
  void serve() {
    node.computes(
        request -> {
          LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
          return request.line().equals(SHARED) ? route.apply(request) : plain(request);
        });
  }

  @Test
  void aLoneCallSendsAPlainRequest() throws Exception {
    NamedStream stream = client.stream("s");
    stream.append(JSON, VALUE);
    stream.appendWith(AppendOptions.NONE.withKey("a b").withAt("7"), JSON, VALUE);
    stream.move("r", "1", "2");

    assertThat(node.requests())
        .map(
            one ->
                String.join(
                    "|",
                    one.line(),
                    one.header("Producer-id").replaceAll("[0-9a-f]{32}", "ID"),
                    one.header("If-match"),
                    one.body()))
        .containsExactly(
            "POST /v1/stream/s|replog:ID||1",
            "POST /v1/stream/s|a%20b|7|1",
            "PUT /v1/readers/r/s||1|2");
  }

  @Test
  void thirtyTwoCallersNeedOneRequestForEightAppends() throws Exception {
    atOnce(20, i -> assertThat(append("s" + i)).isEqualTo("end-s" + i));

    assertThat(stored).hasSize(20 * CALLERS);
    assertThat(node.requests()).hasSizeLessThanOrEqualTo(20 * CALLERS / 8);
  }

  @Test
  void anOptionTurnsTheSharingOff() throws Exception {
    try (var single = new ReplogClient(node.url(), Limits.DEFAULT.withShareRequests(false))) {
      atOnce(1, i -> single.stream("s" + i).append(JSON, VALUE));
    }

    assertThat(node.requests()).hasSize(CALLERS);
    assertThat(shared()).isEmpty();
  }

  @Test
  void eachCallerGetsItsOwnResult() throws Exception {
    atOnce(
        3,
        i -> {
          switch (i % 8) {
            case 0 -> assertThat(failure("missing").status()).isEqualTo(404);
            case 1 -> assertThat(failure("closed")).isInstanceOf(StreamClosedException.class);
            case 2 ->
                assertThat(failure("bad")).matches(e -> e.status() == 400 && !e.isOutcomeUnknown());
            case 3 -> assertThat(failure("broken").isOutcomeUnknown()).isTrue();
            case 4 -> assertThat(append("busy" + i)).isEqualTo("end-busy" + i);
            case 5 ->
                assertThat(
                        client.stream("new" + i)
                            .appendWith(AppendOptions.NONE.withCreate(true), JSON, VALUE))
                    .isEqualTo("end-new" + i);
            default -> assertThat(append("s" + i)).isEqualTo("end-s" + i);
          }
        });

    assertThat(stored).hasSize(3 * CALLERS / 2);
    assertThat(shared().stream().map(Request::body).collect(joining()))
        .contains("missing", "closed", "bad", "broken", "busy", "new");
  }

  @Test
  void positionsAndAppendsDoNotMixAndARequestHasAtMost64KiB() throws Exception {
    atOnce(
        3,
        i -> {
          if (i < 8) {
            client.stream("s" + i).move("r", "1", "2");
          } else {
            client.stream("s" + i).append("a/b", new byte[SharedWrites.MAX_DATA_BYTES]);
          }
        });

    assertThat(shared())
        .map(Request::body)
        .anyMatch(body -> body.contains("\"reader\":\"r\",\"position\":\"2\",\"from\":\"1\""))
        .anyMatch(body -> body.contains("base64"))
        .noneMatch(body -> body.contains("reader") && body.contains("base64"))
        .allMatch(body -> body.length() <= 64 << 10);
  }

  @ParameterizedTest
  @CsvSource({
    "404,application/problem+json",
    "403,application/problem+json",
    "404,text/html",
    "405,text/html",
    "413,text/html"
  })
  void afterARefusalOfTheRouteWritesGoAlone(int status, String type) throws Exception {
    route = _ -> new Response(status, type, "{}", Map.of());

    atOnce(1, i -> assertThat(append("s" + i)).isEqualTo("end-s" + i));
    int refusals = shared().size();
    atOnce(1, i -> append("s" + i));

    assertThat(stored).hasSize(2 * CALLERS);
    assertThat(shared()).isNotEmpty().hasSize(refusals);
  }

  @Test
  void whileAProxyHasNoServerForTheRouteWritesGoAlone() throws Exception {
    route = _ -> new Response(502, "text/html", "<html>", Map.of());
    atOnce(1, this::appendOrLoseResponse);

    atOnce(3, i -> assertThat(append("s" + i)).isEqualTo("end-s" + i));
    route = this::results;
    atOnce(20, i -> append("later" + i));

    assertThat(shared()).map(Request::body).anyMatch(body -> body.contains("later"));
  }

  @Test
  void afterAPageInPlaceOfResultsLaterWritesGoAlone() throws Exception {
    route = _ -> new Response(200, "text/html", "<html>", Map.of());
    atOnce(1, this::appendOrLoseResponse);
    int pages = shared().size();

    atOnce(1, i -> assertThat(append("s" + i)).isEqualTo("end-s" + i));

    assertThat(shared()).isNotEmpty().hasSize(pages);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLostResponseIsRepeatedAndAnIncompleteOneIsNot(boolean isLost) throws Exception {
    var first = new CompletableFuture<Request>();
    route =
        request ->
            !first.complete(request)
                ? results(request)
                : isLost ? null : new Response(200, JSON, "{\"results\":[]}", Map.of());
    Set<String> unknown = ConcurrentHashMap.newKeySet();

    atOnce(
        1,
        i -> {
          try {
            var options = i % 2 == 0 ? AppendOptions.NONE : AppendOptions.NONE.withKey("k");
            client.stream("s" + i).appendWith(options, JSON, VALUE);
          } catch (ClientException e) {
            assertThat(e.isOutcomeUnknown()).isTrue();
            unknown.add("s" + i);
          }
        });

    assertThat(unknown)
        .containsExactlyInAnyOrderElementsOf(
            writesOf(first.get()).stream()
                .filter(_ -> !isLost)
                .map(write -> write.text("stream"))
                .toList());
    assertThat(stored).hasSize(CALLERS - unknown.size()).doesNotHaveDuplicates();
  }

  @Test
  void anInterruptedCallerLeavesAlone() throws Exception {
    Map<String, Thread> threads = new ConcurrentHashMap<>();
    var isFirst = new AtomicBoolean(true);
    var failure = new CompletableFuture<ClientException>();
    route =
        request -> {
          if (isFirst.getAndSet(false)) {
            threads.get(writesOf(request).getFirst().text("stream")).interrupt();
            failure.join();
          }
          return results(request);
        };

    atOnce(
        1,
        i -> {
          threads.put("s" + i, Thread.currentThread());
          try {
            assertThat(append("s" + i)).isEqualTo("end-s" + i);
          } catch (ClientException e) {
            assertThat(failure.complete(e)).isTrue();
            assertThat(Thread.interrupted()).isTrue();
          }
        });

    assertThat(failure.get()).hasMessageContaining("interrupted");
    assertThat(failure.get().isOutcomeUnknown()).isTrue();
  }

  @Test
  void aWriteThatLeavesBeforeItsRequestIsNeverSent() throws Exception {
    List<String> sent = new CopyOnWriteArrayList<>();
    var lane =
        new WriteLane(
            writes -> {
              writes.forEach(write -> sent.add(new String(write, UTF_8)));
              return writes.stream()
                  .<WriteLane.Outcome>map(_ -> new WriteLane.Outcome.Alone())
                  .toList();
            });
    List<WriteLane.Attempt> attempts = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      attempts.add(lane.enter(("" + i).getBytes(UTF_8)));
    }

    assertThat(attempts.removeLast().leave()).isFalse();
    // nobody leaves, so each request hangs
    for (WriteLane.Attempt attempt : attempts) {
      attempt.await();
    }
    assertThat(sent).contains("18").doesNotContain("19");
  }

  @Test
  void theOthersStillLeaveIfTheFirstWaitingWriteIsGivenUp() throws Exception {
    var lane =
        new WriteLane(writes -> Collections.nCopies(writes.size(), new WriteLane.Outcome.Alone()));
    List<WriteLane.Attempt> attempts = Stream.generate(() -> lane.enter(VALUE)).limit(20).toList();

    assertThat(attempts.get(16).leave()).isFalse();
    assertThat(attempts.getLast().await()).isEqualTo(new WriteLane.Outcome.Alone());
  }

  @Test
  void racingCallersGetTheirOwnOutcomesAndNoWriteIsSentTwiceOrAfterItWasGivenUp() throws Exception {
    Set<String> sent = ConcurrentHashMap.newKeySet();
    Set<String> givenUp = ConcurrentHashMap.newKeySet();
    var lane =
        new WriteLane(
            writes ->
                writes.stream()
                    .map(write -> new String(write, UTF_8))
                    .<WriteLane.Outcome>map(
                        write ->
                            new WriteLane.Outcome.Answered(
                                new Json(Map.of(write, sent.add(write)))))
                    .toList());
    atOnce(
        1,
        caller -> {
          for (int i = 0; i < 300; i++) {
            String write = caller + "-" + i + " ".repeat(i % 50 == 0 ? 20_000 : 0);
            WriteLane.Attempt attempt = lane.enter(write.getBytes(UTF_8));
            if (i % 7 != 0 && attempt.await() instanceof WriteLane.Outcome.Answered(Json result)) {
              assertThat(result.isTrue(write)).isTrue();
            }
            if (!attempt.leave()) {
              givenUp.add(write);
            }
          }
        });

    assertThat(sent).noneMatch(givenUp::contains);
    assertThat(lane.enterAlone()).as("nothing is under way").isNotNull();
    assertThat(lane.enterAlone()).isNotNull();
    assertThat(lane.enterAlone()).isNull();
  }

  @Test
  void aSharedWriteKeepsTextsThatJsonEscapes() throws Exception {
    String name = "s\"\\é\uD83D\uDE00";
    atOnce(
        2,
        i ->
            client.stream("s")
                .appendWith(AppendOptions.NONE.withKey(name).withAt("\"\\"), "a/b;c=\"d\"", VALUE));

    assertThat(writesOf(shared().getFirst()))
        .map(
            write ->
                List.of(
                    write.object("producer").text("id"),
                    write.text("at"),
                    write.text("contentType")))
        .containsOnly(List.of(NamedStream.producerOf(name), "\"\\", "a/b;c=\"d\""));
    assertThat(Json.read("{\"a\":" + Json.quote(name) + "}").text("a")).isEqualTo(name);
  }

  @Test
  void writesLeaveWhenAsManyWaitAsAreUnderWayOrARequestIsFull() throws Exception {
    List<Integer> sizes = new CopyOnWriteArrayList<>();
    var lane =
        new WriteLane(
            writes -> {
              sizes.add(writes.size());
              return Collections.nCopies(writes.size(), new WriteLane.Outcome.Alone());
            });
    List<WriteLane.Attempt> attempts = Stream.generate(() -> lane.enter(VALUE)).limit(400).toList();

    for (WriteLane.Attempt attempt : attempts) {
      attempt.await();
    }

    // the first two have left alone, and the last 16 after their longest wait
    assertThat(sizes).containsExactlyInAnyOrder(2, 4, 8, 16, 32, 64, 128, 128, 16);
  }

  private String append(String stream) throws ClientException {
    return client.stream(stream).append(JSON, VALUE);
  }

  private ClientException failure(String stream) {
    return catchThrowableOfType(ClientException.class, () -> append(stream));
  }

  private static void atOnce(int rounds, Caller caller) throws Exception {
    List<Callable<Integer>> callers =
        IntStream.range(0, CALLERS)
            .<Callable<Integer>>mapToObj(
                i ->
                    () -> {
                      for (int round = 0; round < rounds; round++) {
                        caller.call(i);
                      }
                      return i;
                    })
            .toList();
    try (var threads = Executors.newFixedThreadPool(CALLERS)) {
      for (var result : threads.invokeAll(callers)) {
        result.get();
      }
    }
  }

  private void appendOrLoseResponse(int caller) {
    try {
      append("s" + caller);
    } catch (ClientException e) {
      assertThat(e.isOutcomeUnknown()).isTrue();
    }
  }

  private List<Request> shared() {
    return node.requests().stream().filter(one -> one.line().equals(SHARED)).toList();
  }

  private Response plain(Request request) {
    String stream = request.line().substring(request.line().lastIndexOf('/') + 1);
    int status =
        decide(
            stream, !request.header("Replog-create").isEmpty(), request.line().startsWith("PUT"));
    return new Response(
        status,
        status < 300 ? JSON : PROBLEM,
        status < 300 ? "" : "{}",
        Map.of("Stream-Next-Offset", "end-" + stream, "Stream-Closed", "" + (status == 409)));
  }

  private Response results(Request request) {
    List<String> results = new ArrayList<>();
    for (Json write : writesOf(request)) {
      String stream = write.text("stream");
      int status = decide(stream, write.object("create") != null, write.text("reader") != null);
      results.add(
          status < 300
              ? "{\"status\":%d,\"offset\":\"end-%s\"}".formatted(status, stream)
              : "{\"status\":%d,\"closed\":%b,\"problem\":{}}".formatted(status, status == 409));
    }
    return new Response(200, JSON, "{\"results\":" + results + "}", Map.of());
  }

  private int decide(String stream, boolean creates, boolean isPosition) {
    int status =
        switch (stream.replaceAll("\\d", "")) {
          case "missing" -> 404;
          case "closed" -> 409;
          case "bad" -> 400;
          case "broken" -> 500;
          case "busy" -> refusedOnce.add(stream) ? 503 : 200;
          case "new" -> creates ? 200 : 404;
          default -> isPosition ? 204 : 200;
        };
    if (status < 300) {
      stored.add(stream);
    }
    return status;
  }

  static List<Json> writesOf(Request request) {
    try {
      return Json.read(request.body()).objects("writes");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
