package io.replog.client;

import io.replog.json.JsonFactories;
import io.replog.json.JsonValues;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;

/**
 * A JSON object from a response. The getters return null for a member that is missing, null or of
 * another type, so the client also works with nodes of another version.
 */
record Json(Map<?, ?> members) {

  /**
   * Reads an object.
   *
   * @throws IOException if the text is not one JSON object
   */
  static Json read(String text) throws IOException {
    try (JsonParser parser = JsonFactories.REMOTE.createParser(ObjectReadContext.empty(), text)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("not a JSON object");
      }
      return new Json(JsonValues.readObject(parser));
    } catch (JacksonException e) {
      throw new IOException(e.getOriginalMessage(), e);
    }
  }

  /**
   * Returns the exact text of each element of an array, or of each member of an object. The master
   * has validated the values of a stream, and a parser would limit their depth and length.
   */
  static List<String> split(String text) {
    List<String> parts = new ArrayList<>();
    int start = 0;
    int depth = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"') {
        i = closingQuote(text, i);
      } else if (depth == 1 && (c == ',' || c == ']' || c == '}')) {
        parts.add(text.substring(start, i).strip());
        start = i + 1;
      } else if (c == '[' || c == '{') {
        start = depth++ == 0 ? i + 1 : start;
      } else if (c == ']' || c == '}') {
        depth--;
      }
    }
    return parts;
  }

  /**
   * The text of an object, in two parts.
   *
   * @param member the exact text of one member's value; null if the object lacks that member
   * @param rest an object with the other members
   */
  record Parts(@Nullable String member, String rest) {}

  /** Takes a member out of an object, so that its value bypasses the parser. */
  static Parts takeOut(String object, String name) {
    StringJoiner rest = new StringJoiner(",", "{", "}");
    String key = '"' + name + '"';
    String found = null;
    for (String member : split(object)) {
      if (member.startsWith(key)) {
        found = member.substring(member.indexOf(':') + 1).strip();
      } else {
        rest.add(member);
      }
    }
    return new Parts(found, rest.toString());
  }

  /** Returns the length of the text if the string has no end. */
  private static int closingQuote(String text, int opening) {
    for (int at = text.indexOf('"', opening + 1); at >= 0; at = text.indexOf('"', at + 1)) {
      int backslashes = 0;
      while (text.charAt(at - 1 - backslashes) == '\\') {
        backslashes++;
      }
      if (backslashes % 2 == 0) {
        return at;
      }
    }
    return text.length();
  }

  /** Returns a text, unless UTF-8 would turn half a surrogate pair in it into a question mark. */
  static String encodable(String text, String what) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))
          && Character.isBmpCodePoint(text.codePointAt(i++))) {
        throw new IllegalArgumentException(
            what + " has half a surrogate pair, which UTF-8 cannot encode");
      }
    }
    return text;
  }

  /** Returns an object with these members. */
  static String write(JsonValues.Content members) {
    return JsonValues.write(
        out -> {
          out.writeStartObject();
          members.write(out);
          out.writeEndObject();
        });
  }

  /** Returns a text as a JSON string. */
  static String quote(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~' || c == '"' || c == '\\') {
        return JsonValues.write(out -> out.writeString(text));
      }
    }
    return '"' + text + '"';
  }

  @Nullable String text(String name) {
    return members.get(name) instanceof String text ? text : null;
  }

  String text(String name, String otherwise) {
    return members.get(name) instanceof String text ? text : otherwise;
  }

  /** Returns the URL of a node. Returns null if the text is not a URL. */
  @Nullable String url(String name) {
    String text = text(name);
    try {
      return text == null ? null : URI.create(text).toString();
    } catch (IllegalArgumentException noUrl) {
      return null;
    }
  }

  @Nullable Long number(String name) {
    return members.get(name) instanceof Number number
            && (number instanceof Integer || number instanceof Long)
        ? number.longValue()
        : null;
  }

  long number(String name, long otherwise) {
    Long number = number(name);
    return number == null ? otherwise : number;
  }

  boolean isTrue(String name) {
    return Boolean.TRUE.equals(bool(name));
  }

  @Nullable Double fraction(String name) {
    return members.get(name) instanceof Number number ? number.doubleValue() : null;
  }

  @Nullable Boolean bool(String name) {
    return members.get(name) instanceof Boolean value ? value : null;
  }

  @Nullable Json object(String name) {
    return members.get(name) instanceof Map<?, ?> object ? new Json(object) : null;
  }

  /** Converts an object. Returns null if the member is not an object. */
  <T> @Nullable T object(String name, Function<Json, T> reader) {
    Json object = object(name);
    return object == null ? null : reader.apply(object);
  }

  /** Converts the objects of an array. Returns an empty list if the member is not an array. */
  <T> List<T> objects(String name, Function<Json, T> reader) {
    return objects(name).stream().map(reader).toList();
  }

  /** Returns the objects of an array. Returns an empty list if the member is not an array. */
  List<Json> objects(String name) {
    List<Json> objects = new ArrayList<>();
    if (members.get(name) instanceof List<?> items) {
      for (Object item : items) {
        if (item instanceof Map<?, ?> object) {
          objects.add(new Json(object));
        }
      }
    }
    return objects;
  }

  /** Returns the texts of an array. Returns an empty list if the member is not an array. */
  List<String> texts(String name) {
    return members.get(name) instanceof List<?> items
        ? items.stream().filter(String.class::isInstance).map(String.class::cast).toList()
        : List.of();
  }

  /** Returns all members except these, as text. */
  Map<String, String> membersExcept(String... names) {
    Map<String, String> others = new LinkedHashMap<>();
    members.forEach((name, value) -> others.put(String.valueOf(name), asText(value)));
    others.keySet().removeAll(List.of(names));
    return others;
  }

  private static String asText(@Nullable Object value) {
    return switch (value) {
      case List<?> items -> items.stream().map(Json::asText).collect(Collectors.joining(", "));

      case null, default -> String.valueOf(value);
    };
  }
}
