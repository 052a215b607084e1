package io.replog.client;

import static java.util.Objects.requireNonNull;

import io.replog.client.Retries.Kind;
import io.replog.json.JsonValues;
import java.net.http.HttpRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The lease of one claimed page, which a {@link Worker} renews, fails or releases. */
final class Lease {
  /** A lease also ends by itself, so its worker need not wait for a takeover to end it. */
  private static final Duration PATIENCE_TO_END = Duration.ofSeconds(2);

  /** The master keeps no more. */
  private static final int MAX_ERROR_CHARS = 1024;

  private final Retries retries;
  private final String reader;
  private final String stream;
  private final String id;

  Lease(Retries retries, String reader, JsonPage claimed) {
    this.retries = retries;
    this.reader = reader;
    this.stream = claimed.name();
    this.id = requireNonNull(claimed.lease());
  }

  static HttpRequest.Builder request(
      Transport node, String reader, String stream, JsonValues.Content members) {
    String path =
        "/v1/leases/%s/%s".formatted(NamedStream.encode(reader), NamedStream.encodeName(stream));
    return ReplogClient.request(node, "POST", path, Json.write(members));
  }

  String stream() {
    return stream;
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
          out.writeStringProperty(
              "error", error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS)));
          if (pause != null) {
            out.writeNumberProperty("pauseMs", pause.toMillis());
          }
        });
  }

  /** Returns false for 409. These requests write no entry, so they are repeated like reads. */
  private boolean send(Retries.Call call, String action, JsonValues.Content details)
      throws ClientException {
    JsonValues.Content members =
        out -> {
          out.writeStringProperty("action", action);
          out.writeStringProperty("lease", id);
          details.write(out);
        };
    try {
      call.send(node -> node.body(node.expect(204, request(node, reader, stream, members))));
      return true;
    } catch (ProblemException e) {
      if (e.status() != 409) {
        throw e;
      }
      return false;
    }
  }
}
