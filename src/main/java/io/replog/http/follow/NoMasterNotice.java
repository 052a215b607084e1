package io.replog.http.follow;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.IsolationWatch;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Tells the client of one {@link TailSource} that the node lets go. The tail stays open, because
 * {@code curl -N} must outlast a master's restart; only a removed node ends it. A tail that still
 * advances gets no notice, since its node is merely slow.
 */
final class NoMasterNotice implements Cancellable {
  private static final byte[] COMMENT = ": no master\n\n".getBytes(US_ASCII);

  private final Node node;
  private final IsolationWatch isolation;
  private final ClientConnection client;
  private volatile Cancellable watch = () -> {};
  private volatile boolean hasAdvanced;
  private volatile boolean isDue;
  private boolean isGiven;

  NoMasterNotice(Node node, IsolationWatch isolation, ClientConnection client) {
    this.node = node;
    this.isolation = isolation;
    this.client = client;
  }

  void start(Runnable wakeTail) {
    watch =
        isolation.watch(
            Duration.ZERO,
            () -> {
              isDue = !hasAdvanced;
              hasAdvanced = false;
              wakeTail.run();
            });
  }

  void onAdvance() {
    hasAdvanced = true;
    isDue = false;
    isGiven = false;
  }

  /** Returns the next chunk of a tail that has no event to send; null ends the tail. */
  byte @Nullable [] whileIdle() {
    if (isDue) {
      isDue = false;
      isGiven = true;
      client.letGo();
      return COMMENT;
    }
    isGiven &= isolation.letsGo();
    return isGiven && node.isRemoved() ? null : ChunkSource.NOTHING_YET;
  }

  byte[] inPlaceOf(byte[] heartbeat) {
    return isGiven ? COMMENT : heartbeat;
  }

  @Override
  public void close() {
    watch.close();
  }
}
