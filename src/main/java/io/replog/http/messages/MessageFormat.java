package io.replog.http.messages;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.MediaType;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.ContentType;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The media types in which the API returns messages. The {@code Accept} header selects one. */
enum MessageFormat {
  JSON(MediaType.APPLICATION_JSON),
  NDJSON("application/x-ndjson"),
  EVENTS(MediaType.TEXT_EVENT_STREAM);

  private final String mediaType;

  MessageFormat(String mediaType) {
    this.mediaType = mediaType;
  }

  MediaType mediaType() {
    return MediaType.of(mediaType);
  }

  /** Returns the format that the client prefers by its Accept header; JSON without the header. */
  static MessageFormat of(HttpRequest<?> request) {
    return of(request, List.of(values()));
  }

  /** Like {@link #of(HttpRequest)} for a single entry, which cannot be a stream of events. */
  static MessageFormat ofEntry(HttpRequest<?> request) {
    return of(request, List.of(JSON, NDJSON));
  }

  private static MessageFormat of(HttpRequest<?> request, List<MessageFormat> offered) {
    List<MediaType> accepted = List.copyOf(request.accept());
    if (accepted.isEmpty()) {
      return JSON;
    }
    for (MediaType type : accepted) {
      if (type.getQualityAsNumber().signum() == 0) {
        continue;
      }
      for (MessageFormat format : offered) {
        if (type.matches(format.mediaType())
            || ContentType.usualName(type.getName().toLowerCase(Locale.ROOT))
                .equals(format.mediaType)) {
          return format;
        }
      }
    }
    throw new ProblemException(
        new Problem(
                Kind.NOT_ACCEPTABLE,
                "the available media types are "
                    + offered.stream().map(f -> f.mediaType).collect(Collectors.joining(", ")))
            .with("accept", accepted.stream().map(MediaType::toString).toList()));
  }
}
