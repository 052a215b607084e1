package io.replog.client;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * The retry policy of every call: which failure is repeated, on which node, and after which pause.
 * A node that serves a call comes first for the next ones, and a silent node comes last. If no node
 * has ever answered the client, it tries each only once, so that a wrong URL fails at once; only a
 * worker waits for its first node. Thread-safe.
 */
final class Retries {
  private static final Duration FIRST_PAUSE = Duration.ofMillis(10);
  private static final Duration FIRST_PAUSE_OF_FEW = Duration.ofMillis(200);
  private static final Duration MAX_PAUSE = Duration.ofMillis(500);

  /** How long a call without a failover waits for a rate limit or a {@code Retry-After}. */
  private static final Duration SHORT_PATIENCE = Duration.ofSeconds(30);

  /** A shorter outage is not worth a report. */
  private static final Duration QUIET_OUTAGE = Duration.ofSeconds(1);

  private final ReplogClient client;
  private final @Nullable Failover failover;
  private final List<URI> urls = new ArrayList<>();
  private final NodeOrder order;

  /** Set if calls wait without a time limit. */
  private final @Nullable OutageListener outages;

  private final boolean waitsForFirstNode;
  private final OutageCauses causes = new OutageCauses();
  private volatile boolean hasReachedNode;

  /** What a request does, which decides whether it may be repeated after a lost answer. */
  enum Kind {
    READ,
    /** A read of a follower or a worker. An interrupt says nothing about its node. */
    POLL,
    /** A poll that is repeated without a time limit, and after any error of a server. */
    ENDLESS_READ,
    /** A write that the node recognizes when it arrives again. */
    REPEATABLE_WRITE,
    /**
     * A write that the node recognizes only while it remembers a key. Its patience counts from the
     * start of the first attempt that may have succeeded, also if other calls wait without limit.
     */
    KEYED_WRITE,
    /** Any other write. It is repeated only if no node has executed it. */
    SINGLE_WRITE
  }

  interface Attempt<T> {
    T sendTo(Transport node) throws ClientException;
  }

  /**
   * @param failover null for {@link Limits#attempts} attempts on the client's own node
   */
  Retries(ReplogClient client, @Nullable Failover failover) {
    this(client, failover, null, false);
  }

  private Retries(
      ReplogClient client,
      @Nullable Failover failover,
      @Nullable OutageListener outages,
      boolean waitsForFirstNode) {
    this.outages = outages;
    this.waitsForFirstNode = waitsForFirstNode;
    this.client = client;
    this.failover = failover;
    urls.add(client.url());
    if (failover != null) {
      failover.otherNodes().stream().filter(url -> !url.equals(client.url())).forEach(urls::add);
    }
    // a call that has no choice says nothing about which node is the better one
    order = urls.size() > 1 ? client.nodeOrder() : new NodeOrder();
  }

  /** Returns this policy without the time limit of its failover. */
  Retries waiting(OutageListener listener) {
    return new Retries(client, failover, listener, false);
  }

  /** Like {@link #waiting}, also while no node has ever answered. */
  Retries waitingFromTheStart(OutageListener listener) {
    return new Retries(client, failover, listener, true);
  }

  /** Returns the first result of a request, like {@link Call#send}. */
  <T> T send(Kind kind, Attempt<T> request) throws ClientException {
    return call(kind).send(request);
  }

  ReplogClient client() {
    return client;
  }

  Spans spans() {
    return client.spans();
  }

  URI currentUrl() {
    return order.sort(urls).getFirst();
  }

  void putLast(URI silent) {
    order.putLast(silent);
  }

  /** Returns whether the caller has asked for one attempt, and so for the first failure. */
  boolean isSingleAttempt() {
    return failover == null && client.limits().attempts() == 1;
  }

  /** Returns whether every call ends its repetitions within this time. */
  boolean givesUpWithin(Duration time) {
    return outages == null && keyPatience().compareTo(time) <= 0;
  }

  NumberedProducers numberedProducers() {
    boolean mayBeForgotten = keyPatience().compareTo(NumberedProducers.SURELY_REMEMBERED) <= 0;
    return client.numberedProducers(mayBeForgotten);
  }

  MasterWatch watch(Transport node, boolean mayRenew) {
    return new MasterWatch(client, urls, node, mayRenew && !isSingleAttempt(), keyPatience());
  }

