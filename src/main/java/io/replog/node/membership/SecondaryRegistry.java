package io.replog.node.membership;

import io.replog.cluster.Member;
import io.replog.core.NodeStatus;
import io.replog.node.api.MasterApi.RegistrationResult;
import io.replog.node.local.NodeConfig;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles registrations of secondaries ({@code POST /secondaries}), and checks the node ids that
 * secondaries report. If the secondaries are declared or desired by an external source, no other
 * one can register. On the node's thread only.
 */
public final class SecondaryRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(SecondaryRegistry.class);

  /**
   * Maximum number of secondaries that register themselves. The limit matters since each
   * registration makes the master open a connection.
   */
  private static final int MAX_REGISTERED = 100;

  private final MasterContext context;

  /**
   * URL and store of each ignored node with a duplicate node id. The warning is logged once for
   * each, although the node reports its status repeatedly.
   */
  private final Set<String> ignoredDuplicates = new HashSet<>();

  public SecondaryRegistry(MasterContext context) {
    this.context = context;
  }

  /**
   * Registers a secondary. A secondary repeats its registration until the master replicates to it.
   */
  public RegistrationResult register(String id, String url) {
    NodeConfig config = context.config();
    if (id.equals(config.id()) || url.equals(config.url())) {
      return new RegistrationResult.Conflict(
          "%s at %s is this master, not a secondary; give the other node another --id or --port"
              .formatted(config.id(), config.url()));
    }
    Optional<PeerSession> sessionOfId = context.secondaries().byNode(id);
    if (context.desired().isConfigured()) {
      return sessionOfId.isPresent()
          ? new RegistrationResult.Known()
          : new RegistrationResult.Conflict(
              id + " is not one of the desired secondaries: " + desiredIds());
    }
    if (context.config().hasDeclaredSecondaries()) {
      boolean declared = sessionOfId.isPresent() || context.config().declared().contains(url);
      boolean removed = sessionOfId.isEmpty() && context.secondaries().byUrl(url).isEmpty();
      if (declared && removed) {
        context.secondaries().add(url, id);
        return new RegistrationResult.Added();
      }
      return declared
          ? new RegistrationResult.Known()
          : new RegistrationResult.Conflict(
              "the secondaries of this master are declared, and neither "
                  + id
                  + " nor "
                  + url
                  + " is among them: "
                  + context.config().declared());
    }
    if (sessionOfId.isEmpty()) {
      Optional<PeerSession> atUrl = context.secondaries().byUrl(url);
      if (atUrl.isPresent() && atUrl.get().hasReported()) {
        return new RegistrationResult.Conflict(
            "at " + url + " is " + atUrl.get().node() + ", not " + id);
      }
      if (atUrl.isEmpty() && context.secondaries().all().size() >= MAX_REGISTERED) {
        return new RegistrationResult.Conflict(
            MAX_REGISTERED
                + " secondaries have registered, which is the maximum; remove one that is not"
                + " needed: DELETE /secondaries/ID");
      }
      atUrl.ifPresent(stale -> context.secondaries().remove(stale));
      LOG.info("registered secondary={} url={}", id, url);
      context.secondaries().add(url, id);
      return new RegistrationResult.Added();
    }
    PeerSession session = sessionOfId.get();
    if (!session.url().equals(url)) {
      if (session.hasReported() && session.status() == NodeStatus.HEALTHY) {
        return new RegistrationResult.Conflict(
            "node id %s is in use by the node at %s (store %s); the node at %s cannot have it: give"
                    .formatted(id, session.url(), storeOf(session), url)
                + " one of them another --id");
      }
      session.moveTo(url);
    }
    return new RegistrationResult.Known();
  }

  private List<String> desiredIds() {
    return context.desired().members().stream().map(Member::id).toList();
  }

  /**
   * Records the node id that a secondary reports.
   *
   * <p>An address can lead to a secondary that has an address of its own, for example after a
   * change of the DNS. The session that reported the node id first keeps it, and the other one is
   * ignored. If the first session does not reach the secondary any more, the two sessions exchange
   * their URLs.
   *
   * @return false if another session has this id; the session must then be ignored
   */
  public boolean acceptNodeId(PeerSession session, String id) {
    if (session.isIdentified() && session.node().equals(id)) {
      return true;
    }
    Optional<PeerSession> other = context.secondaries().byNode(id).filter(s -> s != session);
    if (other.isPresent() && other.get().status() != NodeStatus.HEALTHY) {
      String working = session.url();
      session.moveTo(other.get().url());
      other.get().moveTo(working);
      return false;
    }
    if (other.isPresent()) {
      if (ignoredDuplicates.add(session.url() + " " + storeOf(session))) {
        LOG.warn(
            "two secondaries have the same node id: ignoring the second nodeId={} at={} store={}"
                + " andAt={} andStore={}; give one of them another --id and a data directory of its"
                + " own. If you have only moved the node, the master accepts its new URL once the"
                + " old one is silent",
            id,
            other.get().url(),
            storeOf(other.get()),
            session.url(),
            storeOf(session));
      }
      return false;
    }
    ignoredDuplicates.removeIf(key -> key.startsWith(session.url() + " "));
    session.identify(id);
    return true;
  }

  private static String storeOf(PeerSession session) {
    ReplicaStatus status = session.replicaStatus();
    return status == null ? "unknown" : status.store().toString();
  }
}
