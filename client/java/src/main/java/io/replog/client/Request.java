package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;

/** An HTTP request to a node, without the headers that every request has. */
final class Request {
  private final String method;
  private final String target;
  private final StringBuilder headers = new StringBuilder(256);
  private List<byte[]> body = List.of();
  private long length;

  /**
   * @param target the path below the node's URL, and the query
   */
  Request(String method, String target, String accept) {
    for (int i = 0; i < target.length(); i++) {
      char c = target.charAt(i);
      if (c <= ' ' || c > '~' || c == '#') {
        throw new IllegalArgumentException(
            "a URL cannot have the character U+%04X".formatted((int) c));
      }
    }
    this.method = method;
    this.target = target;
    header("Accept", accept);
  }

  /** Returns a request for JSON, without a body. */
  static Request of(String method, String target) {
    return new Request(method, target, "application/json");
  }

  static Request ofJson(String method, String target, String json) {
    return ofJson(method, target, json.getBytes(UTF_8));
  }

  static Request ofJson(String method, String target, byte[] json) {
    return of(method, target).header("Content-Type", "application/json").body(List.of(json));
  }

  /** Adds a header, unless its value is empty. */
  Request header(String name, String value) {
    if (!value.isEmpty()) {
      appendHeader(headers, name, value);
    }
    return this;
  }

  static void appendHeader(StringBuilder head, String name, String value) {
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if ((c < ' ' && c != '\t') || c == 0x7f || c > 0xff) {
        throw new IllegalArgumentException(
            "the header %s cannot have the character U+%04X".formatted(name, (int) c));
      }
    }
    head.append(name).append(": ").append(value).append("\r\n");
  }

  Request body(List<byte[]> parts) {
    body = parts;
    length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    return this;
  }

  String method() {
    return method;
  }

  String target() {
    return target;
  }

  /** Returns the lines of the headers, each with its line break. */
  CharSequence headers() {
    return headers;
  }

  List<byte[]> body() {
    return body;
  }

  long length() {
    return length;
  }

  /** Returns whether the request changes nothing. */
  boolean isSafe() {
    return method.equals("GET") || method.equals("HEAD");
  }
}
