package io.replog.config;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.it.harness.Ports;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class PortProbeTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final String HOST = LOOPBACK.getHostAddress();

  @Test
  void refusesThePortOfAServerOnlyWhileItListens() throws Exception {
    int port = Ports.free();
    try (ServerSocket server = new ServerSocket(port, 1, LOOPBACK);
        Socket _ = new Socket(LOOPBACK, port);
        Socket _ = server.accept()) { // closes first, and so lingers in TIME_WAIT
      assertThatThrownBy(() -> PortProbe.check(HOST, port)).isInstanceOf(BindException.class);
    }
    assertThatCode(() -> PortProbe.check(HOST, port)).doesNotThrowAnyException();
  }

  @Test
  void acceptsNoConnection() throws Exception {
    int port = Ports.free();
    FutureTask<Integer> probes =
        new FutureTask<>(
            () -> {
              for (int i = 0; i < 5_000; i++) {
                PortProbe.check(HOST, port);
              }
              return port;
            });
    Thread.ofPlatform().start(probes);
    do {
      assertThatThrownBy(() -> new Socket(LOOPBACK, port).close())
          .isInstanceOf(ConnectException.class);
    } while (!probes.isDone());
    probes.get();
  }
}
