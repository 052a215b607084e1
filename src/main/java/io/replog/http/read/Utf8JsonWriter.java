package io.replog.http.read;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.replog.core.Cursor;
import io.replog.core.EntryCursor;
import io.replog.core.Hash;
import io.replog.json.LineSeparators;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Writes entries as JSON directly from the bytes of their frames. Copies and escapes UTF-8 without
 * decoding it into strings. One thread at a time may use a writer.
 */
public final class Utf8JsonWriter {
  private static final byte[] HEX = "0123456789abcdef".getBytes(US_ASCII);
  private static final byte[] ESCAPE_HEX = "0123456789ABCDEF".getBytes(US_ASCII);

  /** For each ASCII character, the letter after the backslash; 0 if it needs no escape. */
  private static final byte[] ESCAPES = new byte[128];

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
  private static final long EVERY_BYTE = 0x0101010101010101L;
  private static final long HIGH_BITS = EVERY_BYTE << 7;
  private static final int MAX_DIGITS = 20;

  /** Length of a Unicode escape: a backslash, a {@code u} and four hexadecimal digits. */
  private static final int MAX_ESCAPE_BYTES = 6;

  static {
    Arrays.fill(ESCAPES, 0, ' ', (byte) 'u');
    ESCAPES['\b'] = 'b';
    ESCAPES['\t'] = 't';
    ESCAPES['\n'] = 'n';
    ESCAPES['\f'] = 'f';
    ESCAPES['\r'] = 'r';
    ESCAPES['"'] = '"';
    ESCAPES['\\'] = '\\';
  }

  /** One reusable writer per thread, for the chunks of streamed responses. */
  private static final ThreadLocal<Utf8JsonWriter> OF_THREAD =
      ThreadLocal.withInitial(() -> new Utf8JsonWriter(1024));

  private byte[] out;
  private int size;

  /**
   * @param initialBytes initial size of the buffer, which grows as needed
   */
  public Utf8JsonWriter(int initialBytes) {
    out = new byte[Math.max(initialBytes, MAX_DIGITS)];
  }

  /**
   * Returns the empty writer of the calling thread. The caller must {@link #take} the bytes before
   * the same thread calls this method again.
   */
  public static Utf8JsonWriter ofThread() {
    Utf8JsonWriter out = OF_THREAD.get();
    out.size = 0;
    return out;
  }

  /** Returns the number of bytes written since the last {@link #take}. */
  public int size() {
    return size;
  }

  /** Returns a copy of the written bytes and empties this writer. */
  public byte[] take() {
    byte[] taken = Arrays.copyOf(out, size);
    size = 0;
    return taken;
  }

  /** Writes bytes unchanged. */
  public Utf8JsonWriter raw(byte[] bytes) {
    ensureCapacity(bytes.length);
    System.arraycopy(bytes, 0, out, size, bytes.length);
    size += bytes.length;
    return this;
  }

  /** Writes ASCII characters unchanged. */
  public Utf8JsonWriter raw(String ascii) {
    return raw(ascii.getBytes(US_ASCII));
  }

  /** Writes one ASCII character unchanged. */
  public Utf8JsonWriter raw(char ascii) {
    ensureCapacity(1);
    out[size++] = (byte) ascii;
    return this;
  }

