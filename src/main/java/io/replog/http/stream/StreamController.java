package io.replog.http.stream;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.replog.http.settings.HttpSettings;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Serves {@code GET} and {@code HEAD} of named streams. Writes take the path of appends. */
@Controller
final class StreamController {
  private final StreamReads reads;
  private final HttpSettings settings;

  StreamController(StreamReads reads, HttpSettings settings) {
    this.reads = reads;
    this.settings = settings;
  }

  @Get("/v1/stream/{name:.*}")
  @Produces(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> read(HttpRequest<?> request) {
    StreamQuery query = StreamQuery.of(request);
    Duration patience = query.isLive() ? settings.streams().longPoll() : settings.proxy().hold();
    return new StreamRead(reads, query, request).start(patience);
  }
}
