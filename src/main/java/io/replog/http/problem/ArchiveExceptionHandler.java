package io.replog.http.problem;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.server.exceptions.ExceptionHandler;
import io.replog.archive.ArchiveException;
import jakarta.inject.Singleton;

/** Maps a failed read of the archive to a 503 problem. */
@Singleton
@Produces("application/problem+json")
final class ArchiveExceptionHandler implements ExceptionHandler<ArchiveException, HttpResponse<?>> {
  @Override
  @SuppressWarnings("rawtypes")
  public HttpResponse<?> handle(HttpRequest request, ArchiveException failure) {
    Problem problem =
        new Problem(Problem.Kind.ARCHIVE_UNAVAILABLE, String.valueOf(failure.getMessage()));
    Long afterGap = failure.afterGap();
    return (afterGap == null ? problem : problem.with("afterGap", afterGap)).response();
  }
}
