package io.replog.it.manual;

import static io.replog.it.manual.Shops.printed;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.PrintedPrograms.Program;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.Wait;
import io.replog.it.manual.Shops.Shop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs each scenario in all {@link Shops} at once. The tests with workers come first, because the
 * others leave their jobs undone.
 */
@Tag("slow")
@Timeout(400)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ShopGuideIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  /** Each webhook that a tenant has accepted, as its key and its type. */
  private static final Set<String> delivered = ConcurrentHashMap.newKeySet();

  /**
   * The senders under such a prefix get no response. Its future completes at their first request.
   */
  private static final Map<String, CompletableFuture<Void>> hanging = new ConcurrentHashMap<>();

  private static volatile boolean isDown = true;
  private static HttpServer tenants;
  private static TestCluster cluster;
  private static NodeApi api;
  private static Shops shops;

  @AutoClose private final PrintedPrograms programs = new PrintedPrograms(processes, Path.of(""));

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    cluster = TestCluster.with(processes).masters(2).secondaries(1).make().start();
    api = cluster.otherMaster(cluster.awaitActive()).api();
    tenants = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 256);
    tenants.setExecutor(threads);
    tenants.createContext("/", ShopGuideIT::receive);
    tenants.start();
    shops =
        new Shops(
            processes, cluster.masters(), "http://127.0.0.1:" + tenants.getAddress().getPort());
  }

  @AfterAll
  static void stop() {
    try (var _ = shops) {
      threads.shutdownNow();
      if (tenants != null) {
        tenants.stop(0);
      }
    }
  }

  @Test
  @Order(1)
  void theShopKeepsItsPromisesWhileWorkersAndTheMasterAreKilled() throws Exception {
    Map<Shop, Customers> customers = new ConcurrentHashMap<>();
    try {
      inEachShop(
          shop -> {
            customers.put(shop, new Customers(shop));
            killWorkers(shop, customers.get(shop));
          });
      inEachShop(shop -> customers.get(shop).awaitMoreOrders());
      cluster.awaitActive().process().kill();
      cluster.awaitActive();
      inEachShop(shop -> customers.get(shop).awaitMoreOrders());
    } finally {
      customers.values().forEach(Customers::leave);
    }

    Map<Shop, Map<String, String>> outcomes = new ConcurrentHashMap<>();
    inEachShop(shop -> outcomes.put(shop, check(shop, customers.get(shop).lastAnswers())));
    isDown = false;
    inEachShop(
        shop -> {
          int parked = linesOf(shop, "down/", outcomes.get(shop)).size();
          assertThat(pool(shop, "sender", "hooks/").number("parked"))
              .isPositive()
              .isEqualTo(parked);
          assertThat(shop.call("replay")).isEqualTo("" + parked);
          awaitIdlePools(shop);
          assertDelivered(shop, "", outcomes.get(shop));
        });
  }

  @Test
  @Order(2)
  void anOrderWithAnotherEventIsStillPaidOrCancelled() throws Exception {
    inEachShop(
        shop -> {
          shop.call("deliver", "moved/lamp", 2, "delivery-1");
          for (String order : List.of("moved/1", "moved/2")) {
            assertThat(shop.call("place", order, "moved/lamp", 1)).isEqualTo("placed");
            api.post(path(shop, "orders/" + order), "{\"type\":\"address-changed\"}").expect(204);
          }
          assertThat(shop.call("pay", "moved/1")).isEqualTo("paid");
          shop.workers().start(programs);
          Wait.until("the timer cancels", PATIENCE, () -> types(shop, "moved/2").size() > 2);
          awaitIdlePools(shop);

          assertThat(shop.call("pay", "moved/2")).isEqualTo("cancelled");
          assertThat(types(shop, "moved/1")).containsExactly("placed", "address-changed", "paid");
          assertThat(types(shop, "moved/2"))
              .containsExactly("placed", "address-changed", "cancelled");
          assertThat(changes(shop, "moved/lamp")).containsExactly(2L, -1L, -1L, 1L);
          assertDelivered(shop, "moved/", Map.of("moved/1", "paid", "moved/2", "cancelled"));
        });
  }

  @Test
  void sixteenThreadsOrderAtAnItemsFirstSnapshot() throws Exception {
    inEachShop(
        shop -> {
          fillUpToASnapshot(shop, "rush/lamp", 1);
          List<Callable<String>> orders =
              IntStream.range(0, 16)
                  .<Callable<String>>mapToObj(
                      n -> () -> shop.call("place", "rush/" + n, "rush/lamp", 1))
                  .toList();
          for (Future<String> answer : threads.invokeAll(orders)) {
            assertThat(answer.get()).isEqualTo("placed");
          }
          assertThat(read(shop, "snapshots/stock/rush/lamp")).hasSize(1);
          assertThat(shop.call("place", "rush/too-many", "rush/lamp", 85)).isEqualTo("sold out");
          assertThat(shop.call("place", "rush/the-rest", "rush/lamp", 84)).isEqualTo("placed");
        });
  }

  /**
   * For three minutes, the master recognizes a repetition even if the stream has forgotten its key.
   * So this test also asks the stream which number it expects from the key.
   */
  @Test
  void aDeliveryIsBookedOnceAlthough1100OrdersPrecedeItsRepetition() throws Exception {
    inEachShop(
        shop -> {
          shop.call("deliver", "busy/lamp", 1100, "delivery-1");
          for (int order = 0; order < 1100; order++) {
            assertThat(shop.call("place", "busy/" + order, "busy/lamp", 1)).isEqualTo("placed");
          }
          assertThat(expectedNumber(shop, "busy/lamp", "delivery-1")).isEqualTo("1");
          assertThat(expectedNumber(shop, "busy/lamp", "unknown")).isEqualTo("0");

          shop.call("deliver", "busy/lamp", 1100, "delivery-1");
          assertThat(shop.call("place", "busy/late", "busy/lamp", 1)).isEqualTo("sold out");
        });
  }

  @Test
  void theGuidesLastProgramIsSafeToRepeat() throws Exception {
    Path modules = Files.createDirectories(processes.newDirectory("printed"));
    Files.writeString(modules.resolve("shop.py"), printed("Orders and stock", 0));
    String line =
        "PYTHONPATH='%s' REPLOG_URL=%s exec venv/bin/python -B main.py"
            .formatted(modules, shops.urls());
    for (int run = 0; run < 2; run++) {
      assertThat(programs.start("main.py", printed("Run it", 0), line).finish())
          .containsExactly("placed sold out placed", "paid");
    }
    assertThat(changes(shops.all().getFirst(), "acme/lamp")).containsExactly(3L, -2L, -1L);
  }

  @Test
  void thePortToTypeScriptFitsThePackagesTypes() {
    String line =
        "cd '%s' && node node_modules/typescript-7/bin/tsc".formatted(PrintedPrograms.LIBRARIES)
            + " --strict --noEmit --skipLibCheck --module nodenext shop.ts";
    Processes.Finished tsc = processes.shell(Map.of(), line);
    assertThat(tsc.exitCode()).as("%s", tsc).isZero();
  }

  /**
   * Four customers of two tenants. One item arrives for each order of two, so the stock stays
   * scarce. They repeat each order, and pay a third at once, a third when it is due, and a third
   * never.
   */
  private static final class Customers {
    private final Shop shop;
    private final Map<String, String> answers = new ConcurrentHashMap<>();
    private final Queue<Future<?>> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger numbers = new AtomicInteger();
    private volatile boolean isLeaving;

    Customers(Shop shop) {
      this.shop = shop;
    }

    void enter() {
      for (String tenant : List.of("up", "down")) {
        fillUpToASnapshot(shop, tenant + "/tea", 0);
        tasks.add(threads.submit(() -> buy(tenant)));
        tasks.add(threads.submit(() -> buy(tenant)));
      }
    }

    private boolean buy(String tenant) throws Exception {
      while (!isLeaving) {
        Thread.sleep(300);
        int number = numbers.getAndIncrement();
        String order = tenant + "/" + number;
        shop.call("deliver", tenant + "/tea", 1, "delivery-" + number);
        String answer = shop.call("place", order, tenant + "/tea", 2);
        answers.put(order, answer);
        if (answer.equals("placed")) {
          assertThat(shop.call("place", order, tenant + "/tea", 2)).isEqualTo("placed");
          if (number % 3 > 0) {
            tasks.add(threads.submit(() -> payAfter(number % 3 == 1 ? 2950 : 0, order)));
          }
        }
      }
      return true;
    }

    private boolean payAfter(long millis, String order) throws Exception {
      Thread.sleep(millis);
      answers.put(order, shop.call("pay", order));
      return true;
    }

    void awaitMoreOrders() {
      int before = answers.size();
      Wait.until(
          "the customers order",
          PATIENCE,
          () -> {
            for (Future<?> task : tasks) {
              if (task.isDone()) {
                task.get();
              }
            }
            return answers.size() > before + 20;
          });
    }

    void leave() {
      isLeaving = true;
    }

    /** Waits until the customers have left, and returns the last answer for each order. */
    Map<String, String> lastAnswers() throws Exception {
      while (!tasks.isEmpty()) {
        tasks.remove().get();
      }
      return answers;
    }
  }

  private interface Scenario {
    void run(Shop shop) throws Exception;
  }

  private static void inEachShop(Scenario scenario) throws InterruptedException {
    Map<String, Future<?>> runs = new HashMap<>();
    for (Shop shop : shops.all()) {
      runs.put(
          shop.language(),
          threads.submit(
              () -> {
                scenario.run(shop);
                return true;
              }));
    }
    for (var run : runs.entrySet()) {
      try {
        run.getValue().get();
      } catch (ExecutionException e) {
        throw new AssertionError("the shop in " + run.getKey() + " has failed", e);
      }
    }
  }

  /** Kills a sender in the middle of a job, and a timer with deferred jobs. Two of each follow. */
  private void killWorkers(Shop shop, Customers customers) throws Exception {
    List<Program> doomed = shop.workers().start(programs);
    customers.enter();
    Wait.until(
        "a timer waits", PATIENCE, () -> pool(shop, "timer", "orders/").number("deferred") > 0);
    // only now, because each request without a response uses up an attempt
    var request = new CompletableFuture<Void>();
    hanging.put(shop.root() + "hooks/", request);
    Wait.until("a webhook is under way", PATIENCE, request::isDone);
    for (Program worker : doomed) {
      worker.process().destroyForcibly().waitFor();
    }
    hanging.remove(shop.root() + "hooks/");
    shop.workers().start(programs);
    shop.workers().start(programs);
  }

  /** Returns the outcome of each placed order. */
  private static Map<String, String> check(Shop shop, Map<String, String> answers) {
    awaitIdlePools(shop);
    Map<String, String> outcomes = new HashMap<>();
    answers.forEach(
        (order, answer) -> {
          if (answer.equals("sold out")) {
            api.get(path(shop, "orders/" + order)).expect(404);
            return;
          }
          outcomes.put(order, answer.equals("paid") ? "paid" : "cancelled");
          assertThat(types(shop, order)).as(order).containsExactly("placed", outcomes.get(order));
        });
    assertThat(outcomes).containsValues("paid", "cancelled");
    assertThat(answers).containsValue("sold out");
    checkStock(shop, "up", answers);
    checkStock(shop, "down", answers);
    assertDelivered(shop, "up/", outcomes);
    assertDelivered(shop, "down/", Map.of());
    return outcomes;
  }

  private static void checkStock(Shop shop, String tenant, Map<String, String> answers) {
    long left = 0;
    for (long change : changes(shop, tenant + "/tea")) {
      left += change;
      assertThat(left).as("the stock of " + tenant).isNotNegative();
    }
    List<String> orders = linesOf(shop, tenant, answers);
    long paid = orders.stream().filter(order -> order.endsWith(" paid")).count();
    assertThat(left).isEqualTo(orders.size() - 2 * paid);
    api.get(path(shop, "snapshots/stock/" + tenant + "/tea")).expect(200);
  }

  private static void assertDelivered(Shop shop, String prefix, Map<String, String> outcomes) {
    assertThat(delivered.stream().filter(line -> line.startsWith(shop.root() + "hooks/" + prefix)))
        .containsExactlyInAnyOrderElementsOf(linesOf(shop, prefix, outcomes));
  }

  /** Returns the orders under a prefix, in the form of {@link #delivered}. */
  private static List<String> linesOf(Shop shop, String prefix, Map<String, String> outcomes) {
    return outcomes.entrySet().stream()
        .filter(order -> order.getKey().startsWith(prefix))
        .map(order -> shop.root() + "hooks/" + order.getKey() + " " + order.getValue())
        .toList();
  }

  private static void receive(HttpExchange exchange) throws IOException {
    String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
    CompletableFuture<Void> request = hanging.get(key.replaceFirst("hooks/.*", "hooks/"));
    if (request != null) {
      request.complete(null);
      return;
    }
    try (exchange) {
      boolean fails = isDown && exchange.getRequestURI().getPath().equals("/down");
      Json event = Json.parse(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      if (!fails) {
        delivered.add(key + " " + event.text("type"));
      }
      exchange.sendResponseHeaders(fails ? 503 : 204, -1);
    }
  }

  /** Creates an item with 100 equal changes, so that its first reader takes a snapshot. */
  private static void fillUpToASnapshot(Shop shop, String item, int change) {
    api.put(path(shop, "stock/" + item), Collections.nCopies(100, change).toString()).expect(201);
  }

  /** Sends an append with a gap in its numbers, which the stream refuses. */
  private static String expectedNumber(Shop shop, String item, String key) {
    String[] producer = {"Producer-Id", key, "Producer-Epoch", "0", "Producer-Seq", "2"};
    return api.post(path(shop, "stock/" + item), "0", producer)
        .expect(409)
        .header("Producer-Expected-Seq")
        .orElseThrow();
  }

  private static void awaitIdlePools(Shop shop) {
    Wait.until("the timers have ended", PATIENCE, () -> isIdle(pool(shop, "timer", "orders/")));
    Wait.until("the senders have ended", PATIENCE, () -> isIdle(pool(shop, "sender", "hooks/")));
  }

  private static boolean isIdle(Json pool) {
    return pool.number("appends") + pool.number("deferred") == 0;
  }

  private static Json pool(Shop shop, String reader, String prefix) {
    return api.get("/v1/pools/" + reader + "?prefix=" + shop.root() + prefix).expect(200).json();
  }

  private static String path(Shop shop, String stream) {
    return "/v1/stream/" + shop.root() + stream;
  }

  private static List<Json> read(Shop shop, String stream) {
    return api.get(path(shop, stream)).expect(200).json().list();
  }

  private static List<String> types(Shop shop, String order) {
    return read(shop, "orders/" + order).stream().map(event -> event.text("type")).toList();
  }

  private static List<Long> changes(Shop shop, String item) {
    return read(shop, "stock/" + item).stream().map(Json::number).toList();
  }
}
