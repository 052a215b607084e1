package io.replog.http.problem;

import io.replog.core.FrameCodec;
import io.replog.json.JsonFactories;
import io.replog.json.LineSeparators;
import java.io.ByteArrayOutputStream;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Writes problems and other short responses as JSON with Jackson's streaming API. {@code
 * Utf8JsonWriter} writes the entries of the log.
 */
public final class Json {
  private static final JsonFactory FACTORY = JsonFactories.forServer(FrameCodec.MAX_PAYLOAD);

  private Json() {}

  /** Writes one JSON value. */
  @FunctionalInterface
  public interface Value {
    void write(JsonGenerator json);
  }

  /** Returns one JSON value as UTF-8. */
  public static byte[] bytes(Value value) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(256);
    try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), out)) {
      value.write(json);
    }
    return LineSeparators.escape(out.toByteArray());
  }

  /** Returns the factory, from which {@code StrictJsonReader} gets its parsers. */
  public static JsonFactory factory() {
    return FACTORY;
  }
}