  private Duration keyPatience() {
    return (failover == null ? Failover.DEFAULT : failover).patience();
  }

  Call call(Kind kind) {
    return new Call(kind, failover == null || outages != null ? null : failover.patience());
  }

  /** Returns a call with a time limit of its own. It needs a failover. */
  Call call(Kind kind, Duration patience) {
    return new Call(kind, patience);
  }

  /** The attempts of one request, for one thread. */
  final class Call {
    private final @Nullable Duration patience;
    private Kind kind;
    private int failures;
    private long firstFailureNanos;
    private boolean isInDoubt;

    /** The start of the first attempt that may have stored the key of a keyed write. */
    private @Nullable Moment keySent;

    /** The node of the present attempt, until it has answered. */
    private @Nullable URI awaited;

    /** For each node, the end of its {@code Retry-After}, counted from the first failure. */
    private long[] readyNanos = {};

    private Call(Kind kind, @Nullable Duration patience) {
      this.patience = patience;
      this.kind = kind;
    }

    /**
     * Returns the first result.
     *
     * @throws LostAnswerException also for another failure of a write, if an earlier attempt may
     *     have succeeded
     */
    <T> T send(Attempt<T> request) throws ClientException {
      ClientException cause = null;
      int causeIndex = -1;
      List<URI> nodes = order.sort(urls);
      for (int index = 0; ; ) {
        URI node = nodes.get(index);
        Moment began = Moment.now();
        try {
          awaited = node;
          T result = request.sendTo(client.transport(node));
          onProgress(kind);
          isInDoubt = isWrite(); // for a caller that sends the same write again
          return result;
        } catch (ClientException e) {
          if (e.isFinal()) {
            throw e;
          }
          if (e instanceof ProblemException) {
            client.onServed(node);
          }
          if (kind == Kind.KEYED_WRITE && keySent == null && mayHaveSucceeded(e)) {
            keySent = began;
          }
          // a node's refusal says more than the absence of another node
          if (!(cause instanceof ProblemException) || index == causeIndex || !wasNotSent(e)) {
            cause = e;
            causeIndex = index;
          }
          boolean wasInDoubt = isInDoubt;
          if (isSilence(e)) {
            order.putLast(node);
          }
          index = pauseAfter(e, index);
          if (index < 0 || isKeyOlderThan(keyPatience())) {
            rankAfterLastAttempt(node, e);
            ClientException failure =
                wasInDoubt && !isLost(cause)
                    ? new LostAnswerException(
                        nodes.get(causeIndex),
                        "the outcome is unknown; a repetition failed: " + cause.getMessage(),
                        cause)
                    : cause;
            failure.setOutcomeUnknown(isInDoubt);
            if (isKeyOlderThan(Failover.DEFAULT.patience())) {
              failure.setKeyUnreliable();
            }
            throw failure;
          }
        }
      }
    }

    /** Counts attempts and patience anew, because a part of the answer has arrived. */
    void onProgress(Kind ofRest) {
      kind = ofRest;
      failures = 0;
      if (!hasReachedNode) { // a write would take the field from the caches of all other callers
        hasReachedNode = true;
      }
      if (awaited != null) {
        client.onServed(awaited);
        order.putFirst(awaited);
        awaited = null;
      }
      if (outages != null && causes.end()) {
        outages.onOutageEnd();
      }
    }

    /** Changes what protects the further attempts of a write from a duplicate. */
    void continueAs(Kind other) {
      kind = other;
      keySent = null;
    }

    /** Returns whether an earlier attempt of this write may have succeeded. */
    boolean isInDoubt() {
      return isInDoubt;
    }

    /** Returns the start of the first attempt of a keyed write that may have succeeded, or null. */
    @Nullable Moment doubtSince() {
      return keySent;
    }

    private boolean isKeyOlderThan(Duration age) {
      return keySent != null && keySent.isOlderThan(age);
    }

    private boolean isSilence(ClientException failure) {
      boolean isPoll = kind == Kind.POLL || kind == Kind.ENDLESS_READ;
      return (failure instanceof UnreachableException || failure instanceof LostAnswerException)
          && !(isPoll && Thread.currentThread().isInterrupted());
    }

    /** A call without patience would never get past a node that keeps refusing. */
    private void rankAfterLastAttempt(URI node, ClientException failure) {
      if (failure instanceof ProblemException) {
        if (isTransient(failure) || isLost(failure)) {
          order.putLast(node);
        } else {
          order.putFirst(node);
        }
      }
    }

