package io.replog.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micronaut.core.io.buffer.ReadBuffer;
import io.micronaut.core.io.buffer.ReadBufferFactory;
import io.replog.http.request.BodyCollector;
import io.replog.http.request.RequestBody;
import io.replog.http.response.MemoryLimit;
import io.replog.http.response.MemoryLimit.Share;
import io.replog.http.tenant.Tenant;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.reactivestreams.Subscription;

/** Tests how long request bodies share a memory limit. */
@Timeout(60)
class BodyCollectorTest {
  private static final int ALL = RequestBody.MAX_BYTES;

  private final MemoryLimit memory = new MemoryLimit(ALL);

  /** A request body whose parts the test sends one by one. */
  private final class Upload implements Subscription {
    private final BodyCollector body;
    private final CompletableFuture<byte[]> whole;
    private boolean cancelled;

    Upload(long announced) {
      body = new BodyCollector(memory.newShare(() -> new Tenant.Client("")), announced);
      whole = body.collect(subscriber -> subscriber.onSubscribe(this));
    }

    void receives(byte[] bytes) {
      ReadBuffer part = ReadBufferFactory.getJdkFactory().adapt(bytes);
      body.onNext(part);
      assertThatThrownBy(() -> part.toArray(new byte[bytes.length], 0))
          .as("the buffer is released")
          .isInstanceOf(IllegalStateException.class);
    }

    @Override
    public void request(long count) {
      assertThat(count).isEqualTo(Long.MAX_VALUE);
    }

    @Override
    public void cancel() {
      cancelled = true;
    }
  }

  private void assertAllMemoryIsFree() {
    Share all = memory.newShare(() -> new Tenant.Client(""));
    assertThat(all.tryReserve(ALL)).isTrue();
    all.close();
  }

  @Test
  void announcedLengthsReserveNoMemory() {
    List<Upload> silent = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      silent.add(new Upload(i % 2 == 0 ? -1 : ALL));
    }
    silent.forEach(upload -> upload.receives(new byte[RequestBody.MAX_UNCOUNTED_BYTES / 2]));
    assertAllMemoryIsFree();
  }

  @Test
  void theReceivedBytesAreTheBody() throws Exception {
    Random random = new Random(1);
    for (int length : new int[] {0, 1, 1000, 16 << 10, 100_000, 3 << 20, ALL}) {
      for (long announced : new long[] {-1, length}) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        Upload upload = new Upload(announced);
        for (int at = 0; at < length; ) {
          int size = Math.min(length - at, 1 + random.nextInt(70_000));
          upload.receives(java.util.Arrays.copyOfRange(bytes, at, at + size));
          at += size;
        }
        assertThat(upload.whole).isNotDone();
        upload.body.onComplete();
        assertThat(upload.whole.get()).isEqualTo(bytes);
        upload.body.release();
        assertAllMemoryIsFree();
      }
    }
  }

  @Test
  void aBodyAboveTheMemoryLimitIsRejected() {
    Upload first = new Upload(ALL);
    first.receives(new byte[5 << 20]);
    assertThat(memory.newShare(() -> new Tenant.Client("")).tryReserve((3 << 20) + 1)).isFalse();
    Upload second = new Upload(-1);
    second.receives(new byte[RequestBody.MAX_UNCOUNTED_BYTES]);
    assertThat(second.whole).isNotDone();

    second.receives(new byte[4 << 20]);

    assertThat(second.whole)
        .isCompletedExceptionally()
        .failsWithin(java.time.Duration.ZERO)
        .withThrowableOfType(java.util.concurrent.ExecutionException.class)
        .withMessageContaining("too many long bodies");
    assertThat(second.cancelled).isTrue();
    second.receives(new byte[100]);
    second.body.release();

    first.receives(new byte[3 << 20]);
    first.body.onComplete();
    assertThat(first.whole).isCompletedWithValueMatching(bytes -> bytes.length == ALL);
    first.body.release();
    assertAllMemoryIsFree();
  }

  @Test
  void aBodyAboveTheMaximumLengthIsRejected() {
    Upload upload = new Upload(-1);
    upload.receives(new byte[ALL]);
    upload.receives(new byte[1]);
    assertThat(upload.whole)
        .failsWithin(java.time.Duration.ZERO)
        .withThrowableOfType(java.util.concurrent.ExecutionException.class)
        .withMessageContaining("a body may have");
    upload.body.release();
    assertAllMemoryIsFree();
  }

  @Test
  void anAbortedBodyReleasesItsMemory() {
    Upload upload = new Upload(-1);
    upload.receives(new byte[ALL]);
    upload.body.onError(new IOException("gone"));
    assertThat(upload.whole).isCompletedExceptionally();
    upload.body.release();
    assertAllMemoryIsFree();
  }

  /** If the announced lengths counted, these uploads would exceed the memory limit. */
  @Test
  void silentUploadsDoNotBlockOtherRequests() throws Exception {
    long all = Math.max(Runtime.getRuntime().maxMemory() / 8, ALL);
    List<Socket> silent = new ArrayList<>();
    try (Api api = Api.start()) {
      for (long taken = 0; taken <= all; taken += ALL) {
        Socket socket = api.connect();
        silent.add(socket);
        socket
            .getOutputStream()
            .write(
                ("POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                        + "Expect: 100-continue\r\n"
                        + (silent.size() % 2 == 0
                            ? "Transfer-Encoding: chunked\r\n\r\n"
                            : "Content-Length: " + ALL + "\r\n\r\n"))
                    .getBytes(ISO_8859_1));
        // the server sends 100 Continue when it begins to read the body
        assertThat(new String(socket.getInputStream().readNBytes(12), ISO_8859_1))
            .isEqualTo("HTTP/1.1 100");
      }
      String message = "m".repeat(20_000);
      assertThat(api.send(api.append("{\"message\":\"" + message + "\",\"w\":1}")).status())
          .isEqualTo(201);
      // otherwise the server would wait for these uploads when it stops
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }
}
