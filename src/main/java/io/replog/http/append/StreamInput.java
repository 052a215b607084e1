package io.replog.http.append;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpHeaders;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StatedSettings;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.TextForms;
import io.replog.core.stream.Utf8;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.ContentType;
import io.replog.http.request.RequestBody;
import io.replog.text.Mark;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies charsets and byte-order marks to the body of a write to a stream, with the conversions of
 * {@code /messages}. It never changes a body that is neither JSON nor text.
 */
final class StreamInput {
  private static final byte ESCAPE = 0x1b;
  private static final String LATER_MARK =
      new String(("\n" + Mark.CHARACTER).getBytes(UTF_8), ISO_8859_1);

  private StreamInput() {}

  static boolean isJson(HttpHeaders headers) {
    String type = headers.get(HttpHeaders.CONTENT_TYPE);
    return type != null && StreamSettings.isJson(type);
  }

  /** Returns the type for a new stream. Readers get JSON in UTF-8, whatever its creator sent. */
  static String typeOfStream(String type) {
    return StreamSettings.isJson(type) && namesOtherCharset(type) ? "application/json" : type;
  }

  /** Returns the body of a request that creates a stream of this type. */
  static StreamBody firstBody(String type, byte[] bytes) {
    StreamBody sent = body(type, bytes);
    TextForms text = namesOtherCharset(type) ? null : forms(type, bytes, sent);
    if (text == null) {
      return sent;
    }
    StreamBody stored = text.bodyFor(type);
    if (stored == null) {
      throw ProblemException.invalid(text.whyNotFor(type));
    }
    return stored;
  }

  /**
   * Returns the append of a body.
   *
   * @param type ignored without a body
   * @throws IllegalArgumentException with a message for the client
   */
  static StreamRequest.Append append(
      @Nullable String type,
      byte[] bytes,
      boolean closes,
      @Nullable Producer producer,
      @Nullable String seq,
      @Nullable Offset ifMatch,
      StatedSettings stated) {
    if (bytes.length == 0) {
      return new StreamRequest.Append(
          null, StreamBody.EMPTY, closes, producer, seq, ifMatch, null, stated, null, null);
    } else if (type == null) {
      throw new IllegalArgumentException("an append needs the Content-Type of its stream");
    }
    StreamBody body = body(type, bytes);
    if (body.isEmpty()) {
      throw new IllegalArgumentException("the JSON array must have at least one element");
    }
    return new StreamRequest.Append(
        type, body, closes, producer, seq, ifMatch, forms(type, bytes, body), stated, null, null);
  }

  /** Returns JSON in UTF-8, lines of JSON without marks, and any other body as it is. */
  static StreamBody body(String type, byte[] bytes) {
    if (StreamSettings.isJson(type)) {
      // JSON begins with ASCII, which has a zero byte in UTF-16 and UTF-32
      boolean isWide =
          bytes.length > 1 && (bytes[0] == 0 || bytes[1] == 0 || Mark.of(bytes).isWide());
      boolean converts = isWide || (namesOtherCharset(type) && !RequestBody.isUtf8(bytes));
      return StreamBody.of(converts ? ContentType.of(type).toUtf8(bytes) : bytes, true);
    }
    return StreamBody.of(withoutMarks(type, bytes), false);
  }

  /** Drops the mark before each line of JSON. A body that is only a mark stays an append. */
  private static byte[] withoutMarks(String type, byte[] bytes) {
    if (!TextForms.isJsonLines(type) || Utf8.isAscii(bytes)) {
      return bytes;
    }
    int mark = Mark.lengthInUtf8(bytes);
    byte[] rest =
        mark > 0 && mark < bytes.length ? Arrays.copyOfRange(bytes, mark, bytes.length) : bytes;
    String latin1 = new String(rest, ISO_8859_1); // a character for each byte
    return latin1.contains(LATER_MARK) && Utf8.isValid(rest)
        ? latin1.replace(LATER_MARK, "\n").getBytes(ISO_8859_1)
        : rest;
  }

  /** Returns null unless the body is text whose charset may differ from the stream's. */
  static @Nullable TextForms forms(String type, byte[] bytes, StreamBody sent) {
    if (!TextForms.isText(type)) {
      return null;
    }
    String charset = TextForms.charsetIn(type);
    if (!Mark.of(bytes).isWide()) {
      if (charset == null) {
        return null;
      }
      if (charset.equals(TextForms.UTF_8) || isMislabelledUtf8(charset, bytes)) {
        return new TextForms(charset, sent, sent, "", Utf8.isAscii(bytes));
      }
    }
    try {
      byte[] utf8 = ContentType.of(type).toUtf8(bytes);
      return utf8.length == 0
          ? new TextForms(charset, sent, null, "it has no character", false)
          : new TextForms(charset, sent, StreamBody.of(withoutMarks(type, utf8), false), "", false);
    } catch (ProblemException e) { // a stream of the same charset still takes the body
      return new TextForms(charset, sent, null, e.problem().detail(), false);
    }
  }

  /**
   * Some libraries name Latin-1 or ASCII by default, whatever they send. Text in such a charset is
   * hardly ever valid UTF-8, unless it is ASCII; text in a multibyte charset can be.
   */
  private static boolean isMislabelledUtf8(String charset, byte[] bytes) {
    if (charset.matches("ISO-8859-.*|windows-125.|US-ASCII")
        || Charset.forName(charset, null) == null) {
      return RequestBody.isUtf8(bytes);
    }
    return TextForms.extendsAscii(charset)
        && IntStream.range(0, bytes.length).allMatch(i -> bytes[i] >= 0 && bytes[i] != ESCAPE);
  }

  private static boolean namesOtherCharset(String type) {
    String charset = type.indexOf(';') < 0 ? null : TextForms.charsetIn(type);
    return charset != null && !charset.equals(TextForms.UTF_8);
  }
}
