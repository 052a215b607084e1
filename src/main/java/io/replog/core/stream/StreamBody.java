package io.replog.core.stream;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The data of one append, in the form in which entries store it: as UTF-8, split into parts that
 * each fit an entry. The thread that parses a request makes it, so the node thread adds only the
 * headers. Immutable; it shares the caller's array, which nobody may modify afterwards.
 */
public final class StreamBody {
  /** Maximum stored bytes in one entry. The rest of the entry is room for its header. */
  public static final int MAX_PART_BYTES = 960 << 10;

  /** The body of a request without data. */
  public static final StreamBody EMPTY = new StreamBody(List.of(), false);

  private static final int CRC32C_POLYNOMIAL = 0x82f63b78;
  private static final int INVERSE_OF_X = (CRC32C_POLYNOMIAL << 1) | 1;

  /** The inverses of x, x², x⁴ and so on. */
  private static final int[] INVERSE_POWERS =
      IntStream.iterate(INVERSE_OF_X, power -> multiply(power, power)).limit(Long.SIZE).toArray();

  private final List<ByteBuffer> parts;
  private final boolean base64;

  StreamBody(List<ByteBuffer> parts, boolean base64) {
    this.parts = parts;
    this.base64 = base64;
  }

  /**
   * Prepares the body of a request. An empty body is {@link #EMPTY}, and so is {@code []} in JSON.
   *
   * @param json true to validate JSON and to remove the brackets of an outer array
   * @throws IllegalArgumentException with a message for the client
   */
  public static StreamBody of(byte[] data, boolean json) {
    boolean text = Utf8.isValid(data);
    if (json && data.length > 0) {
      if (!text) {
        throw new IllegalArgumentException("the body is not valid JSON: it is not UTF-8");
      }
      return ofJson(data);
    }
    byte[] stored = text ? data : Base64.getEncoder().encode(data);
    return split(stored, 0, stored.length, !text);
  }

  /** Returns what a read sends for these appends: their bytes, or one JSON array. */
  public static byte[] join(List<byte[]> appends, boolean json) {
    int length = json ? 1 + Math.max(1, appends.size()) : 0;
    for (byte[] data : appends) {
      length += data.length;
    }
    byte[] out = new byte[length];
    int at = 0;
    for (byte[] data : appends) {
      if (json) {
        out[at++] = ',';
      }
      System.arraycopy(data, 0, out, at, data.length);
      at += data.length;
    }
    if (json) {
      out[0] = '[';
      out[length - 1] = ']';
    }
    return out;
  }

  public boolean isEmpty() {
    return storedBytes() == 0;
  }

  /** Returns the size of the stored form, which is also the memory that this body holds. */
  public int storedBytes() {
    int bytes = 0;
    for (ByteBuffer part : parts) {
      bytes += part.remaining();
    }
    return bytes;
  }

  /** Returns the size of {@link #data}. */
  public int length() {
    if (!base64) {
      return storedBytes();
    }
    ByteBuffer last = parts.getLast();
    int padding = 0;
    while (padding < last.limit() && last.get(last.limit() - 1 - padding) == '=') {
      padding++;
    }
    return storedBytes() / 4 * 3 - padding;
  }

  /** Returns a copy of the appended bytes; for JSON, the messages with commas between them. */
  public byte[] data() {
    if (!base64 && parts.size() == 1 && parts.getFirst().hasArray()) {
      ByteBuffer only = parts.getFirst();
      int from = only.arrayOffset() + only.position();
      return Arrays.copyOfRange(only.array(), from, from + only.remaining());
    }
    ByteBuffer stored = ByteBuffer.allocate(storedBytes());
    parts.forEach(part -> stored.put(part.duplicate()));
    return base64 ? Base64.getDecoder().decode(stored.array()) : stored.array();
  }

  /** Returns the first bytes or JSON messages, for a fork's sub-offset; null if it has fewer. */
  @Nullable StreamBody prefix(long count, boolean json) {
    byte[] data = data();
    if (!json) {
      return count > data.length ? null : of(Arrays.copyOf(data, (int) count), false);
    }
    JsonScanner scanner = new JsonScanner(data);
    for (long i = 0; i < count; i++) {
      if (i > 0 && !scanner.skip(',')) {
        return null;
      }
      scanner.skipValue();
    }
    return split(data, 0, scanner.position(), false);
  }

  /**
   * Returns the stream's sum after this body: the CRC-32C of the sum before and the stored form.
   */
  int sumAfter(int previous) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(previous).array());
    parts.forEach(part -> crc.update(part.duplicate()));
    return (int) crc.getValue();
  }

  /**
   * Inverts {@link #sumAfter}. A CRC is linear: each bit of input multiplies the share of the
   * previous sum by x, modulo the CRC's polynomial. So a division by a power of x restores that
   * sum.
   */
  int sumBefore(int sum) {
    int share = sum ^ sumAfter(0);
    for (long bits = Integer.SIZE + (long) Byte.SIZE * storedBytes(); bits > 0; bits &= bits - 1) {
      share = multiply(share, INVERSE_POWERS[Long.numberOfTrailingZeros(bits)]);
    }
    return Integer.reverseBytes(share);
  }

  /** Multiplies two polynomials modulo that of the CRC. The highest bit stands for x⁰. */
  private static int multiply(int one, int other) {
    int product = 0;
    for (int bits = one, term = other; bits != 0; bits <<= 1) {
      product ^= bits < 0 ? term : 0;
      term = (term >>> 1) ^ ((term & 1) == 0 ? 0 : CRC32C_POLYNOMIAL);
    }
    return product;
  }

  List<ByteBuffer> parts() {
    return parts;
  }

  boolean isBase64() {
    return base64;
  }

  private static StreamBody ofJson(byte[] data) {
    JsonScanner scanner = new JsonScanner(data);
    scanner.skipMark();
    boolean array = scanner.skip('[');
    scanner.skipSpace();
    int from = scanner.position();
    int to = from;
    if (!array || !scanner.skip(']')) {
      do {
        scanner.skipValue();
        to = scanner.position();
      } while (array && scanner.skip(','));
      scanner.expect(!array || scanner.skip(']'), "a comma or a closing bracket");
    }
    scanner.expect(!scanner.skipSpace(), "the end");
    return split(data, from, to, false);
  }

  /** Splits between characters, because every entry must be valid UTF-8. */
  private static StreamBody split(byte[] stored, int from, int to, boolean base64) {
    List<ByteBuffer> parts = new ArrayList<>(1);
    int at = from;
    while (at < to) {
      int end = at + Math.min(MAX_PART_BYTES, to - at);
      while (end < to && Utf8.isContinuation(stored[end])) {
        end--;
      }
      parts.add(ByteBuffer.wrap(stored, at, end - at).slice());
      at = end;
    }
    return parts.isEmpty() ? EMPTY : new StreamBody(parts, base64);
  }
}
