package io.replog.http.append;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.HttpSettings;
import io.replog.http.tenant.Quota;
import io.replog.http.tenant.Tenant;
import io.replog.http.tenant.TokenRateLimit;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.Node.Watermarks;
import jakarta.inject.Singleton;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Passes the appends of {@link DirectAppends} and {@link AppendController} to the node, fairly
 * among tenants (docs/adr/0022). The node's queue of appends is first in, first out. So a long
 * batch waits in the queue of its tenant, and a token gets only a {@link Quota} of the node's
 * limits.
 *
 * <p>An append that needs a majority waits for all entries before it. So a token also has a quota
 * of bytes that are not committed yet, like {@code MaxUncommittedEntriesSize} in etcd's Raft, and a
 * {@link TokenRateLimit}. Thread-safe.
 */
@Singleton
final class AppendScheduler {
  // Rough estimates, not measurements, of the node's time to hash, store and replicate
  private static final long NANOS_PER_MESSAGE = 2_000;
  private static final long NANOS_PER_BYTE = 4;

  /** Keeps the appends of a token's time slice below the 1024 places of the node's queue. */
  private static final long NANOS_PER_APPEND = 6_000;

  /** An append that takes this much memory waits for its tenant's turn. */
  private static final long MIN_LONG_BYTES = 64 << 10;

  /**
   * Shorter appends are added up before they count as uncommitted, which keeps that queue short.
   */
  private static final long MIN_COUNTED_BYTES = 4 << 10;

  /** Each waiting {@code certified} append costs all nodes a signature. */
  private static final int MAX_CERTIFIED = 128;

  /** The rate limit adds this for each message, so that a batch of empty messages is not free. */
  private static final long RATE_BYTES_PER_MESSAGE = 160;

  /** The bytes of an append that the node has taken, and the lowest sequence that it can get. */
  private record Uncommitted(long sequence, Runnable release) {}

  private final Node node;
  private final int maxWaiting;
  private final long maxUncommittedBytes = Runtime.getRuntime().maxMemory() / 8;
  private final long maxBytesPerSecond;
  private final TokenRateLimit rate;
  private final Quota waiting;
  private final Quota waitingForSignatures = new Quota(MAX_CERTIFIED);
  private final Quota uncommittedBytes = new Quota(maxUncommittedBytes);
  private final Queue<Uncommitted> uncommitted = new ConcurrentLinkedQueue<>();

  /** The bytes of each token's short appends that its next counted append includes. */
  private final Map<Tenant, AtomicLong> uncounted = new ConcurrentHashMap<>();

  AppendScheduler(Node node, HttpSettings settings) {
    this.node = node;
    this.maxWaiting = settings.maxWaitingAppends();
    this.waiting = new Quota(maxWaiting);
    this.maxBytesPerSecond = settings.maxTokenBytesPerSecond();
    this.rate = new TokenRateLimit(maxBytesPerSecond);
  }

  /**
   * Appends like {@link Node#append}. The node begins after the event loop has read all requests
   * that have arrived, so that these requests form one batch.
   */
  Cancellable append(
      AppendRequest request, Consumer<AppendOutcome> onResult, ClientConnection connection) {
    Tenant tenant = connection.tenant();
    long costNanos =
        (tenant.hasToken() ? NANOS_PER_APPEND : 0)
            + NANOS_PER_MESSAGE * request.payloads().size()
            + NANOS_PER_BYTE * request.size();
    long bytes = request.memoryBytes();
    // On the event loop a client has its turn already, and its pipelined appends must stay in
    // order.
    boolean waits =
        bytes >= MIN_LONG_BYTES
            && (!connection.channel().eventLoop().inEventLoop() || connection.isNode());
    Executor inTurn = task -> connection.handOver(task, costNanos, waits);
    return tenant instanceof Tenant.Client(String token) && tenant.hasToken()
        ? appendWithinQuotas(request.ofToken(token), onResult, inTurn, tenant)
        : node.append(request, onResult, inTurn);
  }

  private Cancellable appendWithinQuotas(
      AppendRequest request, Consumer<AppendOutcome> onResult, Executor inTurn, Tenant tenant) {
    long rateBytes = request.size() + RATE_BYTES_PER_MESSAGE * request.payloads().size();
    if (!rate.tryAcquire(tenant, rateBytes, System.nanoTime())) {
      return reject(onResult, new Refusal.RateExceeded(maxBytesPerSecond));
    }
    boolean isCertified = request.concern() instanceof WriteConcern.Certified;
    if (!waiting.tryAcquire(tenant, 1)) {
      return reject(onResult, new Refusal.Overloaded(maxWaiting));
    }
    if (isCertified && !waitingForSignatures.tryAcquire(tenant, 1)) {
      waiting.release(tenant, 1);
      return reject(onResult, new Refusal.Overloaded(MAX_CERTIFIED));
    }
    Consumer<AppendOutcome> releasing =
        outcome -> {
          waiting.release(tenant, 1);
          if (isCertified) {
            waitingForSignatures.release(tenant, 1);
          }
          onResult.accept(outcome);
        };
    AtomicLong sum = uncounted.computeIfAbsent(tenant, _ -> new AtomicLong());
    long own = request.memoryBytes();
    long earlier = sum.getAndUpdate(bytes -> bytes + own < MIN_COUNTED_BYTES ? bytes + own : 0);
    if (earlier + own < MIN_COUNTED_BYTES) {
      return node.append(request, releasing, inTurn);
    }
    Consumer<AppendOutcome> restoring =
        outcome -> {
          if (outcome instanceof AppendOutcome.Refused) {
            sum.updateAndGet(bytes -> Math.min(bytes + earlier, MIN_COUNTED_BYTES));
          }
          releasing.accept(outcome);
        };
    return appendCounted(request, earlier + own, restoring, inTurn, tenant);
  }

  private Cancellable appendCounted(
      AppendRequest request,
      long counted,
      Consumer<AppendOutcome> onResult,
      Executor inTurn,
      Tenant tenant) {
    releaseCommitted();
    AtomicLong bytes = new AtomicLong(counted);
    if (!uncommittedBytes.tryAcquire(tenant, bytes.get())) {
      return reject(onResult, new Refusal.AppendQueueFull(maxUncommittedBytes));
    }
    Runnable release = () -> uncommittedBytes.release(tenant, bytes.getAndSet(0));
    return node.append(
        request,
        outcome -> {
          if (outcome instanceof AppendOutcome.Refused) {
            uncommitted.removeIf(one -> one.release().equals(release));
            release.run();
          }
          onResult.accept(outcome);
        },
        task ->
            inTurn.execute(
                () -> {
                  uncommitted.add(new Uncommitted(node.watermarks().lastSequence() + 1, release));
                  task.run();
                }));
  }

  private void releaseCommitted() {
    Watermarks marks = node.watermarks();
    // also ends appends that the node has deduplicated or truncated
    boolean all =
        marks.committedSequence() >= marks.lastSequence() || node.role() != NodeRole.MASTER;
    for (var each = uncommitted.iterator(); each.hasNext(); ) {
      Uncommitted oldest = each.next();
      if (!all && oldest.sequence() > marks.committedSequence()) {
        return;
      }
      each.remove();
      oldest.release().run();
    }
  }

  private static Cancellable reject(Consumer<AppendOutcome> onResult, Refusal why) {
    onResult.accept(new AppendOutcome.Refused(why));
    return () -> {};
  }
}
