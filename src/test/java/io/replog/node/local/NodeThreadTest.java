package io.replog.node.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests turns and timers on an event loop that the test runs step by step, with a clock that the
 * test advances. Only tests of two threads use real threads, and no test waits for time to pass.
 */
@Timeout(60)
class NodeThreadTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final MockTicker clock = Ticker.newMockTicker();
  private final EmbeddedChannel loop = EmbeddedChannel.builder().ticker(clock).build();
  private final List<Throwable> fatal = new ArrayList<>();
  private final NodeThread node = new NodeThread(loop.eventLoop(), clock::nanoTime, fatal::add);
  private final List<String> ran = new ArrayList<>();

  @AfterEach
  void close() {
    loop.finishAndReleaseAll();
  }

  /** Runs the event loop until nothing is due. */
  private void run() {
    while (loop.hasPendingTasks()) {
      loop.runPendingTasks();
    }
  }

  private void pass(Duration time) {
    clock.advance(time.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Test
  void runsNoTaskBeforeTheStart() {
    node.execute(() -> ran.add("first"));
    node.execute(() -> ran.add("second"));
    run();
    assertThat(ran).isEmpty();
    node.start();
    run();
    assertThat(ran).containsExactly("first", "second");
  }

  @Test
  void aTimerOvertakesABacklogOfLowPriority() {
    node.execute(() -> node.schedule(Duration.ofMillis(250), () -> ran.add("heartbeat")));
    for (int i = 0; i < 20; i++) {
      node.executeWithLowPriority(
          () -> {
            pass(Duration.ofMillis(100));
            ran.add("batch");
          });
    }
    node.start();
    run();
    assertThat(ran).hasSize(21);
    assertThat(ran.indexOf("heartbeat")).isBetween(3, 4);
  }

  @Test
  void aTaskOfLowPriorityDoesNotStarve() {
    for (int i = 0; i < 20; i++) {
      node.execute(
          () -> {
            pass(Duration.ofMillis(100));
            ran.add("read");
          });
    }
    node.executeWithLowPriority(() -> ran.add("append"));
    node.start();
    run();
    assertThat(ran).startsWith("read", "append");
  }

  @Test
  void runsEndOfTurnTasksAfterAllWaitingTasks() {
    node.execute(
        () -> {
          node.atEndOfTurn(() -> ran.add("end"));
          node.execute(() -> ran.add("third"));
          ran.add("first");
        });
    node.execute(() -> ran.add("second"));
    node.start();
    run();
    assertThat(ran).containsExactly("first", "second", "third", "end");
  }

  @Test
  void endOfTurnTasksThatAddEachOtherDoNotStarveTheMailbox() {
    node.execute(() -> repeatAtEndOfTurn(1000));
    node.start();
    node.execute(() -> node.atEndOfTurn(() -> node.execute(() -> ran.add("mailbox"))));
    run();
    assertThat(ran).containsExactly("mailbox", "last repetition");
  }

  private void repeatAtEndOfTurn(int times) {
    node.atEndOfTurn(
        times == 0 ? () -> ran.add("last repetition") : () -> repeatAtEndOfTurn(times - 1));
  }

  /**
   * An event loop runs submitted tasks until none is left, and neither reads nor fires timers
   * before that. So the next turn must be scheduled as a timer.
   */
  @Test
  void aFloodOfTasksDelaysNeitherTimersNorTheNetwork() throws Exception {
    int flood = 1_000_000;
    try (var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory())) {
      EventLoop real = loops.next();
      NodeThread flooded = new NodeThread(real, System::nanoTime, fatal::add);
      int[] tasks = {0};
      CompletableFuture<Integer> endOfTurn = new CompletableFuture<>();
      CompletableFuture<Integer> timer = new CompletableFuture<>();
      Runnable again =
          new Runnable() {
            @Override
            public void run() {
              if (++tasks[0] < flood) {
                flooded.execute(this);
              }
            }
          };
      flooded.execute(() -> flooded.atEndOfTurn(() -> endOfTurn.complete(tasks[0])));
      flooded.execute(again);
      real.execute(
          () -> {
            flooded.start();
            var _ = real.schedule(() -> timer.complete(tasks[0]), 0, TimeUnit.NANOSECONDS);
          });

      assertThat(endOfTurn.get()).as("tasks before the end of the turn").isLessThan(2000);
      assertThat(timer.get()).as("tasks before the timer").isLessThan(2000);
      flooded.close();
    }
  }

  /** A turn ends after a long task, so that its end-of-turn tasks do not wait for a second one. */
  @Test
  void runsEachLongTaskInItsOwnTurn() {
    for (String task : List.of("first", "second")) {
      node.execute(
          () -> {
            node.atEndOfTurn(() -> ran.add("end of " + task));
            pass(Duration.ofMillis(25));
            ran.add(task);
          });
    }
    node.start();
    run();
    assertThat(ran).containsExactly("first", "end of first", "second", "end of second");
  }

  @Test
  void runsTimersInTurnsUnlessTheyAreCancelled() {
    node.start();
    node.execute(
        () -> {
          node.schedule(
              Duration.ofMillis(30),
              () -> {
                node.atEndOfTurn(() -> ran.add("end"));
                ran.add("later");
              });
          node.schedule(Duration.ofMillis(1), () -> ran.add("soon"));
          node.schedule(Duration.ofMillis(10), () -> ran.add("never")).cancel();
        });
    run();
    assertThat(ran).isEmpty();
    pass(Duration.ofMillis(29));
    run();
    assertThat(ran).containsExactly("soon");
    pass(Duration.ofMillis(1));
    run();
    assertThat(ran).containsExactly("soon", "later", "end");
  }

  /**
   * The timer has fired and its task is in the mailbox: cancelling it must still prevent the task.
   */
  @Test
  void cancelsATimerWhoseTaskIsInTheMailbox() {
    AtomicReference<NodeLoop.Timer> timer = new AtomicReference<>();
    node.start();
    node.execute(() -> timer.set(node.schedule(Duration.ofMillis(1), () -> ran.add("never"))));
    run();
    node.execute(
        () -> {
          ran.add("cancel");
          timer.get().cancel();
        });
    pass(Duration.ofMillis(1));
    loop.runScheduledPendingTasks(); // the timer alone: its task is now behind the cancellation
    assertThat(ran).isEmpty();
    run();
    assertThat(ran).containsExactly("cancel");
  }

  @Test
  void canBeClosedFromItsOwnTurn() {
    node.start();
    node.execute(
        () -> {
          node.close();
          ran.add("closed");
        });
    node.execute(() -> ran.add("never"));
    run();
    assertThat(ran).containsExactly("closed");
  }

  @Test
  void reportsAnUncaughtExceptionAndStops() {
    RuntimeException broken = new RuntimeException("broken");
    node.start();
    node.execute(
        () -> {
          throw broken;
        });
    node.execute(() -> ran.add("never"));
    run();
    assertThat(fatal).containsExactly(broken);
    assertThat(node.isAlive(LONG)).isFalse();
    assertThat(ran).isEmpty();
  }

  @Test
  void isNotAliveDuringATurnThatLastsTooLong() {
    Duration limit = Duration.ofSeconds(1);
    List<Boolean> alive = new ArrayList<>();
    node.start();
    node.execute(
        () -> {
          pass(limit.minusNanos(1));
          alive.add(node.isAlive(limit));
          pass(Duration.ofNanos(1));
          alive.add(node.isAlive(limit));
        });
    run();
    assertThat(alive).containsExactly(true, false);
    pass(LONG);
    assertThat(node.isAlive(limit)).as("between turns").isTrue();
  }

  @Test
  void closeWaitsForTheTurnAndPreventsLaterTasks() throws Exception {
    try (ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor()) {
      NodeThread real = new NodeThread(thread, System::nanoTime, fatal::add);
      CountDownLatch within = new CountDownLatch(1);
      CountDownLatch mayContinue = new CountDownLatch(1);
      real.start();
      real.execute(
          () -> {
            within.countDown();
            awaitLatch(mayContinue);
            ran.add("whole");
          });
      real.execute(() -> ran.add("never"));
      within.await();
      Thread closing = Thread.ofPlatform().start(real::close);
      Thread.State held =
          await()
              .until(
                  closing::getState,
                  state -> state == Thread.State.WAITING || state == Thread.State.TERMINATED);
      mayContinue.countDown();
      assertThat(held).isEqualTo(Thread.State.WAITING);
      closing.join();
      assertThat(ran).containsExactly("whole");
      real.execute(() -> ran.add("never"));
      thread.submit(() -> {}).get();
      assertThat(ran).containsExactly("whole");
      assertThat(real.isAlive(LONG)).isFalse();
    }
  }

  private static void awaitLatch(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void runsTheTasksOfOneThreadInOrder() throws Exception {
    try (ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor()) {
      NodeThread real = new NodeThread(thread, System::nanoTime, fatal::add);
      real.start();
      List<Integer> expected = new ArrayList<>();
      List<Integer> order = new ArrayList<>();
      for (int i = 0; i < 10_000; i++) {
        int number = i;
        expected.add(i);
        real.execute(() -> order.add(number));
      }
      CountDownLatch done = new CountDownLatch(1);
      real.execute(done::countDown);
      done.await();
      assertThat(order).isEqualTo(expected);
    }
  }
}
