package io.replog.http.request;

import io.micronaut.http.HttpHeaders;
import io.replog.http.problem.ProblemException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Names and reads the HTTP headers of appends. */
public final class AppendHeaders {
  public static final String IDEMPOTENCY_KEY = "Idempotency-Key";
  public static final String PREFER = "Prefer";
  public static final String PREFERENCE_APPLIED = "Preference-Applied";
  public static final String REPRESENTATION = "return=representation";
  public static final String MINIMAL = "return=minimal";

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
   * Returns the first preference {@code return} (RFC 7240), such as {@link #REPRESENTATION} or
   * {@link #MINIMAL}; empty for none.
   */
  public static String preferredReturn(HttpHeaders headers) {
    for (String value : headers.getAll(PREFER)) {
      for (String spelled : value.split("[,;]", -1)) {
        String preference =
            spelled.strip().replace(" ", "").replace("\"", "").toLowerCase(Locale.ROOT);
        if (preference.equals(REPRESENTATION) || preference.equals(MINIMAL)) {
          return preference;
        }
      }
    }
    return "";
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
