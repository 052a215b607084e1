package io.replog.replication.http;

import io.netty.channel.EventLoop;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerTransport;
import io.replog.trust.MutualTls;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens links with {@code POST /replicate}. The bodies of the request and the response are streams
 * that stay open at the same time.
 *
 * <p>All links share one event loop. If the node's own thread is this event loop, it sends to all
 * secondaries without waking another thread. Handlers are called on this event loop and must not
 * block.
 */
public final class HttpPeerTransport implements PeerTransport, AutoCloseable {
  /**
   * Default queue limit. It is far above the queue of a sender that watches {@link
   * PeerLink#queuedBytes}.
   */
  public static final long DEFAULT_QUEUE_LIMIT_BYTES = 64 << 20;

  /**
   * Each registration of a secondary can start a link, which keeps its socket until {@code
   * openTimeout} if nobody answers.
   */
  private static final int MAX_OPENING = 256;

  private final EventLoop loop;
  private final Set<ClientLink> links = ConcurrentHashMap.newKeySet();

  /** The links that wait for the peer's hello, the oldest first. On the event loop only. */
  private final SequencedSet<HttpLink> opening = new LinkedHashSet<>();

  private volatile boolean closed;
  private final @Nullable MutualTls tls;
  private final Duration connectTimeout;
  private final Duration openTimeout;
  private final long queueLimitBytes;
  private final OldPeers oldPeers;

  /**
   * @param loop event loop of the caller; must stop later than this transport
   * @param tls certificates of this node; null for plain text, without authentication of the nodes
   * @param connectTimeout timeout for the TCP connection
   * @param openTimeout timeout for everything until the peer's hello: name resolution, connection
   *     and response
   * @param queueLimitBytes a link ends if more bytes than this are queued when it sends a message.
   *     The longest queued message is not counted.
   */
  public HttpPeerTransport(
      EventLoop loop,
      @Nullable MutualTls tls,
      Duration connectTimeout,
      Duration openTimeout,
      long queueLimitBytes,
      OldPeers oldPeers) {
    this.loop = loop;
    this.tls = tls;
    this.connectTimeout = connectTimeout;
    this.openTimeout = openTimeout;
    this.queueLimitBytes = queueLimitBytes;
    this.oldPeers = oldPeers;
  }

  /**
   * {@inheritDoc}
   *
   * @param url URL of the peer for clients, {@code http} or {@code https}. If this node has a
   *     certificate, the stream uses TLS in both cases. A path in the URL is kept before {@code
   *     /replicate}.
   */
  @Override
  public void open(String url, Consumer<PeerLink> opened, PeerLinkHandler handler) {
    try {
      loop.execute(() -> start(url, opened, handler));
    } catch (RejectedExecutionException stopped) {
      handler.closed("this node is stopping");
    }
  }

  private void start(String url, Consumer<PeerLink> opened, PeerLinkHandler handler) {
    if (closed) {
      handler.closed("this node is stopping");
      return;
    }
    if (opening.size() >= MAX_OPENING) {
      // a reachable node answers within milliseconds, so the oldest link has the least chance
      opening.removeFirst().end("no answer before " + MAX_OPENING + " newer connections");
    }
    StreamTarget target;
    try {
      target = StreamTarget.of(url);
    } catch (IllegalArgumentException e) {
      handler.closed(String.valueOf(e.getMessage()));
      return;
    }
    if (target.tls() && tls == null) {
      handler.closed(
          url
              + " uses TLS, but this node has no certificate; configure the same secret as on the"
              + " other nodes");
      return;
    }
    ClientLink link =
        new ClientLink(
            loop,
            target,
            tls,
            connectTimeout,
            openTimeout,
            queueLimitBytes,
            () -> oldPeers.refuse(url),
            open -> {
              opening.removeIf(open::equals);
              opened.accept(open);
            },
            ended -> {
              opening.remove(ended);
              links.remove(ended);
            });
    opening.add(link);
    links.add(link);
    link.setHandler(handler);
    link.start();
    if (closed) {
      link.close();
    }
  }

  /**
   * Closes links to peers whose certificates are no longer valid. May be called from any thread.
   */
  public void closeRevoked() {
    links.forEach(ClientLink::endIfUntrusted);
  }

  /**
   * Closes all links and rejects new ones. The handlers are called asynchronously on the event
   * loop.
   */
  @Override
  public void close() {
    closed = true;
    links.forEach(ClientLink::close);
  }
}
