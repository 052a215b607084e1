package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.core.stream.StreamEntry.Append;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes an {@code append} in one pass, if it begins as {@link EntryCodec} writes it. A page has
 * thousands of these entries. {@link EntryCodec} reads the optional fields and every other form.
 */
final class AppendDecoder {
  private static final int MAX_DIGITS = 18;
  private static final int SUM_DIGITS = 8;
  private static final String TIME = " time=";

  private final byte[] payload;
  private int at;
  private boolean isUsual = true;

  private AppendDecoder(byte[] payload) {
    this.payload = payload;
  }

  /**
   * Returns null for another kind or form.
   *
   * @throws IllegalArgumentException if the entry is malformed
   */
  static @Nullable Append decode(long sequence, byte[] payload) {
    return new AppendDecoder(payload).read(sequence);
  }

  private @Nullable Append read(long sequence) {
    if (!expect("\u001estream append ")) {
      return null;
    }
    String name = name();
    long n = number(" n=");
    long bytes = number(" bytes=");
    int sum = sum();
    int linkCount = Tail.linkCount(n);
    List<Long> links = new ArrayList<>(linkCount);
    for (int i = 0; i < linkCount; i++) {
      long distance = number(i == 0 ? " back=" : ",");
      isUsual &= distance > 0;
      links.add(sequence - distance);
    }
    boolean hasTime = isAt(TIME);
    long time = hasTime ? number(TIME) : 0;
    if (isUsual && peek() == '\n') {
      ByteBuffer body = ByteBuffer.wrap(payload).slice(at + 1, payload.length - at - 1);
      return new Append(
          name, new Offset(n, sum), bytes, links, RowChange.NONE, false, 0, body, time, null);
    } else if (isUsual && peek() == ' ' && linkCount > 0) {
      EntryHeader rest = EntryHeader.parseFields("append", name, payload, at + 1);
      return EntryCodec.readAppend(
          rest, new Offset(n, sum), bytes, links, hasTime ? time : rest.number("time"));
    }
    return null;
  }

  private String name() {
    int begin = at;
    while (peek() > ' ') {
      at++;
    }
    String text = new String(payload, begin, at - begin, ISO_8859_1);
    isUsual &= peek() == ' ';
    return isUsual && text.indexOf('%') >= 0 ? EntryHeader.decode(text) : text;
  }

  private long number(String label) {
    expect(label);
    int begin = at;
    long number = 0;
    while (peek() >= '0' && peek() <= '9') {
      number = number * 10 + (payload[at++] - '0');
    }
    isUsual &= at > begin && at - begin <= MAX_DIGITS;
    return number;
  }

  private int sum() {
    expect(" sum=");
    int begin = at;
    int sum = 0;
    while (HexFormat.isHexDigit(peek())) {
      sum = (sum << 4) | HexFormat.fromHexDigit(payload[at++]);
    }
    isUsual &= at - begin == SUM_DIGITS;
    return sum;
  }

  private boolean isAt(String text) {
    boolean matches = at + text.length() <= payload.length;
    for (int i = 0; matches && i < text.length(); i++) {
      matches = payload[at + i] == text.charAt(i);
    }
    return matches;
  }

  private boolean expect(String text) {
    for (int i = 0; isUsual && i < text.length(); i++) {
      isUsual = peek() == text.charAt(i);
      at++;
    }
    return isUsual;
  }

  /** Returns a negative number at the end, and for a byte that is not ASCII. */
  private int peek() {
    return at < payload.length ? payload[at] : -1;
  }
}
