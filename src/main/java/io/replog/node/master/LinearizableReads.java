package io.replog.node.master;

import io.replog.core.Configuration;
import io.replog.node.api.MasterApi.NotMaster;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.Heartbeat;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReadIndexRequest;
import io.replog.replication.PeerMessage.ReadIndexResponse;
import io.replog.replication.PeerMessage.ToSecondary;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Grants linearizable reads for an {@link ActiveMaster} (the read index of Raft, section 6.4 of the
 * dissertation). A read gets the committed sequence of its arrival, once a write quorum has
 * confirmed in a later heartbeat round that this master still leads. Reads of one turn share one
 * round.
 *
 * <p>A round asks only the secondaries that were the quickest to form a quorum, and the other
 * voters if those are late. The choice saves messages, and has no part in what confirms a read.
 *
 * <p>On the node's thread only.
 */
final class LinearizableReads {
  /**
   * A secondary that is further behind gets only the periodic heartbeats. A quorum does not wait
   * for the slowest secondary, so reads could otherwise fill its link.
   */
  private static final int MAX_UNACKNOWLEDGED_ROUNDS = 1024;

  /** Far below {@link #MAX_UNACKNOWLEDGED_ROUNDS}, so that nobody is too far behind to be asked. */
  private static final int ROUNDS_PER_CHOICE = 256;

  /** All secondaries are asked when a read has waited for one to two times this long. */
  private static final Duration PATIENCE = Duration.ofMillis(2);

  /**
   * @param asker the store whose request counts as its answer to the round, or null
   */
  private record Waiting(
      long round,
      long committedSequence,
      long deadlineNanos,
      @Nullable UUID asker,
      Consumer<ReadPermit> onResult) {}

  private final MasterContext context;
  private final Replicators replicators;
  private final Supplier<Heartbeat> nextHeartbeat;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private boolean roundScheduled;

  /** The asker of all reads of the scheduled round; null if they have none in common. */
  private @Nullable UUID soleAsker;

  /** The secondaries to ask up to {@link #lastRoundOfChoice}; empty to ask all. */
  private List<SecondaryReplicator> quickest = List.of();

  private long lastRoundOfChoice;
  private boolean isWatching;

  /**
   * @param nextHeartbeat returns the heartbeat of a new round
   */
  LinearizableReads(
      MasterContext context, Replicators replicators, Supplier<Heartbeat> nextHeartbeat) {
    this.context = context;
    this.replicators = replicators;
    this.nextHeartbeat = nextHeartbeat;
  }

  void requestReadIndex(Consumer<ReadPermit> onResult) {
    await(null, onResult);
  }

  private void await(@Nullable UUID asker, Consumer<ReadPermit> onResult) {
    long deadline = context.loop().nanoTime() + context.config().detection().unhealthy().toNanos();
    if (waiting.size() >= context.config().appends().maxWaiting()) {
      onResult.accept(new ReadPermit.Overloaded());
      return;
    }
    waiting.add(
        new Waiting(
            context.heartbeatRound() + 1,
            context.localLog().committedSequence(),
            deadline,
            asker,
            onResult));
    soleAsker = !roundScheduled || Objects.equals(asker, soleAsker) ? asker : null;
    if (!roundScheduled) {
      roundScheduled = true;
      context.loop().atEndOfTurn(this::startRound);
    }
  }

  /**
   * Answers a secondary whose log is a prefix of this master's. Its request is younger than its
   * reads, and so confirms this master like an acknowledgement. If that store alone is a write
   * quorum, the reads need no heartbeat round. Otherwise they need one answer fewer.
   *
   * <p>Without a response, the secondary asks over HTTP, and learns the reason there.
   */
  void onRequest(
      @Nullable SecondaryReplicator asker, Mastership mastership, ReadIndexRequest request) {
    if (asker == null
        || !asker.isStreaming()
        || request.epoch() != mastership.epoch()
        || !request.store().equals(asker.store())) {
      return;
    }
    // a later link may lead to another process, which uses the same ids
    Consumer<ToSecondary> link = asker.session().senderOnCurrentLink();
    Consumer<ReadPermit> respond =
        permit -> {
          if (permit instanceof ReadPermit.Granted(long index)) {
            link.accept(new ReadIndexResponse(mastership, request.id(), index));
          }
        };
    if (context.state().membership().writeQuorum(request.store()::equals)) {
      respond.accept(new ReadPermit.Granted(context.localLog().committedSequence()));
    } else {
      await(request.store(), respond);
    }
  }

