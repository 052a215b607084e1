package io.replog.client;

import io.replog.client.Retries.Kind;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Shows the pools of workers, and repairs work that is stuck. Only a master or a standby answers.
 * This class is thread-safe.
 */
public final class Pools {
  /** The stream was deleted, or a worker has moved its reader meanwhile. */
  private static final Set<Integer> OUTDATED = Set.of(404, 410, 412);

  private final Retries retries;

  /** The states whose streams the master lists in pages. */
  public enum State {
    /** The last attempt has failed. The job pauses, waits for a worker, or runs again. */
    FAILING,
    DEFERRED,
    PARKED
  }

  /** The jobs that {@link #retryAll} lets run now. */
  public enum Retried {
    /** The paused and the parked jobs. */
    FAILED,
    /** The deferred jobs too, so that a test need not wait for its timers. */
    FAILED_AND_DEFERRED
  }

  /** Learns what {@link #retryAll} does with each stream. */
  public interface RetryListener {
    void onRetried(String stream);

    /** Learns of a 400 or 409. By default this throws, which leaves the further streams alone. */
    default void onRefused(String stream, ProblemException cause) throws ClientException {
      throw cause;
    }
  }

  /** A result, and the master's response from which it was read. */
  public record Answer<T>(T value, String json) {}

  /**
   * What a skip has passed.
   *
   * @param next the reader's position now
   * @param page the skipped append; null if it could not be read
   */
  public record Skipped(String next, @Nullable StreamPage page) {}

  /**
   * A reader that is behind, although no worker has claimed these streams at the present master.
   *
   * @param prefix the folder that has all these streams
   * @param streams at least so many
   */
  public record Unclaimed(String reader, String prefix, long streams) {
    private static Unclaimed of(Json json) {
      return new Unclaimed(
          json.text("reader", ""), json.text("prefix", ""), json.number("streams", 0));
    }
  }

  Pools(Retries retries) {
    this.retries = retries;
  }

  /** Returns the pools from which workers have claimed at the present master. */
  public Answer<List<Pool>> list() throws ClientException {
    return send(
        "pools.list",
        null,
        Kind.READ,
        node ->
            node.get(
                "/v1/pools",
                (json, text) ->
                    json.members().containsKey("pools")
                        ? new Answer<>(json.objects("pools").stream().map(Pool::of).toList(), text)
                        : null));
  }

  /** Returns up to 100 readers whose work may wait, from the first 5000 streams. */
  public List<Unclaimed> unclaimed() throws ClientException {
    return send(
        "pools.unclaimed",
        null,
        Kind.READ,
        node ->
            node.get(
                "/v1/pools",
                (json, _) -> json.objects("unclaimed").stream().map(Unclaimed::of).toList()));
  }

  /**
   * Makes the present master stop reporting a retired pool, until the pool's next claim. Appends
   * and positions stay.
   *
   * @throws ProblemException with status 409 while the pool has workers
   */
  public void forget(String reader, String prefix) throws ClientException {
    send(
        "pools.forget",
        null,
        Kind.READ, // it writes no entry
        node -> node.body(node.expect(204, Request.of("DELETE", path(reader, prefix)))));
  }

  private static String path(String reader, String prefix) {
    return "/v1/pools/%s?prefix=%s"
        .formatted(NamedStream.encode(reader), NamedStream.encode(prefix));
  }

  /** Returns the backlog of any reader and prefix, also if no worker has ever run. */
  public Answer<Pool> show(String reader, String prefix) throws ClientException {
    return retries.spans().call("pools.show", null, _ -> get(path(reader, prefix)));
  }

  /**
   * Returns the pool with up to 100 streams of one state, in the order of their names. The master
   * scans the prefix for each page.
   *
   * @param after null for the first page, and then {@link Pool#next} until that is null
   */
  public Answer<Pool> show(String reader, String prefix, State state, @Nullable String after)
      throws ClientException {
    return retries.spans().call("pools.show", null, _ -> page(reader, prefix, state, after));
  }

  private Answer<Pool> page(String reader, String prefix, State state, @Nullable String after)
      throws ClientException {
    return get(
        path(reader, prefix)
            + "&state="
            + state.name().toLowerCase(Locale.ROOT)
            + (after == null ? "" : "&after=" + NamedStream.encode(after)));
  }

  private Answer<Pool> get(String path) throws ClientException {
    return retries.send(
        Kind.READ,
        node ->
            node.get(
                path,
                (json, text) ->
                    json.text("reader") == null ? null : new Answer<>(Pool.of(json), text)));
  }

  /**
   * Lets the job of one stream run now, whether it is paused, deferred or parked. A parked job gets
   * all its attempts back.
   *
   * @throws ProblemException with status 412 if the position is no longer {@code from}
   */
  public void retry(String reader, String stream, String from) throws ClientException {
    retries.spans().run("pools.retry_stream", stream, () -> retry(reader, stream, from, null));
  }

