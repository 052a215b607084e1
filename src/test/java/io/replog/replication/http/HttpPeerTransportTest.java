package io.replog.replication.http;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerTransport;
import io.replog.replication.PeerTransportContract;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = SECONDS)
class HttpPeerTransportTest extends PeerTransportContract {
  private final HttpPeerTransport transport =
      new HttpPeerTransport(
          PeersLoop.INSTANCE,
          null,
          Duration.ofSeconds(5),
          Duration.ofSeconds(20),
          StreamServer.QUEUE_LIMIT,
          new OldPeers(System::nanoTime));
  private final StreamServer server = new StreamServer();

  @AfterEach
  void stop() {
    transport.close();
    server.close();
  }

  private static PeerLinkHandler recording(List<String> reasons) {
    return new PeerLinkHandler() {
      @Override
      public void received(PeerMessage message) {}

      @Override
      public void closed(String why) {
        reasons.add(why);
      }
    };
  }

  @Test
  void stalledNameLookupsAreSharedAndLimited() {
    List<String> reasons = new CopyOnWriteArrayList<>();
    try (var outage = StalledDns.begin()) {
      for (int i = 0; i < HostResolver.MAX_LOOKUPS; i++) {
        transport.open("http://node-" + i + ".stalled", _ -> {}, recording(reasons));
      }
      transport.open("http://node-0.stalled", _ -> {}, recording(reasons));
      transport.open("http://extra.stalled", _ -> {}, recording(reasons));
      await(() -> !reasons.isEmpty() && outage.lookups() >= HostResolver.MAX_LOOKUPS);
      assertThat(reasons)
          .containsExactly("cannot resolve extra.stalled: 200 other lookups wait for the DNS");

      String byAddress = listen(_ -> recording(reasons)).replace("localhost", "127.0.0.1");
      transport.open(byAddress, opener::opened, opener);
      await(opener::isOpen);
      opener.link().close();
      await(() -> !opener.isOpen());
    }
    assertThat(HostResolver.resolve("localhost").join().isLoopbackAddress()).isTrue();
  }

  @Test
  void onlyALimitedNumberOfLinksWaitForSilentPeers() throws IOException {
    List<String> reasons = new CopyOnWriteArrayList<>();
    PeerLinkHandler handler = recording(reasons);
    try (ServerSocket silent = new ServerSocket(0, 300, InetAddress.getLoopbackAddress())) {
      for (int i = 0; i < 257; i++) {
        transport.open("http://127.0.0.1:" + silent.getLocalPort(), _ -> {}, handler);
      }
      await(() -> !reasons.isEmpty());
      assertThat(reasons).containsExactly("no answer before 256 newer connections");

      transport.open(listen(_ -> handler), opener::opened, opener);
      await(opener::isOpen);
      opener.link().close();
      await(() -> !opener.isOpen());
    }
  }

  @Override
  protected PeerTransport transport() {
    return transport;
  }

  @Override
  protected String listen(Function<PeerLink, @Nullable PeerLinkHandler> accept) {
    return server.listen(accept);
  }

  @Override
  protected String unusedUrl() {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "http://127.0.0.1:" + socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  protected void await(BooleanSupplier condition) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(5))
        .until(condition::getAsBoolean);
  }

  @Override
  protected void inParallel(List<Runnable> tasks) {
    List<Thread> threads = tasks.stream().map(Thread.ofPlatform()::start).toList();
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  @Override
  protected void pause() {
    LockSupport.parkNanos(20_000);
  }

  @Override
  protected void stall() {
    server.stall();
  }

  @Override
  protected void resume() {
    server.resume();
  }
}
