package io.replog.client;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;

/**
 * Repeats requests as a {@link Failover} says, and stays with the node that answered last. If no
 * node has ever answered, it tries each only once, so that a wrong URL fails at once. Thread-safe.
 */
final class Retries {
  private static final long FIRST_PAUSE_MILLIS = 10;
  private static final long MAX_PAUSE_MILLIS = 500;

  private final ReplogClient client;
  private final List<URI> urls = new ArrayList<>();
  private final Duration patience;
  private volatile int current;
  private volatile boolean hasReachedNode;

  /** What a request does, which decides whether it may be repeated after a lost answer. */
  enum Kind {
    READ,
    /** A write that the node recognizes when it arrives again. */
    REPEATABLE_WRITE,
    /** Any other write. It is repeated only if no node has executed it. */
    SINGLE_WRITE
  }

  interface Request<T> {
    T sendTo(ReplogClient node) throws ClientException;
  }

  Retries(ReplogClient client, Failover failover) {
    this.client = client;
    this.patience = failover.patience();
    urls.add(client.url());
    failover.otherNodes().stream().filter(url -> !url.equals(client.url())).forEach(urls::add);
  }

  /**
   * Returns the first result.
   *
   * @throws LostAnswerException also for another failure of a write, if an earlier attempt may have
   *     succeeded
   */
  <T> T send(Kind kind, Request<T> request) throws ClientException {
    return send(kind, false, request);
  }

  /**
   * @param wasSent whether a node has taken this write before
   */
  <T> T send(Kind kind, boolean wasSent, Request<T> request) throws ClientException {
    long failedNanos = 0;
    long pauseMillis = FIRST_PAUSE_MILLIS;
    boolean isInDoubt = wasSent;
    for (int attempt = 1; ; attempt++) {
      int index = current;
      try {
        T result = request.sendTo(client.shared(urls.get(index)));
        hasReachedNode = true;
        return result;
      } catch (ClientException e) {
        int status = e instanceof ProblemException refused ? refused.problem().status() : 0;
        boolean isUnknown = e instanceof LostAnswerException || status == 504;
        boolean mayRepeat;
        if (e instanceof UnreachableException || e.getCause() instanceof SSLHandshakeException) {
          mayRepeat = hasReachedNode || attempt < urls.size();
        } else {
          hasReachedNode = true;
          mayRepeat =
              isUnknown
                  ? kind != Kind.SINGLE_WRITE
                  : status == 503 || (status == 421 && urls.size() > 1);
        }
        failedNanos = attempt == 1 ? System.nanoTime() : failedNanos;
        if (!mayRepeat
            || Duration.ofNanos(System.nanoTime() - failedNanos).compareTo(patience) >= 0
            || Thread.currentThread().isInterrupted()
            || client.isClosed()) {
          throw isInDoubt && !isUnknown
              ? new LostAnswerException(
                  urls.get(index),
                  "the outcome is unknown; a repetition failed: " + e.getMessage(),
                  e)
              : e;
        }
        isInDoubt |= isUnknown && kind != Kind.READ;
        current = (index + 1) % urls.size();
        ReplogClient.pause(Duration.ofMillis(pauseMillis));
        pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
      }
    }
  }
}
