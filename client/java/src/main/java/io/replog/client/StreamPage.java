package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive appends of a stream.
 *
 * @param data their bytes; for a JSON stream, one array with their values
 * @param nextOffset where the next read continues
 * @param upToDate whether the stream had nothing more
 * @param closed whether the stream will never have more
 * @param time that of the first append, in the page of a {@link Claim} and in a {@link
 *     HistoryPage}. Null in other pages, and if version 0.13.0 or an older one has stored the
 *     append
 */
@SuppressWarnings("ArrayRecordComponent") // the caller owns the array
public record StreamPage(
    byte[] data,
    String contentType,
    String nextOffset,
    boolean upToDate,
    boolean closed,
    @Nullable Instant time) {

  private static final Pattern JSON = Pattern.compile("(?is)\\s*application/json\\s*(;.*)?");
  private static final Pattern CHARSET =
      Pattern.compile("(?i);\\s*charset\\s*=\\s*[\"']?([\\w.:+-]+)");

  /** Creates a page without a time. */
  public StreamPage(
      byte[] data, String contentType, String nextOffset, boolean upToDate, boolean closed) {
    this(data, contentType, nextOffset, upToDate, closed, null);
  }

  /** Returns whether a stream of this type has JSON values rather than bytes. */
  public static boolean isJson(String contentType) {
    return contentType.equals("application/json") || JSON.matcher(contentType).matches();
  }

  /** Returns the charset that a type names. That of JSON, and an unknown one, is UTF-8. */
  public static Charset charsetOf(String contentType) {
    Matcher named = isJson(contentType) ? null : CHARSET.matcher(contentType);
    if (named == null || !named.find()) {
      return UTF_8;
    }
    return Charset.forName(named.group(1).replaceFirst("(?i)^latin-", "latin"), UTF_8);
  }

  public boolean isEmpty() {
    return data.length == 0 || (data.length == 2 && isJson(contentType));
  }

  /** Decodes the data with the charset of the stream. */
  public String text() {
    return new String(data, charsetOf(contentType));
  }

  /** Returns the text of each value of a JSON stream. */
  public List<String> jsonValues() {
    if (isEmpty()) {
      return List.of();
    }
    if (!isJson(contentType)) {
      throw new IllegalStateException("the stream has the type " + contentType);
    }
    return Json.split(text());
  }
}
