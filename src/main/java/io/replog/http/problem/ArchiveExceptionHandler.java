package io.replog.http.problem;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.server.exceptions.ExceptionHandler;
import io.replog.archive.ArchiveException;
import io.replog.archive.EntriesLostException;
import jakarta.inject.Singleton;

/** Maps a failed read of the archive to a 503 problem, or to a 410 if the loss is final. */
@Singleton
@Produces("application/problem+json")
public final class ArchiveExceptionHandler
    implements ExceptionHandler<ArchiveException, HttpResponse<?>> {
  @Override
  @SuppressWarnings("rawtypes")
  public HttpResponse<?> handle(HttpRequest request, ArchiveException failure) {
    return problem(failure).response();
  }

  public static Problem problem(ArchiveException failure) {
    String detail = String.valueOf(failure.getMessage());
    Problem problem =
        failure instanceof EntriesLostException lost
            ? new Problem(Problem.Kind.TRIMMED, detail).with("firstSequence", lost.afterGap())
            : new Problem(Problem.Kind.ARCHIVE_UNAVAILABLE, detail);
    Long afterGap = failure.afterGap();
    return afterGap == null ? problem : problem.with("afterGap", afterGap);
  }
}
