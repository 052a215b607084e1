package io.replog.repair;

import io.replog.node.api.Node;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.SealedSegments;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The repair of one segment in a running node. It withdraws the node from its quorums, rebuilds the
 * segment with another node's frames, and lets the node's thread install it, reads it again, and
 * lets the node rejoin. {@link LogScrubber} calls {@link #step} until the repair has ended.
 */
final class SegmentRepair {
  static final Duration RETRY_PAUSE = Duration.ofMillis(250);
  static final String DAMAGED_AGAIN = "the rebuilt file is damaged too, so replace the disk";

  /** Operators know the lines about damage under this name. */
  private static final Logger LOG = LoggerFactory.getLogger(LogScrubber.class);

  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration MARK_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration NODE_POLL = Duration.ofMillis(10);

  private final Node node;
  private final RepairEnvironment environment;
  private final DamagedLogException damage;
  private final Set<URI> replicas;
  private final Duration timeout;
  private final Consumer<String> giveUp;
  private final Deque<URI> unasked = new ArrayDeque<>();
  private Supplier<Duration> next;
  private String why = "no other node is known";
  private long deadlineNanos;
  private boolean isRepaired;

  /**
   * @param giveUp receives the reason why the node must stop
   */
  SegmentRepair(
      Node node,
      RepairEnvironment environment,
      DamagedLogException damage,
      Set<URI> replicas,
      Duration timeout,
      Consumer<String> giveUp) {
    this.node = node;
    this.environment = environment;
    this.damage = damage;
    this.replicas = replicas;
    this.timeout = timeout;
    this.giveUp = giveUp;
    this.deadlineNanos = environment.nanoTime() + MARK_TIMEOUT.toNanos();
    this.next = this::awaitMark;
  }

  /** Returns the time until the next step. */
  Duration step() {
    return next.get();
  }

  boolean isRepaired() {
    return isRepaired;
  }

  /** A heartbeat saves the mark, which then passes a segment that has just been sealed. */
  private Duration awaitMark() {
    return reachesMark() && environment.nanoTime() - deadlineNanos < 0 ? NODE_POLL : withdraw();
  }

  /**
   * Damage in a segment that the saved mark has not passed may extend above the mark. A repair
   * would make that part look like a torn tail, so only {@code LogRepair} may judge it.
   */
  private boolean reachesMark() {
    return node.log().sealedSegments().endOf(damage.sequence())
        >= node.log().savedMark().durableSequence();
  }

  private Duration withdraw() {
    LOG.error(
        "damage found file={} offset={} sequence={} node={} asking={}",
        damage.file(),
        damage.offset(),
        damage.sequence(),
        node.id(),
        replicas);
    CompletableFuture<Boolean> out = new CompletableFuture<>();
    node.withdraw(() -> out.complete(true));
    return await(out, false, this::onWithdrawn);
  }

  private void onWithdrawn(boolean isOut) {
    if (!isOut) {
      giveUp.accept("the node did not withdraw from its quorums in time");
    } else if (node.log().sealedSegments().isActiveOrUnsynced(damage.sequence()) || reachesMark()) {
      giveUp.accept("the segment that is being written cannot be repaired while the node runs");
    } else {
      deadlineNanos = environment.nanoTime() + timeout.toNanos();
      next = this::beginRound;
    }
  }

  private Duration beginRound() {
    long sequence = damage.sequence();
    if (sequence < node.log().firstSequence() || sequence > node.log().lastSequence()) {
      LOG.info("damage removed with its segment file={} node={}", damage.file(), node.id());
      rejoin();
    } else if (replicas.isEmpty() || environment.nanoTime() - deadlineNanos >= 0) {
      giveUp.accept(why);
    } else {
      unasked.addAll(replicas);
      next = this::askNext;
    }
    return Duration.ZERO;
  }

  private Duration askNext() {
    URI url = unasked.poll();
    if (url == null) {
      next = this::beginRound;
      environment.sleep(RETRY_PAUSE); // further reports must not shorten this pause
      return Duration.ZERO;
    }
    try {
      return install(
          node.log().sealedSegments().rebuild(damage.sequence(), environment.framesOf(url)), url);
    } catch (IOException | StorageException e) {
      why = url + ": " + describe(e);
      return Duration.ZERO;
    }
  }

  private Duration install(SealedSegments.Rebuilt rebuilt, URI from) {
    CompletableFuture<String> result = new CompletableFuture<>();
    node.rejoin(
        () -> {
          try {
            node.log().sealedSegments().install(rebuilt);
            result.complete("");
          } catch (IOException e) {
            result.complete(describe(e));
          }
          return false;
        });
    return await(
        result,
        "the node's thread does not answer",
        failure -> {
          if (failure.isEmpty()) {
            checkAndRejoin(rebuilt, from);
          } else {
            why = failure;
            next = this::askNext;
          }
        });
  }

  /** Without this check, a node whose disk spoils every new file would repair for ever. */
  private void checkAndRejoin(SealedSegments.Rebuilt rebuilt, URI from) {
    try {
      node.log().sealedSegments().check(rebuilt.first(), _ -> true);
    } catch (DamagedLogException again) {
      giveUp.accept(DAMAGED_AGAIN);
      return;
    } catch (IOException e) {
      why = describe(e);
      next = this::askNext;
      return;
    }
    LOG.warn(
        "damage repaired file={} frames={} from={} node={}",
        damage.file(),
        rebuilt.frames(),
        from,
        node.id());
    rejoin();
  }

  private void rejoin() {
    node.rejoin(() -> true);
    isRepaired = true;
  }

  /** Lets the next steps wait for an answer of the node's thread. */
  private <T> Duration await(CompletableFuture<T> answer, T ifLate, Consumer<T> then) {
    long began = environment.nanoTime();
    next =
        () -> {
          if (!answer.isDone() && environment.nanoTime() - began < NODE_TIMEOUT.toNanos()) {
            return NODE_POLL;
          }
          then.accept(answer.getNow(ifLate));
          return Duration.ZERO;
        };
    return NODE_POLL;
  }

  static String describe(Exception e) {
    return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
  }
}
