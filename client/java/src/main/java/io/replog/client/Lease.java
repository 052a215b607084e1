package io.replog.client;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.replog.client.Retries.Kind;
import io.replog.json.JsonValues;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The lease of one claimed page, which a {@link Worker} renews and ends. */
final class Lease {
  /** A lease also ends by itself, so its worker need not wait for a takeover to end it. */
  private static final Duration PATIENCE_TO_END = Duration.ofSeconds(2);

  /** The master keeps no more. */
  private static final int MAX_ERROR_CHARS = 1024;

  private final Retries retries;
  private final String reader;
  private final String stream;
  private final String id;
  private final long attempt;
  private final @Nullable String traceparent;

  Lease(Retries retries, String reader, JsonPage claimed) {
    this.retries = retries;
    this.reader = reader;
    this.stream = claimed.name();
    this.id = requireNonNull(claimed.lease());
    this.attempt = requireNonNullElse(claimed.head().number("attempt"), 1L);
    this.traceparent = claimed.head().text(Spans.TRACEPARENT);
  }

  static Request request(String reader, String stream, JsonValues.Content members) {
    String path = "/v1/leases/" + NamedStream.encode(reader) + "/" + NamedStream.encodeName(stream);
    return Request.ofJson("POST", path, Json.write(members));
  }

  String stream() {
    return stream;
  }

  long attempt() {
    return attempt;
  }

  /** Returns that of the page's first append, or null. */
  @Nullable String traceparent() {
    return traceparent;
  }

  /** Returns false if the lease has ended. */
  boolean renew() throws ClientException {
    return send(retries.call(Kind.POLL), "renew", out -> {});
  }

  void release() throws ClientException {
    send(retries.call(Kind.READ, PATIENCE_TO_END), "release", out -> {});
  }

  /**
   * Counts a failed attempt.
   *
   * @param pause null for the master's growing pauses
   */
  void fail(String error, @Nullable Duration pause) throws ClientException {
    send(
        retries.call(Kind.READ, PATIENCE_TO_END),
        "fail",
        out -> {
          out.writeStringProperty("error", shortened(error));
          if (pause != null) {
            out.writeNumberProperty("pauseMs", millisOf(pause));
          }
        });
  }

  /**
   * Defers or parks the job, and returns false if the lease has ended. This request outlasts a
   * takeover, because the job would otherwise run again too early.
   */
  boolean endWith(Wait wait) throws ClientException {
    Instant time = wait.time();
    Duration delay = wait.duration();
    return send(
        retries.call(Kind.READ),
        wait.isParking() ? "park" : "defer",
        out -> {
          if (time != null) {
            out.writeStringProperty("until", Times.format(time));
          } else if (delay != null) {
            out.writeNumberProperty("delayMs", millisOf(delay));
          } else {
            out.writeStringProperty("error", shortened(requireNonNull(wait.getMessage())));
          }
          if (wait.wakesOnAppend()) {
            out.writeBooleanProperty("wakeOnAppend", true);
          }
        });
  }

  private static String shortened(String error) {
    return error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS));
  }

  /** Rounds up, so that no job comes early. */
  private static long millisOf(Duration time) {
    return time.isNegative() ? 0 : time.plusNanos(999_999).toMillis();
  }

  /** Returns false for 409. The master counts a repetition once, so it is repeated like a read. */
  private boolean send(Retries.Call call, String action, JsonValues.Content details)
      throws ClientException {
    JsonValues.Content members =
        out -> {
          out.writeStringProperty("action", action);
          out.writeStringProperty("lease", id);
          details.write(out);
        };
    try {
      call.send(node -> node.body(node.expect(204, request(reader, stream, members))));
      return true;
    } catch (ProblemException e) {
      if (e.status() != 409) {
        throw e;
      }
      return false;
    }
  }
}
