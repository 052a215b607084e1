package io.replog.http.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class RoundRobinExecutorTest {
  @Test
  void aTenantWaitsForOneTaskOfEachOtherTenant() {
    List<String> order = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> allQueued = new CompletableFuture<>();
    try (var pool = new RoundRobinExecutor(1, Thread.ofPlatform().factory())) {
      pool.execute(allQueued::join);
      for (String task : List.of("a1", "a2", "a3", "b1", "b2")) {
        pool.execute(
            new RoundRobinExecutor.Task(
                new Tenant.Client(task.substring(0, 1)), () -> true, () -> order.add(task)));
      }
      allQueued.complete(null);
    }
    assertThat(order).containsExactly("a1", "b1", "a2", "b2", "a3");
  }

  @Test
  void handshakesOfKnownAddressesAlternateWithTheNewestOfAllOthers() {
    assertThat(orderOfHandshakes("a1", "a2", "b1", "K1", "K2", "c1", "d1"))
        .containsExactly("d1", "K2", "c1", "K1", "b1", "a2", "a1");
  }

  @Test
  void begunHandshakesPrecedeNewOnes() {
    assertThat(orderOfHandshakes("K1", "K2+", "K3", "K4+", "K5"))
        .containsExactly("K2+", "K4+", "K5", "K3", "K1");
    assertThat(orderOfHandshakes("a1+", "b1", "c1+", "d1"))
        .containsExactly("a1+", "c1+", "d1", "b1");
  }

  @Test
  void theBegunHandshakesOfOneAddressTakeTurnsWithOtherAddresses() {
    assertThat(orderOfHandshakes("b1", "a1+", "a2+", "a3+", "a4", "K1"))
        .containsExactly("a1+", "K1", "a2+", "b1", "a3+", "a4");
  }

  /** The letter of a task is its address, K is a known address, and + marks a continuation. */
  private static List<String> orderOfHandshakes(String... tasks) {
    List<String> order = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> running = new CompletableFuture<>();
    CompletableFuture<Void> allQueued = new CompletableFuture<>();
    try (var pool = new RoundRobinExecutor(1, Thread.ofPlatform().factory())) {
      pool.execute(
          () -> {
            running.complete(null);
            allQueued.join();
          });
      running.join();
      for (String task : tasks) {
        var source = new RoundRobinExecutor.Source(task.substring(0, 1), task.startsWith("K"));
        pool.execute(
            new RoundRobinExecutor.Task(
                source, () -> true, () -> order.add(task), task.endsWith("+")));
      }
      allQueued.complete(null);
    }
    return order;
  }

  @Test
  void tasksOfClientsThatHaveLeftDoNotAccumulate() {
    CompletableFuture<Void> allQueued = new CompletableFuture<>();
    CompletableFuture<Void> wanted = new CompletableFuture<>();
    int queued;
    try (var pool = new RoundRobinExecutor(1, Thread.ofPlatform().factory())) {
      pool.execute(allQueued::join);
      pool.execute(() -> wanted.complete(null));
      for (int i = 0; i < 10_000; i++) {
        pool.execute(
            new RoundRobinExecutor.Task(Tenant.Unauthenticated.NEW, () -> false, () -> {}));
      }
      queued = pool.getQueue().size();
      allQueued.complete(null);
    }
    assertThat(queued).isLessThan(300);
    assertThat(wanted).isCompleted();
  }
}
