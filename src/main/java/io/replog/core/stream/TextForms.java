package io.replog.core.stream;

import static java.util.Objects.requireNonNullElse;

import java.nio.charset.Charset;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The text of an append, as it was sent and in UTF-8. Only the master knows the stream's charset,
 * and its node thread must not convert megabytes. So the thread that parses the request prepares
 * both forms, and {@link StreamRules} takes one.
 *
 * @param charset the charset that the request names, as from {@link #charsetIn}; or null
 * @param utf8 null if the body cannot be converted
 * @param failure why not; else empty
 * @param isAscii whether the body is ASCII, and means that in its charset
 */
public record TextForms(
    @Nullable String charset,
    StreamBody sent,
    @Nullable StreamBody utf8,
    String failure,
    boolean isAscii) {
  public static final String UTF_8 = "UTF-8";

  /** Returns whether a stream of bytes with this type has text. Any other is never converted. */
  public static boolean isText(String contentType) {
    String type = StreamSettings.mediaType(contentType);
    return type.startsWith("text/") || type.endsWith("+json") || isJsonLines(type);
  }

  /** Returns whether a type is one of the many names for lines of JSON. */
  public static boolean isJsonLines(String contentType) {
    String type = StreamSettings.mediaType(contentType);
    return type.endsWith("ndjson")
        || type.endsWith("jsonl")
        || type.endsWith("jsonlines")
        || type.endsWith("json-lines");
  }

  /** Returns the charset of a type: its canonical name if it is known, and null if it has none. */
  public static @Nullable String charsetIn(String contentType) {
    String name = null;
    for (String part : contentType.toLowerCase(Locale.ROOT).split(";", -1)) {
      String[] parameter = part.split("=", 2);
      if (parameter.length == 2 && parameter[0].strip().equals("charset")) {
        name = parameter[1].replace("\"", "").replace("'", "").strip();
      }
    }
    return switch (name) {
      case null -> null;
      case "binary", "" -> null;
      case "utf-8", "utf_8", "utf-8-sig", "utf8mb4" -> UTF_8;
      case "latin-1" -> "ISO-8859-1";
      default -> {
        Charset known = Charset.forName(name, null);
        yield known == null ? name : known.name();
      }
    };
  }

  /** Returns whether a charset has ASCII's bytes for ASCII's characters, as far as is known. */
  public static boolean extendsAscii(String charset) {
    Charset known = Charset.forName(charset, null);
    return known == null || new String(new byte[] {'a', '\n'}, known).equals("a\n");
  }

  /** Returns whether a fork of this type would name another charset for its source's text. */
  static boolean relabels(String forkType, String sourceType) {
    String ofSource = charsetIn(sourceType);
    return isText(sourceType)
        && ofSource != null
        && !ofSource.equals(requireNonNullElse(charsetIn(forkType), UTF_8));
  }

  /** Returns what a stream of this type stores; null if its readers would get other characters. */
  public @Nullable StreamBody bodyFor(String streamType) {
    String wanted = charsetIn(streamType);
    if (wanted == null) {
      // readers take UTF-8. Only plain text, never JSON, can be a document with a mark of its own
      boolean isPlain =
          StreamSettings.mediaType(streamType).startsWith("text/") && !isJsonLines(streamType);
      return charset == null && isPlain ? sent : utf8;
    }
    if (wanted.equals(UTF_8)) {
      return utf8;
    }
    return charset == null || wanted.equals(charset) || (isAscii && extendsAscii(wanted))
        ? sent
        : null;
  }

  /** Explains why {@link #bodyFor} has returned null. */
  public String whyNotFor(String streamType) {
    String wanted = requireNonNullElse(charsetIn(streamType), UTF_8);
    return wanted.equals(UTF_8)
        ? "the body cannot be converted to the stream's UTF-8: " + failure
        : "the body is " + charset + ", but the stream has the charset " + wanted;
  }

  /** Returns the memory of both forms. */
  long storedBytes() {
    return (long) sent.storedBytes() + (utf8 == null || utf8.equals(sent) ? 0 : utf8.storedBytes());
  }
}
