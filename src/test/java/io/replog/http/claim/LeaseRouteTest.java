package io.replog.http.claim;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.stream.Caps;
import io.replog.core.stream.StreamSettings;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.ScriptedStreams;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.MapAssert;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code /v1/leases} and {@code /v1/pools}. The simulator checks their rules. */
@Timeout(60)
class LeaseRouteTest {
  private static final String LEASE = "/v1/leases/shipper/orders/7";
  private static final String POOL = "/v1/pools/shipper?prefix=orders/";

  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @BeforeEach
  void createAnOrder() {
    streams.storesPositions = true;
    streams.create("orders/7", "application/json");
  }

  @Test
  void onlyTheBadAppendWaitsAndThePoolNamesItUntilItIsSkipped() {
    String book = streams.append("orders/7", "\"book\"");
    String bad = streams.append("orders/7", "[\"bad\",\"worse\"]");
    streams.append("orders/7", "\"lamp\"");
    assertThat(api.get(POOL).json()).contains(entry("streams", 1), entry("appends", 3));
    first().contains(entry("from", "-1"), entry("state", "waiting"), entry("attempt", 0));
    assertThat(api.get("/v1/pools").json()).containsEntry("pools", List.of());

    Answer page = claim();
    assertThat(act("renew", page, "").status()).isEqualTo(204);
    first().contains(entry("state", "running"), entry("attempt", 1));
    assertThat(act("fail", page, ",\"pauseMs\":0").status()).isEqualTo(204);
    assertThat(claim().json()).contains(entry("messages", List.of("book")), entry("attempt", 2));
    first().containsEntry("failedAlone", false);
    assertThat(act("renew", page, "").problem()).isEqualTo("conflict");
    streams.store("orders/7", "shipper", book);
    act("fail", claim(), ",\"error\":\"no item\",\"pauseMs\":3600000");

    assertThat(claim().status()).isEqualTo(204);
    first()
        .contains(entry("name", "orders/7"), entry("from", book), entry("lag", 2))
        .contains(entry("state", "failing"), entry("attempt", 1), entry("error", "no item"))
        .containsEntry("failedAlone", true)
        .containsKeys("sinceMs", "retryInMs");
    ApiDocument.of(api).assertDeclared("GET", "/v1/pools/{reader}", api.get(POOL));
    ApiDocument.of(api).assertDeclared("GET", "/v1/pools", api.get("/v1/pools"));
    String labels = "\\S*prefix=\"orders/\",reader=\"shipper\"\\S* ";
    assertThat(api.get("/prometheus").body())
        .containsPattern("replog_pool_backlog_streams" + labels + "1")
        .containsPattern("replog_pool_backlog_appends" + labels + "2")
        .containsPattern("replog_pool_failing_streams" + labels + "1")
        .containsPattern("replog_pool_oldest_wait_seconds" + labels)
        .doesNotContain("no item");

    assertThat(at("retry", "-1").json()).contains(entry("status", 412), entry("offset", book));
    assertThat(at("retry", book).status()).isEqualTo(204);
    assertThat(act("release", claim(), "").status()).isEqualTo(204);
    page = claim();
    assertThat(page.json()).contains(entry("next", bad), entry("attempt", 2));
    first().contains(entry("state", "running"), entry("failedAlone", true));
    Answer skipped = at("skip", book);
    assertThat(skipped.json())
        .contains(entry("messages", List.of("bad", "worse")), entry("next", bad));
    ApiDocument.of(api).assertDeclared("POST", "/v1/leases/{reader}/{name}", skipped);
    assertThat(at("skip", book).problem()).isEqualTo("offset-mismatch");
    assertThat(act("fail", page, "").status()).isEqualTo(409);

    page = claim();
    assertThat(page.json()).contains(entry("messages", List.of("lamp")), entry("attempt", 1));
    String end = (String) page.json().get("next");
    streams.store("orders/7", "shipper", end);
    assertThat(api.get(POOL).json())
        .contains(entry("streams", 0), entry("appends", 0), entry("failing", 0))
        .contains(entry("running", 0), entry("oldestWaitMs", 0), entry("behind", List.of()));
    assertThat(at("skip", end).body()).contains("409", "nothing to skip");
  }

