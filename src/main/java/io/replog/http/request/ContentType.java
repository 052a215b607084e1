package io.replog.http.request;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.MediaType;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.TextForms;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.text.Mark;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Content-Type} of a request.
 *
 * @param name the media type in lower case, with its usual name in place of an alias; empty for
 *     none
 */
public record ContentType(String name, Charset charset) {
  public static final String LINES = "application/x-ndjson";
  private static final ContentType JSON = parse(MediaType.APPLICATION_JSON);

  /**
   * Parses a header.
   *
   * @throws ProblemException 415, if the charset is unknown
   */
  public static ContentType of(@Nullable String header) {
    String text = header == null ? "" : header;
    return switch (text) {
      case "application/json",
          "application/json; charset=utf-8",
          "application/json; charset=UTF-8" ->
          JSON;
      default -> parse(text);
    };
  }

  private static ContentType parse(String header) {
    String named = TextForms.charsetIn(header);
    return new ContentType(
        usualName(StreamSettings.mediaType(header)), named == null ? UTF_8 : charset(named));
  }

  /** Returns the usual name of a media type that is in lower case. */
  public static String usualName(String type) {
    return switch (type) {
      case "text/json", "text/x-json", "application/x-json" -> MediaType.APPLICATION_JSON;
      case "application/ndjson",
          "application/jsonl",
          "application/x-jsonl",
          "application/jsonlines",
          "application/x-jsonlines",
          "application/json-lines",
          "text/jsonl",
          "text/x-ndjson" ->
          LINES;
      default -> type;
    };
  }

  /** {@code curl -d} names the media type of HTML forms by default, whatever it sends. */
  public boolean isUnspecified() {
    return name.isEmpty() || name.equals(MediaType.APPLICATION_FORM_URLENCODED);
  }

  /**
   * Returns the text of a body in UTF-8. A byte-order mark counts for more than the charset.
   *
   * @throws ProblemException 400, if the body is not text of another charset that it names
   */
  public byte[] toUtf8(byte[] body) {
    Mark mark = Mark.of(body);
    Charset actual = mark.length() > 0 ? mark.charset() : namedCharsetFor(body);
    if (actual.equals(UTF_8)) {
      return body;
    }
    ByteArrayOutputStream utf8 = new ByteArrayOutputStream(body.length);
    var bytes = new ByteArrayInputStream(body, mark.length(), body.length - mark.length());
    try (Reader in = new InputStreamReader(bytes, actual.newDecoder());
        Writer out = new OutputStreamWriter(utf8, UTF_8.newEncoder())) {
      char[] part = new char[1024];
      for (int count = in.read(part);
          count >= 0 && utf8.size() <= BodyCollector.MAX_BYTES;
          count = in.read(part)) {
        out.write(part, 0, count);
      }
    } catch (IOException e) {
      throw ProblemException.invalid("the body is not " + actual.name());
    }
    if (utf8.size() > BodyCollector.MAX_BYTES) {
      throw BodyCollector.tooLarge(BodyCollector.MAX_BYTES);
    }
    return utf8.toByteArray();
  }

  /** Returns a 415 problem that names the supported media types. */
  public ProblemException unsupported(String allowed) {
    return new ProblemException(
        new Problem(
            Kind.UNSUPPORTED_MEDIA_TYPE, "the body is %s; it must be %s".formatted(name, allowed)));
  }

  private Charset namedCharsetFor(byte[] body) {
    if (charset.equals(UTF_8)) {
      return UTF_8;
    } else if (charset.equals(StandardCharsets.UTF_16) || charset.equals(StandardCharsets.UTF_32)) {
      throw ProblemException.invalid(
          "the body has no byte-order mark; name the charset %1$sLE or %1$sBE".formatted(charset));
    } else if (charset.name().matches("ISO-8859-.*|windows-125.")
        && RequestBody.isUtf8(body)
        && IntStream.range(0, body.length).anyMatch(i -> body[i] < 0)) {
      throw ProblemException.invalid("the body looks like UTF-8, but its charset is " + charset);
    }
    return charset;
  }

  private static Charset charset(String name) {
    Charset known = Charset.forName(name, null);
    if (known == null) {
      throw new ProblemException(
          new Problem(
              Kind.UNSUPPORTED_MEDIA_TYPE, "unknown charset \"%s\"; send UTF-8".formatted(name)));
    }
    return known;
  }
}
