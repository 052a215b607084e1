package io.replog.http.access;

import io.micronaut.context.annotation.Requires;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.replog.http.connection.LingeringClose;
import io.replog.http.connection.PipeliningHandler;
import io.replog.http.response.ClientConnection;
import io.replog.trust.MutualTls;
import io.replog.trust.Role;
import io.replog.trust.Scope;
import io.replog.trust.Tokens;
import jakarta.inject.Singleton;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the connections of revoked tokens and node certificates. If a token may read less than
 * before, connections with a pending response that may be long close at once: live streams, long
 * lists and long polls. The clients can resume with a valid token. All connections of a revoked
 * node close at once.
 *
 * <p>The other connections of a removed token close after 10 s, so that the client of a waiting
 * append can still learn whether the append is in the log.
 */
@Singleton
@Requires(beans = AccessSettings.class)
public final class TokenRevocation {
  private static final Logger LOG = LoggerFactory.getLogger(TokenRevocation.class);

  private static final AttributeKey<@Nullable String> VALID_AUTHORIZATION =
      AttributeKey.valueOf("replog-valid-authorization");

  /** The prefix that the token had at the connection's newest request. */
  private static final AttributeKey<@Nullable String> STREAMS =
      AttributeKey.valueOf("replog-streams");

  /** Null unless the connection's newest valid token is a signed one. */
  private static final AttributeKey<Scope.@Nullable Signed> SIGNED =
      AttributeKey.valueOf("replog-signed-token");

  private static final long GRACE_SECONDS = 10;

  private final AccessSettings access;

  /** Every open connection that has sent a request. */
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  TokenRevocation(AccessSettings access) {
    this.access = access;
  }

  /**
   * Checks the {@code Authorization} of a connection's newest request, and records it if it is
   * valid. If the token is removed meanwhile, either this check or {@link #closeRevoked} notices.
   *
   * @return null without a valid token
   */
  Tokens.@Nullable Holder trackClient(Channel channel, @Nullable String authorization) {
    connections.add(channel);
    Tokens.Holder holder = authorization == null ? null : access.holder(authorization);
    if (holder != null) {
      channel.attr(VALID_AUTHORIZATION).set(authorization);
      channel.attr(STREAMS).set(holder.streams());
      channel.attr(SIGNED).set(null);
    }
    return holder;
  }

  /** Records a verified signed token, after {@link #trackClient} has found no holder. */
  void trackSigned(Channel channel, Scope.Signed token) {
    channel.attr(VALID_AUTHORIZATION).set(null);
    channel.attr(SIGNED).set(token);
  }

  /**
   * Records the connection of a node. Closes the connection and returns false if the node's
   * certificate became invalid between the TLS handshake and the first request.
   */
  boolean trackNode(Channel channel) {
    SSLSession session = ClientConnection.session(channel);
    // The certificate is checked only on the connection's first request.
    if (!connections.add(channel) || (session != null && access.tls().stillTrusts(session))) {
      return true;
    }
    connections.remove(channel); // a pipelined request must fail the check too
    var _ = channel.close();
    return false;
  }

  /**
   * Closes revoked connections. {@code NodeServer} calls this method after tokens or node
   * certificates have changed, from any thread.
   */
  public void closeRevoked() {
    for (Channel channel : connections) {
      channel.eventLoop().execute(() -> closeIfRevoked(channel));
    }
  }

  private void closeIfRevoked(Channel channel) {
    SSLSession session = ClientConnection.session(channel);
    if (session != null && MutualTls.isNode(session)) {
      if (!access.tls().stillTrusts(session)) {
        LOG.info(
            "closing the connection of a node whose certificate is no longer valid from={}",
            channel.remoteAddress());
        LingeringClose.abort(channel);
      }
      return;
    }

    PipeliningHandler requests = channel.pipeline().get(PipeliningHandler.class);
    if (requests != null && requests.mayBeReading() && mayReadLess(channel)) {
      LOG.info(
          "closing the connection of a client whose token may no longer read from={}",
          channel.remoteAddress());
      requests.cutOff();
    } else if (hasRemovedToken(channel)) {
      var _ =
          channel
              .eventLoop()
              .schedule(() -> closeIfRemoved(channel), GRACE_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** The expiry of a signed token is no revocation: its reads end by themselves. */
  private boolean mayReadLess(Channel channel) {
    Scope.Signed token = channel.attr(SIGNED).get();
    if (token != null) {
      return access.signed() == null || !access.signed().get().hasKeyOf(token);
    }
    String authorization = channel.attr(VALID_AUTHORIZATION).get();
    return authorization != null
        && !mayRead(access.holder(authorization), channel.attr(STREAMS).get());
  }

  /** Checks again, because a proxy may have reused the connection for another token. */
  private void closeIfRemoved(Channel channel) {
    if (hasRemovedToken(channel)) {
      LOG.info(
          "closing the connection of a client whose token was removed from={}",
          channel.remoteAddress());
      LingeringClose.abort(channel); // a normal close waits for the responses to appends
    }
  }

  private boolean hasRemovedToken(Channel channel) {
    String authorization = channel.attr(VALID_AUTHORIZATION).get();
    return authorization != null && access.holder(authorization) == null;
  }

  /** Returns whether a token may still read all that it could with the prefix {@code before}. */
  private static boolean mayRead(Tokens.@Nullable Holder holder, @Nullable String before) {
    return holder != null
        && holder.role().covers(Role.READ)
        && (holder.streams() == null || (before != null && before.startsWith(holder.streams())));
  }
}
