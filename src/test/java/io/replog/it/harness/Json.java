package io.replog.it.harness;

import io.micronaut.jackson.core.tree.JsonNodeTreeCodec;
import io.micronaut.json.tree.JsonNode;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** A received JSON value. A missing member fails the test with the whole text. */
public record Json(JsonNode node) {
  private static final JsonFactory FACTORY = new JsonFactory();

  public static Json parse(String text) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
      parser.nextToken();
      return new Json(JsonNodeTreeCodec.getInstance().readTree(parser));
    } catch (IOException | JacksonException e) {
      throw new AssertionError("not JSON: " + abbreviated(text), e);
    }
  }

  /** Writes an object whose members are texts, numbers, booleans, lists or maps. */
  public static String object(Map<String, ?> members) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = FACTORY.createGenerator(ObjectWriteContext.empty(), text)) {
      JsonNodeTreeCodec.getInstance().writeTree(out, JsonNode.from(members));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  public static JsonParser parser(java.io.InputStream in) throws IOException {
    return FACTORY.createParser(ObjectReadContext.empty(), in);
  }

  public Json at(String... path) {
    JsonNode at = node;
    for (String name : path) {
      JsonNode next = at.isObject() ? at.get(name) : null;
      if (next == null) {
        throw new AssertionError("no member " + String.join(".", path) + " in " + this);
      }
      at = next;
    }
    return new Json(at);
  }

  /** Returns true if the member is present and not null. */
  public boolean has(String name) {
    JsonNode value = node.get(name);
    return value != null && !value.isNull();
  }

  public String text(String... path) {
    return at(path).node.getStringValue();
  }

  public long number(String... path) {
    return at(path).node.getNumberValue().longValue();
  }

  public double fraction(String... path) {
    return at(path).node.getNumberValue().doubleValue();
  }

  public boolean bool(String... path) {
    return at(path).node.getBooleanValue();
  }

  public List<Json> list(String... path) {
    JsonNode array = at(path).node;
    if (!array.isArray()) {
      throw new AssertionError(String.join(".", path) + " is not an array in " + this);
    }
    List<Json> elements = new ArrayList<>();
    array.values().forEach(value -> elements.add(new Json(value)));
    return elements;
  }

  public List<String> strings(String... path) {
    return list(path).stream().map(element -> element.node.getStringValue()).toList();
  }

  @Override
  public String toString() {
    return abbreviated(String.valueOf(node.getValue()));
  }

  public static String abbreviated(String text) {
    return text.length() <= 2000 ? text : text.substring(0, 2000) + "… (" + text.length() + ")";
  }
}
