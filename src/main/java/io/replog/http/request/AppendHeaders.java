package io.replog.http.request;

import io.micronaut.http.HttpHeaders;
import io.replog.http.problem.ProblemException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Names and reads the HTTP headers of appends. */
public final class AppendHeaders {
  public static final String IDEMPOTENCY_KEY = "Idempotency-Key";
  public static final String PREFER = "Prefer";
  public static final String PREFERENCE_APPLIED = "Preference-Applied";
  public static final String REPRESENTATION = "return=representation";

  private static final int MAX_KEY_CHARACTERS = 200;

  private AppendHeaders() {}

  /**
   * Returns the idempotency key, null if the request has none.
   *
   * @param values the values of {@link #IDEMPOTENCY_KEY}
   * @throws ProblemException 400, if the key is repeated, empty, too long or not UTF-8
   */
  public static @Nullable String key(List<String> values) {
    if (values.isEmpty()) {
      return null;
    }
    return checkedKey(values.size() == 1 ? utf8(IDEMPOTENCY_KEY, values.getFirst()) : "");
  }

  /**
   * Returns the key.
   *
   * @throws ProblemException 400, if the key is empty or too long
   */
  public static String checkedKey(String key) {
    int length = key.codePointCount(0, key.length());
    if (length < 1 || length > MAX_KEY_CHARACTERS) {
      throw ProblemException.invalid(
          "the idempotency key must be a single value of 1 to %d characters"
              .formatted(MAX_KEY_CHARACTERS));
    }
    return key;
  }

  /**
   * Returns whether the client asks for all messages of the log in the response ({@code Prefer:
   * return=representation}, RFC 7240).
   */
  public static boolean wantsRepresentation(HttpHeaders headers) {
    List<String> values = headers.getAll(PREFER);
    if (values.isEmpty()) {
      return false;
    }
    return values.stream()
        .flatMap(value -> Arrays.stream(value.split("[,;]", -1)))
        .anyMatch(preference -> preference.strip().equalsIgnoreCase(REPRESENTATION));
  }

  /** Decodes a header value as UTF-8. Netty has decoded the bytes as Latin-1. */
  public static String utf8(String name, String header) {
    try {
      ByteBuffer bytes = ByteBuffer.wrap(header.getBytes(StandardCharsets.ISO_8859_1));
      return StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
    } catch (CharacterCodingException e) {
      throw ProblemException.invalid(name + " is not UTF-8");
    }
  }
}
