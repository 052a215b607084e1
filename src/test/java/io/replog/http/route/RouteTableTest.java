package io.replog.http.route;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.replog.http.connection.RequestCheck;
import io.replog.http.route.Route.Handler;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RouteTableTest {
  @Test
  void noRowHidesAnother() {
    for (Route route : RouteTable.ROUTES) {
      HttpRequest request = request(route.method(), route.path().replaceAll("\\{[^}]*}", "1"));
      if (route.mediaType() != null) {
        request.headers().set("Content-Type", route.mediaType());
      }
      assertThat(RouteLookup.of(request)).isEqualTo(route);
      assertThat(route.label()).as(route.name()).isNotEqualTo(Label.OTHER);
    }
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
    "OPTIONS, /v1/stream/s, STREAM_WRITE",
    "GET, /trim, ADMIN",
    "GET, /cluster/nothing, STATUS",
    "POST, /cluster, OTHER",
    "GET, /nothing, OTHER",
    "OPTIONS, *, OTHER",
    "GET, '', OTHER"
  })
  void theMethodThePathAndTheWaitChooseTheLabel(String method, String target, Label label) {
    HttpRequest request = request(method, target);
    assertThat(RouteLookup.of(request).label().of(request)).isEqualTo(label);
  }

  @ParameterizedTest
  @CsvSource({
    "/v1/leases/r/v1/poll, /v1/leases/{reader}/{name}",
    "/v1/leases/r/v1/claims/x, /v1/leases/{reader}/{name}",
    "/trim?x=/v1/leases/, /trim"
  })
  void neitherANameNorAQueryChoosesAnotherRow(String target, String path) {
    assertThat(RouteLookup.of(request("POST", target)).path()).isEqualTo(path);
  }

  @ParameterizedTest
  @CsvSource({
    "/read-index, application/json, true",
    "/read-index/, application/json, false",
    "/replicate, application/vnd.replog.stream;version=1, true",
    "/replicate?x, application/vnd.replog.stream;version=1, false",
    "/replicate, application/json, false",
    "/messages, application/vnd.replog.stream;version=1, false"
  })
  void onlyTheRequestsThatNodesSendAreBetweenNodes(String target, String type, boolean expected) {
    HttpRequest request = request("POST", target);
    request.headers().set("Content-Type", type);
    assertThat(RequestCheck.isBetweenNodes(request, RouteLookup.of(request))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"/v1/poll, true", "/v1/claims/r, true", "/v1/leases/r/s, false", "/trim, false"})
  void pollsAndClaimsShowTheLog(String target, boolean expected) {
    assertThat(RouteLookup.of(request("POST", target)).mayShowLog()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/messages", "/messages?w=2", "/", "/v1/stream/chat/1"})
  void theLookupOfAnAppendAllocatesNothing(String target) {
    HttpRequest request = request("POST", target);
    assertThat(RouteLookup.of(request).handler()).isEqualTo(Handler.APPEND_ENDPOINT);
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    int lookups = 10_000;

    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < lookups; i++) {
      var _ = RouteLookup.of(request).label().of(request);
    }

    // less than a byte for each lookup, and any object has 16
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(lookups);
  }

  private static HttpRequest request(String method, String target) {
    var request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.valueOf(method), "/");
    return request.setUri(target);
  }
}
