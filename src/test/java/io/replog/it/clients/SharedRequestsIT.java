package io.replog.it.clients;

import static io.replog.it.clients.SeededCallers.CLOSED;
import static io.replog.it.clients.SeededCallers.MISMATCH;
import static io.replog.it.clients.SeededCallers.MISSING;
import static io.replog.it.clients.SeededCallers.REFUSED;
import static io.replog.it.clients.SeededCallers.SUCCESS;
import static io.replog.it.clients.SeededCallers.UNKNOWN;
import static java.util.Objects.requireNonNull;
import static java.util.function.UnaryOperator.identity;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.client.RawRequest;
import io.replog.it.clients.SeededCallers.Setting;
import io.replog.it.clients.SteeredRelay.Fate;
import io.replog.it.harness.HaProxy;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PackageDriver.Call;
import io.replog.it.harness.PackageDriver.Client;
import io.replog.it.harness.Ports;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Runs many callers and concurrent workers of each library, so that their calls share requests. The
 * callers' token has a prefix, and the workers' token may only read.
 */
@Tag("slow")
@Timeout(600)
class SharedRequestsIT {
  private static final long SEED = Long.getLong("replog.it.seed", 1);
  private static final String LIBRARIES = "io.replog.it.clients.Libraries#NAMES";
  private static final String OPERATOR = "operator-0123456789abcdefghijklmnopqrst";
  private static final String SHOP = "shop-0123456789abcdefghijklmnopqrstuvwx";
  private static final String WORKER = "worker-0123456789abcdefghijklmnopqrstuv";

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static final Map<String, PackageDriver> drivers = new LinkedHashMap<>();
  private static TestCluster cluster;

  /** The requests that the relays of a test have seen. */
  private final Queue<Seen> seen = new ConcurrentLinkedQueue<>();

  private record Seen(RawRequest request, Fate fate) {
    boolean isShared() {
      return request.head().startsWith("POST /v1/writes");
    }

