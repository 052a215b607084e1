package io.replog.http.request;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.replog.core.FrameCodec;
import io.replog.http.problem.Json;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Parses the JSON object in a request body as a stream of tokens, for classes such as {@code
 * AppendBodyReader}. Rejects unknown and repeated fields ("members" in the JSON standard), wrong
 * types, invalid UTF-8, and text after the object.
 */
public final class StrictJsonReader {
  private final JsonParser parser;
  private String member = "";

  private StrictJsonReader(JsonParser parser) {
    this.parser = parser;
  }

  /** Reads the value of one field. The reader is at the first token of the value. */
  public interface MemberHandler {
    void read(String member, StrictJsonReader value) throws IOException;
  }

  /**
   * Parses an object.
   *
   * @param allowed names of the supported fields
   * @param members called for each field of the object
   * @throws ProblemException 400, if the bytes are not such an object; 413, if a message is too
   *     long
   */
  public static void read(byte[] bytes, Collection<String> allowed, MemberHandler members) {
    if (bytes.length == 0) {
      throw ProblemException.invalid("the body is empty; it must be a JSON object");
    }
    RequestBody.requireUtf8(bytes);
    try (JsonParser parser = parser(bytes)) {
      new StrictJsonReader(parser).object(allowed, members);
    } catch (StreamConstraintsException e) {
      throw ProblemException.invalid("a member name or number in the body is too long");
    } catch (JsonEOFException e) {
      throw ProblemException.invalid("the body ends within the JSON object");
    } catch (JsonParseException e) {
      throw ProblemException.invalid("the body is not JSON: " + e.getOriginalMessage());
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory failed", e);
    }
  }

  /** Decodes a long body in parts, because the whole text would take several times its length. */
  private static JsonParser parser(byte[] utf8) throws IOException {
    return utf8.length <= RequestBody.MAX_UNCOUNTED_BYTES
        ? Json.factory().createParser(new String(utf8, StandardCharsets.UTF_8))
        : Json.factory()
            .createParser(
                new InputStreamReader(new ByteArrayInputStream(utf8), StandardCharsets.UTF_8));
  }

  /** Returns the value of a field. The reader is at the first token of the value. */
  public interface ValueReader<T> {
    T read(String member, StrictJsonReader value) throws IOException;
  }

  /** Parses an object like {@link #read} and returns the values of its fields by name. */
  public static <T> Map<String, T> members(
      byte[] bytes, Collection<String> allowed, ValueReader<T> reader) {
    Map<String, T> members = new HashMap<>();
    read(bytes, allowed, (name, value) -> members.put(name, reader.read(name, value)));
    return members;
  }

  private void object(Collection<String> allowed, MemberHandler members) throws IOException {
    if (parser.nextToken() != JsonToken.START_OBJECT) {
      throw ProblemException.invalid("the body must be a JSON object");
    }
    Set<String> seen = new HashSet<>();
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      member = parser.currentName();
      if (!allowed.contains(member)) {
        throw ProblemException.invalid(
            "unknown member \"%s\"; allowed are %s"
                .formatted(abbreviate(member), String.join(", ", allowed)));
      }
      if (!seen.add(member)) {
        throw ProblemException.invalid("member \"" + member + "\" occurs twice");
      }
      parser.nextToken();
      members.read(member, this);
    }
    if (parser.nextToken() != null) {
      throw ProblemException.invalid("the body has text after the JSON object");
    }
  }

  public JsonToken token() {
    return parser.currentToken();
  }

  /** Moves to the next token. For fields whose value is an array. */
  public JsonToken next() throws IOException {
    return parser.nextToken();
  }

  public String text() throws IOException {
    expect(JsonToken.VALUE_STRING, "a string");
    String text;
    try {
      text = parser.getText();
    } catch (StreamConstraintsException e) {
      throw tooLarge("; a string in \"" + member + "\" has more");
    }
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (!Character.isSurrogatePair(
            text.charAt(i), i + 1 < text.length() ? text.charAt(i + 1) : 0)) {
          throw invalidValue("has half a surrogate pair, which UTF-8 cannot encode");
        }
        i++;
      }
    }
    return text;
  }

  /** Returns a message as UTF-8. Rejects one longer than {@link FrameCodec#MAX_PAYLOAD}. */
  public byte[] payload() throws IOException {
    return limited(text().getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the message.
   *
   * @throws ProblemException 413, if it is longer than {@link FrameCodec#MAX_PAYLOAD}
   */
  public static byte[] limited(byte[] payload) {
    if (payload.length > FrameCodec.MAX_PAYLOAD) {
      throw tooLarge(", not " + payload.length);
    }
    return payload;
  }

  private static ProblemException tooLarge(String detail) {
    return new ProblemException(
        new Problem(
                Kind.TOO_LARGE,
                "a message may have at most " + FrameCodec.MAX_PAYLOAD + " bytes of UTF-8" + detail)
            .with("allowed", FrameCodec.MAX_PAYLOAD));
  }

  public boolean bool() throws IOException {
    return switch (parser.currentToken()) {
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> throw invalidValue("must be true or false");
    };
  }

  public long wholeNumber(long min, long max) throws IOException {
    boolean isLong =
        parser.currentToken() == JsonToken.VALUE_NUMBER_INT
            && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER;
    long value = isLong ? parser.getLongValue() : 0;
    if (!isLong || value < min || value > max) {
      throw invalidValue(
          "must be a whole number from %d%s"
              .formatted(min, max == Long.MAX_VALUE ? " on" : " to " + max));
    }
    return value;
  }

  /** Returns a number from 0 to 1, for example a probability. */
  public double fraction() throws IOException {
    double value = parser.currentToken().isNumeric() ? parser.getDoubleValue() : -1;
    if (!(value >= 0 && value <= 1)) {
      throw invalidValue("must be a number from 0 to 1");
    }
    return value;
  }

  private void expect(JsonToken token, String expected) {
    if (parser.currentToken() != token) {
      throw invalidValue("must be " + expected);
    }
  }

  /**
   * Returns a 400 problem about the value of the current field.
   *
   * @param reason continues a sentence that begins with the field's name, such as "must be ..."
   */
  public ProblemException invalidValue(String reason) {
    return ProblemException.invalid("\"" + member + "\" " + reason);
  }

  private static String abbreviate(String name) {
    int maxLength = 80;
    return name.length() <= maxLength ? name : name.substring(0, maxLength) + "...";
  }
}
