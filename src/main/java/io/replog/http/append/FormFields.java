package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.http.problem.Json;
import io.replog.http.request.QueryParameters;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;

/** Translates an HTML form, so that {@link AppendBodyReader} can tell whether it is an append. */
final class FormFields {
  /**
   * A form encodes an equals sign in a value, and a log line such as "msg=a level=info" does not.
   */
  private static final Pattern FIELD = Pattern.compile("\\G(\\w++)=([^&=]*+)(?:&|\\z)");

  private static final int LONGEST_NAME = 32;

  private FormFields() {}

  /**
   * Returns the fields as a JSON object of strings, which stay encoded.
   *
   * @param list the field that may repeat, of which the object gets the first value as an array
   * @return null if the body is no form, or has a field that is not allowed
   */
  static byte @Nullable [] asJson(byte[] body, List<String> allowed, String list) {
    if (!new String(body, 0, Math.min(body.length, LONGEST_NAME), UTF_8).contains("=")) {
      return null; // spares most texts the copy
    }
    String form = new String(body, UTF_8);
    var json = new ByteArrayOutputStream();
    try (JsonGenerator out = Json.factory().createGenerator(ObjectWriteContext.empty(), json)) {
      out.writeStartObject();
      Matcher field = FIELD.matcher(form);
      boolean hasList = false;
      for (int end = 0; end < form.length(); end = field.end()) {
        String name = field.find() ? QueryParameters.find(field.group(1), allowed) : null;
        if (name == null) {
          return null;
        } else if (!name.equals(list)) {
          out.writeStringProperty(name, field.group(2));
        } else if (!hasList) {
          hasList = true;
          out.writeName(name);
          out.writeArray(new String[] {field.group(2)}, 0, 1);
        }
      }
      out.writeEndObject();
    }
    return json.toByteArray();
  }
}