  /** Writes a number that is not negative. */
  Utf8JsonWriter number(long value) {
    ensureCapacity(MAX_DIGITS);
    int digits = 1;
    for (long rest = value; rest > 9; rest /= 10) {
      digits++;
    }
    long rest = value;
    for (int i = size + digits - 1; i >= size; i--) {
      out[i] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    size += digits;
    return this;
  }

  /** Writes the beginning of an entry's JSON object, up to the message. */
  public Utf8JsonWriter entryStart(EntryCursor entry) {
    raw("{\"sequence\":").number(entry.sequence());
    raw(",\"epoch\":").number(entry.epoch());
    raw(",\"timestamp\":").number(entry.timestamp());
    if (entry.hasKey()) {
      raw(",\"key\":").text(entry.bytes(), entry.keyAt(), entry.keyLength());
    }
    return raw(",\"message\":");
  }

  /** Writes the fields after the message: the hash and the cursor. Does not close the object. */
  public Utf8JsonWriter entryEnd(EntryCursor entry) {
    raw(",\"hash\":\"").hex(entry.bytes(), entry.hashAt(), Hash.BYTES);
    return raw("\",\"cursor\":\"").cursor(entry).raw('"');
  }

  /** Writes the position after an entry in the format of {@link Cursor}. */
  public Utf8JsonWriter cursor(EntryCursor entry) {
    return number(entry.sequence()).raw('-').hex(entry.bytes(), entry.hashAt(), Integer.BYTES);
  }

  /** Writes UTF-8 as a JSON string with quotes. */
  Utf8JsonWriter text(byte[] from, int begin, int length) {
    ensureCapacity(length + 2);
    raw('"');
    var _ = textPart(from, begin, length, Integer.MAX_VALUE);
    return raw('"');
  }

  /**
   * Writes a part of a JSON string, without quotes, until this writer has about {@code maxBytes}.
   *
   * @return number of bytes read from {@code from}
   */
  int textPart(byte[] from, int begin, int length, int maxBytes) {
    int end = begin + length;
    int at = begin;
    while (at < end && size < maxBytes) {
      int escapeAt = nextEscape(from, at, at + Math.min(end - at, maxBytes - size), end);
      ensureCapacity(escapeAt - at + MAX_ESCAPE_BYTES);
      System.arraycopy(from, at, out, size, escapeAt - at);
      size += escapeAt - at;
      at = escapeAt;
      if (at < end && size < maxBytes) {
        at += escape(from, at, end);
      }
    }
    return at - begin;
  }

  /**
   * Returns the index of the next character that needs an escape, at most {@code limit}. Checks
   * eight bytes at a time.
   */
  private static int nextEscape(byte[] from, int begin, int limit, int end) {
    int at = begin;
    while (at < limit) {
      while (at <= limit - Long.BYTES && !hasEscape((long) LONG.get(from, at))) {
        at += Long.BYTES;
      }
      for (int stop = Math.min(limit, at + Long.BYTES); at < stop; at++) {
        if (from[at] < 0 ? LineSeparators.at(from, at, end) != 0 : ESCAPES[from[at]] != 0) {
          return at;
        }
      }
    }
    return at;
  }

  /**
   * Returns whether a quote, backslash, control character or line separator may begin among eight
   * bytes.
   */
  private static boolean hasEscape(long eight) {
    long quotes = eight ^ (EVERY_BYTE * '"');
    long backslashes = eight ^ (EVERY_BYTE * '\\');
    long separators = (eight | (EVERY_BYTE * 0x20)) ^ 0xe2e2e2e2e2e2e2e2L; // 0xc2 or 0xe2
    long found =
        ((quotes - EVERY_BYTE) & ~quotes)
            | ((backslashes - EVERY_BYTE) & ~backslashes)
            | ((separators - EVERY_BYTE) & ~separators)
            | ((eight - EVERY_BYTE * ' ') & ~eight);
    return (found & HIGH_BITS) != 0;
  }

  /** Writes the escape of one character. Returns the character's length in bytes. */
  private int escape(byte[] from, int at, int end) {
    int character = from[at] < 0 ? LineSeparators.at(from, at, end) : from[at];
    byte letter = from[at] < 0 ? (byte) 'u' : ESCAPES[character];
    out[size++] = '\\';
    out[size++] = letter;
    if (letter == 'u') {
      for (int shift = 12; shift >= 0; shift -= 4) {
        out[size++] = ESCAPE_HEX[(character >> shift) & 0xf];
      }
    }
    return character < 0x80 ? 1 : character < 0x800 ? 2 : 3;
  }

  private Utf8JsonWriter hex(byte[] from, int begin, int length) {
    ensureCapacity(2 * length);
    for (int i = begin; i < begin + length; i++) {
      out[size++] = HEX[(from[i] >> 4) & 0xf];
      out[size++] = HEX[from[i] & 0xf];
    }
    return this;
  }

  private void ensureCapacity(int more) {
    if (more > out.length - size) {
      out = Arrays.copyOf(out, Math.max(size + more, 2 * out.length));
    }
  }
}