  @Test
  void aDeferredJobIsNoBacklogAndReturnsWithItsNewsWhateverTheLimit() {
    streams.append("orders/7", "\"placed\"");
    Answer page = claim();
    String wait = ",\"until\":\"2999-01-01T01:00:00+01:00\",\"wakeOnAppend\":true";
    assertThat(act("defer", page, wait).status()).isEqualTo(204);
    assertThat(act("defer", page, wait).status()).as("a repetition").isEqualTo(204);

    assertThat(claim().status()).isEqualTo(204);
    assertThat(api.get(POOL).json())
        .contains(entry("streams", 0), entry("appends", 0), entry("deferred", 1));
    Answer deferred = api.get(POOL + "&state=deferred");
    assertThat(deferred.body()).contains("orders/7", "\"state\":\"deferred\"", "retryInMs");
    ApiDocument.of(api).assertDeclared("GET", "/v1/pools/{reader}", deferred);

    streams.append("orders/7", "\"paid\"");
    assertThat(api.post("/v1/claims/shipper?prefix=orders/&wait=0&limit=1", "").json())
        .contains(entry("messages", List.of("placed", "paid")), entry("attempt", 1));
  }

  @Test
  void theMasterParksAJobAfterItsLastAttemptAndThePoolListsParkedJobsInPages() {
    for (int i = 100; i < 201; i++) {
      streams.create("orders/" + i, "application/json");
      streams.append("orders/" + i, "1");
      Answer page = api.post("/v1/claims/shipper?prefix=orders/&wait=0&maxAttempts=1", "");
      api.post("/v1/leases/shipper/orders/" + i, body("fail", page, ",\"error\":\"no item\""));
    }

    assertThat(api.get(POOL).json())
        .contains(entry("streams", 0), entry("failing", 0), entry("parked", 101));
    Answer parked = api.get(POOL + "&state=parked");
    assertThat(parked.json()).containsEntry("next", "orders/199");
    ApiDocument.of(api).assertDeclared("GET", "/v1/pools/{reader}", parked);
    Map<String, Object> rest = api.get(POOL + "&state=parked&after=orders/199").json();
    assertThat(rest).doesNotContainKey("next");
    assertThat(rest.get("behind"))
        .asInstanceOf(LIST)
        .singleElement(MAP)
        .contains(entry("name", "orders/200"), entry("state", "parked"), entry("error", "no item"));
    assertThat(api.get(POOL + "&stream=orders/200").json().get("behind"))
        .asInstanceOf(LIST)
        .singleElement(MAP)
        .contains(entry("name", "orders/200"), entry("state", "parked"));
    assertThat(api.get(POOL + "&stream=orders/none").json()).containsEntry("behind", List.of());
  }

  @Test
  void aPoolRefusesAStreamOutsideItsPrefixAndParametersThatExcludeEachOther() {
    for (String query :
        List.of(
            "stream=mail/1",
            "stream=orders/7&state=parked",
            "order=due",
            "order=due&state=parked",
            "order=name&state=deferred",
            "order=due&state=deferred&after=orders/1")) {
      assertThat(api.get(POOL + "&" + query).problem()).as(query).isEqualTo("invalid-request");
    }
  }

  @Test
  void aSkipIsRefusedWhileAGoodAppendMayBeNextUnlessItIsForced() {
    String book = streams.append("orders/7", "\"book\"");
    streams.append("orders/7", "\"fatal\"");
    assertThat(at("skip", "-1").problem()).as("as after a takeover").isEqualTo("conflict");
    Answer page = claim();
    assertThat(at("skip", "-1").problem()).as("during the first lease").isEqualTo("conflict");
    act("fail", page, "");

    Answer refused = at("skip", "-1");
    assertThat(refused.problem()).isEqualTo("conflict");
    assertThat(refused.body()).contains("has not failed alone", "--force");
    first().containsEntry("from", "-1");
    assertThat(api.post(LEASE, "{\"action\":\"skip\",\"from\":\"-1\",\"force\":true}").json())
        .contains(entry("messages", List.of("book")), entry("next", book));
  }

