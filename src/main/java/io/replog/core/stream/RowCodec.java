package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.stream.StreamRow.Reader;
import io.replog.core.stream.StreamSettings.Fork;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a row as one array for {@link StreamTable}, because a million rows as records would make
 * a full garbage collection outlast the election timeout. The array begins with the name. The file
 * {@code streams} stores these arrays, so a change of this form needs a new version of that file,
 * or a flag that only a fenced directory can have.
 */
final class RowCodec {
  private static final int CLOSED = 1;
  private static final int GONE = 2;
  private static final int TRIMMED_WITH_LOG = 4;
  private static final int TTL = 8;
  private static final int EXPIRES = 16;
  private static final int FORK = 32;
  private static final int SEQ = 64;
  private static final int FORGETS = 128;
  private static final int JOBS = 256;

  /**
   * A packed row with a long list of producers, which its versions share.
   *
   * @param head the encoding of the row without its producers
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Split(byte[] head, Producers producers) {}

  private ByteBuffer buffer;

  private RowCodec(ByteBuffer buffer) {
    this.buffer = buffer;
  }

  static byte[] encode(StreamRow row) {
    return encode(row, Producers.copyOf(row.producers()));
  }

  /** Encodes producers as a row has them, without their number. */
  static byte[] encode(List<Producer> producers) {
    RowCodec out = new RowCodec(ByteBuffer.allocate(64));
    for (Producer producer : producers) {
      out.put(producer.id());
      out.put(producer.epoch());
      out.put(producer.seq());
    }
    return out.written();
  }

  /**
   * Returns a row as the table keeps it: as its encoding, or as a {@link Split}. The type is {@code
   * Object}, because a wrapper around each array would take a sixth more memory.
   */
  static Object pack(StreamRow row) {
    Producers producers = Producers.copyOf(row.producers());
    return producers.isLong()
        ? new Split(encode(row, Producers.NONE), producers.inBlocks())
        : encode(row, producers);
  }

  static StreamRow unpack(Object packed) {
    return new RowCodec(ByteBuffer.wrap(head(packed)))
        .read(packed instanceof Split split ? split.producers() : null);
  }

  /** Returns the encoding of a packed row. Nobody may modify it. */
  static byte[] encoding(Object packed) {
    return packed instanceof byte[] whole ? whole : encode(unpack(packed));
  }

  /** Returns the length of {@link #encoding}, without copying the producers. */
  static int encodedLength(Object packed) {
    return packed instanceof Split(byte[] head, Producers producers)
        ? head.length - length(0) + length(producers.size()) + producers.bytes()
        : head(packed).length;
  }

  /** Returns an array that begins like the encoding of a packed row: with the name. */
  static byte[] head(Object packed) {
    return packed instanceof byte[] whole ? whole : ((Split) packed).head();
  }

  static boolean startsWith(Object packed, byte[] prefix) {
    byte[] head = head(packed);
    int from = textStart(head, 0);
    int to = Math.min(textEnd(head, 0), from + prefix.length);
    return Arrays.equals(head, from, to, prefix, 0, prefix.length);
  }

  static boolean isGone(Object packed) {
    return hasFlag(head(packed), GONE);
  }

  static boolean isFork(Object packed) {
    return hasFlag(head(packed), FORK);
  }

  /** Decodes the producer at a position. */
  static Producer producer(byte[] bytes, int at) {
    RowCodec in = new RowCodec(ByteBuffer.wrap(bytes).position(at));
    return new Producer(in.text(), in.number(), in.number());
  }

  /** Returns the position after the number at a position. */
  static int numberEnd(byte[] bytes, int at) {
    int last = at;
    while (bytes[last] < 0) {
      last++;
    }
    return last + 1;
  }

  /** Returns where the UTF-8 of the text at a position begins. */
  static int textStart(byte[] bytes, int at) {
    return numberEnd(bytes, at);
  }

  /** Returns the position after the text at a position. */
  static int textEnd(byte[] bytes, int at) {
    int length = bytes[at];
    return length >= 0
        ? at + 1 + length
        : textStart(bytes, at) + (int) new RowCodec(ByteBuffer.wrap(bytes).position(at)).number();
  }

  /** Returns the number of bytes that a producer adds to a row. */
  static int length(Producer producer) {
    int id = producer.id().getBytes(UTF_8).length;
    return length(id) + id + length(producer.epoch()) + length(producer.seq());
  }

  private static int length(long number) {
    return (Long.SIZE - Long.numberOfLeadingZeros(number | 1) + 6) / 7;
  }

  /** Works for the seven lowest flags, which lie in the first byte after the name. */
  private static boolean hasFlag(byte[] head, int flag) {
    return (head[textEnd(head, 0)] & flag) != 0;
  }

  private static byte[] encode(StreamRow row, Producers producers) {
    RowCodec out = new RowCodec(ByteBuffer.allocate(192 + producers.bytes()));
    out.write(row, producers);
    return out.written();
  }

  private byte[] written() {
    return Arrays.copyOf(buffer.array(), buffer.position());
  }

