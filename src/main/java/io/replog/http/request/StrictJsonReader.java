package io.replog.http.request;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.config.Spelling;
import io.replog.core.FrameCodec;
import io.replog.http.problem.Json;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.MemoryBudget;
import io.replog.text.Mark;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;

/**
 * Parses the JSON object in a request body as a stream of tokens, for classes such as {@code
 * AppendBodyReader}. Rejects unknown and repeated fields ("members" in the JSON standard), wrong
 * types, invalid UTF-8, and text after the object. Names may have any letter case, and a field
 * whose value is null counts as absent.
 */
public final class StrictJsonReader {
  private final JsonParser parser;
  private String member = "";

  private StrictJsonReader(JsonParser parser) {
    this.parser = parser;
  }

  /** Reads the value of one field. The reader is at the first token of the value. */
  public interface MemberHandler {
    void read(String member, StrictJsonReader value);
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
    read(bytes, allowed, "", members);
  }

  /**
   * Like {@link #read(byte[], Collection, MemberHandler)}, with advice for a body of another shape.
   */
  public static void read(
      byte[] bytes, Collection<String> allowed, String advice, MemberHandler members) {
    parse(
        bytes,
        UTF_8,
        "object",
        parser -> new StrictJsonReader(parser).object(allowed, advice, members));
  }

  /**
   * Passes on the text of each element of an array, byte for byte.
   *
   * @throws ProblemException 400, if the bytes are not a JSON array; 413, if an element is too long
   */
  public static void elements(byte[] bytes, Consumer<byte[]> elements) {
    int mark = Mark.lengthInUtf8(bytes);
    // in Latin-1, the position of a character is that of its byte
    parse(
        bytes,
        ISO_8859_1,
        "array",
        parser -> {
          if (parser.nextToken() != JsonToken.START_ARRAY) {
            throw ProblemException.invalid("with body=array the body must be a JSON array");
          }
          for (JsonToken token = parser.nextToken(); token != JsonToken.END_ARRAY; ) {
            int start = mark + (int) parser.currentTokenLocation().getCharOffset();
            token = parser.skipChildren().nextToken();
            int end = mark + (int) parser.currentTokenLocation().getCharOffset();
            while (", \t\r\n".indexOf(bytes[end - 1]) >= 0) {
              end--;
            }
            elements.accept(limited(Arrays.copyOfRange(bytes, start, end)));
          }
        });
  }

  private interface RootReader {
    void read(JsonParser parser);
  }

  private static void parse(byte[] bytes, Charset charset, String shape, RootReader root) {
    if (bytes.length == 0) {
      throw ProblemException.invalid("the body is empty; it must be a JSON " + shape);
    }
    RequestBody.requireUtf8(bytes);
    try (JsonParser parser = parser(bytes, charset)) {
      root.read(parser);
      if (parser.nextToken() != null) {
        throw ProblemException.invalid("the body has text after the JSON " + shape);
      }
    } catch (StreamConstraintsException e) {
      throw ProblemException.invalid(
          "a member name or number in the body is too long, or its nesting too deep");
    } catch (UnexpectedEndOfInputException e) {
      throw ProblemException.invalid("the body ends within the JSON " + shape);
    } catch (StreamReadException e) {
      // Jackson adds advice for Java programmers
      String cause =
          e.getOriginalMessage()
              .replaceFirst(
                  "(?s)(: enable `| \\(not recognized as| \\(for \\w+ starting| \\(consider"
                      + " enabling).*",
                  "");
      throw ProblemException.invalid("the body is not JSON: " + cause);
    }
  }

  /** Decodes a long body in parts, because the whole text would take several times its length. */
  private static JsonParser parser(byte[] bytes, Charset charset) {
    int from = Mark.lengthInUtf8(bytes);
    int length = bytes.length - from;
    return length <= MemoryBudget.MIN_CHUNK_BYTES
        ? Json.factory()
            .createParser(ObjectReadContext.empty(), new String(bytes, from, length, charset))
        : Json.factory()
            .createParser(
                ObjectReadContext.empty(),
                new InputStreamReader(new ByteArrayInputStream(bytes, from, length), charset));
  }

  /** Returns the value of a field. The reader is at the first token of the value. */
  public interface ValueReader<T> {
    T read(String member, StrictJsonReader value);
  }

  /** Parses an object like {@link #read} and returns the values of its fields by name. */
  public static <T> Map<String, T> members(
      byte[] bytes, Collection<String> allowed, ValueReader<T> reader) {
    Map<String, T> members = new HashMap<>();
    read(bytes, allowed, (name, value) -> members.put(name, reader.read(name, value)));
    return members;
  }

  private void object(Collection<String> allowed, String advice, MemberHandler members) {
    if (parser.nextToken() != JsonToken.START_OBJECT) {
      throw ProblemException.invalid("the body must be a JSON object" + advice);
    }
    Set<String> seen = new HashSet<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String known = QueryParameters.find(parser.currentName(), allowed);
      if (known == null) {
        throw ProblemException.invalid(
            "unknown member \"%s\"; allowed are %s%s"
                .formatted(abbreviate(parser.currentName()), String.join(", ", allowed), advice));
      }
      member = known;
      if (!seen.add(member)) {
        throw ProblemException.invalid("member \"" + member + "\" occurs twice");
      }
      if (parser.nextToken() != JsonToken.VALUE_NULL) {
        members.read(member, this);
      }
    }
  }

  public JsonToken token() {
    return parser.currentToken();
  }

  /** Moves to the next token. For fields whose value is an array. */
  public JsonToken next() {
    return parser.nextToken();
  }

  /** Returns the name of the current member of a nested object. */
  public String name() {
    return parser.currentName();
  }

  /** Like {@link #text}, but the string may have half a surrogate pair. */
  public String anyText() {
    expect(JsonToken.VALUE_STRING, "a string");
    try {
      return parser.getString();
    } catch (StreamConstraintsException e) {
      throw tooLarge("; a string in \"" + member + "\" has more");
    }
  }

  public String text() {
    String text = anyText();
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
  public byte[] payload() {
    return limited(text().getBytes(UTF_8));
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

  /** Returns a string, number or boolean as text in lower case, to compare it with keywords. */
  public String keyword() {
    return parser.getString().strip().toLowerCase(Locale.ROOT);
  }

  public boolean bool() {
    return switch (keyword()) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw invalidValue("must be true or false");
    };
  }

  public long wholeNumber(long min, long max) {
    Long value = Spelling.wholeNumber(parser.getString()).orElse(null);
    if (value == null || value < min || value > max) {
      throw invalidValue(
          "must be a whole number from %d%s"
              .formatted(min, max == Long.MAX_VALUE ? " on" : " to " + max));
    }
    return value;
  }

  /** Returns a number from 0 to 1, for example a probability. */
  public double fraction() {
    double value = Spelling.number(parser.getString()).map(Number::doubleValue).orElse(-1.0);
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
