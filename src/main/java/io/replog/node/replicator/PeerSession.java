package io.replog.node.replicator;

import io.replog.core.Backoff;
import io.replog.core.FailureDetector;
import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import io.replog.node.health.Silences;
import io.replog.node.local.FaultGate;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.FreeSpace;
import io.replog.replication.PeerMessage.FromSecondary;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.ReadIndexRequest;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.replication.PeerMessage.StandbyLag;
import io.replog.replication.PeerMessage.StatusRequest;
import io.replog.replication.PeerMessage.StatusResponse;
import io.replog.replication.PeerMessage.ToSecondary;
import io.replog.replication.PeerMessage.VoteResponse;
import io.replog.replication.PeerMessage.WrongCluster;
import io.replog.replication.PeerTransport;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A master-capable node's connection to one secondary. It opens a link and replaces each link that
 * closes, with a backoff. It identifies this node, and keeps the secondary's last status and the
 * time of its last message. All other messages go to the {@link Listener}.
 *
 * <p>Use on the node's thread only.
 */
public final class PeerSession {
  private static final Logger LOG = LoggerFactory.getLogger(PeerSession.class);

  /**
   * Failed attempts before the log names a secondary that was never reached. They take about 5 s,
   * in which a secondary that was started together with this node begins to listen.
   */
  private static final int FAILURES_BEFORE_WARNING = 10;

  private static final Duration SLOW_SOURCE_FOR = Duration.ofSeconds(30);

  /** Receives the events of a session. {@code MasterNode} passes them to its current phase. */
  public interface Listener {
    /**
     * The secondary reported its status: first on each new link, and again whenever it repeats it.
     */
    void onStatus(PeerSession session, ReplicaStatus status);

    /** The secondary sent any other message. */
    void onMessage(PeerSession session, FromSecondary message);

    /** A further part of a long message has arrived. */
    default void onPartReceived(PeerSession session) {}

    /** The link closed. The session is opening another one. */
    void onDisconnected(PeerSession session);
  }

  private final NodeConfig config;
  private final NodeLoop loop;
  private final PeerTransport transport;
  private final FaultGate faults;
  private final Listener listener;
  private final Supplier<StatusRequest> statusRequest;
  private final FailureDetector detector;
  private final Silences silences;

  /** True from a change of the URL until the secondary responds there. */
  private boolean isUrlUnproven;

  private final Backoff backoff;

  private String url;
  private @Nullable String node;
  private @Nullable ReplicaStatus replicaStatus;
  private @Nullable PeerLink link;
  private @Nullable FreeSpace freeSpace;
  private long attempt;
  private boolean hasReported;
  private boolean isInOtherCluster;
  private boolean wasInOtherCluster;
  private long silentTicks;
  private long partsReceived;
  private @Nullable Long slowCopyAtNanos;
  private boolean closed;
  private boolean lossLogged;
  private @Nullable String certificateProblem;

  public PeerSession(
      String url,
      @Nullable String node,
      NodeConfig config,
      NodeLoop loop,
      PeerTransport transport,
      FaultGate faults,
      Backoff backoff,
      Supplier<StatusRequest> statusRequest,
      Listener listener) {
    this.url = url;
    this.node = node;
    this.config = config;
    this.loop = loop;
    this.transport = transport;
    this.faults = faults;
    this.backoff = backoff;
    this.statusRequest = statusRequest;
    this.listener = listener;
    this.silences = new Silences(config.detection(), loop.nanoTime());
    this.detector =
        new FailureDetector(
            config.detection().suspected(), config.detection().unhealthy(), loop.nanoTime());
  }

  public String url() {
    return url;
  }

  /** The secondary's node id, or its URL until the secondary has identified itself. */
  public String node() {
    return node == null ? url : node;
  }

  /** Returns the last failure with a certificate since the secondary has answered, or null. */
  public @Nullable String certificateProblem() {
    return certificateProblem;
  }

  public boolean isIdentified() {
    return node != null;
  }

  public void identify(String id) {
    node = id;
  }

  /** The last status that the secondary reported, null if it never did. */
  public @Nullable ReplicaStatus replicaStatus() {
    return replicaStatus;
  }

  /**
   * Returns whether the secondary has reported its status on the current link. False while another
   * node answers at this URL, since one node must not count as two.
   */
  public boolean hasReported() {
    return hasReported && replicaStatus != null && replicaStatus.node().equals(node);
  }

  /** Returns the store that the secondary has reported on the current link, or null. */
  public @Nullable UUID reportedStore() {
    return hasReported() && replicaStatus != null ? replicaStatus.store() : null;
  }

