package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.stream.JsonSpan;
import io.replog.json.JsonFactories;
import java.util.Arrays;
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
  private static final int MAX_SHOWN_CHARACTERS = 80;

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
        (name, value) -> {
          int index = allowed.indexOf(name);
          if (index < 0) {
            throw new IllegalArgumentException(
                "%s has the unknown member \"%s\"; allowed are %s"
                    .formatted(
                        what,
                        name.substring(0, Math.min(name.length(), MAX_SHOWN_CHARACTERS)),
                        String.join(", ", allowed)));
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
    Arrays.stream(names)
        .filter(this::has)
        .findFirst()
        .ifPresent(
            name -> {
              throw invalid(name, why);
            });
  }

  /** Parses a string, or returns null if the member is absent. */
  <T> @Nullable T text(String name, Function<String, T> parser) {
    JsonSpan value = get(name);
    if (value == null) {
      return null;
    } else if (!value.isString()) {
      throw invalid(name, "must be a string");
    }
    try (JsonParser json =
        JsonFactories.REMOTE.createParser(ObjectReadContext.empty(), value.toString())) {
      json.nextToken();
      String text = json.getString();
      if (!text.equals(new String(text.getBytes(UTF_8), UTF_8))) {
        throw new IllegalArgumentException("it has half a surrogate pair");
      }
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw invalid(name, "is not valid: " + e.getMessage());
    }
  }

  @Nullable Long number(String name, long min, long max) {
    JsonSpan value = get(name);
    return value == null
        ? null
        : StreamRequestReader.wholeNumber('"' + name + '"', value.toString(), min, max);
  }

  boolean isTrue(String name) {
    JsonSpan value = get(name);
    return switch (value == null ? "false" : value.toString()) {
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
