package io.replog.sim.harness;

import static io.replog.replication.PeerLinkHandler.PROGRESS_BYTES;

import io.replog.node.read.Doubt;
import io.replog.node.read.MasterCalls;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessageCodec;
import io.replog.replication.PeerTransport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The network of a simulation. A link has two channels. Each keeps the order of messages, unless
 * the network's conditions reorder them. Messages can be lost, repeated and late; each direction
 * between two nodes can be cut or slowed down; links can break, with or without a notice to the
 * other nodes.
 *
 * <p>As with TCP, the two ends of a link learn at different times that the link is closed. An end
 * that has not noticed it still receives earlier messages, even if the two nodes have a newer link.
 */
public final class SimNetwork {
  private static final long CONNECT_TIMEOUT_NANOS = 1_500_000_000L;

  /** A link closes when more bytes than this wait to be sent, like in the product. */
  private static final long QUEUE_LIMIT_BYTES = 100_000;

  /** Random runs have short frames. Above this size they arrive in two parts, as long frames do. */
  private static final int LONG_FRAMES_BYTES = 400;

  /** Sees every message in transit, and may replace it with another one, several, or none. */
  interface Tap {
    List<PeerMessage> intercept(String from, String to, PeerMessage message);

    /**
     * Called when a message has arrived at a running node.
     *
     * @param incarnation the sender's incarnation
     */
    void arrived(SimNode from, long incarnation, SimNode to, PeerMessage message);

    /** Changes no message. */
    Tap OPEN =
        new Tap() {
          @Override
          public List<PeerMessage> intercept(String from, String to, PeerMessage message) {
            return List.of(message);
          }

          @Override
          public void arrived(SimNode from, long incarnation, SimNode to, PeerMessage message) {}
        };
  }

  private record Direction(String from, String to) {}

  private final SimClock clock;
  private final RandomGenerator random;
  private final Map<String, SimNode> byUrl = new HashMap<>();
  private final Set<Direction> cut = new HashSet<>();
  private final Map<Direction, Long> nanosPerByte = new HashMap<>();
  private final Map<Direction, Double> lostShares = new HashMap<>();
  private final List<Link> links = new ArrayList<>();
  private final NetworkConditions normal;
  private NetworkConditions conditions;
  private final Tap tap;
  private long delivered;
  private long calls;
  private long initialQueueLimitBytes = QUEUE_LIMIT_BYTES;

  /**
   * @param normal the network's behaviour without faults
   * @param tap sees every message
   */
  SimNetwork(SimClock clock, RandomGenerator random, NetworkConditions normal, Tap tap) {
    this.tap = tap;
    this.clock = clock;
    this.random = random;
    this.normal = normal;
    this.conditions = normal;
  }

  void add(SimNode node) {
    byUrl.put(node.url(), node);
  }

  /** Redirects connections to a URL to this node. */
  public void redirect(String url, SimNode node) {
    byUrl.put(url, node);
  }

  /** Returns the number of delivered messages. */
  public long delivered() {
    return delivered;
  }

  /** Returns the number of calls to a master, which stand for HTTP requests. */
  public long calls() {
    return calls;
  }

  /** Sets the limit of later links, for nodes with long batches. */
  void setQueueLimit(long bytes) {
    initialQueueLimitBytes = bytes;
  }

  // ---- faults

  public void setConditions(NetworkConditions now) {
    conditions = now;
  }

  public void cut(String from, String to) {
    cut.add(new Direction(from, to));
  }

  /** Slows a direction down to one byte in this many nanoseconds. */
  public void slowDown(String from, String to, long nanos) {
    nanosPerByte.put(new Direction(from, to), nanos);
  }

  /** Loses this share of the messages on the links in one direction. */
  public void lose(String from, String to, double share) {
    lostShares.put(new Direction(from, to), share);
  }

  /** Repairs all directions, and their speed. */
  public void mend() {
    cut.clear();
    nanosPerByte.clear();
    lostShares.clear();
  }

  /** Repairs all directions, and restores the normal conditions. */
  public void restoreNormal() {
    mend();
    conditions = normal;
  }

  public void heal() {
    mend();
    conditions = NetworkConditions.FINE;
  }

  /** Returns true if all directions are open and the conditions are normal. */
  public boolean isNormal() {
    return cut.isEmpty() && nanosPerByte.isEmpty() && conditions.equals(normal);
  }

  /** Breaks a random link. */
  public void breakLink() {
    links.removeIf(Link::over);
    if (!links.isEmpty()) {
      links.get(random.nextInt(links.size())).breakUp("reset");
    }
  }

  /**
   * Closes the links of a node that went down.
   *
   * @param notified whether the other ends get a notice, as from the system of a killed process
   */
  void nodeDown(SimNode node, boolean notified) {
    links.removeIf(Link::over);
    if (notified) {
      for (Link link : List.copyOf(links)) {
        if (link.client.node == node || link.server.node == node) {
          link.breakUp("reset by peer");
        }
      }
    }
  }

