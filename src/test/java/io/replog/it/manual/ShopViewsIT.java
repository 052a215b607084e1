package io.replog.it.manual;

import static io.replog.it.manual.Shops.printed;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.PrintedPrograms.Program;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the read side of {@code docs/use/shop.md} as it is printed. */
@Tag("slow")
@Timeout(300)
class ShopViewsIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Orders until its input ends, and prints each order that stays with its state. */
  private static final String CUSTOMER =
      """
      import itertools, select, sys
      from shop import client, pay, place

      client.append("stock/acme/lamp", 10**6, create=True)
      client.append("stock/other/lamp", 1, create=True)
      for n in itertools.takewhile(lambda _: not select.select([sys.stdin], [], [], 0.02)[0], itertools.count()):
          state = place(order := f"acme/{n}", "acme/lamp", 1)
          if n % 2:
              state = pay(order)
          if n % 5 < 2:
              client.delete(f"orders/{order}")
              if n % 5:
                  continue
              state = place(order, "acme/lamp", 2)
          print(f"orders/{order}", state, flush=True)
      """;

  /** Reads its own writes, and so waits for all earlier ones. Then it prints the table. */
  private static final String READER =
      """
      import uuid
      from shop import client, pay, place
      from views import await_order, open_orders, query

      client.append("stock/own/lamp", 1, create=True)
      place(order := f"own/{uuid.uuid4()}", "own/lamp", 1)
      await_order(order)
      assert open_orders("own") == [(f"orders/{order}", "own/lamp", 1)]
      pay(order)
      await_order(order)
      assert open_orders("own") == []
      for row in query("select name, state, * from orders where tenant = 'acme'"):
          print(*row)
      """;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  @AutoClose private final PrintedPrograms programs = new PrintedPrograms(processes, Path.of(""));
  private String environment = "";

  @Test
  void theTableEqualsARebuiltOneAfterTheConsumerAndTheMasterAreKilled() throws Exception {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    TestCluster cluster = TestCluster.with(processes).masters(2).secondaries(1).make().start();
    cluster.awaitActive();
    Path kept = Files.createDirectories(processes.newDirectory("kept"));
    Files.writeString(kept.resolve("shop.py"), printed("Orders and stock", 0));
    Files.writeString(kept.resolve("views.py"), printed("Open orders", 0));
    String urls = cluster.masters().stream().map(node -> "" + node.url()).collect(joining(","));
    environment = "PYTHONPATH='%s' REPLOG_URL=%s".formatted(kept, urls);

    Program consumer = startConsumer(kept);
    Program customer = start(kept, CUSTOMER);
    awaitMoreOrders(customer);
    start(kept, READER).finish();
    consumer.process().destroyForcibly().waitFor();
    awaitMoreOrders(customer);
    consumer = startConsumer(kept);
    awaitMoreOrders(customer);
    cluster.awaitActive().process().kill();
    cluster.awaitActive();
    awaitMoreOrders(customer);
    List<String> orders = customer.finish();

    List<String> table = start(kept, READER).finish();
    assertThat(consumer.process().isAlive()).as(consumer.errors()).isTrue();
    assertThat(table)
        .map(row -> row.substring(0, row.indexOf(" orders/")))
        .containsExactlyInAnyOrderElementsOf(orders);
    Path rebuilt = Files.createDirectories(processes.newDirectory("rebuilt"));
    startConsumer(rebuilt);
    assertThat(start(rebuilt, READER).finish()).containsExactlyInAnyOrderElementsOf(table);

    List<String> report = start(kept, printed("Changes since yesterday", 0)).finish();
    assertThat(report).allMatch(line -> line.contains("/acme/"));
    assertThat(report.getFirst()).endsWith(" stock/acme/lamp [1000000]");
    assertThat(report).filteredOn(line -> line.contains("'placed'")).hasSameSizeAs(orders);
  }

  private Program startConsumer(Path directory) throws IOException {
    Program consumer = start(directory, printed("Open orders", 0));
    Wait.until("the tables exist", PATIENCE, () -> Files.exists(directory.resolve("shop.db-wal")));
    return consumer;
  }

  private Program start(Path directory, String source) throws IOException {
    String line =
        "here=$PWD; cd '%s'; %s exec \"$here/venv/bin/python\" -B \"$here/main.py\""
            .formatted(directory, environment);
    return programs.start("main.py", source, line);
  }

  private static void awaitMoreOrders(Program customer) throws IOException {
    int before = customer.lines().size();
    Wait.until(
        "the customer orders",
        PATIENCE,
        () -> {
          assertThat(customer.process().isAlive()).as(customer.errors()).isTrue();
          return customer.lines().size() > before + 20;
        });
  }
}