  @Test
  void aSkipLeavesTheFirstAppendOfAParkedPageUntilOneHasFailedAlone() {
    String book = streams.append("orders/7", "\"book\"");
    String bad = streams.append("orders/7", "\"bad\"");
    streams.append("orders/7", "\"lamp\"");
    act("park", claim(), "");
    first().contains(entry("state", "parked"), entry("failedAlone", false));
    assertThat(at("skip", "-1").body()).contains("409", "retry a parked job", "--force");

    at("retry", "-1");
    assertThat(claim().json()).containsEntry("next", book);
    streams.store("orders/7", "shipper", book);
    act("park", claim(), "");
    assertThat(at("skip", book).json()).containsEntry("next", bad);
  }

  @Test
  void aSkipLeavesTheFirstAppendOfAWokenJobThatHasFailedWithItsNews() {
    streams.append("orders/7", "\"placed\"");
    act("defer", claim(), ",\"delayMs\":3600000,\"wakeOnAppend\":true");
    streams.append("orders/7", "\"bad\"");
    act("fail", claim(), "");

    first().containsEntry("failedAlone", false);
    assertThat(at("skip", "-1").body()).contains("409", "has not failed alone");
  }

  @Test
  void aPageHasOneAppendByDefault() {
    streams.append("orders/7", "\"book\"");
    streams.append("orders/7", "\"lamp\"");
    assertThat(api.post("/v1/claims/shipper?prefix=orders/&wait=0", "").json())
        .containsEntry("messages", List.of("book"));
  }

  @Test
  void theAttemptsOfAnAppendThatACapHasTakenDoNotCountForTheNextOne() {
    for (Caps caps : List.of(new Caps(1, 0, 0), new Caps(0, 1, 0))) {
      streams.delete("orders/7");
      streams.create("orders/7", new StreamSettings("text/plain", null, null, false, null, caps));
      List<Object> attempts = new ArrayList<>();
      for (String text : List.of("a", "b", "c", "", "")) {
        if (!text.isEmpty()) {
          streams.append("orders/7", text);
        }
        Answer page = api.post("/v1/claims/shipper?prefix=orders/&wait=0&maxAttempts=3", "");
        attempts.add(page.json().get("attempt"));
        act("fail", page, ",\"pauseMs\":0");
      }
      assertThat(attempts).as("%s", caps).containsExactly(1, 1, 1, 2, 3);
      first().containsEntry("state", "parked");
    }
  }

  @Test
  void aSecondSkipLeavesTheGoodLastAppend() {
    String bad = streams.append("orders/7", "\"bad\"");
    act("fail", claim(), "");
    streams.append("orders/7", "\"lamp\"");
    assertThat(at("skip", "-1").json()).containsEntry("next", bad);

    assertThat(at("skip", bad).problem()).as("while it waits").isEqualTo("conflict");
    assertThat(claim().json()).containsEntry("messages", List.of("lamp"));
    assertThat(at("skip", bad).problem()).as("while it runs").isEqualTo("conflict");
    first().containsEntry("from", bad);
  }

  @Test
  void aSkipAtTheBeginningIsRefusedOnceACapHasTakenTheFailedAppend() {
    streams.delete("orders/7");
    streams.create(
        "orders/7", new StreamSettings("text/plain", null, null, false, null, new Caps(1, 0, 0)));
    streams.append("orders/7", "bad");
    act("fail", claim(), "");
    streams.append("orders/7", "good");

    assertThat(at("skip", "-1").body()).contains("409", "has not failed alone");
  }

  @Test
  void aPositionThatACapHasPassedIsGoneAndASkipOrAResetGoesOnWithWhatRemains() {
    for (Caps caps : List.of(new Caps(2, 0, 0), new Caps(0, 2, 0))) {
      streams.delete("orders/7");
      streams.create("orders/7", new StreamSettings("text/plain", null, null, false, null, caps));
      List<String> ends =
          "abcd".chars().mapToObj(c -> streams.append("orders/7", "" + (char) c)).toList();
      streams.store("orders/7", "shipper", ends.getFirst());
      first().containsEntry("state", "gone");
      assertThat(at("skip", ends.getFirst()).json())
          .contains(entry("status", 410), entry("next", ends.get(1)));
      first().contains(entry("state", "waiting"), entry("lag", 2));

      streams.store("orders/7", "shipper", "-1");
      first().containsEntry("state", "waiting");
      assertThat(claim().json()).contains(entry("skipped", 2), entry("base64", "Y2Q="));
    }
  }

