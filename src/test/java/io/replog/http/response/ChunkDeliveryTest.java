package io.replog.http.response;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.micronaut.core.io.buffer.ReadBuffer;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.local.LocalServerChannel;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/** The way of a chunk from a reader thread, which is the test's, to a real event loop. */
class ChunkDeliveryTest {
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
  private final Channel channel = new LocalServerChannel();
  private final Queue<Runnable> readers = new ConcurrentLinkedQueue<>();
  private final List<Object> signals = new CopyOnWriteArrayList<>();
  private int chunks;
  private volatile boolean failsToWrite;

  @BeforeEach
  void subscribe() {
    loop.register(channel).syncUninterruptibly();
    channel.bind(LocalAddress.ANY).syncUninterruptibly();
    new ChunkPublisher(() -> new byte[++chunks], new ClientConnection(channel), readers::add)
        .subscribe(new Client());
  }

  @AfterEach
  void stop() {
    loop.shutdownGracefully(0, 10, SECONDS).syncUninterruptibly();
  }

  @Test
  void aChunkThatTheLoopMakesOvertakesNoneFromAReader() {
    makeAChunkJustBefore(() -> readers.remove().run());

    assertThat(signals).containsExactly(1, 2);
  }

  @Test
  void aChunkIsDroppedIfTheConnectionClosesOnItsWay() {
    makeAChunkJustBefore(() -> channel.close().addListener(_ -> signals.add("closed")));

    assertThat(signals).containsExactly("closed");
  }

  @Test
  void aChunkThatCannotBeWrittenEndsTheResponse() {
    makeAChunkJustBefore(() -> failsToWrite = true);
    readers.remove().run();

    assertThat(signals).singleElement().isInstanceOf(OutOfMemoryError.class);
    assertThat(chunks).isOne();
  }

  /** The loop runs the task while the chunk waits in its queue. */
  private void makeAChunkJustBefore(Runnable task) {
    CompletableFuture<Void> isMade = new CompletableFuture<>();
    var done =
        loop.submit(
            () -> {
              isMade.join();
              task.run();
            });
    readers.remove().run();
    isMade.complete(null);
    done.syncUninterruptibly();
    loop.submit(() -> {}).syncUninterruptibly();
  }

  private final class Client implements Subscriber<ReadBuffer> {
    @Override
    public void onSubscribe(Subscription subscription) {
      subscription.request(2);
    }

    @Override
    public void onNext(ReadBuffer chunk) {
      if (failsToWrite) {
        throw new OutOfMemoryError("direct memory");
      }
      signals.add(chunk.readable());
    }

    @Override
    public void onError(Throwable failure) {
      signals.add(failure);
    }

    @Override
    public void onComplete() {
      signals.add("complete");
    }
  }
}
