package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link ReplogClient#work}: claims a page, has it handled, and stores the position.
 */
final class Worker {
  private static final String JSON = "application/json";

  /** Below the timeouts of common proxies. */
  private static final Duration WAIT = Duration.ofSeconds(10);

  private final Retries retries;
  private final String reader;
  private final String path;
  private final Claim.Handler handler;

  private sealed interface Answer {}

  private record NoWork() implements Answer {}

  private record Leased(Claim claim) implements Answer {}

  private record Unreadable(String stream, Problem problem) implements Answer {}

  Worker(
      Retries retries, String reader, String prefix, Claim.Options options, Claim.Handler handler) {
    this.retries = retries;
    this.reader = reader;
    this.handler = handler;
    this.path =
        "/v1/claims/%s?prefix=%s&lease=%s&limit=%s&wait=%s"
            .formatted(
                NamedStream.encode(reader),
                NamedStream.encode(prefix),
                options.lease().toMillis(),
                options.limit(),
                WAIT.toMillis());
  }

  void run() throws ClientException {
    while (true) {
      // a claim writes nothing, and the lease of a lost one expires
      Answer answer = retries.send(Retries.Kind.READ, this::claim);
      if (answer instanceof Leased(Claim claim) && handle(claim) == Claim.Result.DONE_AND_STOP) {
        return;
      }
      if (answer instanceof Unreadable(String stream, Problem problem) && problem.status() != 404) {
        handler.onUnreadable(stream, new ProblemException(problem));
      }
    }
  }

  private Claim.Result handle(Claim claim) throws ClientException {
    if (claim.page().isEmpty() && claim.skipped() > 0) {
      handler.onAllSkipped(claim);
    }
    Claim.Result result =
        claim.page().isEmpty() ? Claim.Result.DONE : requireNonNull(handler.handle(claim));
    if (result != Claim.Result.FAILED) {
      try {
        new NamedStream(retries, claim.stream())
            .move(reader, claim.from(), claim.page().nextOffset());
      } catch (ProblemException e) {
        if (!NamedStream.isConflict(e)) {
          throw e;
        }
        handler.onConflict(claim, e);
      }
    }
    return result;
  }

  private Answer claim(Transport node) throws ClientException {
    HttpResponse<InputStream> response =
        node.send(
            node.request(path, JSON).POST(HttpRequest.BodyPublishers.noBody()),
            NamedStream.TIMEOUT);
    if (response.statusCode() != 200 && response.statusCode() != 204) {
      throw node.errorFrom(response);
    }
    String body = new String(node.bytes(response, NamedStream.MAX_PAGE_BYTES), UTF_8);
    if (response.statusCode() == 204) {
      return new NoWork();
    }
    // the messages bypass the parser, so that they stay exactly as they were written
    StringJoiner head = new StringJoiner(",", "{", "}");
    String found = null;
    for (String member : Json.split(body)) {
      if (member.startsWith("\"messages\"")) {
        found = member.substring(member.indexOf(':') + 1).strip();
      } else {
        head.add(member);
      }
    }
    String messages = found;
    try {
      return node.parse(response, head.toString(), (json, text) -> answerOf(json, messages));
    } catch (IllegalArgumentException e) {
      throw node.badAnswer(response, "the data of a page is not base64");
    }
  }

  private static @Nullable Answer answerOf(Json json, @Nullable String messages) {
    String name = json.text("name");
    String from = json.text("from");
    Long status = json.number("status");
    if (name == null || from == null || status == null) {
      return null;
    }
    if (status != 200) {
      String title = "The stream " + name + " cannot be read at " + from;
      return new Unreadable(
          name,
          new Problem(
              status.intValue(),
              "",
              title,
              json.text("detail"),
              json.membersExcept("name", "from", "status", "detail")));
    }
    String next = json.text("next");
    String data = messages == null ? json.text("base64") : messages;
    if (next == null || data == null) {
      return null;
    }
    StreamPage page =
        new StreamPage(
            messages == null ? Base64.getDecoder().decode(data) : data.getBytes(UTF_8),
            messages == null
                ? requireNonNullElse(json.text("contentType"), "application/octet-stream")
                : JSON,
            next,
            Boolean.TRUE.equals(json.bool("upToDate")),
            Boolean.TRUE.equals(json.bool("closed")));
    long attempt = requireNonNullElse(json.number("attempt"), 1L);
    return new Leased(
        new Claim(name, from, page, attempt, requireNonNullElse(json.number("skipped"), 0L)));
  }
}
