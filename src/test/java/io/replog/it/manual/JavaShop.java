package io.replog.it.manual;

import static io.replog.client.NamedStream.BEGINNING;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.Claim;
import io.replog.client.ClientException;
import io.replog.client.CommitRefusedException;
import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.NamedStream.Caps;
import io.replog.client.NamedStream.Settings;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import io.replog.client.Wait;
import io.replog.client.Worker;
import io.replog.client.Write;
import io.replog.it.harness.Json;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * The programs of {@code docs/use/shop.md} in Java, with the short times of {@link ShopGuideIT}.
 * Their streams lie under {@code java/}.
 */
record JavaShop(ReplogClient client) {
  private static final String JSON = "application/json";
  private static final AppendOptions PLAIN = AppendOptions.NONE;

  private record Page(List<Json> values, String offset) {}

  private record Stock(long left, String offset) {}

  private static byte[] bytes(Object json) {
    return json.toString().getBytes(UTF_8);
  }

  private static Write append(String stream, AppendOptions options, Map<String, ?> event) {
    return Write.append(stream, options, JSON, bytes(Json.object(event)));
  }

  private Page read(String name, String offset) throws ClientException {
    List<String> values = new ArrayList<>();
    String end = client.stream(name).read(offset, page -> values.addAll(page.jsonValues()));
    return new Page(values.stream().map(Json::parse).toList(), end);
  }

  /** Returns the values of the last append; none if the stream is absent. */
  private List<String> lastOf(String name) throws ClientException {
    List<String> values = new ArrayList<>();
    try {
      client.stream(name).readLast(1, page -> values.addAll(page.jsonValues()));
    } catch (ProblemException e) {
      if (e.problem().status() != 404) {
        throw e;
      }
    }
    return values;
  }

  private boolean tryCommit(List<Write> writes) throws ClientException {
    try {
      client.commit(writes);
      return true;
    } catch (ClientException e) {
      if (e.isOutcomeUnknown()
          || (e instanceof ProblemException p && p.problem().status() == 412)) {
        return false;
      }
      throw e;
    }
  }

  String deliver(String item, int count, String key) throws ClientException {
    return client.stream("java/stock/" + item)
        .appendWith(PLAIN.withKey(key).withCreate(true), JSON, bytes(count));
  }

  private Stock stockOf(String item) throws ClientException {
    String snapshots = "java/snapshots/stock/" + item;
    Stock from = new Stock(0, BEGINNING);
    for (String snapshot : lastOf(snapshots)) {
      List<Json> pair = Json.parse(snapshot).list();
      from = new Stock(pair.get(0).number(), pair.get(1).text());
    }
    Page page = read("java/stock/" + item, from.offset);
    long left = from.left + page.values.stream().mapToLong(Json::number).sum();
    if (page.values.size() >= 100) {
      var options = PLAIN.withCreate(Settings.NONE.withCaps(Caps.NONE.withAppends(1)));
      client.stream(snapshots)
          .appendWith(options, JSON, bytes("[[%d,\"%s\"]]".formatted(left, page.offset)));
    }
    return new Stock(left, page.offset);
  }

  String place(String order, String item, int count) throws ClientException {
    if (count < 1) {
      throw new IllegalArgumentException("an order needs at least one item");
    }
    while (true) {
      Stock stock = stockOf(item);
      if (!lastOf("java/orders/" + order).isEmpty()) {
        return "placed";
      }
      if (stock.left < count) {
        return "sold out";
      }
      long due = System.currentTimeMillis() + 3000;
      var event = Map.of("type", "placed", "item", item, "count", count, "due", due);
      Write creation =
          append("java/orders/" + order, PLAIN.withAt(BEGINNING).withCreate(true), event);
      Write debit =
          Write.append("java/stock/" + item, PLAIN.withAt(stock.offset), JSON, bytes(-count));
      if (tryCommit(List.of(creation, debit))) {
        return "placed";
      }
    }
  }

  private static List<Write> settle(String order, String outcome, String offset) {
    var forAWeek = PLAIN.withCreate(Settings.NONE.withTtl(Duration.ofDays(7)));
    return List.of(
        append("java/orders/" + order, PLAIN.withAt(offset), Map.of("type", outcome)),
        append("java/hooks/" + order, forAWeek, Map.of("order", order, "type", outcome)));
  }

  private static String stateOf(Page order) {
    Stream<String> types = order.values.stream().map(event -> event.text("type"));
    return types.filter(List.of("paid", "cancelled")::contains).findFirst().orElse("placed");
  }

  String pay(String order) throws ClientException {
    while (true) {
      Page page = read("java/orders/" + order, BEGINNING);
      if (!stateOf(page).equals("placed")) {
        return stateOf(page);
      }
      if (tryCommit(settle(order, "paid", page.offset))) {
        return "paid";
      }
    }
  }

  private Claim.Result cancelIfUnpaid(Claim job) throws ClientException {
    Page page = read(job.stream(), BEGINNING);
    if (!stateOf(page).equals("placed")) {
      return Claim.Result.DONE;
    }
    Json event = page.values.getFirst();
    long wait = event.number("due") - System.currentTimeMillis();
    if (wait > 0) {
      throw Wait.delay(Duration.ofMillis(wait)).orAppend();
    }
    String order = job.stream().replaceFirst("java/orders/", "");
    List<Write> writes = new ArrayList<>(settle(order, "cancelled", page.offset));
    writes.add(
        Write.append("java/stock/" + event.text("item"), JSON, bytes(event.number("count"))));
    try {
      job.finish(writes);
    } catch (CommitRefusedException e) {
      // after a mismatch, another event came first, and is the next job
      if (!e.isOffsetMismatch()) {
        throw e;
      }
    }
    return Claim.Result.DONE;
  }

  private static Claim.Result send(HttpClient http, String tenants, Claim job) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(tenants + "/" + job.stream().split("/", -1)[2]))
            .headers("Content-Type", JSON, "Idempotency-Key", job.stream())
            .POST(HttpRequest.BodyPublishers.ofString(job.page().jsonValues().getFirst()))
            .timeout(Duration.ofSeconds(5))
            .build();
    int status = http.sendAsync(request, BodyHandlers.discarding()).join().statusCode();
    return status < 300 ? Claim.Result.DONE : Claim.Result.FAILED;
  }

  /**
   * Runs the timer and the sender. Each tenant takes its webhooks below the URL in the argument.
   */
  public static void main(String[] args) throws Exception {
    try (var client = ReplogClient.fromEnvironment();
        var http = HttpClient.newHttpClient();
        var threads = Executors.newCachedThreadPool()) {
      var claims = Claim.Options.DEFAULT.withLease(Duration.ofSeconds(3));
      var options = Worker.Options.DEFAULT.withClaims(claims).withConcurrency(16);
      var limited =
          options.withMaxAttempts(8).withPause(attempt -> Duration.ofMillis(10 * attempt));
      Worker timer =
          client.worker("timer", "java/orders/", options, new JavaShop(client)::cancelIfUnpaid);
      Worker sender =
          client.worker("sender", "java/hooks/", limited, job -> send(http, args[0], job));
      threads.execute(
          () -> {
            try {
              timer.run();
            } catch (ClientException e) {
              throw new IllegalStateException(e);
            }
          });
      sender.run();
    }
  }
}
