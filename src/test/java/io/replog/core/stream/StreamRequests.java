package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.stream.StreamRequest.Append;
import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRequest.ForkOf;
import io.replog.core.stream.StreamRequest.SetLifetime;

/** Builds the actions of stream requests for tests, mostly for streams of plain text. */
public final class StreamRequests {
  public static final String TEXT = "text/plain";
  public static final StreamRequest.Delete DELETE = new StreamRequest.Delete();
  public static final SetLifetime KEEP = lifetime(null, null);
  public static final Append CLOSE = new Append(null, StreamBody.EMPTY, true, null, null);

  private StreamRequests() {}

  public static StreamBody body(String text) {
    return StreamBody.of(text.getBytes(UTF_8), false);
  }

  public static Create put(String text) {
    return new Create(TEXT, body(text), false, null, null, null);
  }

  public static Create expiring(Long ttlSeconds, Long expiresAtMillis) {
    return new Create(TEXT, StreamBody.EMPTY, false, ttlSeconds, expiresAtMillis, null);
  }

  public static SetLifetime lifetime(Long ttlSeconds, Long expiresAtMillis) {
    return new SetLifetime(ttlSeconds, expiresAtMillis, null);
  }

  public static Create fork(String source, Offset offset, long subOffset) {
    return new Create(
        null, StreamBody.EMPTY, false, null, null, new ForkOf(source, offset, subOffset));
  }

  public static Append append(String text) {
    return new Append(TEXT, body(text), false, null, null);
  }

  public static Append produce(String producer, long epoch, long seq, String text) {
    return new Append(TEXT, body(text), false, new Producer(producer, epoch, seq), null);
  }

  /** Returns an append that creates its stream, as a library sends it. */
  public static StreamRequest.Append creating(Producer producer, String text, Call call) {
    var create =
        new StreamRequest.Create(
            TEXT, StreamBody.EMPTY, false, null, null, null, false, Caps.NONE, false, call);
    return new StreamRequest.Append(TEXT, body(text), false, producer, null, null).creating(create);
  }
}