  private void startRound() {
    roundScheduled = false;
    sendRound();
  }

  private void sendRound() {
    Heartbeat heartbeat = nextHeartbeat.get();
    if (heartbeat.round() > lastRoundOfChoice) {
      quickest = List.of();
    }
    for (SecondaryReplicator replicator : quickest.isEmpty() ? voters() : neededOfQuickest()) {
      if (heartbeat.round() - replicator.storeAcks().round() <= MAX_UNACKNOWLEDGED_ROUNDS) {
        replicator.heartbeat(heartbeat);
      }
    }
    acknowledged();
    watchQuickest();
  }

  private List<SecondaryReplicator> voters() {
    return replicators.stream()
        .filter(one -> context.state().membership().votes(one.store()))
        .toList();
  }

  /** Leaves out one secondary if the asker can take its place in the quorum. */
  private List<SecondaryReplicator> neededOfQuickest() {
    UUID asker = soleAsker;
    if (asker != null) {
      for (SecondaryReplicator spared : quickest) {
        var rest = quickest.stream().filter(one -> !one.equals(spared)).toList();
        if (replicators.isWriteQuorum(one -> rest.contains(one) || asker.equals(one.store()))) {
          return rest;
        }
      }
    }
    return quickest;
  }

  /** One timer serves many rounds, because most reads take far less than the patience. */
  private void watchQuickest() {
    if (!isWatching && !quickest.isEmpty() && !waiting.isEmpty()) {
      isWatching = true;
      long round = context.heartbeatRound();
      context.loop().schedule(PATIENCE, () -> askAllIfUnconfirmed(round));
    }
  }

  private void askAllIfUnconfirmed(long round) {
    isWatching = false;
    if (!waiting.isEmpty() && waiting.getFirst().round() <= round) {
      choose(List.of());
      sendRound();
    } else {
      watchQuickest();
    }
  }

  private void choose(List<SecondaryReplicator> chosen) {
    quickest = chosen;
    lastRoundOfChoice = context.heartbeatRound() + ROUNDS_PER_CHOICE;
  }

  /** Called after an acknowledgement. Grants the reads whose round is confirmed. */
  void acknowledged() {
    while (!waiting.isEmpty() && confirmed(waiting.getFirst())) {
      Waiting read = waiting.removeFirst();
      if (read.round() > lastRoundOfChoice) {
        choose(voters().stream().filter(one -> hasAnswered(one, read)).toList());
      }
      read.onResult().accept(new ReadPermit.Granted(read.committedSequence()));
    }
  }

  private boolean confirmed(Waiting read) {
    return read.round() <= context.heartbeatRound()
        && replicators.isWriteQuorum(one -> one.isStreaming() && hasAnswered(one, read));
  }

  private static boolean hasAnswered(SecondaryReplicator one, Waiting read) {
    UUID asker = read.asker();
    return one.storeAcks().round() >= read.round() || (asker != null && asker.equals(one.store()));
  }

  /** Called once per heartbeat interval. Refuses reads that have waited too long for a quorum. */
  void tick() {
    long now = context.loop().nanoTime();
    while (!waiting.isEmpty() && waiting.getFirst().deadlineNanos() - now <= 0) {
      waiting.removeFirst().onResult().accept(noQuorum());
    }
  }

  /** Called when the master loses its role. Refuses all waiting reads. */
  void failPending() {
    while (!waiting.isEmpty()) {
      waiting.removeFirst().onResult().accept(new NotMaster(null));
    }
  }

  private ReadPermit noQuorum() {
    Configuration newest = context.state().membership().newest();
    long available = replicators.stream().filter(SecondaryReplicator::isStreaming).count();
    return new ReadPermit.NoQuorum(newest.majority(), (int) available + 1);
  }
}
