package io.replog.http.admin;

import io.micronaut.json.JsonMapper;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the cluster's status as server-sent events, for {@code GET /cluster/events}: one event at
 * once, then one after each change. Changes that happen while the client is slow are combined into
 * one event.
 */
final class ClusterEvents implements ChunkSource {
  private static final byte[] DATA = "data: ".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] END = "\n\n".getBytes(StandardCharsets.US_ASCII);

  private final Node node;
  private final Function<ClusterView, ClusterDocument> document;
  private final JsonMapper mapper;
  private final AtomicBoolean changed = new AtomicBoolean(true);
  private @Nullable Cancellable changes;

  ClusterEvents(Node node, Function<ClusterView, ClusterDocument> document, JsonMapper mapper) {
    this.node = node;
    this.document = document;
    this.mapper = mapper;
  }

  @Override
  public void opened(ChunkPublisher stream) {
    changes =
        node.onClusterChange(
            () -> {
              changed.set(true);
              stream.wake();
            });
  }

  @Override
  public byte[] next() throws IOException {
    if (!changed.getAndSet(false)) {
      return NOTHING_YET;
    }
    ByteArrayOutputStream event = new ByteArrayOutputStream(1024);
    event.writeBytes(DATA);
    event.writeBytes(mapper.writeValueAsBytes(document.apply(node.cluster())));
    event.writeBytes(END);
    return event.toByteArray();
  }

  @Override
  public void closed() {
    if (changes != null) {
      changes.close();
    }
  }
}