  /**
   * Retries the paused and the parked jobs under a prefix, and no deferred one. Returns their
   * number. After a failure, the same call goes on with the rest.
   */
  public long retryAll(String reader, String prefix) throws ClientException {
    return retryAll(reader, prefix, Retried.FAILED);
  }

  /** Like {@link #retryAll(String, String)}, for a choice of jobs. */
  public long retryAll(String reader, String prefix, Retried jobs) throws ClientException {
    long[] retried = {0};
    retryAll(reader, prefix, jobs, _ -> retried[0]++);
    return retried[0];
  }

  /** Like {@link #retryAll(String, String)}, and reports each stream. */
  public void retryAll(String reader, String prefix, RetryListener listener)
      throws ClientException {
    retryAll(reader, prefix, Retried.FAILED, listener);
  }

  /** Like {@link #retryAll(String, String, Retried)}, and reports each stream. */
  public void retryAll(String reader, String prefix, Retried jobs, RetryListener listener)
      throws ClientException {
    retries.spans().run("pools.retry", null, () -> retryPages(reader, prefix, jobs, listener));
  }

  private void retryPages(String reader, String prefix, Retried jobs, RetryListener listener)
      throws ClientException {
    // In this order, the call also finds a job that gets parked meanwhile, and it does not wake
    // one that a worker defers after its retry.
    List<State> states =
        jobs == Retried.FAILED
            ? List.of(State.FAILING, State.PARKED)
            : List.of(State.DEFERRED, State.FAILING, State.PARKED);
    for (State state : states) {
      String after = null;
      do {
        Pool page = page(reader, prefix, state, after).value();
        retryEach(page, state == State.DEFERRED, listener);
        after = page.next();
      } while (after != null);
    }
  }

  private void retryEach(Pool page, boolean isOfDeferred, RetryListener listener)
      throws ClientException {
    for (Pool.Behind stream : page.behind()) {
      if (stream.isHeldBack() && stream.state().equals("deferred") == isOfDeferred) {
        try {
          retry(page.reader(), stream.name(), stream.from(), isOfDeferred ? null : "onlyFailed");
          listener.onRetried(stream.name());
        } catch (ProblemException e) {
          if (e.status() == 400 || e.status() == 409) {
            listener.onRefused(stream.name(), e);
          } else if (!OUTDATED.contains(e.status())) {
            throw e;
          }
        }
      }
    }
  }

  private void retry(String reader, String stream, String from, @Nullable String flag)
      throws ClientException {
    retries.send(
        Kind.READ, // a repetition costs at most one more early attempt
        node -> node.body(node.expect(204, request("retry", reader, stream, from, flag))));
  }

  /**
   * Moves the reader past the next append, or past all that are gone.
   *
   * @throws ProblemException with status 412 if the position is no longer {@code from}; 409 if it
   *     is the end, or if the job is not parked and its next append has not failed alone
   * @throws LostAnswerException if the outcome is unknown; the same call skips nothing more
   */
  public Answer<Skipped> skip(String reader, String stream, String from) throws ClientException {
    return skip(reader, stream, from, false);
  }

  /** Like {@link #skip}, also if the next append has not failed alone. */
  public Answer<Skipped> forceSkip(String reader, String stream, String from)
      throws ClientException {
    return skip(reader, stream, from, true);
  }

  private Answer<Skipped> skip(String reader, String stream, String from, boolean isForced)
      throws ClientException {
    return send(
        "pools.skip",
        stream,
        Kind.REPEATABLE_WRITE,
        node -> {
          Response response =
              node.send(
                  request("skip", reader, stream, from, isForced ? "force" : null),
                  NamedStream.TIMEOUT);
          if (response.status() != 200) {
            throw node.errorFrom(response);
          }
          String body = JsonPage.body(node, response);
          JsonPage skipped = JsonPage.parse(node, response, body);
          String next = skipped.head().text("next");
          if (next == null) {
            throw node.badAnswer(response, "the response names no position");
          }
          return new Answer<>(new Skipped(next, skipped.page()), body);
        });
  }

  /** Sends the only request of a call. */
  private <T> T send(
      String operation, @Nullable String stream, Kind kind, Retries.Attempt<T> request)
      throws ClientException {
    return retries.spans().call(operation, stream, _ -> retries.send(kind, request));
  }

  private static Request request(
      String action, String reader, String stream, String from, @Nullable String flag) {
    return Lease.request(
        reader,
        stream,
        out -> {
          out.writeStringProperty("action", action);
          out.writeStringProperty("from", from);
          if (flag != null) {
            out.writeBooleanProperty(flag, true);
          }
        });
  }
}
