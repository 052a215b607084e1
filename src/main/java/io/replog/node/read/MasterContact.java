package io.replog.node.read;

import io.replog.core.Hash;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node;
import io.replog.node.local.NodeLoop;
import io.replog.node.read.MasterCalls.Index;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import io.replog.storage.disk.StorageException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Both ends of a request for a read index. The active master asks a quorum, and any other node asks
 * the active master: over the replication link if it can, and otherwise with {@link MasterCalls}.
 * {@link ReadIndex} and {@link Renewals} call it, whatever the node's role is.
 */
public final class MasterContact {
  private static final Logger LOG = LoggerFactory.getLogger(MasterContact.class);

  private final Node node;
  private final NodeLoop loop;
  private final MasterCalls calls;

  public MasterContact(Node node, NodeLoop loop, MasterCalls calls) {
    this.node = node;
    this.loop = loop;
    this.calls = calls;
  }

  /**
   * Answers a request if this node is the active master. The quorum is asked after the renewals, so
   * a deposed master acknowledges none. Any thread may call it.
   */
  public void serve(Request request, Consumer<Reply> onReply) {
    askQuorum(
        request,
        reply ->
            onReply.accept(
                reply instanceof Index index && index.sequence() == request.committed()
                    ? new Index(index.sequence(), hashAt(index.sequence()))
                    : reply));
  }

  /** Gets a read index that holds for this node's log. On the node's thread. */
  void ask(Consumer<Reply> onReply) {
    node.readIndexOverLink(
        index ->
            index.ifPresentOrElse(
                sequence -> loop.execute(() -> onReply.accept(new Index(sequence, null))),
                () -> renewAndAsk(List.of(), onReply)));
  }

  /** Like {@link #ask}, but renews streams first. The replication link carries no names. */
  void renewAndAsk(List<String> renew, Consumer<Reply> onReply) {
    long own = Math.max(node.streams().appliedSequence(), node.watermarks().committedSequence());
    Request request = new Request(own, renew);
    askQuorum(
        request,
        local -> {
          String master = local instanceof Doubt.NoMaster ? otherMaster() : null;
          if (master == null) {
            loop.execute(() -> onReply.accept(local));
          } else {
            calls.readIndex(
                master,
                request,
                reply -> loop.execute(() -> onReply.accept(unlessDiverged(reply, own))));
          }
        });
  }

  private void askQuorum(Request request, Consumer<Reply> onReply) {
    request.renew().forEach(node.streams()::renew);
    node.readIndex(
        permit ->
            onReply.accept(
                switch (permit) {
                  case ReadPermit.Granted(long committed) -> new Index(committed, null);
                  case ReadPermit.NoQuorum(int needed, int available) ->
                      new Doubt.NoQuorum(needed, available);
                  case ReadPermit.Overloaded() -> new Doubt.Overloaded();
                  case MasterApi.NotMaster _ -> new Doubt.NoMaster();
                }));
  }

  private @Nullable String otherMaster() {
    ClusterView.Active active = node.cluster().active();
    return active == null || active.node().equals(node.id()) ? null : active.url();
  }

  /**
   * A master has all that this node had committed before it asked, unless a recovery or a restore
   * has given these entries up. Such a node commits nothing further, so it never reaches a higher
   * sequence. But it would pass the wait for any other, with abandoned streams.
   *
   * @param own this node's committed sequence before it asked
   */
  private Reply unlessDiverged(Reply reply, long own) {
    if (!(reply instanceof Index index) || index.sequence() > own || own == 0) {
      return reply;
    }
    if (index.sequence() < own) {
      return new Doubt.Diverged();
    }
    String ours = hashAt(own);
    String theirs = index.hash();
    if (ours == null || theirs == null) {
      return new Doubt.Late();
    }
    return ours.startsWith(theirs) ? index : new Doubt.Diverged();
  }

  /** Returns null if the log has been trimmed or restarted meanwhile, or cannot be read. */
  private @Nullable String hashAt(long sequence) {
    try {
      return node.log().hashAt(sequence).map(Hash::toString).orElse(null);
    } catch (StorageException e) { // the log itself reports damage for repair
      LOG.debug("cannot read a hash sequence={} reason={}", sequence, e.getMessage());
      return null;
    }
  }
}
