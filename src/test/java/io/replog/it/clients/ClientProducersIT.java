package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.client.NamedStream;
import io.replog.client.Producer;
import io.replog.client.ReplogClient;
import io.replog.core.stream.StreamRow;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PackageDriver.Call;
import io.replog.it.harness.PackageDriver.Client;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TcpRelay;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.io.Writer;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What the three libraries and {@code replog stream append} leave in the table of streams, and how
 * they go on when a stream has forgotten them.
 */
@Tag("slow")
@Timeout(600)
class ClientProducersIT {
  private static final String JSON = "application/json";
  private static final String MARKED = "replog:[0-9a-f]{32}";
  private static final int STREAMS = 5000;
  private static final int AT_ONCE = 32;
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private final List<PackageDriver> drivers = new ArrayList<>();

  @BeforeEach
  void startDrivers() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    Path errors = Files.createDirectories(processes.newDirectory("drivers"));
    String python = "" + PrintedPrograms.LIBRARIES.resolve("venv/bin/python");
    Map<String, String> direct = Map.of("no_proxy", "*");
    for (String mode : List.of("blocking", "asyncio")) {
      drivers.add(
          new PackageDriver(mode, errors.resolve(mode), direct, python, "package_driver.py", mode));
    }
    drivers.add(
        new PackageDriver(
            "typescript", errors.resolve("typescript"), direct, "node", "package-driver.js"));
  }

  @AfterEach
  void stopDrivers() {
    drivers.forEach(PackageDriver::close);
  }

  @Test
  void aClientStopsGrowingTheTableBesideLostResponsesAndATakeover() throws Exception {
    TestCluster cluster = TestCluster.with(processes).masters(2).defaultTimeouts().make().start();
    TestNode first = cluster.awaitActive();
    NodeApi api = first.api();
    inParallel(STREAMS, stream -> api.put(path("chat/" + stream), "").expect(201));
    try (TcpRelay relay = new TcpRelay(first.port());
        TcpRelay other = new TcpRelay(cluster.otherMaster(first).port())) {
      List<Client> clients = connect(TestNode.url(relay.port()) + "," + TestNode.url(other.port()));
      appendInTurn(clients, 0, STREAMS, "first");
      long before = tableBytes(api);

      for (int from = 0; from < 500; from += 100) {
        relay.breakAfter(0);
        other.breakAfter(0);
        appendInTurn(clients, from, from + 100, "second");
        assertThat(relay.hasBroken() || other.hasBroken()).isTrue();
      }
      List<Call> unanswered = begin(clients, 500, 500 + AT_ONCE, "second");
      unanswered.getFirst().result();
      first.process().kill();
      unanswered.forEach(Call::result);
      appendInTurn(clients, 500 + AT_ONCE, 1500, "second");

      NodeApi next = cluster.awaitActive().api();
      // longer epochs grow a row by at most one step of 8 bytes, and a new producer would take 40
      assertThat(tableBytes(next) - before).isLessThanOrEqualTo(1500 * 8);
      assertThat(producerIds(next)).hasSize(clients.size()).allMatch(id -> id.matches(MARKED));
      inParallel(
          STREAMS,
          stream ->
              assertThat(values(next, "chat/" + stream))
                  .isEqualTo(
                      Stream.of("first", "second")
                          .limit(stream < 1500 ? 2 : 1)
                          .flatMap(round -> clients.stream().map(_ -> round))
                          .toList()));
      appendsAtOnceReuseTheirIds(clients, next);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void producersStoreEachValueOnceBesideLostResponsesAndATakeover(boolean isReleased)
      throws Exception {
    TestCluster.Plan plan = TestCluster.with(processes).masters(2).defaultTimeouts();
    TestCluster cluster =
        isReleased ? ReleasedJar.previous(processes).start(plan) : plan.make().start();
    TestNode first = cluster.awaitActive();
    try (TcpRelay relay = new TcpRelay(first.port());
        TcpRelay other = new TcpRelay(cluster.otherMaster(first).port())) {
      List<Client> clients = connect(TestNode.url(relay.port()) + "," + TestNode.url(other.port()));
      List<String> names = drivers.stream().map(driver -> "tokens/" + driver).toList();
      List<Call> calls = new ArrayList<>();
      for (int i = 0; i < clients.size(); i++) {
        first.api().put(path(names.get(i)), "").expect(201);
        calls.add(clients.get(i).call("produce", names.get(i)));
      }
      for (int round = 0; round < 10; round++) {
        awaitGrowth(first.api(), names);
        relay.breakAfter(0);
        other.breakAfter(0);
        Wait.until("a response is lost", PATIENCE, () -> relay.hasBroken() || other.hasBroken());
      }
      first.process().kill();
      NodeApi next = cluster.awaitActive().api();
      awaitGrowth(next, names);

      for (int i = 0; i < clients.size(); i++) {
        clients.get(i).call("proceed", calls.get(i).id()).result();
        int count = (int) calls.get(i).result().number();
        assertThat(values(next, names.get(i)))
            .isEqualTo(IntStream.range(0, count).mapToObj(String::valueOf).toList());
      }
    }
  }

  private static void awaitGrowth(NodeApi api, List<String> names) {
    for (String name : names) {
      int before = values(api, name).size();
      Wait.until(name + " grows", PATIENCE, () -> values(api, name).size() > before);
    }
  }

  private static void appendsAtOnceReuseTheirIds(List<Client> clients, NodeApi api) {
    int rounds = 10;
    for (Client client : clients) {
      String name = "busy/" + client.driver();
      client.call("create", name).result();
      int known = producerIds(api).size();
      for (int round = 0; round < rounds; round++) {
        String value = "" + round;
        IntStream.range(0, AT_ONCE)
            .mapToObj(_ -> client.call("append", name, value))
            .toList()
            .forEach(Call::result);
      }
      // only the calls of threads run at once on one stream
      assertThat(producerIds(api).size() - known)
          .isLessThan(name.endsWith("blocking") ? AT_ONCE : 1);
      assertThat(values(api, name))
          .isEqualTo(IntStream.range(0, rounds * AT_ONCE).mapToObj(n -> "" + n / AT_ONCE).toList());
    }
  }

  @Test
  void allClientsMarkTheirIdsAndGoOnWhenACappedStreamHasForgottenThem() throws Exception {
    TestNode node = startNode();
    NodeApi api = node.api();
    List<Client> clients = connect("" + node.url());
    int writers = clients.size() + 2;
    try (ReplogClient java = new ReplogClient(node.url());
        var producer = java.stream("s").producer(JSON)) {
      java.stream("s").create(JSON, NamedStream.Caps.NONE.withAppends(2L * writers));
      Process command = startCommand("stream", "append", "s", "-", "--url", "" + node.url());
      try (Writer input = command.outputWriter(UTF_8)) {
        for (String round : List.of("a", "b", "forgotten", "c", "d")) {
          if (round.equals("forgotten")) {
            assertThat(producerIds(api)).hasSize(writers).allMatch(id -> id.matches(MARKED));
            String end = java.stream("s").metadata().endOffset();
            forgetProducers(api, "s");
            assertThat(api.get(path("s") + "?offset=" + end).expect(410).body())
                .contains("resumeOffset");
            continue;
          }
          clients.forEach(client -> client.call("append", "s", round).result());
          send(producer, round);
          input.append("\"command " + round + "\"\n").flush();
          Wait.until(
              "the command has appended",
              PackageDriver.PATIENCE,
              () -> !command.isAlive() || values(api, "s").contains("command " + round));
        }
      } finally {
        command.onExit().completeOnTimeout(command, 60, TimeUnit.SECONDS).join();
        command.destroyForcibly();
      }
      assertThat(command.waitFor()).isZero();
    }
    assertThat(values(api, "s"))
        .containsExactly("c", "c", "c", "c", "command c", "d", "d", "d", "d", "command d");
  }

  @Test
  void afterARestoreAppendsGoOnAndOnlyAProducerThatHasLostAppendsFails() throws Exception {
    TestNode node = startNode();
    NodeApi api = node.api();
    List<Client> clients = connect("" + node.url());
    try (ReplogClient java = new ReplogClient(node.url());
        var idle = java.stream("forgets").producer(JSON);
        var lost = java.stream("forgets").producer(JSON);
        var remembered = java.stream("capped").producer(JSON)) {
      java.stream("forgets").create(JSON);
      java.stream("capped").create(JSON, NamedStream.Caps.NONE.withAppends(3));
      send(idle, "kept");
      send(remembered, "kept");
      forgetProducers(api, "forgets");
      clients.forEach(client -> client.call("append", "capped", "kept").result());
      Path backup = processes.newDirectory("backup");
      restartAfter(node, "cp -a '%s' '%s'".formatted(node.data(), backup));
      send(lost, "lost");
      send(remembered, "lost");
      for (String name : List.of("forgets", "capped")) {
        clients.forEach(client -> client.call("append", name, "lost").result());
      }
      restartAfter(node, "rm -r '%1$s' && mv '%2$s' '%1$s'".formatted(node.data(), backup));

      send(idle, "restored");
      for (String name : List.of("forgets", "capped", "capped")) {
        clients.forEach(client -> client.call("append", name, "restored").result());
      }
      for (var producer : List.of(lost, remembered)) {
        var _ = producer.send("1".getBytes(UTF_8));
        assertThatThrownBy(producer::flush).hasMessageContaining("lost confirmed appends");
      }
      assertThat(values(api, "forgets"))
          .filteredOn(value -> !value.equals("key"))
          .containsExactly("kept", "restored", "restored", "restored", "restored");
      assertThat(java.stream("capped").metadata().endOffset()).startsWith("0000000000000010-");
    }
  }

  @Test
  void theCommandAppendsHalfASurrogatePairThatTheNodeHasServed() throws Exception {
    TestNode node = startNode();
    String value = "{\"\\ud83d\":\"\\uDE00\",\"\\uDE00\":1}";
    node.api().put(path("halves"), value).expect(201);
    String served = node.api().get(path("halves")).expect(200).body();

    Process command = startCommand("stream", "append", "halves", "-", "--url", "" + node.url());
    try (var input = command.outputWriter()) {
      input.write(served.substring(1, served.length() - 1));
    }

    assertThat(command.waitFor()).isZero();
    assertThat(node.api().get(path("halves")).body()).isEqualTo("[" + value + "," + value + "]");
  }

  private TestNode startNode() {
    return TestCluster.with(processes)
        .secondaries(0)
        .setting("REPLOG_COMPACTION_ENABLED", "true")
        .make()
        .start()
        .awaitActive();
  }

  private void restartAfter(TestNode node, String command) {
    node.process().stop();
    Processes.Finished run = processes.shell(Map.of(), command);
    assertThat(run.exitCode()).as(run.err()).isZero();
    node.start();
    node.awaitReady();
  }

  private static Process startCommand(String... arguments) throws IOException {
    List<String> command = ReplogProcess.command(ReplogProcess.SMALL, List.of(arguments));
    return ReplogProcess.builder(command, Map.of())
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  private List<Client> connect(String urls) {
    return drivers.stream().map(driver -> driver.connect(Map.of("urls", urls))).toList();
  }

  /** Each client appends the value to each chat of a range, to several chats at a time. */
  private static void appendInTurn(List<Client> clients, int from, int to, String value) {
    for (int next = from; next < to; next += AT_ONCE) {
      begin(clients, next, Math.min(next + AT_ONCE, to), value).forEach(Call::result);
    }
  }

  private static List<Call> begin(List<Client> clients, int from, int to, String value) {
    return IntStream.range(from, to)
        .boxed()
        .flatMap(chat -> clients.stream().map(one -> one.call("append", "chat/" + chat, value)))
        .toList();
  }

  private static void send(Producer<byte[], String> producer, String text) throws Exception {
    producer.send(("\"" + text + "\"").getBytes(UTF_8)).get();
  }

  /** Appends with as many keys as a stream remembers. */
  private static void forgetProducers(NodeApi api, String name) throws Exception {
    inParallel(
        StreamRow.MAX_PRODUCERS,
        key -> {
          String[] headers = {"Producer-Id", "" + key, "Producer-Epoch", "0", "Producer-Seq", "0"};
          api.post(path(name), "\"key\"", headers).expect(200);
        });
  }

  private static void inParallel(int count, IntConsumer each) throws Exception {
    try (var threads = Executors.newFixedThreadPool(16)) {
      List<Future<?>> ends = new ArrayList<>();
      IntStream.range(0, count).forEach(n -> ends.add(threads.submit(() -> each.accept(n))));
      for (Future<?> end : ends) {
        end.get();
      }
    }
  }

  /** Returns the ids of all producers that the log has. */
  private static Set<String> producerIds(NodeApi api) {
    return Pattern.compile(" producer=([^,]+),")
        .matcher(api.get("/messages?show=entries&sparse=true").expect(200).body())
        .results()
        .map(id -> URLDecoder.decode(id.group(1), UTF_8))
        .collect(Collectors.toSet());
  }

  private static long tableBytes(NodeApi api) {
    return api.cluster().number("streams", "memoryBytes");
  }

  private static List<String> values(NodeApi api, String name) {
    return api.get(path(name)).expect(200).json().list().stream().map(Json::text).toList();
  }

  private static String path(String name) {
    return "/v1/stream/" + name;
  }
}
