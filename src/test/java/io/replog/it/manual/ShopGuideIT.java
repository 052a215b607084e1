package io.replog.it.manual;

import static io.replog.it.harness.PrintedPrograms.blocks;
import static io.replog.it.harness.PrintedPrograms.replaced;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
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
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the programs of {@code docs/use/shop.md}. Only the webhooks' address and the times differ
 * from the printed text.
 */
@Tag("slow")
@Timeout(400)
class ShopGuideIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String GUIDE = "use/shop.md";

  /**
   * Four customers of two tenants order until their input ends. One item arrives for each order of
   * two, so the stock stays scarce. They repeat each order, and pay a third at once, a third when
   * it is due, and a third never. Each answer is printed.
   */
  private static final String CUSTOMERS =
      """
      import itertools, os, sys, threading, time
      from concurrent.futures import ThreadPoolExecutor
      from shop import client, pay, place

      def say(order, answer):
          os.write(1, f"{order}={answer}\\n".encode())

      def pay_after(seconds, order):
          time.sleep(seconds)
          say(order, pay(order))

      def buy(tenant):
          while not closing.wait(0.1):
              order = f"{tenant}/{(number := next(numbers))}"
              client.append(f"stock/{tenant}/tea", 1)
              say(order, answer := place(order, f"{tenant}/tea", 2))
              if answer == "placed":
                  assert place(order, f"{tenant}/tea", 2) == "placed"
                  if number % 3:
                      tasks.append(threads.submit(pay_after, 2.95 if number % 3 == 1 else 0, order))

      closing, numbers, tasks = threading.Event(), itertools.count(), []
      for tenant in "up", "down":  # the zeros make the first reader take a snapshot
          client.append_all(f"stock/{tenant}/tea", [0] * 100, create=True)
      with ThreadPoolExecutor(64) as threads:
          customers = [threads.submit(buy, tenant) for tenant in ["up", "down"] * 2]
          sys.stdin.read()
          closing.set()
          for task in itertools.chain(customers, tasks):
              task.result()
      """;

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  @AutoClose private final PrintedPrograms programs = new PrintedPrograms(processes, Path.of(""));

  /** Each webhook that a tenant has accepted, as its key and its type. */
  private final Set<String> delivered = ConcurrentHashMap.newKeySet();

  private volatile boolean hasWebhook;
  private volatile boolean isHanging = true;
  private volatile boolean isDown = true;
  private TestCluster cluster;
  private NodeApi api;
  private Path modules;

  @Test
  void theShopKeepsItsPromisesWhileWorkersAndTheMasterAreKilled() throws Exception {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    cluster = TestCluster.with(processes).masters(2).secondaries(1).make().start();
    api = cluster.otherMaster(cluster.awaitActive()).api();
    modules = Files.createDirectories(processes.newDirectory("modules"));
    Files.writeString(
        modules.resolve("shop.py"), replaced(printed("Orders and stock", 0), "15 * 60", "3"));
    HttpServer tenants =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 64);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      tenants.setExecutor(threads);
      tenants.createContext("/", this::receive);
      tenants.start();
      try {
        check(sellDuringKills(tenants.getAddress().getPort()));
      } finally {
        tenants.stop(0);
      }
    }
  }

  /** Returns the last answer that a customer has got for each order. */
  private Map<String, String> sellDuringKills(int port) throws Exception {
    String timer = printed("The timer", 0);
    String sender = replaced(printed("The webhooks", 0), "localhost:8090", "127.0.0.1:" + port);
    sender = replaced(sender, "10 * 3**attempt", "0.01 * attempt");
    List<Program> doomed = List.of(worker(timer), worker(sender));
    Program customers = python(CUSTOMERS);
    Wait.until("a webhook is under way", PATIENCE, () -> hasWebhook);
    Wait.until("a timer waits", PATIENCE, () -> pool("timer", "orders/").number("deferred") > 0);

    for (Program worker : doomed) {
      worker.process().destroyForcibly().waitFor();
    }
    isHanging = false;
    worker(timer);
    worker(timer);
    worker(sender);
    awaitMoreOrders(customers);
    cluster.awaitActive().process().kill();
    cluster.awaitActive();
    awaitMoreOrders(customers);

    Map<String, String> answers = new HashMap<>();
    customers.finish().forEach(line -> answers.put(line.split("=", 2)[0], line.split("=", 2)[1]));
    return answers;
  }

  private void check(Map<String, String> answers) throws Exception {
    awaitIdlePools();
    Map<String, String> outcomes = new HashMap<>();
    answers.forEach(
        (order, answer) -> {
          if (answer.equals("sold out")) {
            api.get("/v1/stream/orders/" + order).expect(404);
            return;
          }
          outcomes.put(order, answer.equals("paid") ? "paid" : "cancelled");
          assertThat(read("orders/" + order))
              .extracting(event -> event.text("type"))
              .as(order)
              .containsExactly("placed", outcomes.get(order));
        });
    assertThat(outcomes).containsValues("paid", "cancelled");
    assertThat(answers).containsValue("sold out");
    checkStock("up", answers);
    checkStock("down", answers);

    assertThat(delivered).containsExactlyInAnyOrderElementsOf(linesOf("up/", outcomes));
    int parked = linesOf("down/", outcomes).size();
    assertThat(pool("sender", "hooks/").number("parked")).isPositive().isEqualTo(parked);
    isDown = false;
    String replay = replaced(printed("Run it", 1), "acme", "down");
    assertThat(python("from shop import client\n" + replay).finish()).containsExactly("" + parked);
    awaitIdlePools();
    assertThat(delivered).containsExactlyInAnyOrderElementsOf(linesOf("", outcomes));

    Files.writeString(modules.resolve("shop.py"), printed("Orders and stock", 0));
    for (int run = 0; run < 2; run++) { // the second run repeats each call
      assertThat(python(printed("Run it", 0)).finish())
          .containsExactly("placed sold out placed", "paid");
    }
    assertThat(changes("acme/lamp")).containsExactly(3, -2, -1);
  }

  private void checkStock(String tenant, Map<String, String> answers) {
    int left = 0;
    for (int change : changes(tenant + "/tea")) {
      left += change;
      assertThat(left).as("the stock of " + tenant).isNotNegative();
    }
    List<String> orders = linesOf(tenant, answers);
    long paid = orders.stream().filter(order -> order.endsWith(" paid")).count();
    assertThat(left).isEqualTo(orders.size() - 2 * paid);
    api.get("/v1/stream/snapshots/stock/" + tenant + "/tea").expect(200);
  }

  /** Returns the orders under a prefix, in the form of {@link #delivered}. */
  private static List<String> linesOf(String prefix, Map<String, String> outcomes) {
    return outcomes.entrySet().stream()
        .filter(order -> order.getKey().startsWith(prefix))
        .map(order -> "hooks/" + order.getKey() + " " + order.getValue())
        .toList();
  }

  /** Leaves the first senders without a response, so that they die in the middle of a job. */
  private void receive(HttpExchange exchange) throws IOException {
    hasWebhook = true;
    if (isHanging) {
      return;
    }
    try (exchange) {
      boolean fails = isDown && exchange.getRequestURI().getPath().equals("/down");
      Json event = Json.parse(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      if (!fails) {
        String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
        delivered.add(key + " " + event.text("type"));
      }
      exchange.sendResponseHeaders(fails ? 503 : 204, -1);
    }
  }

  private static void awaitMoreOrders(Program customers) throws IOException {
    int before = customers.lines().size();
    Wait.untilAsserted(
        "the customers order",
        PATIENCE,
        () -> assertThat(customers.lines()).as(customers.errors()).hasSizeGreaterThan(before + 20));
  }

  private void awaitIdlePools() {
    Wait.until("the timers have ended", PATIENCE, () -> isIdle(pool("timer", "orders/")));
    Wait.until("the senders have ended", PATIENCE, () -> isIdle(pool("sender", "hooks/")));
  }

  private static boolean isIdle(Json pool) {
    return pool.number("appends") + pool.number("deferred") == 0;
  }

  private Json pool(String reader, String prefix) {
    return api.get("/v1/pools/" + reader + "?prefix=" + prefix).expect(200).json();
  }

  private List<Json> read(String stream) {
    return api.get("/v1/stream/" + stream).expect(200).json().list();
  }

  private List<Integer> changes(String item) {
    String array = api.get("/v1/stream/stock/" + item).expect(200).body();
    return Pattern.compile("-?\\d+")
        .matcher(array)
        .results()
        .map(number -> Integer.valueOf(number.group()))
        .toList();
  }

  private Program worker(String source) throws IOException {
    return python(replaced(source, "concurrency=16", "concurrency=16, lease=3"));
  }

  private Program python(String source) throws IOException {
    String urls = cluster.masters().stream().map(node -> "" + node.url()).collect(joining(","));
    return programs.start(
        "main.py",
        source,
        "PYTHONPATH='%s' REPLOG_URL=%s exec venv/bin/python -B main.py".formatted(modules, urls));
  }

  private static String printed(String heading, int index) throws IOException {
    return blocks(GUIDE, heading, "python").get(index);
  }
}
