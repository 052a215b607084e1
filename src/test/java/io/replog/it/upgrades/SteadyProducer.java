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
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Appends 0, 1, 2 and so on to a stream, through all masters in turn, until it is closed. */
final class SteadyProducer implements AutoCloseable {
  private static final String STREAM = "/v1/stream/steady";

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final List<TestNode> masters;
  private final Future<?> appends;
  private int attempts;

  SteadyProducer(TestCluster cluster) {
    masters = cluster.masters();
    cluster.awaitActive().api().send("PUT", STREAM, "text/plain", new byte[0]).expect(201);
    appends = thread.scheduleWithFixedDelay(this::append, 0, 50, TimeUnit.MILLISECONDS);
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
    Wait.until(
        node.url() + " serves " + count + " numbers",
        TestNode.TO_START,
        () -> {
          List<String> numbers =
              LongLivedData.read(node, STREAM).expect(200).body().lines().toList();
          assertThat(numbers)
              .isEqualTo(IntStream.range(0, numbers.size()).mapToObj(String::valueOf).toList());
          return numbers.size() >= count;
        });
  }

  /** If a master is down or cannot commit now, the next call repeats the number. */
  private void append() {
    String number = "" + acknowledged.get();
    String[] headers = {"Producer-Id", "steady", "Producer-Epoch", "0", "Producer-Seq", number};
    NodeApi master = masters.get(attempts++ % masters.size()).api();
    Answer answer;
    try {
      answer = master.send("POST", STREAM, "text/plain", (number + "\n").getBytes(UTF_8), headers);
    } catch (UncheckedIOException isDown) {
      return;
    }
    assertThat(answer.status()).as("%s", answer).isIn(200, 204, 421, 502, 503, 504);
    if (answer.status() < 300) {
      acknowledged.incrementAndGet();
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