  /** Returns the current link, once the secondary has reported on it. */
  public Optional<ClusterView.Link> link() {
    return link == null || !hasReported()
        ? Optional.empty()
        : Optional.of(new ClusterView.Link(node(), link.peerVersion()));
  }

  /** Returns the secondary's last report on the current link. */
  public @Nullable FreeSpace freeSpace() {
    return hasReported() ? freeSpace : null;
  }

  /** Returns whether the node at this URL belongs to another cluster. */
  public boolean isInOtherCluster() {
    return isInOtherCluster;
  }

  /** Like {@link #isInOtherCluster}, for the last answer, also if its link has closed since. */
  public boolean wasInOtherCluster() {
    return wasInOtherCluster;
  }

  public NodeStatus status() {
    return detector.status(loop.nanoTime());
  }

  /**
   * Returns the status for clients, which send their token to the URL of a healthy secondary. An
   * operator can register any URL, so a secondary is healthy only after a response at its URL.
   */
  public NodeStatus statusAtUrl() {
    NodeStatus status = status();
    return isUrlUnproven && status == NodeStatus.HEALTHY ? NodeStatus.SUSPECTED : status;
  }

  /** Returns the time since the last response at the current URL; negative if there was none. */
  public long lastContactMillis() {
    return isUrlUnproven ? -1 : detector.lastContactMillis(loop.nanoTime());
  }

  /** See {@link Silences#lateMillis}. */
  public long lateMillis() {
    return silences.lateMillis(loop.nanoTime());
  }

  /** Bytes that wait in this process to be sent. */
  long queuedBytes() {
    PeerLink current = link;
    return current == null ? 0 : current.queuedBytes();
  }

  /** Sends a message. Drops it if no link is open. */
  public void send(ToSecondary message) {
    PeerLink current = link;
    if (current != null) {
      faults.send(current, node, message);
    }
  }

  /** Returns a sender that drops its messages once the current link has closed. */
  @SuppressWarnings("ReferenceEquality") // a link is one connection
  public Consumer<ToSecondary> senderOnCurrentLink() {
    PeerLink current = link;
    return message -> {
      if (link == current) {
        send(message);
      }
    };
  }

  /** Opens a link, and replaces each link that closes, until {@link #close}. */
  public void connect() {
    if (closed) {
      return;
    }
    long thisAttempt = ++attempt;
    silentTicks = 0;
    transport.open(
        url,
        opened -> loop.execute(() -> opened(thisAttempt, opened)),
        new PeerLinkHandler() {
          @Override
          public void received(PeerMessage message) {
            loop.execute(() -> received(thisAttempt, message));
          }

          @Override
          public void receiving(boolean isKeptChunk) {
            loop.execute(() -> onPartReceived(thisAttempt, isKeptChunk));
          }

          @Override
          public void closed(String why) {
            loop.execute(() -> onLinkClosed(thisAttempt, why));
          }

          private void received(long linkAttempt, PeerMessage message) {
            PeerSession.this.received(linkAttempt, message);
          }
        });
  }

  /**
   * Called at every heartbeat. Repeats the status request until the secondary answers, and closes a
   * link on which nothing arrives any more. The timeout is counted in heartbeats, not in time:
   * while this process was suspended it could not read messages that had already arrived.
   */
  public void tick() {
    tick(Duration.ZERO);
  }

  /** Like {@link #tick()}, for a secondary that may need more time for its saves. */
  public void tick(Duration allowance) {
    PeerLink current = link;
    if (current == null) {
      return;
    }
    if (++silentTicks
        > config
            .detection()
            .unhealthy()
            .plus(allowance)
            .dividedBy(config.detection().heartbeat())) {
      current.close();
      onLinkClosed(attempt, "no answer");
    } else if (!hasReported()) {
      send(statusRequest.get());
    }
  }

  /** The part of a kept file keeps the link open, but like its whole chunk is no answer. */
  private void onPartReceived(long linkAttempt, boolean isKeptChunk) {
    if (linkAttempt == attempt && !faults.shouldDrop(node)) {
      silentTicks = 0;

      silences.onHeard(loop.nanoTime());
      if (hasReported()) {
        if (!isKeptChunk) {
          partsReceived++;
          detector.answered(loop.nanoTime());
        }
        listener.onPartReceived(this);
      }
    }
  }

  /** Grows while a long part of the log arrives. */
  public long partsReceived() {
    return partsReceived;
  }

  /** The secondary is late with a part of the log that this standby copies. */
  public void markSlowSource() {
    slowCopyAtNanos = loop.nanoTime();
  }

  public boolean isSlowSource() {
    return slowCopyAtNanos != null && loop.nanoTime() - slowCopyAtNanos < SLOW_SOURCE_FOR.toNanos();
  }

  /** Asks the secondary for its status. */
  public void requestStatus() {
    send(statusRequest.get());
  }

