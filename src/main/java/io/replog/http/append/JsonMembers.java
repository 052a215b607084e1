package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.stream.JsonSpan;
import io.replog.json.JsonFactories;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;

/**
 * The members of one object in the body of {@code POST /v1/writes}. A member whose value is null
 * counts as absent. Every method throws an {@link IllegalArgumentException} that names the invalid
 * member.
 */
final class JsonMembers {
  private static final int MAX_NAME_BYTES = 80;

  /** Enough for the longest name of a stream with an escape for each byte. */
  private static final int MAX_VALUE_BYTES = 4096;

  private final List<String> allowed;
  private final @Nullable JsonSpan[] values;

  /**
   * Rejects unknown and repeated members.
   *
   * @param what names the object in errors
   */
  JsonMembers(String what, JsonSpan object, List<String> allowed) {
    if (!object.isObject()) {
      throw new IllegalArgumentException(what + " must be a JSON object");
    }
    this.allowed = allowed;
    this.values = new @Nullable JsonSpan[allowed.size()];
    object.forEachMember(
        MAX_NAME_BYTES,
        (name, value) -> {
          int index = allowed.indexOf(name);
          if (index < 0) {
            throw new IllegalArgumentException(
                "%s has the unknown member \"%s\"; allowed are %s"
                    .formatted(what, name, String.join(", ", allowed)));
          }
          if (values[index] != null) {
            throw invalid(name, "occurs twice");
          }
          values[index] = value;
        });
  }

  @Nullable JsonSpan get(String name) {
    JsonSpan value = values[allowed.indexOf(name)];
    return value == null || value.isNull() ? null : value;
  }

  boolean has(String name) {
    return get(name) != null;
  }

  /** Rejects the first of these members that the object has. */
  void forbid(String why, String... names) {
    for (String name : names) {
      if (has(name)) {
        throw invalid(name, why);
      }
    }
  }

  /** Parses a string, or returns null if the member is absent. */
  <T> @Nullable T text(String name, Function<String, T> parser) {
    return string(name, value -> parser.apply(unquoted(value)));
  }

  /** Decodes a string of any length, or returns null if the member is absent. */
  byte @Nullable [] base64(String name) {
    return string(name, JsonSpan::decodeBase64);
  }

  private <T> @Nullable T string(String name, Function<JsonSpan, T> parser) {
    JsonSpan value = get(name);
    if (value == null) {
      return null;
    } else if (!value.isString()) {
      throw invalid(name, "must be a string");
    }
    try {
      return parser.apply(value);
    } catch (IllegalArgumentException e) {
      throw invalid(name, "is not valid: " + e.getMessage());
    }
  }

  private static String unquoted(JsonSpan string) {
    if (string.length() > MAX_VALUE_BYTES) {
      throw new IllegalArgumentException("it is too long, with " + string.length() + " bytes");
    }
    String quoted = string.toString();
    if (quoted.indexOf('\\') < 0) {
      return quoted.substring(1, quoted.length() - 1);
    }
    try (JsonParser json = JsonFactories.REMOTE.createParser(ObjectReadContext.empty(), quoted)) {
      json.nextToken();
      String text = json.getString();
      if (!text.equals(new String(text.getBytes(UTF_8), UTF_8))) {
        throw new IllegalArgumentException("it has half a surrogate pair");
      }
      return text;
    }
  }

  /** Returns the text of a number or a keyword. A long value is neither, and gives no text. */
  private static String literal(JsonSpan value) {
    return value.length() > MAX_VALUE_BYTES ? "" : value.toString();
  }

  @Nullable Long number(String name, long min, long max) {
    JsonSpan value = get(name);
    return value == null
        ? null
        : StreamRequestReader.wholeNumber('"' + name + '"', literal(value), min, max);
  }

  boolean isTrue(String name) {
    JsonSpan value = get(name);
    return switch (value == null ? "false" : literal(value)) {
      case "true" -> true;
      case "false" -> false;
      default -> throw invalid(name, "must be true or false");
    };
  }

  static <T> T required(String name, @Nullable T value) {
    if (value == null) {
      throw invalid(name, "is missing");
    }
    return value;
  }

  static IllegalArgumentException invalid(String name, String why) {
    return new IllegalArgumentException('"' + name + "\" " + why);
  }
}
