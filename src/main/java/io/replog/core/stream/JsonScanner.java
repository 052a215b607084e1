package io.replog.core.stream;

import java.util.BitSet;
import java.util.HexFormat;

/**
 * Finds the ends of JSON values (RFC 8259) and checks their syntax, for {@link StreamBody} and
 * {@link JsonSpan}. It does not recurse, so no depth overflows the stack. The caller checks the
 * UTF-8.
 */
final class JsonScanner {
  private static final int END = -1;

  /** Tells for each byte whether it stands for itself in a string. */
  private static final boolean[] IS_PLAIN = new boolean[256];

  static {
    for (int b = ' '; b < IS_PLAIN.length; b++) {
      IS_PLAIN[b] = b != '"' && b != '\\';
    }
  }

  private final byte[] text;
  private int at;

  JsonScanner(byte[] text) {
    this(text, 0);
  }

  JsonScanner(byte[] text, int from) {
    this.text = text;
    this.at = from;
  }

  int position() {
    return at;
  }

  /** Moves past whitespace, and returns whether the text goes on. */
  boolean skipSpace() {
    while (peek() == ' ' || peek() == '\n' || peek() == '\r' || peek() == '\t') {
      at++;
    }
    return peek() != END;
  }

  /** Moves past whitespace, and then past the character if it is the next one. */
  boolean skip(char c) {
    skipSpace();
    return take(c);
  }

  /** Moves past a byte-order mark at the beginning. */
  void skipMark() {
    if (!(take('\u00ef') && take('\u00bb') && take('\u00bf'))) {
      at = 0;
    }
  }

  /** Moves past one value. */
  void skipValue() {
    skipSpace();
    if (peek() != '{' && peek() != '[') {
      skipScalar();
      return;
    }
    BitSet isObject = new BitSet();
    int depth = 0;
    do {
      if (depth > 0 && isObject.get(depth)) {
        expect(skip('"'), "a member's name");
        skipRestOfString();
        expect(skip(':'), "a colon");
      }
      if (skip('{')) {
        if (!skip('}')) {
          isObject.set(++depth);
          continue;
        }
      } else if (take('[')) {
        if (!skip(']')) {
          isObject.clear(++depth);
          continue;
        }
      } else {
        skipScalar();
      }
      while (depth > 0 && !skip(',')) {
        expect(take(isObject.get(depth--) ? '}' : ']'), "a comma or a closing bracket");
      }
    } while (depth > 0);
  }

  void expect(boolean found, String what) {
    if (!found) {
      throw new IllegalArgumentException(
          "the body is not valid JSON: expected " + what + " after " + at + " bytes");
    }
  }

  private void skipScalar() {
    switch (peek()) {
      case '"' -> {
        at++;
        skipRestOfString();
      }
      case 't' -> skipWord("true");
      case 'f' -> skipWord("false");
      case 'n' -> skipWord("null");
      default -> skipNumber();
    }
  }

  private void skipWord(String word) {
    for (int i = 0; i < word.length(); i++) {
      expect(take(word.charAt(i)), word);
    }
  }

  private void skipNumber() {
    take('-');
    expect(take('0') || skipDigits(), "a value");
    expect(!take('.') || skipDigits(), "a digit");
    if (take('e') || take('E')) {
      if (!take('+')) {
        take('-');
      }
      expect(skipDigits(), "a digit");
    }
  }

  private boolean skipDigits() {
    int from = at;
    while (peek() >= '0' && peek() <= '9') {
      at++;
    }
    return at > from;
  }

  private void skipRestOfString() {
    for (skipPlainCharacters(); !take('"'); skipPlainCharacters()) {
      expect(take('\\'), "a closing quote");
      if (take('u')) {
        for (int i = 0; i < 4; i++) {
          expect(peek() != END && HexFormat.isHexDigit(peek()), "a hexadecimal digit");
          at++;
        }
      } else {
        expect("\"\\/bfnrt".indexOf(peek()) >= 0, "an escape");
        at++;
      }
    }
  }

  /** Most bytes of a body pass this loop, so it keeps its position in a register. */
  private void skipPlainCharacters() {
    int next = at;
    while (next < text.length && IS_PLAIN[text[next] & 0xff]) {
      next++;
    }
    at = next;
  }

  private boolean take(char c) {
    boolean found = peek() == c;
    if (found) {
      at++;
    }
    return found;
  }

  private int peek() {
    return at < text.length ? text[at] & 0xff : END;
  }
}
