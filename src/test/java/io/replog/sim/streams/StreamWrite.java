package io.replog.sim.streams;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.core.stream.Caps;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StatedSettings;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A change of a stream that a client asks for, in the plain terms of {@link StreamModel}. A body
 * has one character for each byte. In JSON it is a list of messages without brackets, none of which
 * contains a comma.
 */
public sealed interface StreamWrite {
  String READER = "worker";

  String name();

  record Create(
      String name,
      boolean json,
      @Nullable String body,
      boolean closed,
      @Nullable Long ttlSeconds,
      @Nullable ForkAt fork,
      boolean trimmedWithLog)
      implements StreamWrite {}

  record Append(
      String name,
      boolean json,
      @Nullable String body,
      boolean close,
      @Nullable Numbered producer,
      @Nullable String seq,
      @Nullable String ifMatch,
      @Nullable Create create)
      implements StreamWrite {
    public Append(
        String name,
        boolean json,
        @Nullable String body,
        boolean close,
        @Nullable Numbered producer,
        @Nullable String seq,
        @Nullable String ifMatch) {
      this(name, json, body, close, producer, seq, ifMatch, null);
    }

    /** Returns this append, which then also creates an absent stream. */
    Append creating(@Nullable Long ttlSeconds) {
      var empty = new Create(name, json, null, false, ttlSeconds, null, false);
      return new Append(name, json, body, close, producer, seq, ifMatch, empty);
    }
  }

  /** Stores the position of the stream's only reader. */
  record Store(String name, String offset, String ifMatch) implements StreamWrite {}

  record Delete(String name) implements StreamWrite {}

  /**
   * Where a fork leaves its source.
   *
   * @param offset null for the source's end
   */
  record ForkAt(String source, @Nullable String offset, int subOffset) {}

  /** The headers of an idempotent producer. */
  record Numbered(String id, long epoch, long number) {}

  /** Returns the request as the HTTP API passes it to a node. */
  default StreamRequest request(@Nullable Duration timeout) {
    StreamRequest.Action action =
        switch (this) {
          case Create c ->
              new StreamRequest.Create(
                  type(c.json()),
                  body(c.body(), c.json()),
                  c.closed(),
                  c.ttlSeconds(),
                  null,
                  c.fork() == null ? null : fork(c.fork()),
                  c.trimmedWithLog(),
                  Caps.NONE);
          case Append a ->
              new StreamRequest.Append(
                  type(a.json()),
                  body(a.body(), a.json()),
                  a.close(),
                  a.producer() == null ? null : producer(a.producer()),
                  a.seq(),
                  offset(a.ifMatch()),
                  null,
                  StatedSettings.NONE,
                  a.create() == null ? null : a.create().request(null).creation(),
                  null);
          case Store s ->
              new StreamRequest.StoreReader(READER, offset(s.offset()), offset(s.ifMatch()));
          case Delete _ -> new StreamRequest.Delete();
        };
    return new StreamRequest(name(), action, timeout, null);
  }

  static String type(boolean json) {
    return json ? "application/json" : "text/plain";
  }

  private static StreamBody body(@Nullable String body, boolean json) {
    return body == null
        ? StreamBody.EMPTY
        : StreamBody.of((json ? "[" + body + "]" : body).getBytes(ISO_8859_1), json);
  }

  private static StreamRequest.ForkOf fork(ForkAt at) {
    return new StreamRequest.ForkOf(at.source(), offset(at.offset()), at.subOffset());
  }

  private static @Nullable Offset offset(@Nullable String text) {
    return text == null ? null : Offset.parse(text);
  }

  private static Producer producer(Numbered numbered) {
    return new Producer(numbered.id(), numbered.epoch(), numbered.number());
  }
}
