package io.replog.http.response;

import io.replog.node.api.Node.Cancellable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Adds comments, which clients ignore, to a stream of server-sent events, and ends the stream when
 * the node shuts down. {@code TailStreams} wraps every live stream in this class. The first comment
 * makes the server send the response headers at once. Later comments are heartbeats while there are
 * no events.
 */
public final class ServerSentEvents implements ChunkSource {
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);
  private static final byte[] FIRST_COMMENT = ": ok\n\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] HEARTBEAT = ":\n\n".getBytes(StandardCharsets.US_ASCII);

  private final ChunkSource events;
  private final ClientConnection connection;
  private final OpenResponses openResponses;
  private final Runnable onClosed;
  private @Nullable Cancellable timer;
  private @Nullable Cancellable registration;
  private boolean firstCommentSent;
  private volatile boolean heartbeatDue;

  /**
   * @param events must return {@link #NOTHING_YET} only between two events
   * @param onClosed called once, at the end of the stream or when the client has disconnected
   */
  public ServerSentEvents(
      ChunkSource events,
      ClientConnection connection,
      OpenResponses openResponses,
      Runnable onClosed) {
    this.onClosed = onClosed;
    this.openResponses = openResponses;
    this.events = events;
    this.connection = connection;
  }

  @Override
  public void opened(ChunkPublisher stream) {
    registration = openResponses.add(stream::end);
    timer =
        connection.every(
            HEARTBEAT_INTERVAL,
            () -> {
              heartbeatDue = true;
              stream.wake();
            });
    events.opened(stream);
  }

  @Override
  public @Nullable Executor executor() {
    return events.executor();
  }

  @Override
  public boolean mayEnd() {
    return events.mayEnd();
  }

  @Override
  public boolean readsOldData() {
    return events.readsOldData();
  }

  @Override
  public void allowLongReads(boolean allowed) {
    events.allowLongReads(allowed);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // the constants are compared by identity
  public byte @Nullable [] next() throws IOException {
    if (!firstCommentSent) {
      firstCommentSent = true;
      return FIRST_COMMENT;
    }
    byte[] chunk = events.next();
    if (chunk == AGAIN) {
      return chunk;
    }
    boolean due = heartbeatDue;
    if (due) {
      heartbeatDue = false;
    }
    // LONG_READ can occur inside an event, which the heartbeat's empty line would end
    boolean isIdle = chunk != null && chunk.length == 0 && chunk != LONG_READ;
    return isIdle && due ? events.heartbeat(HEARTBEAT) : chunk;
  }

  @Override
  public void closed() {
    if (timer != null) {
      timer.close();
    }
    if (registration != null) {
      registration.close();
    }
    onClosed.run();
    events.closed();
  }
}
