package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.replog.cli.access.SecurityFiles;
import io.replog.client.Credentials;
import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PackageDriver.Call;
import io.replog.it.harness.PackageDriver.Client;
import io.replog.it.harness.Ports;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TcpRelay;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.trust.TestJwt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * One list of cases for the packages in {@code client/python} (blocking and asyncio) and {@code
 * client/typescript}, on one secure cluster.
 */
@Tag("slow")
@Timeout(400)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClientPackagesIT {
  private static final String TOKEN = "token-of-the-backend";
  private static final String JSON = "application/json";
  private static final Map<String, ?> CREATE = Map.of("create", true);

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static final List<PackageDriver> drivers = new ArrayList<>();

  /** These clients take their URLs, their token and their authority from the environment. */
  private static final Map<PackageDriver, Client> clients = new HashMap<>();

  private static TestCluster cluster;
  private static NodeApi api;

  private interface Case {
    void run(PackageDriver driver) throws IOException;
  }

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    Path secret = Files.writeString(files.resolve("secret"), "s".repeat(40));
    cluster =
        TestCluster.with(processes)
            .masters(2)
            .token(TOKEN)
            .setting("REPLOG_CLUSTER_SECRET_FILE", "" + secret)
            .setting(
                "REPLOG_AUTH_JWT_SECRET_FILE",
                "" + Files.writeString(files.resolve("jwt"), TestJwt.SECRET))
            .setting(
                "REPLOG_AUTH_TOKENS_FILE",
                "" + Files.writeString(files.resolve("tokens"), "app operate " + TOKEN))
            .setting("REPLOG_TLS_REQUIRED", "false")
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .make()
            .start();
    api = cluster.awaitActive().api();
    String authority =
        "" + Files.writeString(files.resolve("ca.pem"), SecurityFiles.authorityPem(secret));
    Map<String, String> environment =
        Map.of(
            "REPLOG_URL",
            urls().replace("http:", "https:"),
            "REPLOG_TOKEN_FILE",
            "" + Files.writeString(files.resolve("token"), TOKEN + "\n"),
            "REPLOG_TLS_CA_FILE",
            authority,
            "NODE_EXTRA_CA_CERTS",
            authority,
            "no_proxy",
            "*");
    for (String mode : List.of("blocking", "asyncio")) {
      drivers.add(
          new PackageDriver(
              mode, files.resolve(mode), environment, python(), "package_driver.py", mode));
    }
    drivers.add(
        new PackageDriver(
            "typescript", files.resolve("typescript"), environment, "node", "package-driver.js"));
    drivers.forEach(driver -> clients.put(driver, driver.connect(Map.of())));
  }

  @AfterAll
  static void stop() {
    drivers.forEach(PackageDriver::close);
  }

  @Test
  void oneKeyFromAllLanguagesStoresOneAppend() throws Exception {
    String key =
        "ž👋"
            + IntStream.range(' ', 127)
                .filter(c -> !Character.isLetter(c))
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
    Credentials credentials = new Credentials(TOKEN, null);
    try (var java = new ReplogClient(cluster.awaitActive().url(), credentials)) {
      var options = NamedStream.AppendOptions.NONE.withKey(key).withCreate(true);
      String end = java.stream("one-key").appendWith(options, JSON, new byte[] {'1'});
      for (PackageDriver driver : drivers) {
        assertThat(client(driver).with(Map.of("key", key), "append", "one-key", 2).result().text())
            .isEqualTo(end);
      }
      assertThat(java.stream("one-key").appendWith(options, JSON, new byte[] {'3'})).isEqualTo(end);
      assertThat(java.stream("one-key").pageAt("-1").jsonValues()).containsExactly("1");
    }
  }

  @Test
  void messagesWaitForTheirCopiesAndAreReadInOrder() throws Exception {
    sideBySide(
        driver -> {
          Client client = client(driver);
          Map<String, ?> options = Map.of("w", "majority", "key", "key of " + driver);
          long first = client.with(options, "appendMessage", "a\n👋 ").result().number();
          assertThat(client.with(options, "appendMessage", "a\n👋 ").result().number())
              .isEqualTo(first);
          api.post("/messages", Json.object(Map.of("messages", numbers(300)))).expect(201);

          List<Json> read = client.call("readMessages", first).result().list();
          assertThat(read.getFirst().text("text")).isEqualTo("a\n👋 ");
          assertThat(read).map(one -> one.text("text")).containsSubsequence(numbers(300));
          assertThat(read)
              .map(one -> one.number("sequence"))
              .doesNotHaveDuplicates()
              .startsWith(first);
          Json refusal = client.with(Map.of("w", 9), "appendMessage", "x").error("ReplogError");
          assertThat(refusal.number("problem", "copies")).isEqualTo(3);
        });
  }

  @Test
  void namesStayAsTheyAre() throws Exception {
    sideBySide(
        driver -> {
          Client client = client(driver);
          String prefix = driver + "/names +%20&/";
          List<String> names =
              List.of("a b+c", "100%", "%2F", "?x=1#y", "заказ/注文 👋", "\"\\").stream()
                  .map(prefix::concat)
                  .toList();
          for (String name : names) {
            client.with(CREATE, "append", name, name).result();
            assertThat(values(client, name)).containsExactly(name);
          }
          assertThat(client.call("listStreams", prefix).result().list())
              .map(one -> one.text("name"))
              .containsExactlyInAnyOrderElementsOf(names);
          Client worker = plain(driver, Map.of());
          Call work = worker.call("work", "читатель 100%", prefix);
          work.awaitEvents(names.size());
          drain(worker, work);
          assertThat(work.values()).containsExactlyInAnyOrderElementsOf(names);

          for (String name : names) {
            client.call("closeStream", name).result();
          }
          Call follow = client.call("follow", names);
          follow.result();
          assertThat(follow.values()).containsExactlyInAnyOrderElementsOf(names);

          assertThat(client.call("delete", prefix + "x/../100%").end().join().text("error", "text"))
              .contains("segment");
          for (String name : names) {
            client.call("delete", name).result();
            client.call("delete", name).result();
            client.call("read", name).error("NotFoundError");
            client.call("append", name, "x").error("NotFoundError");
          }
        });
  }

  @Test
  void binaryDataBeyondOneResponseStaysWhole() throws Exception {
    sideBySide(
        driver -> {
          Client client = client(driver);
          String name = driver + "/binary";
          ByteArrayOutputStream all = new ByteArrayOutputStream();
          for (int part = 0; part < 3; part++) {
            byte[] bytes = new byte[3 << 20];
            new Random(part).nextBytes(bytes);
            all.writeBytes(bytes);
            client
                .with(
                    CREATE,
                    "append",
                    name,
                    Map.of("base64", Base64.getEncoder().encodeToString(bytes)))
                .result();
          }
          client.call("closeStream", name).result();
          Call follow = client.call("follow", name);
          follow.result();

          assertThat(
                  bytes(List.of(client.call("read", name).result()))
                      .equals(all.toString(ISO_8859_1)))
              .as("read")
              .isTrue();
          assertThat(bytes(follow.events()).equals(all.toString(ISO_8859_1))).as("follow").isTrue();
        });
  }

  @Test
  void appendsHonorConditionsKeysAndTypes() throws Exception {
    sideBySide(
        driver -> {
          Client client = client(driver);
          String name = driver + "/conditions";
          client.call("create", name).result();
          String end =
              client.with(Map.of("at", "-1"), "appendAll", name, List.of("a", "b")).result().text();
          Json conflict =
              client.with(Map.of("at", "-1"), "append", name, "x").error("OffsetMismatchError");
          assertThat(conflict.text("problem", "offset")).isEqualTo(end);
          for (int repetition = 0; repetition < 2; repetition++) {
            client.with(Map.of("key", "ключ 1"), "append", name, "c").result();
          }
          client.call("append", name, List.of("one value")).result();
          assertThat(client.call("read", name, end).result().list("values"))
              .map(Json::toString)
              .containsExactly("c", "[one value]");

          api.delete("/v1/stream/" + name).expect(204);
          api.send("PUT", "/v1/stream/" + name, JSON, new byte[0]).expect(201);
          client.call("append", name, "for a stream that does not know the producer").result();
          client.call("closeStream", name).result();
          assertThat(client.call("append", name, "x").error("StreamClosedError").text("text"))
              .contains(name, "closed");
          client.with(Map.of("key", "ключ 1"), "append", name, "c").error("StreamClosedError");
          assertThat(values(client, name)).hasSize(1);

          client
              .with(
                  Map.of("create", true, "contentType", "text/plain"),
                  "append",
                  name + "/text",
                  "Grüße")
              .result();
          assertThat(api.get("/v1/stream/" + name + "/text").body()).isEqualTo("Grüße");

          Map<String, ?> keyOfAll = Map.of("create", true, "key", "a/b (c)!");
          client.with(keyOfAll, "append", "shared", "once").result();
          assertThat(values(client, "shared")).containsExactly("once");
        });
  }

  @Test
  void aLostResponseDoublesNothing() throws Exception {
    sideBySide(
        driver -> {
          try (TcpRelay relay = new TcpRelay(cluster.active().port())) {
            Client client = driver.connect(Map.of("urls", "" + TestNode.url(relay.port())));
            String name = driver + "/lost";
            long before = api.lastSequence();
            lose(relay, () -> client.call("appendMessage", name));
            lose(relay, () -> client.call("create", name));
            String first = lose(relay, () -> client.call("append", name, "a")).text();
            String second =
                lose(relay, () -> client.with(Map.of("at", first), "append", name, "hold")).text();
            assertThat(lose(relay, () -> client.call("read", name)).strings("values"))
                .containsExactly("a", "hold");

            Call work = client.call("work", "lost", name);
            work.awaitEvents(2);
            relay.breakAfter(0);
            client.call("proceed", work.id()).result();
            drain(client, work);
            assertThat(relay.hasBroken()).isTrue();
            assertThat(work.values()).containsExactly("a", "hold");
            assertThat(api.get("/v1/readers/lost/" + name).body().strip()).isEqualTo(second);

            assertThat(lose(relay, () -> client.call("closeStream", name)).text())
                .isEqualTo(second);
            lose(relay, () -> client.call("delete", name));
            assertThat(
                    api.get("/messages?sparse=true&from=" + (before + 1))
                        .json()
                        .strings("messages"))
                .containsOnlyOnce(name);

            lose(relay, () -> client.with(CREATE, "append", name + "/new", "a"));
            assertThat(values(client, name + "/new")).containsExactly("a");

            Client impatient =
                driver.connect(Map.of("urls", "" + TestNode.url(relay.port()), "patienceMs", 0));
            relay.breakAfter(0);
            impatient.call("appendMessage", "in doubt").error("OutcomeUnknownError");
          }
        });
  }

  @Test
  void outcomesAndReadsAreTrueBehindAFaultyRelay() throws Exception {
    TestNode master = cluster.active();
    sideBySide(
        driver ->
            RelayTrial.run(master, driver + "/relayed", url -> new PackageCaller(driver, url)));
  }

  @Test
  void followRenewsATokenThatHasExpiredOrLacksAStream() throws Exception {
    sideBySide(
        driver -> {
          Client backend = client(driver);
          String inbox = driver + "/inbox";
          String chat = driver + "/чат";
          backend.call("create", inbox).result();
          backend.with(CREATE, "append", chat, "Hello").result();
          backend.call("closeStream", chat).result();
          Client user =
              plain(
                  driver,
                  Map.of(
                      "tokens",
                      List.of(
                          token(-5000, inbox),
                          token(300_000, inbox),
                          token(300_000, inbox, chat))));
          Call follow = user.call("follow", inbox);
          user.awaitTokens(2);
          backend.call("append", inbox, Map.of("add", chat)).result();
          backend.call("closeStream", inbox).result();
          follow.result();
          assertThat(follow.events())
              .filteredOn(page -> page.text("stream").equals(chat))
              .flatMap(page -> page.strings("values"))
              .containsExactly("Hello");
          assertThat(
                  user.call("follow", driver + "/other")
                      .error("ReplogError")
                      .number("problem", "status"))
              .isEqualTo(403);

          backend.with(CREATE, "append", inbox + "2", "before").result();
          Client brief =
              plain(
                  driver,
                  Map.of("tokens", List.of(token(1000, inbox + "2"), token(300_000, inbox + "2"))));
          Call overAnExpiry = brief.call("follow", inbox + "2");
          brief.awaitTokens(2);
          backend.call("append", inbox + "2", "after").result();
          backend.call("closeStream", inbox + "2").result();
          overAnExpiry.result();
          assertThat(overAnExpiry.values()).containsExactly("before", "after");

          Client expired = plain(driver, Map.of("tokens", List.of(token(-5000, inbox))));
          assertThat(expired.call("follow", inbox).error("ReplogError").number("problem", "status"))
              .isEqualTo(401);
        });
  }

  @Test
  void threeHundredStreamsFitIntoOneFollow() {
    List<String> names = numbers(300).stream().map("many/"::concat).toList();
    names.parallelStream()
        .forEach(name -> api.put("/v1/stream/" + name, '"' + name + '"').expect(201));
    List<Call> follows =
        drivers.stream().map(driver -> client(driver).call("follow", names)).toList();
    follows.forEach(follow -> follow.awaitEvents(300));
    for (PackageDriver driver : drivers) {
      assertThat(client(driver).call("listStreams", "many/").result().list()).hasSize(300);
    }
    // the last stream first: its news must not wait for the polls of the others
    api.post("/v1/stream/many/299", "\"news\"").expect(204);
    follows.forEach(follow -> follow.awaitEvents(301));
    names.parallelStream()
        .forEach(name -> api.post("/v1/stream/" + name, "", "Stream-Closed", "true").expect(204));

    for (Call follow : follows) {
      follow.result();
      assertThat(follow.values()).hasSize(301).containsAll(names).endsWith("news");
    }
  }

  @Test
  void followReportsWhatIsGoneAndGoesOnWithTheOtherStreams() throws Exception {
    sideBySide(
        driver -> {
          Client client = client(driver);
          String name = driver + "/cut";
          Wait.untilAsserted(
              "compaction is on",
              PackageDriver.PATIENCE,
              () ->
                  client
                      .with(Map.of("maxAppends", 100, "maxAgeMs", 3_600_000), "create", name)
                      .result());
          String first = client.call("append", name, "a").result().text();
          String second = client.call("append", name, "b").result().text();
          client.call("append", name, "c").result();
          client.call("cut", name, second).result();
          client.with(CREATE, "append", name + "/other", "x").result();

          assertThat(client.call("read", name).result().number("skipped")).isEqualTo(2);
          client.call("read", name, first).error("GoneError");
          Map<String, String> offsets = Map.of(name, first, name + "/other", "-1");
          Call strict = client.call("follow", offsets);
          Json gone = strict.error("GoneError");
          assertThat(gone.text("stream")).isEqualTo(name);
          assertThat(gone.text("problem", "resumeOffset")).isEqualTo(second);
          Call again = client.call("follow", strict.id());
          Call lenient = client.with(Map.of("goesOn", true), "follow", offsets);
          client.call("closeStream", name + "/other").result();
          again.result();
          lenient.result();
          assertThat(List.of(strict, again)).flatMap(Call::values).containsExactly("x");
          assertThat(lenient.values()).containsExactly("x");
          assertThat(lenient.events())
              .filteredOn(event -> event.has("name"))
              .map(error -> error.text("name"))
              .containsExactly("GoneError");

          api.send("PUT", "/v1/readers/late/" + name, "text/plain", second.getBytes(UTF_8))
              .expect(204);
          client.call("cut", name, client.call("append", name, "d").result().text()).result();
          client.call("append", name, "e").result();
          Client worker = plain(driver, Map.of());
          Call work = worker.call("work", "late", name);
          driver.awaitWarning(name, "attempt 1 has failed");
          drain(worker, work);
          assertThat(work.values()).doesNotContain("e");
        });
  }

  @Test
  void aJobThatFailsOrHangsHoldsBackOnlyItsStream() throws Exception {
    sideBySide(
        driver -> {
          String prefix = driver + "/failing/";
          Client client = plain(driver, Map.of());
          for (String value : List.of("first", "bad", "later")) {
            client.with(CREATE, "append", prefix + "bad", value).result();
          }
          client.with(CREATE, "append", prefix + "good", "good").result();
          Call work = client.call("work", "pool", prefix);
          Wait.untilAsserted(
              "a second attempt",
              PackageDriver.PATIENCE,
              () -> assertThat(work.events()).anyMatch(job -> job.number("attempt") == 2));
          Wait.until(
              "the good job is done", PackageDriver.PATIENCE, () -> work.values().contains("good"));
          drain(client, work);
          assertThat(work.values()).containsOnlyOnce("first", "good").doesNotContain("later");
          assertThat(behind(prefix).text("error")).endsWith("no item 👎");

          Client limited = plain(driver, Map.of());
          limited.with(CREATE, "append", driver + "/hangs", "hold").result();
          Call hanging =
              limited.with(Map.of("timeLimitMs", 100), "work", "pool", driver + "/hangs");
          driver.awaitWarning(driver + "/hangs", "has failed");
          drain(limited, hanging);
          assertThat(behind(driver + "/hangs").text("error")).contains("time limit");
        });
  }

  @Test
  void aLostLeaseOrADrainStopsTheHandler() throws Exception {
    sideBySide(
        driver -> {
          String name = driver + "/stopped";
          Client client = plain(driver, Map.of());
          client.with(CREATE, "append", name, "hold").result();
          String second = client.call("append", name, "next").result().text();
          Call work = client.with(Map.of("leaseMs", 1000), "work", "pool", name);
          work.awaitEvents(1);
          api.post(
                  "/v1/leases/pool/" + name, "{\"action\":\"skip\",\"from\":\"-1\",\"force\":true}")
              .expect(200);
          driver.awaitWarning(name, "the lease is lost");
          Wait.until(
              "the next job runs", PackageDriver.PATIENCE, () -> work.values().contains("next"));
          drain(client, work);

          Client stopping = plain(driver, Map.of());
          stopping.call("append", name, "hold").result();
          Call held = stopping.with(Map.of("leaseMs", 3_600_000), "work", "pool", name);
          held.awaitEvents(1);
          stopping.with(Map.of("graceMs", 0), "drain").result();
          held.result();
          Json released = api.post("/v1/claims/pool?wait=0&prefix=" + name, "").expect(200).json();
          assertThat(released.text("from")).isEqualTo(second);
          assertThat(released.number("attempt")).isEqualTo(1);
        });
  }

  @Test
  void onlyAWorkerWaitsForItsFirstNode() throws Exception {
    sideBySide(
        driver -> {
          String nowhere = "" + TestNode.url(Ports.free());
          Client client = driver.connect(Map.of("urls", nowhere, "patienceMs", 3_600_000));
          assertThat(client.call("append", "a", "x").error("UnavailableError").text("text"))
              .contains(nowhere);
          Call work = client.call("work", "pool", "a");
          driver.awaitWarning("waiting for the cluster", nowhere);
          drain(client, work);

          String secondaryFirst = cluster.secondary(0).url() + "," + nowhere + "," + urls();
          driver.connect(Map.of("urls", secondaryFirst)).call("create", driver + "/found").result();
        });
  }

  @Test
  void aWorkerOutlastsAProxyThatFailsAtFirstAndEndsAtA403() throws Exception {
    sideBySide(
        driver -> {
          String page =
              "{'name':'jobs','from':'-1','status':200,'next':'1','closed':false,'attempt':1,'lease':'a','messages':['%s']}"
                  .replace('\'', '"');
          List<String> requests = new CopyOnWriteArrayList<>();
          HttpServer master =
              HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
          master.createContext(
              "/",
              exchange -> {
                try (exchange) {
                  requests.add(exchange.getRequestURI().getPath());
                  int count = requests.size();
                  byte[] body = page.formatted(count == 3 ? "bad" : "good").getBytes(UTF_8);
                  exchange.getResponseHeaders().add("Retry-After", "0");
                  switch (count) {
                    case 1 -> exchange.sendResponseHeaders(502, -1);
                    case 2 -> exchange.sendResponseHeaders(429, -1);
                    case 3, 5 -> {
                      exchange.sendResponseHeaders(200, body.length);
                      exchange.getResponseBody().write(body);
                    }
                    case 4, 6 -> exchange.sendResponseHeaders(204, -1);
                    default -> exchange.sendResponseHeaders(403, -1);
                  }
                }
              });
          master.start();
          try {
            Call work =
                driver
                    .connect(Map.of("urls", "" + TestNode.url(master.getAddress().getPort())))
                    .call("work", "r", "jobs");
            assertThat(work.error("ReplogError").text("text")).contains("403");
            assertThat(work.values()).containsExactly("bad", "good");
            assertThat(requests)
                .filteredOn(path -> !path.equals("/v1/claims/r"))
                .containsExactly("/v1/leases/r/jobs", "/v1/readers/r/jobs");
          } finally {
            master.stop(0);
          }
        });
  }

  /** This master confirms no write, and serves a poll only for the last of 101 streams. */
  @Test
  void anUnknownOutcomeOrAStuckPollHarmsNothingElse() throws Exception {
    sideBySide(
        driver -> {
          List<String> methods = new CopyOnWriteArrayList<>();
          List<String> producers = new CopyOnWriteArrayList<>();
          HttpServer master =
              HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
          master.createContext(
              "/",
              exchange -> {
                try (exchange) {
                  String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
                  String method = exchange.getRequestMethod();
                  var headers = exchange.getRequestHeaders();
                  methods.add(method);
                  if (headers.containsKey("Producer-Id")) {
                    producers.add(
                        headers.getFirst("Producer-Id") + " " + headers.getFirst("Producer-Epoch"));
                  }
                  if (exchange.getRequestURI().getPath().equals("/v1/poll")) {
                    exchange.sendResponseHeaders(body.contains("\"100\"") ? 403 : 503, -1);
                  } else {
                    exchange.sendResponseHeaders(method.equals("GET") ? 200 : 504, -1);
                  }
                }
              });
          master.start();
          try {
            String url = "" + TestNode.url(master.getAddress().getPort());
            Client client = driver.connect(Map.of("urls", url));
            client.call("delete", "a").error("OutcomeUnknownError");
            assertThat(methods).containsExactly("DELETE", "GET");

            Client impatient = driver.connect(Map.of("urls", url, "patienceMs", 0));
            impatient.call("append", "a", "first").error("OutcomeUnknownError");
            impatient.call("append", "a", "second").error("OutcomeUnknownError");
            assertThat(producers).hasSize(2);
            String id = producers.getFirst().split(" ", -1)[0];
            assertThat(producers.getFirst()).isEqualTo(id + " 0");
            assertThat(producers.getLast()).matches(id + " [1-9]\\d*");

            Json refusal = client.call("follow", numbers(101)).error("ReplogError");
            assertThat(refusal.number("problem", "status")).isEqualTo(403);
          } finally {
            master.stop(0);
          }
        });
  }

  @Test
  void theReadmesRunOutsideTheCheckout(@TempDir Path outside) throws IOException {
    Files.createSymbolicLink(
        outside.resolve("node_modules"), PrintedPrograms.LIBRARIES.resolve("node_modules"));
    String fromGit = "PYTHONPATH='" + PrintedPrograms.LIBRARIES.resolve("from-git") + "' ";
    String hello = "{'text': 'Hello'}";

    assertThat(runExample(outside, "typescript", "js", 0, "node"))
        .isEqualTo("[ { text: 'Hello' } ]");
    assertThat(runExample(outside, "python", "python", 0, python())).isEqualTo("[" + hello + "]");
    assertThat(runExample(outside, "python", "python", 1, python())).isEqualTo("[" + hello + "]");
    assertThat(runExample(outside, "python", "python", 0, fromGit + python()))
        .isEqualTo("[" + hello + ", " + hello + "]");
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void aKilledMasterLosesAndDoublesNothing() {
    record Run(Client client, String name, Call follow, Call work, Call held, List<Call> calls) {}
    List<Run> runs = new ArrayList<>();
    for (PackageDriver driver : drivers) {
      Client client = client(driver);
      String name = driver + "/takeover";
      client.call("create", name).result();
      client.with(CREATE, "append", driver + "/held", "hold").result();
      Call held = client.call("work", "pool", driver + "/held");
      runs.add(
          new Run(
              client,
              name,
              client.call("follow", name),
              client.call("work", "pool", name),
              held,
              new ArrayList<>()));
      held.awaitEvents(1);
    }
    TestNode master = cluster.active();
    int count = 60;
    for (int number = 0; number < count; number++) {
      for (Run run : runs) {
        // the calls of the blocking client have no order until they return
        if (number > 0 && run.name.startsWith("blocking")) {
          run.calls.getLast().result();
        }
        run.calls.add(run.client.call("append", run.name, "" + number));
      }
      if (number == count / 2) {
        runs.forEach(run -> run.work.awaitEvents(1));
        runs.forEach(
            run -> run.calls.add(0, run.client.call("read", run.name.replace("takeover", "held"))));
        master.process().kill();
        runs.forEach(run -> run.calls.add(0, run.client.call("appendMessage", run.name)));
        runs.forEach(run -> run.calls.add(0, run.client.call("read", run.name)));
        runs.forEach(run -> run.client.call("proceed", run.held.id()).result());
      }
    }

    api = cluster.awaitActive().api();
    for (Run run : runs) {
      run.calls.forEach(Call::result);
      run.client.call("closeStream", run.name).result();
      run.follow.result();
      run.work.awaitEvents(count);
      drain(run.client, run.work);
      run.held.result();
      assertThat(numbers(count)).containsSequence(run.calls.getFirst().result().strings("values"));
      assertThat(values(run.client, run.name)).isEqualTo(numbers(count));
      assertThat(run.follow.values()).isEqualTo(numbers(count));
      assertThat(run.work.values()).isEqualTo(numbers(count));
      assertThat(run.held.values()).containsExactly("hold");
      assertThat(api.get("/v1/readers/pool/" + run.name.replace("takeover", "held")).body())
          .doesNotStartWith("-1");
    }
  }

  /** Runs a case for all packages at once. */
  private static void sideBySide(Case each) throws InterruptedException {
    List<Callable<PackageDriver>> runs = new ArrayList<>();
    for (PackageDriver driver : drivers) {
      runs.add(
          () -> {
            each.run(driver);
            return driver;
          });
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<PackageDriver>> ends = threads.invokeAll(runs);
      for (int i = 0; i < ends.size(); i++) {
        if (ends.get(i).state() != Future.State.SUCCESS) {
          throw new AssertionError(drivers.get(i) + " has failed", ends.get(i).exceptionNow());
        }
      }
    }
  }

  private static String runExample(
      Path directory, String client, String language, int index, String command)
      throws IOException {
    String source =
        Pattern.compile("(?ms)^```" + language + "\n(.*?)^```")
            .matcher(Files.readString(Path.of("client", client, "README.md")))
            .results()
            .toList()
            .get(index)
            .group(1);
    String file = language.equals("js") ? "hello.mjs" : "hello.py";
    Files.writeString(directory.resolve(file), source.replace("http://localhost:8080", urls()));
    Processes.Finished run =
        processes.shell(
            Map.of("REPLOG_TOKEN", TOKEN, "no_proxy", "*"),
            "cd '%s' && %s %s".formatted(directory, command, file));
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run.out().strip();
  }

  private static Json lose(TcpRelay relay, Supplier<Call> call) {
    relay.breakAfter(0);
    Json result = call.get().result();
    assertThat(relay.hasBroken()).isTrue();
    return result;
  }

  private static void drain(Client client, Call work) {
    client.with(Map.of("graceMs", PackageDriver.PATIENCE.toMillis()), "drain").result();
    work.result();
  }

  private static Client client(PackageDriver driver) {
    return requireNonNull(clients.get(driver));
  }

  /** Returns a new client without TLS. */
  private static Client plain(PackageDriver driver, Map<String, ?> options) {
    Map<String, Object> all = new HashMap<>(options);
    all.put("urls", urls());
    return driver.connect(all);
  }

  private static Map<String, ?> token(int ttlMs, String... read) {
    return Map.of("secret", TestJwt.SECRET + "\n", "read", List.of(read), "ttlMs", ttlMs);
  }

  private static Json behind(String prefix) {
    return api.get("/v1/pools/pool?prefix=" + prefix).json().list("behind").getFirst();
  }

  private static List<String> values(Client client, String name) {
    return client.call("read", name).result().strings("values");
  }

  /** Returns the data of pages with one character for each byte. */
  private static String bytes(List<Json> pages) {
    return pages.stream()
        .map(page -> new String(Base64.getDecoder().decode(page.text("data")), ISO_8859_1))
        .collect(Collectors.joining());
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private static String urls() {
    return cluster.masters().stream()
        .map(master -> "" + master.url())
        .collect(Collectors.joining(","));
  }

  private static String python() {
    return "" + PrintedPrograms.LIBRARIES.resolve("venv/bin/python");
  }
}
