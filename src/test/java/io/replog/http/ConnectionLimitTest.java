package io.replog.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.config.HttpLimits;
import io.replog.http.access.AccessSettings;
import io.replog.http.connection.AcceptThrottle;
import io.replog.http.tenant.ConnectionLimit;
import io.replog.http.tenant.FairQueueHandler;
import io.replog.http.tenant.Tenant;
import io.replog.trust.MutualTls;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which connections a node evicts at its limit. */
@Timeout(60)
class ConnectionLimitTest {
  private static final int LIMIT = 30;
  private static final Duration NEVER = Duration.ofHours(1);
  private static final String WEB = "the-token-of-the-web-shop";
  private static final String GREEDY = "the-token-of-a-greedy-client";

  private final MutualTls tls = TestIdentities.tls("ours");
  private final Tokens tokens = Tokens.parse("web append " + WEB + "\ngreedy metrics " + GREEDY);
  private final List<Socket> sockets = new ArrayList<>();

  @AutoClose
  private final Api api =
      Api.guarded(
          new AccessSettings(() -> tokens, tls, false, false),
          new HttpLimits(LIMIT, LIMIT, NEVER, NEVER, NEVER));

  @AfterEach
  void closeSockets() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Test
  void theServerThrottlesItsListener() throws IOException {
    assertThat(isServed(connect(), WEB)).isTrue();
    assertThat(api.newestConnection().parent().pipeline().get(AcceptThrottle.class)).isNotNull();
  }

  @Test
  void newConnectionsOfAKnownAddressDoNotShareTheTimeOfUnknownAddresses() throws IOException {
    assertThat(isServed(connect(), "an-unknown-token")).isTrue();
    Channel unknown = api.newestConnection();
    Channel known;
    do {
      assertThat(isServed(connect(), "an-unknown-token")).isTrue();
      known = api.newestConnection();
    } while (!known.eventLoop().equals(unknown.eventLoop()));

    assertThat(List.of(unknown, known))
        .extracting(channel -> channel.pipeline().get(FairQueueHandler.class))
        .extracting("slice")
        .doesNotHaveDuplicates();
  }

  /**
   * @param token the token of the flood's requests; null if the flood sends nothing
   */
  @ParameterizedTest
  @NullSource
  @ValueSource(strings = {"an-unknown-token", GREEDY})
  void aFloodOfConnectionsLocksOutNeitherClientsNorProbesNorNodes(String token) throws IOException {
    Socket client = connect();
    Socket node = connectAsNode();
    assertThat(isServed(client, WEB) && isServed(node, "")).isTrue();

    List<Socket> flood = new ArrayList<>();
    for (int i = 0; i < 3 * LIMIT; i++) {
      flood.add(connect());
      assertThat(token == null || isServed(flood.getLast(), token)).isTrue();
    }

    assertThat(isServed(client, WEB)).as("established client").isTrue();
    assertThat(isServed(node, "")).as("established node").isTrue();
    assertThat(isServed(connectAsNode(), "")).as("new node").isTrue();
    assertThat(isServed(connect(), WEB)).as("new client").isTrue();
    assertThat(isServed(connect(), "")).as("probe").isTrue();
    int survivors = 0;
    for (Socket socket : flood) {
      survivors += isServed(socket, "") ? 1 : 0;
    }
    assertThat(survivors).isLessThan("an-unknown-token".equals(token) ? LIMIT / 4 : LIMIT);
  }

  @Test
  void silentConnectionsOfNodesLockOutNobody() throws IOException {
    for (int i = 0; i < 2 * LIMIT; i++) {
      assertThat(isServed(connectAsNode(), "")).isTrue();
    }

    assertThat(isServed(connect(), WEB)).as("new client").isTrue();
    assertThat(isServed(connect(), "")).as("probe").isTrue();
  }

