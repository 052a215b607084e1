package io.replog.node.read;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The way from a node to a master in another process: HTTP, or the simulator's network. */
public interface MasterCalls {
  /**
   * Passes a request to {@link MasterContact#serve} of another node.
   *
   * @param onReply called exactly once, on any thread, also if the master does not respond
   */
  void readIndex(String masterUrl, Request request, Consumer<Reply> onReply);

  /**
   * Asks the master for a read index.
   *
   * @param committed the committed sequence of the asking node
   * @param renew streams whose TTL the master restarts first
   */
  record Request(long committed, List<String> renew) {
    public static final int MAX_NAMES = 500;
  }

  /** A read index, or why there is none. */
  sealed interface Reply permits Index, Doubt {}

  /**
   * A committed sequence that includes every change which was acknowledged before the request.
   *
   * @param hash the hash of that entry or its beginning, in hexadecimal digits. It may be null
   *     unless the request has named the same sequence
   */
  record Index(long sequence, @Nullable String hash) implements Reply {}
}
