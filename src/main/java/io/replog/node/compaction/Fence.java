package io.replog.node.compaction;

import io.replog.core.Refusal;
import io.replog.node.membership.MasterContext;
import io.replog.node.retention.Obstacle;
import io.replog.node.stream.MasterLog;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides for the {@link Compactor} when the cluster passes from format 1 to format 2. Nothing
 * undoes that, so a log of plain messages passes only if its operator asks for it. On the node's
 * thread only.
 */
final class Fence {
  /** A request that needs compaction keeps the fence wanted for so long. */
  private static final Duration REQUEST_LIFE = Duration.ofSeconds(2);

  private final MasterContext context;
  private final MasterLog log;
  private final Holders holders;
  private final long ledSinceNanos;
  private long requestEndNanos;

  Fence(MasterContext context, MasterLog log, Holders holders) {
    this.context = context;
    this.log = log;
    this.holders = holders;
    this.ledSinceNanos = context.loop().nanoTime();
    this.requestEndNanos = ledSinceNanos;
  }

  /** A cap, a cut or an erasure waits for the fence. */
  void onRequest() {
    requestEndNanos = context.loop().nanoTime() + REQUEST_LIFE.toNanos();
  }

  /** Returns whether the master has passed the fence, or should pass it. */
  boolean isWanted() {
    return context.state().usesKeptFiles()
        || switch (context.config().compaction()) {
          case OFF -> false;
          case AT_ONCE -> true;
          case WITH_STREAMS ->
              isRequested()
                  || (context.config().streams().enabled()
                      && context.localLog().streams().hasHadStream());
        };
  }

  /** Saves the format if the master may. Returns null once enough nodes have saved it too. */
  @Nullable Obstacle pass() {
    if (!context.state().usesKeptFiles()) {
      Obstacle why = objection();
      if (why != null) {
        return why;
      }
      context.kept().fence();
    }
    return holders.unfenced();
  }

  private @Nullable Obstacle objection() {
    if (!context.config().streams().enabled() && !isRequested()) {
      return Obstacle.Plain.STREAMS_DISABLED; // without steps, the fence would end all trimming
    }
    if (context.state().incumbentEpoch() == 0 || log.refusalOfAll() instanceof Refusal.NotActive) {
      return Obstacle.Plain.FOUNDING;
    }
    Obstacle why = holders.tooFull();
    why = why == null ? stillConnecting() : why;
    return why == null ? holders.unreported() : why;
  }

  /** A new master does not know the free space of a secondary that is about to connect. */
  private @Nullable Obstacle stillConnecting() {
    Duration led = Duration.ofNanos(context.loop().nanoTime() - ledSinceNanos);
    return led.compareTo(context.config().detection().unhealthy()) >= 0
        ? null
        : context.secondaries().all().stream()
            .filter(session -> session.freeSpace() == null)
            .findFirst()
            .map(session -> new Obstacle.NotFollowing(session.node()))
            .orElse(null);
  }

  private boolean isRequested() {
    return context.loop().nanoTime() - requestEndNanos < 0;
  }
}
