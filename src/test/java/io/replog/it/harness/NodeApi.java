package io.replog.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A client of a node's HTTP API. A failed connection throws {@link UncheckedIOException}. */
public record NodeApi(URI url, @Nullable String token) {
  public static final Duration LONGEST = Duration.ofSeconds(60);

  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(5))
          .build();

  public NodeApi(URI url) {
    this(url, null);
  }

  public Answer append(Append append) {
    return send(request(append), LONGEST);
  }

  public Answer append(String message) {
    return append(Append.of(message));
  }

  /** Appends without a time limit for the response. */
  public CompletableFuture<Answer> appendLater(Append append) {
    long began = System.nanoTime();
    return HTTP.sendAsync(request(append).build(), BodyHandlers.ofString(UTF_8))
        .thenApply(response -> new Answer(response, since(began)));
  }

  /** Sends a GET request without a time limit for the response. */
  public CompletableFuture<Answer> getLater(String path) {
    long began = System.nanoTime();
    return HTTP.sendAsync(at(path).GET().build(), BodyHandlers.ofString(UTF_8))
        .thenApply(response -> new Answer(response, since(began)));
  }

  public Answer append(Append append, Duration atMost) {
    return send(request(append), atMost);
  }

  public Answer get(String path, String... headers) {
    return send(headers(at(path), headers).GET(), LONGEST);
  }

  /** Sends one GET request with a short time limit, for use in polling loops. */
  public Answer poll(String path) {
    return send(at(path).GET(), Duration.ofSeconds(2));
  }

  public Answer send(String method, String path, String mediaType, byte[] body, String... headers) {
    return send(method, path, mediaType, BodyPublishers.ofByteArray(body), headers);
  }

  Answer send(String method, String path, String mediaType, BodyPublisher body, String... headers) {
    HttpRequest.Builder request = headers(at(path), headers).method(method, body);
    if (!mediaType.isEmpty()) {
      request.header("Content-Type", mediaType);
    }
    return send(request, LONGEST);
  }

  public Answer put(String path, String json) {
    return send("PUT", path, "application/json", json.getBytes(UTF_8));
  }

  public Answer post(String path, String json, String... headers) {
    return send("POST", path, "application/json", json.getBytes(UTF_8), headers);
  }

  public Answer delete(String path) {
    return send(at(path).DELETE(), LONGEST);
  }

  /** Returns the response before its body has arrived. */
  public HttpResponse<InputStream> open(String path, String... headers) {
    try {
      return HTTP.send(headers(at(path), headers).GET().build(), BodyHandlers.ofInputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(path + " of " + url, e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Returns all messages, in order. */
  public List<String> messages() {
    return get("/messages").expect(200).json().strings("messages");
  }

  /** Returns the records of all entries, also those of streams, in order. */
  public List<Json> records() {
    return get("/messages?show=entries", "Accept", "application/x-ndjson")
        .expect(200)
        .body()
        .lines()
        .map(Json::parse)
        .toList();
  }

  /**
   * Returns records with the time limit of {@link #poll}. A list that ends early throws like a
   * failed connection.
   */
  Answer records(String path) {
    return send(at(path).header("Accept", "application/x-ndjson").GET(), Duration.ofSeconds(2));
  }

  public long lastSequence() {
    return poll("/messages?limit=1").expect(200).json().number("last");
  }

  public Json cluster() {
    return poll("/cluster").expect(200).json();
  }

  /** Returns the cluster as this node sees it; empty if the node does not respond at once. */
  public Optional<Json> clusterOrNone() {
    try {
      return Optional.of(send(at("/cluster").GET(), Duration.ofMillis(700)).expect(200).json());
    } catch (UncheckedIOException disconnected) {
      return Optional.empty();
    }
  }

  /** Returns true if the node's readiness probe succeeds. */
  public boolean isReady() {
    return poll("/health/readiness").status() == 200;
  }

  /** Fails unless this master accepts appends and this many secondaries vote and are up to date. */
  public void assertUpToDate(int secondaries) {
    Json cluster = cluster();
    assertThat(cluster.text("mode")).as("mode in %s", cluster).isEqualTo("READ_WRITE");
    assertThat(cluster.list("nodes")).as("nodes in %s", cluster).hasSize(secondaries);
    assertThat(cluster.list("nodes"))
        .allSatisfy(
            node -> {
              assertThat(node.text("status")).as("%s", node).isEqualTo("HEALTHY");
              assertThat(node.bool("voting")).as("%s", node).isTrue();
              assertThat(node.text("state")).as("%s", node).isEqualTo("STREAMING");
            });
  }

  /** Returns the active master's description of a secondary. */
  public Json secondary(String id) {
    Json cluster = cluster();
    return cluster.list("nodes").stream()
        .filter(node -> node.text("node").equals(id))
        .findFirst()
        .orElseThrow(() -> new AssertionError(id + " is not in " + cluster));
  }

  public String status(String id) {
    return secondary(id).text("status");
  }

  private HttpRequest.Builder request(Append append) {
    HttpRequest.Builder request =
        at("/messages")
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(append.body(), UTF_8));
    append.key().ifPresent(key -> request.header("Idempotency-Key", key));
    return request;
  }

  private HttpRequest.Builder at(String path) {
    HttpRequest.Builder request = HttpRequest.newBuilder(url.resolve(path));
    return token == null ? request : request.header("Authorization", "Bearer " + token);
  }

  private static HttpRequest.Builder headers(HttpRequest.Builder request, String... headers) {
    return headers.length == 0 ? request : request.headers(headers);
  }

  private Answer send(HttpRequest.Builder request, Duration atMost) {
    HttpRequest built = request.timeout(atMost).build();
    long began = System.nanoTime();
    try {
      HttpResponse<String> response = HTTP.send(built, BodyHandlers.ofString(UTF_8));
      return new Answer(response, since(began));
    } catch (IOException e) {
      throw new UncheckedIOException(built.method() + " " + built.uri(), e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static Duration since(long began) {
    return Duration.ofNanos(System.nanoTime() - began);
  }

  private static UncheckedIOException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    InterruptedIOException io = new InterruptedIOException();
    io.initCause(e);
    return new UncheckedIOException(io);
  }
}
