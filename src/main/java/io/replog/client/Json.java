package io.replog.client;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object from a response. The getters return null for a member that is missing, null or of
 * another type, so the client also works with newer and older nodes.
 */
record Json(Map<String, @Nullable Object> members) {
  private static final JsonFactory FACTORY =
      JsonFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES).build();

  /** Writes the members of an object. */
  @FunctionalInterface
  interface Members {
    void write(JsonGenerator out) throws IOException;
  }

  /**
   * Reads an object.
   *
   * @throws IOException if the text is not one JSON object
   */
  static Json read(String text) throws IOException {
    try (JsonParser parser = FACTORY.createParser(text)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("not a JSON object");
      }
      return readObject(parser);
    }
  }

  private static Json readObject(JsonParser parser) throws IOException {
    Map<String, @Nullable Object> members = new LinkedHashMap<>();
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String name = parser.currentName();
      parser.nextToken();
      members.put(name, readValue(parser));
    }
    return new Json(members);
  }

  private static @Nullable Object readValue(JsonParser parser) throws IOException {
    return switch (parser.currentToken()) {
      case START_OBJECT -> readObject(parser);
      case START_ARRAY -> {
        List<@Nullable Object> items = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          items.add(readValue(parser));
        }
        yield items;
      }
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> parser.getNumberValue();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      case VALUE_NULL -> null;
      default -> parser.getText();
    };
  }

  static String write(Members members) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = FACTORY.createGenerator(text)) {
      out.writeStartObject();
      members.write(out);
      out.writeEndObject();
    } catch (IOException e) {
      throw new IllegalStateException("cannot write JSON to memory", e);
    }
    return text.toString();
  }

  @Nullable String text(String name) {
    return members.get(name) instanceof String text ? text : null;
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

  @Nullable Double fraction(String name) {
    return members.get(name) instanceof Number number ? number.doubleValue() : null;
  }

  @Nullable Boolean bool(String name) {
    return members.get(name) instanceof Boolean value ? value : null;
  }

  @Nullable Json object(String name) {
    return members.get(name) instanceof Json object ? object : null;
  }

  /** Returns the objects of an array. Returns an empty list if the member is not an array. */
  List<Json> objects(String name) {
    return items(name, Json.class);
  }

  /** Returns the texts of an array. Returns an empty list if the member is not an array. */
  List<String> texts(String name) {
    return items(name, String.class);
  }

  private <T> List<T> items(String name, Class<T> type) {
    return members.get(name) instanceof List<?> items
        ? items.stream().filter(type::isInstance).map(type::cast).toList()
        : List.of();
  }

  /** Returns all members except these, as text. */
  Map<String, String> membersExcept(String... names) {
    Map<String, String> others = new LinkedHashMap<>();
    members.forEach((name, value) -> others.put(name, asText(value)));
    others.keySet().removeAll(List.of(names));
    return others;
  }

  private static String asText(@Nullable Object value) {
    return switch (value) {
      case List<?> items -> items.stream().map(Json::asText).collect(Collectors.joining(", "));
      case Json object -> object.members.toString();
      case null, default -> String.valueOf(value);
    };
  }
}
