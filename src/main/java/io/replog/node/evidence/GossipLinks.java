package io.replog.node.evidence;

import io.replog.config.Home;
import io.replog.core.Configuration;
import io.replog.core.Seat;
import io.replog.node.local.FaultGate;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.GossipMessage;
import io.replog.replication.PeerMessage.ReportEquivocation;
import io.replog.replication.PeerTransport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A secondary's links to the other secondaries, which carry signed statements only. Secondaries
 * exchange these directly, since a master that signs two histories would not forward the evidence.
 * Each secondary sends on the links that it opened, and receives on those that others opened. A
 * secondary that receives a head of a node against which it has a proof replies with the proof on
 * the same link.
 *
 * <p>Use on the node's thread only.
 */
public final class GossipLinks {
  /** Heartbeats between two attempts to open a link. */
  private static final int HEARTBEATS_PER_RETRY = 8;

  /** A link to one secondary, which is opened again after it closes. */
  private static final class GossipLink {
    private final String url;
    private @Nullable PeerLink link;
    private boolean opening;
    private boolean closed;

    private GossipLink(String url) {
      this.url = url;
    }

    private void close() {
      closed = true;
      PeerLink open = link;
      if (open != null) {
        open.close();
      }
    }
  }

  private final NodeConfig config;
  private final NodeLoop loop;
  private final PeerTransport transport;
  private final FaultGate faults;
  private final BiConsumer<String, ReportEquivocation> onProof;
  private final Map<String, GossipLink> links = new HashMap<>();
  private int ticks;

  /**
   * @param onProof called with the id of a secondary and the proof that this secondary replied
   */
  public GossipLinks(
      NodeConfig config,
      NodeLoop loop,
      PeerTransport transport,
      FaultGate faults,
      BiConsumer<String, ReportEquivocation> onProof) {
    this.config = config;
    this.loop = loop;
    this.transport = transport;
    this.faults = faults;
    this.onProof = onProof;
  }

  /**
   * Called at every heartbeat. Opens links to the members of the configuration and closes all
   * others.
   */
  public void tick(Configuration members) {
    Set<String> memberIds = new HashSet<>();
    boolean due = ticks++ % HEARTBEATS_PER_RETRY == 0;
    for (Seat seat : members.seats()) {
      if (!seat.node().equals(config.id())) {
        memberIds.add(seat.node());
        GossipLink gossipLink = links.get(seat.node());
        String url = Home.relocateTo(config.home(), seat.url());
        if (gossipLink == null || !gossipLink.url.equals(url)) {
          if (gossipLink != null) {
            gossipLink.close();
          }
          gossipLink = new GossipLink(url);
          links.put(seat.node(), gossipLink);
          open(seat.node(), gossipLink);
        } else if (due && gossipLink.link == null && !gossipLink.opening) {
          open(seat.node(), gossipLink);
        }
      }
    }
    links
        .entrySet()
        .removeIf(
            gossipLink -> {
              boolean gone = !memberIds.contains(gossipLink.getKey());
              if (gone) {
                gossipLink.getValue().close();
              }
              return gone;
            });
  }

  public void broadcast(GossipMessage message) {
    links.forEach(
        (node, gossipLink) -> {
          PeerLink open = gossipLink.link;
          if (open != null) {
            faults.send(open, node, message);
          }
        });
  }

  public void close() {
    links.values().forEach(GossipLink::close);
    links.clear();
  }

  private void open(String node, GossipLink gossipLink) {
    gossipLink.opening = true;
    transport.open(
        gossipLink.url,
        opened -> loop.execute(() -> opened(gossipLink, opened)),
        new PeerLinkHandler() {
          @Override
          public void received(PeerMessage message) {
            if (message instanceof ReportEquivocation proof) {
              loop.execute(() -> onProof.accept(node, proof));
            }
          }

          @Override
          public void closed(String why) {
            loop.execute(
                () -> {
                  gossipLink.link = null;
                  gossipLink.opening = false;
                });
          }
        });
  }

  private static void opened(GossipLink gossipLink, PeerLink opened) {
    if (gossipLink.closed) {
      opened.close();
    } else {
      gossipLink.link = opened;
    }
  }
}
