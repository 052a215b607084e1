package io.replog.http.response;

import io.micronaut.core.convert.exceptions.ConversionErrorException;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpMethod;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.server.exceptions.response.Error;
import io.micronaut.http.server.exceptions.response.ErrorContext;
import io.micronaut.http.server.exceptions.response.ErrorResponseProcessor;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import jakarta.inject.Singleton;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/** Converts the errors that Micronaut detects itself, such as an unknown path, to problems. */
@Singleton
public final class ProblemResponses implements ErrorResponseProcessor<byte[]> {
  /** The paths at which the node serves {@code POST} in front of the framework. */
  public static final Set<String> APPEND_PATHS = Set.of("/messages", "/messages/", "/");

  private static final int FIRST_SERVER_ERROR = 500;
  private static final int MAX_SHOWN_PATH = 80;

  @Override
  @SuppressWarnings("unchecked")
  public MutableHttpResponse<byte[]> processResponse(
      ErrorContext context, MutableHttpResponse<?> response) {
    String path = context.getRequest().getPath();
    if (response.code() == HttpStatus.NOT_FOUND.getCode() && path.startsWith("/v1/starts/")) {
      // the framework knows no route of this path
      response.status(HttpStatus.METHOD_NOT_ALLOWED).header(HttpHeaders.ALLOW, "PUT");
    }
    if (context.getRequest().getMethod() == HttpMethod.HEAD) {
      return (MutableHttpResponse<byte[]>) response;
    }
    if (context.getRootCause().orElse(null) instanceof ConversionErrorException) {
      // only the paths of Micronaut's own endpoints have a converted part: /health/{selector}
      return Problem.notFound(detail(context, HttpStatus.NOT_FOUND)).response();
    }
    HttpStatus status = HttpStatus.valueOf(response.code());
    if (status == HttpStatus.METHOD_NOT_ALLOWED && APPEND_PATHS.contains(path)) {
      response.getHeaders().set(HttpHeaders.ALLOW, "GET,HEAD,POST");
    } else if (status == HttpStatus.METHOD_NOT_ALLOWED && path.startsWith("/v1/stream/")) {
      response.getHeaders().set(HttpHeaders.ALLOW, "GET,HEAD,PUT,POST,DELETE");
    } else if (status == HttpStatus.METHOD_NOT_ALLOWED && path.startsWith("/v1/readers/")) {
      response.getHeaders().set(HttpHeaders.ALLOW, "GET,HEAD,PUT,DELETE");
    }
    return new Problem(kind(status), detail(context, status)).writeTo(response, status);
  }

  private static Kind kind(HttpStatus status) {
    return Arrays.stream(Kind.values())
        .filter(kind -> kind.status() == status)
        .findFirst()
        .orElse(Kind.OTHER_ERROR);
  }

  private static String abbreviate(String path) {
    return path.length() <= MAX_SHOWN_PATH ? path : path.substring(0, MAX_SHOWN_PATH) + "...";
  }

  /** Returns the error messages of a client error. Server errors are only logged. */
  private static String detail(ErrorContext context, HttpStatus status) {
    if (status.getCode() >= FIRST_SERVER_ERROR) {
      return "see the log output of this node for the cause";
    }
    String path = context.getRequest().getPath();
    if (status == HttpStatus.NOT_FOUND) {
      return "there is no %s; supported are %s"
          .formatted(abbreviate(path), SupportedRequests.insteadOf(path));
    }
    if (status == HttpStatus.METHOD_NOT_ALLOWED) {
      return "%s %s is not supported; supported are %s"
          .formatted(
              context.getRequest().getMethodName(),
              abbreviate(path),
              SupportedRequests.insteadOf(path));
    }
    String messages =
        context.getErrors().stream().map(Error::getMessage).collect(Collectors.joining("; "));
    return messages.isEmpty() ? status.getReason() : messages;
  }
}
