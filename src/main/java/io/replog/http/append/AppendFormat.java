package io.replog.http.append;

import io.micronaut.http.MediaType;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.ContentType;
import io.replog.http.request.QueryParameters;
import java.util.Locale;

/**
 * The formats of an append request's body. The parameter {@code body} or the media type selects
 * one.
 */
public enum AppendFormat {
  /** A JSON object with the messages and the options. */
  OBJECT(MediaType.APPLICATION_JSON),
  /** The whole body is one message. */
  RAW("application/raw+json"),
  /** Like {@link #RAW}, but the node rejects a text that is a valid {@link #OBJECT}. */
  TEXT(MediaType.TEXT_PLAIN),
  /** Each line is a message of a batch. Empty lines are skipped. */
  LINES(ContentType.LINES),
  /** Like {@link #LINES}, with each message in Base64. Only for an import. */
  BASE64_LINES(MediaType.TEXT_PLAIN),
  /** Each element of a JSON array is a message of a batch, byte for byte. */
  ARRAY(MediaType.APPLICATION_JSON),
  /**
   * {@link #OBJECT} if the body begins with a brace, otherwise one message. The node rejects a form
   * with the fields of a valid {@link #OBJECT}.
   */
  OBJECT_OR_TEXT(MediaType.APPLICATION_FORM_URLENCODED),
  /** The data of a {@link CloudEvent}, whose attributes are headers. */
  CLOUD_EVENT("application/cloudevents+json");

  /** Advice for a sender whose body is not an append request. */
  static final String OTHER_BODIES =
      "to store any body, add ?body=raw (one message), ?body=array (each element of a JSON array)"
          + " or ?body=lines (each line) to the URL";

  private final String mediaType;

  AppendFormat(String mediaType) {
    this.mediaType = mediaType;
  }

  /**
   * Returns the format of a request's body.
   *
   * @throws ProblemException 400 or 415, if the request names a format that is not supported
   */
  static AppendFormat of(ContentType type, QueryParameters options, boolean hasEventHeaders) {
    String named = options.text(AppendBodyReader.BODY);
    if ("base64".equalsIgnoreCase(named) && AppendBodyReader.isImport(options)) {
      return BASE64_LINES;
    }
    if (named != null) {
      return switch (named.toLowerCase(Locale.ROOT)) {
        case "raw" -> RAW;
        case "array" -> ARRAY;
        case "lines" -> LINES;
        default -> throw ProblemException.invalid("parameter \"body\" must be raw, array or lines");
      };
    }
    if (hasEventHeaders && !type.name().startsWith("application/cloudevents")) {
      return CLOUD_EVENT;
    }
    return switch (type.name()) {
      case MediaType.APPLICATION_JSON -> OBJECT;
      case MediaType.TEXT_PLAIN -> TEXT;
      case ContentType.LINES -> LINES;
      default -> {
        if (type.isUnspecified()) {
          yield OBJECT_OR_TEXT;
        } else if (type.name().startsWith("application/") && type.name().endsWith("+json")) {
          yield RAW;
        }
        throw type.unsupported(
            "one of application/json, text/plain, application/x-ndjson, application/*+json; "
                + OTHER_BODIES);
      }
    };
  }

  /** Returns the media type with which a standby forwards the body. */
  String mediaType() {
    return mediaType;
  }
}
