package io.replog.it.manual;

import static io.replog.it.harness.PrintedPrograms.blocks;
import static io.replog.it.harness.PrintedPrograms.replaced;
import static java.util.stream.Collectors.joining;

import io.replog.client.ClientException;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.Limits;
import io.replog.client.ReplogClient;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.PrintedPrograms.Program;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The shop of {@code docs/use/shop.md} in Python, and its ports to TypeScript and Java, on one
 * cluster. In Python, only the webhooks' address and the times differ from the printed text.
 */
final class Shops implements AutoCloseable {
  /** Takes the lines of {@link PackageDriver}, and makes each call on a thread of a pool. */
  private static final String PYTHON_DRIVER =
      """
      import json, os, sys, traceback
      from concurrent.futures import ThreadPoolExecutor
      from shop import client, pay, place

      def connect():
          return True

      def deliver(item, count, key):
          return client.append(f"stock/{item}", count, key=key, create=True)

      def replay():
          REPLAY

      def run(line):
          try:
              answer = {"result": str(globals()[line["call"]](*line["args"]))}
          except Exception:
              answer = {"error": traceback.format_exc()}
          os.write(1, json.dumps({"id": line["id"], **answer}).encode() + b"\\n")

      with ThreadPoolExecutor(64) as threads:
          for line in sys.stdin:
              threads.submit(run, json.loads(line))
      """;

  /**
   * One language's shop.
   *
   * @param root begins the names of its streams
   */
  record Shop(String language, String root, Calls calls, Workers workers) {
    /** Calls {@code deliver}, {@code place}, {@code pay} or {@code replay}. */
    String call(String name, Object... args) throws ClientException {
      return calls.call(name, args);
    }
  }

  interface Calls {
    String call(String name, Object... args) throws ClientException;
  }

  interface Workers {
    /** Starts a timer and a sender. */
    List<Program> start(PrintedPrograms programs) throws IOException;
  }

  private final List<PackageDriver> drivers = new ArrayList<>();
  private final ReplogClient client;
  private final String urls;
  private final Path modules;
  private final List<Shop> all;

  /**
   * @param tenants the URL below which each tenant takes its webhooks
   */
  Shops(Processes processes, List<TestNode> masters, String tenants) throws IOException {
    urls = masters.stream().map(node -> "" + node.url()).collect(joining(","));
    URI standby = masters.getLast().url();
    client =
        new ReplogClient(
            masters.getFirst().url(), Limits.DEFAULT, Credentials.NONE, Failover.to(standby));
    modules = Files.createDirectories(processes.newDirectory("modules"));
    all = List.of(python(tenants), typeScript(tenants), java(tenants));
  }

  static String printed(String heading, int index) throws IOException {
    return blocks("use/shop.md", heading, "python").get(index);
  }

  List<Shop> all() {
    return all;
  }

  String urls() {
    return urls;
  }

  private Shop python(String tenants) throws IOException {
    Files.writeString(modules.resolve("shop.py"), printed("Orders and stock", 0));
    String timer = replaced(printed("The timer", 0), "minutes=15", "seconds=3");
    String replay = replaced(replaced(printed("Run it", 1), "acme", "down"), "print", "return ");
    String python = "" + PrintedPrograms.LIBRARIES.resolve("venv/bin/python");
    String sender = replaced(printed("The webhooks", 0), "http://localhost:8090", tenants);
    List<String> sources = List.of(timer, replaced(sender, "10 * 3**attempt", "0.01 * attempt"));
    String line =
        "PYTHONPATH='%s' REPLOG_URL=%s exec venv/bin/python -B main.py".formatted(modules, urls);
    Workers workers =
        programs -> {
          List<Program> started = new ArrayList<>();
          for (String source : sources) {
            started.add(
                programs.start(
                    "main.py",
                    replaced(source, "concurrency=16", "concurrency=16, lease=3"),
                    line));
          }
          return started;
        };
    return new Shop(
        "Python",
        "",
        drive("python", python, "-Bc", replaced(PYTHON_DRIVER, "REPLAY", replay)),
        workers);
  }

  private Shop typeScript(String tenants) throws IOException {
    Path driver = PrintedPrograms.LIBRARIES.resolve("shop-driver.js");
    Workers workers = oneProcess("node '%s' %s".formatted(driver, tenants));
    return new Shop("TypeScript", "ts/", drive("typescript", "node", "" + driver), workers);
  }

  private Shop java(String tenants) {
    JavaShop shop = new JavaShop(client);
    Calls calls =
        (name, args) ->
            switch (name) {
              case "deliver" -> shop.deliver((String) args[0], (int) args[1], (String) args[2]);
              case "place" -> shop.place((String) args[0], (String) args[1], (int) args[2]);
              case "pay" -> shop.pay((String) args[0]);
              case "replay" -> "" + client.pools().retryAll("sender", "java/hooks/down/");
              default -> throw new IllegalArgumentException(name);
            };
    String command = "%s %s %s".formatted(PrintedPrograms.JAVA, JavaShop.class.getName(), tenants);
    return new Shop("Java", "java/", calls, oneProcess(command));
  }

  private Workers oneProcess(String command) {
    String script = "REPLOG_URL=%s exec %s".formatted(urls, command);
    return programs -> List.of(programs.start("workers.sh", script, "exec bash workers.sh"));
  }

  private Calls drive(String name, String... command) throws IOException {
    var environment = Map.of("REPLOG_URL", urls, "PYTHONPATH", "" + modules, "no_proxy", "*");
    drivers.add(new PackageDriver(name, modules.resolve(name + ".err"), environment, command));
    PackageDriver.Client shop = drivers.getLast().connect(Map.of());
    return (call, args) -> shop.call(call, args).result().text();
  }

  @Override
  public void close() {
    drivers.forEach(PackageDriver::close);
    client.close();
  }
}