  boolean blocked(String from, String to) {
    return cut.contains(new Direction(from, to));
  }

  private long delay() {
    return conditions.minNanos()
        + random.nextLong(Math.max(1, conditions.maxNanos() - conditions.minNanos()));
  }

  // ---- the port of the nodes

  /** Returns the port for the present incarnation of a node. */
  PeerTransport of(SimNode client) {
    long incarnation = client.incarnation();
    return (url, opened, handler) -> open(client, incarnation, url, opened, handler);
  }

  /** Returns the port for a node's calls to a master. A call that gets no reply times out. */
  MasterCalls callsOf(SimNode client) {
    return (url, request, onReply) -> {
      calls++;
      AtomicBoolean isOver = new AtomicBoolean();
      Consumer<MasterCalls.Reply> end =
          reply -> {
            if (!isOver.getAndSet(true)) {
              onReply.accept(reply);
            }
          };
      Runnable fail = () -> end.accept(new Doubt.CallFailed(503));
      clock.in(CONNECT_TIMEOUT_NANOS, client.id(), "call timeout", url, fail);
      SimNode server = byUrl.get(url);
      Consumer<MasterCalls.Reply> respond = reply -> carry(server, client, () -> end.accept(reply));
      carry(
          client,
          server,
          () -> {
            if (server.up()) {
              server.reads().contact().serve(request, respond);
            } else {
              carry(server, client, fail);
            }
          });
    };
  }

  private void carry(SimNode from, SimNode to, Runnable onArrival) {
    if (!blocked(from.id(), to.id()) && random.nextDouble() >= conditions.lost()) {
      long late =
          random.nextDouble() < conditions.late() ? random.nextLong(conditions.lateNanos()) : 0;
      clock.in(delay() + late, to.id(), "call", from.id(), onArrival);
    }
  }

  private void open(
      SimNode client,
      long incarnation,
      String url,
      Consumer<PeerLink> opened,
      PeerLinkHandler handler) {
    clock.in(
        delay(),
        client.id(),
        "connect",
        url,
        () -> {
          SimNode server = byUrl.get(url);
          if (server == null
              || blocked(client.id(), server.id())
              || blocked(server.id(), client.id())) {
            clock.in(
                CONNECT_TIMEOUT_NANOS,
                client.id(),
                "timeout",
                url,
                () -> handler.closed("connect timeout"));
          } else if (!server.up()) {
            clock.in(delay(), client.id(), "refused", url, () -> handler.closed("refused"));
          } else {
            connected(new Link(client, incarnation, server), opened, handler);
          }
        });
  }

  private void connected(Link link, Consumer<PeerLink> opened, PeerLinkHandler handler) {
    link.client.handler = handler;
    PeerLinkHandler accepted = link.server.node.accept(link.toClient);
    if (accepted == null) {
      clock.in(
          delay(), link.client.node.id(), "refused", null, () -> handler.closed("takes no links"));
      return;
    }
    link.server.handler = accepted;
    links.add(link);
    clock.in(
        delay(),
        link.client.node.id(),
        "connected",
        link.server.node.id(),
        () -> {
          if (!link.client.ended && link.client.isRunning()) {
            opened.accept(link.toServer);
          }
        });
  }

  /** One of the two processes of a link, and whether it knows that the link is closed. */
  private static final class End {
    private final SimNode node;
    private final long incarnation;
    private @Nullable PeerLinkHandler handler;
    private boolean ended;

    End(SimNode node, long incarnation) {
      this.node = node;
      this.incarnation = incarnation;
    }

    boolean isRunning() {
      return node.up() && node.incarnation() == incarnation;
    }
  }

  private final class Link {
    private final End client;
    private final End server;
    private final Channel toServer;
    private final Channel toClient;

    /** The link sends no more messages; messages in transit may still arrive. */
    private boolean broken;

    Link(SimNode client, long incarnation, SimNode server) {
      this.client = new End(client, incarnation);
      this.server = new End(server, server.incarnation());
      this.toServer = new Channel(this, this.client, this.server);
      this.toClient = new Channel(this, this.server, this.client);
    }

    boolean over() {
      return client.ended && server.ended;
    }

    /** Breaks the link. Each end notices it by itself. */
    void breakUp(String why) {
      if (!broken) {
        broken = true;
        notice(toServer, why);
        notice(toClient, why);
      }
    }

    /** Closes the link at one end, which receives nothing more. The other end notices it later. */
    void close(End by, String why) {
      if (!by.ended) {
        by.ended = true;
        clock.in(delay(), by.node.id(), "closed", why, () -> tell(by, why));
        notice(by == client ? toServer : toClient, why);
      }
    }

