package io.replog.archive;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The store of a command, which repeats a request during an outage. Until the store has served one
 * request, each failure is final, so that a wrong URL fails at once.
 */
final class PatientStore implements ObjectStore {
  private static final long FIRST_PAUSE_MILLIS = 250;
  private static final long LONGEST_PAUSE_MILLIS = 4000;

  private final ObjectStore store;
  private final Duration patience;
  private final Consumer<String> warnings;
  private final AtomicInteger failingRequests = new AtomicInteger();
  private volatile boolean hasBeenServed;

  PatientStore(ObjectStore store, Duration patience, Consumer<String> warnings) {
    this.store = store;
    this.patience = patience;
    this.warnings = warnings;
  }

  @Override
  public boolean create(String key, ByteBuffer... content) {
    return send(() -> store.create(key, content));
  }

  @Override
  public byte @Nullable [] read(String key, int position, int length) {
    return this.<byte @Nullable []>send(() -> store.read(key, position, length));
  }

  @Override
  public List<String> list(String directory, String after, int limit) {
    return send(() -> store.list(directory, after, limit));
  }

  @Override
  public SequencedMap<String, String> listWithMd5(String directory, String after, int limit) {
    return send(() -> store.listWithMd5(directory, after, limit));
  }

  @Override
  public void delete(String key) {
    var _ =
        send(
            () -> {
              store.delete(key);
              return true;
            });
  }

  @Override
  public boolean keepsVersions() {
    return store.keepsVersions();
  }

  @Override
  public void settle(String directory) {
    store.settle(directory);
  }

  private <T extends @Nullable Object> T send(Supplier<T> request) {
    try {
      T result = request.get();
      hasBeenServed = true;
      return result;
    } catch (ArchiveException.Unavailable e) {
      if (!hasBeenServed) {
        throw e;
      }
      try {
        if (failingRequests.getAndIncrement() == 0) {
          warnings.accept(e.getMessage() + "; trying again for " + patience.toSeconds() + " s");
        }
        return repeat(request);
      } finally {
        failingRequests.decrementAndGet();
      }
    }
  }

  private <T extends @Nullable Object> T repeat(Supplier<T> request) {
    long end = System.nanoTime() + patience.toNanos();
    for (long pause = FIRST_PAUSE_MILLIS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS)) {
      try {
        Thread.sleep(pause);
        return request.get();
      } catch (ArchiveException.Unavailable e) {
        if (System.nanoTime() - end >= 0) {
          throw e;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new ArchiveException("interrupted while waiting for the archive", e);
      }
    }
  }
}