  private void write(StreamRow row, Producers producers) {
    StreamSettings settings = row.settings();
    boolean hasJobs = false;
    for (Reader reader : row.readers()) {
      hasJobs |= !reader.job().equals(JobState.NONE);
    }
    put(row.name());
    put(
        (row.closed() ? CLOSED : 0)
            | (row.gone() ? GONE : 0)
            | (settings.trimmedWithLog() ? TRIMMED_WITH_LOG : 0)
            | (settings.ttlSeconds() != null ? TTL : 0)
            | (settings.expiresAtMillis() != null ? EXPIRES : 0)
            | (settings.fork() != null ? FORK : 0)
            | (row.seq() != null ? SEQ : 0)
            | (row.forgets() ? FORGETS : 0)
            | (hasJobs ? JOBS : 0));
    put(row.anchor());
    room(Integer.BYTES).putInt(row.id());
    put(settings.contentType());
    if (settings.ttlSeconds() != null) {
      put(settings.ttlSeconds());
    }
    if (settings.expiresAtMillis() != null) {
      put(settings.expiresAtMillis());
    }
    if (settings.fork() != null) {
      put(settings.fork().source());
      put(settings.fork().offset());
      put(settings.fork().subOffset());
    }
    if (row.forgets()) {
      put(settings.caps().appends());
      put(settings.caps().bytes());
      put(settings.caps().seconds());
    }
    put(row.end());
    put(row.tail().bytes());
    row.tail().frontier().forEach(this::put);
    put(row.tail().first());
    if (row.seq() != null) {
      put(row.seq());
    }
    put(producers.size());
    producers.write(room(producers.bytes()));
    put(row.readers().size());
    for (Reader reader : row.readers()) {
      put(reader.name());
      put(Objects.requireNonNull(reader.offset()));
      if (hasJobs) {
        Arrays.stream(reader.job().toNumbers()).forEach(this::put);
      }
    }
    put(row.usedMillis());
    put(row.forks());
    if (row.forgets()) {
      put(row.front().cut());
      put(row.front().cohorts().size());
      for (Front.Cohort cohort : row.front().cohorts()) {
        put(cohort.end());
        put(cohort.millis());
      }
    }
  }

  private StreamRow read(@Nullable Producers apart) {
    String name = text();
    long flags = number();
    long anchor = number();
    int id = buffer.getInt();
    StreamSettings settings =
        new StreamSettings(
            text(),
            (flags & TTL) == 0 ? null : number(),
            (flags & EXPIRES) == 0 ? null : number(),
            (flags & TRIMMED_WITH_LOG) != 0,
            (flags & FORK) == 0 ? null : new Fork(text(), offset(), number()),
            (flags & FORGETS) == 0 ? Caps.NONE : new Caps(number(), number(), number()));
    Offset end = offset();
    return new StreamRow(
        name,
        id,
        settings,
        new Tail(end, number(), list(Long.bitCount(end.n()), this::number), number()),
        (flags & CLOSED) != 0,
        (flags & SEQ) == 0 ? null : text(),
        producers(apart),
        list(
            number(),
            () -> new Reader(text(), offset(), (flags & JOBS) == 0 ? JobState.NONE : job())),
        number(),
        number(),
        (flags & GONE) != 0,
        anchor,
        (flags & FORGETS) == 0
            ? Front.WHOLE
            : new Front(floor(), list(number(), () -> new Front.Cohort(floor(), number()))));
  }

  private void put(long number) {
    room(10);
    long rest = number;
    while ((rest & ~0x7fL) != 0) {
      buffer.put((byte) (rest | 0x80));
      rest >>>= 7;
    }
    buffer.put((byte) rest);
  }

  private void put(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    put(bytes.length);
    room(bytes.length).put(bytes);
  }

  private void put(Offset offset) {
    put(offset.n());
    room(Integer.BYTES).putInt(offset.sum());
  }

  private void put(Floor floor) {
    put(floor.n());
    put(floor.bytes());
  }

  private ByteBuffer room(int bytes) {
    if (buffer.remaining() < bytes) {
      buffer = ByteBuffer.allocate(2 * buffer.capacity() + bytes).put(buffer.flip());
    }
    return buffer;
  }

  private long number() {
    long number = 0;
    for (int shift = 0; ; shift += 7) {
      byte b = buffer.get();
      number |= (long) (b & 0x7f) << shift;
      if (b >= 0) {
        return number;
      }
    }
  }

  private String text() {
    byte[] bytes = new byte[(int) number()];
    buffer.get(bytes);
    return new String(bytes, UTF_8);
  }

  private Producers producers(@Nullable Producers apart) {
    return Objects.requireNonNullElse(apart, Producers.read(buffer, (int) number()));
  }

  private JobState job() {
    long[] numbers = new long[JobState.NUMBERS];
    Arrays.setAll(numbers, _ -> number());
    return JobState.of(numbers);
  }

  private Floor floor() {
    return new Floor(number(), number());
  }

  private Offset offset() {
    return new Offset(number(), buffer.getInt());
  }

  private static <T> List<T> list(long count, Supplier<T> element) {
    List<T> list = new ArrayList<>((int) count);
    for (int i = 0; i < count; i++) {
      list.add(element.get());
    }
    return list;
  }
}
