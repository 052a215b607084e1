package io.replog.it.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Appends 0, 1, 2 and so on to streams, through all masters in turn, until it is closed. */
final class SteadyProducer implements AutoCloseable {
  private static final String STREAMS = "/v1/stream/";
  private static final String TEXT = "text/plain";

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final List<TestNode> masters;
  private final List<String> names;
  private final Future<?> appends;
  private int attempts;

  SteadyProducer(TestCluster cluster) {
    this(cluster, List.of("steady"));
  }

  private SteadyProducer(TestCluster cluster, List<String> names) {
    this.names = names;
    masters = cluster.masters();
    for (String name : names) {
      cluster.awaitActive().api().send("PUT", STREAMS + name, TEXT, new byte[0]).expect(201);
    }
    appends = thread.scheduleWithFixedDelay(this::append, 0, 50, TimeUnit.MILLISECONDS);
  }

  /** Appends each number to two streams, in one commit. */
  static SteadyProducer ofCommits(TestCluster cluster) {
    return new SteadyProducer(cluster, List.of("debit", "credit"));
  }

  /** Waits for ten more appends. Fails if a master has rejected one for good. */
  void awaitProgress() {
    int goal = acknowledged.get() + 10;
    Wait.until(
        "the producer appends",
        TestNode.TO_START,
        () -> appends.isDone() || acknowledged.get() >= goal);
    if (appends.isDone()) {
      throw new AssertionError("the producer has failed", appends.exceptionNow());
    }
  }

  /** The node must have each acknowledged number once, and in order. */
  void assertServedBy(NodeApi node) {
    int count = acknowledged.get();
    for (String name : names) {
      Wait.until(
          node.url() + " serves " + count + " numbers in " + name,
          TestNode.TO_START,
          () -> {
            List<String> numbers =
                LongLivedData.read(node, STREAMS + name).expect(200).body().lines().toList();
            assertThat(numbers)
                .isEqualTo(IntStream.range(0, numbers.size()).mapToObj(String::valueOf).toList());
            return numbers.size() >= count;
          });
    }
  }

  /** If a master is down or cannot commit now, the next call repeats the number. */
  private void append() {
    String number = "" + acknowledged.get();
    NodeApi master = masters.get(attempts++ % masters.size()).api();
    Answer answer;
    try {
      answer = names.size() == 1 ? appendAlone(master, number) : commit(master, number);
    } catch (UncheckedIOException isDown) {
      return;
    }
    assertThat(answer.status()).as("%s", answer).isIn(200, 204, 421, 502, 503, 504);
    if (answer.status() < 300) {
      acknowledged.incrementAndGet();
    }
  }

  private Answer appendAlone(NodeApi master, String number) {
    String[] headers = {"Producer-Id", "steady", "Producer-Epoch", "0", "Producer-Seq", number};
    return master.send("POST", STREAMS + names.getFirst(), TEXT, line(number), headers);
  }

  private Answer commit(NodeApi master, String number) {
    String data = Base64.getEncoder().encodeToString(line(number));
    return master.post(
        "/v1/writes",
        """
        {"atomic":true,"writes":[
          {"stream":"%s","base64":"%s","contentType":"text/plain",
           "producer":{"id":"steady","epoch":0,"seq":%s}},
          {"stream":"%s","base64":"%s","contentType":"text/plain"}]}
        """
            .formatted(names.getFirst(), data, number, names.getLast(), data));
  }

  private static byte[] line(String number) {
    return (number + "\n").getBytes(UTF_8);
  }

  @Override
  public void close() {
    thread.close();
  }
}
