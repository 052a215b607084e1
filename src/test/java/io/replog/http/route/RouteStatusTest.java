package io.replog.http.route;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingDouble;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.http.access.AccessSettings;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.RawCaller;
import io.replog.node.api.MasterApi;
import io.replog.observability.Meters;
import io.replog.trust.MutualTls;
import io.replog.trust.SignedTokens;
import io.replog.trust.TestIdentities;
import io.replog.trust.TestJwt;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Compares the statuses of many requests with a record. Programs rely on these statuses, so a
 * change of the routing must keep them. A new route needs no line here.
 */
@Tag("slow")
@Timeout(300)
class RouteStatusTest {
  private static final Path RECORD = Path.of("src/test/resources/route-statuses.txt");
  private static final String LEGEND =
      """
      # Written by RouteStatusTest. Each line has requests, and the status that each caller gets:
      #   on a node without certificates: anybody
      #   on a node with certificates and no tokens: anybody, a node
      #   on a node with tokens: no token, a wrong token, metrics, read, append, operate,
      #     append with streams=s, a signed token for s, a node
      # Odd spellings have only: anybody; no token, read, operate, append with streams=s, a signed token.
      # N*STATUS stands for N callers. 404! comes from a handler, and 404 from the lack of a route.
      # "huge" announces a body of 1 GiB, and 413/N names the limit in KiB.
      # "label" is the label `route` of the metrics, or - if the response does not count.
      """;

  private static final String JSON = "application/json";
  private static final List<String> METHODS =
      List.of("GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS");

  /** Each line has the methods that a path supports, the target, and maybe a body and its type. */
  private static final String TARGETS =
      """
      GET,POST / {"message":"m"}
      GET /api
      GET /pages/style.css
      GET /openapi.yml
      GET /health
      GET /health/liveness
      GET /prometheus
      GET /metrics
      GET,POST /messages {"message":"m"}
      GET /messages/1
      GET /messages/1/receipt
      GET /hash/1
      GET,HEAD,PUT,POST,DELETE /v1/stream/s 1
      GET,POST /v1/stream/other/s 1
      PUT /v1/starts/s -1 text/plain
      PUT,DELETE /v1/lifetimes/s
      POST /v1/poll?wait=0 {"streams":{"s":"-1"}}
      POST /v1/writes {"writes":[{"stream":"s","append":[1]}]}
      GET /v1/streams
      GET /v1/feed
      GET,PUT,DELETE /v1/readers/r/s -1 text/plain
      GET,PUT /v1/readers/r/other/s -1 text/plain
      GET /v1/pools
      GET,DELETE /v1/pools/r?prefix=s
      POST /v1/claims/r?prefix=s&wait=0 {}
      POST /v1/leases/r/s {"action":"renew","lease":"l"}
      GET /cluster
      GET /cluster/events
      GET /cluster/verify
      GET /cluster/at-risk?without=a
      GET,POST /secondaries {}
      DELETE /secondaries/a
      GET,PUT,DELETE /faults {"delayMs":0}
      POST /trim {"before":1}
      GET,POST /erase {}
      GET /frames?from=1
      GET /kept
      GET,DELETE /kept/a
      POST /read-index {}
      POST /replicate {"sequence":1,"message":"m"}
      POST /replicate 1 text/plain
      POST /replicate 1 application/vnd.replog.stream;version=0
      GET /nodes/a/cluster
      GET /nodes/a/messages
      GET /nodes/a/messages/1
      GET,PUT,DELETE /nodes/a/faults {"delayMs":0}
      GET /nodes/a/v1/pools
      GET /nodes/a/v1/pools/r?prefix=s
      POST /nodes/a/v1/leases/r/s {"action":"renew","lease":"l"}
      GET /nodes/master-0/cluster
      GET,POST /nodes/master-0/messages {"message":"m"}
      GET /nodes/master-0/messages/1
      GET /nodes/master-0/messages/1/receipt
      GET,PUT,DELETE /nodes/master-0/faults {"delayMs":0}
      GET /nodes/master-0/v1/pools
      GET /nodes/master-0/v1/pools/r?prefix=s
      POST /nodes/master-0/v1/leases/r/s {"action":"renew","lease":"l"}
      GET,POST /nothing {}
      """;

  private record Target(List<String> methods, String path, String query, String body, String type) {
    static Target parse(String line) {
      String[] words = line.split(" ", -1);
      String path = words[1].replaceFirst("[?].*", "");
      return new Target(
          List.of(words[0].split(",", -1)),
          path,
          words[1].substring(path.length()),
          words.length > 2 ? words[2] : "",
          words.length > 3 ? words[3] : JSON);
    }