  @Test
  void anErrorIsCutBetweenCharactersAndEndsWithItsStream() {
    streams.append("orders/7", "1");
    act("fail", claim(), ",\"error\":\"\\u001b\\ud83d" + "€".repeat(100_000) + "\"");
    first().containsEntry("error", "\u001b?" + "€".repeat(340));
    streams.delete("orders/7");
    streams.create("orders/7", "application/json");
    streams.append("orders/7", "1");
    first().doesNotContainKey("error").containsEntry("state", "waiting");
  }

  @Test
  void aBadRequestNamesItsCause() {
    Map.ofEntries(
            entry("", "empty"),
            entry("[]", "JSON object"),
            entry("{}", "one of renew, release"),
            entry("{'action':'ack'}", "must be renew, release"),
            entry("{'action':['renew']}", "must be a string"),
            entry("{'action':'renew','lease':''}", "of the claimed page"),
            entry("{'action':'renew','lease':'a','pauseMs':1}", "renew takes no"),
            entry("{'action':'fail','lease':'a','pauseMs':-1}", "from 0 to "),
            entry("{'action':'defer','lease':'a'}", "needs either"),
            entry(
                "{'action':'defer','lease':'a','delayMs':1,'until':'2030-01-01T00:00:00Z'}",
                "needs either"),
            entry("{'action':'defer','lease':'a','until':'2030-01-01T00:00:00'}", "RFC 3339"),
            entry("{'action':'defer','lease':'a','until':1893456000000}", "must be a string"),
            entry("{'action':'defer','lease':'a','delayMs':1e99}", "from 0 to "),
            entry("{'action':'defer','lease':'a','delayMs':1,'error':'e'}", "defer takes no"),
            entry("{'action':'park','lease':'a','pauseMs':1}", "park takes no"),
            entry("{'action':'fail','lease':'a','error':{}}", "must be a string"),
            entry("{'action':'fail','lease':'a','pause':1}", "unknown member"),
            entry("{'action':'skip','from':'-1','force':'very'}", "true or false"),
            entry("{'action':'retry','from':'-1','force':true}", "retry takes no"),
            entry("{'action':'skip'}", "the reader's position"),
            entry("{'action':'retry','from':'now'}", "an offset is -1 or"))
        .forEach(
            (body, cause) ->
                assertThat(api.post(LEASE, body.replace('\'', '"')).body())
                    .as(body)
                    .contains("400", cause));
    String renew = "{\"action\":\"Renew\",\"lease\":\"a\",\"error\":null}";
    assertThat(api.post(LEASE, renew).body()).contains("409", "the lease is unknown");
    assertThat(api.post("/v1/leases/shipper/orders%2F7", renew).body())
        .contains("the lease is unknown");
    assertThat(api.post(LEASE + "?wait=1", renew).body()).contains("400", "unknown parameter");
    assertThat(api.post("/v1/leases/shipper", renew).body()).contains("/v1/leases/{reader}/{name}");
    assertThat(api.post(LEASE + "0", "{\"action\":\"skip\",\"from\":-1}").body())
        .contains("404", "there is no stream");
    assertThat(api.get("/v1/pools/shipper").body()).contains("400", "is required");
    assertThat(api.get(POOL + "&state=done").body()).contains("400", "deferred or parked");
    assertThat(api.post("/v1/claims/shipper?prefix=&maxAttempts=0", "").body())
        .contains("400", "maxAttempts");
    assertThat(api.get(POOL + "*").body()).contains("400", "must not have *");
    assertThat(api.get("/v1/pools/a/b?prefix=").body()).contains("400", "without a slash");
    assertThat(api.get("/v1/pools?prefix=a").body()).contains("400", "unknown parameter");
  }

