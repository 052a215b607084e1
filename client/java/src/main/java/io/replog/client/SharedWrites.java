package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.WriteLane.Outcome;
import io.replog.json.JsonValues;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends concurrent writes to one node through {@code POST /v1/writes}. It works below {@link
 * Retries}: it takes one attempt, and gives it the result or the failure that a plain request would
 * have had. Thread-safe.
 */
final class SharedWrites {
  /** Longer data gains little from a shared request, and base64 would add a third to it. */
  static final int MAX_DATA_BYTES = 12 << 10;

  private static final int MAX_WRITE_BYTES = 2 * MAX_DATA_BYTES;

  /** How long writes go alone after a proxy has refused the route. */
  private static final Duration AFTER_REFUSAL = Duration.ofMinutes(1);

  private final Transport node;
  private final boolean isEnabled;
  private final WriteLane appends = new WriteLane(this::sendTogether);

  /** A position may wait for the archive, so it shares no request with an append. */
  private final WriteLane positions = new WriteLane(this::sendTogether);

  private volatile @Nullable Moment refused;

  /** A proxy has answered the last shared request, so it may have no server for this route. */
  private volatile boolean needsProbe;

  private final AtomicBoolean isProbing = new AtomicBoolean();

  /** Converts a write's element of {@code results}, or throws its error. */
  interface ResultReader<T> {
    T read(Json result) throws ClientException;
  }

  SharedWrites(Transport node, boolean isEnabled) {
    this.node = node;
    this.isEnabled = isEnabled;
  }

  /**
   * Makes one attempt of an append.
   *
   * @param write returns the JSON object of the write in a shared request
   * @param alone sends the same write as a plain request
   */
  <T> T append(Supplier<String> write, Retries.Attempt<T> alone, ResultReader<T> reader)
      throws ClientException {
    return send(appends, write, alone, reader);
  }

  /** Like {@link #append}, for a reader's position. */
  <T> T position(JsonValues.Content members, Retries.Attempt<T> alone, ResultReader<T> reader)
      throws ClientException {
    return send(positions, () -> Json.write(members), alone, reader);
  }

  /** Converts a result whose status is no success. */
  static ClientException errorIn(Transport node, Json result) {
    Json problem = result.object("problem");
    int status = (int) result.number("status", 0);
    if (problem == null || status < 400) {
      return badResult(node);
    }
    var error = new ProblemException(Problem.of(problem, status));
    Long seconds = result.number("retryAfter");
    error.setRetryAfter(seconds == null ? null : Transport.pauseOf(seconds.toString()));
    return error;
  }

  static BadAnswerException badResult(Transport node) {
    return new BadAnswerException(node.url(), 200, "the result of a write is incomplete");
  }

  private <T> T send(
      WriteLane lane, Supplier<String> json, Retries.Attempt<T> alone, ResultReader<T> reader)
      throws ClientException {
    if (!isEnabled || isRefused() || Thread.currentThread().isInterrupted()) {
      return alone.sendTo(node);
    }
    WriteLane.Attempt attempt = lane.enterAlone();
    if (attempt == null) {
      byte[] write = json.get().getBytes(UTF_8);
      if (write.length > MAX_WRITE_BYTES) {
        return alone.sendTo(node);
      }
      attempt = lane.enter(write);
    }
    try {
      return switch (attempt.await()) {
        case Outcome.Alone _ -> alone.sendTo(node);
        // a header allows more forms than a member, such as an ETag, and has an error text of its
        // own
        case Outcome.Answered(Json result) when result.number("status", 0) == 400 -> {
          var _ = node.traceSupport().learnsRefusalFrom(errorIn(node, result));
          yield alone.sendTo(node);
        }
        case Outcome.Answered(Json result) -> reader.read(result);
        case Outcome.Failed(ClientException failure) -> throw failure.copy();
      };
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LostAnswerException(
          node.url(), "interrupted", attempt.leave() ? e : new Transport.NotSent());
    } finally {
      attempt.leave();
    }
  }

  private boolean isRefused() {
    Moment last = refused;
    return last != null && !last.isOlderThan(AFTER_REFUSAL);
  }

  private List<Outcome> sendTogether(List<byte[]> writes) {
    try {
      if (needsProbe) {
        if (isProbing.compareAndSet(false, true)) {
          Thread.ofVirtual().name("replog-probe").start(this::probe);
        }
      } else if (!isRefused()) {
        return post(writes).stream().<Outcome>map(Outcome.Answered::new).toList();
      }
    } catch (ClientException e) {
      needsProbe = e instanceof LostAnswerException lost && lost.isFromProxy();
      // a proxy may also answer the route with a page and 200
      if ((refusesRoute(e) || e instanceof BadAnswerException) && !refusesToken(e)) {
        refused = Moment.now();
      }
      if (!refusesRoute(e)) {
        return Collections.nCopies(writes.size(), new Outcome.Failed(e));
      }
    }
    return Collections.nCopies(writes.size(), new Outcome.Alone());
  }

  /** Sends a request without writes, so that no further caller risks an unknown outcome. */
  private void probe() {
    try {
      var _ = post(List.of());
      needsProbe = false;
    } catch (ClientException e) {
      needsProbe = e instanceof LostAnswerException || e instanceof UnreachableException;
    } finally {
      isProbing.set(false);
    }
  }

  private List<Json> post(List<byte[]> writes) throws ClientException {
    var body =
        new ByteArrayOutputStream(16 + writes.stream().mapToInt(one -> one.length + 1).sum());
    body.writeBytes("{\"writes\":[".getBytes(UTF_8));
    for (int i = 0; i < writes.size(); i++) {
      if (i > 0) {
        body.write(',');
      }
      body.writeBytes(writes.get(i));
    }
    body.writeBytes("]}".getBytes(UTF_8));
    Response response =
        node.send(Request.ofJson("POST", "/v1/writes", body.toByteArray()), NamedStream.TIMEOUT);
    if (response.status() != 200) {
      throw node.errorFrom(response);
    }
    return node.parse(
        response,
        node.body(response),
        (json, _) -> {
          List<Json> results = json.objects("results");
          return results.size() == writes.size() ? results : null;
        });
  }

  /** Returns whether the token was refused, which says nothing about the route. */
  private static boolean refusesToken(ClientException failure) {
    return (failure instanceof BadAnswerException answer
            ? answer.responseStatus()
            : failure.status())
        == 401;
  }

  /** Returns whether nothing is stored, and a plain request might get another response. */
  private static boolean refusesRoute(ClientException failure) {
    int status = failure.status();
    return failure instanceof BadAnswerException answer
        ? answer.isRefusal()
        : (status >= 300 && status < 500 && status != 421 && status != 429) || status == 501;
  }
}
