package io.replog.it.harness;

import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;

/**
 * Waits with a time limit and a description of the expected state. A node that does not respond
 * counts as not in that state yet.
 */
public final class Wait {
  private static final Duration LOOK_AGAIN = Duration.ofMillis(25);

  /** A long wait asks less often, because each question takes processor time from the nodes. */
  private static final int MAX_SLOWDOWN = 4;

  private Wait() {}

  public static void until(String what, Duration atMost, Callable<Boolean> holds) {
    of(what, atMost).until(holds);
  }

  /** Waits until the assertions hold. A timeout reports the last failure. */
  public static void untilAsserted(String what, Duration atMost, ThrowingRunnable assertions) {
    of(what, atMost).untilAsserted(assertions);
  }

  /** Waits like {@link #until}, but fails at once if the process ends. */
  public static void until(
      String what, Duration atMost, ReplogProcess lives, Callable<Boolean> holds) {
    of(what, atMost)
        .failFast(lives.name() + " ended while waiting: " + what, () -> !lives.isAlive())
        .until(holds);
  }

  /** Waits until a process without a health endpoint accepts connections. */
  public static void untilListening(ReplogProcess process, int port) {
    untilListening(process, port, TestNode.TO_START);
  }

  static void untilListening(ReplogProcess process, int port, Duration atMost) {
    until(
        process.name() + " listens",
        atMost,
        process,
        () -> {
          try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
          } catch (SocketException refusedOrReset) {
            return false;
          }
        });
  }

  private static ConditionFactory of(String what, Duration atMost) {
    return Awaitility.await(what)
        .atMost(atMost)
        .pollDelay(Duration.ZERO)
        .pollInterval((polls, _) -> LOOK_AGAIN.multipliedBy(Math.min(1 + polls / 4, MAX_SLOWDOWN)))
        .ignoreException(UncheckedIOException.class);
  }
}