  /** Connects to the secondary's new URL. */
  public void moveTo(String newUrl) {
    if (!newUrl.equals(url)) {
      LOG.info("secondary moved secondary={} from={} to={}", node(), url, newUrl);
      url = newUrl;
      isUrlUnproven = true;
      reopen();
    }
  }

  /** Closes the current link and opens another one at once. */
  void reopen() {
    PeerLink current = link;
    if (current != null) {
      current.close();
    }
    forgetLink();
    connect();
  }

  /**
   * Closes the current link, since another node answers at this URL, and retries after {@code
   * replog.suspected}.
   */
  public void retryLater() {
    PeerLink current = link;
    if (current != null) {
      current.close();
    }
    forgetLink();
    connectAfter(config.detection().suspected());
  }

  public void close() {
    closed = true;
    attempt++;
    PeerLink current = link;
    if (current != null) {
      current.close();
    }
    forgetLink();
  }

  private void opened(long linkAttempt, PeerLink opened) {
    if (linkAttempt != attempt || closed) {
      opened.close();
      return;
    }
    link = opened;
    silentTicks = 0;
    send(statusRequest.get());
  }

  private void received(long linkAttempt, PeerMessage message) {
    if (linkAttempt != attempt || closed || faults.shouldDrop(node)) {
      return;
    }
    if (!(message instanceof FromSecondary fromSecondary)) {
      reopen();
      return;
    }
    silences.onHeard(loop.nanoTime());
    if (fromSecondary instanceof KeptMessage
        || fromSecondary instanceof HealthReport
        || fromSecondary instanceof StandbyLag
        || fromSecondary instanceof ReadIndexRequest) {
      if (hasReported()) {
        listener.onMessage(this, fromSecondary);
      }
      return; // no sign of life, like the free space
    }
    if (fromSecondary instanceof FreeSpace report) {
      freeSpace = report;
      return; // no sign of life: the secondary sends it even if it hears nothing
    }
    silentTicks = 0;
    if (fromSecondary instanceof WrongCluster) {
      boolean isKnown = isInOtherCluster;
      isInOtherCluster = true;
      wasInOtherCluster = true;
      if (!isKnown) { // it answers each status request so
        listener.onMessage(this, fromSecondary);
      }
      return;
    }
    if (fromSecondary instanceof StatusResponse response) {
      replicaStatus = response.status();
      hasReported = true;
      isInOtherCluster = false;
      wasInOtherCluster = false;
      certificateProblem = null;
      backoff.reset();
      if (lossLogged) {
        lossLogged = false;
        LOG.info("secondary answers again secondary={} url={}", node(), url);
      }
    } else if (fromSecondary instanceof VoteResponse vote) {
      replicaStatus = vote.status();
    } else if (fromSecondary instanceof FetchResponse fetched) {
      replicaStatus = fetched.status();
    }
    boolean isAnotherNode = hasReported && node != null && !hasReported();
    if (!isAnotherNode) {
      detector.answered(loop.nanoTime());
      isUrlUnproven = false;
    }
    if (fromSecondary instanceof StatusResponse response) {
      listener.onStatus(this, response.status());
    } else if (hasReported()) {
      listener.onMessage(this, fromSecondary);
    }
  }

  private void onLinkClosed(long linkAttempt, String why) {
    if (linkAttempt != attempt || closed) {
      return;
    }
    boolean wasConnected = hasReported;
    forgetLink();
    Duration wait = backoff.next();
    boolean neverReached = replicaStatus == null && backoff.failures() == FAILURES_BEFORE_WARNING;
    boolean isOfCertificate = why.startsWith(PeerLinkHandler.CERTIFICATES);
    boolean isNewCause = isOfCertificate && certificateProblem == null;
    if (isOfCertificate) { // a peer that rejects this node may also just reset the connection
      certificateProblem = why;
    } else if (why.startsWith(PeerLinkHandler.CANNOT_CONNECT)) {
      certificateProblem = null;
    }
    if (wasConnected || neverReached || isNewCause) {
      lossLogged = true;
      LOG.warn(
          "secondary not reachable secondary={} url={} why={} retryInMs={}",
          node(),
          url,
          why,
          wait.toMillis());
    }
    connectAfter(wait);
  }

  private void connectAfter(Duration wait) {
    long thisAttempt = ++attempt;
    loop.schedule(
        wait,
        () -> {
          if (attempt == thisAttempt) {
            connect();
          }
        });
  }

  private void forgetLink() {
    boolean wasOpen = link != null;
    link = null;
    freeSpace = null;
    hasReported = false;
    isInOtherCluster = false;
    if (wasOpen) {
      listener.onDisconnected(this);
    }
  }
}