    String spelled(Spelling spelling) {
      return spelling.path.apply(path) + query + (spelling == Spelling.FRAGMENT ? "#x" : "");
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
  private enum Spelling {
    PLAIN(path -> path),
    SLASH(path -> path + "/"),
    URL(path -> "http://localhost" + path),
    UPPER_URL(path -> "HTTPS://localhost" + path.replaceFirst("^/$", "")),
    FTP_URL(path -> "ftp://localhost" + path),
    FRAGMENT(path -> path),
    LONGER(path -> path + "x"),
    CHILD(path -> path + "/x"),
    PARENT(path -> path.replaceFirst("[^/]*$", "")),
    SLASHES(path -> path + "//"),
    FIRST_SLASHES(path -> "/" + path),
    INNER_SLASHES(path -> path.replaceFirst("/(?=[^/]*$)", "//")),
    HOST(path -> "//localhost" + path),
    RELATIVE(path -> "." + path),
    DOT(path -> "/." + path),
    DOTS(path -> "/health/.." + path),
    LAST_DOTS(path -> path + "/x/.."),
    ESCAPE(path -> path.replaceFirst("[a-z]", "%" + hex(path.replaceAll("[^a-z]", "") + "a"))),
    LAST_ESCAPE(path -> path.replaceFirst(".$", "%" + hex(path.substring(path.length() - 1)))),
    ESCAPED_SLASH(path -> path.replaceFirst("/(?=[^/]*$)", "%2F")),
    PARAMETER(path -> path + ";x=1"),
    UPPER(path -> path.toUpperCase(Locale.ROOT));

    /** A body's limit is recorded for these. */
    static final List<Spelling> USUAL =
        List.of(PLAIN, SLASH, URL, UPPER_URL, FTP_URL, FRAGMENT, LONGER);

    private final UnaryOperator<String> path;

    Spelling(UnaryOperator<String> path) {
      this.path = path;
    }

    private static String hex(String text) {
      return Integer.toHexString(text.charAt(0));
    }
  }

  private static final MutualTls TLS = TestIdentities.tls("ours");
  private static final SignedTokens SECRETS = SignedTokens.parse(TestJwt.SECRET);
  private static final Tokens TOKENS =
      Tokens.parse(
          """
          m metrics a-token-for-metrics
          r read a-token-for-reading
          a append a-token-for-appending
          o operate a-token-for-operators
          p append a-token-with-a-prefix streams=s
          """);

  @AutoClose private final Api open = Api.start();

  @AutoClose private final Api certified = Api.guarded(new AccessSettings(null, TLS, false, false));

  @AutoClose
  private final Api guarded =
      Api.guarded(new AccessSettings(() -> TOKENS, () -> SECRETS, TLS, false, false));

  private final List<RawCaller> callers =
      List.of(
          new RawCaller(open, null, null),
          new RawCaller(certified, null, null),
          new RawCaller(certified, null, TLS),
          new RawCaller(guarded, null, null),
          new RawCaller(guarded, "a-token-that-nobody-has", null),
          new RawCaller(guarded, "a-token-for-metrics", null),
          new RawCaller(guarded, "a-token-for-reading", null),
          new RawCaller(guarded, "a-token-for-appending", null),
          new RawCaller(guarded, "a-token-for-operators", null),
          new RawCaller(guarded, "a-token-with-a-prefix", null),
          new RawCaller(guarded, signedToken(), null),
          new RawCaller(guarded, null, TLS));
  private final List<RawCaller> someCallers =
      List.of(0, 3, 6, 8, 9, 10).stream().map(callers::get).toList();

  /** The requests of each target, grouped by their results. */
  private final Map<Target, Map<String, List<String>>> results = new LinkedHashMap<>();

  private static String signedToken() {
    long expiry = Instant.now().getEpochSecond() + 3600;
    return TestJwt.sign("{'exp':%d,'replog':{'read':['s']}}".formatted(expiry));
  }

  @AfterEach
  void disconnect() throws IOException {
    for (RawCaller caller : callers) {
      caller.close();
    }
  }

  @Test
  void everyRequestGetsItsRecordedStatus() throws IOException {
    List<Target> targets = TARGETS.lines().map(Target::parse).toList();
    List.of(open, certified, guarded).forEach(api -> api.node.append("m"));
    become(NodeRole.MASTER);
    for (Target target : targets) { // first, because later failures exceed the limit of series
      for (String method : target.methods) {
        note(target, method, "label " + label(target, method));
      }
    }
    for (Target target : targets) {
      for (String method : METHODS) {
        note(target, method, statuses(callers, target, method, Spelling.PLAIN, false));
      }
      for (String method : target.methods) {
        askInOddSpellings(target, method);
      }
    }
    for (NodeRole role : List.of(NodeRole.STANDBY, NodeRole.SECONDARY)) {
      become(role);
      for (Target target : targets) {
        for (String method : target.methods) {
          String statuses = statuses(callers, target, method, Spelling.PLAIN, false);
          note(target, method + ":" + lower(role), statuses);
        }
      }
    }

    if ("write".equals(System.getProperty("route.statuses"))) {
      Files.writeString(RECORD, text());
    }
    assertThat(RECORD).hasContent(text());
  }

  /** No node knows an active master, so none forwards a request. */
  private void become(NodeRole role) {
    for (Api api : List.of(open, certified, guarded)) {
      api.node.view = FakeNode.view(role, null, null, null, Membership.FOUNDING, List.of());
      if (role != NodeRole.MASTER) {
        api.node.outcome = _ -> new Refused(new Refusal.NotMaster(null));
        api.node.permit = new MasterApi.NotMaster(null);
      }
    }
  }

  private void askInOddSpellings(Target target, String method) throws IOException {
    for (Spelling spelling : Spelling.values()) {
      String name = method + ":" + lower(spelling);
      if (spelling != Spelling.PLAIN) {
        note(target, name, statuses(someCallers, target, method, spelling, false));
      }
      if (hasBody(method) && Spelling.USUAL.contains(spelling)) {
        var asking = spelling == Spelling.PLAIN ? callers : someCallers;
        note(target, name, "huge " + statuses(asking, target, method, spelling, true));
      }
    }
  }

  private String label(Target target, String method) throws IOException {
    Map<String, Double> before = responsesByLabel();
    var _ = status(callers.getFirst(), target, method, Spelling.PLAIN, false);
    return responsesByLabel().entrySet().stream()
        .filter(count -> !count.getValue().equals(before.get(count.getKey())))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse("-");
  }

  private Map<String, Double> responsesByLabel() {
    return open.bean(MeterRegistry.class).find(Meters.HTTP_RESPONSES).counters().stream()
        .collect(
            groupingBy(one -> one.getId().getTag(Meters.ROUTE), summingDouble(Counter::count)));
  }

  private static String statuses(
      List<RawCaller> asking, Target target, String method, Spelling spelling, boolean isHuge)
      throws IOException {
    List<String> runs = new ArrayList<>();
    String previous = "";
    int count = 0;
    for (RawCaller caller : asking) {
      String status = status(caller, target, method, spelling, isHuge);
      count = status.equals(previous) ? count + 1 : 1;
      if (count == 1) {
        runs.add(status);
      } else {
        runs.set(runs.size() - 1, count + "*" + status);
      }
      previous = status;
    }
    return String.join(" ", runs);
  }

  private static String status(
      RawCaller caller, Target target, String method, Spelling spelling, boolean isHuge)
      throws IOException {
    String body = hasBody(method) && !isHuge ? target.body : "";
    int length = isHuge ? 1 << 30 : body.length();
    var response = caller.send(method, target.spelled(spelling), target.type, body, length);
    return switch (response.status()) {
      case 404 ->
          response.body().isEmpty() || response.body().contains("supported are") ? "404" : "404!";
      case 413 -> "413/" + ((Number) Api.json(response.body()).get("allowed")).intValue() / 1024;
      default -> Integer.toString(response.status());
    };
  }

  private static boolean hasBody(String method) {
    return method.startsWith("P");
  }

  private static String lower(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private void note(Target target, String request, String result) {
    results
        .computeIfAbsent(target, _ -> new LinkedHashMap<>())
        .computeIfAbsent(result, _ -> new ArrayList<>())
        .add(request);
  }

  private String text() {
    StringBuilder text = new StringBuilder(LEGEND);
    results.forEach(
        (target, groups) -> {
          text.append("\n" + target.path + target.query);
          text.append(target.type.equals(JSON) ? "\n" : " (" + target.type + ")\n");
          groups.forEach(
              (result, requests) -> text.append("  " + joined(requests) + " = " + result + "\n"));
        });
    return text.toString();
  }

  /** Joins {@code GET:a} and {@code GET:b} to {@code GET:a,b}. */
  private static String joined(List<String> requests) {
    StringBuilder text = new StringBuilder();
    String previous = "";
    for (String request : requests) {
      String method = request.substring(0, request.indexOf(':') + 1);
      boolean continues = !method.isEmpty() && method.equals(previous);
      text.append(continues ? "," + request.substring(method.length()) : " " + request);
      previous = method;
    }
    return text.substring(1);
  }
}
