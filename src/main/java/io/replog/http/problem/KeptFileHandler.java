package io.replog.http.problem;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.server.exceptions.ExceptionHandler;
import io.replog.storage.kept.KeptFileException;
import jakarta.inject.Singleton;

/** Maps a missing or damaged kept file to a 503 problem. The node fetches the file again. */
@Singleton
@Produces("application/problem+json")
public final class KeptFileHandler implements ExceptionHandler<KeptFileException, HttpResponse<?>> {
  @Override
  @SuppressWarnings("rawtypes")
  public HttpResponse<?> handle(HttpRequest request, KeptFileException failure) {
    return problem(failure).response();
  }

  public static Problem problem(KeptFileException failure) {
    Problem.Kind kind = failure.isYetToCome() ? Problem.Kind.BEHIND : Problem.Kind.LOG_DAMAGED;
    return new Problem(kind, String.valueOf(failure.getMessage())).with("file", failure.file());
  }
}
