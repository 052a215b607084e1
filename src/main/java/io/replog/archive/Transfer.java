package io.replog.archive;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse.BodySubscriber;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** One request of {@link JdkHttpService}. It may take any time while its bytes move. */
final class Transfer {
  private volatile long movedNanos = System.nanoTime();

  /** Returns a request's body whose reads count as progress. */
  InputStream sending(InputStream body) {
    return new FilterInputStream(body) {
      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        movedNanos = System.nanoTime();
        return in.read(bytes, offset, length);
      }
    };
  }

  /** Counts the head of the response as progress, and then each part of its body. */
  <T> BodySubscriber<T> receiving(BodySubscriber<T> body) {
    return new BodySubscriber<>() {
      @Override
      public void onSubscribe(Flow.Subscription subscription) {
        movedNanos = System.nanoTime();
        body.onSubscribe(subscription);
      }

      @Override
      public void onNext(List<ByteBuffer> part) {
        movedNanos = System.nanoTime();
        body.onNext(part);
      }

      @Override
      public void onError(Throwable failure) {
        body.onError(failure);
      }

      @Override
      public void onComplete() {
        body.onComplete();
      }

      @Override
      public CompletionStage<T> getBody() {
        return body.getBody();
      }
    };
  }

  /** Waits for the response, unless no byte moves for this long. */
  <T> T await(Future<T> response, Duration silence)
      throws ExecutionException, InterruptedException, TimeoutException {
    while (true) {
      long moved = movedNanos;
      try {
        return response.get(moved + silence.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        if (movedNanos == moved) {
          throw e;
        }
      }
    }
  }
}
