package io.replog.observability;

import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import io.replog.json.JsonValues;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JsonGenerator;

/**
 * Formats log events as JSON, one object in each line. The members are {@code time}, {@code level},
 * {@code logger}, {@code thread}, {@code message} (the complete text), one member for each {@code
 * key={}} in the message, and {@code exception} with the stack trace. Numbers and booleans keep
 * their types.
 */
public final class JsonLines extends EncoderBase<ILoggingEvent> {
  /** A placeholder, with the key before it if there is one. */
  private static final Pattern PLACEHOLDER = Pattern.compile("(?:([A-Za-z]+)=)?\\{}");

  private final ThrowableProxyConverter stack = new ThrowableProxyConverter();

  @Override
  public void start() {
    stack.start();
    super.start();
  }

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    // the encoder replaces unpaired surrogates, which a message may contain
    return (JsonValues.write(json -> write(json, event)) + "\n").getBytes(StandardCharsets.UTF_8);
  }

  private void write(JsonGenerator json, ILoggingEvent event) {
    json.writeStartObject();
    json.writeStringProperty("time", event.getInstant().toString());
    json.writeStringProperty("level", event.getLevel().toString());
    json.writeStringProperty("logger", event.getLoggerName());
    json.writeStringProperty("thread", event.getThreadName());
    json.writeStringProperty("message", event.getFormattedMessage());
    writeKeys(json, event);
    if (event.getThrowableProxy() != null) {
      json.writeStringProperty("exception", stack.convert(event));
    }
    json.writeEndObject();
  }

  private static void writeKeys(JsonGenerator json, ILoggingEvent event) {
    Object[] arguments = event.getArgumentArray();
    if (arguments == null || event.getMessage() == null) {
      return;
    }
    Matcher placeholder = PLACEHOLDER.matcher(event.getMessage());
    for (int i = 0; i < arguments.length && placeholder.find(); i++) {
      String key = placeholder.group(1);
      if (key == null) {
        continue;
      }
      json.writeName(key);
      switch (arguments[i]) {
        case null -> json.writeNull();
        case Integer value -> json.writeNumber(value);
        case Long value -> json.writeNumber(value);
        case Boolean value -> json.writeBoolean(value);
        case Excerpt value -> json.writeString(value.text());
        case Object value -> json.writeString(value.toString());
      }
    }
  }
}
