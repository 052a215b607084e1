package io.replog.node.membership;

import io.replog.core.Configuration;
import io.replog.core.Era;
import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.node.api.ClusterView.Dropped;
import io.replog.node.replicator.PeerSession;
import io.replog.node.replicator.SecondarySessions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the removal of a secondary hold on every running master. Only the active master gets the
 * request, so the others drop a secondary when they see it lose its seat. Otherwise the next master
 * would seat it again. A master that starts later follows its own list. On the node's thread only,
 * except for {@link #stillListed}.
 */
public final class Removals {
  private static final Logger LOG = LoggerFactory.getLogger(Removals.class);

  private final MasterContext context;

  /** The node id of each dropped secondary, by its URL. */
  private final Map<String, String> dropped = new LinkedHashMap<>();

  /** Null until this node knows a master: what it has on disk may be older than its list. */
  private @Nullable Configuration seen;

  /** The node id that each URL of this master's list had last. */
  private final Map<String, String> listedIds = new HashMap<>();

  private volatile List<Dropped> stillListed = List.of();

  public Removals(MasterContext context) {
    this.context = context;
  }

  /** Called at every heartbeat, before the active master plans its next change. */
  public void tick() {
    if (context.desired().isConfigured() || (seen == null && context.active() == null)) {
      return;
    }
    Membership membership = context.newestMembership();
    Configuration before = seen;
    Configuration now = membership.committed();
    if (before == null || now.compareTo(before) > 0) {
      seen = now;
      // a forced configuration gives up seats that the operator wants to fill again
      if (before != null && Era.of(before.epoch()) == Era.of(now.epoch())) {
        boolean hasShrunk = now.seats().size() < before.seats().size();
        before.seats().stream()
            .filter(seat -> !hasSeat(now, seat.node(), seat.url()))
            // a seat that was never filled has a URL as its name, and any secondary may take it
            .filter(seat -> hasShrunk || !seat.node().equals(seat.url()))
            .forEach(this::drop);
      }
    }
    restoreSeated(membership.newest());
    noteListed();
  }

  /**
   * Returns the dropped secondaries of this master's list. Another master with a shorter list takes
   * a seat away just like a removal, so only the operator knows whether they should be gone.
   */
  public List<Dropped> stillListed() {
    return stillListed;
  }

  private void noteListed() {
    List<Dropped> found = new ArrayList<>();
    for (String url : context.config().declared()) {
      PeerSession session = context.secondaries().byUrl(url).orElse(null);
      if (session == null) {
        found.add(new Dropped(dropped.getOrDefault(url, listedIds.getOrDefault(url, url)), url));
      } else {
        listedIds.put(url, session.node());
      }
    }
    stillListed = List.copyOf(found);
  }

  private void drop(Seat seat) {
    SecondarySessions sessions = context.secondaries();
    PeerSession session =
        sessions.byNode(seat.node()).or(() -> sessions.byNode(seat.url())).orElse(null);
    if (session != null) {
      LOG.info("a secondary was removed node={} secondary={}", context.config().id(), seat.node());
      dropped.put(session.url(), seat.node());
      sessions.remove(session);
    }
  }

  /** A master with the old list has added the secondary again, and a takeover may need its vote. */
  private void restoreSeated(Configuration newest) {
    SecondarySessions sessions = context.secondaries();
    // without seats only the last master can lead, and only a secondary tells others of new seats
    boolean isBlind =
        newest.seats().isEmpty() && context.state().incumbentEpoch() < Math.max(1, newest.epoch());
    for (var one : new LinkedHashMap<>(dropped).entrySet()) {
      String url = one.getKey();
      if (isBlind || hasSeat(newest, one.getValue(), url)) {
        dropped.remove(url);
        if (sessions.byUrl(url).isEmpty() && sessions.byNode(one.getValue()).isEmpty()) {
          sessions.add(url, null);
        }
      }
    }
  }

  private static boolean hasSeat(Configuration configuration, String node, String url) {
    return configuration.seats().stream()
        .anyMatch(seat -> seat.node().equals(node) || seat.url().equals(url));
  }
}
