package io.replog.storage.log;

import io.replog.config.Spelling;
import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.json.JsonFactories;
import io.replog.json.LineSeparators;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;

/**
 * One entry as a line of JSON: {@code sequence, epoch, timestamp, message, key, hash}. {@link
 * RollbackFile} and {@code replog export} write such lines.
 *
 * @param previousHash hash of the entry before this one; only in the first line of a file, to
 *     verify its hash chain, otherwise null
 */
public record EntryJsonLine(Entry entry, @Nullable Hash previousHash) {
  /** Maximum length of a line: a message of 1 MiB with every byte escaped, and the other fields. */
  public static final int MAX_BYTES = 7 << 20;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
  private static final long EVERY_BYTE = 0x0101010101010101L;

  /** Writes the line and its newline. */
  public void write(ByteArrayOutputStream out) throws IOException {
    String key = entry.key();
    if (previousHash != null || !isPlain(entry.payload()) || (key != null && !isPlain(utf8(key)))) {
      writeEscaped(out);
      return;
    }
    out.writeBytes(
        utf8(
            ("{\"sequence\":" + entry.sequence() + ",\"epoch\":" + entry.epoch())
                + (",\"timestamp\":" + entry.timestamp() + ",\"message\":\"")));
    out.writeBytes(entry.payload());
    if (key != null) {
      out.writeBytes(utf8("\",\"key\":\"" + key));
    }
    out.writeBytes(utf8("\",\"hash\":\"" + entry.hash() + "\"}\n"));
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns whether a text is ASCII that needs no escape. Checks eight bytes at a time. */
  private static boolean isPlain(byte[] text) {
    int at = 0;
    for (; at <= text.length - Long.BYTES; at += Long.BYTES) {
      long eight = (long) LONG.get(text, at);
      // each subtraction sets the high bit of a byte that is too small
      long found =
          eight
              | (eight - EVERY_BYTE * ' ')
              | ((eight ^ (EVERY_BYTE * '"')) - EVERY_BYTE)
              | ((eight ^ (EVERY_BYTE * '\\')) - EVERY_BYTE);
      if ((found & (EVERY_BYTE << 7)) != 0) {
        return false;
      }
    }
    while (at < text.length && text[at] >= ' ' && text[at] != '"' && text[at] != '\\') {
      at++;
    }
    return at == text.length;
  }

  private void writeEscaped(ByteArrayOutputStream out) throws IOException {
    byte[] payload = entry.payload();
    String message = entry.message();
    // ASCII needs neither an encoder nor a search for line separators
    boolean isAscii = message.length() == payload.length && message.indexOf('\ufffd') < 0;
    boolean isFinal = isAscii && entry.key() == null;
    ByteArrayOutputStream line = isFinal ? out : new ByteArrayOutputStream(payload.length + 256);
    try (JsonGenerator json =
        JsonFactories.LOCAL.createGenerator(ObjectWriteContext.empty(), line)) {
      json.writeStartObject();
      json.writeNumberProperty("sequence", entry.sequence());
      json.writeNumberProperty("epoch", entry.epoch());
      json.writeNumberProperty("timestamp", entry.timestamp());
      json.writeName("message");
      if (isAscii) {
        json.writeUTF8String(payload, 0, payload.length);
      } else {
        json.writeString(message);
      }
      if (entry.key() != null) {
        json.writeStringProperty("key", entry.key());
      }
      json.writeStringProperty("hash", entry.hash().toString());
      if (previousHash != null) {
        json.writeStringProperty("previousHash", previousHash.toString());
      }
      json.writeEndObject();
    }
    if (!isFinal) {
      out.writeBytes(LineSeparators.escape(line.toByteArray()));
    }
    out.write('\n');
  }

  /**
   * Parses a line. The fields of the JSON object may have any order.
   *
   * @throws IOException if the line is not valid JSON or not an entry; the message describes the
   *     error
   */
  public static EntryJsonLine parse(byte[] line) throws IOException {
    Parsed parsed = new Parsed();
    try (JsonParser json = JsonFactories.LOCAL.createParser(ObjectReadContext.empty(), line)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("not a JSON object");
      }
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = json.currentName();
        parsed.read(name, json);
      }
      if (json.nextToken() != null) {
        throw new IOException("unexpected text after the JSON object");
      }
    } catch (JacksonException e) {
      // the rest of the parser's message names its classes and features
      throw new IOException("not valid JSON: " + e.getOriginalMessage().split(": ", 2)[0], e);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    return parsed.line();
  }

  private static final class Parsed {
    private final Set<String> names = new HashSet<>();
    private @Nullable Long sequence;
    private @Nullable Long epoch;
    private @Nullable Long timestamp;
    private @Nullable String message;
    private @Nullable String key;
    private @Nullable Hash hash;
    private @Nullable Hash previousHash;

    void read(String name, JsonParser json) throws IOException {
      JsonToken token = json.nextToken();
      if (!names.add(name.toLowerCase(Locale.ROOT))) {
        throw new IOException("duplicate member " + name);
      }
      if (token == JsonToken.VALUE_NULL) {
        return;
      }
      switch (name.toLowerCase(Locale.ROOT)) {
        case "sequence" -> sequence = number(name, json);
        case "epoch" -> epoch = number(name, json);
        case "timestamp" -> timestamp = number(name, json);
        case "message" -> message = text(name, token, json);
        case "key" -> key = text(name, token, json);
        case "hash" -> hash = Hash.parse(text(name, token, json));
        case "previoushash" -> previousHash = Hash.parse(text(name, token, json));
        default -> throw new IOException("unknown member " + name);
      }
    }

    private static long number(String name, JsonParser json) throws IOException {
      if (json.hasToken(JsonToken.VALUE_NUMBER_INT) && json.getStringLength() <= 18) {
        return json.getLongValue();
      }
      return Spelling.wholeNumber(json.getString())
          .orElseThrow(() -> new IOException(name + " is not an integer"));
    }

    private static String text(String name, @Nullable JsonToken token, JsonParser json)
        throws IOException {
      if (token != JsonToken.VALUE_STRING) {
        throw new IOException(name + " is not a string");
      }
      return json.getString();
    }

    EntryJsonLine line() throws IOException {
      Entry entry =
          new Entry(
              required("sequence", sequence),
              required("epoch", epoch),
              required("timestamp", timestamp),
              key,
              required("message", message).getBytes(StandardCharsets.UTF_8),
              required("hash", hash));
      return new EntryJsonLine(entry, previousHash);
    }

    private static <T> T required(String name, @Nullable T value) throws IOException {
      if (value == null) {
        throw new IOException(name + " is missing");
      }
      return Objects.requireNonNull(value);
    }
  }
}
