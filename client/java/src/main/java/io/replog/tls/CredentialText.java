package io.replog.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * Decodes files of credentials for nodes, commands and the Java client, whatever has saved them.
 */
public final class CredentialText {
  private CredentialText() {}

  /**
   * Returns what an editor shows. UTF-16 without a mark needs no charset: credentials are ASCII,
   * and zeros are invisible.
   */
  public static String of(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    return visible(new String(bytes, mark == 0xfeff || mark == 0xfffe ? UTF_16 : UTF_8));
  }

  /** Also drops a terminal's colors, and the mark in the middle of {@code cat old new}. */
  public static String visible(String text) {
    return text.replaceAll("[\\p{Cf}\\x00\\x1a]|\\e\\[[0-9;]*[mK]", "")
        .replaceAll("\\p{Zs}", " ")
        .replaceAll("\r\n?", "\n");
  }

  /** Removes surrounding space, and a comment: a word that begins with {@code #}, and the rest. */
  public static String withoutComment(String line) {
    return line.replaceFirst("(?s)(^|\\s)#.*", "").strip();
  }
}
