package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive appends of a stream.
 *
 * @param data their bytes; for a JSON stream, one array with their values
 * @param nextOffset where the next read continues
 * @param upToDate whether the stream had nothing more
 * @param closed whether the stream will never have more
 */
@SuppressWarnings("ArrayRecordComponent") // the caller owns the array
public record StreamPage(
    byte[] data, String contentType, String nextOffset, boolean upToDate, boolean closed) {

  /** Returns whether a stream of this type has JSON values rather than bytes. */
  public static boolean isJson(String contentType) {
    return contentType.matches("(?is)\\s*application/json\\s*(;.*)?");
  }

  public boolean isEmpty() {
    return data.length == 0 || (isJson(contentType) && data.length == 2);
  }

  public String text() {
    return new String(data, UTF_8);
  }

  /** Returns the text of each value of a JSON stream. */
  public List<String> jsonValues() {
    if (isEmpty()) {
      return List.of();
    }
    if (!isJson(contentType)) {
      throw new IllegalStateException("the stream has the type " + contentType);
    }
    // the master has validated the values, and a parser would limit their depth and length
    String array = text();
    List<String> values = new ArrayList<>();
    int start = array.indexOf('[') + 1;
    int depth = 0;
    boolean isInString = false;
    for (int i = start; i < array.length(); i++) {
      char c = array.charAt(i);
      if (isInString || c == '"') {
        i += c == '\\' ? 1 : 0;
        isInString ^= c == '"';
      } else if (depth == 0 && (c == ',' || c == ']')) {
        values.add(array.substring(start, i).strip());
        start = i + 1;
      } else if (c == '[' || c == '{') {
        depth++;
      } else if (c == ']' || c == '}') {
        depth--;
      }
    }
    return values;
  }
}
