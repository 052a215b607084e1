package io.replog.replication.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.replog.trust.TestIdentities;
import java.util.ArrayDeque;
import java.util.Queue;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the input that has arrived while the node computed a handshake. */
class StrictSslHandlerTest {
  private final Queue<Runnable> computations = new ArrayDeque<>();
  private final Queue<Runnable> turns = new ArrayDeque<>();
  private final StrictSslHandler handler =
      new StrictSslHandler(engine(false), computations::add, turns::add, _ -> {});
  private final EmbeddedChannel server = new EmbeddedChannel(handler);
  private final EmbeddedChannel client = new EmbeddedChannel(new SslHandler(engine(true)));

  private static SSLEngine engine(boolean isClient) {
    SSLEngine engine = TestIdentities.tls("ours").context().createSSLEngine("localhost", 1);
    engine.setUseClientMode(isClient);
    engine.setWantClientAuth(true);
    engine.setEnabledProtocols(new String[] {"TLSv1.2"});
    return engine;
  }

  /** Passes all output on in one read. */
  private static void send(EmbeddedChannel from, EmbeddedChannel to) {
    ByteBuf all = Unpooled.buffer();
    for (ByteBuf part; (part = from.readOutbound()) != null; part.release()) {
      all.writeBytes(part);
    }
    to.writeInbound(all);
  }

  private void compute() {
    while (!computations.isEmpty()) {
      computations.remove().run();
      server.runPendingTasks();
    }
  }

  /** The client's last records then wait behind its key exchange. */
  @BeforeEach
  void computeTheKeyExchange() {
    send(client, server);
    compute();
    send(server, client);
    send(client, server);
    compute();
  }

  @Test
  void waitingInputIsDecodedInTheTurnOfItsConnection() {
    assertThat(handler.handshakeFuture().isDone()).isFalse();

    while (!turns.isEmpty()) {
      turns.remove().run();
      compute();
    }

    assertThat(handler.handshakeFuture().isSuccess()).isTrue();
  }

  /** Netty logs a warning for each exception that no handler takes. */
  @Test
  void aComputationThatEndsAfterItsConnectionLeavesNoException() {
    var closed =
        new EmbeddedChannel(
            new StrictSslHandler(engine(false), computations::add, turns::add, _ -> {}));
    send(new EmbeddedChannel(new SslHandler(engine(true))), closed);
    var _ = closed.pipeline().firstContext().close();
    closed.runPendingTasks();

    computations.remove().run();
    closed.runPendingTasks();

    assertThatCode(closed::checkException).doesNotThrowAnyException();
  }

  @Test
  void waitingInputOfAClosedConnectionIsDiscarded() {
    server.pipeline().fireChannelInactive();

    assertThat(computations).isEmpty();
    assertThat(handler.engine().getSession().getProtocol()).isEqualTo("NONE");
  }
}