  @Test
  void sheddingClosesTheConnectionsOfClientsAndNeverThoseOfNodes() {
    ConnectionLimit limit = new ConnectionLimit(LIMIT);
    List<EmbeddedChannel> channels = new ArrayList<>();
    for (String name : List.of("greedy", "greedy", "web", "", "", "")) {
      channels.add(new EmbeddedChannel(DefaultChannelId.newInstance()));
      limit.admit(channels.getLast());
      limit.assign(
          channels.getLast(), name.isEmpty() ? new Tenant.Nodes() : new Tenant.Client(name));
    }

    assertThat(limit.shedTo(2)).isEqualTo(1);
    channels.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(channels).filteredOn(one -> !one.isOpen()).containsExactly(channels.getFirst());

    assertThat(List.of(limit.shedTo(0), limit.shedTo(0))).containsExactly(2, 0);

    channels.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(channels)
        .map(EmbeddedChannel::isOpen)
        .containsExactly(false, false, false, true, true, true);
  }

  @Test
  void aFloodOfEmptyConnectionsEvictsItsOwnAndNotThoseOfOtherAddresses() {
    ConnectionLimit limit = new ConnectionLimit(LIMIT, () -> 0);
    EmbeddedChannel newcomer = admitted(limit, 1);
    for (int i = 0; i < 3 * LIMIT; i++) {
      admitted(limit, 2);
    }

    newcomer.runPendingTasks();
    assertThat(newcomer.isOpen()).isTrue();
    assertThat(limit.open()).isEqualTo(LIMIT);
  }

  @Test
  void aFloodFromManyAddressesEvictsNoNewConnectionOfAKnownAddress() {
    ConnectionLimit limit = new ConnectionLimit(LIMIT, () -> 0);
    limit.assign(admitted(limit, 1), new Tenant.Client("web"));
    EmbeddedChannel known = admitted(limit, 1);
    for (int i = 0; i < 3 * LIMIT; i++) {
      admitted(limit, 2 + i);
    }

    known.runPendingTasks();
    assertThat(known.isOpen()).isTrue();
    assertThat(limit.sourceOf(known).isKnown()).isTrue();
  }

  @Test
  void severalConnectionsOfOneClientEvictOldSilentOnesAndNotEachOther() {
    AtomicLong nanos = new AtomicLong();
    ConnectionLimit limit = new ConnectionLimit(LIMIT, nanos::get);
    for (int i = 0; i < LIMIT; i++) {
      admitted(limit, 2 + i);
    }
    nanos.set(Duration.ofSeconds(2).toNanos());

    var ofClient = List.of(admitted(limit, 1), admitted(limit, 1), admitted(limit, 1));

    ofClient.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(ofClient).allMatch(EmbeddedChannel::isOpen);
  }

  private static EmbeddedChannel admitted(ConnectionLimit limit, int host) {
    EmbeddedChannel channel =
        new EmbeddedChannel(DefaultChannelId.newInstance()) {
          @Override
          protected SocketAddress remoteAddress0() {
            return new InetSocketAddress(InetAddress.ofLiteral("192.0.2." + host), 1);
          }
        };
    limit.admit(channel);
    return channel;
  }

  private Socket connect() throws IOException {
    sockets.add(api.connect());
    return sockets.getLast();
  }

  private Socket connectAsNode() throws IOException {
    return tls.context().getSocketFactory().createSocket(connect(), "localhost", 0, true);
  }

  private static boolean isServed(Socket socket, String token) throws IOException {
    String request = "GET /health/liveness HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ";
    StringBuilder head = new StringBuilder();
    try {
      socket.getOutputStream().write((request + token + "\r\n\r\n").getBytes(UTF_8));
      while (head.indexOf("\r\n\r\n") < 0) {
        int next = socket.getInputStream().read();
        if (next < 0) {
          return false;
        }
        head.append((char) next);
      }
      String length = head.toString().replaceAll("(?is).*content-length: (\\d+).*", "$1");
      socket.getInputStream().skipNBytes(Integer.parseInt(length));
      return head.toString().startsWith("HTTP/1.1 200");
    } catch (SocketException reset) {
      return false;
    }
  }
}
