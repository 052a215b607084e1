package io.replog.sim.streams;

import io.replog.core.Entry;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.seeds.Hazard;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Follows the lifetimes of the {@link LifetimeClients}' streams in the committed log, and checks
 * each expiry (S16 and S17). No client deletes these streams, and no name is used twice.
 */
public final class LifetimeInvariants {
  /** The {@link ForgettingModel} checks the data of streams with this prefix. */
  public static final String PREFIX = ForgettingModel.PREFIX + "life-";

  private static final long SECOND = 1_000_000_000L;

  /** A node needs this long to notice that its reports of a read fail, and to end that read. */
  private static final long NOTICE_NANOS = 5 * SECOND;

  /** A shorter TTL can end while a node that the master still hears waits for a lost report. */
  private static final long SAFE_TTL_SECONDS = 8;

  /** A node that misses a change has let go of its readers by then. */
  private static final long LET_GO_NANOS = 8 * SECOND;

  /** A TTL in seconds, a time of expiry in milliseconds, or neither. */
  record Lifetime(@Nullable Long ttl, @Nullable Long expires) {
    static final Lifetime ENDLESS = new Lifetime(null, null);

    static Lifetime of(StreamText row) {
      return new Lifetime(
          row.has("ttl") ? Long.valueOf(row.fields().get("ttl")) : null,
          row.has("expires") ? Long.valueOf(row.fields().get("expires")) : null);
    }
  }

  /**
   * A creation or a change that a client has sent.
   *
   * @param lifetime null for a fork, which inherits it
   */
  record Request(String name, @Nullable Lifetime lifetime, long sentNanos) {}

  /** A live read, which has been open from its beginning until {@link #openNanos} at least. */
  static final class Read {
    private final String what;
    private final Life life;
    private final long beganNanos;
    private long openNanos;

    private Read(String what, Life life, long beganNanos) {
      this.what = what;
      this.life = life;
      this.beganNanos = beganNanos;
      this.openNanos = beganNanos;
    }

    long openNanos() {
      return openNanos;
    }

    void onStillOpen(long nowNanos) {
      openNanos = nowNanos;
      check(this);
    }
  }

  /** The end of a turn in which a master has appended, and the latest time on its wall clock. */
  private record Turn(long nanos, long wallMillis) {}

  private static final class Life {
    final List<Read> reads = new ArrayList<>();
    final Map<Lifetime, Long> replacedNanos = new HashMap<>();
    @Nullable Lifetime lifetime;
    @Nullable Long changedNanos;
    long usedNanos;
    boolean hasExpired;

    /** When the master has appended the deletion, if it was for a TTL. */
    @Nullable Long ttlEndedNanos;
  }

  private final Map<String, Long> counts;
  private final Map<String, Life> lives = new TreeMap<>();
  private final List<Request> uncommitted = new ArrayList<>();
  private final List<Request> acknowledged = new ArrayList<>();
  private final Map<Long, TreeMap<Long, Turn>> turnsByEpoch = new HashMap<>();

  LifetimeInvariants(Map<String, Long> counts) {
    this.counts = counts;
  }

  /** Returns the streams that exist. */
  List<String> names() {
    return lives.keySet().stream().filter(name -> lifetimeOf(name) != null).toList();
  }

  /** Returns whether a stream has a TTL, or a time of expiry before this one. */
  boolean hasExpiryBefore(long wallMillis) {
    return names().stream()
        .map(this::lifetimeOf)
        .anyMatch(
            one -> one.ttl() != null || (one.expires() != null && one.expires() < wallMillis));
  }

  void onSent(Request request) {
    uncommitted.add(request);
  }

  void onRefused(Request request) {
    uncommitted.remove(request);
  }

  /** A change counts as a use, also if the stream has had that lifetime before. */
  void onAcknowledged(Request change) {
    acknowledged.add(change);
    Life life = lifeOf(change.name());
    life.usedNanos = Math.max(life.usedNanos, change.sentNanos());
  }

  Read onReadBegun(String name, SimNode node, long nowNanos) {
    Read read = new Read("the live read of " + name + " at " + node.id(), lifeOf(name), nowNanos);
    lifeOf(name).reads.add(read);
    return read;
  }

  /** Notes when an active master has appended its entries, which may commit much later. */
  void afterTurnOfLeader(SimNode master, long nowNanos) {
    turnsByEpoch
        .computeIfAbsent(master.activeEpoch(), _ -> new TreeMap<>())
        .putIfAbsent(
            master.directory().log().lastSequence(),
            new Turn(nowNanos, master.loop().currentTimeMillis()));
  }

