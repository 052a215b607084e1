package io.replog.node.stream;

import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamRules;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.StreamApplier;
import io.replog.node.membership.MasterContext;

/**
 * Starts and drives the jobs that append what no client asks for, and the {@link StreamClock} on
 * which they count. {@link StreamWrites} tells it of the clients' requests. On the node's thread
 * only.
 */
final class StreamUpkeep {
  private final MasterContext context;
  private final MasterLog log;
  private final StreamOverlay overlay;
  private final StreamHeadroom headroom;
  private final OwnAppends own;
  private final StreamClock clock;
  private final UseRecorder uses;
  private final StreamExpiry expiry;
  private final ForkCounts forks;
  private final StreamAging aging;
  private final ProducerSweep sweep;

  private Cancellable replay = () -> {};

  StreamUpkeep(
      MasterContext context,
      MasterLog log,
      StreamOverlay overlay,
      StreamHeadroom headroom,
      OwnAppends own) {
    this.context = context;
    this.log = log;
    this.overlay = overlay;
    this.headroom = headroom;
    this.own = own;
    this.clock = new StreamClock(context);
    this.uses = new UseRecorder(context.loop(), overlay, headroom, clock, own);
    this.expiry = new StreamExpiry(context, log, overlay, clock, uses, own);
    this.forks = new ForkCounts(overlay, headroom, own);
    this.aging = new StreamAging(context, overlay, headroom, clock, own);
    this.sweep = new ProducerSweep(context, overlay, headroom, clock, own);
  }

  /** Starts the clock once the table has the whole log that this master has adopted. */
  void begin() {
    StreamApplier applier = context.localLog().streams();
    applier.advance();
    replay =
        applier.await(
            context.localLog().lastSequence(),
            () -> {
              forks.begin(applier.snapshot().numbered());
              applier.scan(this::visit, this::start);
            });
  }

  void end() {
    own.end();
    replay.close();
  }

  /** Returns whether the table is complete and the clock runs. No stream may change before. */
  boolean isReady() {
    return own.isReady();
  }

  /** Returns the rules for a client's request. Within the reserve they record no use. */
  StreamRules rules() {
    return own.rulesAt(headroom.isReached() ? 0 : clock.millis());
  }

  /** Called at every heartbeat. */
  void tick() {
    if (isReady()) {
      tickClock();
      uses.tick();
      expiry.tick();
      forks.tick();
      aging.tick();
      sweep.tick();
    }
  }

  /** Records the clock for the next master, because the epoch is about to end. */
  void recordClock() {
    if (isReady()) {
      tickClock();
      uses.recordClock(true);
    }
  }

  UseRecorder uses() {
    return uses;
  }

  /** Called when a write arrives, before the master decides it. */
  void onRequest(StreamRequest request) {
    if (request.action() instanceof StreamRequest.Append append && append.producer() != null) {
      sweep.onNamed(request.name(), append.producer());
    }
  }

  /** Called when the creation of a stream has got its sequence. */
  void onCreated(String name) {
    StreamRow row = overlay.row(name);
    if (row != null) {
      aging.onCreated(row);
      expiry.onCreated(row);
    }
  }

  /** Called when the change of a lifetime has got its sequence. */
  void onLifetimeChanged(String name) {
    StreamRow row = overlay.row(name);
    if (row != null) {
      expiry.onChanged(row);
    }
  }

  /** Called when a change of a position has got its sequence, after which a TTL may count again. */
  void onPositionChanged(String name) {
    StreamRow row = overlay.row(name);
    if (row != null) {
      expiry.watch(row);
    }
  }

  /** Forgets a stream whose deletion is committed, unless a new one has its name. */
  void onDeleted(String name) {
    StreamRow row = overlay.row(name);
    if (row == null || row.gone()) {
      uses.forget(name);
    }
  }

  private void visit(StreamRow row) {
    uses.visit(row);
    forks.visit(row);
  }

  private void start() {
    forks.start();
    uses.start();
    own.onReady();
  }

  /** Stops the clock, and so each expiry, while clients cannot use streams. */
  private void tickClock() {
    clock.tick(log.refusalOfDeletion() == null && !log.isHoldingRequests());
  }
}
