package io.replog.cli.terminal;

import io.micronaut.jackson.core.tree.JsonNodeTreeCodec;
import io.micronaut.json.tree.JsonNode;
import io.replog.json.JsonValues;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats a map as a JSON object, for commands with {@code --output json}. */
public final class JsonText {
  private JsonText() {}

  /**
   * Returns a JSON object on one line.
   *
   * @param members the fields of the object: strings, numbers, booleans, null, and lists and maps
   *     of them
   */
  public static String of(Map<String, ? extends @Nullable Object> members) {
    return JsonValues.write(
        json -> JsonNodeTreeCodec.getInstance().writeTree(json, JsonNode.from(members)));
  }
}
