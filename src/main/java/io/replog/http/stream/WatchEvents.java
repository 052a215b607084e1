package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.replog.core.stream.StreamSummary;
import io.replog.http.problem.Json;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.ChangeJournal;
import io.replog.node.read.PrefixWatch;
import io.replog.node.read.View;
import io.replog.node.read.WatchEvent;
import io.replog.trust.Scope;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Sends a {@link PrefixWatch} as server-sent events. The response ends with the watch, when a
 * signed token expires, or when the node lets go of its clients. The client then connects again.
 */
final class WatchEvents implements ChunkSource {
  private final StreamReads reads;
  private final ClientConnection client;
  private final PrefixWatch watch;
  private final Executor fanOut;

  private volatile Runnable wake = () -> {};
  private volatile Cancellable expiry = () -> {};
  private volatile Cancellable isolation = () -> {};

  WatchEvents(
      StreamReads reads,
      ChangeJournal journal,
      View confirmed,
      String prefix,
      ClientConnection client) {
    this.reads = reads;
    this.client = client;
    this.fanOut = reads.tails().fanOut(client);
    this.watch =
        new PrefixWatch(
            reads.index(),
            confirmed,
            journal,
            prefix,
            2 * MemoryBudget.MIN_CHUNK_BYTES,
            () -> wake.run());
  }

  @Override
  public @Nullable Executor executor() {
    return watch.isListing() ? null : fanOut;
  }

  @Override
  public void opened(ChunkPublisher publisher) {
    wake = publisher::wake;
    if (client.caller().scope() instanceof Scope.Signed signed) {
      expiry = client.schedule(Duration.between(Instant.now(), signed.expiry()), publisher::end);
    }
    Runnable letGo =
        () -> {
          client.letGo();
          publisher.end();
        };
    isolation = reads.isolation().watch(Duration.ZERO, letGo);
  }

  @Override
  public byte @Nullable [] next() {
    List<WatchEvent> events = watch.next();
    if (events == null) {
      return null;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (WatchEvent event : events) {
      String head =
          switch (event) {
            case WatchEvent.Present _ -> "event: stream\ndata:";
            case WatchEvent.Deleted _ -> "event: deleted\ndata:";
            case WatchEvent.Synced _ -> "event: synced\ndata:";
          };
      out.writeBytes(head.getBytes(US_ASCII));
      out.writeBytes(Json.bytes(json -> write(json, event)));
      out.writeBytes("\n\n".getBytes(US_ASCII));
    }
    return out.toByteArray();
  }

  /** An {@code EventSource} drops an event without data, so each event has an object. */
  private static void write(JsonGenerator json, WatchEvent event) {
    json.writeStartObject();
    switch (event) {
      case WatchEvent.Present(StreamSummary stream) -> StreamList.writeFields(json, stream);
      case WatchEvent.Deleted(String name) -> json.writeStringProperty("name", name);
      case WatchEvent.Synced() -> {}
    }
    json.writeEndObject();
  }

  @Override
  public void closed() {
    expiry.close();
    isolation.close();
    watch.close();
  }
}
