package io.replog.http.route;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.AsciiString;
import io.replog.http.problem.Problem;
import io.replog.http.request.StreamPath;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The headers that decide what a node stores, or for how long. A route that changes anything
 * rejects those that it does not apply, because their sender would rely on them.
 */
public enum StorageOptions {
  KEY("give a write the member \"key\"", "Idempotency-Key"),
  CREATE("only a POST to a stream takes it", "Replog-Create"),
  PRODUCER(
      "only a POST to a stream takes it",
      "Producer-Id",
      "Producer-Epoch",
      "Producer-Seq",
      "Stream-Seq"),
  EXPIRY(
      "the PUT of a stream sets its expiry, and a PUT of /v1/lifetimes/NAME changes it",
      "Stream-TTL",
      "Stream-Expires-At"),
  LIMITS(
      "only the PUT that creates a stream sets its caps and its retention",
      "Replog-Max-Appends",
      "Replog-Max-Bytes",
      "Replog-Max-Age",
      "Replog-Retention"),
  CLOSE("only a PUT or a POST of a stream closes it", "Stream-Closed"),
  FORK(
      "only the PUT that creates a stream makes a fork",
      "Stream-Forked-From",
      "Stream-Fork-Offset",
      "Stream-Fork-Sub-Offset"),
  IF_MATCH(
      "If-Match is a condition of POST and DELETE of a stream, of its lifetime, and of a reader's"
          + " position. An append of messages takes expectedSequence",
      "If-Match"),
  IF_NONE_MATCH("only the PUT of a stream takes it", "If-None-Match");

  private static final List<StorageOptions> ALL = List.of(values());

  private final String advice;

  @SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
  private final List<AsciiString> headers;

  StorageOptions(String advice, String... headers) {
    this.advice = advice;
    this.headers = Stream.of(headers).map(AsciiString::cached).toList();
  }

  /** Returns the problem of a request with a header that its route would ignore, or null. */
  public static @Nullable Problem rejection(HttpRequest request, Route route) {
    Set<StorageOptions> taken = route.options();
    for (StorageOptions option : ALL) {
      AsciiString given = taken.contains(option) ? null : option.findIn(request.headers());
      if (given != null && !option.isHarmless(request.headers(), route)) {
        return Problem.invalid(
            "%s does not apply the header %s, and has changed nothing; %s"
                .formatted(route.name(), given, option.advice));
      }
    }
    return null;
  }

  static Set<StorageOptions> all() {
    return EnumSet.allOf(StorageOptions.class);
  }

  /**
   * Many senders add a key to each request, and of the routes that do not apply it, only one can
   * store data twice. The protocol counts every {@code Stream-Closed} but {@code true} as absent.
   */
  private boolean isHarmless(HttpHeaders given, Route route) {
    return (this == KEY && !route.path().equals(StreamPath.WRITES))
        || (this == CLOSE && !given.contains(headers.getFirst(), "true", true));
  }

  private @Nullable AsciiString findIn(HttpHeaders given) {
    for (AsciiString header : headers) {
      if (given.contains(header)) {
        return header;
      }
    }
    return null;
  }
}
