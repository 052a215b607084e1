package io.replog.it.clients;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.Json;
import io.replog.it.harness.OtherRuntimes;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PackageDriver.Call;
import io.replog.it.harness.PackageDriver.Client;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the pages, lifetimes and watches of Python and TypeScript on each runtime, where they need
 * a takeover or caps.
 */
@Tag("slow")
@Timeout(400)
class ChatCallsIT {

  @RegisterExtension static final Processes programs = Processes.ofAllTests();
  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private static final List<PackageDriver> drivers = new ArrayList<>();

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    String python = "" + PrintedPrograms.LIBRARIES.resolve("venv/bin/python");
    drive("blocking", python, "package_driver.py", "blocking");
    drive("asyncio", python, "package_driver.py", "asyncio");
    drive("node", "node", "package-driver.js");
    drive("bun", OtherRuntimes.BUN, "package-driver.js");
    drive("deno", OtherRuntimes.DENO, "run", "--allow-net", "--allow-env", "package-driver.js");
  }

  @AfterAll
  static void stop() {
    drivers.forEach(PackageDriver::close);
  }

  @Test
  void watchersHaveTheListAfterATakeover() {
    TestCluster cluster = TestCluster.with(processes).masters(2).make().start();
    TestNode first = cluster.awaitActive();
    Map<String, ?> urls = Map.of("urls", first.url() + "," + cluster.otherMaster(first).url());
    Client writer = drivers.getFirst().connect(urls);
    for (String name : List.of("chats/same", "chats/grows", "chats/goes", "chats/returns")) {
      writer.call("create", name).result();
    }
    List<Call> watches =
        drivers.stream().map(d -> d.connect(urls).call("watch", "chats/")).toList();
    watches.forEach(watch -> watch.awaitEvents(5));

    first.process().kill();
    writer.call("append", "chats/grows", "text").result();
    writer.call("delete", "chats/goes").result();
    writer.call("delete", "chats/returns").result();
    writer.call("create", "chats/returns").result();
    writer.call("fork", "chats/grows", "chats/new").result();

    Map<String, String> listed =
        writer.call("listStreams", "chats/").result().list().stream()
            .collect(toMap(stream -> stream.text("name"), stream -> stream.text("offset")));
    assertThat(listed).hasSize(4);
    for (Call watch : watches) {
      Wait.untilAsserted(
          "the watcher has the list",
          PackageDriver.PATIENCE,
          () -> assertThat(endsOf(watch)).as("%s", watch).isEqualTo(listed));
      assertThat(watch.events())
          .extracting(change -> change.text("kind") + " " + change.text("name"))
          .containsOnlyOnce("synced chats/", "stream chats/same", "deleted chats/returns");
    }
  }

  @Test
  void pagesEndAtTheFloorOfACappedStream() {
    TestNode node = TestCluster.with(processes).secondaries(0).make().start().awaitActive();
    for (PackageDriver driver : drivers) {
      Client client = driver.connect(Map.of("urls", "" + node.url()));
      String name = "capped/" + driver;
      client.with(Map.of("maxAppends", 3), "create", name).result();
      String first = client.call("append", name, "a").result().text();
      for (String text : List.of("b", "c", "d", "e")) {
        client.call("append", name, text).result();
      }

      for (String option : List.of("last", "limit")) {
        Json page = client.with(Map.of(option, 50), "read", name).result();
        assertThat(page.strings("values")).as("%s", driver).containsExactly("c", "d", "e");
        // only a read from the beginning counts the appends that are gone
        assertThat(page.number("skipped")).isEqualTo(option.equals("limit") ? 2 : 0);
      }
      client.with(Map.of("last", 1, "before", first), "read", name).error("GoneError");
      Json info = client.call("info", name).result();
      assertThat(info.number(info.has("maxAppends") ? "maxAppends" : "max_appends")).isEqualTo(3);
    }
  }

  private static Map<String, String> endsOf(Call watch) {
    Map<String, String> ends = new HashMap<>();
    for (Json change : watch.events()) {
      if (change.text("kind").equals("stream")) {
        ends.put(change.text("name"), change.text("stream", "offset"));
      } else {
        ends.remove(change.text("name"));
      }
    }
    return ends;
  }

  private static void drive(String name, String... command) throws IOException {
    Path errors = Files.createDirectories(programs.newDirectory(name)).resolve("errors");
    drivers.add(new PackageDriver(name, errors, OtherRuntimes.ENVIRONMENT, command));
  }
}
