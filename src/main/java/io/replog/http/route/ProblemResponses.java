package io.replog.http.route;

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
import java.util.List;
import java.util.stream.Collectors;

/** Converts the errors that Micronaut detects itself, such as an unknown path, to problems. */
@Singleton
final class ProblemResponses implements ErrorResponseProcessor<byte[]> {
  private static final int FIRST_SERVER_ERROR = 500;

  @Override
  @SuppressWarnings("unchecked")
  public MutableHttpResponse<byte[]> processResponse(
      ErrorContext context, MutableHttpResponse<?> response) {
    // the framework does not know the routes that are served in front of it
    List<Route> routes = RouteLookup.ofPath(context.getRequest().getPath());
    long unknown = routes.stream().filter(row -> !row.handler().isController()).count();
    if (response.code() == HttpStatus.NOT_FOUND.getCode()
        && unknown > 0
        && unknown == routes.size()) {
      response.status(HttpStatus.METHOD_NOT_ALLOWED);
    }
    if (response.code() == HttpStatus.METHOD_NOT_ALLOWED.getCode() && unknown > 0) {
      response.getHeaders().set(HttpHeaders.ALLOW, methods(routes));
    }
    if (context.getRequest().getMethod() == HttpMethod.HEAD) {
      return (MutableHttpResponse<byte[]>) response;
    }
    if (context.getRootCause().orElse(null) instanceof ConversionErrorException) {
      // only the paths of Micronaut's own endpoints have a converted part: /health/{selector}
      return Problem.notFound(detail(context, HttpStatus.NOT_FOUND)).response();
    }
    HttpStatus status = HttpStatus.valueOf(response.code());
    return new Problem(kind(status), detail(context, status)).writeTo(response, status);
  }

  private static String methods(List<Route> routes) {
    return routes.stream()
        .map(route -> route.isGet() ? "GET,HEAD" : route.method())
        .collect(Collectors.joining(","));
  }

  private static Kind kind(HttpStatus status) {
    return Arrays.stream(Kind.values())
        .filter(kind -> kind.status() == status)
        .findFirst()
        .orElse(Kind.OTHER_ERROR);
  }

  /** Returns the error messages of a client error. Server errors are only logged. */
  private static String detail(ErrorContext context, HttpStatus status) {
    if (status.getCode() >= FIRST_SERVER_ERROR) {
      return "see the log output of this node for the cause";
    }
    String path = context.getRequest().getPath();
    if (status == HttpStatus.NOT_FOUND) {
      return SupportedRequests.missing(path);
    }
    if (status == HttpStatus.METHOD_NOT_ALLOWED) {
      return SupportedRequests.unsupported(context.getRequest().getMethodName(), path);
    }
    String messages =
        context.getErrors().stream().map(Error::getMessage).collect(Collectors.joining("; "));
    return messages.isEmpty() ? status.getReason() : messages;
  }
}
