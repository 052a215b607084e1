package io.replog.http.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * An error response, as read from its body. That is the one form which the responses of this node,
 * of the framework and of the active master have in common.
 *
 * @param problem the name of a {@link Kind}; empty if the response has no body, as after a HEAD
 * @param start the beginning of the body
 */
public record Failure(int status, String problem, String start) {
  private static final String TYPE = "{\"type\":\"urn:replog:problem:";
  private static final int MAX_BYTES = 500;
  private static final Pattern DETAIL = Pattern.compile("\"detail\":\"((?:[^\"\\\\]|\\\\.)*+)");

  /** A master of a later release may know further problems. */
  private static final Set<String> KNOWN =
      Arrays.stream(Kind.values()).map(Failure::name).collect(Collectors.toUnmodifiableSet());

  /** Reads a body, and leaves its position unchanged. */
  public static Failure of(int status, ByteBuf body) {
    String start =
        body.toString(body.readerIndex(), Math.min(body.readableBytes(), MAX_BYTES), UTF_8);
    int end = start.startsWith(TYPE) ? start.indexOf('"', TYPE.length()) : -1;
    if (end < 0) {
      return new Failure(status, "", "");
    }
    String problem = start.substring(TYPE.length(), end);
    return new Failure(status, KNOWN.contains(problem) ? problem : name(Kind.OTHER_ERROR), start);
  }

  public static Failure of(HttpResponse<?> response) {
    byte[] body = response.body() instanceof byte[] bytes ? bytes : new byte[0];
    return of(response.code(), Unpooled.wrappedBuffer(body));
  }

  public static Failure of(Problem problem) {
    return of(problem.kind().status().getCode(), Unpooled.wrappedBuffer(problem.json()));
  }

  /** Returns the cause in quotes and with the escapes of JSON, since it may quote the client. */
  String quotedDetail() {
    Matcher detail = DETAIL.matcher(start);
    return '"' + (detail.find() ? detail.group(1) : "") + '"';
  }

  private static String name(Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
