package io.replog.client;

import io.replog.client.NamedStream.Stored;
import io.replog.json.JsonFactories;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;

/** Appends the batches of a {@link Producer} to a stream, as a producer of the protocol. */
final class StreamBatches implements Producer.Target<byte[], String> {
  private static final int MAX_APPEND_BYTES = 8 << 20;

  private static final Stored NOTHING = new Stored(NamedStream.BEGINNING, "");

  private final NamedStream stream;
  private final String contentType;
  private final boolean isJson;
  private String producerId = "";
  private long seq;
  private Stored confirmed = NOTHING;

  StreamBatches(NamedStream stream, String contentType) {
    this.stream = stream;
    this.contentType = contentType;
    this.isJson = StreamPage.isJson(contentType);
  }

  @Override
  public byte[] check(byte[] data) {
    if (data.length + (isJson ? "[]".length() : 0) > MAX_APPEND_BYTES) {
      throw new IllegalArgumentException("an append has at most 8 MiB");
    }
    if (isJson) {
      checkJson(data);
    } else if (data.length == 0) {
      throw new IllegalArgumentException("an append has at least one byte");
    }
    return data.clone();
  }

  @Override
  public int size(byte[] data) {
    return data.length;
  }

  @Override
  public IntFunction<String> append(List<byte[]> items, String key) throws ClientException {
    byte[] body = join(items);
    Stored next = seq == 0 ? null : stream.produce(contentType, body, producerId, seq, confirmed);
    Stored end = next == null ? begin(body, key) : next;
    seq++;
    confirmed = end;
    return index -> end.offset();
  }

  /** Appends with a new id, because the stream does not know this producer, or has forgotten it. */
  private Stored begin(byte[] body, String key) throws ClientException {
    producerId = newProducerId(stream, key);
    seq = 0;
    Stored end =
        Objects.requireNonNull(stream.produce(contentType, body, producerId, seq, confirmed));
    try {
      // every stream takes the number 0, also one that has lost the last batch since the check
      if (!confirmed.equals(NOTHING)) {
        stream.requireAppend(confirmed);
      }
    } catch (ClientException e) {
      var failure =
          new LostAnswerException(
              "the outcome is unknown: a batch is stored, but perhaps behind a gap: "
                  + e.getMessage(),
              e);
      failure.setFinal(true);
      throw failure;
    }
    return end;
  }

  /** The stream takes each element of an array as a message, also one that is an array itself. */
  private byte[] join(List<byte[]> items) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (byte[] item : items) {
      if (isJson) {
        body.write(body.size() == 0 ? '[' : ',');
      }
      body.writeBytes(item);
    }
    if (isJson) {
      body.write(']');
    }
    return body.toByteArray();
  }

  private static void checkJson(byte[] data) {
    try (JsonParser json =
        JsonFactories.STREAM_VALUES.createParser(ObjectReadContext.empty(), textToCheck(data))) {
      if (json.nextToken() == null || json.skipChildren().nextToken() != null) {
        throw new IllegalArgumentException("not exactly one JSON value");
      }
    } catch (JacksonException e) {
      throw new IllegalArgumentException("not JSON: " + e.getOriginalMessage(), e);
    } catch (IOException e) {
      throw new IllegalArgumentException("not JSON in UTF-8", e);
    }
  }

  /**
   * Decodes a value, and turns each escape of a surrogate into that of another character. Jackson
   * refuses half a pair in a member's name, but a node takes it.
   */
  private static String textToCheck(byte[] data) throws IOException {
    String text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(data)).toString();
    return text.replace("\\ud", "\\u0").replace("\\uD", "\\u0");
  }

  /** Returns the id for a random UUID, which the master may forget unless the patience is long. */
  private static String newProducerId(NamedStream stream, String uuid) {
    return stream.givesUpWithin(NumberedProducers.SURELY_REMEMBERED)
        ? NumberedProducers.MARK + uuid.replace("-", "")
        : uuid;
  }
}
