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

/**
 * Packs a row into one array for {@link StreamTable}, because a million rows as records would make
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

  private ByteBuffer buffer;

  private RowCodec(ByteBuffer buffer) {
    this.buffer = buffer;
  }

  static byte[] encode(StreamRow row) {
    RowCodec out = new RowCodec(ByteBuffer.allocate(192));
    out.write(row);
    return Arrays.copyOf(out.buffer.array(), out.buffer.position());
  }

  static StreamRow decode(byte[] row) {
    return new RowCodec(ByteBuffer.wrap(row)).read();
  }

  /** Returns the UTF-8 of a row's name, without a copy. */
  static ByteBuffer name(byte[] row) {
    RowCodec in = new RowCodec(ByteBuffer.wrap(row));
    int length = (int) in.number();
    return in.buffer.limit(in.buffer.position() + length);
  }

  /** Returns the number of bytes that a producer adds to a row. */
  static int length(Producer producer) {
    int id = producer.id().getBytes(UTF_8).length;
    return length(id) + id + length(producer.epoch()) + length(producer.seq());
  }

  private static int length(long number) {
    return (Long.SIZE - Long.numberOfLeadingZeros(number | 1) + 6) / 7;
  }

  private void write(StreamRow row) {
    StreamSettings settings = row.settings();
    put(row.name());
    put(
        (row.closed() ? CLOSED : 0)
            | (row.gone() ? GONE : 0)
            | (settings.trimmedWithLog() ? TRIMMED_WITH_LOG : 0)
            | (settings.ttlSeconds() != null ? TTL : 0)
            | (settings.expiresAtMillis() != null ? EXPIRES : 0)
            | (settings.fork() != null ? FORK : 0)
            | (row.seq() != null ? SEQ : 0)
            | (row.forgets() ? FORGETS : 0));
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
    put(row.producers().size());
    for (Producer producer : row.producers()) {
      put(producer.id());
      put(producer.epoch());
      put(producer.seq());
    }
    put(row.readers().size());
    for (Reader reader : row.readers()) {
      put(reader.name());
      put(Objects.requireNonNull(reader.offset()));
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

  private StreamRow read() {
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
        list(number(), () -> new Producer(text(), number(), number())),
        list(number(), () -> new Reader(text(), offset())),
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
