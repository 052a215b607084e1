package io.replog.http.stream;

import io.micronaut.http.HttpMethod;
import io.micronaut.http.HttpRequest;
import io.replog.core.stream.Offset;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.StreamPath;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A request to read a stream. The protocol lets clients add parameters, so unknown ones are
 * ignored.
 *
 * @param offset null to begin {@code last} appends before the end of the stream
 * @param last 0 for the offset {@code now}
 * @param minCursor a cursor above the client's, or 0 if the time alone gives one
 */
record StreamQuery(String name, Mode mode, @Nullable Offset offset, long last, long minCursor) {
  // The protocol's cursor counts these intervals.
  private static final long CURSOR_ORIGIN = Instant.parse("2024-10-09T00:00:00Z").getEpochSecond();
  private static final int CURSOR_SECONDS = 20;
  private static final int MAX_JITTER_SECONDS = 3600;

  enum Mode {
    METADATA,
    PAGE,
    LONG_POLL,
    EVENTS
  }

  static StreamQuery of(HttpRequest<?> request) {
    String name = StreamPath.name(request.getUri().getRawPath());
    if (request.getMethod() == HttpMethod.HEAD) {
      return new StreamQuery(name, Mode.METADATA, null, 0, 0);
    }
    Mode mode =
        switch (parameter(request, "live")) {
          case null -> Mode.PAGE;
          case "long-poll" -> Mode.LONG_POLL;
          case "sse" -> Mode.EVENTS;
          default -> throw ProblemException.invalid("parameter \"live\" must be long-poll or sse");
        };
    String offset = parameter(request, "offset");
    long minCursor = minCursor(parameter(request, "cursor"));
    String last = parameter(request, "last");
    // a client keeps the parameters of its URL, and adds -1 at first and then its position
    if (last != null && (offset == null || offset.equals("-1"))) {
      return new StreamQuery(
          name,
          mode,
          null,
          QueryParameters.parse("parameter \"last\"", last, 0, Long.MAX_VALUE),
          minCursor);
    }
    if (offset == null && mode != Mode.PAGE) {
      throw ProblemException.invalid(
          "a live read needs the parameter \"offset\": -1, now or a value of Stream-Next-Offset");
    }
    return new StreamQuery(name, mode, offset(offset), 0, minCursor);
  }

  boolean isLive() {
    return mode == Mode.LONG_POLL || mode == Mode.EVENTS;
  }

  /** Returns the cursor for the client's next request, which no cache can have an answer for. */
  long cursor() {
    return Math.max(minCursor, interval());
  }

  private static @Nullable String parameter(HttpRequest<?> request, String name) {
    List<String> values = request.getParameters().getAll(name);
    if (values.size() > 1) {
      throw ProblemException.invalid("parameter \"" + name + "\" must not be repeated");
    }
    return values.isEmpty() ? null : values.getFirst();
  }

  private static @Nullable Offset offset(@Nullable String text) {
    try {
      return text == null ? Offset.BEGINNING : text.equals("now") ? null : Offset.parse(text);
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("parameter \"offset\" is not valid: " + e.getMessage());
    }
  }

  /** A cursor only tells URLs apart, so one that no server has made is no error. */
  private static long minCursor(@Nullable String text) {
    long given = text != null && text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
    return given < interval()
        ? 0
        : given + 1 + ThreadLocalRandom.current().nextInt(MAX_JITTER_SECONDS / CURSOR_SECONDS);
  }

  private static long interval() {
    return (Instant.now().getEpochSecond() - CURSOR_ORIGIN) / CURSOR_SECONDS;
  }
}