  /** Takes the next committed entry. */
  void onCommitted(Entry entry, long nowNanos) {
    StreamText text = ForgettingModel.concerns(entry) ? StreamText.of(entry) : null;
    if (text == null || !text.name().startsWith(PREFIX) || lifeOf(text.name()).hasExpired) {
      return;
    }
    Life life = lifeOf(text.name());
    if (text.is("delete") || text.has("gone")) {
      checkExpiry(life, text, nowNanos);
      life.hasExpired = true;
    } else if ((text.is("create") || text.is("state"))
        && !Lifetime.of(text).equals(life.lifetime)) {
      change(life, text, nowNanos);
    }
  }

  /** Checks that each acknowledged lifetime was in force after its request. */
  void checkAcknowledged() {
    for (Request change : acknowledged) {
      Life life = lifeOf(change.name());
      if (!change.lifetime().equals(life.lifetime)
          && life.replacedNanos.getOrDefault(change.lifetime(), -1L) < change.sentNanos()) {
        throw new Violation("S16", change + " is acknowledged, but not committed");
      }
    }
  }

  private void change(Life life, StreamText text, long nowNanos) {
    Lifetime next = Lifetime.of(text);
    boolean isFork = text.is("create") && text.has("fork");
    Request cause = new Request(text.name(), isFork ? null : next, 0);
    Request oldest =
        uncommitted.stream()
            .filter(one -> new Request(one.name(), one.lifetime(), 0).equals(cause))
            .findFirst()
            .orElseThrow(() -> new Violation("S16", "no client asked for the lifetime of " + text));
    uncommitted.remove(oldest);
    if (isFork && !next.equals(lifetimeOf(text.fields().get("fork").split(",", -1)[0]))) {
      throw new Violation("S16", text + " does not inherit the lifetime of its source");
    }
    if (life.lifetime != null) {
      life.replacedNanos.put(life.lifetime, nowNanos);
      life.changedNanos = nowNanos;
      counts.merge(Hazard.LIFETIMES.name(), 1L, Long::sum);
    }
    life.lifetime = next;
    life.usedNanos = Math.max(life.usedNanos, oldest.sentNanos());
  }

  private void checkExpiry(Life life, StreamText deletion, long nowNanos) {
    Entry entry = deletion.entry();
    var found =
        turnsByEpoch.getOrDefault(entry.epoch(), new TreeMap<>()).ceilingEntry(entry.sequence());
    Turn turn = found == null ? null : found.getValue(); // a crash can end the master's turn
    long nanos = turn == null ? nowNanos : turn.nanos();
    Long ttl = life.lifetime.ttl();
    Long expires = life.lifetime.expires();
    boolean isDue =
        ttl != null
            ? nanos - life.usedNanos >= ttl * SECOND
            : expires != null
                && (turn == null || Math.max(turn.wallMillis(), entry.timestamp()) >= expires);
    if (!isDue) {
      throw new Violation(
          "S16",
          "%s ends %s after %d ns".formatted(deletion, life.lifetime, nanos - life.usedNanos));
    }
    counts.merge(
        life.changedNanos == null ? "first lifetime ended" : "new lifetime ended", 1L, Long::sum);
    life.ttlEndedNanos = ttl == null || turn == null ? null : Long.valueOf(nanos);
    life.reads.forEach(LifetimeInvariants::check);
  }

  private static void check(Read read) {
    Life life = read.life;
    Long expiryNanos = life.ttlEndedNanos;
    if (expiryNanos == null) {
      return;
    }
    boolean isOfOldLifetime =
        life.changedNanos != null
            && read.beganNanos < life.changedNanos
            && expiryNanos - life.changedNanos < LET_GO_NANOS;
    boolean isReported =
        life.lifetime.ttl() >= SAFE_TTL_SECONDS && expiryNanos - read.beganNanos >= NOTICE_NANOS;
    if (read.openNanos >= expiryNanos
        && read.beganNanos < expiryNanos
        && (isOfOldLifetime || isReported)) {
      throw new Violation(
          "S17", "%s ends at %d ns, during %s".formatted(life.lifetime, expiryNanos, read.what));
    }
  }

  private @Nullable Lifetime lifetimeOf(String name) {
    Life life = lifeOf(name);
    return life.hasExpired ? null : life.lifetime;
  }

  private Life lifeOf(String name) {
    return lives.computeIfAbsent(name, _ -> new Life());
  }
}
