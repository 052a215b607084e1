package io.replog.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One request of a {@link Transport}, until the head of its response. A time limit covers only that
 * wait. The JDK's own timeout cannot do so: since JDK 26, it also ends a body that is still open.
 *
 * <p>A request with a limit runs on a virtual thread, because {@code sendAsync} would make it
 * depend on the common pool, which the application may keep busy. For one thread.
 */
final class HttpCall implements AutoCloseable {
  private final HttpRequest request;
  private final HttpResponse.BodySubscriber<InputStream> body =
      HttpResponse.BodySubscribers.ofInputStream();
  private final FutureTask<HttpResponse<InputStream>> response;
  private boolean hasBegun;
  private boolean isTaken;

  /** The first wait sends the request. */
  HttpCall(HttpClient http, HttpRequest request) {
    this.request = request;
    this.response = new FutureTask<>(() -> http.send(request, head -> body));
  }

  long uploadBytes() {
    return request.bodyPublisher().map(HttpRequest.BodyPublisher::contentLength).orElse(0L);
  }

  /** Waits without a time limit. The caller must close the body. */
  HttpResponse<InputStream> awaitHead() throws IOException, InterruptedException {
    response.run();
    return take();
  }

  /**
   * Waits for a limited time. The caller must close the body.
   *
   * @throws HttpTimeoutException if the head is late
   */
  HttpResponse<InputStream> awaitHead(Duration limit) throws IOException, InterruptedException {
    if (!endsWithin(limit)) {
      throw new HttpTimeoutException("request timed out");
    }
    return take();
  }

  /** Returns whether the head or a failure has arrived within a time. */
  boolean endsWithin(Duration limit) throws InterruptedException {
    if (Thread.interrupted()) { // an interrupted caller sends nothing
      throw new InterruptedException();
    }
    if (!hasBegun) {
      hasBegun = true;
      Thread.ofVirtual().name("replog-request").start(response);
    }
    try {
      response.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return response.isDone();
    }
  }

  private HttpResponse<InputStream> take() throws IOException, InterruptedException {
    try {
      HttpResponse<InputStream> head = response.get();
      isTaken = true;
      return head;
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException failure -> throw failure;
        case InterruptedException interrupt -> throw interrupt;
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> throw new IOException(e);
      }
    }
  }

  /** Cancels the request and closes its connection, unless the caller has got the response. */
  @Override
  public void close() {
    if (!isTaken) {
      response.cancel(true);
      // the JDK no longer cancels a request whose head has just arrived
      body.getBody().thenAccept(Transport::close);
    }
  }
}
