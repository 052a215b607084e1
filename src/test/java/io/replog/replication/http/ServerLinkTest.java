package io.replog.replication.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.micronaut.buffer.netty.NettyReadBufferFactory;
import io.micronaut.core.io.buffer.ReadBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.replication.PeerHello;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.RecordingHandler;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/** Tests the limits of the server end of a stream with a simulated clock. */
class ServerLinkTest {
  private static final Duration LIMIT = Duration.ofSeconds(10);

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final RecordingHandler handler = new RecordingHandler();
  private final List<ServerLink> ended = new ArrayList<>();
  private ServerLink link;
  private Subscriber<? super ReadBuffer> request;

  @BeforeEach
  void open() {
    channel.freezeTime();
    link = new ServerLink(channel, LIMIT, 1 << 20, ended::add);
    handler.opened(link);
    link.setHandler(handler);
    link.read(
        subscriber -> {
          request = subscriber;
          subscriber.onSubscribe(
              new Subscription() {
                @Override
                public void request(long count) {}

                @Override
                public void cancel() {}
              });
        });
  }

  @AfterEach
  void end() {
    channel.finishAndReleaseAll();
    assertThat(handler.violations()).isEmpty();
  }

  @Test
  void closesAStreamWithoutAHello() {
    advance(LIMIT.minusMillis(1));
    assertThat(channel.isOpen()).isTrue();
    advance(Duration.ofMillis(1));
    assertNoHello();
  }

  @Test
  void closesAStreamWithAnIncompleteHello() {
    receive(PeerHello.bytes().limit(PeerHello.BYTES - 1));
    advance(LIMIT);
    assertNoHello();
  }

  @Test
  void keepsAnIdleStreamAfterTheHello() {
    advance(LIMIT.dividedBy(2));
    receive(PeerHello.bytes());
    advance(LIMIT.multipliedBy(100));
    assertThat(channel.isOpen()).isTrue();
    assertThat(handler.isOpen()).isTrue();
  }

  @Test
  void reportsTheEndOfAStreamOnce() {
    request.onComplete();
    advance(LIMIT.multipliedBy(2));
    assertThat(handler.closedBecause()).containsExactly("the peer ended the link");
    assertThat(ended).hasSize(1);
  }

  @Test
  void endsWhenManyShortMessagesAreQueued() {
    for (int i = 0; i <= HttpLink.MAX_QUEUED_MESSAGES; i++) {
      link.send(new PeerMessage.WrongCluster(new UUID(0, i)));
    }
    assertThat(link.queuedBytes()).isBetween(1L, 1L << 20);

    link.send(new PeerMessage.WrongCluster(new UUID(0, 0)));
    channel.runPendingTasks();
    assertThat(handler.closedBecause()).singleElement().asString().contains("does not read");
  }

  @Test
  void reportsTheProgressOfALongMessage() {
    AtomicInteger parts = new AtomicInteger();
    link.setHandler(
        new PeerLinkHandler() {
          @Override
          public void receiving(boolean isKeptChunk) {
            parts.incrementAndGet();
          }

          @Override
          public void received(PeerMessage message) {}

          @Override
          public void closed(String why) {}
        });
    receive(PeerHello.bytes());
    receive(ByteBuffer.allocate(4).putInt(0, 1 << 20));

    for (int i = 0; i < 60; i++) {
      receive(ByteBuffer.allocate(10_000));
    }

    assertThat(parts).hasValue(600_000 / PeerLinkHandler.PROGRESS_BYTES);
  }

  private void assertNoHello() {
    assertThat(channel.isOpen()).isFalse();
    assertThat(handler.closedBecause()).containsExactly("no hello within 10000 ms");
    assertThat(ended).hasSize(1);
  }

  private void receive(ByteBuffer bytes) {
    request.onNext(NettyReadBufferFactory.of(channel.alloc()).copyOf(bytes));
  }

  private void advance(Duration time) {
    channel.advanceTimeBy(time.toMillis(), TimeUnit.MILLISECONDS);
    channel.runScheduledPendingTasks();
    channel.runPendingTasks();
  }
}
