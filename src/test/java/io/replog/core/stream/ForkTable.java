package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Builds a table of forks. Its log lies outside the heap, so that a test can fill a small heap. */
public final class ForkTable implements Links.Lookup<RuntimeException> {
  public static final UUID CLUSTER = new UUID(0, 1);

  public final StreamTable table = new StreamTable(7);
  private final HashChain chain = new HashChain();
  private final ByteBuffer payloads;
  private final IntBuffer ends;
  private final Consumer<Frame> frames;
  private Hash lastHash = HashChain.origin(CLUSTER);

  /** Keeps up to this many bytes of appends. */
  public ForkTable(int logBytes) {
    this(logBytes, _ -> {});
  }

  /** Also passes on each frame, for a log of the cluster {@link #CLUSTER}. */
  public ForkTable(int logBytes, Consumer<Frame> frames) {
    this.frames = frames;
    payloads = ByteBuffer.allocateDirect(logBytes);
    ends = ByteBuffer.allocateDirect(logBytes / 4).asIntBuffer().put(0);
  }

  public void create(String name, Caps caps) {
    StreamSettings settings = new StreamSettings("text/plain", null, null, false, null, caps);
    write(frame -> frame.create(StreamRow.of(name, 1, settings, null, 0)));
  }

  public void append(String name, int bytes) {
    StreamBody body = StreamBody.of("x".repeat(bytes).getBytes(UTF_8), false);
    write(frame -> frame.append(table.get(name), body, RowChange.NONE));
  }

  public void fork(String name, String source) {
    fork(name, source, table.get(source).tail(), false);
  }

  /** Forks at an earlier tail of the source. */
  public void fork(String name, String of, Tail tail, boolean isTrimmedWithLog) {
    StreamRow source = table.get(of);
    StreamSettings settings =
        new StreamSettings(
            "text/plain",
            null,
            null,
            isTrimmedWithLog || source.settings().trimmedWithLog(),
            new StreamSettings.Fork(of, tail.end(), 0),
            source.settings().caps());
    write(
        frame -> {
          frame.state(source.withForks(source.forks() + 1));
          frame.create(StreamRow.of(name, 1, settings, tail, 0).withFloorOf(source));
        });
  }

  /** Hides the first {@code n} appends. */
  public void cut(String name, long n) {
    cut(name, new Floor(n, 0));
  }

  public void cut(String name, Floor floor) {
    write(frame -> frame.update(table.get(name), RowChange.cutAt(floor, 0)));
  }

  public void delete(String name) {
    StreamRules rules =
        new StreamRules(table::get, last() + 1, 0, () -> 1, false, new NoRepetitions());
    add(rules.delete(table.get(name)).frame());
  }

  /** Removes a row in spite of its forks, as an import that lacks the row does. */
  public void lose(String name) {
    write(frame -> frame.delete(name));
  }

  public long last() {
    return ends.position() - 1L;
  }

  /** Returns null for any other kind of entry. */
  public StreamEntry.@Nullable Append appendAt(long sequence) {
    return (StreamEntry.Append) StreamEntry.decode(sequence, payloadAt(sequence));
  }

  /** Returns the sequence of a row's append, or 0 if the row's floor hides it. */
  public long sequenceOf(StreamRow row, long n) {
    try {
      long sequence = Links.sequenceOf(row, n, this);
      return row.floor().hides(n, appendAt(sequence).bytes()) ? 0 : sequence;
    } catch (UnreadableStreamException hidden) {
      return 0;
    }
  }

  @Override
  public byte[] payloadAt(long sequence) {
    int from = ends.get((int) sequence - 1);
    byte[] payload = new byte[ends.get((int) sequence) - from];
    payloads.get(from, payload);
    return payload;
  }

  private void write(Consumer<StreamFrame> request) {
    StreamFrame frame = new StreamFrame(last() + 1);
    request.accept(frame);
    add(frame);
  }

  private void add(StreamFrame written) {
    Frame frame =
        FrameCodec.encode(chain, lastHash, last() + 1, 1, 0, StreamEntry.KEY, written.payloads());
    lastHash = frame.last().hash();
    frames.accept(frame);
    boolean isAppend = table.apply(frame).stream().anyMatch(effect -> effect.appended() != null);
    for (Entry entry : frame.entries()) {
      ends.put(payloads.put(isAppend ? entry.payload() : new byte[0]).position());
    }
  }
}
