package io.replog.http.route;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.RecordedStreams;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No route accepts, and then ignores, what would change the stored data or its lifetime. */
class StorageOptionsTest {
  private static final String PRODUCER = "Producer-Id: p|Producer-Epoch: 0|Producer-Seq: 0";

  /** Each item has the headers of one request, which a bar separates. */
  private static final List<String> OPTIONS =
      List.of(
          "Replog-Create: {}",
          PRODUCER,
          "Stream-Seq: 1",
          "Stream-TTL: 7",
          "Stream-Expires-At: 2100-01-01T00:00:00Z",
          "Replog-Max-Appends: 7",
          "Replog-Max-Bytes: 7",
          "Replog-Max-Age: 7",
          "Replog-Retention: log",
          "Stream-Closed: true",
          "Stream-Forked-From: /v1/stream/source",
          "Stream-Fork-Offset: -1",
          "Stream-Fork-Sub-Offset: 1",
          "If-Match: -1",
          "If-None-Match: *");

  /** These headers have their effect elsewhere than in the request that a stream gets. */
  private static final Map<String, String> APPLIED_ELSEWHERE =
      Map.of("PUT /v1/stream/{name}", "If-None-Match: *");

  @AutoClose private static final Api api = Api.start();

  private final RecordedStreams streams = new RecordedStreams();

  StorageOptionsTest() {
    api.node.streams = streams;
    api.node.appends.clear();
    streams.answer(new StreamOutcome.Appended(false, new Offset(3, 7), false, null, 7));
  }

  static Stream<Route> routesThatChangeSomething() {
    return RouteTable.ROUTES.stream()
        .filter(route -> !route.isGet() && !route.path().equals("/v1/poll"));
  }

  @ParameterizedTest
  @MethodSource("routesThatChangeSomething")
  void aRouteAppliesEachHeaderOrRejectsIt(Route route) {
    String path = route.path().replaceAll("\\{\\w+}", "x");
    String body = route.maxBodyBytes() == 0 || route.method().equals("DELETE") ? "" : "-1";
    for (String option : OPTIONS) {
      if (option.equals(APPLIED_ELSEWHERE.get(route.name()))) {
        continue;
      }
      streams.requests.clear();
      Answer answer = send(route.method(), path, body, option);

      if (answer.status() == 400) {
        assertThat(answer.body()).as(option).containsAnyOf(option.split(":", 2)[0], "PUT needs");
        assertThat(streams.requests).isEmpty();
        assertThat(api.node.appends).isEmpty();
      } else {
        assertThat(streams.requests).as(option).hasSize(1);
        String applied = describe();
        if (send(route.method(), path, body, "X-None: 1").status() != 400) {
          assertThat(describe()).as(option).isNotEqualTo(applied);
        }
      }
    }
  }

  @Test
  void aStreamTakesAnIdempotencyKeyAsTheAppendsKeyUnlessItHasAProducer() {
    send("POST", "/v1/stream/s", "pay", "Idempotency-Key: order 7");
    send("POST", "/v1/stream/s", "pay", "Idempotency-Key: k|" + PRODUCER);

    assertThat(streams.requests)
        .map(request -> ((StreamRequest.Append) request.action()).producer())
        .containsExactly(new Producer("order%207", 0, 0), new Producer("p", 0, 0));
    assertThat(send("POST", "/v1/stream/s", "pay", "Idempotency-Key: " + "/".repeat(99)).body())
        .contains("Idempotency-Key");
  }

  @Test
  void onlyARouteThatCouldStoreDataTwiceRejectsAKey() {
    assertThat(send("POST", "/v1/writes", "{}", "Idempotency-Key: k").body())
        .contains("Idempotency-Key");
    assertThat(send("PUT", "/v1/stream/s", "a", "Idempotency-Key: k").status()).isEqualTo(204);
    assertThat(send("DELETE", "/v1/stream/s", "", "Idempotency-Key: k").status()).isEqualTo(204);
  }

  @Test
  void aStreamClosedThatIsNotTrueCountsAsAbsent() {
    assertThat(send("DELETE", "/v1/stream/s", "", "Stream-Closed: false").status()).isEqualTo(204);
    assertThat(send("DELETE", "/v1/stream/s", "", "Stream-Closed: True").status()).isEqualTo(400);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "w=all",
        "w=3",
        "expectedSequence=7",
        "body=lines",
        "import=true",
        "offset=-1",
        "a=b&BEFORE=-1",
        "last=1",
        "limit=1"
      })
  void aWriteToAStreamRejectsAParameterOfMessagesOrReads(String query) {
    for (String method : List.of("PUT", "POST", "DELETE")) {
      Answer answer = send(method, "/v1/stream/s?" + query, "a", "X-None: 1");

      assertThat(answer.status()).isEqualTo(400);
      assertThat(answer.body()).contains("does not apply the parameter");
    }
    assertThat(streams.requests).isEmpty();
  }

  @Test
  void aWriteToAStreamTakesParametersThatChangeNothing() {
    assertThat(send("POST", "/v1/stream/s?w=majority&j=true&own=1", "a", "X-None: 1").status())
        .isEqualTo(204);
  }

  /** Returns the last request that has reached a stream, without the identity of its body. */
  private String describe() {
    return streams.requests.getLast().toString().replaceAll("@\\p{XDigit}+", "");
  }

  private static Answer send(String method, String path, String body, String option) {
    List<String> headers = new ArrayList<>(List.of("Content-Type", "application/octet-stream"));
    headers.addAll(List.of(option.split("\\||: ", -1)));
    return api.send(
        api.request(path, headers.toArray(String[]::new))
            .method(method, BodyPublishers.ofByteArray(body.getBytes(UTF_8)))
            .build());
  }
}