  @Test
  void aForgottenPoolKeepsItsWorkAndReturnsWithItsNextClaim() {
    String book = streams.append("orders/7", "\"book\"");
    streams.append("orders/7", "\"lamp\"");
    streams.store("orders/7", "shipper", book);
    var unclaimed = List.of(Map.of("reader", "shipper", "prefix", "orders/", "streams", 1));
    assertThat(api.get("/v1/pools").json()).containsEntry("unclaimed", unclaimed);
    ApiDocument.of(api).assertDeclared("GET", "/v1/pools", api.get("/v1/pools"));
    assertForgets(); // as after a takeover

    Answer page = claim();
    assertThat(api.get("/v1/pools").body()).contains("\"running\":1", "\"unclaimed\":[]");
    assertThat(api.delete(POOL).body()).contains("409", "still has workers (1)");
    act("park", page, "");
    assertThat(api.delete(POOL).body()).contains("409", "deferred or parked jobs (1)");
    at("retry", book);
    act("fail", claim(), "");
    assertForgets();

    assertThat(claim().json()).contains(entry("messages", List.of("lamp")), entry("attempt", 1));
    assertThat(api.get("/prometheus").body()).containsPattern("replog_pool_backlog_streams\\S* 1");
    assertThat(api.delete("/v1/pools/shipper").body()).contains("400", "is required");
  }

  private void assertForgets() {
    assertThat(api.delete(POOL).status()).isEqualTo(204);
    assertThat(api.get(POOL).json()).containsEntry("appends", 1);
    assertThat(api.get("/v1/pools").json())
        .contains(entry("pools", List.of()), entry("unclaimed", List.of()));
    assertThat(api.get("/prometheus").body())
        .containsPattern("replog_pool_backlog_streams\\S*prefix=\"orders/\"\\S* 0")
        .containsPattern("replog_pool_failing_streams\\S* 0");
  }

  @Test
  void aStandbyForwardsAndASecondaryNamesTheMaster() {
    streams.append("orders/7", "1");
    try (Api other = Api.start()) {
      String fail = body("fail", claim(), ",\"error\":\"no item\"");
      follow(other, NodeRole.SECONDARY);
      assertThat(other.post(LEASE, fail).problem()).isEqualTo("not-master");
      assertThat(other.get(POOL).problem()).isEqualTo("not-master");
      follow(other, NodeRole.STANDBY);
      assertThat(other.post(LEASE, fail).status()).isEqualTo(204);
      assertThat(other.get(POOL).body()).contains("no item");
      assertThat(other.get("/v1/pools").body()).contains("\"failing\":1");
      assertThat(other.post(LEASE, "{\"action\":\"skip\",\"from\":\"-1\"}").json())
          .containsEntry("messages", List.of(1));
      assertThat(other.delete(POOL).status()).isEqualTo(204);
      assertThat(api.get("/v1/pools").json()).containsEntry("pools", List.of());
    }
  }

  private void follow(Api other, NodeRole role) {
    var active = new ClusterView.Active("master-1", "http://127.0.0.1:" + api.port());
    other.node.permit = new MasterApi.NotMaster(active.url());
    other.node.changeCluster(
        FakeNode.view(role, null, active, null, Membership.FOUNDING, List.of()));
  }

  private Answer claim() {
    return api.post("/v1/claims/shipper?prefix=orders/&wait=0&lease=3600000&limit=100", "");
  }

  private Answer act(String action, Answer page, String more) {
    return api.post(LEASE, body(action, page, more));
  }

  private static String body(String action, Answer page, String more) {
    return "{\"action\":\"%s\",\"lease\":\"%s\"%s}"
        .formatted(action, page.json().get("lease"), more);
  }

  private Answer at(String action, String from) {
    return api.post(LEASE, "{\"action\":\"%s\",\"from\":\"%s\"}".formatted(action, from));
  }

  private MapAssert<Object, Object> first() {
    return assertThat(api.get(POOL).json().get("behind")).asInstanceOf(LIST).first(MAP);
  }
}
