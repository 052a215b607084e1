package io.replog.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Hash;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.Replicate;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the guarantees that nodes need from every transport. Each implementation has a subclass.
 */
public abstract class PeerTransportContract {
  /** The transport under test must close a link when more bytes than this are queued. */
  protected static final long QUEUE_LIMIT = 8 << 20;

  protected final RecordingHandler opener = new RecordingHandler();
  private final RecordingHandler accepter = new RecordingHandler();

  /** The transport under test. */
  protected abstract PeerTransport transport();

  /**
   * Starts a node that accepts streams and returns its URL.
   *
   * @param accept returns the handler of a new link, or null to reject the stream
   */
  protected abstract String listen(Function<PeerLink, @Nullable PeerLinkHandler> accept);

  /** A URL on which no server listens. */
  protected abstract String unusedUrl();

  /** Waits until a condition is true, and fails after a timeout. */
  protected abstract void await(BooleanSupplier condition);

  /** Runs all tasks, each on its own thread if the transport uses threads. */
  protected abstract void inParallel(List<Runnable> tasks);

  /** Makes the node of {@link #listen} stop reading, as if it were stopped by a signal. */
  protected abstract void stall();

  /** Makes the node read again. */
  protected abstract void resume();

  @AfterEach
  void noGuaranteeIsViolated() {
    if (opener.isOpen()) {
      opener.link().close();
      await(() -> !opener.isOpen() && !accepter.isOpen());
    }
    assertThat(opener.violations()).isEmpty();
    assertThat(accepter.violations()).isEmpty();
    assertThat(opener.closedBecause()).hasSize(1);
    assertThat(accepter.closedBecause()).hasSizeLessThanOrEqualTo(1);
  }

  private void connect() {
    transport().open(listen(accepter::accept), opener::opened, opener);
    await(() -> opener.isOpen() && accepter.isOpen());
  }

  private static List<PeerMessage> messages(long seed, int count) {
    RandomMessages random = new RandomMessages(seed);
    List<PeerMessage> messages = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      messages.add(random.next());
    }
    return messages;
  }

  protected static Replicate entries(int bytes) {
    Hash hash = Hash.of(new byte[Hash.BYTES]);
    Mastership mastership = new Mastership(new UUID(1, 2), 3, new UUID(4, 5));
    return new Replicate(mastership, 6, hash, 7, true, ByteBuffer.allocate(bytes));
  }

  @Test
  void bothEndsKnowTheVersionWhenTheLinkOpens() {
    connect();
    assertThat(opener.link().peerVersion()).isNotEmpty().isEqualTo(accepter.link().peerVersion());
  }

  @Test
  void deliversMessagesInOrderInBothDirections() {
    connect();
    List<PeerMessage> requests = messages(1, 500);
    List<PeerMessage> responses = messages(2, 500);
    for (int i = 0; i < 500; i++) {
      opener.link().send(requests.get(i));
      accepter.link().send(responses.get(i));
    }
    await(() -> accepter.count() == 500 && opener.count() == 500);
    assertThat(accepter.received()).isEqualTo(requests);
    assertThat(opener.received()).isEqualTo(responses);
  }

  @Test
  void aHandlerCanSendWhileItReceives() {
    accepter.reacting(PeerLink::send);
    opener.reacting(
        (link, message) -> {
          if (((HashRequest) message).sequence() < 100) {
            link.send(RandomMessages.numbered(((HashRequest) message).sequence() + 1));
          }
        });
    connect();
    opener.link().send(RandomMessages.numbered(1));
    await(() -> opener.count() == 100);
  }

  @Test
  void deliversAMessageSentDuringAcceptAfterTheOpening() {
    String url =
        listen(
            link -> {
              accepter.accept(link);
              link.send(RandomMessages.numbered(1));
              return accepter;
            });
    transport().open(url, opener::opened, opener);
    await(() -> opener.count() == 1);
    assertThat(opener.received()).containsExactly(RandomMessages.numbered(1));
  }

  @Test
  void deliversALongMessage() {
    connect();
    Replicate entries = entries(12 << 20);
    opener.link().send(entries);
    opener.link().send(RandomMessages.numbered(1));
    await(() -> accepter.count() == 2);
    assertThat(accepter.received().getFirst().equals(entries)).isTrue();
    await(() -> opener.link().queuedBytes() == 0);
  }

  @Test
  void theOpenerClosesBothEnds() {
    connect();
    opener.link().close();
    opener.link().close();
    await(() -> !opener.isOpen() && !accepter.isOpen());
    opener.link().send(RandomMessages.numbered(1));
    accepter.link().send(RandomMessages.numbered(1));
    assertThat(opener.link().queuedBytes()).isZero();
    assertThat(accepter.link().queuedBytes()).isZero();
  }

  @Test
  void theAccepterClosesBothEnds() {
    connect();
    accepter.link().close();
    await(() -> !opener.isOpen() && !accepter.isOpen());
  }

  @Test
  void deliversNoMessageAfterAHandlerHasClosedTheLink() {
    accepter.reacting((link, message) -> link.close());
    connect();
    messages(3, 10).forEach(opener.link()::send);
    await(() -> !opener.isOpen() && !accepter.isOpen());
    assertThat(accepter.count()).isEqualTo(1);
  }

  @Test
  void reportsAFailedConnection() {
    transport().open(unusedUrl(), opener::opened, opener);
    await(() -> !opener.closedBecause().isEmpty());
  }

  @Test
  void reportsARejectedStream() {
    transport().open(listen(link -> null), opener::opened, opener);
    await(() -> !opener.closedBecause().isEmpty());
  }

  @Test
  void keepsTheOrderOfEachThread() {
    connect();
    int threads = 4;
    int each = 5000;
    List<Runnable> tasks = new ArrayList<>();
    for (int t = 0; t < threads; t++) {
      long first = t * 1_000_000L;
      tasks.add(
          () ->
              LongStream.range(first, first + each)
                  .forEach(i -> opener.link().send(RandomMessages.numbered(i))));
    }
    inParallel(tasks);
    await(() -> accepter.count() == threads * each);
    for (int t = 0; t < threads; t++) {
      long thread = t;
      assertThat(
              accepter.received().stream()
                  .mapToLong(message -> ((HashRequest) message).sequence())
                  .filter(i -> i / 1_000_000 == thread))
          .hasSize(each)
          .isSorted();
    }
  }

  @Test
  void aStalledPeerReceivesTheQueueWhenItReadsAgain() {
    connect();
    stall();
    long sent = 0;
    while (opener.link().queuedBytes() < QUEUE_LIMIT / 2) {
      opener.link().send(entries(64 << 10));
      sent++;
      assertThat(sent).isLessThan(10_000);
      pause();
    }
    resume();
    int expected = (int) sent;
    await(() -> accepter.count() == expected);
    await(() -> opener.link().queuedBytes() == 0);
  }

  @Test
  void closesTheLinkOfAStalledPeerAboveTheQueueLimit() {
    connect();
    stall();
    for (int i = 0; i < 10_000 && opener.isOpen(); i++) {
      opener.link().send(entries(64 << 10));
      assertThat(opener.link().queuedBytes()).isLessThan(QUEUE_LIMIT + (1 << 20));
      pause();
    }
    await(() -> !opener.isOpen());
    assertThat(opener.closedBecause().getFirst()).contains("does not read").contains("8388608");
    resume();
    await(() -> !accepter.isOpen());
  }

  /** Gives a transport with its own threads time to work. */
  protected void pause() {}
}