    /** Tells the receiver of a channel that the link is closed, after all earlier messages. */
    private void notice(Channel channel, String why) {
      End end = channel.to;
      long at = Math.max(clock.nowNanos() + delay(), channel.lastArrivalNanos);
      clock.in(
          at - clock.nowNanos(),
          end.node.id(),
          "closed",
          why,
          () -> {
            if (!end.ended) {
              end.ended = true;
              tell(end, why);
            }
          });
    }

    private void tell(End end, String why) {
      PeerLinkHandler handler = end.handler;
      if (handler != null && end.isRunning()) {
        handler.closed(why);
      }
    }
  }

  /** One direction of a link, as its sender uses it. */
  private final class Channel implements PeerLink {
    private final Link link;
    private final End from;
    private final End to;
    private long lastArrivalNanos;

    /** When the last byte of the sent messages leaves the sender. */
    private long busyUntilNanos;

    /** Grows for a long message, for which a real link has room too. */
    private long queueLimitBytes = initialQueueLimitBytes;

    Channel(Link link, End from, End to) {
      this.link = link;
      this.from = from;
      this.to = to;
    }

    @Override
    public String peerVersion() {
      return "simulated";
    }

    @Override
    public void send(PeerMessage message) {
      if (link.broken || from.ended || from.node.diskWaits().isStuck()) {
        return;
      }
      if (queuedBytes() > queueLimitBytes) {
        link.close(from, "the peer does not read");
        return;
      }
      for (PeerMessage passing : tap.intercept(from.node.id(), to.node.id(), message)) {
        if (random.nextDouble() >= lostShare()) {
          plan(passing);
          if (random.nextDouble() < conditions.doubled()) {
            plan(passing);
          }
        }
      }
      from.node.pauseAfterSending(40);
    }

    private void plan(PeerMessage message) {
      long perByte = nanosPerByte();
      if (perByte > 0) {
        int size =
            PeerMessageCodec.headBytes(message) + PeerMessageCodec.frames(message).remaining();
        queueLimitBytes += size > QUEUE_LIMIT_BYTES ? size : 0;
        long beginNanos = Math.max(busyUntilNanos, clock.nowNanos());
        busyUntilNanos = beginNanos + size * perByte;
        for (long part = PROGRESS_BYTES; part < size; part += PROGRESS_BYTES) {
          long waitNanos = beginNanos + part * perByte - clock.nowNanos();
          clock.in(waitNanos, to.node.id(), "part", from.node.id(), () -> partArrived(message));
        }
      }
      long sentNanos = clock.nowNanos() + from.node.diskWaits().aheadNanos();
      long arrival = Math.max(busyUntilNanos, sentNanos) + delay();
      if (random.nextDouble() < conditions.late()) {
        arrival += random.nextLong(conditions.lateNanos());
      } else {
        arrival = Math.max(arrival, lastArrivalNanos);
        lastArrivalNanos = arrival;
      }
      clock.in(
          arrival - clock.nowNanos(),
          to.node.id(),
          "from",
          new Passing(from.node.id(), message),
          () -> arrived(message));
    }

    private void partArrived(PeerMessage message) {
      PeerLinkHandler receiver = to.handler;
      if (!to.ended
          && receiver != null
          && to.isRunning()
          && !blocked(from.node.id(), to.node.id())) {
        receiver.receiving(message instanceof PeerMessage.KeptChunk);
      }
    }

    private void arrived(PeerMessage message) {
      PeerLinkHandler receiver = to.handler;
      if (to.ended || receiver == null || blocked(from.node.id(), to.node.id())) {
        return;
      }
      if (to.isRunning()) {
        delivered++;
        clock.note(message.hashCode());
        tap.arrived(from.node, from.incarnation, to.node, message);
        if (PeerMessageCodec.frames(message).remaining() > LONG_FRAMES_BYTES) {
          receiver.receiving(message instanceof PeerMessage.KeptChunk);
        }
        receiver.received(message);
      } else if (to.node.up()) {
        link.breakUp("reset: the other end is another process now");
      }
    }

    private double lostShare() {
      return lostShares.getOrDefault(
          new Direction(from.node.id(), to.node.id()), conditions.lost());
    }

    private long nanosPerByte() {
      return nanosPerByte.getOrDefault(new Direction(from.node.id(), to.node.id()), 0L);
    }

    @Override
    public long queuedBytes() {
      long perByte = nanosPerByte();
      return perByte == 0 || from.ended
          ? 0
          : Math.max(0, busyUntilNanos - clock.nowNanos()) / perByte;
    }

    @Override
    public void close() {
      link.close(from, "closed");
    }
  }

  /** A message for the trace. */
  private record Passing(String from, PeerMessage message) {
    @Override
    public String toString() {
      return from + " " + Trace.text(message);
    }
  }
}