    /** Waits for the next attempt, and returns the index of its node; -1 if there is none. */
    private int pauseAfter(ClientException failure, int index) {
      if (failures++ == 0) {
        firstFailureNanos = System.nanoTime();
        readyNanos = new long[urls.size()];
      }
      isInDoubt |= isWrite() && mayHaveSucceeded(failure);
      if (!wasNotSent(failure)) {
        hasReachedNode = true;
      }
      long now = System.nanoTime() - firstFailureNanos;
      Duration asked = failure.retryAfter();
      readyNanos[index] = asked == null ? 0 : now + asked.toNanos();
      int next = nextNode(index, now);
      long ready = Math.max(now, readyNanos[next]);
      if (!isTransient(failure) || !isWithinLimits(failure, ready, ready > now)) {
        return -1;
      }
      if (outages != null && now >= QUIET_OUTAGE.toNanos()) {
        switch (causes.onFailure(failure, System.nanoTime())) {
          case OUTAGE -> outages.onOutage(failure);
          case CAUSE -> outages.onNewCause(failure);
          case NONE -> {}
        }
      }
      Duration first = failover == null ? FIRST_PAUSE_OF_FEW : FIRST_PAUSE;
      long backoff = Math.min(first.toNanos() << Math.min(failures - 1, 10), MAX_PAUSE.toNanos());
      return client.pause(Duration.ofNanos(Math.max(backoff, ready - now))) ? next : -1;
    }

    /** Returns the next node in turn among those that are ready first. */
    private int nextNode(int index, long now) {
      int next = (index + 1) % urls.size();
      for (int step = 2; step <= urls.size(); step++) {
        int other = (index + step) % urls.size();
        if (Math.max(now, readyNanos[other]) < readyNanos[next]) {
          next = other;
        }
      }
      return next;
    }

    /** Returns whether a repetition is safe, and may succeed. */
    boolean isTransient(ClientException failure) {
      boolean isPatient = failover != null || kind == Kind.ENDLESS_READ;
      if (wasNotSent(failure)) {
        return isPatient
            ? hasReachedNode
                || client.wasServedByAny(urls)
                || failures < urls.size()
                || (waitsForFirstNode && failure instanceof UnreachableException)
            : failure instanceof LostAnswerException && kind != Kind.SINGLE_WRITE; // a handshake
      }
      if (isLost(failure)) {
        return kind != Kind.SINGLE_WRITE;
      }
      if (!(failure instanceof ProblemException refused)
          || refused.problem().facts().containsKey("afterGap")) { // the archive has lost entries
        return false;
      }
      return switch (failure.status()) {
        case 429 -> true;
        case 421 -> urls.size() > 1;
        case 503 -> isPatient || failure.retryAfter() != null;
        case 500 -> kind == Kind.ENDLESS_READ || (!isWrite() && outages != null);
        default -> failure.status() >= 500 && kind == Kind.ENDLESS_READ;
      };
    }

    private boolean isWithinLimits(ClientException failure, long startNanos, boolean mustWait) {
      if (kind == Kind.ENDLESS_READ) {
        return true;
      }
      Duration start = Duration.ofNanos(startNanos);
      if (failover != null) {
        return patience == null || start.compareTo(patience) < 0;
      }
      int attempts = client.limits().attempts();
      boolean isSoon = start.compareTo(SHORT_PATIENCE) < 0;
      return failure.status() == 429
          ? attempts > 1 && isSoon
          : failures < attempts && (isSoon || !mustWait);
    }

    private boolean isWrite() {
      return kind == Kind.REPEATABLE_WRITE || kind == Kind.KEYED_WRITE || kind == Kind.SINGLE_WRITE;
    }
  }

  private static boolean wasNotSent(ClientException failure) {
    return failure instanceof UnreachableException
        || failure.getCause() instanceof Transport.NotSent
        || failure.getCause() instanceof SSLHandshakeException;
  }

  private static boolean mayHaveSucceeded(ClientException failure) {
    return isLost(failure)
        || failure.status() == 500
        || (failure instanceof BadAnswerException answer && !answer.isRefusal());
  }

  /** Returns whether the request has left, and its result has not come back. */
  private static boolean isLost(ClientException failure) {
    return (failure instanceof LostAnswerException && !wasNotSent(failure))
        || failure.status() == 504;
  }
}
