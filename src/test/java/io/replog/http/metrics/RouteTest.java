package io.replog.http.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.replog.http.access.AccessTable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RouteTest {
  @Test
  void everyRouteOfTheApiHasALabel() {
    assertThat(AccessTable.RULES)
        .allSatisfy(rule -> assertThat(of(rule.method(), rule.path())).isNotEqualTo(Route.OTHER));
  }

  @ParameterizedTest
  @CsvSource({
    "POST, /?w=1, APPEND",
    "POST, http://node/messages, APPEND",
    "GET, /messages?from=1&wait=0, READ",
    "GET, /messages?from=1&wait=500, FOLLOW",
    "GET, /messages/1/receipt, RECEIPT",
    "GET, /v1/stream/alive=1?offset=-1, STREAM_READ",
    "GET, /v1/stream/s?offset=-1&live=sse, FOLLOW",
    "GET, /v1/streams, STATUS",
    "OPTIONS, *, OTHER",
    "GET, '', OTHER"
  })
  void theMethodThePathAndTheWaitChooseTheRoute(String method, String target, Route route) {
    assertThat(of(method, target)).isEqualTo(route);
  }

  private static Route of(String method, String target) {
    var request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.valueOf(method), "/");
    return Route.of(request.setUri(target));
  }
}