    boolean shares(String text) {
      return isShared() && request.body().contains(text);
    }
  }

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    for (String library : Libraries.NAMES) {
      drivers.put(library, Libraries.startDriver(library, processes));
    }
    cluster = plan().masters(2).make().start();
  }

  @AfterAll
  static void stopDrivers() {
    drivers.values().forEach(PackageDriver::close);
  }

  @ParameterizedTest
  @FieldSource(LIBRARIES)
  void eachResultAgreesWithTheStreamsAfterFaultsAndTakeovers(String library) throws Exception {
    TestNode master = cluster.awaitActive();
    Function<RawRequest, Fate> faults = seededFaults();
    try (SteeredRelay first = relayTo(master, faults);
        SteeredRelay second = relayTo(cluster.otherMaster(master), faults)) {
      SeededCallers callers =
          begin(library, first.url() + "," + second.url(), new Setting(master.api(), true));
      for (Consumer<ReplogProcess> end :
          List.<Consumer<ReplogProcess>>of(ReplogProcess::kill, ReplogProcess::stop)) {
        TestNode leaving = cluster.awaitActive();
        try {
          callers.takeSteps(
              12,
              _ -> {
                end.accept(leaving.process());
                return cluster.awaitActive().api();
              });
        } finally {
          if (!leaving.process().isAlive()) {
            leaving.start();
          }
          cluster.awaitWhole();
        }
      }
      List.of(first, second).forEach(SteeredRelay::forwardLateRequests);
      assertThat(callers.finish()).contains(SUCCESS, UNKNOWN, CLOSED, MISSING, MISMATCH, REFUSED);
    }
    assertCallsHaveShared(library);
    assertThat(seen.stream().filter(Seen::isShared).map(Seen::fate).distinct())
        .as("the fates of shared requests")
        .containsOnly(Fate.values());
  }

  @ParameterizedTest
  @FieldSource(LIBRARIES)
  void chainedCommitsAndDeletedStreamsDoubleNoWriteAndATakeoverFailsNoCreation(String library)
      throws Exception {
    TestNode master = cluster.awaitActive();
    var sellers = new SeededSellers(master.api(), newPrefix(), SEED);
    Function<RawRequest, Fate> fates = seededFaults();
    Function<RawRequest, Fate> faults =
        request -> {
          sellers.onRequest(request);
          return fates.apply(request);
        };
    try (SteeredRelay first = relayTo(master, faults);
        SteeredRelay second = relayTo(cluster.otherMaster(master), faults)) {
      sellers.run(
          connect(library, first.url() + "," + second.url(), SHOP, true),
          () -> {
            master.process().kill();
            return cluster.awaitActive().api();
          });
      List.of(first, second).forEach(SteeredRelay::forwardLateRequests);
      sellers.check();
    } finally {
      if (!master.process().isAlive()) {
        master.start();
      }
      cluster.awaitWhole();
    }
    assertThat(seen).as("repetitions in doubt").anyMatch(one -> one.shares("callAgeMs"));
  }

  @Test
  void eachLibraryWorksThroughAStandby() throws Exception {
    try (SteeredRelay relay = relayToStandby()) {
      runEachLibrary(relay.url(), cluster.awaitActive(), this::assertCallsHaveShared);
    }
  }

  @Test
  void eachLibraryWorksBehindHaProxy() throws Exception {
    TestNode master = cluster.awaitActive();
    try (SteeredRelay relay = relayToStandby();
        HaProxy proxy =
            HaProxy.start(
                processes,
                HaProxy.Frontend.HTTP_1,
                List.of(master.port(), relay.url().getPort()))) {
      runEachLibrary(proxy.url(), master, this::assertAppendsHaveShared);
    }
  }

  @Test
  void eachLibraryWorksBehindTheNginxOfTheManual() throws Exception {
    assumeTrue(Files.exists(Path.of("/usr/sbin/nginx")), "needs nginx");
    TestNode master = cluster.awaitActive();
    try (SteeredRelay relay = relayToStandby();
        var programs = new PrintedPrograms(processes, Path.of("no-authority"))) {
      URI proxy = startNginx(programs, master.url(), relay.url());
      runEachLibrary(proxy, master, this::assertAppendsHaveShared);
    }
  }

  @Test
  void eachLibraryFallsBackToPlainRequestsBehindAProxyThatLacksTheRoute() throws Exception {
    TestNode master = cluster.awaitActive();
    try (SteeredRelay relay = relayTo(master, _ -> Fate.PASS)) {
      relay.dropRoute("POST /v1/writes");
      runEachLibrary(
          relay.url(),
          master,
          library ->
              assertThat(seen.stream().filter(Seen::isShared).count())
                  .as("%s tries the route, and then leaves it alone", library)
                  .isBetween(1L, seen.size() / 10L));
    }
  }

  @ParameterizedTest
  @FieldSource(LIBRARIES)
  void aKeyIsTheSameAloneAndInASharedRequestOfAnotherLibrary(String library) throws Exception {
    TestNode master = cluster.awaitActive();
    String prefix = newPrefix();
    int streams = 32;
    try (SteeredRelay relay = relayTo(master, _ -> Fate.PASS)) {
      relay.delayRequests(Duration.ofMillis(40));
      String url = "" + relay.url();
      Client sharing = connect(library, url, SHOP, true);
      List<Client> alone =
          Libraries.NAMES.stream().map(other -> connect(other, url, SHOP, false)).toList();
      IntFunction<Client> lone = stream -> alone.get(stream % alone.size());

      appendWithKey(lone, prefix, streams, "é 1/%41+&=", "alone first");
      assertThat(seen).noneMatch(Seen::isShared);
      appendWithKey(_ -> sharing, prefix, streams, "é 1/%41+&=", "shared second");
      appendWithKey(_ -> sharing, prefix, streams, "👍 2~*'(!)", "shared first");
      appendWithKey(lone, prefix, streams, "👍 2~*'(!)", "alone second");
    }
    List<Integer> sharedTwice = new ArrayList<>();
    for (int stream = 0; stream < streams; stream++) {
      String name = prefix + stream;
      assertThat(master.api().get("/v1/stream/" + name).expect(200).json().strings())
          .containsExactly("alone first", "shared first");
      if (seen.stream().filter(one -> one.shares(name + '"')).count() >= 2) {
        sharedTwice.add(stream % Libraries.NAMES.size());
      }
    }
    assertThat(sharedTwice).as("the libraries that have met shared keys").contains(0, 1, 2, 3);
  }

  private static void appendWithKey(
      IntFunction<Client> clients, String prefix, int streams, String key, String value) {
    Map<String, ?> options = Map.of("key", key, "create", true);
    IntStream.range(0, streams)
        .mapToObj(i -> clients.apply(i).with(options, "append", prefix + i, value))
        .toList()
        .forEach(Call::result);
  }

  private void runEachLibrary(URI url, TestNode master, Consumer<String> checkRequests)
      throws Exception {
    for (String library : Libraries.NAMES) {
      seen.clear();
      SeededCallers callers = begin(library, "" + url, new Setting(master.api(), false));
      callers.takeSteps(5, identity());
      assertThat(callers.finish())
          .as(library)
          .contains(SUCCESS, CLOSED, MISSING, MISMATCH, REFUSED);
      checkRequests.accept(library);
    }
  }

  private void assertAppendsHaveShared(String library) {
    assertThat(seen).as("the appends of %s", library).anyMatch(one -> one.shares("/own/"));
  }

  private void assertCallsHaveShared(String library) {
    assertAppendsHaveShared(library);
    assertThat(seen.stream().anyMatch(one -> one.shares("\"reader\"")))
        .as("the positions of %s share requests", library)
        .isTrue();
    assertThat(seen.stream().anyMatch(one -> one.request.head().contains("pages=")))
        .as("%s claims several pages", library)
        .isTrue();
  }

  /**
   * Deals the fates from shuffled packs, so that few requests meet them all. Shared requests have
   * packs of their own.
   */
  private static Function<RawRequest, Fate> seededFaults() {
    var random = new Random(SEED);
    Map<Boolean, List<Fate>> packs = Map.of(true, new ArrayList<>(), false, new ArrayList<>());
    return request -> {
      synchronized (packs) {
        List<Fate> pack = requireNonNull(packs.get(request.head().startsWith("POST /v1/writes")));
        if (pack.isEmpty()) {
          pack.addAll(List.of(Fate.values()));
          pack.addAll(Collections.nCopies(24, Fate.PASS));
          Collections.shuffle(pack, random);
        }
        Fate fate = pack.removeLast();
        // a late claim would wait for work, and hold up the other late requests
        boolean isClaim = request.head().startsWith("POST /v1/claims");
        return isClaim && fate == Fate.FORWARD_LATE ? Fate.LOSE_REQUEST : fate;
      }
    };
  }

  private SteeredRelay relayToStandby() throws IOException {
    return relayTo(cluster.otherMaster(cluster.awaitActive()), _ -> Fate.PASS);
  }

  private SteeredRelay relayTo(TestNode node, Function<RawRequest, Fate> fates) throws IOException {
    var relay = new SteeredRelay(node);
    relay.steer(
        request -> {
          Fate fate = fates.apply(request);
          seen.add(new Seen(request, fate));
          return fate;
        });
    return relay;
  }

  private static SeededCallers begin(String library, String urls, Setting setting)
      throws Exception {
    Client client = connect(library, urls, SHOP, true);
    Client workers = connect(library, urls, WORKER, true);
    var callers = new SeededCallers(client, workers, setting, newPrefix(), SEED);
    callers.begin();
    return callers;
  }

  private static Client connect(String library, String urls, String token, boolean shares) {
    return requireNonNull(drivers.get(library))
        .connect(
            Map.of("urls", urls, "token", token, "patienceMs", 100_000, "shareRequests", shares));
  }

  private static String newPrefix() {
    return "shop/" + UUID.randomUUID() + "/";
  }

  /** Starts the configuration of {@code proxies.md}, without its TLS. */
  private static URI startNginx(PrintedPrograms programs, URI first, URI second)
      throws IOException {
    int port = Ports.free();
    String recipe =
        PrintedPrograms.blocks("operate/proxies.md", "HTTP/2 for browsers", "nginx")
            .getFirst()
            .replace("master-0:8080", first.getAuthority())
            .replace("master-1:8080", second.getAuthority())
            .replace("443 ssl http2", "127.0.0.1:" + port)
            .replaceAll("ssl_certificate.*", "");
    programs.start(
        "nginx.conf",
        """
        daemon off; master_process off; pid pid; events {}
        http {
          access_log off; client_body_temp_path a; proxy_temp_path b;
          fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
          %s
        }
        """
            .formatted(recipe),
        "exec /usr/sbin/nginx -e stderr -p \"$PWD\" -c nginx.conf");
    Awaitility.await("nginx listens")
        .atMost(TestNode.TO_START)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
    return TestNode.url(port);
  }

  private static TestCluster.Plan plan() throws IOException {
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    String tokens =
        "operator operate %s%nshop append %s streams=shop/%nworker read %s streams=shop/%n"
            .formatted(OPERATOR, SHOP, WORKER);
    Path secret = Files.writeString(files.resolve("secret"), "s".repeat(40));
    return TestCluster.with(processes)
        .token(OPERATOR)
        .setting("REPLOG_AUTH_TOKENS_FILE", "" + Files.writeString(files.resolve("tokens"), tokens))
        .setting("REPLOG_CLUSTER_SECRET_FILE", "" + secret)
        .setting("REPLOG_TLS_REQUIRED", "false");
  }
}
