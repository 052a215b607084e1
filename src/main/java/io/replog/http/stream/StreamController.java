package io.replog.http.stream;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.netty.NettyHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.http.response.ClientConnection;
import java.net.URI;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Serves {@code GET} and {@code HEAD} of named streams. Writes take the path of appends. */
@Controller
final class StreamController {
  private final StreamReads reads;

  StreamController(StreamReads reads) {
    this.reads = reads;
  }

  @Get("/v1/stream/{name:.*}")
  @Produces(MediaType.ALL)
  CompletableFuture<MutableHttpResponse<?>> read(HttpRequest<?> request) {
    URI uri = request.getUri(); // the path whose name AccessFilter has checked
    var head =
        new DefaultHttpRequest(
            ClientConnection.version(request),
            HttpMethod.valueOf(request.getMethodName()),
            uri.getRawPath() + "?" + Objects.toString(uri.getRawQuery(), ""),
            ((NettyHttpHeaders) request.getHeaders()).getNettyHeaders());
    var response = reads.serve(head, ClientConnection.of(request));
    return head.method().equals(HttpMethod.HEAD)
        ? response.thenApply(given -> given.body(null))
        : response;
  }
}
