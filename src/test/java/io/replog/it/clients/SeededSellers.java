package io.replog.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.RawRequest;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.PackageDriver.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Concurrent callers whose steps a seed chooses. They sell from shared stocks, and pass each
 * commit's offset on as the next condition. They also add mails, whose streams are deleted before
 * each further request to them, as by a quick worker.
 */
final class SeededSellers {
  private static final int CALLERS = 16;
  private static final int STOCKS = 8;
  private static final int STEPS = 12;

  private final String prefix;
  private final long seed;
  private final Pattern mailName;
  private final Queue<String> sales = new ConcurrentLinkedQueue<>();
  private final Queue<String> sentMails = new ConcurrentLinkedQueue<>();
  private final List<String> handledMails = new ArrayList<>();
  private NodeApi master;

  /** What a caller knows of a stock: the number of its sales, and the offset after them. */
  private record Known(int sales, String offset) {}

  SeededSellers(NodeApi master, String prefix, long seed) {
    this.master = master;
    this.prefix = prefix;
    this.seed = seed;
    mailName = Pattern.compile(Pattern.quote(prefix) + "mail/\\w+");
    for (int stock = 0; stock < STOCKS; stock++) {
      master.send("PUT", "/v1/stream/" + stock(stock), "application/json", new byte[0]).expect(201);
    }
  }

  /** Handles and deletes the mails of the streams that a request names, before it leaves. */
  void onRequest(RawRequest request) {
    mailName
        .matcher(request.head() + request.body())
        .results()
        .forEach(name -> handle(name.group()));
  }

  /**
   * Runs all callers.
   *
   * @param takeover runs halfway, while the other callers go on, and returns the new master
   */
  void run(Client client, Supplier<NodeApi> takeover)
      throws InterruptedException, ExecutionException {
    var random = new SplittableRandom(seed);
    var taken = new AtomicInteger();
    Runnable beforeStep =
        () -> {
          if (taken.incrementAndGet() == CALLERS * STEPS / 2) {
            changeMaster(takeover);
          }
        };
    List<Callable<Object>> callers = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      int caller = i;
      SplittableRandom own = random.split();
      callers.add(Executors.callable(() -> call(client, caller, own, beforeStep)));
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Object> end : threads.invokeAll(callers)) {
        end.get();
      }
    }
  }

  /**
   * Checks that no sale has overlooked another, and that each sale and each mail is stored once.
   */
  synchronized void check() {
    List<String> stored = new ArrayList<>();
    for (int stock = 0; stock < STOCKS; stock++) {
      List<String> values = master.get("/v1/stream/" + stock(stock)).expect(200).json().strings();
      for (int index = 0; index < values.size(); index++) {
        assertThat(values.get(index)).as("replog.it.seed=%d", seed).endsWith(" after " + index);
      }
      stored.addAll(values);
    }
    for (int caller = 0; caller < CALLERS; caller++) {
      handle(mail(caller, "a"));
      handle(mail(caller, "b"));
    }
    assertThat(stored).isNotEmpty().containsAll(sales);
    assertThat(handledMails)
        .as("replog.it.seed=%d", seed)
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(sentMails.stream(), stored.stream()).toList());
  }

  private void call(Client client, int caller, SplittableRandom random, Runnable beforeStep) {
    Known known = new Known(0, "-1");
    for (int step = 0; step < STEPS; step++) {
      beforeStep.run();
      String value = caller + "-" + step;
      switch (random.nextInt(5)) {
        case 0 ->
            client.with(Map.of("create", true), "append", mail(caller, "a"), send(value)).result();
        case 1 ->
            client
                .with(
                    Map.of("create", true, "key", value), "append", mail(caller, "a"), send(value))
                .result();
        case 2 ->
            client
                .call(
                    "commit",
                    List.of(
                        newMail(mail(caller, "a"), send(value)),
                        newMail(mail(caller, "b"), send(value + "b"))))
                .result();
        default -> known = sell(client, caller, value + " after " + known.sales(), known);
      }
    }
  }

  /** Commits a sale with its mail. It reads the stock only after a failure. */
  private Known sell(Client client, int caller, String sale, Known known) {
    String stock = stock(caller % STOCKS);
    var debit = Map.of("stream", stock, "append", List.of(sale), "at", known.offset());
    Json end = client.call("commit", List.of(debit, newMail(mail(caller, "b"), sale))).await();
    if (!end.has("error")) {
      sales.add(sale);
      return new Known(known.sales() + 1, end.strings("result").getFirst());
    }
    assertThat(end.text("error", "name"))
        .as("%s", end)
        .isIn(SeededCallers.MISMATCH, SeededCallers.UNKNOWN);
    return read(stock);
  }

  private String send(String mail) {
    sentMails.add(mail);
    return mail;
  }

  private synchronized Known read(String stock) {
    Answer page = master.get("/v1/stream/" + stock).expect(200);
    return new Known(page.json().strings().size(), page.header("Stream-Next-Offset").orElseThrow());
  }

  private synchronized void handle(String name) {
    Answer page = master.get("/v1/stream/" + name);
    if (page.status() == 404) {
      return;
    }
    String end = page.expect(200).header("Stream-Next-Offset").orElseThrow();
    int status =
        master
            .send("DELETE", "/v1/stream/" + name, "text/plain", new byte[0], "If-Match", end)
            .status();
    assertThat(status).isIn(204, 412);
    if (status == 204) {
      handledMails.addAll(page.json().strings());
    }
  }

  private synchronized void changeMaster(Supplier<NodeApi> takeover) {
    master = takeover.get();
  }

  private static Map<String, ?> newMail(String name, String value) {
    return Map.of("stream", name, "append", List.of(value), "create", true);
  }

  private String stock(int number) {
    return prefix + "stock/" + number;
  }

  private String mail(int caller, String box) {
    return prefix + "mail/" + caller + box;
  }
}
