package io.replog.http.problem;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.server.exceptions.ExceptionHandler;
import io.replog.storage.log.DamagedLogException;
import jakarta.inject.Singleton;

/**
 * Maps a {@link DamagedLogException}, which a read of the log throws, to a 503 problem that names
 * the damaged position but contains no log data. The storage has already reported the damage to the
 * node, which repairs the log.
 */
@Singleton
@Produces("application/problem+json")
public final class DamagedLogHandler
    implements ExceptionHandler<DamagedLogException, HttpResponse<?>> {
  @Override
  @SuppressWarnings("rawtypes")
  public HttpResponse<?> handle(HttpRequest request, DamagedLogException damage) {
    return problem(damage).response();
  }

  public static Problem problem(DamagedLogException damage) {
    return new Problem(Problem.Kind.LOG_DAMAGED, String.valueOf(damage.getMessage()))
        .with("file", damage.file())
        .with("offset", damage.offset())
        .with("sequence", damage.sequence());
  }
}
